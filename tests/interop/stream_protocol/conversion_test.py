"""A record that one protocol has written is read by every other, and by the HTTP API."""

import contextlib
import itertools
import struct

import amqp10_peer
import mqtt_peer
import pika
import stomp_peer
from proton import Message
from stream_peer import Code, message, sized, sub_entry

FIRST = {"x-stream-offset": "first"}


def read_amqp091(channel, stream, count, arguments=None):
    channel.basic_qos(prefetch_count=100)
    deliveries = list(itertools.islice(
        channel.consume(stream, arguments=FIRST | (arguments or {}), inactivity_timeout=60), count))
    channel.cancel()
    return deliveries


@contextlib.contextmanager
def amqp10_session(cluster):
    session = amqp10_peer.Peer(cluster.address(2))
    with session.socket:
        session.open()
        session.begin()
        yield session


@contextlib.contextmanager
def stomp_session(cluster):
    with contextlib.closing(stomp_peer.Peer(cluster.stomp_address(3))) as session:
        session.write("CONNECT", accept_version="1.2")
        session.expect("CONNECTED")
        yield session


def decoded(record):
    result = Message()
    result.decode(record)
    return result


def encoded(body, **fields):
    return bytes(Message(body=body, inferred=True, **fields).encode())


def write(writer, stream, entries, filters=None):
    assert writer.declare_publisher(stream) == Code.OK
    writer.send_entries(enumerate(entries, 1), filters=filters)
    assert {code for _, code in writer.outcomes(len(entries))} == {Code.OK}


def test_every_protocol_reads_what_every_other_has_written(cluster, peer, channel, api, stream):
    channel.queue_bind(stream, "amq.topic", stream)
    channel.basic_publish("amq.topic", stream, b"0-9-1", pika.BasicProperties(
        message_id="m", headers={"colour": "red", "x-stream-filter-value": "eu"}))
    with amqp10_session(cluster) as session:
        session.sender(f"/exchanges/amq.topic/{stream}").publish(encoded(b"1.0", subject="s"))
    device = mqtt_peer.Peer(cluster.mqtt_address(2))
    device.connect()
    device.publish(stream, b"mqtt")
    device.disconnect()
    with stomp_session(cluster) as session:
        session.call("SEND", b"stomp", destination=f"/topic/{stream}")
    write(peer(), stream, [sized(encoded(b"stream", id="n", properties={"size": 7})),
                           sub_entry([message(b"packed")] * 2),
                           sub_entry([message(b"gzip")] * 2, compressed=True)])
    bodies = [b"0-9-1", b"1.0", b"mqtt", b"stomp", b"stream", *[b"packed"] * 2, *[b"gzip"] * 2]

    reader = peer(3)
    assert reader.subscribe(stream) == Code.OK
    records = []
    while len(records) < len(bodies):
        records += map(decoded, reader.chunk().records)
    assert [bytes(record.body) for record in records] == bodies
    for record in records[:4]:
        assert record.annotations["x-exchange"] == "amq.topic"
        assert record.annotations["x-routing-key"] == stream
    assert (records[0].id, records[0].properties, records[1].subject) == (
        "m", {"colour": "red"}, "s")
    assert records[0].annotations["x-stream-filter-value"] == "eu"

    deliveries = read_amqp091(channel, stream, len(bodies))
    assert [(one.headers["x-stream-offset"], body) for _, one, body in deliveries] == list(
        enumerate(bodies))
    method, properties, _ = deliveries[4]
    assert (method.exchange, method.routing_key) == ("", stream)
    assert (properties.message_id, properties.headers["size"]) == ("n", 7)

    with amqp10_session(cluster) as session:
        start = amqp10_peer.symbol("rabbitmq:stream-offset-spec")
        link = session.receiver(credit=100, source=amqp10_peer.composite(
            "source", address=f"/queues/{stream}",
            filter={start: amqp10_peer.Described(start, "first")}))
        assert [link.receive().message.body for _ in bodies] == bodies
    with stomp_session(cluster) as session:
        session.call("SUBSCRIBE", destination=f"/amq/queue/{stream}", id="s", ack="client",
                     prefetch_count=100, x_stream_offset="first")
        assert session.bodies(len(bodies)) == bodies
    listed = api.get(f"queues/%2F/{stream}/messages")["messages"]
    assert [(row["offset"], row["payload"].encode()) for row in listed] == list(enumerate(bodies))


def test_amqp_sees_filter_values_and_only_verified_user_ids(peer, channel, stream):
    write(peer(), stream, [sized(encoded(b"own", user_id=b"guest")), sized(message(b"other")),
                           sized(encoded(b"forged", user_id=b"admin")), sized(b"not AMQP")],
          filters=["eu", "us", "eu", "eu"])
    deliveries = read_amqp091(channel, stream, 3, {"x-stream-filter": "eu"})
    assert [(body, one.user_id, one.headers["x-stream-filter-value"])
            for _, one, body in deliveries] == [
        (b"own", "guest", "eu"), (b"forged", None, "eu"), (b"not AMQP", None, "eu")]


def test_compressed_data_with_a_wrong_count_or_beyond_the_limit_is_not_stored(peer, api, stream):
    entry = sub_entry([message(b"a")] * 2, compressed=True)
    for refused in (entry[:1] + struct.pack(">H", 3) + entry[3:],
                    sub_entry([bytes(16 << 20)], compressed=True)):
        writer = peer()
        assert writer.declare_publisher(stream) == Code.OK
        writer.send_entries([(1, refused)])
        assert writer.outcomes(1) == [(1, Code.PRECONDITION_FAILED)]
    write(peer(), stream, [entry])
    assert api.get(f"queues/%2F/{stream}/messages")["last_offset"] == 1


def test_listings_and_searches_continue_within_a_batch(peer, channel, api, stream):
    def pages(path, field, parameter):
        rows, rest = [], ""
        while True:
            page = api.get(path + rest)
            rows += [(row["offset"], row["payload"]) for row in page["messages"]]
            if page[field] is None:
                return rows
            rest = f"&{parameter}={page[field]}"

    texts = [f"{'even' if number % 2 == 0 else 'odd'} {number}" for number in range(1112)]
    bodies = [text.encode() for text in texts]
    writer = peer()
    assert writer.declare_publisher(stream, "shop") == Code.OK
    writer.publish(bodies[:5])
    channel.basic_publish("", stream, bodies[5])
    writer.publish([b"duplicate"] * 2 + bodies[6:12], first_id=4)
    writer.send_entries([(100, sub_entry(list(map(message, bodies[12:])), compressed=True))])
    assert writer.outcomes(1) == [(100, Code.OK)]

    rows = list(enumerate(texts))
    listing, search = f"queues/%2F/{stream}/messages", f"warren/queues/%2F/{stream}/search"
    assert pages(f"{listing}?count=97", "next", "from") == rows
    page = api.get(f"{listing}?from=7&count=2")
    assert ([row["offset"] for row in page["messages"]], page["next"], page["last_offset"]) == (
        [7, 8], 9, 1111)
    assert pages(f"{search}?text=odd&count=97", "cursor", "cursor") == rows[1::2]
    assert pages(f"{search}?text=111", "cursor", "cursor") == [rows[111], *rows[1110:]]
    assert api.get(f"{search}?count=1")["total"] == len(rows)


def test_no_record_loses_a_large_filter_value(peer, channel, stream):
    writer, large = peer(), "f" * 10_000
    entry = sub_entry([message(b"other")] * 900)
    write(writer, stream, [entry, entry, sized(message(b"wanted"))], [large, large, "small"])
    writer.send_entries([(4, sub_entry([message(b"")] * 1800))], filters=[large])
    outcomes = writer.outcomes(1)
    writer.publish([b"end"], filters=["small"])
    assert read_amqp091(channel, stream, 1, {"x-stream-filter": "small"})[0][2] == b"wanted"
    assert outcomes == [(4, Code.PRECONDITION_FAILED)]
