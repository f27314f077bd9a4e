"""Creating, finding and deleting streams and super streams."""

import collections

import pytest
from stream_peer import Code, Key, Placement, Refused
from warren_cluster import wait_until


def test_a_stream_is_created_with_its_arguments_once(api, peer, name):
    client, arguments = peer(), {"max-age": "1h", "max-length-bytes": 1 << 40, "unknown": "x"}
    assert [client.create(name, arguments) for _ in range(2)] == [Code.OK, Code.STREAM_EXISTS]
    assert client.create(name, {"max-age": "2h"}) == Code.PRECONDITION_FAILED
    assert api.get(f"queues/%2f/{name}")["arguments"] == {
        "x-queue-type": "stream", "x-max-age": "1h", "x-max-length-bytes": 1 << 40}


def test_invalid_names_and_arguments_are_refused(peer, name):
    client = peer()
    for invalid in ("", "amq.s", "s" * 256):
        assert client.create(invalid) == Code.PRECONDITION_FAILED, invalid
    for key, value in {"max-age": "soon", "max-length-bytes": "1k", "initial-cluster-size": 0,
                       "queue-leader-locator": "here", "stream-filter-size-bytes": 15,
                       "stream-max-segment-size-bytes": 1 << 40}.items():
        assert client.create(name, {key: value}) == Code.PRECONDITION_FAILED, key
    assert client.metadata(name) == {name: Placement(Code.NO_STREAM, None, [])}


def test_every_node_names_the_addresses_that_the_nodes_advertise(cluster, peer, stream):
    clients = [peer(node) for node in (1, 2, 3)]
    leader = clients[cluster.leader_of(stream) - 1].advertised
    for client in clients:
        found = client.metadata(stream)[stream]
        assert found.leader == leader
        assert sorted([leader, *found.replicas]) == [one.advertised for one in clients]


def test_statistics_name_the_first_and_the_last_chunk(peer, stream):
    client = peer(2)
    assert set(client.stats(stream).values()) == {-1}
    client.declare_publisher(stream)
    client.publish([b"a", b"b"])
    client.publish([b"c", b"d"])
    assert peer(3).stats(stream) == {"first_chunk_id": 0, "committed_chunk_id": 2,
                                     "last_chunk_id": 2}


def test_a_deletion_is_announced_once_to_each_connection_that_uses_the_stream(peer, stream):
    clients = [peer(1), peer(2)]
    for client in clients:
        assert (client.declare_publisher(stream), client.subscribe(stream)) == (Code.OK, Code.OK)
    assert [clients[0].delete(stream) for _ in range(2)] == [Code.OK, Code.NO_STREAM]
    for client in clients:
        assert client.metadata_update() == (Code.NOT_AVAILABLE, stream)
        assert client.delete_publisher() == Code.NO_PUBLISHER
        assert client.unsubscribe() == Code.NO_SUBSCRIPTION
        assert not client.has_skipped(Key.METADATA_UPDATE)


def test_a_super_stream_has_its_partitions_in_order_on_all_nodes(api, peer, name):
    client = peer()
    partitions = [f"{word} {name}" for word in ("z", "y", "x", "c", "b", "a")]
    keys = ["0", "1", "2", "3", "4", "4"]
    assert client.create_super_stream(name, partitions, keys, {"max-age": "1D"}) == Code.OK
    other = peer(3)
    assert other.partitions(name) == partitions
    assert [other.route(name, key) for key in "145"] == [partitions[1:2], partitions[4:], []]
    wait_until(lambda: sorted(collections.Counter(
        found.leader for found in other.metadata(*partitions).values()).values()) == [2, 2, 2])
    assert api.get(f"exchanges/%2f/{name}")["arguments"] == {"x-super-stream": True}
    for number, partition in enumerate(partitions):
        other.declare_publisher(partition, publisher=number)
        other.publish([b"m"], publisher=number)
        assert other.stats(partition)["last_chunk_id"] == 0
    assert [client.delete_super_stream(name) for _ in range(2)] == [Code.OK, Code.NO_STREAM]
    assert {other.metadata_update()[1] for _ in partitions} == set(partitions)
    with pytest.raises(Refused, match="NO_STREAM"):
        other.route(name, "0")


def test_a_refused_super_stream_leaves_nothing(api, peer, stream):
    client, new = peer(), f"{stream}-new"
    for partitions, keys, code in [([new, stream], "01", Code.STREAM_EXISTS),
                                   ([new, new], "01", Code.PRECONDITION_FAILED),
                                   ([new, "amq.s"], "01", Code.PRECONDITION_FAILED),
                                   ([new], "01", Code.PRECONDITION_FAILED)]:
        assert client.create_super_stream(stream, partitions, keys) == code
    assert client.metadata(new)[new].code == Code.NO_STREAM
    assert api.ask("GET", f"exchanges/%2f/{stream}").status == 404


def test_the_http_api_creates_a_super_stream_and_adds_partitions(api, peer, name):
    path = f"stream/super-streams/%2f/{name}"
    assert [api.ask("PUT", path, {"partitions": count}).status for count in (2, 2, 3)] == [
        201, 204, 204]
    assert peer(2).partitions(name) == [f"{name}-{number}" for number in range(3)]


def test_a_failover_only_changes_the_metadata(cluster, peer, kill, stream):
    leader = cluster.leader_of(stream)
    client = peer(leader % 3 + 1)
    client.declare_publisher(stream, "p")
    client.publish([b"before"])
    kill(leader)
    client.publish([b"after"], first_id=2)
    assert client.metadata(stream)[stream].leader not in (None, cluster.stream_address(leader))
    wait_until(lambda: len(client.metadata(stream)[stream].replicas) == 1)
    assert not client.has_skipped(Key.METADATA_UPDATE)
