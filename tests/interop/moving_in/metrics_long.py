"""The long forms of metrics_test.py.

    dashboards FOLDER...   asks a real Prometheus for each expression of RabbitMQ's dashboards:
                           deps/rabbitmq_prometheus/docker/grafana/dashboards of its repository
    queues [COUNT]         times the pages of a node with 100,000 queues, and watches its memory
    record                 writes metrics_of_rabbitmq.tsv anew, from a real RabbitMQ 4.2
"""

import argparse
import collections
import contextlib
import json
import pathlib
import re
import statistics
import sys
import threading
import time
import urllib.error
import urllib.request

import import_paths
import many_queues
import pika
from metrics_page import scrape
from metrics_prometheus import Prometheus, expressions_of, filled_in, prometheus
from metrics_scene import RECORDED, rows_at, scene
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ

AMQP, METRICS, PROMETHEUS = (module_ports() + step for step in (0, 10, 15))
MIB = 1 << 20
# Expressions that name one of these may find nothing.
NOT_HERE = {
    r"\berlang_vm_|rabbitmq_erlang_(proc|sched|gc)|_reductions_": "there is no Erlang machine",
    r"rabbitmq_memory_": "RabbitMQ's kinds of memory are those of Erlang's machine",
    r'protocol="stream"|rabbitmq_stream_|_stream_error_': "there is no stream protocol",
    r"\bperftest_": "PerfTest exports these itself",
    r'^process_\w+\{instance="\$node"': "its variable is filled from Erlang's metrics",
    r"\b(node|container)_|\binet_tcp|\bscrape_\w+\{job|rabbitmq-exporter|\$src_node":
        "another exporter has these, or fills their variables",
    r"_commit_latency\b": "RabbitMQ has no such name either",
    r"> 5000$": "it shows only logs of more than 5000 entries",
}


def node_with_metrics(**settings: str) -> Node:
    return Node(AMQP, settings={"prometheus.tcp.port": METRICS, **settings})


def judge(server: Prometheus, expression: str, variables: dict[str, str]) -> str:
    # Prometheus refuses some whose variables only another exporter's series would fill.
    with contextlib.suppress(urllib.error.HTTPError):
        if server.series(filled_in(expression, variables)):
            return "find a series"
    why = [reason for pattern, reason in NOT_HERE.items() if re.search(pattern, expression)]
    return f"find none: {why[0]}" if why else f"FIND NONE: {' '.join(expression.split())}"


def dashboards(folders: list[pathlib.Path]) -> bool:
    files = [file for folder in folders for file in sorted(folder.glob("*.json"))]
    verdicts = []
    with node_with_metrics() as node, scene(node.wait().port), \
            prometheus(PROMETHEUS, [METRICS]) as server:
        identity = scrape(METRICS).find("rabbitmq_identity_info")[0].labels
        variables = {**identity, "endpoint": identity["rabbitmq_endpoint"]}
        for file in files:
            counts = collections.Counter(
                judge(server, expression, variables)
                for expression in set(expressions_of(json.loads(file.read_text()))))
            print(file, *(f"  {count:3} {text}" for text, count in counts.most_common()), sep="\n")
            verdicts += counts
    return bool(verdicts) and not any(text.startswith("FIND NONE") for text in verdicts)


def read(path: str) -> tuple[float, int]:
    """Seconds and bytes."""
    begun, size = time.monotonic(), 0
    with urllib.request.urlopen(f"http://127.0.0.1:{METRICS}{path}", timeout=120) as reply:
        while piece := reply.read(MIB):
            size += len(piece)
    return time.monotonic() - begun, size


def watch(node: Node, done: threading.Event, resident: list[int], waits: list[float]) -> None:
    """A client whose every question passes the node's reactor."""
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", AMQP)) as connection:
        channel = connection.channel()
        while not done.wait(0.005):
            resident.append(node.resident())
            begun = time.monotonic()
            channel.basic_qos(prefetch_count=1)
            waits.append(time.monotonic() - begun)


def queues(count: int) -> bool:
    with node_with_metrics(**{"vm_memory_high_watermark.absolute": "2GB"}) as node:
        node.wait()
        many_queues.declare(pika.ConnectionParameters("127.0.0.1", AMQP, heartbeat=0),
                            (f"orders.customer-{number}" for number in range(count)))
        before, waits, done = node.resident(), [], threading.Event()
        resident = [before]
        watcher = threading.Thread(target=watch, args=(node, done, resident, waits))
        watcher.start()
        try:
            sums = [read("/metrics")[0] for _ in range(5)]
            seconds, size = read("/metrics/per-object")
        finally:
            done.set()
            watcher.join()
        assert scrape(METRICS).sum("rabbitmq_queues") == count
    grown = max(resident) - before
    print(f"{count} queues\n/metrics: {statistics.median(sums):.3f} s, {max(sums):.3f} s at most\n"
          f"/metrics/per-object: {size / MIB:.0f} MiB in {seconds:.1f} s\n"
          f"resident memory: {grown / MIB:.1f} MiB more\n"
          f"a client's longest wait: {max(waits) * 1000:.0f} ms")
    return max(sums) < 1 and grown <= 32 * MIB


def record() -> bool:
    config = f"prometheus.tcp.ip = 127.0.0.1\nprometheus.tcp.port = {METRICS}\n"
    with RabbitMQ(AMQP, ["rabbitmq_prometheus"], config), scene(AMQP) as connection:
        connection.sleep(12)  # its objects report every five seconds
        lines = ["\t".join(row) for row in rows_at(METRICS)]
    head = "# What RabbitMQ 4.2 shows of metrics_scene.py. Written by: metrics_long.py record"
    RECORDED.write_text("\n".join([head, *lines]) + "\n")
    return True


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    forms = parser.add_subparsers(required=True)
    form = forms.add_parser("dashboards")
    form.add_argument("folders", nargs="+", type=pathlib.Path)
    form.set_defaults(run=dashboards)
    form = forms.add_parser("queues")
    form.add_argument("count", nargs="?", type=int, default=100_000)
    form.set_defaults(run=queues)
    forms.add_parser("record").set_defaults(run=record)
    arguments = vars(parser.parse_args())
    return 0 if arguments.pop("run")(**arguments) else 1


if __name__ == "__main__":
    sys.exit(main())
