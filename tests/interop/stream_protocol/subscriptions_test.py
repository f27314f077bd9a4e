"""Subscriptions: where they start, credit, filters, and how they end."""

import os
import struct
import time

import pika
import pytest
from stream_peer import Code, Key, Timestamp, message, offset_spec, sized, string, sub_entry
from warren_cluster import wait_until

RESOLVE_OFFSET_SPEC = 31


def publisher(peer, stream, reference="", node=1):
    writer = peer(node)
    assert writer.declare_publisher(stream, reference) == Code.OK
    return writer


def has_no_chunk(reader, stream):
    """The query is a commit, so a chunk that was due has arrived before its answer."""
    reader.query_offset(stream, "none")
    return not reader.has_skipped(Key.DELIVER)


def test_each_kind_of_start(peer, stream):
    writer, reader = publisher(peer, stream), peer(2)
    writer.publish([b"0", b"1"])
    assert reader.subscribe(stream, "first", credit=1, subscription=9) == Code.OK
    first_time = reader.chunk().timestamp
    time.sleep(0.003)  # the next chunk needs a later time, whatever the group's clock shows
    writer.publish([b"2", b"3", b"4"])
    starts = [("first", 0, 0), ("last", 2, 2), ("next", 5, 5), (3, 3, 2), (999, 5, 5),
              (Timestamp(-1), 0, 0), (Timestamp(first_time + 1), 2, 2), (Timestamp(2**60), 5, 5)]
    for number, (start, resolved, _) in enumerate(starts):
        assert reader.subscribe(stream, start, credit=1, subscription=number) == Code.OK
        answer = reader.call(RESOLVE_OFFSET_SPEC, string(stream) + offset_spec(start)).ok()
        assert (answer.number("H"), answer.number("Q")) == (4, resolved), start
    writer.publish([b"5"])
    chunks = sorted((reader.chunk() for _ in starts), key=lambda chunk: chunk.subscription)
    assert [chunk.first_offset for chunk in chunks] == [first for _, _, first in starts]


def test_a_credit_is_one_chunk_with_the_published_bytes(peer, stream):
    writer, reader = publisher(peer, stream), peer(3)
    entries = [sized(b"not AMQP"), sub_entry([message(b"a"), message(b"b")], compressed=True)]
    writer.send_entries(enumerate(entries))
    writer.outcomes(2)
    writer.publish([b"last"])
    reader.exchange_versions()
    assert reader.subscribe(stream, credit=0) == Code.OK
    assert has_no_chunk(reader, stream)
    reader.credit()
    chunk = reader.chunk()
    assert (chunk.data, chunk.offsets) == (b"".join(entries), range(3))
    assert has_no_chunk(reader, stream)
    reader.credit()
    chunk = reader.chunk()
    assert (chunk.bodies, chunk.committed_chunk_id) == ([b"last"], 3)


def test_duplicates_are_cut_from_a_chunk(peer, stream):
    writer, reader = publisher(peer, stream, "orders"), peer(2)
    writer.publish([b"1", b"2"])
    writer.publish([b"2", b"3", b"4"], first_id=2)
    assert reader.subscribe(stream) == Code.OK
    assert reader.receive(4) == list(enumerate([b"1", b"2", b"3", b"4"]))


def test_messages_of_another_protocol_and_large_bodies(peer, stream, channel):
    bodies = [b"a", b"b", os.urandom(3 << 20), b"c"]
    for body in bodies:
        channel.basic_publish("", stream, body)
    nearly_a_frame = os.urandom((1 << 20) - 100)
    publisher(peer, stream).publish([nearly_a_frame])
    reader = peer(2)
    assert reader.subscribe(stream, credit=1) == Code.OK
    assert reader.receive(5) == list(enumerate([*bodies, nearly_a_frame]))


def test_a_large_body_is_completed_after_retention_and_an_unsubscribe(peer, name, channel, api):
    reader, body = peer(2), os.urandom(15 << 20)
    assert reader.create(name, {"max-length-bytes": 1000}) == Code.OK
    channel.basic_publish("", name, body)
    assert reader.subscribe(name, credit=1) == Code.OK
    reader.input.peek(1)
    peer(2).query_offset(name, "none")  # follows the hold
    for small in (b"a", b"b"):
        channel.basic_publish("", name, small)
    assert peer(2).stats(name)["first_chunk_id"] > 0
    assert all(row["send_pend"] < 4 << 20 for row in api.get("connections"))
    assert reader.unsubscribe() == Code.OK
    assert reader.chunk().bodies == [body]


@pytest.mark.parametrize(("unfiltered", "expected"), [("false", [0, 1, 4]),
                                                      ("true", [0, 1, 3, 4, 6])])
def test_a_filter_selects_chunks(peer, stream, channel, unfiltered, expected):
    writer, reader = publisher(peer, stream), peer(2)
    writer.publish([b"", b""], filters=["eu", "us"])
    writer.publish([b""], filters=["us"])
    writer.publish([b""])
    for value in ("asia", "us", None):
        headers = {"x-stream-filter-value": value} if value else None
        channel.basic_publish("", stream, b"", pika.BasicProperties(headers=headers))
    writer.publish([b"end"], filters=["eu"])
    properties = {"filter.0": "eu", "filter.1": "asia", "match-unfiltered": unfiltered}
    assert reader.subscribe(stream, properties=properties) == Code.OK
    assert [offset for offset, _ in reader.receive(len(expected) + 1)] == [*expected, 7]


def test_wrong_requests_get_their_codes(peer, stream):
    reader = peer()
    assert reader.subscribe(stream + "-none") == Code.NO_STREAM
    assert reader.subscribe(stream, "none") == Code.PRECONDITION_FAILED
    assert reader.subscribe(stream, properties={"single-active-consumer": "true"}) == (
        Code.PRECONDITION_FAILED)
    assert reader.subscribe(stream) == Code.OK
    assert reader.subscribe(stream) == Code.SUBSCRIPTION_EXISTS
    assert reader.unsubscribe() == Code.OK
    assert reader.unsubscribe() == Code.NO_SUBSCRIPTION
    reader.credit()
    assert reader.credit_error() == (Code.NO_SUBSCRIPTION, 0)


def test_an_unsubscribe_right_behind_its_subscribe_answers_both(peer, stream):
    reader = peer()
    reader.send(Key.SUBSCRIBE, struct.pack(">IB", 99, 0) + string(stream) + offset_spec("next")
                + struct.pack(">H", 1))
    assert reader.unsubscribe() == Code.OK
    assert reader.has_skipped(Key.SUBSCRIBE | 0x8000)


def test_a_reader_that_stops_is_bounded_and_its_subscriptions_take_turns(peer, stream, api):
    writer, reader = publisher(peer, stream), peer(2)
    for _ in range(16):
        writer.publish([bytes(250_000)])
    for number in range(16):
        assert reader.subscribe(stream, credit=0, subscription=number) == Code.OK
    for number in range(16):
        reader.credit(100, number)

    def consumed():
        return sum(row["consumed"] for row in api.get("stream/consumers")
                   if row["queue"]["name"] == stream)

    assert wait_until(consumed) < 128
    order = [reader.chunk().subscription for _ in range(256)]
    assert set(order[:128]) == set(range(16))
    assert api.get(f"queues/%2F/{stream}")["consumers"] == 16


def test_a_pause_holds_back_chunks_that_were_already_read(peer, stream, api):
    writer, reader = publisher(peer, stream), peer(2)
    writer.publish([b"0"])
    writer.publish([b"1"])
    assert reader.subscribe(stream, credit=1) == Code.OK
    reader.chunk()
    api.do("PUT", f"queues/%2F/{stream}/pause", {})
    reader.credit()
    assert has_no_chunk(reader, stream)
    api.do("DELETE", f"queues/%2F/{stream}/pause")
    assert reader.chunk().bodies == [b"1"]


@pytest.mark.parametrize("credit", [0, 1])
def test_a_deletion_ends_the_subscription(peer, stream, credit):
    reader = peer(2)
    assert reader.subscribe(stream, credit=credit) == Code.OK
    assert peer(1).delete(stream) == Code.OK
    assert reader.metadata_update() == (Code.NOT_AVAILABLE, stream)
    assert reader.unsubscribe() == Code.NO_SUBSCRIPTION


def test_a_revoked_permission_ends_the_subscription(peer, stream, api):
    api.do("PUT", f"users/{stream}", {"password": "secret", "tags": ""})
    permissions = f"permissions/%2F/{stream}"
    api.do("PUT", permissions, {"configure": "", "write": "", "read": ".*"})
    reader = peer(2, user=stream, password="secret")
    assert reader.subscribe(stream) == Code.OK
    api.do("PUT", permissions, {"configure": "", "write": "", "read": "^other$"})
    assert reader.metadata_update() == (Code.NOT_AVAILABLE, stream)
    assert reader.subscribe(stream) == Code.ACCESS_REFUSED


def test_a_running_or_resuming_subscription_sees_every_update_of_a_key(peer, name, channel):
    channel.queue_declare(name, durable=True,
                          arguments={"x-queue-type": "stream", "x-compaction-key": "key"})

    def update(*bodies):
        for body in bodies:
            channel.basic_publish("", name, body, pika.BasicProperties(headers={"key": "k"}))

    update(b"0", b"1")
    running, resuming = peer(2), peer(3)
    assert running.subscribe(name, credit=0) == Code.OK
    update(b"2", b"3", b"4")
    running.credit()
    assert resuming.subscribe(name, 3) == Code.OK
    bodies = []
    while b"4" not in bodies:
        bodies += [body for _, body in running.receive(1)]
    assert bodies[-3:] == [b"2", b"3", b"4"]  # a replica that is behind still has an older one
    assert resuming.receive(2) == [(3, b"3"), (4, b"4")]
