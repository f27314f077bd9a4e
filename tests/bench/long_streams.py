"""Measures what a long stream costs, and what a replay costs others.

  build/venv/bin/python tests/bench/long_streams.py [length] [partitions] [replay]

length      Memory, the time of a restart, and the CPU of appends with 100 million records
partitions  The bytes that a replay of one of 64 partitions reads from the disk
replay      The confirm latency of a quiet queue beside a replay
"""

import argparse
import concurrent.futures
import json
import pathlib
import statistics
import subprocess
import time
from typing import Any

import import_paths
from metrics_page import scrape
from stream_cluster import StreamCluster
from warren_cluster import BUILD, wait_until

NODES = (1, 2, 3)
WRITING = ("--consumers", 0, "--confirm", 10_000)
READING = ("--producers", 0, "--offset", "first")
METRICS_OFFSET = 10020
PARTITIONS = 64


def pids(cluster: StreamCluster) -> list[int]:
    return [node["pid"] for node in cluster.status()]


def perf(cluster: StreamCluster, *arguments: object) -> dict[str, Any]:
    command = (BUILD / "broker/warren-perf", "--uri", f"amqp://127.0.0.1:{cluster.port(1)}/",
               "--json", "--keep", "--pids", ",".join(map(str, pids(cluster))), *arguments)
    return dict(json.loads(subprocess.check_output(list(map(str, command)))))


def on_stream(cluster: StreamCluster, name: str, *arguments: object) -> dict[str, Any]:
    return perf(cluster, "--protocol", "stream", "--port", cluster.stream_address(1)[1],
                "--queue", name, *arguments)


def process_figure(pid: int, file: str, name: str) -> int:
    lines = pathlib.Path(f"/proc/{pid}/{file}").read_text(encoding="ascii").splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(f"{name}:"))


def restart(cluster: StreamCluster) -> float:
    """Kills all nodes, and returns the seconds from their start until the cluster is ready."""
    for node in NODES:
        cluster.kill(node)
    begun = time.monotonic()
    cluster.start()
    cluster.wait_for_leaders(1)
    return time.monotonic() - begun


def measure_length(cluster: StreamCluster, options: argparse.Namespace) -> None:
    def append_us(name: str) -> float:
        return float(on_stream(cluster, name, *WRITING, "--size", 100, "--warmup", 0.5,
                               "--time", 1.5)["cpu_us_per_message"])

    print(f"A restart of the empty cluster takes {restart(cluster):.1f} s", flush=True)
    filling = (*WRITING, "--size", 8, "--messages", options.records)
    if options.over_amqp:
        perf(cluster, "--queue", "long", "--queue-type", "stream", *filling)
    else:
        on_stream(cluster, "long", *filling)
    peak = max(process_figure(pid, "status", "VmHWM") for pid in pids(cluster)) >> 10
    seconds = restart(cluster)
    after = max(process_figure(pid, "status", "VmRSS") for pid in pids(cluster)) >> 10
    print(f"{options.records:,} records: at most {peak} MiB while writing. A restart takes "
          f"{seconds:.1f} s, and leaves {after} MiB", flush=True)
    ratios = [append_us("long") / append_us(f"short-{pair}") for pair in range(3)]
    print(f"Appends cost {statistics.median(ratios):.2f} times those to a new stream")


def bytes_read(cluster: StreamCluster) -> float:
    """Counts all read calls, including cached ones, but not those of the check for damage."""
    scrubbed = sum(scrape(cluster.port(node) + METRICS_OFFSET).sum(
        "warren_store_scrubbed_bytes_total") for node in (1, 2, 3))
    return sum(process_figure(pid, "io", "rchar") for pid in pids(cluster)) - scrubbed


def measure_partitions(cluster: StreamCluster, _options: argparse.Namespace) -> None:
    records, size = 8000, 1024
    on_stream(cluster, "part", "--consumers", 0, "--size", size, "--queues", PARTITIONS,
              "--producers", PARTITIONS, "--confirm", 200, "--messages", records * PARTITIONS)
    restart(cluster)
    time.sleep(2)  # for the work that follows a start
    ratios = []
    for partition in range(0, PARTITIONS, 4):
        before = bytes_read(cluster)
        on_stream(cluster, f"part-{partition}", *READING, "--messages", records)
        ratios.append(round((bytes_read(cluster) - before) / records / size, 2))
    print(f"Replaying a partition reads {statistics.median(ratios):.2f} times its size: {ratios}")


def measure_replay(cluster: StreamCluster, _options: argparse.Namespace) -> None:
    records = 1 << 20
    on_stream(cluster, "old", *WRITING, "--size", 1024, "--messages", records)
    quiet = ("--queue", "quiet", "--queue-type", "quorum", "--confirm", 100, "--rate", 200,
             "--warmup", 0.5, "--time", 3)
    wait_until(lambda: perf(cluster, *quiet)["confirm"]["p99_ms"] < 20, what="an idle disk")
    alone = perf(cluster, *quiet)["confirm"]
    with concurrent.futures.ThreadPoolExecutor() as pool:
        beside = pool.submit(perf, cluster, *quiet)
        while not beside.done():
            rate = on_stream(cluster, "old", *READING, "--messages", records)["consumed_per_second"]
    print(f"Confirms alone: {alone}\nBeside a replay at {rate / 1024:.0f} MiB/s: "
          f"{beside.result()['confirm']}")


MEASURES = {"length": measure_length, "partitions": measure_partitions, "replay": measure_replay}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("measures", nargs="*", metavar="MEASURE", help=", ".join(MEASURES))
    parser.add_argument("--records", type=int, default=100_000_000)
    parser.add_argument("--over-amqp", action="store_true",
                        help="fill the long stream with single messages instead of batches")
    options = parser.parse_args()
    if unknown := set(options.measures) - set(MEASURES):
        parser.error(f"no measure is called {min(unknown)}; there are {', '.join(MEASURES)}")
    for name in options.measures or MEASURES:
        with StreamCluster() as cluster:
            cluster.wait_for_leaders(1)
            MEASURES[name](cluster, options)


if __name__ == "__main__":
    main()
