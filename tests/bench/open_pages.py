"""What ten open pages of the web UI add to a busy cluster's CPU time per message.

  build/venv/bin/python tests/bench/open_pages.py

Runs with and without pages alternate. Fails if the median difference is 2 % or more. Because that
is close to the noise, it also prints what the pages cost without any load.
"""

import argparse
import concurrent.futures
import contextlib
import json
import pathlib
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

import import_paths
from warren_cluster import BUILD, HTTP_OFFSET, Cluster
from web_session import WebSession

LIMIT_PERCENT = 2
HISTORY = "msg_rates_age=65&msg_rates_incr=5&lengths_age=60&lengths_incr=5"
OVERVIEW = {"overview": f"overview?{HISTORY}", "nodes": "nodes", "members": "warren/members",
            "longest": "queues?page=1&page_size=5&sort=messages&sort_reverse=true"}
QUEUES = {"list": "queues?page=1&page_size=50"}
QUEUE = {"queue": f"queues/%2F/warren-perf?{HISTORY}",
         "bindings": "queues/%2F/warren-perf/bindings"}
PAGES = [OVERVIEW, OVERVIEW, OVERVIEW, QUEUES, QUEUES, QUEUE, {"list": "connections?page=1"},
         {"list": "channels?page=1"}, {"list": "exchanges?page=1"},
         {"groups": "warren/groups", "members": "warren/members", "elections": "warren/elections",
          "nodes": "nodes", "copies": "warren/copies"}]


def read_page(port: int, paths: dict[str, str], closing: threading.Event) -> None:
    with WebSession(port).sign_in().watch(problems="warren/problems", **paths) as updates:
        for event, data in updates.events():
            if closing.is_set():
                return
            if event == "update" and data["status"] != 200:
                raise RuntimeError(f"a page got an error: {data}")
    raise RuntimeError("a page's stream ended")


@contextlib.contextmanager
def open_pages(cluster: Cluster) -> Iterator[None]:
    """The pages are spread over the nodes, as by a load balancer."""
    closing = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(len(PAGES)) as pool:
        readers = [pool.submit(read_page, cluster.port(n % cluster.nodes + 1) + HTTP_OFFSET, paths,
                               closing) for n, paths in enumerate(PAGES)]
        try:
            yield
        finally:
            closing.set()
    for reader in readers:
        reader.result()
    time.sleep(3)  # until the nodes have noticed


def busy(cluster: Cluster, pids: list[int], seconds: int) -> tuple[float, float]:
    """Returns the CPU microseconds per message, and the cores in use."""
    result = json.loads(subprocess.check_output([
        str(BUILD / "broker/warren-perf"), "--confirm", "1000",
        "--uri", f"amqp://guest:guest@127.0.0.1:{cluster.port(1)}",
        "--time", str(seconds), "--pids", ",".join(map(str, pids)), "--keep", "--json"]))
    cost = result["cpu_us_per_message"]
    return cost, cost * result["consumed_per_second"] / 1e6


def idle_cores(pids: list[int], seconds: int) -> float:
    def used_ns() -> int:
        return sum(int(file.read_text().split()[0]) for pid in pids
                   for file in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"))

    before = used_ns()
    time.sleep(seconds)
    return (used_ns() - before) / 1e9 / seconds


def measure(cluster: Cluster, rounds: int, seconds: int) -> float:
    pids = [node["pid"] for node in cluster.status()]
    _, cores = busy(cluster, pids, seconds)
    differences = []
    for _ in range(rounds):
        without, _ = busy(cluster, pids, seconds)
        with open_pages(cluster):
            with_pages, _ = busy(cluster, pids, seconds)
        differences.append((with_pages / without - 1) * 100)
        print(f"{without:.2f} us per message without pages, {with_pages:.2f} us with ten")
    time.sleep(seconds)  # the stores finish their compactions
    with open_pages(cluster):
        time.sleep(2)  # until they have signed in and loaded
        extra = idle_cores(pids, seconds)
    extra -= idle_cores(pids, seconds)
    print(f"without load the pages use {extra * 1000:.1f} ms of CPU per second, "
          f"which is {extra / cores:.1%} of the busy cluster's {cores:.2f} cores")
    return statistics.median(differences)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--seconds", type=int, default=10)
    options = parser.parse_args()
    cluster = Cluster(nodes=options.nodes, settings=["warren.reactors=0"])
    try:
        percent = measure(cluster.start(), options.rounds, options.seconds)
    finally:
        cluster.destroy()
    print(f"ten open pages change the CPU time per message by {percent:+.1f} %")
    return 0 if percent < LIMIT_PERCENT else 1


if __name__ == "__main__":
    sys.exit(main())
