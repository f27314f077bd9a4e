"""Runs three nodes with TLS for hours, under a mixed load, churn and faults.

It fails if memory, descriptors or disk use grow, a confirmed message is lost, a node exits, or a
client makes no progress between two faults. A restart would hide a leak, so the first node is only
frozen and drained. A run of under an hour can fail because the caches are still filling.
"""

import argparse
import itertools
import signal
import sys
import tempfile
import time
from pathlib import Path

import import_paths
import fleet
import growth
import pika
from certificates import Authority
from soak_load import Load

RATE, LIGHT_RATE = 300, 3  # messages a second, each routed to five queues
TLS_PORT_OFFSET = 10
OUTAGE_S = 5
FAULTS = [("kill", 2), ("freeze", 1), ("restart", 3), ("drain", 1), ("wipe", 2), ("kill", 3),
          ("freeze", 3)]


class Soak:
    def __init__(self, nodes: fleet.Fleet, server: Path, ca: Authority, rate: float) -> None:
        self.server = server
        pair = ca.issue("node")
        files = pair.settings("ssl_options") | pair.settings("cluster.tls")
        for node in nodes.nodes:
            node.common = [f"listeners.ssl.default = {node.host}:{node.port + TLS_PORT_OFFSET}",
                           "cluster.tls = only", "prometheus.tcp.port = none",
                           *(f"{key} = {path}" for key, path in files.items())]
        self.nodes = nodes.start(3, fleet.SECRET, server=server)
        self.samples: dict[str, list[growth.Usage]] = {node.name: [] for node in self.nodes}
        tls = pika.SSLOptions(ca.client_context(), "localhost")
        self.load = Load([pika.ConnectionParameters(node.host, node.port + TLS_PORT_OFFSET,
                                                    ssl_options=tls) for node in self.nodes], rate)

    def cause(self, fault: str, node: fleet.Node) -> None:
        if fault == "freeze":
            node.process.send_signal(signal.SIGSTOP)
            time.sleep(OUTAGE_S)
            node.process.send_signal(signal.SIGCONT)
        elif fault == "drain":
            node.ctl("drain")
            time.sleep(OUTAGE_S)
            node.ctl("revive")
        else:
            node.process.send_signal(signal.SIGTERM if fault == "restart" else signal.SIGKILL)
            node.process.wait(120)
            if fault == "wipe":
                node.wipe()
            time.sleep(OUTAGE_S)
            node.start(server=self.server)
        node.ready(180)

    def observe(self, seconds: float) -> list[str]:
        """Samples every node, and returns the clients that made no progress meanwhile."""
        before = dict(self.load.progress)
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            time.sleep(2)
            for node in self.nodes:
                assert node.process.poll() is None, f"{node.name} has exited"
                self.samples[node.name].append(growth.measure(node.process.pid, node.data))
        return [name for name, count in before.items() if self.load.progress[name] == count]

    def run(self, seconds: float, fault_interval_s: float) -> list[str]:
        self.load.start()
        began = time.monotonic()
        failures = []
        for fault, number in itertools.cycle(FAULTS):
            stalled = self.observe(min(fault_interval_s, seconds))
            elapsed = time.monotonic() - began
            failures += [f"{name} had stalled at {elapsed:.0f} s" for name in stalled]
            print(f"{elapsed:5.0f} s: ({', '.join(growth.Usage._fields)}) =",
                  *(tuple(samples[-1]) for samples in self.samples.values()), flush=True)
            if elapsed >= seconds:
                break
            print(f"{elapsed:5.0f} s: {fault} node {number}", flush=True)
            self.cause(fault, self.nodes[number - 1])
        failures += self.load.finish()
        print(f"Completed: {self.load.progress}\nClient errors: {dict(self.load.errors)}")
        for name, samples in self.samples.items():
            print(f"{name}, by quarter: {growth.quarter_levels(samples)}")
            failures += [f"{name}: {finding}" for finding in growth.findings(samples)]
        return failures


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=120, help="the duration (default: 120)")
    parser.add_argument("--fault-interval", type=float, default=180, metavar="SECONDS",
                        help="the time between two faults (default: 180)")
    parser.add_argument("--light", action="store_true",
                        help=f"publish {LIGHT_RATE} messages a second instead of {RATE}")
    parser.add_argument("--programs", type=Path, default=fleet.SERVER.parent, metavar="FOLDER",
                        help="the folder of warren-server and warrenctl")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("soak.py: ended by SIGTERM"))
    fleet.CTL = options.programs / "warrenctl"
    with (tempfile.TemporaryDirectory(prefix="warren-soak-") as folder,
          fleet.Fleet(Path(folder)) as nodes):
        failures = ["the run did not finish"]
        try:
            soak = Soak(nodes, options.programs / "warren-server", Authority(Path(folder, "ca")),
                        LIGHT_RATE if options.light else RATE)
            failures = soak.run(options.minutes * 60, options.fault_interval)
        finally:
            if failures:
                print(nodes.logs(), *(f"FAILED: {one}" for one in failures), sep="\n", flush=True)
    if not failures:
        print("Passed: no growth, and no message lost.")
    return 1 if failures else 0


if __name__ == "__main__":
    sys.exit(main())
