"""Streams that are compacted by key, through real clients: of the messages with the same value of a
header the newest alone stays, for every reader and every leader."""

import json
import time
import uuid

import pika
import pytest

from streams import kept
from warren_cluster import wait_until


def make_stream(channel, **arguments):
    stream = f"compacted-{uuid.uuid4().hex[:8]}"
    given = {f"x-{name.replace('_', '-')}": value for name, value in arguments.items()}
    channel.queue_declare(stream, durable=True, arguments={
        "x-queue-type": "stream", "x-compaction-key": "sku"} | given)
    return stream


def publish(channel, stream, key, body, **properties):
    headers = {} if key is None else {"sku": key}
    headers |= properties.pop("headers", {})
    channel.basic_publish("", stream, body, pika.BasicProperties(headers=headers, **properties))


def begin(connection, stream, offset="first", prefetch=100):
    """A list that grows with what is read: (offset, body)."""
    seen = []
    channel = connection.channel()
    channel.basic_qos(prefetch_count=prefetch)

    def on_message(_, method, properties, body):
        seen.append((properties.headers["x-stream-offset"], body.decode()))
        channel.basic_ack(method.delivery_tag)
    channel.basic_consume(stream, on_message, arguments={"x-stream-offset": offset})
    return seen


def work(connection, seconds=0.3):
    deadline = time.monotonic() + seconds
    while time.monotonic() < deadline:
        connection.process_data_events(0.05)


def read(connection, stream, count, offset="first"):
    """All that there is, which must be so many."""
    seen = begin(connection, stream, offset)
    wait_until(lambda: connection.process_data_events(0.05) or len(seen) >= count, interval=0,
               what=f"{count} messages, {len(seen)} came")
    work(connection)
    assert len(seen) == count
    return seen


def begins_with(connection, stream, offset):
    """Is that the first message that is there?"""
    seen = begin(connection, stream)
    wait_until(lambda: connection.process_data_events(0.05) or seen, interval=0, what="a message")
    return seen[0][0] == offset


def test_the_newest_of_each_key_stays_with_all_that_have_none(channel, connect):
    stream = make_stream(channel)
    for number, key in enumerate(("a", "b", None, "a", 7, "a", "7", None)):
        publish(channel, stream, key, str(number))
    assert kept(channel, stream) == 5
    expected = [(1, "1"), (2, "2"), (5, "5"), (6, "6"), (7, "7")]
    for node in (1, 2, 3):
        assert read(connect(node), stream, 5) == expected
    assert read(connect(2), stream, 3, offset=3) == expected[2:]
    assert read(connect(2), stream, 1, offset="last") == expected[4:]


def test_who_reads_along_sees_each_message(channel, connect):
    stream = make_stream(channel)
    connection = connect(3)
    seen = begin(connection, stream, "next")
    work(connection)
    for number in range(20):
        publish(channel, stream, "a", str(number))
        wait_until(lambda number=number: connection.process_data_events(0.05) or
                   len(seen) > number, interval=0, what="the message")
    assert seen == [(number, str(number)) for number in range(20)]
    assert kept(channel, stream) == 1


def test_a_slow_consumer_sees_every_update_also_from_the_next_leader(cluster, connect):
    channel = cluster.connect(2).channel()  # dies with its node
    channel.confirm_delivery()
    stream = make_stream(channel)
    leader = cluster.leader_of(stream)
    connection = connect(leader % 3 + 1)
    seen = begin(connection, stream, "next", prefetch=5)
    for number in range(200):
        publish(channel, stream, "a", str(number))
    assert kept(channel, stream) == 1

    def read_until(count):
        wait_until(lambda: connection.process_data_events(0.05) or seen[-1:] >= [(count - 1,)],
                   interval=0, what=f"offset {count - 1}")
    read_until(20)
    cluster.kill(leader)
    try:
        read_until(200)
    finally:
        cluster.resume(leader)
        cluster.wait_for_leaders(leader)
    assert seen == [(number, str(number)) for number in range(200)]


def test_stream_status_shows_the_last_offset_despite_gaps(cluster, channel):
    stream = make_stream(channel)
    for key in "abbbb":
        publish(channel, stream, key, "x")
    rows = json.loads(cluster.ctl(1, "-q", "stream_status", stream, "--formatter", "json"))
    writer = next(row for row in rows if row["role"] == "writer")
    assert (writer["first_offset"], writer["offset"]) == (0, 4)


def test_a_reader_that_is_behind_does_not_see_what_went(channel, connect):
    stream = make_stream(channel)
    for number in range(300):
        publish(channel, stream, number % 100, str(number))
    seen = read(connect(2), stream, 100)
    assert seen == [(number, str(number)) for number in range(200, 300)]


def test_an_empty_body_tells_readers_that_its_key_is_deleted(channel, connect):
    stream = make_stream(channel)
    publish(channel, stream, "a", "1")
    publish(channel, stream, "b", "2")
    publish(channel, stream, "a", "")
    assert read(connect(2), stream, 2) == [(1, "2"), (2, "")]
    publish(channel, stream, "a", "3")
    assert read(connect(3), stream, 2) == [(1, "2"), (3, "3")]


def test_what_went_makes_room(channel):
    stream = make_stream(channel, max_length_bytes=30)
    for number in range(100):
        publish(channel, stream, number % 3, f"{number:010d}")
    assert kept(channel, stream) == 3
    publish(channel, stream, "another", "x" * 10)
    assert kept(channel, stream) == 3


def test_a_large_body_goes_for_a_small_one_and_comes_again(channel, connect):
    stream = make_stream(channel)
    large = "x" * (3 << 20)
    publish(channel, stream, "a", large)
    publish(channel, stream, "a", "small")
    assert read(connect(2), stream, 1) == [(1, "small")]
    publish(channel, stream, "a", large)
    assert read(connect(3), stream, 1) == [(2, large)]


def test_a_dead_letter_has_the_key_of_its_message(channel, connect):
    stream = make_stream(channel)
    queue = f"dying-{uuid.uuid4().hex[:8]}"
    channel.queue_declare(queue, durable=True, arguments={
        "x-message-ttl": 100, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": stream})
    publish(channel, stream, "a", "old")
    publish(channel, queue, "a", "died")
    wait_until(lambda: kept(channel, queue) == 0 and begins_with(connect(2), stream, 1),
               what="the dead letter in the place of the old message")
    assert read(connect(2), stream, 1) == [(1, "died")]


@pytest.mark.parametrize("arguments", (
    {"x-compaction-key": "sku"},
    {"x-compaction-key": "sku", "x-queue-type": "quorum"},
    {"x-compaction-key": "", "x-queue-type": "stream"},
    {"x-compaction-key": 5, "x-queue-type": "stream"}))
def test_other_queues_and_other_values_are_refused(connect, arguments):
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
        connect(1).channel().queue_declare(f"refused-{uuid.uuid4().hex[:8]}", durable=True,
                                           arguments=arguments)
    assert closed.value.reply_code == 406
    assert "x-compaction-key" in closed.value.reply_text


def test_another_key_is_another_stream(channel, connect):
    stream = make_stream(channel)
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
        connect(2).channel().queue_declare(stream, durable=True, arguments={
            "x-queue-type": "stream", "x-compaction-key": "other"})
    assert closed.value.reply_code == 406


def test_keys_outlive_their_leader_and_a_restart(cluster, connect):
    lost = cluster.connect(2).channel()  # dies with its node
    lost.confirm_delivery()
    stream = make_stream(lost)
    for number in range(30):
        publish(lost, stream, number % 10, str(number))
    cluster.kill(2)
    try:
        with cluster.connect(1) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            for number in range(30, 35):
                publish(channel, stream, number % 10, str(number))
            expected = [(number, str(number)) for number in range(25, 35)]
            assert read(connection, stream, 10) == expected
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)
    cluster.restart()
    cluster.wait_for_leaders(1)
    for node in (1, 2, 3):
        assert read(connect(node), stream, 10) == expected
    channel = connect(2).channel()
    channel.confirm_delivery()
    publish(channel, stream, 5, "newest")
    assert read(connect(3), stream, 10) == expected[1:] + [(35, "newest")]
