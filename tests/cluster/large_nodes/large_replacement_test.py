"""An empty node receives 5 GiB beside a client, at the rate that the operator has set. Kills of the
receiver and of the senders waste little."""

import os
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
    match_of,
    publish,
)
from filled_stores import SCALE, START_S, start
from warren_cluster import wait_until

STREAMS = {group: f"stream-{group}" for group in (1, 2, 3, 4)}
SIZE = 16 << 10
COUNT = int(5120 * MIB * SCALE) // SIZE // len(STREAMS)  # of each stream
STORED = COUNT * SIZE * len(STREAMS)
RATE_MIB = 200
CLIENT_RATE = 1000  # messages a second
KILLS = 10


@pytest.fixture(scope="module")
def nodes(stores):
    with stores.cluster("replacing") as nodes:
        start(nodes)
        declare(nodes[0], "busy", "stream", 5)
        nodes[0].ctl("set_catch_up_rate", f"{RATE_MIB}MiB")
        nodes[2].kill()
        for group, name in STREAMS.items():
            declare(nodes[0], name, "stream", group)
            publish(nodes[0], name, "stream", COUNT, SIZE)
        yield nodes


def disk_mib_per_second(folder):
    piece, pieces = os.urandom(8 * MIB), 64
    began = time.monotonic()
    with (folder / "probe").open("wb", buffering=0) as file:
        for _ in range(pieces):
            file.write(piece)
            os.fdatasync(file.fileno())
    took = time.monotonic() - began
    (folder / "probe").unlink()
    return pieces * len(piece) / MIB / took


def assert_complete(node):
    assert_states_agree(node)
    for name in STREAMS.values():
        assert_delivers(node, name, "stream", COUNT)


def await_sender(nodes):
    """The leader of a group that the third node still lacks."""
    def find():
        rows = [row for number, row in groups(nodes[0]).items() if number in STREAMS]
        names = [row["leader"] for row in rows if match_of(nodes[2], row) < row["commit"]]
        return next((node for node in nodes[:2] if node.name in names), None)

    return wait_until(find, what="a group that is still being sent")


@pytest.mark.timing
def test_a_node_is_replaced_at_the_rate_that_was_set(nodes):
    one, _, new = nodes
    traffic = Traffic(new.wipe())
    disk = disk_mib_per_second(new.data.parent)
    with Writer(one, "busy", "stream", CLIENT_RATE) as writer:
        writer.await_windows(2)
        started = time.monotonic()
        new.start()
        traffic.await_bytes(MIB)
        began = time.monotonic()
        await_sync(new, one, 3 * START_S)
        ended, received = time.monotonic(), traffic.bytes()

    rate = STORED / MIB / (ended - began)
    print(f"{STORED / MIB:.0f} MiB replaced in {ended - began:.1f} s at {rate:.0f} MiB/s, after "
          f"{began - started:.1f} s for joining; the disk writes {disk:.0f} MiB/s; received "
          f"{received / STORED:.3f} times the bytes; median confirm "
          f"{writer.latency_ms('p50', began, ended):.2f} ms, and "
          f"{writer.latency_ms('p50', 0, started - 1):.2f} ms before", flush=True)
    assert_complete(new)
    assert timing.at_least(rate, 0.8 * min(RATE_MIB, disk))


def test_ten_kills_waste_at_most_a_fifth_of_the_bytes(nodes):
    one, _, new = nodes
    traffic = Traffic(new.wipe())
    with Writer(one, "busy", "stream", CLIENT_RATE, expects_faults=True):
        began = time.monotonic()
        new.start()
        for kill in range(1, KILLS + 1):
            traffic.await_bytes(STORED * kill // (KILLS + 2), START_S)
            victim = new if kill % 2 else await_sender(nodes)
            assert traffic.kill(victim) < STORED
            victim.start()
            if victim is not new:
                victim.ready(START_S)
        await_sync(new, one, 3 * START_S)
        ended, received = time.monotonic(), traffic.bytes()

    print(f"{STORED / MIB:.0f} MiB replaced in {ended - began:.1f} s with {KILLS} kills; received "
          f"{received / STORED:.3f} times the bytes", flush=True)
    assert STORED <= received <= 1.2 * STORED
    assert_complete(new)
