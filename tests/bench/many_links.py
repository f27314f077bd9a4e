"""Many federation links on three nodes with the default memory: backlogs, and one kill.

  build/venv/bin/python tests/bench/many_links.py --links 1000

Each link federates one exchange of a single upstream node into one queue. The links are paused
while their backlogs are published. A node is killed while they catch up. Fails if a node raises its
memory alarm, or if a confirmed message is missing.
"""

import argparse
import collections
import contextlib
import threading
import time
from collections.abc import Iterator

import import_paths
from federation import Site
from warren_cluster import Cluster, wait_until

PATIENCE_S = 600
VICTIM = 3


@contextlib.contextmanager
def memory_watch(down: Site) -> Iterator[None]:
    """Prints the peak of each node at the end."""
    peaks: dict[str, int] = collections.defaultdict(int)
    limits: set[int] = set()
    alarms: set[str] = set()
    ended = threading.Event()

    def sample() -> None:
        while not ended.wait(0.25):
            for node in down.api.get("nodes"):
                if node["running"] and node.get("mem_used"):
                    peaks[node["name"]] = max(peaks[node["name"]], node["mem_used"] >> 20)
                    limits.add(node["mem_limit"] >> 20)
                    alarms.update([node["name"]] if node["mem_alarm"] else [])

    sampler = threading.Thread(target=sample)
    sampler.start()
    try:
        yield
    finally:
        ended.set()
        sampler.join()
    print(f"peak memory in MiB: {dict(peaks)}, with a watermark of {min(limits)}")
    assert not alarms, f"memory alarm on {sorted(alarms)}"


def await_running(down: Site, links: int, nodes: int) -> dict[str, int]:
    """Returns the number of links on each node."""
    def spread() -> dict[str, int]:
        counts = collections.Counter(row["node"] for row in down.links()
                                     if row["status"] == "running")
        return dict(counts) if counts.total() == links and len(counts) == nodes else {}

    return dict(wait_until(spread, PATIENCE_S, 0.2, f"{links} running links on {nodes} nodes"))


def transferred(down: Site) -> int:
    return sum(row["messages"] for row in down.links())


def count_duplicates(down: Site, queue: str, backlog: int) -> int:
    missing, received = set(range(backlog)), 0
    channel = down.channel
    for method, _, body in channel.consume(queue, auto_ack=True, inactivity_timeout=PATIENCE_S):
        assert method, f"{len(missing)} confirmed messages did not reach '{queue}'"
        missing.discard(int(body))
        received += 1
        if not missing:
            break
    channel.cancel()
    return received - backlog


def measure(cluster: Cluster, up: Site, options: argparse.Namespace) -> None:
    down = Site(cluster.port(1), "/")
    names = [f"x{number}" for number in range(options.links)]
    up.channel.exchange_declare("all", "fanout", durable=True)
    for name in names:
        down.bound_queue(name, name)
        up.channel.exchange_declare(name, "topic", durable=True)
        up.channel.exchange_bind(name, "all")
    down.set_upstream("up", up)
    with memory_watch(down):
        began = time.monotonic()
        down.set_policy("federate", "^x", "exchanges")
        spread = await_running(down, options.links, 3)
        print(f"{options.links} links run after {time.monotonic() - began:.1f} s: {spread}")

        down.set_upstream("up", up, paused=True)
        down.wait_for_links(options.links, "paused")
        up.publish("all", "key", *(str(number).rjust(options.size).encode()
                                   for number in range(options.backlog)))
        resumed = time.monotonic()
        down.set_upstream("up", up)
        total = options.links * options.backlog
        wait_until(lambda: transferred(down) >= total / 10, PATIENCE_S, 0.2, "the first messages")

        moved = transferred(down)
        cluster.kill(VICTIM)
        killed = time.monotonic()
        spread = await_running(down, options.links, 2)
        print(f"a node was killed after {moved} of {total} messages; "
              f"all links run {time.monotonic() - killed:.1f} s later: {spread}")
        wait_until(lambda: not any(row["messages"] for row in up.api.get("queues")), PATIENCE_S, 1,
                   "the backlogs to arrive")
        print(f"the backlogs have arrived after {time.monotonic() - resumed:.1f} s")
    duplicates = sum(count_duplicates(down, name, options.backlog) for name in names)
    print(f"no message is missing; at least {duplicates} came twice")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--links", type=int, default=1000)
    parser.add_argument("--backlog", type=int, default=1000, help="messages for each link")
    parser.add_argument("--size", type=int, default=1000, help="bytes of a message")
    options = parser.parse_args()
    upstream = Cluster(nodes=1, settings=[f"vm_memory_high_watermark.absolute={2 << 30}"])
    cluster = Cluster(nodes=3)
    try:
        measure(cluster.start(), Site(upstream.start().port(1), "/"), options)
    finally:
        cluster.destroy()
        upstream.destroy()


if __name__ == "__main__":
    main()
