"""Measures the archive's cost, with 50 ms for each request to the bucket. Each case prints its
figures, and a timed run applies the targets."""

import collections
import random
import signal
import statistics
import time
from typing import Any

import archiving
import pytest
import timing
from archive_figures import load, memory_mib, metrics, percentile, sampling
from catching_up import MIB, groups, perf
from fleet import Fleet, Node
from queue_helpers import fresh
from s3_proxy import S3Proxy
from s3_servers import BUCKET
from warren_cluster import IMPATIENT, freeze

pytestmark = pytest.mark.timing

S3_SERVERS = ["garage"]
PAIRS, SECONDS, RATE = 5, 4, 5000
BACKLOG_MIB = 1024
LONGEST_HOLD_MS = 640
# A real bucket does not take its CPU from the nodes, so the proxy drops what nobody reads.
BULK = "/(log|bases)/"


@pytest.fixture
def url() -> str:
    return f"s3://{BUCKET}/{fresh('site')}"


def age_s(node: Node) -> float:
    """As the node has last heard it."""
    return (archiving.now_ms() - (archiving.status(node)["newest_ms"] or 0)) / 1000


@pytest.mark.parametrize("rate", [RATE, 0], ids=["moderate load", "full load"])
def test_the_cost_for_clients(fleet: Fleet, proxy: S3Proxy, url: str, rate: int) -> None:
    def measure(figures: dict[str, list[float]]) -> None:
        with (sampling(lambda: age_s(nodes[0])) as ages,
              sampling(lambda: max(map(memory_mib, nodes))) as memory):
            report = load(nodes, SECONDS, rate)
        figures["ages"] += ages
        figures["memory"].append(max(memory))
        figures["rate"].append(report["consumed_per_second"])
        for name in "p50_ms", "p99_ms", "p999_ms":
            figures[name].append(report["confirm"][name])

    nodes = fleet.start(3)
    proxy.discarded = BULK
    load(nodes, 2 * SECONDS, rate)  # fills the caches
    off, on = (collections.defaultdict[str, list[float]](list) for _ in range(2))
    for pair in range(PAIRS):
        requests = len(proxy.requests)
        measure(off)
        assert len(proxy.requests) == requests, "a cluster without an archive has used the bucket"
        archiving.start(nodes[0], f"{url}/{pair}", interval="1s")
        measure(on)
        assert archiving.status(nodes[0])["gaps"] == []
        nodes[0].ctl("stop_archive")
        time.sleep(2)  # for the uploads that are under way
    medians = {name: (statistics.median(off[name]), statistics.median(on[name]))
               for name in ("rate", "p50_ms", "p99_ms", "p999_ms", "memory")}
    for name, (without, beside) in medians.items():
        print(f"{name}: {without:.2f} without an archive, {beside:.2f} with one; the pairs are",
              [(round(a, 1), round(b, 1)) for a, b in zip(off[name], on[name], strict=True)])
    print(f"ages: p50 {percentile(on['ages'], 0.5):.2f} s, "
          f"p99 {percentile(on['ages'], 0.99):.2f} s, max {max(on['ages']):.2f} s")
    assert timing.at_most(percentile(on["ages"], 0.99), 2.5)
    assert timing.at_least(medians["rate"][1], 0.9 * medians["rate"][0])
    assert not rate or timing.at_most(medians["p99_ms"][1], medians["p99_ms"][0] + 2)


def pauses(nodes: list[Node]) -> dict[str, Any]:
    """In milliseconds. The percentiles are the upper bounds of a histogram's buckets."""
    pages = list(map(metrics, nodes))
    counts: collections.Counter[float] = collections.Counter()
    for page in pages:
        for sample in page.find("warren_archive_pause_duration_seconds_bucket"):
            counts[float(sample.labels["le"]) * 1000] += int(sample.value)
    total = max(counts.values())
    assert total > 0
    return {"holds": total,
            **{name: min(bound for bound, count in counts.items() if count >= share * total)
               for name, share in (("p50", 0.5), ("p99", 0.99))},
            "max": max(page.sum("warren_archive_pause_max_seconds") for page in pages) * 1000}


@pytest.mark.parametrize(("count", "freezes"), [(3, False), (9, False), (3, True)],
                         ids=["three nodes", "nine nodes", "a frozen node"])
def test_the_pause_of_a_cut(fleet: Fleet, proxy: S3Proxy, url: str, count: int,
                            freezes: bool) -> None:
    nodes = fleet.start(count, IMPATIENT, founders=count)
    nodes[0].at_rest(count)
    frozen = next(node for node in nodes if node.name != groups(nodes[0])[0]["leader"])
    watched = [node for node in nodes if not freezes or node is not frozen]

    def disturb() -> float:
        """The longest pause needs a node that answers the survey, and then freezes. Short thaws
        make that likely."""
        for frozen_s in (*[0.1] * 10, 1) if freezes else ():
            freeze(frozen.process.pid)
            time.sleep(frozen_s)
            frozen.process.send_signal(signal.SIGCONT)
            time.sleep(random.uniform(0, 0.003))
        return 0

    def confirms() -> dict[str, Any]:
        with sampling(disturb, 1):
            return dict(load(watched, 3 * SECONDS, RATE // 5, count)["confirm"])

    without = confirms()
    archiving.start(nodes[0], url)  # ten cuts a second give more samples
    beside = confirms()
    archiving.await_moment(watched[0])
    found = pauses(watched)
    print(f"pauses in ms: {found}\nconfirms without an archive: {without}\nwith one: {beside}")
    assert timing.at_most(found["max"], 1.1 * LONGEST_HOLD_MS)


def fill(node: Node) -> int:
    count = BACKLOG_MIB * 1024
    assert perf(node, "backlog", "quorum", "--queues", 8, "--producers", 8, "--consumers", 0,
                "--confirm", 500, "--messages", count)["confirmed"] == count
    return count


@pytest.mark.parametrize("source_of", ["log", "bases"])
def test_the_rate_of_a_restore(fleet: Fleet, proxy: S3Proxy, url: str, source_of: str) -> None:
    source, node = fleet.nodes[:2]
    source.start().ready()
    if source_of == "log":
        archiving.start(source, url, interval="1s")
    count = fill(source)
    source.ctl("start_archive", url)
    archiving.await_moment(source, 5 * timing.HANG_S)
    source.wipe()
    began = time.monotonic()
    archiving.restore(node, url, seconds=5 * timing.HANG_S)
    served = time.monotonic() - began
    with node.connect() as connection:  # a queue answers once its group has applied the log
        channel = connection.channel()
        assert sum(channel.queue_declare(f"backlog-{number}", passive=True).method.message_count
                   for number in range(8)) == count
    rate = BACKLOG_MIB / (time.monotonic() - began)
    print(f"{count} messages of 1 KiB from the {source_of}: ready after {served:.1f} s, and "
          f"{rate:.0f} MiB/s until all queues answer")
    assert timing.at_least(rate, 100)


def test_the_memory_of_the_archive(fleet: Fleet, proxy: S3Proxy, url: str) -> None:
    """It copies a backlog as fast as it can. Nothing else runs, so the growth is the archive's."""
    node = fleet.nodes[0].start().ready()
    proxy.discarded = BULK
    fill(node)
    node.kill().start().ready()  # the node then frees nothing that the publishers have left
    with (sampling(lambda: metrics(node).sum("warren_heap_bytes") / MIB) as heap,
          sampling(lambda: memory_mib(node)) as resident):
        time.sleep(3)  # for the work that follows a start
        idle = len(heap) - 1, len(resident) - 1
        node.ctl("start_archive", url)
        archiving.await_moment(node, 5 * timing.HANG_S)
    growth = [max(samples[first:]) - samples[first]
              for samples, first in zip((heap, resident), idle, strict=True)]
    print(f"copying {BACKLOG_MIB} MiB takes {growth[0]:.0f} MiB of heap, and {growth[1]:.0f} MiB "
          "of resident memory")
    assert timing.at_most(growth[0], 48)
