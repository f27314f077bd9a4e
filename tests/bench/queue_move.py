"""Moves a long queue to another group under load, and measures the pause and the nodes' memory.

  build/venv/bin/python tests/bench/queue_move.py --mib 1024

warren-perf publishes to the queue at a steady rate. A further publisher, and a consumer on another
node, record the longest time without a confirm and without a delivery.
"""

import argparse
import pathlib
import subprocess
import sys
import threading
import time
from collections.abc import Callable

import import_paths
from management import Management
from warren_cluster import BUILD, Cluster, wait_until

PERF = BUILD / "broker" / "warren-perf"
QUEUE = "moving"
PAUSE_LIMIT_S, MEMORY_LIMIT_MIB = 0.5, 512


class GapMeter(threading.Thread):
    """Repeats a step until it is stopped, and keeps the longest time that one took."""

    def __init__(self, step: Callable[[], object]) -> None:
        super().__init__(daemon=True)
        self.step, self.longest_s, self.ended = step, 0.0, threading.Event()
        self.start()

    def run(self) -> None:
        while not self.ended.wait(0.005):
            began = time.monotonic()
            self.step()
            self.longest_s = max(self.longest_s, time.monotonic() - began)

    def stop(self) -> float:
        assert self.is_alive(), "a client failed"
        self.ended.set()
        self.join()
        return self.longest_s


def perf_command(cluster: Cluster, *arguments: object) -> list[str]:
    uri = f"amqp://127.0.0.1:{cluster.port(1)}/"
    return [str(one) for one in (PERF, "--uri", uri, "--queue", QUEUE, "--keep", *arguments)]


def peak_mib(cluster: Cluster, node: int) -> int:
    status = pathlib.Path(f"/proc/{cluster.node(node)['pid']}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) >> 10


def start_meters(cluster: Cluster, size: int) -> list[GapMeter]:
    publisher, consumer = cluster.connect(2).channel(), cluster.connect(3).channel()
    publisher.confirm_delivery()
    consumer.basic_qos(prefetch_count=1)
    deliveries = consumer.consume(QUEUE)
    return [GapMeter(lambda: publisher.basic_publish("", QUEUE, bytes(size))),
            GapMeter(lambda: consumer.basic_ack(next(deliveries)[0].delivery_tag))]


def measure(cluster: Cluster, options: argparse.Namespace) -> bool:
    common = ("--size", options.size, "--confirm", 1000)
    subprocess.run(perf_command(cluster, *common, "--consumers", 0, "--messages",
                                (options.mib << 20) // options.size),
                   check=True, stdout=subprocess.DEVNULL)
    api = Management(int(cluster.http_address(1).rpartition(":")[2]))
    path = f"queues/%2F/{QUEUE}/move"
    target = api.get(path)["group"] % 8 + 1
    load = subprocess.Popen(perf_command(cluster, *common, "--consumers", 0, "--rate", options.rate,
                                         "--time", 3600), stdout=subprocess.DEVNULL)
    try:
        meters = start_meters(cluster, options.size)
        began = time.monotonic()
        api.do("PUT", path, {"group": target})
        wait_until(lambda: api.get(path)["state"] == "none", 1800, 0.25, "the move to end")
        took = time.monotonic() - began
        time.sleep(2)  # the source drops its messages in this time
        confirm_s, delivery_s = (meter.stop() for meter in meters)
        assert api.get(path)["group"] == target and load.poll() is None
    finally:
        load.kill()
        load.wait()
    memory = max(peak_mib(cluster, node) for node in (1, 2, 3))
    print(f"{options.mib} MiB moved in {took:.1f} s; at most {confirm_s * 1000:.0f} ms without a "
          f"confirm, {delivery_s * 1000:.0f} ms without a delivery, and {memory} MiB resident")
    return max(confirm_s, delivery_s) < PAUSE_LIMIT_S and memory < MEMORY_LIMIT_MIB


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=1024, help="the size of the queue")
    parser.add_argument("--size", type=int, default=1024, help="of a message, in bytes")
    parser.add_argument("--rate", type=int, default=2000, help="publishes per second; 0: a flood")
    options = parser.parse_args()
    with Cluster(nodes=3) as cluster:
        cluster.wait_for_leaders(1)
        return 0 if measure(cluster, options) else 1


if __name__ == "__main__":
    sys.exit(main())
