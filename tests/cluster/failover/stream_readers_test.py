"""Readers of a stream go on without a gap when the replica that serves them fails or moves.

There are four nodes, so one of them has no replica of the stream.
"""

import contextlib
import itertools
import os

import network
import pytest
from network_cluster import NetworkCluster
from stream_cluster import STREAM_OFFSET
from stream_peer import Code, StreamPeer
from warren_cluster import wait_until

NODES = {1, 2, 3, 4}
stream_numbers = itertools.count()


class StreamNetwork(NetworkCluster):
    def settings_of(self, node):
        return [*super().settings_of(node), "stream.enabled=true",
                f"stream.listeners.tcp.default=0.0.0.0:{self.port(node) + STREAM_OFFSET}"]


@pytest.fixture(scope="module")
def cluster():
    if why := network.missing():
        pytest.skip(why)
    network.enter()
    cluster = StreamNetwork(nodes=len(NODES), settings=["warren.queue_groups=1"])
    try:
        yield cluster.start()
    finally:
        cluster.destroy()


class Stream:
    """A new stream, and the roles that the nodes have for it at first."""

    def __init__(self, cluster, stack):
        self.cluster, self.stack = cluster, stack
        self.name = f"events{next(stream_numbers)}"
        self.records = []
        for node in NODES:
            cluster.ctl(node, "await_startup")
        assert self.connect(1).create(self.name) == Code.OK
        self.leader = wait_until(lambda: cluster.leader_of(self.name))
        members = wait_until(lambda: len(found := self.members()) == 3 and found)
        self.follower, self.other = members - {self.leader}
        (self.outsider,) = NODES - members

    def members(self):
        queue = self.cluster.http(1, f"/api/queues/%2F/{self.name}")
        return {self.cluster.number_of(name) for name in queue["members"]}

    def connect(self, node):
        address = self.cluster.host(node), self.cluster.port(node) + STREAM_OFFSET
        return self.stack.enter_context(StreamPeer(address)).log_in()

    def writer(self, node):
        peer = self.connect(node)
        assert peer.declare_publisher(self.name) == Code.OK
        return peer

    def reader(self, node, start="first"):
        peer = self.connect(node)
        assert peer.subscribe(self.name, start) == Code.OK
        return peer

    def write(self, writer, count=10, size=20):
        """Returns the offsets and bodies of the new records."""
        first = len(self.records)
        bodies = [os.urandom(size) for _ in range(count)]
        writer.publish(bodies, first + 1)
        self.records += enumerate(bodies, first)
        return self.records[first:]

    def check_next_write(self, writer, *readers):
        written = self.write(writer)
        for reader in readers:
            assert reader.receive(len(written)) == written


@pytest.fixture
def stream(cluster):
    with contextlib.ExitStack() as stack:
        yield Stream(cluster, stack)


def test_every_node_replays_and_then_follows(stream):
    writer = stream.writer(stream.outsider)
    for _ in range(30):
        stream.write(writer, 20, 2000)
    readers = [stream.reader(node) for node in NODES]
    for reader in readers:
        assert reader.receive(len(stream.records)) == stream.records
    stream.check_next_write(writer, *readers)


def test_readers_go_on_beside_a_frozen_leader(cluster, stream):
    writer = stream.writer(stream.other)
    readers = [stream.reader(node) for node in NODES - {stream.leader}]
    thawed = stream.reader(stream.leader)
    stream.check_next_write(writer, thawed, *readers)
    before = len(stream.records)
    cluster.hang(stream.leader)
    try:
        stream.check_next_write(writer, *readers)
    finally:
        cluster.unhang(stream.leader)
    assert thawed.receive(len(stream.records) - before) == stream.records[before:]


def test_a_node_without_a_replica_leaves_a_frozen_one(cluster, stream):
    writer, reader = stream.writer(stream.outsider), stream.reader(stream.outsider)
    for member in NODES - {stream.outsider}:
        stream.check_next_write(writer, reader)
        cluster.hang(member)
        try:
            stream.check_next_write(writer, reader)
        finally:
            cluster.unhang(member)


def test_a_follower_that_is_cut_off_from_the_leader_reads_from_another(cluster, stream):
    # Either of the two nodes may lose its routing lease, so the third one publishes.
    writer, reader = stream.writer(stream.other), stream.reader(stream.follower)
    stream.check_next_write(writer, reader)
    cluster.network.cut_between([stream.follower], [stream.leader])
    try:
        stream.check_next_write(writer, reader)
        stream.check_next_write(writer, reader)
    finally:
        cluster.network.heal()
    stream.check_next_write(writer, reader)


def test_readers_go_on_while_a_replica_moves(cluster, stream):
    writer = stream.writer(stream.other)
    readers = [stream.reader(stream.follower), stream.reader(stream.outsider)]
    stream.check_next_write(writer, *readers)
    cluster.ctl(stream.other, "add_member", stream.name, cluster.name_of(stream.outsider))
    wait_until(lambda: stream.check_next_write(writer, *readers) or stream.members() == NODES)
    logged = len(cluster.log(stream.follower))
    cluster.ctl(stream.other, "delete_member", stream.name, cluster.name_of(stream.follower))
    wait_until(lambda: stream.check_next_write(writer, *readers)
               or "deleted this node's replica" in cluster.log(stream.follower)[logged:],
               interval=0.2)
    stream.check_next_write(writer, *readers)
    for node in (stream.follower, stream.outsider):
        assert stream.reader(node).receive(len(stream.records)) == stream.records
