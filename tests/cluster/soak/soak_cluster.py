"""The soak's three nodes, with their listeners, their versions and their faults.

Each has its own network namespace. Clients reach it while its links to other nodes are cut.
"""

import itertools
import signal
import time
from collections.abc import Iterator
from pathlib import Path
from random import Random
from typing import NamedTuple

import archiving
import fleet
from certificates import Authority
from federation import Site
from network import Network
from soak_load import STALL_S

PORT_OFFSETS = {"amqps": 10, "mqtt": 5000, "stream": 5020, "stomp": 15000, "kafka": 15020}
REMOTE_CLIENTS = ["loopback_users = none", "management.tcp.ip = 0.0.0.0"]
# A restart would hide a leak, so the first node keeps running.
FAULTS = [*itertools.product(("kill", "restart", "wipe"), ([2], [3])), ("kill", [2, 3]),
          *itertools.product(("freeze", "drain"), ([1], [2], [3])),
          *itertools.product(("cut", "cut one way"), ([1, 2], [2, 3], [3, 1]))]
DEAD_AFTER_S = 15
OUTAGES_S = (1, 3, 8, DEAD_AFTER_S + 5)


class Fault(NamedTuple):
    kind: str
    nodes: list[int]
    seconds: float


def random_faults(random: Random) -> Iterator[Fault]:
    """Every fault occurs once before any is repeated."""
    while True:
        for kind, nodes in random.sample(FAULTS, len(FAULTS)):
            yield Fault(kind, nodes, random.choice(OUTAGES_S))


class Endpoint:
    """A node as its clients see it."""

    def __init__(self, node: fleet.Node, ca: Authority) -> None:
        self.host, self.port = node.host, node.port
        self.tls = ca.client_context()
        self.api = archiving.api(node)

    def address(self, protocol: str) -> tuple[str, int]:
        return self.host, self.port + PORT_OFFSETS[protocol]

    def listener(self, protocol: str) -> str:
        return "{}:{}".format(*self.address(protocol))

    def site(self, vhost: str = "/") -> Site:
        return Site(self.port, vhost, self.host)


class SoakCluster:
    def __init__(self, nodes: fleet.Fleet, network: Network, ca: Authority,
                 released_server: Path) -> None:
        self.network, self.released_server = network, released_server
        self.endpoints = [Endpoint(node, ca) for node in nodes.nodes[:3]]
        pair = ca.issue("node", ["localhost", *network.addresses.values()])
        files = pair.settings("ssl_options") | pair.settings("cluster.tls")
        for node in nodes.nodes:
            node.common = list(REMOTE_CLIENTS)
        for node, endpoint in zip(nodes.nodes, self.endpoints, strict=False):
            node.common += [f"listeners.ssl.default = {endpoint.listener('amqps')}",
                            "cluster.tls = only", "prometheus.tcp.port = none",
                            f"node.dead_timeout_silent_ms = {DEAD_AFTER_S * 1000}",
                            "kafka.transactional_id_retention = 60000",
                            f"kafka.advertised_host = {node.host}",
                            f"stream.advertised_host = {node.host}",
                            *(f"{key} = {path}" for key, path in files.items())]
            for name in ("mqtt", "stream", "stomp", "kafka"):
                node.common += [f"{name}.enabled = true",
                                f"{name}.listeners.tcp.default = {endpoint.listener(name)}"]
        self.nodes = nodes.start(3, fleet.SECRET, server=released_server)

    def wait(self, seconds: float = 0.5) -> None:
        time.sleep(seconds)
        for node in self.nodes:
            check_alive(node)

    def install(self, number: int, is_released: bool) -> None:
        node = self.nodes[number - 1]
        stop(node, signal.SIGTERM)
        node.start(server=self.released_server if is_released else fleet.SERVER)
        self.await_recovery()

    def disabled_levels(self) -> list[str]:
        return [row["name"] for row in self.nodes[0].rows("list_feature_flags")
                if row["name"].startswith("level_") and row["state"] != "enabled"]

    def cause(self, fault: Fault) -> None:
        (self.break_link if fault.kind.startswith("cut") else self.fail_nodes)(fault)
        self.await_recovery()

    def break_link(self, fault: Fault) -> None:
        one, other = fault.nodes
        self.network.cut(one, other)
        if fault.kind == "cut":
            self.network.cut(other, one)
        time.sleep(fault.seconds)
        self.network.heal()

    def fail_nodes(self, fault: Fault) -> None:
        nodes = [self.nodes[number - 1] for number in fault.nodes]
        for node in nodes:
            if fault.kind == "freeze":
                node.process.send_signal(signal.SIGSTOP)
            elif fault.kind == "drain":
                node.ctl("drain")
            else:
                stop(node, signal.SIGTERM if fault.kind == "restart" else signal.SIGKILL)
        time.sleep(fault.seconds)
        for node in nodes:
            if fault.kind == "freeze":
                node.process.send_signal(signal.SIGCONT)
            elif fault.kind == "drain":
                node.ctl("revive")
            else:
                (node.wipe() if fault.kind == "wipe" else node).start()

    def await_recovery(self) -> None:
        """Afterwards, any node may fail."""
        for command in ("await_startup", "await_online_quorum_plus_one"):
            for node in self.nodes:
                check_alive(node)
                node.ctl("--timeout", STALL_S, command, limit=2 * STALL_S)


def check_alive(node: fleet.Node) -> None:
    assert (code := node.process.poll()) is None, f"{node.name} has ended by itself with {code}"


def stop(node: fleet.Node, how: signal.Signals) -> None:
    check_alive(node)
    node.process.send_signal(how)
    code = node.process.wait(STALL_S)
    assert code == (0 if how == signal.SIGTERM else -how), f"{node.name} has stopped with {code}"
