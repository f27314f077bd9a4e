"""What the readers of each protocol see of Kafka's transactions."""

import contextlib

import amqp10_peer
import pytest
import stomp_peer
import timing
from confluent_kafka import KafkaError, TopicPartition
from federation import Site
from kafka_client import one_partition, succeeded
from kafka_console_test import search
from kafka_fetch_sessions_test import Session
from kafka_fetch_test import HIGHEST, LATEST, LIST_OFFSETS, LONG_MS, Reader
from kafka_peer import Record, parse_batches
from kafka_transactions import CONTROL, TransactionalProducer, retried
from stream_peer import Code, StreamPeer, Timestamp
from warren_cluster import wait_until

COMMITTED = [b"a", b"b", b"c"]
FUTURE_MS = 4_000_000_000_000


class History:
    """A topic with these offsets, where | is a marker, x is aborted, and d is still open:

    0 1 2 3 4 5 6 7 8 9 10 11
    x | a b | c | x | d (e  |)
    """

    def __init__(self, producer, topic):
        self.topic, self.stream = topic, f"{topic}-0"
        self.producer = producer({"transactional.id": topic, "retry.backoff.ms": 10})
        self.producer.list_topics(topic, timeout=timing.HANG_S)
        self.producer.init_transactions(timing.HANG_S)
        for values in ("x", "ab", "c", "x"):
            self.producer.begin_transaction()
            self.write(values)
            if values == "x":
                self.abort()
            else:
                self.producer.commit_transaction(timing.HANG_S)
        self.producer.begin_transaction()
        self.write("d")

    def write(self, values):
        for value in values:
            self.producer.produce(self.topic, value, partition=0)
        assert self.producer.flush(timing.HANG_S) == 0

    def commit(self):
        self.write("e")
        self.producer.commit_transaction(timing.HANG_S)

    def abort(self):
        self.producer.abort_transaction(timing.HANG_S)


@pytest.fixture
def history(producer, api, topic):
    yield History(producer, topic)
    api.do("DELETE", f"warren/kafka/topics/%2F/{topic}")


@pytest.fixture
def stack():
    with contextlib.ExitStack() as opened:
        yield opened


@pytest.fixture
def kafka(cluster, stack):
    return lambda node=1: stack.enter_context(Reader(cluster.kafka_address(node)))


def layout(partition):
    """The offset of each batch, and what it is."""
    return [(batch.base_offset,
             "marker" if batch.attributes & CONTROL else "records" if batch.records else "gap")
            for batch in parse_batches(partition.records)]


def test_librdkafka_reaches_the_end_at_both_isolation_levels(history, consumer):
    def read(level):
        client = consumer({"isolation.level": level, "enable.partition.eof": True})
        client.assign([TopicPartition(history.topic, 0, 0)])
        values = b""
        while not (record := client.poll(timing.HANG_S)).error():
            values += record.value()
        assert record.error().code() == KafkaError._PARTITION_EOF
        return values, record.offset()

    assert read("read_committed") == (b"abc", 9)
    assert read("read_uncommitted") == (b"xabcxd", 10)
    history.abort()
    assert read("read_committed") == (b"abc", 11)


def test_librdkafka_crosses_many_gaps_that_end_at_an_open_transaction(kafka, topic, consumer):
    one, two = (TransactionalProducer(kafka(), topic + suffix) for suffix in "12")
    client = consumer({"enable.partition.eof": True, "check.crcs": True, "fetch.wait.max.ms": 10})

    def values_up_to(end):
        values = []
        while True:
            record = client.poll(timing.HANG_S)
            if not record.error():
                values.append(record.value())
                continue
            assert record.error().code() == KafkaError._PARTITION_EOF
            if record.offset() == end:
                return values

    client.assign([TopicPartition(topic, 0, 0)])
    for first in range(0, 12 * 4, 4):
        one.send(topic, 0, [b"x"])
        two.send(topic, 0, [b"a"])
        one.abort()
        assert values_up_to(first + 1) == []
        two.commit()
        assert values_up_to(first + 4) == [b"a"]


def test_a_fetch_waits_for_markers_and_crosses_aborted_batches(kafka, topic):
    one, two = (TransactionalProducer(kafka(), topic + suffix) for suffix in "12")
    one.send(topic, 0, [b"x", b"x"])
    two.send(topic, 0, [b"a"])
    client = kafka(2)
    for offset in (0, 2):
        [found] = client.fetch(topic, [offset], isolation=1)
        assert (found.error, found.stable, found.end, layout(found)) == (0, 0, 3, [])
    session = Session(client, topic, 1)

    def batches_after(action):
        session.ask(wait_ms=LONG_MS, isolation=1)
        action()
        # The answer may be one for a late group.
        while (found := client.receive().topics[0].partitions[0]).error:
            session.ask(wait_ms=LONG_MS, isolation=1)
        return found.stable, found.aborted, layout(found)

    for _ in range(8):
        session.fetch(isolation=1)
    wait_until(lambda: not session.fetch(isolation=1), what="an empty response")
    assert batches_after(one.abort) == (2, [], [(1, "marker")])
    session.moved = {0: 2}
    assert batches_after(two.commit) == (5, [], [(2, "records"), (3, "marker"), (4, "marker")])

    one.send(topic, 0, [b"open"])
    session.moved = {0: 5}
    wait_until(lambda: session.fetch(isolation=1) and session.known[0].end == 6)
    assert session.known[0].stable == 5
    assert session.records(isolation=0) == {0: [5]}
    one.abort()


def test_offsets_are_listed_up_to_the_end_of_the_isolation_level(kafka, topic):
    def listed(level):
        return [succeeded(retried(lambda time=time: client.call(
            LIST_OFFSETS, 7, isolation=level, topics=one_partition(topic, 0, time=time)))).offset
                for time in (LATEST, 100, 150, HIGHEST)]

    client = kafka(3)
    writer = TransactionalProducer(client, topic)
    writer.send(topic, 0, [Record(b"x", timestamp=900)])
    writer.abort()
    client.produce(topic, 0, [Record(b"a", timestamp=100)])
    writer.send(topic, 0, [Record(b"b", timestamp=200)])
    assert (listed(0), listed(1)) == ([4, 2, 3, 3], [3, 2, -1, -1])
    writer.commit()
    assert listed(0) == listed(1) == [5, 2, 3, 3]


def test_consumers_start_and_stop_at_committed_records(cluster, history, connect, stack):
    def amqp091(start):
        channel, bodies = connect(2).channel(), []
        channel.basic_qos(prefetch_count=100)
        channel.basic_consume(history.stream, lambda *delivery: bodies.append(delivery[3]),
                              arguments={"x-stream-offset": start})
        return lambda count: wait_until(lambda: channel.connection.process_data_events() or (
            len(bodies) >= count and bodies))

    def stream_protocol(start):
        client = stack.enter_context(StreamPeer(cluster.stream_address(3))).log_in()
        assert client.subscribe(history.stream, start) == Code.OK
        return lambda count: [body for _, body in client.receive(count)]

    starts = {"first": b"abcde", "last": b"cde", "next": b"de", 7: b"de"}
    readers = [(subscribe(start), expected) for subscribe in (amqp091, stream_protocol)
               for start, expected in starts.items()]
    readers += [(amqp091("1h"), b"abcde"), (stream_protocol(Timestamp(FUTURE_MS)), b"de")]
    stomp = stack.enter_context(contextlib.closing(stomp_peer.Peer(cluster.stomp_address(1))))
    stomp.write("CONNECT", accept_version="1.2", host="/", login="guest", passcode="guest")
    stomp.expect("CONNECTED")
    stomp.call("SUBSCRIBE", destination=f"/amq/queue/{history.stream}", id=1, ack="client",
               prefetch_count=10, x_stream_offset="first")
    history.commit()
    for receive, expected in [*readers, (stomp.bodies, b"abcde")]:
        assert b"".join(receive(len(expected))) == expected


def test_a_drain_and_a_single_active_consumer_end_at_the_last_record(cluster, history, stack):
    session = amqp10_peer.Peer(cluster.address(2))
    stack.enter_context(session.socket)
    session.open()
    session.begin()
    start = amqp10_peer.symbol("rabbitmq:stream-offset-spec")
    link = session.receiver(source=amqp10_peer.composite(
        "source", address=f"/queues/{history.stream}",
        filter={start: amqp10_peer.Described(start, "first")}))
    assert [one.payload[-1:] for one in link.drain(10)] == COMMITTED

    client = stack.enter_context(StreamPeer(cluster.stream_address(1))).log_in()
    assert client.stats(history.stream)["committed_chunk_id"] == 5
    client.exchange_versions()
    assert client.subscribe(history.stream, properties={
        "single-active-consumer": "true", "name": "group"}) == Code.OK
    client.answer_update(client.consumer_update()[0], "last")
    chunk = client.chunk()
    assert (chunk.bodies, chunk.committed_chunk_id) == ([b"c"], 5)


def test_operators_see_committed_records_and_no_lag_after_them(cluster, history, api, kafka, name):
    def lags():
        return (api.get(f"warren/kafka/groups/%2F/{name}").get("lag"),
                api.get(f"queues/%2F/{history.stream}").get("max_offset_lag"))

    def check():
        for path in (f"queues/%2F/{history.stream}/messages",
                     f"warren/queues/%2F/{history.stream}/search"):
            assert [row["offset"] for row in api.get(path)["messages"]] == [2, 3, 5]
        for order, expected in (("oldest", [2, 3, 5]), ("newest", [5, 3, 2])):
            assert [row["offset"] for row in search(
                api, f"warren/kafka/topics/%2F/{history.topic}", order=order)] == expected
        wait_until(lambda: lags() == (0, 0), what="no lag")

    with StreamPeer(cluster.stream_address(2)).log_in() as client:
        client.store_offset(history.stream, name, 2)
        kafka().commit(name, history.topic, 0, 5)
        wait_until(lambda: lags() == (1, 3), what="the lag")
        client.store_offset(history.stream, name, 5)
        api.do("POST", f"warren/kafka/groups/%2F/{name}/reset", {"to": "latest"})
        assert kafka().committed(name, history.topic, 0)[0] == 9
        kafka().commit(name, history.topic, 0, 6)
        check()
    history.abort()
    check()


def test_a_shovel_gets_committed_records_and_a_link_none(cluster, history, name, stack):
    source, site = Site(cluster.port(1), "/"), Site(cluster.port(2), name).create()
    stack.callback(source.close)
    stack.callback(site.delete)
    site.set_shovel("copy", src_uri=source.uri, src_queue=history.stream, dest_queue="copy",
                    src_consumer_args={"x-stream-offset": "first"}, src_delete_after="queue-length")
    wait_until(lambda: not site.api.get(site.path("parameters/shovel")), what="the shovel's end")
    assert site.depth("copy") == 3
    assert [one.body for one in site.receive("copy", 3)] == COMMITTED

    site.set_shovel("follow", src_uri=source.uri, src_queue=history.stream, dest_queue="copy",
                    src_consumer_args={"x-stream-offset": 6})
    site.wait_for_shovel()
    history.abort()
    history.producer.begin_transaction()
    history.commit()
    assert site.receive("copy", 1)[0].body == b"e"

    site.set_upstream("topic", source, queue=history.stream)
    site.set_policy("link", "^copy$", "queues")
    site.channel.basic_consume("copy", lambda *_: None)
    wait_until(lambda: any("is a stream" in row.get("error", "") for row in site.links()),
               what="the refusal of the link")
