"""Queues that are emptied or deleted give their disk space back within a minute, on every node,
though nobody publishes any more: publishers that a disk alarm has blocked wait for it.

  build/venv/bin/python tests/cluster/space_back.py --mib 1000
"""

import argparse
import contextlib
import signal
import subprocess
import sys
import time

import import_paths
import timing
from warren_cluster import BUILD, Cluster, wait_until

MIB = 1 << 20
SIZE = 10240
LEFT = 64 * MIB  # logs, and what a node keeps for others


def publish(cluster, queue, mib):
    subprocess.run([str(one) for one in (
        BUILD / "broker" / "warren-perf", "--uri", f"amqp://127.0.0.1:{cluster.port(1)}/",
        "--queue", queue, "--keep", "--durable", "--producers", 1, "--consumers", 0, "--confirm",
        200, "--size", SIZE, "--messages", mib * MIB // SIZE)], check=True)


def disk(cluster):
    """Bytes of each node's store, but for the room that it keeps for a full disk."""
    found = []
    for store in cluster.data.glob("**/store"):
        sizes = {}  # by inode, because a blob file may link to a log
        for file in store.iterdir():
            if file.name == "warren-reserve":
                continue
            with contextlib.suppress(FileNotFoundError):  # compacted away meanwhile
                stat = file.stat()
                sizes[stat.st_ino] = stat.st_size  # not blocks: a new log takes 70 MiB ahead
        found.append(sum(sizes.values()))
    return found


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--mib", type=int, default=150, help="of messages in each of two queues")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("space_back.py: ended by SIGTERM"))
    with Cluster(nodes=3) as cluster:
        cluster.wait_for_leaders(1)
        for queue in ("emptied", "deleted"):
            publish(cluster, queue, options.mib)
        # A confirm needs only two replicas, so the third may still be writing.
        wait_until(lambda: min(disk(cluster)) > 2 * options.mib * MIB,
                   what="every node to store the messages")
        full = disk(cluster)
        assert len(full) == 3, full
        connection = cluster.connect(1)
        channel = connection.channel()
        channel.queue_purge("emptied")
        channel.queue_delete("deleted")
        connection.close()
        began = time.monotonic()
        wait_until(lambda: max(disk(cluster)) < LEFT, timeout=timing.deadline(60),
                   what=f"the space of two queues: {[one // MIB for one in disk(cluster)]} MiB")
        print(f"{max(full) // MIB} MiB of a node came back in {time.monotonic() - began:.0f} s")


if __name__ == "__main__":
    main()
