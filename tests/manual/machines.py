"""The machines host1 to host5 of the manual's examples, as processes on loopback.

A Machine runs a command as a page prints it. Its own folder stands for /etc/warren, /var/lib/warren
and /backup, and its ports for the host names. `systemctl`, `service` and `apt` are imitated: they
start and stop the node as the packages' service does. A `warren-server` that restores an archive
keeps running as the machine's node. Everything else runs in a shell.
"""

import contextlib
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import weakref

import pika
import released
import timing
from management import NO_QUORUM
from port_blocks import release_ports, reserve_ports
from warren_cluster import BUILD, CTL, SANITIZED, wait_until

TESTS = pathlib.Path(__file__).resolve().parents[1]
SERVER = BUILD / "broker" / "warren-server"
LIMIT_S = 90
SECRET = "cluster.secret = what all these nodes share"


def despite_stalls(run, code=0):
    """`run` returns an exit code and the output, and `code` is the expected one."""
    return timing.repeat_after_stall(run, lambda done: done[0] != code and NO_QUORUM in done[1])


class Machine:
    def __init__(self, folder, number, base_port):
        self.name = f"warren{number}@127.0.0.1"
        self.port = base_port + number
        self.metrics_port = self.port + 5
        self.http_port = self.port + 10000
        self.cluster_port = self.port + 20000
        self.root = folder / f"host{number}"
        self.data = self.root / "var/lib/warren"
        self.config = self.root / "etc/warren/warren.conf"
        self.log = self.root / "journal"
        self.server = SERVER
        self.process = None
        # What the shell runs for these names. Like root, warrenctl uses the node's Unix socket.
        self.programs = {"warrenctl": f"WARREN_CONFIG={self.config} {CTL}", "warren-server": SERVER,
                         "rabbitmqctl": "false", "nft": "unshare --net nft"}

    def configure(self, *settings, secret=SECRET):
        self.config.parent.mkdir(parents=True, exist_ok=True)
        self.config.write_text("\n".join([
            f"node.name = {self.name}", f"data_dir = {self.data}", "cluster_name = example",
            f"listeners.tcp.default = 127.0.0.1:{self.port}",
            f"management.tcp.port = {self.http_port}",
            f"prometheus.tcp.port = {self.metrics_port}",
            f"cluster.listener = 127.0.0.1:{self.cluster_port}",
            secret, "warren.shutdown_timeout_ms = 3000",
            "vm_memory_high_watermark.absolute = 4G" if SANITIZED else "", *settings]))
        return self

    def start(self, *arguments):
        if not self.process or self.process.poll() is not None:
            config = [] if "--config" in arguments else ["--config", self.config]
            with self.log.open("a") as log:
                self.process = subprocess.Popen([self.server, *config, *arguments], cwd=self.root,
                                                stdout=log, stderr=log)
        return self

    def serve(self, arguments):
        """Returns the exit code, which is 0 if the node serves, and its output until then."""
        self.log.write_text("")
        self.start(*shlex.split(self.below_root(arguments)))
        wait_until(lambda: " serves clients\n" in self.log.read_text()
                   or self.process.poll() is not None, LIMIT_S, 0.1, "the node to serve")
        return self.process.poll() or 0, self.log.read_text()

    def ready(self):
        self.ctl("await_startup")
        return self

    def stop(self):
        if self.process:
            self.process.terminate()
            assert self.process.wait(LIMIT_S) in (0, -9), f"{self.name} did not stop cleanly"
        return self

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        return self

    def ctl(self, *arguments):
        code, output = despite_stalls(lambda: self.shell(" ".join(["warrenctl", *arguments])))
        assert code == 0, f"{arguments}: {code}: {output}"
        return output

    def connect(self):
        return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", self.port))

    def install(self, server):
        """As the package does, it restarts the node without waiting for it."""
        self.server = server
        self.stop().start()

    def run(self, command, typed="", watch=None):
        """Returns the exit code and the output. `watch` gets each line as it is printed."""
        imitations = {
            "systemctl start warren": lambda: self.start().ready(),
            "systemctl enable --now warren": lambda: self.start().ready(),
            "systemctl restart --no-block warren": lambda: self.stop().start(),
            "service warren restart": lambda: self.stop().start().ready(),
            "systemctl stop warren": self.stop,
            "systemctl disable warren": lambda: None,
            "apt install ./warren-*.deb": lambda: self.install(SERVER),
            "apt install -y ./warren-*.deb": lambda: self.install(SERVER),
            "apt install --allow-downgrades ./warren-*.deb":
                lambda: self.install(released.server()),
        }
        command = command.replace("sudo ", "")
        if command in imitations:
            imitations[command]()
            return 0, ""
        if "--restore-archive" in command:
            return self.serve(command.partition("warren-server ")[2])
        assert not re.search(r"\b(systemctl|service|apt|kubectl|docker|scp|groupadd)\b", command), (
            f"'{command}' would act on the real machine: imitate it, or skip it with a reason")
        return self.shell(command, typed, watch)

    def below_root(self, text):
        """Takes every absolute path below the machine's folder."""
        return re.sub(r"(?<=[\s>])/(?!dev/)(?=\w)", f"{self.root}/", text)

    def shell(self, command, typed="", watch=None):
        command = self.below_root(command).replace("localhost:15672", f"127.0.0.1:{self.http_port}")
        command = command.replace("localhost:15692", f"127.0.0.1:{self.metrics_port}")
        command = command.replace("journalctl -u warren", f"cat {self.log}")
        for address in re.findall(r"(?:://(?:[^@/\s]*@)?| -n (?!https://))([\w.:-]+)", command):
            assert address.startswith("127.0.0.1:"), f"{address} is not a server of this test"
        functions = "".join(f'{name}() {{ {program} "$@"; }}\n'
                            for name, program in self.programs.items())
        with subprocess.Popen(
                ["timeout", "--signal=KILL", str(2 * LIMIT_S), "bash", "-o", "pipefail", "-c",
                 f"{functions}exec < <(printf %s {shlex.quote(typed)})\n{command}"],
                cwd=self.root, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                env=os.environ | {"no_proxy": "*"}, start_new_session=True) as process:
            output = ""
            for line in process.stdout:
                output += line
                if watch:
                    watch(line)
        return process.returncode, output.replace(str(self.root), "")


class Machines:
    """Indexed by the number in the host name."""

    def __init__(self, folder):
        base_port = reserve_ports()
        weakref.finalize(self, release_ports, base_port)
        self.all = {number: Machine(folder, number, base_port).configure()
                    for number in range(1, 6)}
        self.settings = []  # those that the nodes of the cluster share
        self.aliases = {}  # further words of a page, and what they stand for here
        self.others = contextlib.ExitStack()  # further servers and clients, which close() ends

    def __getitem__(self, number):
        return self.all[number]

    def bootstrap(self, count, server=SERVER, secret=SECRET):
        """A new cluster of the first machines. It replaces the previous one."""
        self.kill()
        for node in self.all.values():
            shutil.rmtree(node.data, ignore_errors=True)
            shutil.rmtree(node.config.parent / "conf.d", ignore_errors=True)
        nodes = [self[number] for number in range(1, count + 1)]
        self.settings = [f"cluster_formation.classic_config.nodes.{number} = {node.name}:"
                         f"{node.cluster_port}" for number, node in enumerate(nodes, 1)]
        for node in nodes:
            node.server = server
            node.configure(*self.settings, secret=secret).start()
        for node in nodes:
            node.ready()

    def to_local(self, command):
        for word, meaning in self.aliases.items():
            command = command.replace(word, meaning)
        for number, node in self.all.items():
            command = command.replace(f"join_cluster warren@host{number}",
                                      f"join_cluster {node.name}:{node.cluster_port}")
            command = command.replace(f"= warren@host{number}",
                                      f"= {node.name}:{node.cluster_port}")
            command = command.replace(f"host{number}:15672", f"127.0.0.1:{node.http_port}")
            command = command.replace(f"host{number}:15692", f"127.0.0.1:{node.metrics_port}")
            command = command.replace(f"-n host{number}", f"-n 127.0.0.1:{node.http_port}")
            command = command.replace(f"warren@host{number}", node.name)
            command = command.replace(f"host{number}", f"127.0.0.1:{node.cluster_port}")
        return command

    def to_manual(self, output):
        for number, node in self.all.items():
            output = output.replace(f"{node.name}:{node.cluster_port}", node.name)
            output = output.replace(node.name, f"warren@host{number}")
            output = output.replace(f"127.0.0.1:{node.cluster_port}", f"host{number}")
            output = output.replace(f":{node.http_port}", ":15672")
            for port, default in ((node.port, 5672), (node.http_port, 15672),
                                  (node.metrics_port, 15692), (node.cluster_port, 25672)):
                output = output.replace(f"port: {port},", f"port: {default},")
        return output

    def logs(self):
        return "\n".join(f"--- host{number}\n{node.log.read_text(errors='replace')[-4000:]}"
                         for number, node in self.all.items() if node.process)

    def kill(self):
        for node in self.all.values():
            node.kill()

    def close(self):
        self.kill()
        self.others.close()
