"""Fetch, ListOffsets, OffsetForLeaderEpoch and DescribeLogDirs."""

import contextlib
import random
import select
import socket
import time

import pytest
import timing
from confluent_kafka import KafkaError, TopicPartition
from kafka_client import ERROR, THROTTLE, KafkaClient, by_topic
from kafka_cluster import KafkaCluster
from kafka_peer import (
    BOOL,
    BYTES,
    INT8,
    INT16,
    INT32,
    INT64,
    STRING,
    Api,
    Closed,
    Record,
    parse_batches,
    parse_records,
)
from stream_peer import StreamPeer
from warren_cluster import wait_until

LONG_MS = timing.HANG_S * 2000
NUMBERED = [("name", STRING), ("partitions", [INT32])]
FETCH = Api(
    1, 12,
    [("replica", INT32, "0+", -1), ("wait_ms", INT32), ("min_bytes", INT32, "0+", 1),
     ("max_bytes", INT32, "0+", 50 << 20), ("isolation", INT8), ("session", INT32, "7+"),
     ("session_epoch", INT32, "7+", -1),
     by_topic(("epoch", INT32, "9+", -1), ("offset", INT64), ("last_epoch", INT32, "12+", -1),
              ("start", INT64, "5+", -1), ("max_bytes", INT32, "0+", 1 << 20)),
     ("forgotten", NUMBERED, "7+"), ("rack", STRING, "11+")],
    [THROTTLE, ("error", INT16, "7+"), ("session", INT32, "7+"),
     by_topic(ERROR, ("end", INT64), ("stable", INT64), ("start", INT64, "5+"),
              ("aborted", [("producer", INT64), ("offset", INT64)]), ("replica", INT32, "11+"),
              ("records", BYTES))])
LIST_OFFSETS = Api(
    2, 6,
    [("replica", INT32, "0+", -1), ("isolation", INT8, "2+"),
     by_topic(("epoch", INT32, "4+", -1), ("time", INT64))],
    [("throttle", INT32, "2+"),
     by_topic(ERROR, ("time", INT64), ("offset", INT64), ("epoch", INT32, "4+"))])
EPOCH_END = Api(
    23, 4,
    [("replica", INT32, "3+", -1), by_topic(("current", INT32), ("epoch", INT32))],
    [THROTTLE, ("topics", [("name", STRING), ("partitions", [
        ERROR, ("index", INT32), ("epoch", INT32), ("end", INT64)])])])
LOG_DIRS = Api(
    35, 2, [("topics", NUMBERED)],
    [THROTTLE, ("error", INT16, "3+"), ("directories", [
        ERROR, ("path", STRING), by_topic(("size", INT64), ("lag", INT64), ("future", BOOL)),
        ("total", INT64, "4+"), ("usable", INT64, "4+")])])
LATEST, EARLIEST, HIGHEST = -1, -2, -3
OUT_OF_RANGE, UNKNOWN, UNAVAILABLE, REFUSED = 1, 3, 6, 29


def if_available(partitions):
    return all(one.error != UNAVAILABLE for one in partitions) and partitions


class Reader(KafkaClient):
    def ask(self, topic, offsets, version=12, limit=1 << 20, epoch=-1, **fields):
        """`offsets` has one for each partition, from 0 on."""
        self.send(FETCH, version, **fields, topics=[{"name": topic, "partitions": [
            {"index": index, "offset": offset, "max_bytes": limit, "epoch": epoch}
            for index, offset in enumerate(offsets)]}])

    def answer(self):
        return self.receive().topics[0].partitions

    def fetch_once(self, topic, offsets, **fields):
        self.ask(topic, offsets, **fields)
        return self.answer()

    def fetch(self, topic, offsets, **fields):
        """Like any client, it asks again if a group has been too slow for a response."""
        return wait_until(lambda: if_available(self.fetch_once(topic, offsets, **fields)),
                          what="an answer of every group")

    def stall(self, topic, offsets):
        """Fetches from each offset of partition 0, and reads nothing. It may get disconnected."""
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        with contextlib.suppress(Closed):
            for offset in offsets:
                self.ask(topic, [offset], wait_ms=500)

    def is_quiet(self, seconds=0.3):
        return not select.select([self.socket], [], [], seconds)[0]

    def offsets_at(self, topic, times, version=7):
        """Each is (offset, timestamp) in partition 0, or an error code."""
        response = self.call(LIST_OFFSETS, version, topics=[
            {"name": topic, "partitions": [{"index": 0, "time": time} for time in times]}])
        return [one.error or (one.offset, one.time) for one in response.topics[0].partitions]


@pytest.fixture
def reader(cluster):
    with contextlib.ExitStack() as stack:
        yield lambda node=1: stack.enter_context(Reader(cluster.kafka_address(node)))


def offsets_in(partition):
    return [record.offset for record in parse_records(partition.records)]


def test_every_version_reads_whole_batches_through_every_node(reader, topic):
    client = reader()
    assert [(one.error, one.end, one.records) for one in client.fetch(topic, [0])] == [(0, 0, b"")]
    client.produce(topic, 0, [b"a", b"b", b"c"])
    client.produce(topic, 0, [Record(None, b"key", (("h", b"v"),))], attributes=1)
    for version in range(4, 13):
        (found,) = reader(version % 3 + 1).fetch(topic, [1], version=version, isolation=version % 2,
                                                 epoch=(version - 10) * 1000, session_epoch=0)
        assert (found.error, found.end, found.stable, found.get("start", 0)) == (0, 4, 4, 0)
        first, second = parse_batches(found.records)
        assert (first.base_offset, second.base_offset, second.attributes) == (0, 3, 1)
        assert second.records == [Record(None, b"key", (("h", b"v"),))]
    assert client.call(FETCH, 12, session=5, session_epoch=1).error == 70


def test_each_partition_has_its_own_error_and_an_error_ends_the_wait(reader, create_topic):
    topic, client = create_topic(3), reader()
    client.produce(topic, 0, [b"a"])
    found = client.fetch(topic, [1, 1, -5, 0], wait_ms=LONG_MS)
    assert [one.error for one in found] == [0, OUT_OF_RANGE, OUT_OF_RANGE, UNKNOWN]
    assert client.fetch("absent", [0], wait_ms=LONG_MS)[0].error == UNKNOWN


def test_no_node_finds_a_confirmed_offset_out_of_range(reader, topic):
    clients = [reader(node) for node in (1, 2, 3)]
    for number in range(30):
        clients[number % 3].produce(topic, 0, [b"x"])
        for client in clients:
            client.ask(topic, [number + 1])
            client.ask(topic, [number])
        for client in clients:
            assert [(one.error, one.end) for one in client.answer()] == [(0, number + 1)]
            assert offsets_in(client.answer()[0]) == [number]


@pytest.mark.timing
def test_a_fetch_waits_for_its_minimum_or_its_time(reader, create_topic):
    topic, writer = create_topic(2), reader()
    for node in (1, 2, 3):
        client, ends = reader(node), [node - 1] * 2
        client.ask(topic, ends, wait_ms=LONG_MS, min_bytes=1500)
        writer.produce(topic, 0, [bytes(1000)])
        assert client.is_quiet(0.1)
        writer.produce(topic, 1, [bytes(1000)])
        began = time.monotonic()
        assert [offsets_in(one) for one in client.answer()] == [[end] for end in ends]
        assert timing.at_most(time.monotonic() - began, 0.05)
    began = time.monotonic()
    assert offsets_in(client.fetch(topic, [2], wait_ms=200, min_bytes=5000)[0]) == [2]
    assert time.monotonic() - began >= 0.2


def test_limits_leave_one_whole_batch_and_every_partition_gets_its_turn(reader, create_topic):
    topic, client = create_topic(3), reader()
    for number in range(9):
        client.produce(topic, number % 3, [bytes(1000)])

    def counts(times, **limits):
        """A slow group would lose its turn, so each attempt has a new connection."""
        def attempt():
            fresh = reader()
            answers = [fresh.fetch_once(topic, [0, 0, 0], **limits) for _ in range(times)]
            return all(map(if_available, answers)) and answers

        return [[len(offsets_in(one)) for one in answer] for answer in wait_until(attempt)]

    in_turn = [[1, 0, 0], [0, 1, 0], [0, 0, 1], [1, 0, 0]]
    assert counts(1, limit=2500) == [[2, 2, 2]]
    assert counts(4, max_bytes=0) == counts(4, limit=10) == in_turn
    assert counts(1, max_bytes=4700) == [[3, 1, 0]]


def test_a_pause_a_revoked_permission_and_a_deletion_apply_during_a_wait(reader, api, name):
    rights = {"configure": ".*", "write": ".*", "read": ".*"}
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", rights)
    client, writer = (reader(node).log_in(f"{name}:guest") for node in (2, 1))
    writer.create_topic("t")
    client.ask("t", [0], wait_ms=LONG_MS)
    api.do("PUT", f"queues/{name}/t-0/pause", {})
    writer.produce("t", 0, [b"x"] * 25)
    assert client.is_quiet()
    api.do("DELETE", f"queues/{name}/t-0/pause")
    assert len(offsets_in(client.answer()[0])) == 25
    wait_until(lambda: api.get(f"queues/{name}/t-0").get("message_stats", {}).get(
        "deliver_no_ack") == 25, what="a count of each record")

    client.ask("t", [25], wait_ms=LONG_MS)
    assert client.is_quiet(0.1)
    api.do("PUT", f"permissions/{name}/guest", rights | {"read": "^other$"})
    writer.produce("t", 0, [b"secret"])
    assert [(one.error, one.end, one.records) for one in client.answer()] == [(REFUSED, -1, b"")]
    assert client.fetch("t", [0])[0].error == REFUSED
    assert client.offsets_at("t", [LATEST, 0]) == [REFUSED] * 2
    assert client.call(LOG_DIRS, 4, topics=None).directories[0].topics == []

    api.do("PUT", f"permissions/{name}/guest", rights)
    client.ask("t", [26], wait_ms=LONG_MS)
    api.do("DELETE", f"queues/{name}/t-0")
    assert client.answer()[0].error == UNKNOWN
    api.do("DELETE", f"vhosts/{name}")


def test_librdkafka_reads_all_formats_and_large_bodies(cluster, reader, channel, consumer, topic):
    values = [b"amqp", random.randbytes(3 << 20), b"stream", b"kafka", random.randbytes(3 << 19)]
    for value in values[:2]:
        channel.basic_publish("", f"{topic}-0", value)
    with StreamPeer(cluster.stream_address(1)).log_in() as publisher:
        publisher.declare_publisher(f"{topic}-0")
        publisher.publish(values[2:3])
    reader().produce(topic, 0, values[3:4])
    channel.basic_publish("", f"{topic}-0", values[4])
    client = consumer({"check.crcs": True, "enable.partition.eof": True})
    client.assign([TopicPartition(topic, 0, 0)])
    assert [client.poll(timing.HANG_S).value() for _ in values] == values
    assert client.poll(timing.HANG_S).error().code() == KafkaError._PARTITION_EOF
    assert client.get_watermark_offsets(TopicPartition(topic, 0), timing.HANG_S) == (0, 5)


def test_a_time_is_found_to_the_record_in_any_order(reader, admin, topic):
    client = reader(2)
    assert client.offsets_at(topic, [EARLIEST, LATEST, HIGHEST, 0]) == [
        (0, -1), (0, -1), (-1, -1), (-1, -1)]
    for times, codec in (([500, 100, 300], 0), ([200, 900, 600, 900], 1), ([700], 0)):
        client.produce(topic, 0, [Record(b"x", timestamp=one) for one in times], attributes=codec)
    for version in range(1, 8):
        assert reader(version % 3 + 1).offsets_at(
            topic, [EARLIEST, LATEST, 0, 300, 501, 900, 901], version) == [
            (0, -1), (8, -1), (0, 500), (0, 500), (4, 900), (4, 900), (-1, -1)]
    assert client.offsets_at(topic, [HIGHEST, -4]) == [(4, 900), 35]
    assert client.offsets_at(topic, [HIGHEST], 6) == [35]
    assert client.offsets_at("absent", [LATEST]) == [UNKNOWN]

    for deleted in admin.delete_records([TopicPartition(topic, 0, 1)]).values():
        deleted.result(timing.HANG_S)
    assert client.offsets_at(topic, [EARLIEST, 0, 200, 400]) == [
        (1, -1), (1, 100), (2, 300), (4, 900)]
    assert [(one.error, one.start) for one in client.fetch(topic, [0])] == [(OUT_OF_RANGE, 1)]


def test_one_request_may_name_thousands_of_partitions(reader, create_topic):
    topic, client = create_topic(200), reader(3)
    client.produce(topic, 199, [b"x"])
    many = [{"index": number % 200, "time": number % 3 - 2} for number in range(3000)]
    found = client.call(LIST_OFFSETS, 7, topics=[{"name": topic, "partitions": many}])
    assert [one.offset for one in found.topics[0].partitions] == [
        {EARLIEST: 0, LATEST: int(one["index"] == 199), 0: -(one["index"] != 199)}[one["time"]]
        for one in many]
    assert [offsets_in(one) for one in client.fetch(topic, [0] * 200)] == [[]] * 199 + [[0]]


def test_an_epoch_ends_at_the_end_and_directories_have_sizes(reader, create_topic):
    topic, client = create_topic(2), reader(2)
    client.produce(topic, 1, [bytes(1000)] * 3)
    asked = [{"index": 1, "current": 9, "epoch": epoch} for epoch in (0, 7, -1)] + [{"index": 2}]
    for version in (2, 3, 4):
        found = client.call(EPOCH_END, version, topics=[{"name": topic, "partitions": asked}])
        assert [(one.error, one.epoch, one.end) for one in found.topics[0].partitions] == [
            (0, 0, 3), (0, 0, 3), (0, -1, -1), (UNKNOWN, -1, -1)]
    for version, topics in enumerate([None, [{"name": topic, "partitions": [0, 1, 1, 2]}]] * 2, 1):
        (directory,) = client.call(LOG_DIRS, version, topics=topics).directories
        empty, filled = next(one.partitions for one in directory.topics if one.name == topic)
        assert empty.size == 0 and 3000 < filled.size < 3300


def test_an_alarm_and_stalled_consumers_do_not_stop_a_fetch():
    cluster = KafkaCluster(nodes=1, settings=["kafka.advertised_host=127.0.0.1"])
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.destroy)
        cluster.start()
        client = stack.enter_context(Reader(address := cluster.kafka_address(1)))
        client.create_topic("t")
        client.produce("t", 0, [bytes(900_000)])
        client.produce("t", 0, [b"small"])
        cluster.ctl(1, "set_vm_memory_high_watermark", "absolute", "8MB")
        wait_until(lambda: "blocking" in cluster.ctl(1, "-q", "list_connections", "state"))
        assert len(client.fetch("t", [0])[0].records) > 900_000
        for _ in range(12):
            stack.enter_context(Reader(address)).stall("t", [0] * 20)
        for _ in range(20):
            assert offsets_in(client.fetch("t", [1])[0]) == [1]


@pytest.mark.timing
def test_a_frozen_leader_holds_up_only_its_partitions(cluster, reader, create_topic):
    topic, client = create_topic(6), reader(1)
    for partition in range(6):
        client.produce(topic, partition, [b"x"])
    leaders = [cluster.leader_of(f"{topic}-{partition}") for partition in range(6)]
    frozen, waiting = max(leaders), reader(1)
    assert frozen != 1 and len(set(leaders)) > 1
    waiting.ask(topic, [1] * 6, wait_ms=LONG_MS)
    try:
        cluster.hang(frozen)
        began = time.monotonic()
        found = client.fetch_once(topic, [0] * 6, wait_ms=LONG_MS)
        assert timing.at_most(time.monotonic() - began, 0.4)
        assert {one.error for one in found} <= {0, UNAVAILABLE} and any(map(offsets_in, found))
        wait_until(lambda: all(map(offsets_in, client.fetch(topic, [0] * 6))))
        partition = leaders.index(frozen)
        client.produce(topic, partition, [b"y"])
        assert offsets_in(waiting.answer()[partition]) == [1]
    finally:
        cluster.unhang(frozen)
    cluster.wait_for_leaders(1)
