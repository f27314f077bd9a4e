"""Measures backup and restore: their speed, the memory of the nodes and of warrenctl, and the
throughput that clients keep during a backup.

  build/venv/bin/python tests/bench/backup.py --gib 5

It needs disk space for one more copy of the data than there are nodes, plus the stores' overhead.
"""

import argparse
import contextlib
import json
import os
import pathlib
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from typing import Any

import import_paths
from warren_cluster import BUILD, CTL, Cluster


@contextlib.contextmanager
def new_cluster(nodes: int) -> Iterator[Cluster]:
    with Cluster(nodes) as cluster:
        yield cluster


def perf(cluster: Cluster, *arguments: object) -> Any:
    return json.loads(subprocess.check_output(
        [str(BUILD / "broker/warren-perf"), "--uri", f"amqp://127.0.0.1:{cluster.port(1)}",
         "--json", "--random-bodies", "--confirm", "500", *map(str, arguments)]))


def start_ctl(cluster: Cluster, verb: str, folder: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen([str(CTL), "--node", cluster.http_address(1), "--formatter", "json",
                             verb, folder], stdout=subprocess.PIPE)


def measure(cluster: Cluster, label: str, verb: str, folder: str, mib: float) -> Any:
    nodes = [pathlib.Path(f"/proc/{node['pid']}") for node in cluster.status()]
    for node in nodes:
        (node / "clear_refs").write_text("5")  # resets the peak of resident memory
    began = time.monotonic()
    with start_ctl(cluster, verb, folder) as process:
        _, status, usage = os.wait4(process.pid, 0)
        seconds = time.monotonic() - began
        assert status == 0 and process.stdout
        result = json.load(process.stdout)
    peak_kib = max(int(re.findall(r"VmHWM:\s*(\d+)", (node / "status").read_text())[0])
                   for node in nodes)
    limit = cluster.http(1, "/api/nodes")[0]["mem_limit"]
    print(f"{label}: {seconds:.1f} s, {mib / seconds:.0f} MiB/s; peak memory of a node "
          f"{peak_kib >> 10} of {limit >> 20} MiB, of warrenctl {usage.ru_maxrss >> 10} MiB; "
          f"CPU of warrenctl {usage.ru_utime:.1f} s user, {usage.ru_stime:.1f} s system; "
          f"transfers paused for {result.get('paused_ms', 0)} ms", flush=True)
    return result


def measure_clients(cluster: Cluster, rounds: int, seconds: float) -> None:
    def rate() -> float:
        return float(perf(cluster, "--prefetch", 500, "--time", seconds)["consumed_per_second"])
    shares = []
    for number in range(rounds):
        alone = rate()
        # The backup starts on an idle cluster, so it also has to notice the clients. They start
        # later in each round, and so meet both the listing and the copying.
        with (tempfile.TemporaryDirectory() as folder,
              start_ctl(cluster, "backup", folder) as backup):
            time.sleep(number)
            beside = rate()
            note = "" if backup.poll() is None else " (the backup ended early: raise --gib)"
            backup.kill()
        shares.append(beside / alone)
        print(f"clients: {alone:.0f} messages/s alone, {beside:.0f} during a backup: "
              f"{shares[-1]:.0%}{note}", flush=True)
    if shares:
        print(f"clients keep a median of {statistics.median(shares):.0%}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--gib", type=float, default=5, help="the size of the backlog")
    parser.add_argument("--size", type=int, default=1024, help="bytes per message")
    parser.add_argument("--queues", type=int, default=6)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=3, help="of the clients' measurement")
    parser.add_argument("--seconds", type=float, default=10, help="of each such measurement")
    options = parser.parse_args()
    mib = options.gib * 1024
    with tempfile.TemporaryDirectory() as folder:
        with new_cluster(options.nodes) as source:
            perf(source, "--queue", "backlog", "--queues", options.queues, "--consumers", 0,
                 "--keep", "--size", options.size, "--messages", int(mib * 2**20 / options.size))
            waiting = sum(row["messages_ready"] for row in source.queues(1).values())
            mib = waiting * options.size / 2**20
            print(f"{waiting} messages, {mib:.0f} MiB", flush=True)
            for label in ("first backup", "second backup"):
                assert measure(source, label, "backup", folder, mib)["messages"] == waiting
            measure_clients(source, options.rounds, options.seconds)
        with new_cluster(options.nodes) as target:
            measure(target, "restore", "restore", folder, mib)
            assert sum(row["messages_ready"] for row in target.queues(1).values()) == waiting


if __name__ == "__main__":
    main()
