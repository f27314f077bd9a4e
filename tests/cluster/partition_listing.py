"""/api/nodes lists whom each node cannot reach during a partition, and no node that has stopped.

    build/venv/bin/python tests/cluster/partition_listing.py

Exits with 77 where the machine allows no network namespaces.
"""

import sys

import import_paths
import network
from network_cluster import NetworkCluster
from warren_cluster import wait_until


def expect(cluster: NetworkCluster, asked: int, unreachable: list[list[int]]) -> None:
    """Waits until the asked node lists these numbers for the nodes 1, 2 and 3."""
    def listed() -> list[list[str]]:
        return [row["partitions"] for row in cluster.http(asked, "/api/nodes")]

    names = [[cluster.name_of(node) for node in nodes] for nodes in unreachable]
    wait_until(lambda: listed() == names, what=f"node {asked} to list {unreachable}")


def main() -> int:
    if why := network.missing():
        print(f"skipped: {why}")
        return 77
    network.enter()
    with NetworkCluster() as cluster:
        cluster.network.cut_between([2], [3])
        expect(cluster, 1, [[], [3], [2]])
        cluster.network.cut_between([1], [3])
        expect(cluster, 3, [[], [], [1, 2]])
        cluster.network.heal()
        expect(cluster, 1, [[], [], []])
        cluster.kill(3)
        wait_until(lambda: not cluster.http(1, "/api/nodes")[2]["running"])
        expect(cluster, 1, [[], [], []])
    return 0


if __name__ == "__main__":
    sys.exit(main())
