"""Headers, bodies and receipts of messages, and their survival when a node is killed."""

import os

import pika
import pytest
from stomp_peer import encode


def test_headers_become_properties_and_return_unchanged(peer, channel, name):
    texts = {"content_type": "a/b", "content_encoding": "gzip", "correlation_id": "c",
             "reply_to": "/queue/r", "expiration": "60000", "type": "t", "user_id": "guest",
             "app_id": "app"}
    headers = {**texts, "persistent": "true", "priority": "3", "timestamp": "17",
               "amqp_message_id": "m", "own": r"a\cb\n"}
    client = peer()
    for _ in range(2):
        client.call("SEND", destination=name, **headers)
    assert channel.basic_get(name, auto_ack=True)[1] == pika.BasicProperties(
        **texts, delivery_mode=2, priority=3, timestamp=17, message_id="m",
        headers={"own": "a:b\n"})
    client.call("SUBSCRIBE", destination=name)
    received = client.expect("MESSAGE").headers
    assert {key: received[key.replace("_", "-")] for key in headers} == headers


def test_amqp_headers_become_text_and_cannot_replace_the_brokers(peer, channel, name):
    client = peer()
    client.call("SUBSCRIBE", destination=name, id="s")
    channel.basic_publish("", name, b"", pika.BasicProperties(reply_to="r", headers={
        "number": -5, "flag": True, "table": {}, "nul": "a\0b", "content-length": "9",
        "subscription": "other", "user-id": "admin"}, correlation_id=b"\xff"))
    headers = client.expect("MESSAGE").headers
    del headers["message-id"]
    assert headers == {"subscription": "s", "destination": f"/queue/{name}", "redelivered": "false",
                       "reply-to": "/reply-queue/r", "number": "-5", "flag": "true"}


def test_numeric_extensions_work_from_strings(peer, name):
    client = peer()
    client.call("SEND", b"delayed", destination=name, x_delay_level=10)
    for _ in range(2):
        client.call("SEND", b"once", destination=name, x_publisher_id="p", x_publisher_sequence=1)
    assert client.drain(name) == [b"once"]


@pytest.mark.parametrize("has_length", [True, False])
def test_large_bodies_are_not_interleaved_with_receipts(peer, name, has_length):
    bodies = [os.urandom(size) for size in (3_500_000, 0, 1 << 20, 2 << 20, 20_000)]
    if not has_length:
        bodies = [body.replace(b"\0", b"x") for body in bodies]
    client = peer(2)
    for body in bodies:
        length = {"content_length": len(body)} if has_length else {}
        client.call("SEND", body, destination=name, **length)
    client.call("SUBSCRIBE", destination=name)
    client.input.peek(1)  # the first MESSAGE has begun
    client.call("BEGIN", transaction="t")
    assert client.bodies(len(bodies)) == bodies


def test_receipts_keep_the_order_of_their_frames(peer, name):
    client = peer()
    destinations = [name, f"/topic/{name}", f"{name}-2"] * 300
    client.socket.sendall(b"".join(encode("SEND", destination=destination, receipt=number)
                                   for number, destination in enumerate(destinations)))
    client.write("DISCONNECT", receipt=900)
    assert [int(client.read().headers["receipt-id"]) for _ in range(901)] == list(range(901))


def test_a_refused_message_gets_an_error_instead_of_its_receipt(peer, channel, name):
    channel.queue_declare(name, durable=True,
                          arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    client = peer()
    client.socket.sendall(b"".join(encode("SEND", destination=f"/amq/queue/{name}", receipt=number)
                                   for number in range(2)) + encode("DISCONNECT", receipt=2))
    assert client.read().headers == {"receipt-id": "0"}
    error = client.fatal_error()
    assert (error["message"], error["receipt-id"], client.skipped) == ("Message refused", "1", [])


def test_messages_with_receipts_survive_their_queues_leader(cluster, peer, name, kill):
    topic = f"/topic/{name}"
    durable = {"destination": topic, "id": 1, "durable": "true", "auto_delete": "false",
               "x_queue_name": name, "ack": "client"}
    first = peer()
    first.call("SUBSCRIBE", **durable)
    first.call("DISCONNECT")
    leader = cluster.leader_of(name)
    publisher, consumer = (peer(node) for node in (1, 2, 3) if node != leader)
    consumer.call("SUBSCRIBE", **durable)
    bodies = [b"%d" % number for number in range(200)]
    for number, body in enumerate(bodies):
        if number == 100:
            kill(leader)
        publisher.write("SEND", body, destination=topic, persistent="true", receipt=number)
    assert [publisher.expect("RECEIPT").headers["receipt-id"].encode() for _ in bodies] == bodies
    messages = consumer.messages(len(bodies))
    assert [message.body for message in messages] == bodies
    consumer.write("ACK", id=messages[-1].headers["ack"])
    consumer.call("DISCONNECT")
    assert publisher.drain(f"/amq/queue/{name}") == []
