"""Consumers of AMQP 0-9-1, AMQP 1.0 and STOMP read the batches of stream clients."""

import contextlib
import datetime
import time

import amqp10_peer
import stomp_peer
import timing
from proton import Described, symbol
from stream_peer import Code, message, sized, sub_entry
from warren_cluster import wait_until


class Consumer:
    """A consumer of AMQP 0-9-1 on a channel of its own."""

    def __init__(self, connection, stream, offset=None, prefetch=10, tag=None, **arguments):
        self.channel, self.received, self.read = connection.channel(), [], 0
        self.channel.basic_qos(prefetch_count=prefetch)
        given = {f"x-{key.replace('_', '-')}": value for key, value in arguments.items()}
        if offset is not None:
            given["x-stream-offset"] = offset
        self.channel.basic_consume(stream, lambda _, *delivery: self.received.append(delivery),
                                   consumer_tag=tag, arguments=given)

    def next(self, count, ack=True):
        """Returns the offsets and bodies of the next messages."""
        found = []
        for _ in range(count):
            wait_until(lambda: self.read < len(self.received)
                       or self.channel.connection.process_data_events(0.05), interval=0,
                       what=f"message {self.read}")
            method, properties, body = self.received[self.read]
            self.read += 1
            found.append((int(properties.headers["x-stream-offset"]), body))
            if ack:
                self.channel.basic_ack(method.delivery_tag)
        return found


def numbered(start, end):
    return [(offset, b"%d" % offset) for offset in range(start, end)]


def write(writer, start, end, **options):
    """Publishes one batch, whose bodies are their offsets."""
    writer.publish([body for _, body in numbered(start, end)], start + 1, **options)


def writer_of(peer, stream, node=1):
    writer = peer(node)
    assert writer.declare_publisher(stream) == Code.OK
    return writer


def test_every_kind_of_offset_works_across_batches(peer, connect, channel, stream):
    writer = writer_of(peer, stream)
    write(writer, 0, 5)
    channel.basic_publish("", stream, b"5")
    writer.send_entries([(7, sub_entry([message(b"%d" % n) for n in range(6, 9)], True)),
                         (8, sized(message(b"9")))])
    assert sorted(writer.outcomes(2)) == [(7, Code.OK), (8, Code.OK)]
    long_ago = datetime.datetime.fromtimestamp(1_500_000_000, datetime.UTC)
    soon = datetime.datetime.fromtimestamp(int(time.time()) + timing.HANG_S, datetime.UTC)
    starts = {"first": 0, 3: 3, 7: 7, "last": 6, "1h": 0, long_ago: 0, "next": 10, soon: 10, 12: 12}
    connections = [connect(node) for node in (1, 2, 3)]
    consumers = [(Consumer(connections[index % 3], stream, offset, prefetch=2), start)
                 for index, (offset, start) in enumerate(starts.items())]
    write(writer, 10, 14)
    for consumer, start in consumers:
        assert consumer.next(14 - start) == numbered(start, 14)


def test_filters_select_single_records(peer, connect, stream):
    writer = writer_of(peer, stream)
    write(writer, 0, 6, filters=["a", "b", None, "a", "c", "b"])
    connection = connect(2)
    for arguments, offsets in (
            ({"stream_filter": ["a", "c"]}, [0, 3, 4]),
            ({"stream_filter": "b", "stream_match_unfiltered": True}, [1, 2, 5]),
            ({"filter": "\"x-stream-filter-value\" > 'a'"}, [1, 4, 5])):
        consumer = Consumer(connection, stream, "first", prefetch=1, **arguments)
        assert [offset for offset, _ in consumer.next(3)] == offsets, arguments


def test_a_tag_resumes_and_is_reset_inside_a_batch(cluster, peer, connect, stream):
    write(writer_of(peer, stream), 0, 10)
    tracked = {"tag": "books", "prefetch": 3, "stream_automatic_offset_tracking": True}
    first = Consumer(connect(2), stream, "first", **tracked)
    first.next(4)
    first.next(3, ack=False)
    first.channel.close()
    second = Consumer(connect(3), stream, "first", **tracked)
    assert second.next(1, ack=False) == numbered(4, 5)
    second.channel.close()
    cluster.ctl(1, "reset_offset", stream, "books", "8")
    assert Consumer(connect(1), stream, **tracked).next(2) == numbered(8, 10)


def test_a_batch_that_unpacks_to_more_than_a_frame_is_delivered(peer, connect, stream):
    bodies = [bytes([number]) * 300_000 for number in range(5)]
    writer = writer_of(peer, stream)
    writer.send_entries([(1, sub_entry([message(body) for body in bodies], True))])
    assert writer.outcomes(1) == [(1, Code.OK)]
    assert Consumer(connect(2), stream, 1).next(4) == list(enumerate(bodies))[1:]


def test_a_link_drains_inside_a_batch_and_stomp_reads_it(cluster, peer, stream):
    writer = writer_of(peer, stream)
    write(writer, 0, 5)
    spec = symbol("rabbitmq:stream-offset-spec")
    client = amqp10_peer.Peer(cluster.address(2))
    with client.socket:
        client.open()
        client.begin()
        link = client.receiver(source=amqp10_peer.composite(
            "source", address=f"/queues/{stream}", filter={spec: Described(spec, "first")}))
        assert [int(one.message.body) for one in link.drain(2)] == [0, 1]
        assert link.drained.available == 3
        write(writer, 5, 7)
        assert [int(one.message.body) for one in link.drain(100)] == [2, 3, 4, 5, 6]
    with contextlib.closing(stomp_peer.Peer(cluster.stomp_address(3))) as subscriber:
        subscriber.write("CONNECT", accept_version="1.2")
        subscriber.expect("CONNECTED")
        subscriber.call("SUBSCRIBE", destination=f"/amq/queue/{stream}", id=1, ack="client",
                        prefetch_count=10, x_stream_offset="offset=3")
        assert subscriber.bodies(4) == [b"3", b"4", b"5", b"6"]


def test_a_pause_stops_a_consumer_inside_a_batch(cluster, peer, connect, stream):
    write(writer_of(peer, stream), 0, 5)
    consumer = Consumer(connect(2), stream, "first", prefetch=1)
    consumer.next(1, ack=False)
    cluster.ctl(1, "pause_queue", stream)
    consumer.channel.basic_ack(1)
    consumer.channel.connection.sleep(0.3)
    assert len(consumer.received) == 1
    cluster.ctl(1, "resume_queue", stream)
    assert consumer.next(4) == numbered(1, 5)


def test_single_active_consumers_share_a_batch_through_a_failover(cluster, peer, connect, kill,
                                                                  name):
    with cluster.connect(1) as declarer:
        declarer.channel().queue_declare(
            name, durable=True,
            arguments={"x-queue-type": "stream", "x-single-active-consumer": True})
    leader = cluster.leader_of(name)
    here, there = (node for node in (1, 2, 3) if node != leader)
    writer = writer_of(peer, name, here)
    write(writer, 0, 20)
    active, waiting = (Consumer(connect(node), name, "first", prefetch=2) for node in (here, there))
    assert active.next(5) == numbered(0, 5)
    kill(leader)
    write(writer, 20, 30)
    assert active.next(7) == numbered(5, 12)
    active.channel.close()
    assert waiting.next(18) == numbered(12, 30)
