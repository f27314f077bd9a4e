"""Millions of delayed messages on one queue: what they cost, and whether a failover loses any.

  build/venv/bin/python tests/bench/delayed.py --messages 10000000

Publishes them all with one delay, counts them, kills the queue's leader, counts them again, and
consumes them as they become due. Fails when one is lost, comes twice unmarked, or comes early.
"""

import argparse
import json
import subprocess
import time

import import_paths
from warren_cluster import BUILD, Cluster, wait_until

PERF = BUILD / "broker" / "warren-perf"
QUEUE = "delayed"


def perf(cluster, node, *arguments):
    done = subprocess.run(
        [str(one) for one in (PERF, "--uri", f"amqp://127.0.0.1:{cluster.port(node)}/", "--queue",
                              QUEUE, "--keep", "--json", "--size", 16, *arguments)],
        stdout=subprocess.PIPE, text=True, check=True)
    return json.loads(done.stdout)


def row(cluster, node):
    return cluster.http(node, f"/api/queues/%2F/{QUEUE}")


def resident(cluster, node):
    rows = cluster.http(node, "/api/nodes")
    return max(row["mem_used"] for row in rows if row["running"]) >> 20


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--messages", type=int, default=10_000_000)
    parser.add_argument("--delay", type=int, default=300,
                        help="seconds, more than publishing takes")
    options = parser.parse_args()
    with Cluster(nodes=3) as cluster:
        began = time.monotonic()
        delay = ("--delay", options.delay * 1000)
        sent = perf(cluster, 1, "--producers", 2, "--consumers", 0, "--confirm", 4000,
                    "--messages", options.messages, *delay)
        print(f"{sent['confirmed']} delayed messages published at "
              f"{sent['published_per_second']:.0f}/s; {resident(cluster, 1)} MiB resident at most")
        asked = time.monotonic()
        found = row(cluster, 1)
        print(f"counted in {(time.monotonic() - asked) * 1000:.1f} ms: "
              f"{found['messages_delayed']}")
        assert found["messages_delayed"] == options.messages, found

        leader = cluster.number_of(found["node"])
        other = leader % 3 + 1
        killed = time.monotonic()
        cluster.kill(leader)
        # A queue is listed without counts until its next leader responds.
        wait_until(lambda: "messages_delayed" in row(cluster, other), 60, what="another leader")
        recounted = row(cluster, other)
        assert recounted["node"] != found["node"], recounted
        assert recounted["messages_delayed"] == options.messages, recounted
        print(f"its leader killed, the next one counts as many after "
              f"{time.monotonic() - killed:.2f} s; {resident(cluster, other)} MiB resident at most")

        left = options.delay - (time.monotonic() - began)
        print(f"due in {left:.0f} s")
        assert left > 0, "publishing took longer than the delay: give a longer one"
        got = perf(cluster, other, "--producers", 0, "--consumers", 1, "--prefetch", 2000,
                   "--ack-every", 200, "--messages", options.messages, *delay)
        late = got["delivery"]
        print(f"{got['consumed']} consumed, {got['redelivered']} marked redelivered; late by "
              f"p50 {late['p50_ms']:.0f} ms, p99 {late['p99_ms']:.0f} ms")
        assert row(cluster, other)["messages"] == 0


if __name__ == "__main__":
    main()
