"""The flows that end in a queue: of AMQP 0-9-1, AMQP 1.0, STOMP, HTTP, a shovel and a link.

Each publisher sends to amq.topic, with the name of its flow as the key. The consumers read the
queue of that name.
"""

import base64
import contextlib
import functools
import queue
import random
from collections.abc import Iterator
from typing import Any

import pika
import proton
import proton.utils
import stomp
from soak_cluster import Endpoint
from soak_ledger import Ledger
from soak_load import CLIENT_TIMEOUT_S, RETENTION_BYTES, Load, Steps

PREFETCH = 20
# The name, binding key and arguments of each queue.
QUEUES: list[tuple[str, str | None, dict[str, object]]] = [
    ("quorum", "quorum", {"x-queue-type": "quorum"}),
    ("bounded", "quorum", {"x-max-length": 200}),
    ("priorities", "priorities", {"x-max-priority": 4}),
    ("expiring", "dead-letters", {"x-message-ttl": 2000, "x-dead-letter-exchange": "",
                                  "x-dead-letter-routing-key": "dead-letters"}),
    ("shovel-source", "shovel", {}),
    *((name, None, {}) for name in ("dead-letters", "shovel", "federation")),
    *((name, name, {}) for name in ("transactions", "amqp10", "stomp", "http"))]
STREAM = "amqp-stream"


def connect(node: Endpoint, vhost: str = "/") -> pika.BlockingConnection:
    return pika.BlockingConnection(pika.ConnectionParameters(
        *node.address("amqps"), vhost, ssl_options=pika.SSLOptions(node.tls, "localhost")))


def publish_amqp091(node: Endpoint, ledger: Ledger, vhost: str = "/") -> Steps:
    with connect(node, vhost) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        while True:
            with ledger.sending() as body:
                channel.basic_publish("amq.topic", ledger.name, body, pika.BasicProperties(
                    delivery_mode=2, priority=random.randrange(5),
                    headers={"x-delay": 1000} if random.random() < 0.1 else None))
            yield True


def publish_transactions(node: Endpoint, ledger: Ledger) -> Steps:
    with connect(node) as connection:
        channel = connection.channel()
        channel.tx_select()
        while True:
            channel.basic_publish("amq.topic", ledger.name, b"rolled back")
            channel.tx_rollback()
            with ledger.sending() as body:
                channel.basic_publish("amq.topic", ledger.name, body)
                channel.basic_publish("", "bounded", b"usually in another group")
                channel.tx_commit()
            yield True


def consume_amqp091(node: Endpoint, ledger: Ledger) -> Steps:
    def on_message(channel: Any, method: Any, properties: Any, body: bytes) -> None:
        if ledger.name != STREAM and random.random() < 0.05:
            channel.basic_nack(method.delivery_tag)
            return
        ledger.receive(body, (properties.headers or {}).get("x-stream-offset"))
        channel.basic_ack(method.delivery_tag)
        received.append(body)

    received: list[bytes] = []
    resuming = {"x-stream-offset": "first", "x-stream-automatic-offset-tracking": True}
    with connect(node) as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=PREFETCH)
        channel.basic_consume(ledger.name, on_message, consumer_tag="reader",
                              arguments=resuming if ledger.name == STREAM else None)
        while channel.is_open and channel.consumer_tags:
            connection.process_data_events(1)
            yield bool(received)
            received.clear()


def connect_amqp10(node: Endpoint) -> contextlib.closing[Any]:
    return contextlib.closing(proton.utils.BlockingConnection(
        f"amqp://{node.host}:{node.port}", allowed_mechs="ANONYMOUS", timeout=CLIENT_TIMEOUT_S))


def publish_amqp10(node: Endpoint, ledger: Ledger) -> Steps:
    with connect_amqp10(node) as connection:
        sender = connection.create_sender(f"/exchanges/amq.topic/{ledger.name}")
        while True:
            with ledger.sending() as body:
                sent = sender.send(proton.Message(body=body, inferred=True, durable=True))
                assert sent.remote_state == proton.Delivery.ACCEPTED, sent.remote_state
            yield True


def consume_amqp10(node: Endpoint, ledger: Ledger) -> Steps:
    with connect_amqp10(node) as connection:
        receiver = connection.create_receiver(f"/queues/{ledger.name}", credit=PREFETCH)
        while True:
            try:
                message = receiver.receive(1)
            except proton.Timeout:
                yield False
                continue
            ledger.receive(bytes(message.body))
            receiver.accept()
            yield True


class StompFrames(stomp.ConnectionListener):
    def __init__(self) -> None:
        self.frames: queue.Queue = queue.Queue()
        self.on_connected = self.on_receipt = self.on_message = self.on_error = self.frames.put

    def on_disconnected(self) -> None:
        self.frames.put(None)

    def expect(self, command: str, timeout: float = CLIENT_TIMEOUT_S) -> Any:
        frame = self.frames.get(timeout=timeout)
        assert frame, "the connection was closed"
        assert frame.cmd == command, str(frame)
        return frame


@contextlib.contextmanager
def connect_stomp(node: Endpoint) -> Iterator[tuple[Any, StompFrames]]:
    connection = stomp.Connection12([node.address("stomp")], vhost="/", auto_decode=False,
                                    try_loopback_connect=False, reconnect_attempts_max=1)
    connection.set_listener("frames", frames := StompFrames())
    try:
        connection.connect("guest", "guest")
        frames.expect("CONNECTED")
        yield connection, frames
    finally:
        connection.transport.disconnect_socket()


def publish_stomp(node: Endpoint, ledger: Ledger) -> Steps:
    with connect_stomp(node) as (connection, frames):
        while True:
            with ledger.sending() as body:
                connection.send(f"/topic/{ledger.name}", body, persistent="true", receipt="sent")
                frames.expect("RECEIPT")
            yield True


def consume_stomp(node: Endpoint, ledger: Ledger) -> Steps:
    with connect_stomp(node) as (connection, frames):
        connection.subscribe(f"/amq/queue/{ledger.name}", "1", "client-individual",
                             {"prefetch-count": PREFETCH})
        while True:
            try:
                frame = frames.expect("MESSAGE", 1)
            except queue.Empty:
                yield False
                continue
            ledger.receive(frame.body)
            connection.ack(frame.headers["ack"])
            yield True


def publish_http(node: Endpoint, ledger: Ledger) -> Steps:
    with ledger.sending() as body:
        answer = node.api.ask("POST", "exchanges/%2F/amq.topic/publish", {
            "routing_key": ledger.name, "properties": {}, "payload_encoding": "base64",
            "payload": base64.b64encode(body).decode()}, CLIENT_TIMEOUT_S)
        assert answer.status == 200, answer
    yield True


def declare(load: Load) -> None:
    with (contextlib.closing(load.nodes[0].site()) as site,
          contextlib.closing(load.nodes[0].site("upstream").create()) as upstream):
        stream = {"x-queue-type": "stream", "x-max-length-bytes": RETENTION_BYTES}
        for name, key, arguments in (*QUEUES, (STREAM, STREAM, stream)):
            site.channel.queue_declare(name, durable=True, arguments=arguments)
            if key:
                site.channel.queue_bind(name, "amq.topic", key)
        site.set_shovel("soak", src_queue="shovel-source", dest_queue="shovel", reconnect_delay=1,
                        dest_uri=[node.site().uri for node in load.nodes])
        site.bound_queue("federation", "federated", "federation")
        site.set_upstream("soak", [node.site(upstream.vhost).uri for node in load.nodes],
                          exchange="amq.topic")
        site.set_policy("federated", "^federated$", "exchanges")
        upstream.wait_for_binding("amq.topic", "federation")
        site.wait_for_links()


def start(load: Load) -> None:
    declare(load)
    for name in ("quorum", "priorities", "dead-letters", "shovel"):
        load.add_flow(name, publish_amqp091, consume_amqp091)
    load.add_flow(STREAM, publish_amqp091, consume_amqp091, is_shared=False)
    load.add_flow("federation", functools.partial(publish_amqp091, vhost="upstream"),
                  consume_amqp091)
    load.add_flow("transactions", publish_transactions, consume_amqp091)
    load.add_flow("amqp10", publish_amqp10, consume_amqp10)
    load.add_flow("stomp", publish_stomp, consume_stomp)
    # HTTP has no acknowledgements, so a consumer could lose a message with its response.
    load.add_flow("http", publish_http, consume_amqp091)
