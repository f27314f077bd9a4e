"""Failover pauses of three Warren nodes beside three of RabbitMQ 4.2, measured by `warrenctl
failover_test`. Prints the table for docs/reference/performance.md.

    python tests/bench/failover.py [--rounds 5] [--broker warren] [kill freeze cut-off drain]

Each node has a network namespace of its own, so this needs root. Each fault gets a new cluster.
"""

import argparse
import contextlib
import json
import os
import pathlib
import signal
import socket
import statistics
import subprocess
import sys
import tempfile
import threading
import traceback
from collections.abc import Iterator
from typing import Any

import import_paths
import network
import rabbitmq42
from management import request_json
from network_cluster import NetworkCluster
from warren_cluster import BUILD, CTL, HTTP_OFFSET, wait_until

NODES = (1, 2, 3)
PORT = 5672
START_LIMIT_S = 180
# Each fault's title, and its seconds. A pause cannot be seen to be much longer than its fault.
FAULTS = {"kill": ("`kill -9`", 10), "freeze": ("`SIGSTOP`", 30),
          "cut-off": ("Cut off from the other nodes", 30), "drain": ("Drain", 10)}
Result = dict[str, Any]


class Warren:
    title = "Warren"

    def __init__(self, build: pathlib.Path) -> None:
        self.cluster = NetworkCluster(base_port=PORT, programs=build.resolve(),
                                      settings=["warren.reactors=0"])
        self.network = self.cluster.network
        self.test_options = ["--node", self.cluster.http_address(1)]

    def start(self) -> None:
        self.cluster.start()

    def close(self) -> None:
        self.cluster.destroy()

    def port(self, node: int) -> int:
        return self.cluster.port(node)

    def pid(self, node: int) -> int:
        return self.cluster.status()[node - 1]["pid"]

    def restart(self, node: int) -> None:
        self.cluster.resume(node)

    def maintain(self, node: int, command: str) -> None:
        self.cluster.ctl(node, command)


class RabbitNode(rabbitmq42.RabbitMQ):
    """It has RabbitMQ's own choice of schedulers, and its default failure detection."""

    def __init__(self, hosts: network.Network, number: int) -> None:
        super().__init__(PORT)
        self.hosts, self.number = hosts, number
        members = [f"cluster_formation.classic_config.nodes.{node} = rabbit@{hosts.name(node)}"
                   for node in NODES if node <= number]
        (self.data / "rabbitmq.conf").write_text("\n".join(
            ["loopback_users = none", "disk_free_limit.absolute = 1MB", *members, ""]))
        (self.data / "environment").touch()
        (self.data / "plugins").write_text("[rabbitmq_management].\n")

    def environment(self) -> dict[str, str]:
        return super().environment() | {
            "ERL_EPMD_ADDRESS": self.hosts.addresses[self.number], "RABBITMQ_USE_LONGNAME": "true",
            "RABBITMQ_NODENAME": f"rabbit@{self.hosts.name(self.number)}",
            "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS": "-setcookie bench",
            "RABBITMQ_CTL_ERL_ARGS": "-setcookie bench"}

    def command(self, name: str) -> list[str]:
        return [*self.hosts.within(self.number), str(rabbitmq42.PROGRAMS / name)]

    def launch_epmd(self) -> None:
        self.launch("epmd", [*self.hosts.within(self.number), "epmd", "-port", str(PORT + 2)])

    def launch_server(self) -> None:
        def listens() -> bool:
            assert self.processes[-1].poll() is None, self.output()
            with socket.socket() as probe:
                return probe.connect_ex((self.hosts.for_clients(self.number), PORT)) == 0

        self.launch("server", self.command("rabbitmq-server"))
        wait_until(listens, START_LIMIT_S, 0.2, "RabbitMQ to start")


class Rabbit:
    title = "RabbitMQ 4.2"

    def __init__(self, _build: pathlib.Path) -> None:
        self.network = network.Network(len(NODES))
        self.nodes = {node: RabbitNode(self.network, node) for node in NODES}
        self.test_options: list[str] = []

    def start(self) -> None:
        for node in self.nodes.values():
            node.launch_epmd()
            node.launch_server()

    def close(self) -> None:
        for node in self.nodes.values():
            node.stop()
        self.network.close()

    def port(self, _node: int) -> int:
        return PORT

    def pid(self, node: int) -> int:
        return int((self.nodes[node].data / "pid").read_text())

    def restart(self, node: int) -> None:
        self.nodes[node].launch_server()

    def maintain(self, node: int, command: str) -> None:
        network.run(*self.nodes[node].command("rabbitmq-upgrade"), command,
                    env=self.nodes[node].environment())


BROKERS = {"warren": Warren, "rabbitmq": Rabbit}
Broker = Warren | Rabbit


def check_placement(broker: Broker, node: int, backlog: str) -> None:
    """A round in which the node leads nothing, or a queue lacks replicas, would prove nothing."""
    queue = request_json(
        f"http://{broker.network.for_clients(node)}:{broker.port(node) + HTTP_OFFSET}/api/queues/"
        f"%2F/{backlog.replace('backlog', 'live')}")
    assert queue["leader"].endswith(f"@{broker.network.name(node)}"), queue["leader"]
    assert len(queue["members"]) == len(NODES), queue["members"]


def cause(broker: Broker, fault: str, node: int) -> None:
    if fault == "cut-off":
        broker.network.cut_between([node], [other for other in NODES if other != node])
    elif fault == "drain":
        broker.maintain(node, "drain")
    else:
        os.kill(broker.pid(node), signal.SIGKILL if fault == "kill" else signal.SIGSTOP)


def heal(broker: Broker, fault: str, node: int) -> None:
    if fault == "cut-off":
        broker.network.heal()
    elif fault == "drain":
        broker.maintain(node, "revive")
    elif fault == "kill":
        broker.restart(node)
    else:
        os.kill(broker.pid(node), signal.SIGCONT)


@contextlib.contextmanager
def fault_commands(broker: Broker, fault: str) -> Iterator[list[str]]:
    """Yields options whose shell commands call back into this process, through two FIFOs."""
    def answer(kind: str, node: str, backlog: str) -> str:
        try:
            if kind == "fault":
                check_placement(broker, int(node), backlog)
            (cause if kind == "fault" else heal)(broker, fault, int(node))
        except (AssertionError, OSError, KeyError):
            traceback.print_exc()
            return "1"
        return "0"

    def serve() -> None:
        with contextlib.suppress(FileNotFoundError):  # the test is over
            while True:
                replies.write_text(answer(*requests.read_text().split()))

    with tempfile.TemporaryDirectory() as folder:
        requests, replies = pathlib.Path(folder, "requests"), pathlib.Path(folder, "replies")
        os.mkfifo(requests)
        os.mkfifo(replies)
        threading.Thread(target=serve, daemon=True).start()
        yield [f"--{kind}-command=echo {kind} {{number}} {{backlog}} > {requests}; "
               f"exit $(cat {replies})" for kind in ("fault", "heal")]


def measure(broker: Broker, fault: str, options: argparse.Namespace) -> Result:
    report = options.reports and options.reports / f"{broker.title.split()[0]}-{fault}.html"
    try:
        broker.start()
        with fault_commands(broker, fault) as commands:
            done = subprocess.run(
                [CTL, "failover_test", *broker.test_options, *commands, "--formatter=json",
                 *(f"amqp://{broker.network.for_clients(node)}:{broker.port(node)}"
                   for node in NODES),
                 f"--rounds={options.rounds}", f"--duration={options.duration or FAULTS[fault][1]}",
                 f"--settle={options.settle}", f"--timeout={START_LIMIT_S}",
                 *([f"--report={report}"] if report else [])],
                capture_output=True, text=True, check=False)
    finally:
        broker.close()
    output = done.stdout + done.stderr
    print(f"{broker.title}, {fault}: {output}", file=sys.stderr, flush=True)
    return json.loads(output)


def row(fault: str, broker: str, result: Result) -> str:
    def pause(kind: str, figure: str = "pause_ms") -> str:
        times = [one[figure][kind] / 1000 for one in result["rounds"]]
        return f"{statistics.median(times):.2f} / {max(times):.2f}"

    if result.get("verdict", "incomplete") == "incomplete":
        return f"| {FAULTS[fault][0]} | {broker} | {result['message']} | | | | | | |"
    counts = [result[name] for name in ("confirmed", "lost", "flagged_first_deliveries")]
    cells = [FAULTS[fault][0], broker, pause("confirms"), pause("deliveries"),
             pause("confirms", "reconnecting_pause_ms"), *counts, result["verdict"]]
    return f"| {' | '.join(map(str, cells))} |"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("faults", nargs="*", metavar="FAULT", help=", ".join(FAULTS))
    parser.add_argument("--broker", choices=BROKERS, help="only this one")
    parser.add_argument("--build", type=pathlib.Path, default=BUILD, help="the Warren to measure")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--duration", type=int, help="seconds of every fault")
    parser.add_argument("--settle", type=int, default=10, help="healthy seconds before a fault")
    parser.add_argument("--reports", type=pathlib.Path, help="a folder for the HTML reports")
    options = parser.parse_args()
    if unknown := set(options.faults) - set(FAULTS):
        parser.error(f"no fault is called {min(unknown)}; there are {', '.join(FAULTS)}")
    if why := network.missing():
        sys.exit(f"failover.py: {why}")
    kinds = [BROKERS[options.broker]] if options.broker else list(BROKERS.values())
    if Rabbit in kinds:
        rabbitmq42.fetch()  # the test's own network has no way out
    if options.reports:
        options.reports.mkdir(parents=True, exist_ok=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("failover.py: ended by SIGTERM"))
    network.enter()
    results = [(fault, kind.title, measure(kind(options.build), fault, options))
               for fault in options.faults or FAULTS for kind in kinds]
    print("| Fault of a leader's node | Broker | Confirm pause, s (median / longest) | "
          "Delivery pause, s (median / longest) | "
          "Confirm pause of clients that reconnect, s (median / longest) | Confirmed | Lost | "
          "First deliveries flagged | Verdict |\n" + "| --- " * 9 + "|")
    for result in results:
        print(row(*result))
    return 0 if all(result.get("verdict") == "passed" for _, _, result in results) else 1


if __name__ == "__main__":
    sys.exit(main())
