"""Message interceptors, from each protocol's publisher to each protocol's consumer."""

import contextlib
import time
import uuid

import mqtt_peer
import pika
import proton
import pytest
import stomp
from management import Management
from one_node import Node
from port_blocks import module_ports
from proton.utils import BlockingConnection
from warren_cluster import wait_until

PORT, MQTT, STOMP = (module_ports() + step for step in (0, 3, 4))
NODE = "warren@127.0.0.1"
RECEIVED, SENT = "x-opt-rabbitmq-received-time", "x-opt-rabbitmq-sent-time"
LARGE = b"x" * (3 << 20)  # it is routed before its end has arrived


def settings(overwrite):
    return {"message_interceptors.incoming.set_header_timestamp.overwrite": overwrite,
            "message_interceptors.incoming.set_header_routing_node.overwrite": overwrite}


@pytest.fixture(scope="module")
def node():
    with Node(PORT, settings={
            **settings("true"), "message_interceptors.outgoing.timestamp.enabled": "true",
            "mqtt.message_interceptors.incoming.set_client_id_annotation.enabled": "true",
            "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{MQTT}",
            "stomp.enabled": "true", "stomp.listeners.tcp.default": f"127.0.0.1:{STOMP}"}) as node:
        yield node.wait()


@contextlib.contextmanager
def bound_queue(port=PORT):
    """Gives a channel, and the name of a queue that is also its key on amq.topic."""
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port)) as connection:
        channel, name = connection.channel(), uuid.uuid4().hex
        channel.confirm_delivery()
        channel.queue_declare(name, durable=True)
        channel.queue_bind(name, "amq.topic", name)
        yield channel, name


def amqp10(port=PORT):
    return contextlib.closing(BlockingConnection(f"amqp://127.0.0.1:{port}", timeout=60))


def send_amqp091(channel, key, body):
    channel.basic_publish("amq.topic", key, body, pika.BasicProperties(
        timestamp=1, message_id="m", app_id="a",
        headers={"timestamp_in_ms": 1, "x-routed-by": "forged", SENT: 1}))


def send_amqp10(_, key, body, port=PORT):
    with amqp10(port) as connection:
        connection.create_sender(f"/exchanges/amq.topic/{key}").send(proton.Message(
            body=body, inferred=True, creation_time=1, annotations={
                proton.symbol(RECEIVED): proton.timestamp(1), proton.symbol(SENT): 1,
                proton.symbol("x-routed-by"): "forged", proton.symbol("x-own"): "kept"}))


def send_mqtt(_, key, body):
    peer = mqtt_peer.Peer(("127.0.0.1", MQTT))
    with peer.socket:
        peer.connect("device")
        assert peer.publish(key, body) == 0


def send_will(_, key, body):
    peer = mqtt_peer.Peer(("127.0.0.1", MQTT))
    with peer.socket:
        peer.connect("device", will=mqtt_peer.Will(key, body, qos=1))


def send_stomp(_, key, body):
    client = stomp.Connection([("127.0.0.1", STOMP)])
    client.connect("guest", "guest", wait=True, headers={"host": "/"})
    client.send(f"/topic/{key}", body)
    client.disconnect()


def send_http(_, key, body):
    Management(PORT + 1).do("POST", "exchanges/%2F/amq.topic/publish", {
        "routing_key": key, "properties": {}, "payload": body.decode(),
        "payload_encoding": "string"})


def receive_amqp091(channel, name):
    _, properties, body = next(channel.consume(name, auto_ack=True, inactivity_timeout=60))
    channel.cancel()
    return properties, body


def receive_amqp10(name, port=PORT):
    with amqp10(port) as connection:
        receiver = connection.create_receiver(f"/queues/{name}")
        message = receiver.receive(timeout=60)
        receiver.accept()
        return message


@pytest.mark.parametrize(("send", "body"), [
    *((send, b"small") for send in (send_amqp091, send_amqp10, send_mqtt, send_will, send_stomp,
                                    send_http)),
    *((send, LARGE) for send in (send_amqp091, send_amqp10, send_mqtt))],
    ids=lambda value: value.__name__ if callable(value) else len(value))
def test_consumers_of_both_amqp_versions_get_the_values(node, send, body):
    client_id = "device" if send in (send_mqtt, send_will) else None
    with bound_queue() as (channel, name):
        start_ms = int(time.time() * 1000)
        send(channel, name, body)
        properties, received = receive_amqp091(channel, name)
        headers = properties.headers
        assert received == body
        assert start_ms <= headers["timestamp_in_ms"] <= headers[SENT] <= time.time() * 1000
        assert properties.timestamp == headers["timestamp_in_ms"] // 1000
        assert (headers["x-routed-by"], headers.get("x-opt-mqtt-client-id")) == (NODE, client_id)

        send(channel, name, body)
        message = receive_amqp10(name)
        annotations = message.annotations
        assert isinstance(annotations[RECEIVED], proton.timestamp)
        assert start_ms <= annotations[RECEIVED] <= annotations[SENT] <= time.time() * 1000
        assert annotations["x-routed-by"] == NODE
        assert annotations.get("x-opt-mqtt-client-id") == client_id
        if send is send_amqp10:
            assert (annotations["x-own"], message.creation_time) == ("kept", 1)


def test_a_stomp_subscriber_gets_the_headers(node):
    with bound_queue() as (channel, name):
        send_amqp091(channel, name, b"")
        client, listener = stomp.Connection([("127.0.0.1", STOMP)]), stomp.listener.TestListener()
        client.set_listener("", listener)
        client.connect("guest", "guest", wait=True, headers={"host": "/"})
        client.subscribe(f"/amq/queue/{name}", "1")
        wait_until(lambda: listener.message_list, what="the message")
        client.disconnect()
        headers = listener.get_latest_message()[0]
        assert headers["x-routed-by"] == NODE
        assert 1 < int(headers["timestamp_in_ms"]) <= int(headers[SENT])


def test_routing_sees_the_headers_and_a_dead_letter_keeps_them(node):
    with bound_queue() as (channel, name):
        channel.queue_declare("expiring", durable=True, arguments={
            "x-message-ttl": 1100, "x-dead-letter-exchange": "amq.topic"})
        channel.queue_bind("expiring", "amq.headers", arguments={
            "x-match": "all-with-x", "x-routed-by": NODE})
        channel.basic_publish("amq.headers", name, b"", mandatory=True)
        headers = receive_amqp091(channel, name)[0].headers
        assert headers[SENT] - headers["timestamp_in_ms"] > 1000


def test_a_message_without_room_for_the_headers_is_refused(node):
    refusal = pytest.raises(pika.exceptions.ChannelClosedByBroker, match="406.*no room")
    with bound_queue() as (channel, name), refusal:
        channel.basic_publish("", name, b"", pika.BasicProperties(headers={"h": "x" * 131000}))


def test_without_overwrite_the_publishers_values_stay():
    port = PORT + 5
    with Node(port, settings=settings("false")) as node, contextlib.ExitStack() as stack:
        node.wait()
        channel, name = stack.enter_context(bound_queue(port))
        send_amqp091(channel, name, b"")
        properties, _ = receive_amqp091(channel, name)
        assert (properties.timestamp, properties.message_id, properties.app_id) == (1, "m", "a")
        assert properties.headers == {"timestamp_in_ms": 1, "x-routed-by": "forged", SENT: 1}

        send_amqp10(channel, name, b"", port)
        annotations = receive_amqp10(name, port).annotations
        assert (annotations[RECEIVED], annotations["x-routed-by"]) == (1, "forged")

        channel.basic_publish("", name, b"")
        properties, _ = receive_amqp091(channel, name)
        assert set(properties.headers) == {"timestamp_in_ms", "x-routed-by"}
        assert properties.timestamp > 1
