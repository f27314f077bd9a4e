"""A RabbitMQ of the test's own: Debian's program with a node name, ports, an epmd and data of its
own, so that one that serves somebody on this machine is left in peace."""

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

PROGRAM = pathlib.Path("/usr/lib/rabbitmq/bin/rabbitmq-server")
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


class RabbitMQ:
    """amqp, amqp + 1 and amqp + 2 are its ports: clients, Erlang's distribution, epmd; and the HTTP
    API's, where a Warren node has it."""

    def __init__(self, amqp):
        self.port = amqp
        self.data = pathlib.Path(tempfile.mkdtemp(prefix="rabbitmq-test-"))
        self.processes = []

    def environment(self):
        distribution, epmd = str(self.port + 1), str(self.port + 2)
        kept = {key: value for key, value in os.environ.items()
                if not key.startswith(("RABBITMQ_", "ERL_"))}
        return kept | {
            "HOME": str(self.data), "LANG": "C.UTF-8", "ERL_EPMD_PORT": epmd,
            "ERL_EPMD_ADDRESS": "127.0.0.1",
            # Erlang starts an epmd of its own whenever none answers: it would race with the test's,
            # outlive the test and keep the port from the next.
            "ERL_AFLAGS": "-start_epmd false",
            "RABBITMQ_NODENAME": f"differential{self.port}@localhost",
            "RABBITMQ_DIST_PORT": distribution, "RABBITMQ_MNESIA_BASE": str(self.data / "mnesia"),
            "RABBITMQ_LOG_BASE": str(self.data / "log"),
            "RABBITMQ_PID_FILE": str(self.data / "pid"),
            "RABBITMQ_CONFIG_FILE": str(self.data / "rabbitmq.conf"),
            "RABBITMQ_ADVANCED_CONFIG_FILE": str(self.data / "none"),
            "RABBITMQ_CONF_ENV_FILE": str(self.data / "environment"),
            "RABBITMQ_ENABLED_PLUGINS_FILE": str(self.data / "plugins"),
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "+S 2:2 +sbwt none",
        }

    def start(self):
        if not PROGRAM.exists():
            raise AssertionError(f"{PROGRAM} is missing: tests/run installs Debian's package "
                                 "rabbitmq-server, named in tests/runner/packages")
        (self.data / "rabbitmq.conf").write_text(
            CONFIG.format(amqp=self.port, http=self.port + HTTP_OFFSET))
        (self.data / "environment").touch()
        (self.data / "plugins").write_text(f"[{','.join(PLUGINS)}].\n")
        self.launch_epmd()
        self.launch("server", [str(PROGRAM)])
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
