"""A Warren cluster of real processes, driven by deploy/quickstart, for tests in Python.

Each Cluster has its own data directory and ports, so that several can live side by side.
"""

import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import time
import weakref

import pika
import timing
import tls_switch
from management import NO_QUORUM, request_json
from port_blocks import release_ports, reserve_ports
from process import Process

ROOT = pathlib.Path(__file__).resolve().parents[2]
QUICKSTART = ROOT / "deploy" / "quickstart"
BUILD = pathlib.Path(os.environ.get("WARREN_TEST_BUILD", ROOT / "build" / "release"))
# A sanitizer keeps what was freed, and a shadow of everything: by a node's usual limit of memory
# all publishers would soon be blocked.
SANITIZED = "san" in BUILD.name
# With several reactors, work crosses between them on a small machine too.
REACTORS = int(os.environ.get("WARREN_TEST_REACTORS", "2"))
HTTP_OFFSET = 10000  # deploy/quickstart's rule
CTL = BUILD / "broker" / "warrenctl"
IMPATIENT = "warren.lead_patience_ms=100"


def wait_until(condition, timeout=timing.HANG_S, interval=0.05, what="the condition"):
    """Returns the condition's first true value; fails loudly when it stays false."""
    deadline = time.monotonic() + timeout
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            raise AssertionError(f"waited {timeout} s in vain for {what}")
        time.sleep(interval)


def freeze(pid):
    """On a busy machine, threads go on working for a moment after SIGSTOP, so this awaits them."""
    def is_stopped():
        try:
            return all(stat.read_text().rpartition(") ")[2][0] in "TZ"
                       for stat in pathlib.Path(f"/proc/{pid}/task").glob("*/stat"))
        except (FileNotFoundError, ProcessLookupError):  # a thread has just ended
            return False

    os.kill(pid, signal.SIGSTOP)
    wait_until(is_stopped, interval=0.002, what=f"process {pid} to stop")


class Cluster:
    def __init__(self, nodes=3, base_port=None, data=None, settings=(), programs=BUILD):
        self.nodes = nodes
        self.programs = programs  # a build directory, or one that holds the programs themselves
        self.settings = list(settings)
        if SANITIZED and not any(one.startswith("vm_memory") for one in settings):
            self.settings.append(f"vm_memory_high_watermark.absolute={4 << 30}")
        if not any(one.startswith("warren.reactors") for one in settings):
            self.settings.append(f"warren.reactors={REACTORS}")
        self.base_port = base_port or reserve_ports()
        if not base_port:
            weakref.finalize(self, release_ports, self.base_port)
        self.known = []
        self.own_data = data is None
        self.data = pathlib.Path(data or tempfile.mkdtemp(prefix="warren-test-"))
        self.settings += tls_switch.node_settings(CTL, self.data / "tls", ["127.0.0.1", "*.test"])

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.destroy()
            raise

    def __exit__(self, *_):
        self.destroy()

    def quickstart(self, *arguments, check=True):
        command = [str(QUICKSTART), *map(str, arguments), "--data", str(self.data)]
        if arguments[0] in ("start", "restart", "resume"):
            command += ["--nodes", str(self.nodes), "--base-port", str(self.base_port),
                        "--build-dir", str(self.programs), "--reset-settings"]
            for setting in self.settings:
                command += ["--set", setting]
        done = subprocess.run(command, capture_output=True, text=True, timeout=300)
        if check and done.returncode != 0:
            raise AssertionError(f"{' '.join(command)}\n{done.stdout}{done.stderr}{self.logs()}")
        return done.stdout

    def start(self):
        self.quickstart("start")
        return self

    def stop(self):
        self.quickstart("stop")

    def restart(self):
        self.quickstart("restart")

    def status(self):
        return json.loads(self.quickstart("status", "--json"))

    def kill(self, node):
        self.quickstart("kill", node)

    def hang(self, node):
        self.quickstart("hang", node)

    def unhang(self, node):
        self.quickstart("unhang", node)

    def resume(self, node):
        self.quickstart("resume", node)

    def node(self, number):
        """What never changes of a node: its name, ports, directories and log."""
        if not self.known:
            self.known = self.status()
        return self.known[number - 1]

    def names(self):
        return {self.node(number)["name"] for number in range(1, self.nodes + 1)}

    def lives(self, number):
        return Process(str(self.data / f"node{number}" / "pid")).pid is not None

    def log(self, number):
        return pathlib.Path(self.node(number)["log"]).read_text(errors="replace")

    def logs(self, lines=40):
        texts = []
        for log in sorted(self.data.glob("node*/warren.log")):
            tail = log.read_text(errors="replace").splitlines()[-lines:]
            texts.append(f"--- {log}\n" + "\n".join(tail))
        return "\n".join(texts)

    def destroy(self):
        self.quickstart("stop", check=False)
        if self.own_data:
            shutil.rmtree(self.data, ignore_errors=True)

    def port(self, node):
        return self.base_port + node - 1

    def host(self, node):
        """Where this process reaches it."""
        return "127.0.0.1"

    def address(self, node):
        return self.host(node), self.port(node)

    def groups(self, node):
        """Every group as its leader sees it, by number; asked of any node."""
        return {row["group"]: row for row in self.http(node, "/api/warren/groups")}

    def http_address(self, node):
        return f"{self.host(node)}:{self.port(node) + HTTP_OFFSET}"

    def http(self, node, path):
        return request_json(f"http://{self.http_address(node)}{path}")

    def queues(self, node):
        columns = ("name", "messages_ready", "messages_unacknowledged", "consumers", "state")
        rows = json.loads(self.ctl(node, "-q", "list_queues", *columns, "--formatter", "json"))
        return {row["name"]: row for row in rows}

    def number_of(self, name):
        """warren2@host -> 2"""
        return next(n for n in range(1, self.nodes + 1) if self.node(n)["name"] == name)

    def leader_of(self, queue, node=1):
        """The node's number; None: there is none now."""
        rows = json.loads(self.ctl(node, "-q", "list_queues", "name", "leader", "--formatter",
                                   "json"))
        name = next(row["leader"] for row in rows if row["name"] == queue)
        return self.number_of(name) if name else None

    def wait_for_leaders(self, node, timeout=timing.HANG_S):
        return wait_until(
            lambda: all(row["leader"] for row in self.groups(node).values()) and self.groups(node),
            timeout, interval=0.2, what="a leader in every group")

    def wait_for_preferred_leaders(self) -> None:
        """Afterwards no group changes its leader without a fault. A node gets its groups back only
        after warren.lead_patience_ms, so set IMPATIENT."""
        def are_in_place() -> bool:
            preferred = [row["leader"] for row in self.http(1, "/api/warren/copies")]
            return preferred[1:] == [row["leader"] for row in self.groups(1).values()][1:]

        wait_until(are_in_place, interval=0.2, what="the preferred leaders to lead")

    def parameters(self, node, **options):
        options.setdefault("heartbeat", 30)
        return pika.ConnectionParameters(*self.address(node), **options)

    def connect(self, node, **options):
        return pika.BlockingConnection(self.parameters(node, **options))

    def ctl(self, node, *arguments, check=True):
        command = [str(CTL), "--node", self.http_address(node), *arguments]
        done = timing.repeat_after_stall(
            lambda: subprocess.run(command, capture_output=True, text=True, timeout=60),
            lambda done: check and done.returncode != 0 and NO_QUORUM in done.stderr)
        if check and done.returncode != 0:
            raise AssertionError(f"{' '.join(command)}\n{done.stdout}{done.stderr}")
        return done.stdout
