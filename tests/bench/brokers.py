"""The brokers that `compare` measures: three nodes of a Warren build, or of RabbitMQ 4.2. Each
starts on empty disks and on loopback alone."""

import contextlib
import dataclasses
import os
import pathlib
import shutil
import subprocess
import sys
from collections.abc import Iterator

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path[:0] = [str(TESTS / "support"), str(TESTS / "interop/differential")]

import api
import rabbitmq
from warren_cluster import Cluster, wait_until

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "warren"
RABBITMQ = CACHE / "rabbitmq-4.2"


@dataclasses.dataclass
class Nodes:
    ports: list[int]
    pids: list[int]


@contextlib.contextmanager
def warren(build: pathlib.Path, port: int) -> Iterator[Nodes]:
    cluster = Cluster(base_port=port, programs=build.resolve(), settings=["warren.reactors=0"])
    try:
        cluster.start().wait_for_leaders(1)
        yield Nodes([cluster.port(node) for node in (1, 2, 3)],
                    [node["pid"] for node in cluster.status()])
    finally:
        cluster.destroy()


class RabbitNode(rabbitmq.RabbitMQ):
    """One of several, with RabbitMQ's own choice of schedulers. The first runs the epmd of all."""

    def __init__(self, port: int, ports: list[int]) -> None:
        super().__init__(port)
        self.ports, self.epmd = ports, str(ports[0] + 2)

    def environment(self) -> dict[str, str]:
        return super().environment() | {
            "PATH": f"{RABBITMQ / 'bin'}:{os.environ['PATH']}", "ERL_EPMD_PORT": self.epmd,
            "RABBITMQ_NODENAME": f"bench{self.port}@localhost",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-setcookie bench"}

    def start(self) -> "RabbitNode":
        (self.data / "rabbitmq.conf").write_text(
            rabbitmq.CONFIG.format(amqp=self.port, http=self.port + api.HTTP_OFFSET) + "".join(
                f"cluster_formation.classic_config.nodes.{port} = bench{port}@localhost\n"
                for port in self.ports if port <= self.port))
        (self.data / "environment").touch()
        (self.data / "plugins").write_text("[rabbitmq_management].\n")
        if self.port == self.ports[0]:
            self.launch("epmd", ["epmd", "-port", self.epmd, "-address", "127.0.0.1"])
        self.launch("server", [str(RABBITMQ / "lib/rabbitmq/sbin/rabbitmq-server")])
        self.wait_until_it_serves()
        return self


def fetch_rabbitmq() -> None:
    if (RABBITMQ / "lib/rabbitmq").exists():
        return
    if not shutil.which("micromamba"):
        sys.exit("compare: micromamba is missing, which fetches RabbitMQ 4.2 from conda-forge")
    subprocess.run(["micromamba", "create", "--yes", "--prefix", RABBITMQ, "--channel",
                    "conda-forge", "rabbitmq-server=4.2"], check=True, stdout=sys.stderr)


@contextlib.contextmanager
def rabbit(port: int) -> Iterator[Nodes]:
    fetch_rabbitmq()
    ports = [port + 10, port + 20, port + 30]
    nodes = [RabbitNode(one, ports) for one in ports]
    try:
        for node in nodes:
            node.start()
        wait_until(lambda: len(api.call(ports[0], "GET", "nodes")[1]) == len(ports),
                   what="RabbitMQ's nodes to be one cluster")
        yield Nodes(ports, [int((node.data / "pid").read_text()) for node in nodes])
    finally:
        for node in nodes:
            node.stop()
