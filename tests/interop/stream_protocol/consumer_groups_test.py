"""Single active consumers on several nodes."""

import pytest
from stream_peer import Code, Key


def join(client, stream, **more):
    properties = {"single-active-consumer": "true", "name": "billing"} | more
    assert client.subscribe(stream, properties=properties) == Code.OK
    return client


def take_update(client, is_active):
    correlation, _, active = client.consumer_update()
    assert active == is_active
    return correlation


def is_waiting(client, stream):
    """The query is a commit, so an update that was due has arrived before its answer."""
    client.query_offset(stream, "none")
    return not client.has_skipped(Key.CONSUMER_UPDATE) and not client.has_skipped(Key.DELIVER)


def publish(client, stream, *bodies):
    assert client.declare_publisher(stream) == Code.OK
    for body in bodies:
        client.publish([body])
    assert client.delete_publisher() == Code.OK


@pytest.fixture
def partition(peer, name):
    """The second partition of the super stream `name`."""
    assert peer().create_super_stream(name, [f"{name}.eu", f"{name}.us"], ["eu", "us"]) == Code.OK
    return f"{name}.us"


def test_the_oldest_member_reads_and_the_next_one_finds_its_last_offset(peer, stream):
    publish(peer(), stream, b"0", b"1", b"2")
    first, second, third = (join(peer(node), stream) for node in (1, 2, 3))
    update = take_update(first, True)
    assert is_waiting(first, stream)
    first.answer_update(update)
    assert len(first.receive(3)) == 3
    second.credit()
    assert second.credit_error() == (Code.PRECONDITION_FAILED, 0)
    assert is_waiting(second, stream)
    for offset in (0, 0, 1):
        first.store_offset(stream, "billing", offset)
    assert first.unsubscribe() == Code.OK
    update = take_update(second, True)
    assert second.query_offset(stream, "billing") == 1
    second.answer_update(update, 2)
    assert second.receive(1) == [(2, b"2")]
    assert is_waiting(third, stream)
    second.disconnect()
    take_update(third, True)


def test_a_partition_is_handed_over_after_its_member_has_answered(peer, name, partition):
    in_super_stream = {"super-stream": name}
    first = join(peer(1), partition, **in_super_stream)
    first.answer_update(take_update(first, True))
    second = join(peer(2), partition, **in_super_stream)
    update = take_update(first, False)
    publish(peer(), partition, b"0")
    assert is_waiting(first, partition)
    assert is_waiting(second, partition)
    first.answer_update(update)
    second.answer_update(take_update(second, True))
    assert second.receive(1) == [(0, b"0")]
    assert peer(3).subscribe(partition, properties={
        "single-active-consumer": "true", "name": "billing"}) == Code.PRECONDITION_FAILED
    second.close()
    first.answer_update(take_update(first, True), "first")
    assert first.receive(1) == [(0, b"0")]


def test_an_operator_ends_a_handover_that_a_member_does_not_answer(cluster, peer, name, partition):
    first = join(peer(1), partition, **{"super-stream": name})
    first.answer_update(take_update(first, True))
    second = join(peer(2), partition, **{"super-stream": name})
    take_update(first, False)
    cluster.ctl(3, "activate_stream_consumer", "--stream", partition, "--reference", "billing")
    take_update(second, True)


def test_only_the_members_of_a_killed_leaders_node_notice(cluster, peer, stream, kill):
    leader = cluster.leader_of(stream)
    near, far = (node for node in (1, 2, 3) if node != leader)
    surviving = join(peer(near), stream, name="surviving")
    surviving.answer_update(take_update(surviving, True))
    waiting = join(peer(far), stream, name="surviving")
    lost, successor = join(peer(leader), stream), join(peer(far), stream)
    take_update(lost, True)
    lost.store_offset(stream, "billing", 41)
    assert lost.query_offset(stream, "billing") == 41
    writer = peer(far)
    publish(writer, stream, b"before")
    kill(leader)
    publish(writer, stream, b"after")
    assert surviving.receive(2) == [(0, b"before"), (1, b"after")]
    take_update(successor, True)
    assert successor.query_offset(stream, "billing") == 41
    assert is_waiting(surviving, stream)
    assert is_waiting(waiting, stream)
    assert not surviving.has_skipped(Key.METADATA_UPDATE)
    surviving.close()
    take_update(waiting, True)
