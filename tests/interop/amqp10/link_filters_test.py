"""The filters of AMQP 1.0 links, on queues and on streams."""

import time
from collections.abc import Callable
from typing import Any

import pytest
from amqp10_peer import Link, Peer, composite
from pika import BasicProperties
from pika.adapters.blocking_connection import BlockingChannel
from proton import Described, Message, symbol, timestamp, ulong
from proton.reactor import Selector
from proton.utils import BlockingConnection
from warren_cluster import Cluster, wait_until

Peers = Callable[..., Peer]
SQL, SELECTOR = "amqp:sql-filter", "apache.org:selector-filter:string"
PROPERTIES, APPLICATION = "amqp:properties-filter", "amqp:application-properties-filter"
OFFSET, VALUES = "rabbitmq:stream-offset-spec", "rabbitmq:stream-filter"
UNFILTERED = "rabbitmq:stream-match-unfiltered"


def attach(peer: Peer, queue: str, filters: dict[Any, Any], **fields: Any) -> Link:
    """`filters` maps descriptors to values."""
    named = {symbol(key): Described(ulong(key) if isinstance(key, int) else symbol(key), value)
             for key, value in filters.items()}
    source = composite("source", address=f"/queues/{queue}", filter=named)
    return peer.receiver(source=source, **fields)


def selected(peer: Peer, queue: str, filters: dict[Any, Any]) -> list[str]:
    """Returns the ids of the matching messages, and leaves the messages in the queue."""
    link = attach(peer, queue, filters)
    ids = [transfer.message.id for transfer in link.drain(10)]
    link.detach()
    return ids


def publish(peer: Peer, queue: str, *messages: Message) -> None:
    link = peer.sender(f"/queues/{queue}")
    for message in messages:
        assert link.publish(message).kind == "accepted"


@pytest.mark.parametrize("kind", ["quorum", "stream"])
def test_filters_select_messages_of_both_protocols(
        peer: Peers, channel: BlockingChannel, declare: Callable[..., str], kind: str) -> None:
    queue = declare({"x-queue-type": kind})
    publish(peer(), queue,
            Message("", id="old", subject="order.new", properties={"n": 1}, creation_time=1,
                    priority=7),
            Message("", id="new", subject="order.paid", properties={"n": 2}, group_id="shop",
                    creation_time=time.time()),
            Message(bytes(3 << 20), id="large", subject="scan", inferred=True))
    channel.basic_publish("", queue, b"", BasicProperties(
        message_id="basic", app_id="shop", headers={"n": 2}))
    cases: list[tuple[dict[Any, Any], list[str]]] = [
        ({SQL: 'p.subject LIKE "order.%"'}, ["old", "new"]),
        ({0x120: "UTC() - p.creation_time BETWEEN -60000 AND 60000"}, ["new"]),
        ({SELECTOR: "JMSType = 'scan' OR JMSPriority > 4"}, ["old", "large"]),
        ({0x468C00000004: "n = 3"}, []),
        ({PROPERTIES: {symbol("group-id"): "&p:sh"}}, ["new", "basic"]),
        ({APPLICATION: {"n": 2.0}, SELECTOR: ""}, ["new", "basic"]),
        ({0x173: {symbol("subject"): "&p:order"}, 0x174: {"n": 2}}, ["new"]),
    ]
    for number, (filters, expected) in enumerate(cases):
        assert selected(peer(1 + number % 3), queue, {OFFSET: "first", **filters}) == expected


def test_a_selector_leaves_other_messages_in_the_queue(
        connect10: Callable[..., BlockingConnection], channel: BlockingChannel, queue: str) -> None:
    receiver = connect10().create_receiver(f"/queues/{queue}", options=Selector("n > 1"))
    for n in (1, 2):
        channel.basic_publish("", queue, b"", BasicProperties(headers={"n": n}))
    assert receiver.receive().properties == {"n": 2}
    assert channel.basic_get(queue)[1].headers["n"] == 1


def test_stream_offsets_and_filter_values(peer: Peers, declare: Callable[..., str]) -> None:
    stream, client = declare({"x-queue-type": "stream"}), peer()
    key = symbol("x-stream-filter-value")
    publish(client, stream, *(Message("", id=one, annotations={key: one}) for one in "ab"),
            Message("", id="c"))
    cases: list[tuple[dict[Any, Any], str]] = [
        ({}, ""), ({OFFSET: "next"}, ""), ({OFFSET: ulong(1)}, "bc"), ({OFFSET: "1h"}, "abc"),
        ({OFFSET: timestamp((time.time() - 60) * 1000)}, "abc"),
        ({OFFSET: 0, VALUES: "b"}, "b"), ({OFFSET: 0, VALUES: ["a", "b"]}, "ab"),
        ({OFFSET: 0, VALUES: ["a"], UNFILTERED: True}, "ac"),
    ]
    for filters, expected in cases:
        assert selected(client, stream, filters) == list(expected), filters
    undescribed = composite("source", address=f"/queues/{stream}", filter={symbol(OFFSET): 2})
    assert client.receiver(source=undescribed, credit=1).receive().message.id == "c"


def test_an_empty_filter_value_is_unfiltered(peer: Peers, declare: Callable[..., str]) -> None:
    stream, client = declare({"x-queue-type": "stream"}), peer()
    publish(client, stream, Message("", id="e", annotations={symbol("x-stream-filter-value"): ""}))
    assert selected(client, stream, {OFFSET: 0, VALUES: "a"}) == []
    assert selected(client, stream, {OFFSET: 0, VALUES: "a", UNFILTERED: True}) == ["e"]


def test_no_stream_offset_is_stored_for_a_link(peer: Peers, declare: Callable[..., str]) -> None:
    stream, client = declare({"x-queue-type": "stream"}), peer()
    link = attach(client, stream, {}, name="reader", credit=1)
    publish(client, stream, Message("a"), Message("b"))
    client.settle(link.receive())
    link.detach()
    assert attach(client, stream, {}, name="reader").drain(5) == []


def test_the_reply_lists_only_the_filters_in_force(peer: Peers, queue: str) -> None:
    link = attach(peer(), queue, {SQL: "n = 1", OFFSET: "first", "example:unknown": 1})
    assert link.attached.source.filter == {SQL: Described(symbol(SQL), "n = 1")}


def test_an_invalid_filter_refuses_the_link(peer: Peers, declare: Callable[..., str]) -> None:
    stream, client = declare({"x-queue-type": "stream"}), peer()
    for descriptor, value, part in [
            (SQL, "n =", "at the end"), (SELECTOR, 1, "must be a string"),
            (APPLICATION, {"n": [1]}, "cannot be compared"), (APPLICATION, {1: 1}, "field's name"),
            (OFFSET, 1.5, "an offset"), (VALUES, [1], "list of strings"),
            (UNFILTERED, "yes", "a boolean")]:
        link = attach(client, stream, {descriptor: value})
        error = link.detach().error
        assert link.attached.source is None
        assert error.condition == "amqp:invalid-field" and part in error.description


def test_filters_apply_after_the_leader_is_killed(cluster: Cluster, peer: Peers,
                                                  declare: Callable[..., str],
                                                  kill: Callable[[int], None]) -> None:
    queue, stream = (declare({"x-queue-type": kind, "x-warren-group": 1})
                     for kind in ("quorum", "stream"))
    leader = wait_until(lambda: cluster.leader_of(queue))
    client = peer(leader % 3 + 1)
    filters = {OFFSET: "first", SQL: "p.subject = 'wanted'"}
    links = {name: attach(client, name, filters, credit=10) for name in (queue, stream)}
    for phase in ("before", "after"):
        if phase == "after":
            kill(leader)
        for name, link in links.items():
            publish(client, name, *(Message("", id=f"{subject} {phase}", subject=subject)
                                    for subject in ("other", "wanted")))
            assert link.receive().message.id == f"wanted {phase}"
    assert [link.drain(10) for link in links.values()] == [[], []]
    assert selected(client, queue, {}) == ["other before", "other after"]
