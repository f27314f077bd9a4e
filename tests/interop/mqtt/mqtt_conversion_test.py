"""A message is unchanged within MQTT, and is converted to and from AMQP as in RabbitMQ."""

import contextlib

import pika
import pytest
from proton import Message
from proton.utils import BlockingConnection

PROPERTIES = {"payload_format": 1, "content_type": "text/plain", "correlation_data": b"\xff\0",
              "user_properties": [("z", "1"), ("x-trace", "t"), ("z", "2"), ("k" * 300, "")]}


@pytest.fixture
def requests(channel, name):
    """A queue for the topics below NAME/requests."""
    channel.queue_declare(name, durable=True)
    channel.queue_bind(name, "amq.topic", f"{name}.requests.#")
    return name


@pytest.fixture
def caller(peer, name, requests):
    """An MQTT client that has sent a request, and awaits the response."""
    client = peer(node=2)
    client.subscribe(f"{name}/my responses")
    assert client.publish(f"{name}/requests", "é".encode(), message_expiry=60,
                          response_topic=f"{name}/my responses", **PROPERTIES) == 0
    return client


def test_an_amqp091_client_answers_a_request(caller, channel, requests):
    _, got, _ = next(channel.consume(requests, auto_ack=True, inactivity_timeout=60))
    assert (got.expiration, got.headers["z"]) == ("60000", "1")
    channel.basic_publish("amq.topic", got.headers["x-reply-to-topic"], b"ok", pika.BasicProperties(
        expiration="30000",
        headers={"x-correlation-id": got.headers["x-correlation-id"], "x-reply-to-topic": "a.b"}))
    response = caller.receive()
    assert (response.qos, response.properties) == (0, {
        "correlation_data": b"\xff\0", "response_topic": "a/b", "message_expiry": 30})


def test_an_amqp10_client_answers_a_request(caller, cluster, requests):
    server = BlockingConnection(f"amqp://127.0.0.1:{cluster.port(1)}", allowed_mechs="ANONYMOUS",
                                timeout=60)
    with contextlib.closing(server):
        receiver = server.create_receiver(f"/queues/{requests}")
        got = receiver.receive()
        assert (got.body, got.ttl, got.properties) == ("é", 60, {"z": "1"})
        assert got.annotations["x-trace"] == "t" and "x-correlation-id" not in got.annotations
        server.create_sender(got.reply_to).send(Message(
            body="ok", correlation_id=bytes(got.correlation_id), properties={"count": 5},
            reply_to="/exchanges/amq.topic/a.b%20c"))
    response = caller.receive()
    assert (response.payload, response.properties) == (b"ok", {
        "payload_format": 1, "correlation_data": b"\xff\0", "response_topic": "a/b c",
        "user_properties": [("count", "5")]})


@pytest.mark.parametrize("qos", [0, 1])
def test_a_large_amqp10_value_is_converted_like_a_small_one(peer, cluster, name, qos):
    client = peer()
    client.subscribe(name, qos=qos)
    text = "é" * 700_000
    publisher = BlockingConnection(f"amqp://127.0.0.1:{cluster.port(1)}",
                                   allowed_mechs="ANONYMOUS", timeout=60)
    with contextlib.closing(publisher):
        sender = publisher.create_sender(f"/exchanges/amq.topic/{name}")
        for body in (text, text.encode(), [text], "small"):
            sender.send(Message(body=body, content_type="a/b", durable=True))
    got = [client.receive() for _ in range(4)]
    as_text = {"payload_format": 1, "content_type": "a/b"}
    assert [one.properties for one in got] == [
        as_text, {"content_type": "a/b"}, {"content_type": "message/vnd.rabbitmq.amqp"}, as_text]
    assert got[0].payload == got[1].payload == text.encode() and got[3].payload == b"small"
    assert got[2].payload.startswith(b"\0\x53\x77") and got[2].payload.endswith(text.encode())


def test_a_local_shovel_keeps_the_properties_and_can_change_the_topic(peer, api, name, requests):
    client = peer()
    client.subscribe(f"{name}/moved")
    client.publish(f"{name}/requests", b"body", **PROPERTIES)
    api.do("PUT", f"parameters/shovel/%2F/{name}", {"value": {
        "src-uri": "amqp://", "src-queue": requests, "dest-uri": "amqp://",
        "dest-exchange": "amq.topic", "dest-exchange-key": f"{name}.moved"}})
    try:
        got = client.receive()
    finally:
        api.do("DELETE", f"parameters/shovel/%2F/{name}")
    assert (got.topic, got.properties) == (f"{name}/moved", PROPERTIES)


def test_a_dead_letter_has_the_new_topic_and_no_expiry(peer, channel, name):
    channel.queue_declare(name, durable=True, arguments={
        "x-message-ttl": 1, "x-dead-letter-exchange": "amq.topic",
        "x-dead-letter-routing-key": f"{name}.dead"})
    channel.queue_bind(name, "amq.topic", name)
    client = peer()
    client.subscribe(f"{name}/dead")
    client.publish(name, b"body", message_expiry=60, **PROPERTIES)
    got = client.receive()
    assert (got.topic, got.properties) == (f"{name}/dead", PROPERTIES)
