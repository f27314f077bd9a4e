#!/usr/bin/env python3
"""What nodes keep for one that is away: it goes on from their logs, if these are long enough, and
without a backlog they are bounded: 64 MiB of a group and 512 MiB of a node. More is published and
consumed while a node is away; the others must not keep it, and the one that is back must catch up.

  build/venv/bin/python tests/cluster/away.py --groups 8 --mib 1200
"""

import argparse
import pathlib
import signal
import subprocess
import sys
import time
import types

import import_paths
import timing
from space_back import MIB, disk
from warren_cluster import BUILD, Cluster, wait_until

SIZE = 10240
AWAY = 3
OF_A_GROUP, OF_A_NODE = 64, 512  # MiB
# The newest snapshot comes after so much log at most, and the write-ahead log is deleted by files.
UNCOVERED, FILES = 64, 128  # MiB; of a group, of a node
PATIENCE = timing.deadline(60)  # s until the space is back


def pass_through(cluster, group, mib):
    """Publishes as much to a queue of the group, and consumes it."""
    queue = f"busy-{group}"
    with cluster.connect(1) as connection:
        connection.channel().queue_declare(queue, durable=True,
                                           arguments={"x-warren-group": group})
    uri = f"amqp://guest:guest@127.0.0.1:{cluster.port(1)}/"
    subprocess.run([str(one) for one in (
        BUILD / "broker" / "warren-perf", "--uri", uri, "--queue", queue, "--keep", "--durable",
        "--producers", 1, "--consumers", 1, "--confirm", 200, "--size", SIZE,
        "--messages", mib * MIB // SIZE)], check=True, stdout=subprocess.DEVNULL)


def run(cluster, groups, mib):
    cluster.wait_for_leaders(1)
    cluster.kill(AWAY)
    for group in range(1, groups + 1):
        pass_through(cluster, group, mib // groups)
    most = min(OF_A_NODE, groups * OF_A_GROUP) + FILES + UNCOVERED

    def kept():
        places = [pathlib.Path(cluster.node(node)["data_directory"])
                  for node in range(1, cluster.nodes + 1) if node != AWAY]
        return max(disk(types.SimpleNamespace(data=place))[0] for place in places) // MIB

    began = time.monotonic()
    print(f"{mib} MiB have passed through {groups} groups; a node has {kept()} MiB", flush=True)
    wait_until(lambda: kept() <= most, PATIENCE, 0.5, f"nodes to keep {most} MiB at most")
    print(f"it keeps {kept()} MiB after {time.monotonic() - began:.0f} s ({most} MiB are allowed)",
          flush=True)
    cluster.resume(AWAY)
    wait_until(lambda: "ready for clients" in cluster.log(AWAY).rpartition("starts; data")[2],
               PATIENCE, 0.1, "the node that was away to be in sync")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--groups", type=int, default=1)
    parser.add_argument("--mib", type=int, default=400, help="of messages, over all groups")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("away.py: ended by SIGTERM"))
    cluster = Cluster(nodes=3, settings=["test.placement=true"])
    try:
        run(cluster.start(), options.groups, options.mib)
    finally:
        cluster.destroy()


if __name__ == "__main__":
    main()
