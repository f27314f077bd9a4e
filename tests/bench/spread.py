#!/usr/bin/env python3
"""Shows each node's and each reactor's share of the cluster's CPU time, with each leader locator.
The queues are declared through one node, and their clients connect to all nodes.

    build/venv/bin/python tests/bench/spread.py [--nodes 3] [--reactors 4] [--queues 12]
"""

import argparse
import json
import subprocess
import urllib.request

import import_paths
from port_blocks import reserve_ports
from warren_cluster import BUILD, Cluster, wait_until

PORT = reserve_ports()
METRICS_OFFSET = 10020
PLACEMENTS = {"one group": {"x-queue-affinity": "all"}, "client-local": {}, "balanced": {}}


def cpu_seconds(cluster: Cluster, node: int) -> list[float]:
    """The CPU time of the whole process, and then that of each reactor."""
    url = f"http://{cluster.host(node)}:{cluster.port(node) + METRICS_OFFSET}/metrics"
    with urllib.request.urlopen(url, timeout=30) as reply:
        lines = reply.read().decode().splitlines()
    return [float(line.split()[-1])
            for name in ("process_cpu_seconds_total", "warren_reactor_cpu_seconds_total")
            for line in lines if line.startswith(name)]


def measure(cluster: Cluster, placement: str, options: argparse.Namespace) -> None:
    nodes = range(1, cluster.nodes + 1)
    with cluster.connect(1) as connection:
        channel = connection.channel()
        for number in range(options.queues):
            channel.queue_declare(f"{placement}-{number}", durable=True,
                                  arguments=PLACEMENTS[placement])
    uris = ",".join(f"amqp://{cluster.host(node)}:{cluster.port(node)}/" for node in nodes)
    before = {node: cpu_seconds(cluster, node) for node in nodes}
    result = json.loads(subprocess.run(
        [BUILD / "broker/warren-perf", "--json", f"--uri={uris}", f"--queue={placement}",
         *(f"--{flag}={options.queues}" for flag in ("queues", "producers", "consumers")),
         "--confirm=200", "--prefetch=500", "--ack-every=50", f"--time={options.seconds}"],
        check=True, stdout=subprocess.PIPE, timeout=options.seconds + 120).stdout)
    used = {node: [end - start for start, end in
                   zip(before[node], cpu_seconds(cluster, node), strict=True)] for node in nodes}
    total = sum(row[0] for row in used.values())
    print(f"\n{placement}: {result['consumed_per_second']:,.0f} messages/s")
    titles = ["node", "process", *(f"reactor {number}" for number in range(options.reactors))]
    print("".join(f"{title:>11}" for title in titles))
    for node, row in used.items():
        print(f"{node:>11}" + "".join(f"{seconds / total:>11.1%}" for seconds in row))


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in (("nodes", 3), ("reactors", 4), ("queues", 12), ("seconds", 5)):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    cluster = Cluster(options.nodes, PORT, settings=[f"warren.reactors={options.reactors}",
                                                     "warren.lead_patience_ms=100"])

    def every_reactor_leads() -> bool:
        leading = {(row["leader"], group % options.reactors)
                   for group, row in cluster.groups(1).items()
                   if row["leader"] and 0 < group <= 1024}
        return len(leading) == options.nodes * options.reactors

    try:
        cluster.start()
        wait_until(every_reactor_leads, 120, 0.5, "a leader on every reactor")
        cluster.ctl(1, "set_policy", "spread", "^balanced", '{"queue-leader-locator": "balanced"}')
        for placement in PLACEMENTS:
            measure(cluster, placement, options)
    finally:
        cluster.destroy()


if __name__ == "__main__":
    main()
