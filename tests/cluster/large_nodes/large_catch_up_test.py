"""A follower with a large index returns beside a publisher of 20 MB/s. That costs what the follower
has missed, and disturbs neither the publisher nor other groups."""

import time

import pytest
import timing
from catching_up import (
    MIB,
    Traffic,
    Writer,
    assert_delivers,
    assert_states_agree,
    await_sync,
    declare,
    groups,
    lead,
    match_of,
    publish,
)
from filled_stores import GROUP, START_S, Rows, start
from warren_cluster import wait_until

pytestmark = pytest.mark.timing

RATE = 20_000  # messages a second
SLOWDOWN = 1.5  # of the median confirm, because the nodes and the clients share the cores
EXCESS = 1.2  # of the received bytes over those that were published
INDEX_BYTES_PER_ROW = 2
INSTALLED = f"group {GROUP}: installed a snapshot"
OTHER_GROUP = 2
LONGEST_CONFIRM_MS = 500  # in another group; a follower waits longer before it starts an election


def leaders(node):
    """With their terms, which also show a leader that was replaced and has returned."""
    return {number: (row["leader"], row["term"]) for number, row in groups(node).items()}


def most_bytes(rows, published):
    return EXCESS * published * Writer.SIZE + INDEX_BYTES_PER_ROW * rows.queues * rows.messages


def assert_complete(follower, rows, published):
    if rows.kind == "stream":  # the checksum of such a backlog takes longer than peers wait for it
        assert_states_agree(follower)
    assert_delivers(follower, rows.names[0], rows.kind, rows.messages + published)
    counts = follower.queues()
    assert all(counts[name]["messages_ready"] == rows.messages for name in rows.names[1:])


@pytest.mark.parametrize(("rows", "absence_s", "limit_s"), [
    pytest.param(Rows("stream", 1, 100), 15, 30, id="stream"),
    pytest.param(Rows("classic", 10, 10), 15, 30, id="backlog"),
    pytest.param(Rows("stream", 20, 10), 60, 90, id="minute")])
def test_a_follower_returns_in_time(stores, rows, absence_s, limit_s):
    with stores.cluster("returning", rows) as nodes:
        leader, _, follower = nodes
        # In production, a follower's start and replay take no CPU from the other nodes.
        follower.within = ["nice", "-n", "10"]
        start(nodes)
        lead(leader, rows.names[0])
        with Writer(leader, rows.names[0], rows.kind, RATE) as writer:
            writer.await_windows(4)  # the work that follows a start would raise the usual latency
            settled = time.monotonic()
            writer.await_windows(3)
            killed, usual_count = time.monotonic(), writer.confirmed()
            follower.kill()
            time.sleep(absence_s)
            leaders_before, traffic = leaders(leader), Traffic(follower)
            began = time.monotonic()
            await_sync(follower.start(), leader, limit_s + timing.HANG_S)
            ended, received, leaders_after = time.monotonic(), traffic.bytes(), leaders(leader)

        published = writer.confirmed() - usual_count
        rate = published / (writer.reports[-1]["ended"] - killed)
        usual_ms = writer.latency_ms("p50", settled, killed - 1)
        beside_ms = writer.latency_ms("p50", began, ended)
        print(f"{rows}, absent for {absence_s} s: in sync after {ended - began:.1f} s and "
              f"{follower.log().count(INSTALLED)} snapshots; received {received / MIB:.0f} MiB "
              f"while {published * Writer.SIZE / MIB:.0f} MiB were published at {rate:.0f}/s; "
              f"median confirm {beside_ms:.2f} ms, and {usual_ms:.2f} ms before", flush=True)
        assert leaders_after == leaders_before
        assert received <= most_bytes(rows, published)
        assert_complete(follower, rows, writer.confirmed())
        assert timing.at_least(rate, 0.9 * RATE)
        assert timing.at_most(ended - began, limit_s)
        assert timing.at_most(beside_ms, SLOWDOWN * usual_ms)


def test_loading_a_large_snapshot_does_not_stall_other_groups(stores):
    rows, missed = Rows("stream", 1, 100), 600_000
    queue = rows.names[0]
    with stores.cluster("loading", rows) as nodes:
        leader, second, follower = nodes
        follower.reactors = 1  # so that the other group shares a thread with the large one
        start(nodes)
        declare(leader, "other", "classic", OTHER_GROUP)
        follower.kill()
        publish(leader, queue, rows.kind, missed, Writer.SIZE)
        for node in (second, leader):  # a start drops the log that was kept for the follower
            node.kill().start().ready(START_S)
        lead(leader, queue)

        traffic, began = Traffic(follower), time.monotonic()
        with Writer(leader, queue, rows.kind, RATE // 10) as writer:
            follower.start()
            wait_until(lambda: match_of(follower, row := groups(leader)[OTHER_GROUP])
                       >= row["commit"], START_S, 0.25, "the other group to be in sync")
            lead(follower, "other")
            with Writer(leader, "other", "classic", 200, window_s=1) as other:
                leaders_before = leaders(leader)
                assert INSTALLED not in follower.log()
                await_sync(follower, leader, START_S)
                ended, received = time.monotonic(), traffic.bytes()
                other.await_windows(6)
                leaders_after = leaders(leader)

        usual_ms = other.latency_ms("p50", ended + 1, time.monotonic())
        beside_ms = other.latency_ms("p50", began, ended)
        longest_ms = other.latency_ms("p999", began, ended, max)
        print(f"{rows}, without the log: in sync after {ended - began:.1f} s and "
              f"{follower.log().count(INSTALLED)} snapshots; received {received / MIB:.0f} MiB; "
              f"another group's median confirm {beside_ms:.2f} ms, and {usual_ms:.2f} ms "
              f"afterwards; its longest {longest_ms:.0f} ms", flush=True)
        assert INSTALLED in follower.log()
        assert leaders_after == leaders_before
        assert received <= most_bytes(rows, missed + writer.confirmed())
        assert_complete(follower, rows, missed + writer.confirmed())
        assert timing.at_most(longest_ms, LONGEST_CONFIRM_MS)
        assert timing.at_most(beside_ms, SLOWDOWN * usual_ms)
