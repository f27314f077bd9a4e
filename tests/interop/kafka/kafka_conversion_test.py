"""Records cross between Kafka and the other protocols, in each direction."""

import contextlib
import itertools
import os

import amqp10_peer
import mqtt_peer
import pika
import pytest
import stomp_peer
import timing
from confluent_kafka import TopicPartition
from kafka_client import FETCH, KafkaClient, one_partition
from kafka_cluster import KafkaCluster
from kafka_peer import Record, parse_batches
from proton import Message
from stream_peer import Code, StreamPeer, message, sized, sub_entry
from warren_cluster import wait_until

COMPACTED = {"cleanup.policy": "compact", "max.compaction.lag.ms": "50",
             "min.cleanable.dirty.ratio": "0"}
TIME = 1_700_000_000_123
LONG_NAME = "n" * 300
# The headers are in the order in which they come back.
ODD_RECORDS = [
    Record(b"value", b"key", (("text", b"a"), ("bytes", b"\xff"), ("null", None)), TIME),
    Record(None, b"\x00\xfe", (), TIME + 1),
    Record(b"", None, (("many", b"1"), ("many", b"2")), 0),
    Record(b"v", b"", (("CC", b"no route"), (LONG_NAME, b"long"), ("x-message-key", b"own")), TIME),
    Record(b"v", b"k", (("amqp.user-id", b"admin"), ("amqp.content-type", b"text/plain")), TIME),
]


@pytest.fixture
def kafka(cluster):
    with KafkaClient(cluster.kafka_address(2)) as client:
        yield client.log_in()


@pytest.fixture
def streams(cluster):
    with StreamPeer(cluster.stream_address(3)).log_in() as client:
        yield client


@pytest.fixture
def amqp10(cluster):
    session = amqp10_peer.Peer(cluster.address(2))
    with session.socket:
        session.open()
        session.begin()
        yield session


def read_amqp091(channel, stream, count, **arguments):
    channel.basic_qos(prefetch_count=1000)
    deliveries = list(itertools.islice(
        channel.consume(stream, arguments={"x-stream-offset": "first", **arguments},
                        inactivity_timeout=timing.HANG_S), count))
    channel.cancel()
    return deliveries


def read_amqp10(session, stream, count):
    start = amqp10_peer.symbol("rabbitmq:stream-offset-spec")
    link = session.receiver(credit=1000, source=amqp10_peer.composite(
        "source", address=f"/queues/{stream}",
        filter={start: amqp10_peer.Described(start, "first")}))
    return [link.receive() for _ in range(count)]


def read_chunks(streams, stream, end, **properties):
    assert streams.subscribe(stream, credit=1000, properties=properties) == Code.OK
    chunks = [streams.chunk()]
    while chunks[-1].offsets.stop < end:
        chunks.append(streams.chunk())
    assert streams.unsubscribe() == Code.OK
    return chunks


def poll(client, count):
    records = client.consume(count, timing.HANG_S)
    assert [record.error() for record in records] == [None] * count
    return records


def stored_batches(kafka, topic):
    response = kafka.call(FETCH, 4, topics=one_partition(topic, 0, offset=0))
    return parse_batches(response.topics[0].partitions[0].records)


def test_a_consumer_group_reads_what_an_exchange_has_routed(cluster, channel, amqp10, streams,
                                                            consumer, name):
    channel.queue_declare(name, durable=True, arguments={"x-queue-type": "stream"})
    channel.queue_bind(name, "amq.topic", name)
    channel.basic_publish("amq.topic", name, b"0-9-1", pika.BasicProperties(
        message_id="m", user_id="guest",
        headers={"x-message-key": "k", "size": 7, "tags": ["a", "b"], "BCC": ["secret"]}))
    amqp10.sender(f"/exchanges/amq.topic/{name}").publish(Message(body="1.0", subject="s"))
    device = mqtt_peer.Peer(cluster.mqtt_address(2))
    device.connect()
    device.publish(name, b"mqtt", content_type="text/plain")
    device.disconnect()
    assert streams.declare_publisher(name) == Code.OK
    streams.send_entries([(1, sub_entry([message(b"gzip")] * 2, compressed=True)),
                          (2, sized(b"not AMQP"))])
    assert {code for _, code in streams.outcomes(2)} == {Code.OK}
    large = os.urandom(2_500_000)  # it is stored in parts
    channel.basic_publish("", name, large)

    member = consumer({"check.crcs": True})
    member.subscribe([name])
    records = poll(member, 7)
    assert [(record.offset(), record.value()) for record in records] == list(enumerate(
        [b"0-9-1", b"1.0", b"mqtt", b"gzip", b"gzip", b"not AMQP", large]))
    assert [record.key() for record in records] == [b"k", *[None] * 6]
    route = [("amqp.exchange", b"amq.topic"), ("amqp.routing-key", name.encode())]
    assert records[0].headers() == [("size", b"7"), ("tags", b"a"), ("tags", b"b"),
                                    ("amqp.message-id", b"m"), ("amqp.user-id", b"guest"), *route]
    assert {*route, ("amqp.subject", b"s")} <= set(records[1].headers())
    assert {*route, ("amqp.content-type", b"text/plain")} <= set(records[2].headers())
    assert records[3].headers() is records[6].headers() is None


@pytest.mark.parametrize(("codec", "number"),
                         [("none", 0), ("gzip", 1), ("snappy", 2), ("lz4", 3), ("zstd", 4)])
def test_each_codec_is_stored_cleaned_and_converted(producer, consumer, create_topic, kafka,
                                                    channel, streams, codec, number):
    topic = create_topic(1, COMPACTED)
    values = [b"%d" % index * 20_000 for index in range(6)]  # more than one block of each codec
    client = producer({"compression.codec": codec, "linger.ms": 60_000})
    client.list_topics(topic, timeout=timing.HANG_S)
    for key, value in zip("abcacd", values, strict=True):
        client.produce(topic, value, key, partition=0)
    assert client.flush(timing.HANG_S) == 0
    kafka.produce(topic, 0, [Record(b"end", b"d")])

    left = [(1, values[1]), (3, values[3]), (4, values[4]), (6, b"end")]
    reader = consumer({"check.crcs": True})

    def is_cleaned():
        reader.assign([TopicPartition(topic, 0, 0)])
        return [(record.offset(), record.value()) for record in poll(reader, 4)] == left

    # Each reader asks another replica, which may learn of the cleaning a moment later.
    wait_until(is_cleaned)
    assert stored_batches(kafka, topic)[0].attributes & 7 == number
    wait_until(lambda: [(one.headers["x-stream-offset"], body)
                        for _, one, body in read_amqp091(channel, f"{topic}-0", 4)] == left)
    chunks = [(1, [values[1]]), (3, values[3:5]), (6, [b"end"])]
    wait_until(lambda: [(chunk.first_offset, chunk.bodies)
                        for chunk in read_chunks(streams, f"{topic}-0", 7)] == chunks)


def test_every_protocol_reads_the_fields_of_a_record(cluster, kafka, channel, amqp10, streams, api,
                                                     topic):
    stream = f"{topic}-0"
    own = Record(b"own", None, (("amqp.user-id", b"guest"), ("x-stream-filter-value", b"eu")))
    kafka.produce(topic, 0, [*ODD_RECORDS, own], attributes=1)
    bodies = [record.value or b"" for record in (*ODD_RECORDS, own)]

    deliveries = read_amqp091(channel, stream, 6)
    assert [body for _, _, body in deliveries] == bodies
    method, first, _ = deliveries[0]
    assert (method.exchange, method.routing_key, first.timestamp) == ("", stream, TIME // 1000)
    assert first.headers == {"x-message-key": "key", "x-timestamp-ms": TIME, "text": "a",
                             "bytes": b"\xff", "null": None, "x-stream-offset": 0}
    assert deliveries[1][1].headers["x-null-value"] is True
    assert deliveries[2][1].headers["many"] == ["1", "2"]
    assert [one.user_id for _, one, _ in deliveries[4:]] == [None, "guest"]
    assert deliveries[4][1].content_type == "text/plain"
    assert read_amqp091(channel, stream, 1, **{"x-stream-filter": "eu"})[0][2] == b"own"

    [chunk] = read_chunks(streams, stream, 6)
    from_chunk = [Message() for _ in chunk.records]
    for one, record in zip(from_chunk, chunk.records, strict=True):
        one.decode(record)
    for messages in (from_chunk, [one.message for one in read_amqp10(amqp10, stream, 6)]):
        assert [bytes(one.body) for one in messages] == bodies
        assert messages[0].annotations["x-message-key"] == "key"
        assert messages[0].properties["text"] == "a"
        assert [one.user_id for one in messages[4:]] == [b"", b"guest"]
    assert read_chunks(streams, stream, 6, **{"filter.0": "eu"})[0].bodies == [b"own"]

    with contextlib.closing(stomp_peer.Peer(cluster.stomp_address(3))) as session:
        session.write("CONNECT", accept_version="1.2")
        session.expect("CONNECTED")
        session.call("SUBSCRIBE", destination=f"/amq/queue/{stream}", id="s", ack="client",
                     prefetch_count=100, x_stream_offset="first")
        assert session.bodies(6) == bodies
    assert [row["offset"] for row in api.get(f"queues/%2F/{stream}/messages?key=k")["messages"]
            ] == [4]


def test_a_header_whose_name_is_not_utf8_is_omitted(kafka, channel, topic):
    properties = pika.BasicProperties(headers={b"\xff": "a", "kept": "b"})
    channel.basic_publish("", f"{topic}-0", b"v", properties)
    assert kafka.read(topic, 0, 0)[0].headers == (("kept", b"b"),)


def test_a_record_comes_back_through_a_shovel_or_an_application(kafka, channel, amqp10, streams,
                                                                api, create_topic, name):
    source, *copies = (create_topic() for _ in range(5))
    shovelled, by_amqp091, by_amqp10, by_stream = (f"{topic}-0" for topic in copies)
    count = len(ODD_RECORDS)
    kafka.produce(source, 0, ODD_RECORDS)
    api.do("PUT", f"parameters/shovel/%2F/{name}", {"value": {
        "src-uri": "amqp://", "src-queue": f"{source}-0", "dest-uri": "amqp://",
        "dest-queue": shovelled, "src-consumer-args": {"x-stream-offset": "first"}}})
    for _, properties, body in read_amqp091(channel, f"{source}-0", count):
        channel.basic_publish("", by_amqp091, body, properties)
    sender = amqp10.sender(f"/queues/{by_amqp10}")
    for transfer in read_amqp10(amqp10, f"{source}-0", count):
        sender.publish(transfer.payload)
    [chunk] = read_chunks(streams, f"{source}-0", count)
    assert streams.declare_publisher(by_stream) == Code.OK
    streams.send_entries(enumerate(map(sized, chunk.records), 1))

    for topic in copies[:3]:
        assert kafka.read(topic, 0, count - 1) == ODD_RECORDS
    api.do("DELETE", f"parameters/shovel/%2F/{name}")
    # A stream client's copy has the routing key of its source as an annotation.
    for copy, record in zip(kafka.read(copies[3], 0, count - 1), ODD_RECORDS, strict=True):
        assert copy.headers[-1] == ("amqp.routing-key", f"{source}-0".encode())
        assert Record(copy.value, copy.key, copy.headers[:-1], copy.timestamp) == record


def test_listings_and_searches_pass_gaps_and_deleted_records(kafka, admin, api, create_topic):
    topic = create_topic(1, COMPACTED | {"cleanup.policy": "compact,delete"})
    kafka.produce(topic, 0, [Record(b"v%d" % index, key.encode())
                             for index, key in enumerate("abcdbefdz")])
    kafka.produce(topic, 0, [Record(b"end", b"z")])

    def offsets(path, parameter, field):
        found, page = [], api.get(path)
        while True:
            found += [row["offset"] for row in page["messages"]]
            if page[field] is None:
                return found
            page = api.get(f"{path}&{parameter}={page[field]}")

    listing = f"queues/%2F/{topic}-0/messages?count=2"
    search = f"warren/queues/%2F/{topic}-0/search?count=2&text=v"
    wait_until(lambda: offsets(listing, "from", "next") == [0, 2, 4, 5, 6, 7, 9])
    assert offsets(search, "cursor", "cursor") == [0, 2, 4, 5, 6, 7]
    for future in admin.delete_records([TopicPartition(topic, 0, 3)]).values():
        future.result(timing.HANG_S)
    assert offsets(listing, "from", "next") == [4, 5, 6, 7, 9]
    assert offsets(search, "cursor", "cursor") == [4, 5, 6, 7]


def test_a_restore_has_the_cleaned_batches_of_both_protocols(tmp_path):
    cluster = KafkaCluster(nodes=1, settings=["warren.cleaner_interval_ms=50"]).start()
    try:
        with (KafkaClient(cluster.kafka_address(1)) as kafka,
              StreamPeer(cluster.stream_address(1)).log_in() as streams):
            kafka.create_topic("saved", 1, COMPACTED)
            keyed = [bytes(Message(body=key, annotations={amqp10_peer.symbol("x-message-key"): key}
                                   ).encode()) for key in "ab"]
            assert streams.declare_publisher("saved-0") == Code.OK
            streams.send_entries([(1, sub_entry([*keyed, b"not AMQP"], compressed=True))])
            assert streams.outcomes(1) == [(1, Code.OK)]
            kafka.produce("saved", 0, [Record(b"old", b"c"), Record(b"new", b"a")], attributes=1)
            kafka.produce("saved", 0, [Record(b"new", b"c")])
            wait_until(lambda: [one.offset for one in kafka.read("saved", 0, 5)] == [1, 2, 4, 5])

            cluster.ctl(1, "backup", "--share", "100", str(tmp_path))
            assert "4 messages" in cluster.ctl(1, "verify_backup", str(tmp_path))
            cluster.ctl(1, "restore", "--vhost", "/", "--queue", "saved-0", "--to-queue", "copy",
                        str(tmp_path))
            assert read_chunks(streams, "copy", 6)[0].records == [keyed[1], b"not AMQP"]
            copied = kafka.read("copy", 0, 5)
            assert copied == kafka.read("saved", 0, 5)
            assert [one.offset for one in copied] == [1, 2, 4, 5]
    finally:
        cluster.destroy()
