"""A node that catches up is sent only what it lacks, also if the transfer is interrupted.

The shard large-nodes has the same at full size, with limits on times.
"""

import shutil

import pytest
from catching_up import (
    FIXED_LEADERS,
    MIB,
    Traffic,
    Writer,
    assert_delivers,
    assert_states_agree,
    await_sync,
    declare,
    groups,
    lead,
    publish,
)
from fleet import Fleet

SIZE = 64 << 10
KINDS = ("stream", "classic")  # each is also the name of a queue
EXCESS = 1.2  # of the received bytes over those that the node lacks


class Backlog:
    """Three nodes, whose only queue group has a stream and a queue without consumers."""

    def __init__(self, fleet):
        self.nodes = fleet.start(3, "warren.queue_groups = 1", FIXED_LEADERS,
                                 "warren.snapshot_after_bytes = 1048576")
        self.counts = dict.fromkeys(KINDS, 0)
        for kind in KINDS:
            declare(self.nodes[0], kind, kind, 1)

    def add(self, mib):
        count = mib * MIB // SIZE // len(KINDS)
        for kind in KINDS:
            publish(self.nodes[0], kind, kind, count, SIZE)
            self.counts[kind] += count

    def assert_complete(self, node):
        """Empties the classic queue."""
        assert_states_agree(node)
        for kind in KINDS:
            assert_delivers(node, kind, kind, self.counts[kind])
        self.counts["classic"] = 0


@pytest.fixture(scope="module")
def backlog(tmp_path_factory):
    folder = tmp_path_factory.mktemp("backlog")
    with Fleet(folder) as fleet:
        backlog = Backlog(fleet)
        backlog.add(60)
        yield backlog
    print(fleet.logs())
    shutil.rmtree(folder)


def test_a_follower_that_needs_a_snapshot_is_sent_only_the_messages_that_it_missed(backlog):
    one, two, three = backlog.nodes
    missed_mib = 90  # more than a group with so few messages keeps of its log
    await_sync(three, one)
    three.kill()
    backlog.add(missed_mib)
    lead(one if groups(one)[1]["leader"] == two.name else two, "stream")
    installs = three.log().count("group 1: installed a snapshot")

    traffic = Traffic(three)
    await_sync(three.start(), one)

    assert three.log().count("group 1: installed a snapshot") > installs
    print(f"received {traffic.bytes() / MIB:.1f} MiB for {missed_mib} MiB")
    assert missed_mib <= traffic.bytes() / MIB <= EXCESS * missed_mib
    backlog.assert_complete(three)


def test_a_transfer_resumes_after_a_kill_of_the_receiver_and_of_the_sender(backlog):
    one, two, three = backlog.nodes
    backlog.add(80)
    stored = sum(backlog.counts.values()) * SIZE
    declare(one, "busy", "stream", 1)
    # Beside a client, the transfer has this rate. Each kill may then be 5 s late.
    one.ctl("set_catch_up_rate", "10MiB")
    traffic = Traffic(three.wipe())

    with Writer(one, "busy", "stream", rate=300, window_s=1, expects_faults=True) as writer:
        writer.await_windows(1)
        three.start()
        traffic.await_bytes(stored // 3)
        assert traffic.kill(three) < stored
        three.start()
        traffic.await_bytes(2 * stored // 3)
        sender = one if groups(one)[1]["leader"] == one.name else two
        assert traffic.kill(sender) < stored
        sender.start().ready().ctl("set_catch_up_rate", "default")
    await_sync(three, one)

    print(f"received {traffic.bytes() / MIB:.1f} MiB for {stored / MIB:.0f} MiB")
    assert stored <= traffic.bytes() <= EXCESS * stored + writer.confirmed() * Writer.SIZE
    backlog.assert_complete(three)
