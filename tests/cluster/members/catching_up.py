"""Load, measurements and checks for tests in which a node of a fleet catches up."""

import json
import re
import statistics
import subprocess
import threading
import time

import checks
import timing
from management import request_json
from metrics_page import scrape
from warren_cluster import BUILD, freeze, wait_until

MIB = 1 << 20
# Leaders then move only when a test moves them, or after a fault.
FIXED_LEADERS = "warren.lead_patience_ms = 0"


def api(node, path):
    return request_json(f"http://{node.host}:{node.port + 10000}/api/warren/{path}")


def groups(node):
    return {row["group"]: row for row in api(node, "groups")}


def declare(node, queue, kind, group):
    with node.connect() as connection:
        connection.channel().queue_declare(
            queue, durable=True, arguments={"x-queue-type": kind, "x-warren-group": group})


def lead(node, queue):
    node.ctl("transfer_leadership", queue, node.name)
    wait_until(lambda: node.queue(queue)["leader"] == node.name, what=f"{node.name} to lead")


def perf(node, queue, kind, *arguments, timeout=3600):
    command = (BUILD / "broker/warren-perf", "--uri", f"amqp://{node.host}:{node.port}/", "--json",
               "--keep", "--queue", queue, "--queue-type", kind, *arguments)
    return json.loads(subprocess.check_output(list(map(str, command)), timeout=timeout))


def publish(node, queue, kind, count, size, *arguments, timeout=3600):
    """Returns warren-perf's report when all messages are confirmed. They cannot be compressed."""
    report = perf(node, queue, kind, "--consumers", 0, "--messages", count, "--size", size,
                  "--confirm", min(20_000, 4 * MIB // size), *arguments, timeout=timeout)
    assert report["confirmed"] == count, report
    return report


class Writer:
    """Publishes messages of 1 KiB at a fixed rate, with one run of warren-perf for each window."""

    SIZE = 1024

    def __init__(self, node, queue, kind, rate, window_s=3, expects_faults=False):
        self.reports, self.failure, self.is_over = [], None, False
        self.expects_faults = expects_faults
        self.publish_window = lambda: publish(node, queue, kind, rate * window_s, self.SIZE,
                                              "--rate", rate, timeout=timing.HANG_S)
        self.thread = threading.Thread(target=self.run)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, failure, *_):
        self.is_over = True
        self.thread.join()
        if self.failure and not failure:
            raise self.failure

    def run(self):
        while not self.is_over:
            began = time.monotonic()
            try:
                self.reports.append(self.publish_window()
                                    | {"began": began, "ended": time.monotonic()})
            except (subprocess.SubprocessError, AssertionError) as failure:
                if not self.expects_faults:
                    self.failure = failure
                    return
                time.sleep(0.1)

    def await_windows(self, count):
        wanted = len(self.reports) + count
        wait_until(lambda: self.failure or len(self.reports) >= wanted, count * timing.HANG_S)
        if self.failure:
            raise self.failure

    def confirmed(self):
        return sum(report["confirmed"] for report in self.reports)

    def windows(self, begin, end):
        """The reports of the windows that overlap these times of time.monotonic()."""
        return [one for one in self.reports if one["began"] < end and one["ended"] > begin]

    def latency_ms(self, percentile, begin, end, summary=statistics.median):
        return summary(one["confirm"][f"{percentile}_ms"] for one in self.windows(begin, end))


class Traffic:
    """Counts the bytes that a node receives from its peers from now on, as the kernel reports them.
    A closed connection has no counter, so kill nodes through this class."""

    def __init__(self, node):
        self.port = node.address.rpartition(":")[2]
        self.by_socket, self.before = {}, 0
        self.before = self.bytes()

    def bytes(self):
        listing = subprocess.check_output(
            ["ss", "--tcp", "--info", "--numeric", "--extended", "--oneline",
             f"sport = :{self.port}"], text=True)
        for socket, count in re.findall(r" sk:(\w+) .* bytes_received:(\d+)", listing):
            self.by_socket[socket] = int(count)
        return sum(self.by_socket.values()) - self.before

    def kill(self, node):
        """Returns the bytes that were received until then."""
        freeze(node.process.pid)
        received = self.bytes()
        node.kill()
        return received

    def await_bytes(self, count, seconds=timing.HANG_S):
        wait_until(lambda: self.bytes() >= count, seconds, what=f"{count // MIB} MiB to arrive")


def is_ready(node):
    try:
        api(node, "ready")
    except OSError:
        return False
    return True


def match_of(node, group):
    """The last entry that the node has as a voter of this row of groups(), or -1."""
    return next((member["match"] for member in group["members"]
                 if member["node"] == node.name and member["voter"] and member["online"]), -1)


def await_sync(node, asked, seconds=timing.HANG_S):
    """Waits until the node is ready, votes in every group, and has all entries that were committed
    a moment ago."""
    committed = {}

    def is_in_sync():
        assert node.process.poll() is None, f"{node.name} has exited"
        rows, earlier = groups(asked), dict(committed)
        committed.update({number: row["commit"] for number, row in rows.items() if row["leader"]})
        return is_ready(node) and all(
            row["leader"] and number in earlier and match_of(node, row) >= earlier[number]
            for number, row in rows.items())

    wait_until(is_in_sync, seconds, 0.25, f"{node.name} to be in sync")


def assert_states_agree(node):
    def are_compared():
        rows, digests = groups(node), api(node, "digests")
        assert not checks.states_agree(digests)
        return checks.digests_are_complete(rows, digests)

    wait_until(are_compared, interval=0.25, what="all replicas to have applied the same log")


def assert_delivers(node, queue, kind, count):
    """The node delivers exactly so many messages from its own disk. They stay only in a stream."""
    lead(node, queue)
    assert node.queues()[queue]["messages_ready"] == count
    start = ("--offset", "first") if kind == "stream" else ()
    report = perf(node, queue, kind, "--producers", 0, "--messages", count, "--prefetch", 2000,
                  "--ack-every", 500, *start, timeout=5 * timing.HANG_S + count / 100_000)
    assert report["consumed"] == count
    # A leader fetches the entries that it lacks from other replicas.
    repairs = scrape(node.port + 10020).find("warren_store_repaired_entries_total")
    assert [sample.value for sample in repairs] == [0]
