#!/usr/bin/env python3
"""Measures three nodes with and without compression, and exits with 1 if a target is missed.

    build/venv/bin/python tests/bench/compressed.py [--rounds 5] [--seconds 5] [--mib 200]

Bytes: JSON is published through a follower, so each message is sent three times and stored three
times. The reference is liblz4 on the bodies alone, in pieces of the average log entry, which is at
least one batch. Speed: the median of the rounds' ratios counts. The two clusters take turns for
throughput. For CPU they run at once, so that changes in the machine's speed affect both.
"""

import argparse
import concurrent.futures
import contextlib
import ctypes
import json
import re
import statistics
import subprocess
import sys
from typing import Any

import import_paths
from port_blocks import reserve_ports
from warren_cluster import BUILD, Cluster, wait_until

PORT = reserve_ports()
CLUSTER_OFFSET = 20000
NODES = (1, 2, 3)
SIZES = (1024, 16384)
QUEUE = "warren-perf"
SAMPLE_BYTES = 4 << 20


def perf(cluster: Cluster, node: int, flags: str) -> dict[str, Any]:
    pids = ",".join(str(row["pid"]) for row in cluster.status())
    return json.loads(subprocess.check_output(
        [BUILD / "broker/warren-perf", "--json", f"--uri=amqp://127.0.0.1:{cluster.port(node)}/",
         f"--pids={pids}", "--confirm=1000", *flags.split()], timeout=600))


def bytes_between_nodes(cluster: Cluster) -> int:
    ports = " or ".join(f"{end} = :{cluster.port(node) + CLUSTER_OFFSET}"
                        for node in NODES for end in ("sport", "dport"))
    sockets = subprocess.check_output(["ss", "-tin", ports], text=True)
    return sum(map(int, re.findall(r"bytes_received:(\d+)", sockets)))


def bytes_on_disk(cluster: Cluster) -> int:
    """A restart moves the write-ahead log, whose size does not depend on the backlog, to files."""
    cluster.restart()
    return sum(file.stat().st_size for file in cluster.data.glob("**/store/*")
               if ".blob" in file.suffixes or file.suffix == ".sst")


def library_ratio(cluster: Cluster, size: int, per_batch: int) -> float:
    library = ctypes.CDLL("liblz4.so.1")
    ratios = []
    with cluster.connect(1) as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=SAMPLE_BYTES // size)
        deliveries = channel.consume(QUEUE, inactivity_timeout=30)
        for _ in range(SAMPLE_BYTES // size // per_batch):
            batch = b"".join(next(deliveries)[2] for _ in range(per_batch))
            out = ctypes.create_string_buffer(library.LZ4_compressBound(len(batch)))
            stored = library.LZ4_compress_default(batch, out, len(batch), len(out))
            ratios.append(stored / len(batch))
    return statistics.mean(ratios)


def start(stack: contextlib.ExitStack, compression: bool) -> Cluster:
    cluster = Cluster(len(NODES), PORT + 5 * compression,
                      settings=[f"warren.compression={str(compression).lower()}"])
    stack.callback(cluster.destroy)
    return cluster.start()


def report(text: str, met: bool) -> bool:
    print(f"{'ok' if met else 'MISSED':7}{text}", flush=True)
    return met


def check_bytes(cluster: Cluster, size: int, count: int) -> list[bool]:
    with cluster.connect(1) as connection:
        connection.channel().queue_declare(QUEUE, durable=True)
    follower = wait_until(lambda: cluster.leader_of(QUEUE)) % len(NODES) + 1
    perf(cluster, follower, f"--json-bodies --size={size} --messages={count} --consumers=0 --keep")
    wait_until(lambda: not any(row["lag"] for row in cluster.groups(1).values()))
    entries = max(row["last_entry"] for row in cluster.groups(1).values() if row["messages"])
    measured = {"between nodes": bytes_between_nodes(cluster), "on disk": bytes_on_disk(cluster)}
    alone = library_ratio(cluster, size, max(1, round(count / entries)))
    shares = {where: total / (len(NODES) * count * size) for where, total in measured.items()}
    # Far fewer bytes than the library's would mean that the measurement has missed some.
    return [report(f"{size} B JSON {where}: {share:.1%} of the bodies, {share / alone:.2f} times "
                   "LZ4 alone (at most 1.2)", 0.8 <= share / alone <= 1.2)
            for where, share in shares.items()]


def compare(clusters: list[Cluster], flags: str, figure: str, rounds: int) -> tuple[float, str]:
    """The ratio of the figure with compression to that without it, and a description."""
    values: list[list[float]] = [[], []]
    at_once = len(clusters) if figure == "cpu_us_per_message" else 1
    with concurrent.futures.ThreadPoolExecutor(at_once) as pool:
        for number in range(rounds):
            runs = {side: pool.submit(perf, clusters[side], 1, flags)
                    for side in (number % 2, 1 - number % 2)}
            for side, run in runs.items():
                values[side].append(run.result()[figure])
    ratios = [on / off for off, on in zip(*values, strict=True)]
    ratio = statistics.median(ratios)
    return ratio, (f"{figure} {ratio:.2f} times {statistics.median(values[0]):,.1f}, "
                   f"rounds from {min(ratios):.2f} to {max(ratios):.2f}")


def check_speed(clusters: list[Cluster], size: int, options: argparse.Namespace) -> list[bool]:
    flags = f"--size={size} --prefetch=1000 --ack-every=100 --time={options.seconds}"
    rate, text = compare(clusters, f"{flags} --json-bodies", "consumed_per_second", options.rounds)
    fast = report(f"{size} B JSON: {text} (at least 1)", rate >= 1)
    cpu, text = compare(clusters, f"{flags} --random-bodies", "cpu_us_per_message", options.rounds)
    return [fast, report(f"{size} B random: {text} (at most 1.03)", cpu <= 1.03)]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    for name, default in (("rounds", 5), ("seconds", 5), ("mib", 200)):
        parser.add_argument(f"--{name}", type=int, default=default)
    options = parser.parse_args()
    met = []
    for size in SIZES:
        with contextlib.ExitStack() as stack:
            met += check_bytes(start(stack, True), size, (options.mib << 20) // size)
    with contextlib.ExitStack() as stack:
        clusters = [start(stack, False), start(stack, True)]
        for size in SIZES:
            met += check_speed(clusters, size, options)
    return 0 if all(met) else 1


if __name__ == "__main__":
    sys.exit(main())
