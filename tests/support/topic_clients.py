"""Real clients of the four protocols that publish and subscribe through amq.topic."""

import contextlib
import dataclasses
import queue
from collections.abc import Callable

import pika
import stomp
from mqtt_cluster import MqttCluster
from paho.mqtt import client as paho
from paho.mqtt.enums import CallbackAPIVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from proton import Message as ProtonMessage
from proton.utils import BlockingConnection
from timing import HANG_S


@dataclasses.dataclass
class Message:
    """The parts that all four protocols can express."""

    key: str
    body: bytes = dataclasses.field(repr=False)
    content_type: str = "image/png"
    correlation: str = "request 7"
    colour: str = "grün: hell"
    persistent: bool = True


Receive = Callable[[], Message]


class Amqp091:
    def __init__(self, cluster: MqttCluster, node: int, stack: contextlib.ExitStack) -> None:
        self.channel = stack.enter_context(cluster.connect(node)).channel()

    def publish(self, sent: Message) -> None:
        self.channel.basic_publish("amq.topic", sent.key, sent.body, pika.BasicProperties(
            content_type=sent.content_type, correlation_id=sent.correlation,
            headers={"colour": sent.colour}, delivery_mode=2))

    def subscribe(self, key: str) -> Receive:
        self.channel.queue_declare(key, durable=True)
        self.channel.queue_bind(key, "amq.topic", key)
        deliveries = self.channel.consume(key, auto_ack=True, inactivity_timeout=HANG_S)

        def receive() -> Message:
            method, got, body = next(deliveries)
            return Message(method.routing_key, body, got.content_type, got.correlation_id,
                           got.headers["colour"], got.delivery_mode == 2)
        return receive


class Amqp10:
    def __init__(self, cluster: MqttCluster, node: int, stack: contextlib.ExitStack) -> None:
        self.connection = BlockingConnection(f"amqp://127.0.0.1:{cluster.port(node)}",
                                             allowed_mechs="ANONYMOUS", timeout=HANG_S)
        stack.callback(self.connection.close)
        self.sender = self.connection.create_sender(None)

    def publish(self, sent: Message) -> None:
        self.sender.send(ProtonMessage(
            address=f"/exchanges/amq.topic/{sent.key}", body=sent.body, inferred=True, durable=True,
            content_type=sent.content_type, correlation_id=sent.correlation,
            properties={"colour": sent.colour}))

    def subscribe(self, key: str) -> Receive:
        receiver = self.connection.create_receiver(f"/topic/{key}")

        def receive() -> Message:
            got = receiver.receive()
            receiver.accept()
            correlation = got.correlation_id
            return Message(
                got.annotations["x-routing-key"], bytes(got.body), got.content_type,
                correlation if isinstance(correlation, str) else bytes(correlation).decode(),
                got.properties["colour"], got.durable)
        return receive


class Mqtt:
    def __init__(self, cluster: MqttCluster, node: int, stack: contextlib.ExitStack) -> None:
        self.events: queue.Queue = queue.Queue()
        self.client = paho.Client(CallbackAPIVersion.VERSION2, protocol=paho.MQTTv5)
        self.client.on_connect = self.client.on_subscribe = lambda *_: self.events.put(None)
        self.client.on_message = lambda _client, _data, message: self.events.put(message)
        self.client.connect(*cluster.mqtt_address(node))
        self.client.loop_start()
        stack.callback(self.client.loop_stop)
        stack.callback(self.client.disconnect)
        self.events.get(timeout=HANG_S)

    def publish(self, sent: Message) -> None:
        properties = Properties(PacketTypes.PUBLISH)
        properties.ContentType = sent.content_type
        properties.CorrelationData = sent.correlation.encode()
        properties.UserProperty = ("colour", sent.colour)
        self.client.publish(sent.key.replace(".", "/"), sent.body, qos=1, properties=properties)

    def subscribe(self, key: str) -> Receive:
        topic = key.replace(".", "/")
        self.client.subscribe(topic, qos=1)
        self.events.get(timeout=HANG_S)

        def receive() -> Message:
            got = self.events.get(timeout=HANG_S)
            assert got.topic == topic
            return Message(key, got.payload, got.properties.ContentType,
                           got.properties.CorrelationData.decode(),
                           dict(got.properties.UserProperty)["colour"], got.qos == 1)
        return receive


class Stomp:
    def __init__(self, cluster: MqttCluster, node: int, stack: contextlib.ExitStack) -> None:
        self.frames: queue.Queue = queue.Queue()
        self.on_receipt = self.on_message = self.on_error = self.frames.put
        self.connection = stomp.Connection12([cluster.stomp_address(node)], vhost="/",
                                             auto_decode=False)
        self.connection.set_listener("test", self)
        self.connection.connect("guest", "guest", wait=True)
        stack.callback(self.connection.disconnect)

    def publish(self, sent: Message) -> None:
        self.connection.send(f"/topic/{sent.key}", sent.body, sent.content_type, {
            "correlation-id": sent.correlation, "colour": sent.colour, "persistent": "true"})

    def subscribe(self, key: str) -> Receive:
        self.connection.subscribe(f"/topic/{key}", "1", receipt="subscribed")
        assert self.frames.get(timeout=HANG_S).cmd == "RECEIPT"

        def receive() -> Message:
            got = self.frames.get(timeout=HANG_S)
            headers = got.headers
            return Message(headers["destination"].removeprefix("/topic/"), got.body,
                           headers["content-type"], headers["correlation-id"], headers["colour"],
                           headers["persistent"] == "true")
        return receive


PROTOCOLS = (Amqp091, Amqp10, Mqtt, Stomp)
