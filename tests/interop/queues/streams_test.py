"""Streams through real clients: where readers begin, what stays and for how long, and the
death of the node that leads them."""

import json
import threading
import time
import uuid

import pika
import pytest

from streams import Reader, declare, kept, moment, numbered, publish  # noqa: F401
from warren_cluster import wait_until


# Where readers begin.


@pytest.mark.parametrize("node", (1, 2, 3))
def test_every_offset_is_a_place_to_begin(declare, connect, node):
    channel, stream = declare()
    publish(channel, stream, range(10))
    connection = connect(node)
    later = [Reader(connection, stream, offset) for offset in ("next", 12)]
    for offset, begins in (("first", 0), ("last", 9), (0, 0), (4, 4), (9, 9), ("1h", 0),
                           (moment(1_500_000_000), 0)):
        reader = Reader(connection, stream, offset)
        assert reader.read(10 - begins) == numbered(10 - begins, begins), offset
        reader.channel.close()
    assert not later[0].work(0.3) and not later[1].work()
    publish(channel, stream, range(10, 14))
    assert later[0].read(4) == numbered(4, 10)
    assert later[1].read(2) == numbered(2, 12)


def test_a_reader_begins_at_a_moment(declare, connect):
    channel, stream = declare()
    publish(channel, stream, ["before"])
    time.sleep(2.1)
    between = moment(time.time())
    time.sleep(1.1)
    publish(channel, stream, ["after"])
    by_moment = Reader(connect(2), stream, between)
    assert by_moment.read(1)[-1] == (1, "after")
    # What came about then may come as well, what came after must.
    by_interval = Reader(connect(3), stream, "1m")
    assert by_interval.read(2) == [(0, "before"), (1, "after")]


def test_two_readers_read_the_same(declare, connect):
    channel, stream = declare()
    publish(channel, stream, range(200))
    for reader in [Reader(connect(node), stream, "first", prefetch=7) for node in (2, 3)]:
        assert reader.read(200) == numbered(200)
        assert not any(method.redelivered for method in reader.methods)


def test_the_offset_joins_the_publishers_headers(declare, connect):
    channel, stream = declare()
    properties = pika.BasicProperties(headers={"mine": "kept"}, message_id="m", priority=3)
    channel.basic_publish("", stream, "body", properties)
    seen = []
    reader = connect(2).channel()
    reader.basic_qos(prefetch_count=1)
    reader.basic_consume(stream, lambda _, __, p, ___: seen.append(p),
                         arguments={"x-stream-offset": "first"})
    wait_until(lambda: reader.connection.process_data_events(0.05) or seen, what="the message")
    assert seen[0].headers == {"mine": "kept", "x-stream-offset": 0}
    assert (seen[0].message_id, seen[0].priority) == ("m", 3)


# What stays, and for how long.


def test_what_was_acknowledged_stays(declare, connect):
    channel, stream = declare()
    publish(channel, stream, range(20))
    for _ in range(2):
        reader = Reader(connect(2), stream, "first")
        assert reader.read(20) == numbered(20)
        reader.channel.connection.close()
    assert kept(channel, stream) == 20


def test_octets_are_kept_to_the_letter(declare, connect):
    channel, stream = declare(max_length_bytes=1000)
    for i in range(40):
        publish(channel, stream, [f"{i:090d}"])
        assert kept(channel, stream) == min(i + 1, 11)
    reader = Reader(connect(3), stream, "first")
    assert reader.read(11) == [(i, f"{i:090d}") for i in range(29, 40)]
    publish(channel, stream, ["x" * 2000])
    assert kept(channel, stream) == 1, "the newest is kept whatever its size"
    assert Reader(connect(2), stream, 0).read(1) == [(40, "x" * 2000)]


def test_what_is_too_old_goes_with_the_next_publish(declare, connect):
    channel, stream = declare(max_age="1s")
    publish(channel, stream, ["a", "b"])
    assert Reader(connect(2), stream, "first").read(2) == [(0, "a"), (1, "b")]
    time.sleep(2.5)  # ages are told to a second
    publish(channel, stream, ["c"])
    reader = Reader(connect(3), stream, "first")
    reader.read(1)
    assert reader.stays_at(1) == [(2, "c")]


def test_what_is_too_old_goes_though_nothing_is_published(declare, connect):
    channel, stream = declare(max_age="1s")
    publish(channel, stream, ["a", "b", "c"])
    wait_until(lambda: kept(channel, stream) == 1, what="the old messages to go")
    assert Reader(connect(2), stream, "first").read(1) == [(2, "c")]


def test_the_newest_stays_however_old(declare, connect):
    channel, stream = declare(max_age="1s")
    publish(channel, stream, ["a"])
    time.sleep(2)
    assert Reader(connect(2), stream, "first").read(1) == [(0, "a")]


LARGE = 24 << 20  # octets: more than sockets and a node take ahead of a reader


@pytest.mark.parametrize("dies", (False, True), ids=("leader lives", "leader dies"))
def test_a_large_body_is_read_to_its_end_though_it_is_dropped(cluster, declare, connect, dies):
    channel, stream = declare(node=2, max_length_bytes=LARGE)
    blocks = [bytes([number]) * LARGE for number in range(5)]
    channel.basic_publish("", stream, blocks[0])
    victim = cluster.leader_of(stream, 1)
    others = [node for node in (1, 2, 3) if node != victim]
    seen = []
    readers = []
    for node in others:
        reader = connect(node, heartbeat=0).channel()
        reader.basic_qos(prefetch_count=1)
        reader.basic_consume(stream, lambda channel, method, properties, body: (
            seen.append((properties.headers["x-stream-offset"], body)),
            channel.basic_ack(method.delivery_tag)), arguments={"x-stream-offset": "first"})
        readers.append(reader.connection)
    # They are being sent it, and do not read on.
    wait_until(lambda: sum(row["messages_unacknowledged"]
                           for row in cluster.http(1, "/api/channels")) == 2,
               what="both to begin")
    for block in blocks[1:]:
        channel.basic_publish("", stream, block)
    assert kept(channel, stream) == 1
    channel.connection.close()
    if dies:
        cluster.kill(victim)
    try:
        wait_until(lambda: [reader.process_data_events(0.05) for reader in readers]
                   and len(seen) == 4, 60, interval=0, what="two messages each")
    finally:
        if dies:
            cluster.resume(victim)
            cluster.wait_for_leaders(victim)
    assert sorted(offset for offset, _ in seen) == [0, 0, 4, 4]
    assert all(body == blocks[offset] for offset, body in seen)


class Publisher(threading.Thread):
    """Publishes its numbers, each confirmed, from `start` on, until it is told to stop."""

    def __init__(self, cluster, node, stream, start=0, pause=0):
        super().__init__()
        self.pause = pause  # seconds
        self.channel = cluster.connect(node).channel()
        self.channel.confirm_delivery()
        self.stream, self.next = stream, start
        self.stopping = False

    def run(self):
        while not self.stopping:
            publish(self.channel, self.stream, [self.next])
            self.next += 1
            time.sleep(self.pause)
        self.channel.connection.close()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.join()


@pytest.mark.slow
def test_an_old_backlog_is_read_while_others_publish(cluster, declare, connect):
    channel, stream = declare()
    for i in range(3000):
        publish(channel, stream, [i])
    with Publisher(cluster, 2, stream, 3000) as publisher:
        old = Reader(connect(3), stream, "first", prefetch=50)
        new = Reader(connect(1), stream, "next", prefetch=50)
        old.read(3100, timeout=60)
        new.read(20)
    for reader in (old, new):
        wait_until(lambda reader=reader: reader.work()[-1][0] == publisher.next - 1,
                   what="the last message")
    assert old.seen == numbered(publisher.next)
    begins = new.seen[0][0]
    assert begins >= 3000 and new.seen == numbered(publisher.next - begins, begins)


# Faults.


def test_readers_miss_nothing_when_the_leader_dies(cluster, declare, connect):
    channel, stream = declare(node=2)
    channel.connection.close()
    victim = cluster.leader_of(stream, 1)
    others = [node for node in (1, 2, 3) if node != victim]
    readers = [Reader(connect(node), stream, "first", prefetch=prefetch)
               for node, prefetch in zip((*others, *others), (10, 20, 100, 1000), strict=True)]
    with Publisher(cluster, others[0], stream, pause=0.01) as publisher:
        for reader in readers:
            reader.read(100)
        cluster.kill(victim)
        try:
            there = publisher.next
            wait_until(lambda: all([reader.work(0.01) and reader.seen[-1][0] > there + 100
                                    for reader in readers]), what="readers to go on")
        finally:
            cluster.resume(victim)
            cluster.wait_for_leaders(victim)
    for reader in readers:
        wait_until(lambda reader=reader: reader.work()[-1][0] >= publisher.next - 1,
                   what="the last message")
        assert reader.seen == numbered(publisher.next)


def test_listings_tell_what_it_is(cluster, declare):
    channel, stream = declare()
    publish(channel, stream, range(3))
    rows = json.loads(cluster.ctl(3, "-q", "list_queues", "name", "type", "messages",
                                  "--formatter", "json"))
    assert {"name": stream, "type": "stream", "messages": 3} in rows


def test_everything_outlives_a_restart_of_the_whole_cluster(cluster):
    stream = f"stream-{uuid.uuid4().hex[:8]}"
    with cluster.connect(1) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare(stream, durable=True,
                              arguments={"x-queue-type": "stream", "x-max-length-bytes": 100})
        reader = Reader(connection, stream, tag="me", acks=False)
        publish(channel, stream, [f"{i:010d}" for i in range(20)])
        reader.read(20)
        reader.ack_through(14)
        reader.work()
    cluster.restart()
    cluster.wait_for_leaders(1)
    for node in (1, 2, 3):
        with cluster.connect(node) as connection:
            assert Reader(connection, stream, "first").read(10) == [
                (i, f"{i:010d}") for i in range(10, 20)]
    with cluster.connect(2) as connection:
        assert Reader(connection, stream, tag="me").read(5)[0][0] == 15
        channel = connection.channel()
        channel.confirm_delivery()
        publish(channel, stream, ["more"])
        assert Reader(connection, stream, "last").read(1) == [(20, "more")]
