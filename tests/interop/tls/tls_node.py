"""A node with all three TLS listeners, and clients for it."""

import contextlib
import http.client
import json
import socket
import ssl
import subprocess
from collections.abc import Iterator, Mapping
from typing import Any, Self

import pika
from certificates import Pair
from idle_clients import IdleClient
from management import Management, authorization
from one_node import Node
from port_blocks import reserve_ports
from warren_cluster import CTL, wait_until

# Each node takes ten ports. The first is for a module's node, the second for a test's own.
SHARED_PORT, OWN_PORT, RABBITMQ_PORT = reserve_ports(), reserve_ports(), reserve_ports()
VERSIONS = [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3]


class SocketClient(IdleClient):
    """Logs in on a socket that the test has prepared."""

    def __init__(self, connected: socket.socket, user: bytes = b"guest") -> None:
        self.socket = connected
        self.log_in(user, user)
        self.open_channel()


class TlsNode(Node):
    def __init__(self, port: int, pair: Pair, settings: Mapping[str, object] | None = None,
                 environment: Mapping[str, str] | None = None) -> None:
        self.pair = pair
        self.amqps, self.https, self.metrics = port + 3, port + 4, port + 5
        self.api = Management(port + 1)
        super().__init__(port, environment=environment or {}, settings={
            "warren.reactors": 2, "prometheus.tcp.port": "none",
            "listeners.ssl.default": f"localhost:{self.amqps}",
            "management.ssl.ip": "localhost", "management.ssl.port": self.https,
            "prometheus.ssl.ip": "localhost", "prometheus.ssl.port": self.metrics,
            **pair.settings("ssl_options"), **pair.settings("management.ssl"),
            **pair.settings("prometheus.ssl"), **(settings or {})})

    def __enter__(self) -> Self:
        return self

    def ready(self) -> Self:
        wait_until(lambda: not self.lives() or self.ctl("check_running").returncode == 0,
                   interval=0.1, what="the node")
        assert self.lives(), self.last_words()
        return self

    def ctl(self, *arguments: object) -> subprocess.CompletedProcess[str]:
        return run(CTL, "--data-dir", self.data / "data", "--port", self.port + 1, *arguments)

    def context(self, client: Pair | None = None,
                version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_3) -> ssl.SSLContext:
        context = ssl.create_default_context(cafile=self.pair.cacertfile)
        context.maximum_version = version
        if client:
            context.load_cert_chain(client.certfile, client.keyfile)
        return context

    def tcp(self, port: int = 0, source: str = "127.0.0.1") -> socket.socket:
        return socket.create_connection(("127.0.0.1", port or self.amqps), 20, (source, 0))

    @contextlib.contextmanager
    def login(self, context: ssl.SSLContext | None = None, name: str = "localhost",
              session: ssl.SSLSession | None = None) -> Iterator[ssl.SSLSocket]:
        with (context or self.context()).wrap_socket(self.tcp(), server_hostname=name,
                                                     session=session) as secured:
            SocketClient(secured)
            yield secured

    def connect(self, context: ssl.SSLContext | None = None) -> pika.BlockingConnection:
        return pika.BlockingConnection(pika.ConnectionParameters(
            "127.0.0.1", self.amqps, ssl_options=pika.SSLOptions(context or self.context())))

    def served_serial(self, port: int = 0, name: str = "localhost") -> int:
        with self.context().wrap_socket(self.tcp(port), server_hostname=name) as secured:
            return int(str((secured.getpeercert() or {})["serialNumber"]), 16)

    def request(self, port: int, path: str, body: object = None) -> tuple[int, str]:
        with contextlib.closing(http.client.HTTPSConnection(
                "localhost", port, context=self.context(), timeout=20)) as client:
            client.request("POST" if body else "GET", path, json.dumps(body) if body else None,
                           authorization())
            reply = client.getresponse()
            return reply.status, reply.read().decode()

    def certificate_alarms(self) -> str:
        return "\n".join(text for text in self.api.get("warren/status")["alarms"]
                         if "certificate" in text)

    def listed(self, peer_port: int) -> Any:
        return next(row for row in self.api.get("connections") if row["peer_port"] == peer_port)

    @contextlib.contextmanager
    def logs(self, text: str) -> Iterator[None]:
        """The block must cause a new log line with this text."""
        before = self.log.read_text().count(text)
        yield
        wait_until(lambda: self.log.read_text().count(text) > before, what=f"'{text}' in the log")


def run(*command: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=120,
                          stdin=subprocess.DEVNULL, check=False)


def read_to_end(connected: socket.socket) -> bytes:
    received = b""
    with contextlib.suppress(ConnectionResetError):
        while more := connected.recv(65536):
            received += more
    return received
