"""A RabbitMQ of the test's own: the system's program with a node name, ports, an epmd and data of
its own, so that one that serves somebody on this machine is left in peace."""

import http.client
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from api import HTTP_OFFSET, call
from client import Client, HandshakeFailed

# The prefix under which the system's RabbitMQ is installed.
SYSTEM = pathlib.Path(os.environ.get("WARREN_TEST_RABBITMQ", "/usr"))
PINNED = "3.10"  # Debian 12's, which Warren imitates
CONFIG = """
listeners.tcp.default = 127.0.0.1:{amqp}
distribution.listener.interface = 127.0.0.1
disk_free_limit.absolute = 1MB
log.console = false
management.tcp.ip = 127.0.0.1
management.tcp.port = {http}
"""
PLUGINS = ("rabbitmq_management", "rabbitmq_recent_history_exchange",
           "rabbitmq_consistent_hash_exchange", "rabbitmq_sharding", "rabbitmq_random_exchange")
START_SECONDS = 120


def plugin_files(pattern, home=SYSTEM):
    return sorted(home.glob(f"lib/rabbitmq/**/plugins/{pattern}"))


def system_version():
    """Such as "3.10", or None if the system has no RabbitMQ."""
    found = plugin_files("rabbit-*")
    return ".".join(found[0].name.removeprefix("rabbit-").split(".")[:2]) if found else None


def why_not_pinned():
    """The reason to skip a comparison with the system's RabbitMQ, or an empty text."""
    version = system_version()
    return "" if version == PINNED else (
        f"the comparison needs RabbitMQ {PINNED}, and this system has {version or 'none'}")


class RabbitMQ:
    """amqp, amqp + 1 and amqp + 2 are its ports: clients, Erlang's distribution, epmd; and the HTTP
    API's, where a Warren node has it."""

    def __init__(self, amqp, home=SYSTEM, plugins=PLUGINS, config=""):
        self.port, self.home, self.plugins, self.config = amqp, home, plugins, config
        self.data = pathlib.Path(tempfile.mkdtemp(prefix="rabbitmq-test-"))
        self.processes = []

    def __enter__(self):
        try:
            return self.start()
        except BaseException:
            self.stop()
            raise

    def __exit__(self, *_):
        self.stop()

    def environment(self):
        distribution, epmd = str(self.port + 1), str(self.port + 2)
        kept = {key: value for key, value in os.environ.items()
                if not key.startswith(("RABBITMQ_", "ERL_"))}
        return kept | {
            "PATH": f"{self.home / 'bin'}:{os.environ['PATH']}",
            "HOME": str(self.data), "LANG": "C.UTF-8", "ERL_EPMD_PORT": epmd,
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            # Erlang starts an epmd of its own whenever none answers: it would race with the test's,
            # outlive the test and keep the port from the next.
            "ERL_AFLAGS": "-start_epmd false",
            # With Erlang's busy waiting, one command can take over a minute on busy cores.
            "RABBITMQ_CTL_ERL_ARGS": "+sbwt none +sbwtdcpu none +sbwtdio none",
            "RABBITMQ_NODENAME": f"differential{self.port}@localhost",
            "RABBITMQ_DIST_PORT": distribution, "RABBITMQ_MNESIA_BASE": str(self.data / "mnesia"),
            "RABBITMQ_LOG_BASE": str(self.data / "log"),
            "RABBITMQ_PID_FILE": str(self.data / "pid"),
            "RABBITMQ_CONFIG_FILE": str(self.data / "rabbitmq.conf"),
            "RABBITMQ_ADVANCED_CONFIG_FILE": str(self.data / "none"),
            "RABBITMQ_CONF_ENV_FILE": str(self.data / "environment"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(self.data / "plugins"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 2:2 +sbwt none +sbwtdcpu none +sbwtdio none",
        }

    def start(self):
        programs = sorted(self.home.glob("lib/rabbitmq/*bin/rabbitmq-server"))
        assert programs, f"{self.home} has no RabbitMQ: tests/run installs rabbitmq-server"
        (self.data / "rabbitmq.conf").write_text(
            CONFIG.format(amqp=self.port, http=self.port + HTTP_OFFSET) + self.config)
        (self.data / "environment").touch()
        (self.data / "plugins").write_text(f"[{','.join(self.plugins)}].\n")
        self.launch_epmd()
        self.launch("server", [str(programs[0])])
        self.wait_until_it_serves()
        return self

    def launch(self, name, command):
        with open(self.data / f"{name}.out", "wb") as output:
            self.processes.append(subprocess.Popen(
                command, env=self.environment(), cwd=self.data, stdin=subprocess.DEVNULL,
                stdout=output, stderr=subprocess.STDOUT, start_new_session=True))

    def launch_epmd(self):
        self.launch("epmd", ["epmd", "-port", str(self.port + 2), "-address", "127.0.0.1"])
        self.wait_for(lambda: socket.create_connection(("127.0.0.1", self.port + 2), 5).close())

    def wait_until_it_serves(self):
        self.wait_for(lambda: call(self.port, "GET", "overview"))
        self.wait_for(lambda: Client(self.port).shake_hands().close())

    def wait_for(self, attempt):
        deadline = time.monotonic() + START_SECONDS
        while True:
            try:
                return attempt()
            except (OSError, ValueError, http.client.HTTPException, HandshakeFailed) as error:
                died = [one.args[0] for one in self.processes if one.poll() is not None]
                if died or time.monotonic() > deadline:
                    raise AssertionError(f"RabbitMQ does not start at port {self.port}: {error}; "
                                         f"ended: {died}\n{self.output()}")
            time.sleep(0.1)

    def output(self):
        files = sorted(self.data.glob("*.out")) + sorted(self.data.glob("log/*"))
        return "\n".join(f"--- {path.name}\n{path.read_text(errors='replace')[-3000:]}"
                         for path in files if path.is_file())

    def stop(self):
        """Its data is thrown away, so it need not be asked kindly."""
        for process in reversed(self.processes):
            try:
                os.killpg(process.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            process.wait()
        self.processes = []
        shutil.rmtree(self.data, ignore_errors=True)
