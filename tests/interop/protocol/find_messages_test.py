"""Messages found by their key over the HTTP API, whoever has them, and nothing is taken."""

import json
import urllib.error
import uuid

import pika
import pytest

import timing
from management import NO_LEASE
from warren_cluster import wait_until


@pytest.fixture
def declare(channel):
    def make(**arguments):
        name = f"found-{uuid.uuid4().hex[:8]}"
        given = {f"x-{key.replace('_', '-')}": value for key, value in arguments.items()}
        channel.queue_declare(name, durable=True, arguments=given)
        return name
    return make


def lacks_lease(found):
    return getattr(found, "code", 0) == 503 and NO_LEASE in found.read().decode()


def page(cluster, queue, query="", node=2):
    def attempt():
        try:
            return cluster.http(node, f"/api/queues/%2F/{queue}/messages{query}")
        except urllib.error.HTTPError as refusal:
            return refusal

    found = timing.repeat_after_stall(attempt, lacks_lease)
    if isinstance(found, Exception):
        raise found
    return found


def payloads(found):
    return [row["payload"] for row in found["messages"]]


def all_pages(cluster, queue, query):
    """Every answer until there is no next."""
    pages = [page(cluster, queue, query)]
    while pages[-1]["next"] is not None:
        pages.append(page(cluster, queue, f"{query}&from={pages[-1]['next']}"))
    return pages


def test_a_message_is_found_whoever_has_it(cluster, channel, declare):
    queue = declare()
    for properties, body in (
            (pika.BasicProperties(message_id="order 7", delivery_mode=2), "id"),
            (pika.BasicProperties(correlation_id="order 7"), "correlation"),
            (pika.BasicProperties(headers={"x-message-key": ["a", "order 7"]}), "key"),
            (pika.BasicProperties(headers={"x-message-key": "order 7"}), "words"),
            (pika.BasicProperties(headers={"x-delay": 600_000}, message_id="order 7"), "delayed"),
            (None, "none")):
        channel.basic_publish("", queue, body, properties)
    held, _, _ = channel.basic_get(queue)
    for node in (1, 2, 3):
        found = page(cluster, queue, "?key=order%207", node)
        assert payloads(found) == ["id", "correlation", "key"] and found["next"] is None
        assert [row["state"] for row in found["messages"]] == ["unacknowledged", "ready", "ready"]
    row = found["messages"][0]
    assert row["properties"] == {"message_id": "order 7", "delivery_mode": 2}
    assert (row["exchange"], row["routing_key"], row["payload_bytes"]) == ("", queue, 2)
    assert row["payload_encoding"] == "string" and not row["redelivered"]
    assert payloads(page(cluster, queue, "?key=7")) == ["words"]
    assert payloads(page(cluster, queue)) == ["id", "correlation", "key", "words", "none"]
    text = cluster.ctl(3, "find_messages", queue, "order 7")
    assert [line.split("\t")[0] for line in text.splitlines()[2:]] == [
        "unacknowledged", "ready", "ready"]
    channel.basic_nack(held.delivery_tag)
    assert channel.queue_declare(queue, passive=True).method.message_count == 5, "none was taken"


def test_a_rare_key_is_found_from_page_to_page(cluster, channel, declare):
    queue = declare(max_priority=3)
    for number in range(300):
        properties = pika.BasicProperties(message_id="rare" if number % 100 == 99 else str(number),
                                          priority=number % 2)
        channel.basic_publish("", queue, str(number), properties)
    assert payloads(page(cluster, queue, "?key=rare")) == ["99", "199", "299"]
    pages = all_pages(cluster, queue, "?key=rare&count=1")
    assert [body for one in pages for body in payloads(one)] == ["99", "199", "299"]
    bodies = [body for one in all_pages(cluster, queue, "?count=70") for body in payloads(one)]
    assert bodies == [str(n) for n in (*range(1, 300, 2), *range(0, 300, 2))], "as they are served"


def test_what_went_meanwhile_is_passed_over(cluster, channel, declare):
    queue = declare()
    for number in range(6):
        channel.basic_publish("", queue, str(number))
    first = page(cluster, queue, "?count=2")
    for _ in range(4):
        channel.basic_get(queue, auto_ack=True)
    wait_until(lambda: payloads(page(cluster, queue)) == ["4", "5"], what="the others to be gone")
    assert payloads(first) == ["0", "1"]
    assert payloads(page(cluster, queue, f"?from={first['next']}")) == ["4", "5"]


def test_a_stream_is_searched_by_offset(cluster, channel, declare):
    stream = declare(queue_type="stream")
    for number in range(50):
        channel.basic_publish("", stream, str(number),
                              pika.BasicProperties(correlation_id=f"k{number % 10}"))
    rows = page(cluster, stream, "?key=k3&from=10")["messages"]
    assert [(row["offset"], row["payload"]) for row in rows] == [
        (n, str(n)) for n in (13, 23, 33, 43)]


def test_a_large_message_is_shown_as_far_as_asked(cluster, channel, declare):
    queue = declare()
    body = "0123456789" * 500_000
    channel.basic_publish("", queue, body, pika.BasicProperties(message_id="large"))
    [row] = page(cluster, queue, "?key=large&truncate=25")["messages"]
    assert (row["payload"], row["payload_bytes"]) == (body[:25], len(body))


def test_the_next_leader_is_asked(cluster, connect):
    queue = f"found-{uuid.uuid4().hex[:8]}"
    channel = cluster.connect(2).channel()  # dies with its node
    channel.confirm_delivery()
    channel.queue_declare(queue, durable=True)
    channel.basic_publish("", queue, "a", pika.BasicProperties(message_id="7", delivery_mode=2))
    leader = cluster.number_of(cluster.http(1, f"/api/queues/%2F/{queue}")["node"])
    cluster.kill(leader)
    try:
        assert payloads(page(cluster, queue, "?key=7", leader % 3 + 1)) == ["a"]
    finally:
        cluster.resume(leader)
        cluster.wait_for_leaders(leader)
    connect(1).channel().queue_delete(queue)


def test_wrong_questions_are_refused(cluster, channel, declare):
    queue = declare()

    def status(name, query=""):
        with pytest.raises(urllib.error.HTTPError) as refused:
            page(cluster, name, query)
        return refused.value.code, json.load(refused.value)["reason"]

    assert status("nowhere")[0] == 404
    assert status(queue, "?count=101") == (400, "count must be a number from 1 to 100")
    channel.queue_declare("mine", exclusive=True)
    assert status("mine")[0] == 400
