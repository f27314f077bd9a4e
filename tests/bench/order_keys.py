"""Measures order by key: the rate beside a plain queue, a million keys, and a stuck key.

  build/venv/bin/python tests/bench/order_keys.py

Both queues get the same messages. On busy cores, only the ratio of CPU time means something.
"""

import argparse
import json
import statistics
import subprocess
import time
from typing import Any

import import_paths
import pika
from warren_cluster import BUILD, Cluster, wait_until

PERF = BUILD / "broker" / "warren-perf"
ORDERED = ("--order-key", "header:key")
DISTINCT_KEYS = 2_000_000_000  # so many that nearly every message has its own


def perf(cluster: Cluster, *arguments: object) -> dict[str, Any]:
    command = (PERF, "--uri", f"amqp://127.0.0.1:{cluster.port(1)}/", "--json", *arguments)
    done = subprocess.run(list(map(str, command)), stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(done.stdout)


def resident_mib(cluster: Cluster) -> int:
    return max(row["mem_used"] for row in cluster.http(1, "/api/nodes") if row["running"]) >> 20


def compare_rates(cluster: Cluster, options: argparse.Namespace) -> None:
    pids = ",".join(str(cluster.node(node)["pid"]) for node in (1, 2, 3))
    load = ("--keys", options.keys, "--size", options.size, "--confirm", 1000, "--consumers", 4,
            "--prefetch", 250, "--time", options.seconds, "--warmup", 0.5, "--pids", pids)
    rates, costs = [], []
    for _ in range(options.pairs):
        plain = perf(cluster, "--queue", "plain", *load)
        ordered = perf(cluster, "--queue", "ordered", *ORDERED, *load)
        for name, run in (("plain", plain), ("ordered", ordered)):
            print(f"{name}: {run['consumed_per_second']:.0f} messages/s, "
                  f"{run['cpu_us_per_message']:.1f} us of CPU each")
        rates.append(ordered["consumed_per_second"] / plain["consumed_per_second"])
        costs.append(plain["cpu_us_per_message"] / ordered["cpu_us_per_message"])
    print(f"with {options.keys} keys: {statistics.median(rates):.0%} of a plain queue's rate, "
          f"and {statistics.median(costs):.0%} of its messages per CPU second")


def fill(cluster: Cluster, queue: str, messages: int, keys: int) -> None:
    perf(cluster, "--queue", queue, *ORDERED, "--keys", keys, "--messages", messages, "--size", 16,
         "--confirm", 4000, "--consumers", 0, "--keep")


def measure_waiting_keys(cluster: Cluster, count: int) -> None:
    before = resident_mib(cluster)
    fill(cluster, "waiting", count, DISTINCT_KEYS)
    print(f"{count} waiting keys: {resident_mib(cluster)} MiB resident at most, {before} before")


def measure_stuck_key(cluster: Cluster, count: int) -> None:
    fill(cluster, "stuck", count, keys=1)
    leader = cluster.leader_of("stuck")
    with cluster.connect(leader % 3 + 1) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        received: list[bytes] = []
        channel.basic_consume("stuck", lambda _, __, ___, body: received.append(body))

        def time_key_ms(key: str) -> float:
            """From the confirm of a message with a new key to its delivery."""
            channel.basic_publish("", "stuck", key, pika.BasicProperties(headers={"key": key}))
            confirmed = time.monotonic()
            wait_until(lambda: connection.process_data_events(0.001) or key.encode() in received,
                       interval=0, what="the other key's message")
            return (time.monotonic() - confirmed) * 1000

        before = time_key_ms("before")
        cluster.kill(leader)
        after = time_key_ms("after")
        assert len(received) == 3, "the stuck key delivered more than one message"
    print(f"behind {count} messages of a stuck key, another key waits {before:.0f} ms, "
          f"and {after:.0f} ms after a failover")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--keys", type=int, default=10_000)
    parser.add_argument("--size", type=int, default=1024, help="bytes of a body")
    parser.add_argument("--seconds", type=float, default=5)
    parser.add_argument("--pairs", type=int, default=3)
    parser.add_argument("--waiting", type=int, default=1_000_000, help="keys with one message")
    parser.add_argument("--stuck", type=int, default=100_000, help="messages of one key")
    options = parser.parse_args()
    for measure in (lambda cluster: compare_rates(cluster, options),
                    lambda cluster: measure_waiting_keys(cluster, options.waiting),
                    lambda cluster: measure_stuck_key(cluster, options.stuck)):
        with Cluster(nodes=3) as cluster:
            cluster.wait_for_leaders(1)
            measure(cluster)


if __name__ == "__main__":
    main()
