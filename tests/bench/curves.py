#!/usr/bin/env python3
"""How Warren's cost grows: with the size of messages, with queues, connections, backlog and nodes.
Prints a table for each. Unless the curve changes it: three nodes, one replicated queue, 1 KiB.

    build/venv/bin/python tests/bench/curves.py [CURVE …]
"""

import argparse
import contextlib
import json
import pathlib
import resource
import signal
import subprocess
import sys
import time
from collections.abc import Callable, Iterator

import import_paths
import many_queues
import pika
from port_blocks import reserve_ports
from warren_cluster import BUILD, Cluster, wait_until

PORT = reserve_ports()
MIB = 1 << 20
Row = dict[str, float]


@contextlib.contextmanager
def started(count: int = 3) -> Iterator[Cluster]:
    with Cluster(count, PORT, settings=["warren.reactors=0"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


def perf(cluster: Cluster, **flags: object) -> dict:
    pids = ",".join(str(node["pid"]) for node in cluster.status())
    flags = {"uri": f"amqp://127.0.0.1:{PORT}/", "pids": pids, "time": 3, "warmup": 1,
             "confirm": 1000, "prefetch": 500, "ack_every": 50} | flags
    return json.loads(subprocess.run(
        [BUILD / "broker/warren-perf", "--json",
         *(f"--{flag.replace('_', '-')}={value}" for flag, value in flags.items())],
        check=True, stdout=subprocess.PIPE, timeout=1800).stdout)


def cost(cluster: Cluster, **flags: object) -> Row:
    said = perf(cluster, **flags)
    peaks = [int(line.split()[1]) / 1024 for node in cluster.status()
             for line in pathlib.Path(f"/proc/{node['pid']}/status").read_text().splitlines()
             if line.startswith("VmHWM")]
    return {"Messages a second": said["consumed_per_second"],
            "CPU, µs each": said["cpu_us_per_message"], "Peak so far, MiB": max(peaks)}


def size() -> Iterator[Row]:
    with started() as cluster:
        for length in (16, 256, 1024, 4096, 65536, MIB, 16 * MIB):
            window = max(2, min(1000, 16 * MIB // length))
            yield {"Body, bytes": length} | cost(cluster, size=length, confirm=window,
                                                 prefetch=window, ack_every=max(1, window // 20))


def queues() -> Iterator[Row]:
    """One is busy, the others are there."""
    with started() as cluster:
        there = 1
        for count in (1, 1000, 10_000, 100_000):
            many_queues.declare(cluster.parameters(1), (f"q{n}" for n in range(there, count)))
            there = count
            yield {"Queues": count} | cost(cluster)


def busy_connections(window_of: Callable[[int], int]) -> Iterator[Row]:
    """All are busy: each publisher has a queue and a consumer of its own."""
    with started() as cluster:
        for pairs in (1, 5, 50, 500, 5000):
            many_queues.declare(cluster.parameters(1), (f"c{pairs}-{n}" for n in range(pairs)))
            window = window_of(pairs)
            yield {"Connections": 2 * pairs, "Window": window} | cost(
                cluster, queue=f"c{pairs}", queues=pairs, producers=pairs, consumers=pairs,
                confirm=window, ack_every=min(50, window), keep=True)


def connections() -> Iterator[Row]:
    """The publishers share 1,000 unconfirmed messages, so their windows shrink."""
    return busy_connections(lambda pairs: max(1, 1000 // pairs))


def connections20() -> Iterator[Row]:
    """Each publisher has 20 unconfirmed messages."""
    return busy_connections(lambda _: 20)


def seconds_until_served(cluster: Cluster, queue: str) -> float:
    """From the start of a killed node until a client of that node has a message."""
    def is_served() -> bool:
        with contextlib.suppress(pika.exceptions.AMQPError), cluster.connect(1) as client:
            return client.channel().basic_get(queue)[0] is not None
        return False

    cluster.kill(1)
    began = time.monotonic()
    cluster.resume(1)
    wait_until(is_served, interval=0.02, what="a message from the node that was killed")
    return time.monotonic() - began


def cost_with_backlog(count: int) -> Row:
    """Messages have 64 bytes. The consumer takes the oldest while the publisher continues."""
    with started() as cluster:
        flags = {"queue": "backlog", "size": 64, "keep": True}
        perf(cluster, **flags, messages=count, consumers=0, confirm=10_000)
        row = {"Waiting": count} | cost(cluster, **flags, time=15 if count < 10**8 else 60)
        perf(cluster, **flags, messages=1, consumers=0)  # the consumer may have caught up
        return row | {"Serves after, s": seconds_until_served(cluster, "backlog")}


def backlog() -> Iterator[Row]:
    """The extremes are measured back to back, because a machine's speed drifts over minutes."""
    return map(cost_with_backlog, (100_000_000, 10_000, 1_000_000, 10_000_000))


def nodes() -> Iterator[Row]:
    for count in (1, 3, 5):
        with started(count) as cluster:
            yield {"Nodes": count} | cost(cluster)


CURVES = {curve.__name__: curve
          for curve in (size, queues, connections, connections20, backlog, nodes)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("curves", nargs="*", metavar="CURVE", help=", ".join(CURVES))
    names = parser.parse_args().curves or CURVES
    if unknown := set(names) - set(CURVES):
        parser.error(f"no curve is called {min(unknown)}; there are {', '.join(CURVES)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("curves.py: ended by SIGTERM"))
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    for name in names:
        for number, row in enumerate(CURVES[name]()):
            if number == 0:
                print(f"\n| {' | '.join(row)} |\n{'| --- ' * len(row)}|")
            cells = (f"{value:,.0f}" if value >= 100 else f"{value:.3g}" for value in row.values())
            print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
