"""The brokers that `compare` measures: three nodes of a Warren build, of RabbitMQ 4.2 or of the
floor, or one Mosquitto. Each starts on empty disks and on loopback alone."""

import contextlib
import dataclasses
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from unittest import mock

import api
import rabbitmq42
from certificates import Authority
from cloud import CLUSTER_OFFSET
from kafka_cluster import KafkaCluster
from warren_cluster import BUILD, CTL, Cluster, wait_until

MOSQUITTO = shutil.which("mosquitto") or shutil.which("/usr/sbin/mosquitto")


@dataclasses.dataclass
class Nodes:
    ports: list[int]
    pids: list[int]
    uris: list[str]  # for warren-perf
    is_rabbitmq: bool = False
    # The first node's ports for "mqtt", "stomp", "stream" and "kafka", if they are enabled.
    plugin_ports: dict[str, int] = dataclasses.field(default_factory=dict)


def uris(ports: list[int], cacertfile: pathlib.Path | None = None) -> list[str]:
    return [f"amqps://localhost:{port}/?cacertfile={cacertfile}" if cacertfile
            else f"amqp://127.0.0.1:{port}/" for port in ports]


@contextlib.contextmanager
def warren(build: pathlib.Path, port: int, tls: bool = False,
           environment: dict[str, str] | None = None, plugins: bool = False,
           reactors: int = 0) -> Iterator[Nodes]:
    """`build` is a build directory, or a server program."""
    kind = KafkaCluster if plugins else Cluster
    cluster = kind(base_port=port, programs=build.resolve(),
                   settings=[f"warren.reactors={reactors}",
                             *(["kafka.advertised_host=127.0.0.1"] if plugins else [])])
    try:
        if build.is_file():
            cluster.programs = cluster.data / "programs"
            cluster.programs.mkdir()
            (cluster.programs / "warren-server").symlink_to(build.resolve())
            (cluster.programs / "warrenctl").symlink_to(CTL.resolve())
        with mock.patch.dict(os.environ, environment or {}):
            cluster.quickstart("start", *(["--tls"] if tls else []))
        cluster.wait_for_leaders(1)
        ports = [cluster.port(node) for node in (1, 2, 3)]
        secure = uris([port - 1, port - 2, port - 3], cluster.data / "certificates/clients/ca.pem")
        plugin_ports = ({"mqtt": cluster.mqtt_address(1)[1], "stomp": cluster.stomp_address(1)[1],
                         "stream": cluster.stream_address(1)[1],
                         "kafka": cluster.kafka_address(1)[1]}
                        if isinstance(cluster, KafkaCluster) else {})
        yield Nodes(ports, [node["pid"] for node in cluster.status()],
                    secure if tls else uris(ports), plugin_ports=plugin_ports)
    finally:
        cluster.destroy()


class RabbitNode(rabbitmq42.RabbitMQ):
    """One of several, with RabbitMQ's own choice of schedulers. The first runs the epmd of all."""

    def __init__(self, port: int, ports: list[int]) -> None:
        super().__init__(port, config="".join(
            f"cluster_formation.classic_config.nodes.{one} = bench{one}@localhost\n"
            for one in ports if one <= port))
        self.first = ports[0]

    def environment(self) -> dict[str, str]:
        return super().environment() | {
            "ERL_EPMD_PORT": str(self.first + 2),
            "RABBITMQ_NODENAME": f"bench{self.port}@localhost",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-setcookie bench"}

    def enable_tls(self) -> str:
        """Returns its URI. Traffic between the nodes stays plain, which favours RabbitMQ."""
        pair = Authority(self.data).issue("server")
        settings = {"listeners.ssl.1": f"127.0.0.1:{self.port - 1}", **pair.settings("ssl_options")}
        self.config += "".join(f"{key} = {value}\n" for key, value in settings.items())
        return uris([self.port - 1], pair.cacertfile)[0]

    def enable_plugins(self) -> dict[str, int]:
        """Returns the ports. Persistent MQTT sessions get replicated queues, as in Warren."""
        ports = {"mqtt": self.port + 3, "stomp": self.port + 4, "stream": self.port + 5}
        for protocol, port in ports.items():
            self.plugins.append(f"rabbitmq_{protocol}")
            self.config += f"{protocol}.listeners.tcp.default = 127.0.0.1:{port}\n"
        self.config += "mqtt.durable_queue_type = quorum\nstream.advertised_host = 127.0.0.1\n"
        return ports

    def launch_epmd(self) -> None:
        if self.port == self.first:
            super().launch_epmd()


@contextlib.contextmanager
def rabbit(port: int, tls: bool = False, plugins: bool = False,
           extra_plugins: tuple[str, ...] = ()) -> Iterator[Nodes]:
    ports = [port + 10, port + 20, port + 30]
    nodes = [RabbitNode(one, ports) for one in ports]
    addresses = [node.enable_tls() for node in nodes] if tls else uris(ports)
    plugin_ports = [node.enable_plugins() if plugins else {} for node in nodes]
    try:
        for node in nodes:
            node.plugins += extra_plugins
            node.start()
        wait_until(lambda: len(api.call(ports[0], "GET", "nodes")[1]) == len(ports),
                   what="RabbitMQ's nodes to be one cluster")
        yield Nodes(ports, [int((node.data / "pid").read_text()) for node in nodes], addresses,
                    is_rabbitmq=True, plugin_ports=plugin_ports[0])
    finally:
        for node in nodes:
            node.stop()


@contextlib.contextmanager
def floor(port: int, environment: dict[str, str] | None = None) -> Iterator[Nodes]:
    """The minimal broker in floor/. Its leader is the last process, and serves all clients."""
    followers = [str(port + CLUSTER_OFFSET + number) for number in (1, 2)]
    roles = [*(["follower", one] for one in followers), ["leader", str(port), *followers]]
    processes: list[subprocess.Popen[bytes]] = []
    try:
        for role in roles:
            process = subprocess.Popen([BUILD / "tests/bench/bench_floor", *role],
                                       cwd=tempfile.gettempdir(), stdout=subprocess.PIPE,
                                       env=os.environ | (environment or {}))
            processes.append(process)
            if not process.stdout or not process.stdout.readline():
                sys.exit(f"compare: the floor's {role[0]} did not start")
        yield Nodes([port], [process.pid for process in processes], uris([port]))
    finally:
        # Suspend all processes first, so that none logs a lost connection.
        for process in processes:
            process.send_signal(signal.SIGSTOP)
        for process in processes:
            process.kill()
            process.communicate()


@contextlib.contextmanager
def mosquitto(port: int) -> Iterator[Nodes]:
    """It keeps messages only in memory, and drops those beyond 1,000 for a subscriber."""
    def is_listening() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    assert MOSQUITTO
    with tempfile.NamedTemporaryFile("w") as config:
        print(f"listener {port} 127.0.0.1", "allow_anonymous true", "set_tcp_nodelay true",
              "log_type error", sep="\n", file=config, flush=True)
        with subprocess.Popen([MOSQUITTO, "-c", config.name]) as server:
            try:
                wait_until(is_listening, what="Mosquitto to listen")
                yield Nodes([port], [server.pid], uris([port]), plugin_ports={"mqtt": port})
            finally:
                server.terminate()
