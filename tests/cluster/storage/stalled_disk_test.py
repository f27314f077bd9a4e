"""Leaders leave a disk that hangs, and only such a disk."""

import contextlib
import random
import time
import urllib.error
import urllib.request

import pytest
import timing
from fleet import wait_until

COUNT = 200
# Entries soon leave the memory, and a group soon returns to its preferred leader.
SETTINGS = ("warren.snapshot_after_bytes = 1048576", "warren.entry_cache_bytes = 1048576",
            "warren.lead_patience_ms = 1000")


def body(number):
    return random.Random(number).randbytes(16_000)


def unready_reason(node):
    try:
        urllib.request.urlopen(f"http://{node.host}:{node.port + 10000}/api/warren/ready",
                               timeout=30).close()
    except urllib.error.HTTPError as error:
        return error.read().decode()
    return ""


def leaders(node):
    return [(row["leader"], row["term"]) for row in node.rows("list_groups")]


def leads(node, asked):
    return any(leader == node.name for leader, _ in leaders(asked))


def consume(node, patience=timing.HANG_S):
    """The backlog arrives intact and in order. It stays in the queue."""
    with node.connect() as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=COUNT)
        deliveries = channel.consume("q", inactivity_timeout=patience)
        for number in range(COUNT):
            assert next(deliveries)[2] == body(number)


@contextlib.contextmanager
def fault(faults, kind, *nodes):
    flags = [faults / f"{node.process.pid}.{kind}" for node in nodes]
    for flag in flags:
        flag.touch()
    yield
    for flag in flags:
        flag.unlink()


@pytest.fixture
def nodes(fleet):
    """Three nodes with a backlog that is only on their disks. The first one leads its queue."""
    started = fleet.start(3, *SETTINGS)
    with started[0].connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True)
        for number in range(COUNT):
            channel.basic_publish("", "q", body(number))
    for node in started:
        node.kill()
    fleet.start(3, *SETTINGS)
    started[0].ctl("transfer_leadership", "q", started[0].name)

    def is_settled():
        before = leaders(started[1])
        time.sleep(3)
        return leaders(started[1]) == before and started[1].queue("q")["leader"] == started[0].name

    wait_until(is_settled, 60, what="the leaders to settle")
    return started


@pytest.mark.timing
def test_leaders_leave_a_disk_only_if_it_hangs_and_others_do_not(nodes, faults):
    seconds = timing.deadline(3)  # until leaders have left a disk that hangs
    sick, healthy, _ = nodes
    before = leaders(healthy)
    with fault(faults, "reads", *nodes):
        wait_until(lambda: all(map(unready_reason, nodes)), seconds, what="all to notice")
        time.sleep(1)
    wait_until(lambda: not any(map(unready_reason, nodes)), what="all to be ready")
    assert leaders(healthy) == before
    time.sleep(3)  # until the nodes stop reporting that stall

    with fault(faults, "reads", sick):
        consume(healthy, seconds)
        assert healthy.queue("q")["leader"] != sick.name, "the backlog was not read from the disk"
        wait_until(lambda: not leads(sick, healthy), seconds, what="all leaders to move")
        wait_until(lambda: "a read has waited" in unready_reason(sick), seconds, what="a reason")
        moved = leaders(healthy)
        time.sleep(3)
        assert leaders(healthy) == moved
        assert not unready_reason(healthy)
    wait_until(lambda: not unready_reason(sick), what="the node to be ready again")
    wait_until(lambda: healthy.queue("q")["leader"] == sick.name, what="the leader to return")

    with fault(faults, "slow", sick):
        consume(healthy)
        assert healthy.queue("q")["leader"] == sick.name
    assert sick.log().count("disk is stalled") == 2

    with fault(faults, "writes", sick), healthy.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("", "q", "confirmed without that disk")
        wait_until(lambda: healthy.queue("q")["leader"] not in ("", sick.name), seconds,
                   what="the leader to move")
        wait_until(lambda: "a write has waited" in unready_reason(sick), seconds, what="a reason")
    wait_until(lambda: not unready_reason(sick), what="the node to be ready again")
