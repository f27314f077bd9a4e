"""Single active consumers and stored offsets with short timeouts, a frozen node and a restart."""

import pytest
from consumer_groups_test import is_waiting, join, publish, take_update
from stream_cluster import StreamCluster
from stream_peer import Code, Key


@pytest.fixture(scope="module")
def cluster():
    cluster = StreamCluster(nodes=3, settings=[
        "stream.request_timeout=3000", "node.dead_timeout_silent_ms=5000", "warren.reactors=4"])
    try:
        cluster.start()
        cluster.wait_for_leaders(1)
        yield cluster
    finally:
        cluster.destroy()


def test_a_member_that_does_not_answer_is_disconnected(peer, stream):
    first, second = join(peer(1), stream), join(peer(2), stream)
    take_update(first, True)
    first.wait_closed()
    take_update(second, True)


@pytest.mark.parametrize("freezes_leader", [False, True])
def test_the_member_of_a_frozen_node_reads_nothing_more(cluster, peer, stream, freezes_leader):
    leader = cluster.leader_of(stream)
    other, healthy = (node for node in (1, 2, 3) if node != leader)
    frozen = leader if freezes_leader else other
    publish(peer(healthy), stream, b"0", b"1")
    first = peer(frozen)
    assert first.subscribe(stream, credit=1, properties={
        "single-active-consumer": "true", "name": "billing"}) == Code.OK
    first.answer_update(take_update(first, True))
    assert first.chunk().bodies == [b"0"]
    second = join(peer(healthy), stream)
    cluster.hang(frozen)
    try:
        first.credit(10)
        first.store_offset(stream, "billing", 0)
        second.answer_update(take_update(second, True), 1)
        assert second.receive(1) == [(1, b"1")]
        second.store_offset(stream, "billing", 1)
        assert second.query_offset(stream, "billing") == 1
    finally:
        cluster.unhang(frozen)
    first.answer_update(take_update(first, False))
    assert not first.has_skipped(Key.DELIVER)
    assert is_waiting(second, stream)
    assert second.query_offset(stream, "billing") == 1
    second.close()
    first.answer_update(take_update(first, True), 1)
    assert first.receive(1) == [(1, b"1")]


def test_a_restart_keeps_the_offsets_and_ends_the_groups(cluster, peer, stream):
    first = join(peer(1), stream)
    first.answer_update(take_update(first, True))
    first.store_offset(stream, "billing", 5)
    assert first.query_offset(stream, "billing") == 5
    for node in (1, 2, 3):
        cluster.kill(node)
    cluster.restart()
    cluster.wait_for_leaders(1)
    second = join(peer(2), stream)
    take_update(second, True)
    assert second.query_offset(stream, "billing") == 5
