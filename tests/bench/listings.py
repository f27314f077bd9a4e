"""What listings cost among very many queues, and how long a client waits meanwhile.

  build/venv/bin/python tests/bench/listings.py --queues 100000

Fails when the median page of 100 takes longer than --page-ms, or a client's call than --stall-ms.
"""

import argparse
import concurrent.futures
import statistics
import sys
import time
import urllib.request

import import_paths
import many_queues
import pika
from management import authorization
from one_node import Node
from pika.adapters.blocking_connection import BlockingChannel
from port_blocks import reserve_ports

GUEST = authorization()


def fetch_ms(port: int, path: str) -> float:
    """The answer is not parsed: that would hold up this program's client."""
    began = time.monotonic()
    request = urllib.request.Request(f"http://127.0.0.1:{port}/api/{path}", headers=GUEST)
    with urllib.request.urlopen(request, timeout=300) as reply:
        while reply.read(1 << 20):
            pass
    return (time.monotonic() - began) * 1000


def measure(port: int, path: str, times: int, client: BlockingChannel) -> tuple[float, float]:
    """The median of the listing, and the client's longest call."""
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        took = pool.submit(lambda: [fetch_ms(port, path) for _ in range(times)])
        longest = 0.0
        while not took.done():
            began = time.monotonic()
            client.basic_qos(prefetch_count=1)
            longest = max(longest, (time.monotonic() - began) * 1000)
            time.sleep(0.002)
        return statistics.median(took.result()), longest


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--queues", type=int, default=100_000)
    parser.add_argument("--page-ms", type=float, default=50)
    parser.add_argument("--stall-ms", type=float, default=100)
    options = parser.parse_args()
    pages = ("queues?page=1", f"queues/%2F?page={max(options.queues // 200, 1)}",
             "queues?page=1&name=7&sort=name&sort_reverse=true", "queues/%2F/q7",
             "queues?page=1&use_regex=true&name=%5Eq%5Cd*77%24",
             "queues?page=1&sort=messages&sort_reverse=true", "queues/%2F?page=9&sort=consumers")
    others = ("overview", "queues?columns=name,messages", "queues")
    settings = {"warren.reactors": 1, "vm_memory_high_watermark.absolute": 4 << 30}
    port = reserve_ports()
    parameters = pika.ConnectionParameters("127.0.0.1", port, heartbeat=0)
    failed = False
    with Node(port, settings=settings) as node:
        node.wait()
        names = [f"q{number}" for number in range(options.queues)]
        many_queues.declare(parameters, names)
        with pika.BlockingConnection(parameters) as connection:
            client = connection.channel()
            for name in names:
                client.basic_publish("", name, b"one")
            client.queue_declare(names[-1], passive=True)
            print(f"{options.queues} queues with a message each: {node.resident() >> 20} MiB")
            print(f"the very first page: {fetch_ms(port + 1, pages[0]):.0f} ms")
            for path in (*pages, *others):
                took, longest = measure(port + 1, path, 11 if path in pages else 1,
                                        client)
                late = (path in pages and took > options.page_ms) or longest > options.stall_ms
                failed |= late
                print(f"{path:52} {took:7.0f} ms; a client waits {longest:4.0f} ms at most"
                      + "  TOO LONG" * late)
    return failed


if __name__ == "__main__":
    sys.exit(main())
