"""A flow for each client library with its default settings. It gets only an address and a login.

Each flow is named after its library, and checks only what those defaults promise. All messages must
arrive unchanged, and every client must work again after a fault.

- aio-pika, proton, rstream and librdkafka wait for confirms, so confirmed messages must arrive.
- pika, kombu and stomp.py do not, so their messages may be lost.
- Paho uses QoS 0, so a message may be lost, but must not arrive twice.

aio-pika, Paho and librdkafka reconnect by themselves. A client that reports an error is started
again, as an application would be.
"""

import asyncio
import contextlib
import time
from collections.abc import Callable, Coroutine, Iterator
from typing import Any

import aio_pika
import kombu
import pika
import proton
import proton.utils
import rstream
import soak_kafka
import soak_streams
import stomp
from confluent_kafka import Consumer, Producer
from kafka_client import KafkaClient
from paho.mqtt import client as paho
from paho.mqtt.enums import CallbackAPIVersion
from soak_cluster import Endpoint
from soak_ledger import Ledger
from soak_load import Load, Steps

QUEUES = ("aio-pika", "pika", "kombu", "proton", "stomp.py")


def url_of(node: Endpoint) -> str:
    return f"amqp://guest:guest@{node.host}:{node.port}/"


def arrivals(ledger: Ledger, wait: Callable[[], object]) -> Steps:
    while True:
        before = len(ledger.received)
        wait()
        yield len(ledger.received) > before


@contextlib.contextmanager
def aio_pika_channel(node: Endpoint) -> Iterator[tuple[Callable, Any]]:
    async def open_channel() -> Any:
        return await connection.channel()

    with asyncio.Runner() as runner:
        connection = runner.run(aio_pika.connect_robust(url_of(node)))
        try:
            yield runner.run, runner.run(open_channel())
        finally:
            runner.run(connection.close())


def publish_aio_pika(node: Endpoint, ledger: Ledger) -> Steps:
    with aio_pika_channel(node) as (run, channel):
        while True:
            with ledger.sending() as body:
                run(channel.default_exchange.publish(aio_pika.Message(body), ledger.name))
            yield True


def consume_aio_pika(node: Endpoint, ledger: Ledger) -> Steps:
    async def on_message(message: Any) -> None:
        async with message.process():
            ledger.receive(message.body)

    with aio_pika_channel(node) as (run, channel):
        run(run(channel.declare_queue(ledger.name, durable=True)).consume(on_message))
        yield from arrivals(ledger, lambda: run(asyncio.sleep(1)))


def publish_pika(node: Endpoint, ledger: Ledger) -> Steps:
    with pika.BlockingConnection(pika.URLParameters(url_of(node))) as connection:
        channel = connection.channel()
        while True:
            channel.basic_publish("", ledger.name, ledger.new_body())
            yield True


def consume_pika(node: Endpoint, ledger: Ledger) -> Steps:
    with pika.BlockingConnection(pika.URLParameters(url_of(node))) as connection:
        channel = connection.channel()
        for method, _, body in channel.consume(ledger.name, inactivity_timeout=1):
            if method:
                ledger.receive(body)
                channel.basic_ack(method.delivery_tag)
            yield method is not None


@contextlib.contextmanager
def kombu_queue(node: Endpoint, name: str) -> Iterator[Any]:
    """Unless the transport is named, it takes the tests' folder librabbitmq for that library."""
    with (kombu.Connection(f"py{url_of(node)}") as connection,
          connection.SimpleQueue(name) as queue):
        yield queue


def publish_kombu(node: Endpoint, ledger: Ledger) -> Steps:
    with kombu_queue(node, ledger.name) as queue:
        while True:
            queue.put(ledger.new_body())
            yield True


def consume_kombu(node: Endpoint, ledger: Ledger) -> Steps:
    def take() -> None:
        with contextlib.suppress(queue.Empty):
            message = queue.get(timeout=1)
            ledger.receive(message.body)
            message.ack()

    with kombu_queue(node, ledger.name) as queue:
        yield from arrivals(ledger, take)


def publish_proton(node: Endpoint, ledger: Ledger) -> Steps:
    with contextlib.closing(proton.utils.BlockingConnection(url_of(node))) as connection:
        sender = connection.create_sender(f"/queues/{ledger.name}")
        while True:
            with ledger.sending() as body:
                sender.send(proton.Message(body=body))
            yield True


def consume_proton(node: Endpoint, ledger: Ledger) -> Steps:
    def take() -> None:
        with contextlib.suppress(proton.Timeout):
            message = receiver.receive(1)  # It owns the memory of its body.
            ledger.receive(bytes(message.body))
            receiver.accept()

    with contextlib.closing(proton.utils.BlockingConnection(url_of(node))) as connection:
        receiver = connection.create_receiver(f"/queues/{ledger.name}")
        yield from arrivals(ledger, take)


@contextlib.contextmanager
def stomp_connection(node: Endpoint) -> Iterator[Any]:
    connection = stomp.Connection([node.address("stomp")])
    try:
        connection.connect("guest", "guest", wait=True)
        yield connection
    finally:
        connection.disconnect()


def publish_stomp(node: Endpoint, ledger: Ledger) -> Steps:
    """The library decodes bodies as text."""
    with stomp_connection(node) as connection:
        while True:
            connection.send(f"/queue/{ledger.name}", ledger.new_body().hex())
            yield True


def consume_stomp(node: Endpoint, ledger: Ledger) -> Steps:
    class Listener(stomp.ConnectionListener):
        def on_message(self, frame: Any) -> None:
            ledger.receive(bytes.fromhex(frame.body))

    def wait() -> None:
        time.sleep(1)
        assert connection.is_connected(), "the connection was closed"

    with stomp_connection(node) as connection:
        connection.set_listener("messages", Listener())
        connection.subscribe(f"/queue/{ledger.name}", "1")
        yield from arrivals(ledger, wait)


@contextlib.contextmanager
def running(client: paho.Client, node: Endpoint) -> Iterator[paho.Client]:
    client.connect(*node.address("mqtt"))
    client.loop_start()
    try:
        yield client
    finally:
        client.disconnect()
        client.loop_stop()


def publish_paho(node: Endpoint, ledger: Ledger) -> Steps:
    with running(paho.Client(CallbackAPIVersion.VERSION2), node) as client:
        while True:
            yield client.publish(ledger.name, ledger.new_body()).rc == paho.MQTT_ERR_SUCCESS


def consume_paho(node: Endpoint, ledger: Ledger) -> Steps:
    """Each delivery has another position, so the ledger notices a second one."""
    client = paho.Client(CallbackAPIVersion.VERSION2)
    client.on_connect = lambda *_: client.subscribe(ledger.name)
    client.on_message = lambda *got: ledger.receive(got[2].payload, time.monotonic_ns())
    with running(client, node):
        yield from arrivals(ledger, lambda: time.sleep(1))


@contextlib.contextmanager
def rstream_client(kind: Any, node: Endpoint) -> Iterator[tuple[Callable, Any]]:
    """The library's own recovery keeps using its first connection, even if that has closed."""
    def run(call: Coroutine) -> None:
        runner.run(call)
        assert not closings, closings[0]

    closings: list[object] = []
    with asyncio.Runner() as runner:
        client = kind(*node.address("stream"), username="guest", password="guest",
                      on_close_handler=closings.append)
        try:
            run(client.start())
            yield run, client
        finally:
            runner.run(client.close())


def publish_rstream(node: Endpoint, ledger: Ledger) -> Steps:
    with rstream_client(rstream.Producer, node) as (run, producer):
        while True:
            with ledger.sending() as body:
                run(producer.send_wait(ledger.name, body))
            yield True


def consume_rstream(node: Endpoint, ledger: Ledger) -> Steps:
    with rstream_client(rstream.Consumer, node) as (run, consumer):
        run(consumer.subscribe(
            ledger.name, lambda body, context: ledger.receive(bytes(body), context.offset)))
        yield from arrivals(ledger, lambda: run(asyncio.sleep(1)))


def kafka_settings(node: Endpoint) -> dict[str, Any]:
    """The library would log each lost connection."""
    return {"bootstrap.servers": node.listener("kafka"), "log_level": 2}


def publish_librdkafka(node: Endpoint, ledger: Ledger) -> Steps:
    producer = Producer(kafka_settings(node))
    while True:
        outcomes: list[object] = []
        with ledger.sending() as body:
            producer.produce(ledger.name, body,
                             on_delivery=lambda error, _, seen=outcomes: seen.append(error))
            producer.flush()
            assert outcomes == [None], outcomes
        yield True


def consume_librdkafka(node: Endpoint, ledger: Ledger) -> Steps:
    """The producers are not idempotent, so a record may be stored twice."""
    def take() -> None:
        if (record := consumer.poll(1)) is not None:
            assert not record.error(), record.error()
            ledger.receive(record.value())

    with contextlib.closing(Consumer(kafka_settings(node) | {"group.id": ledger.name})) as consumer:
        consumer.subscribe([ledger.name])
        yield from arrivals(ledger, take)


FLOWS = {"aio-pika": (publish_aio_pika, consume_aio_pika), "pika": (publish_pika, consume_pika),
         "kombu": (publish_kombu, consume_kombu), "proton": (publish_proton, consume_proton),
         "stomp.py": (publish_stomp, consume_stomp), "paho": (publish_paho, consume_paho),
         "rstream": (publish_rstream, consume_rstream),
         "librdkafka": (publish_librdkafka, consume_librdkafka)}


def start(load: Load) -> None:
    node = load.nodes[0]
    with contextlib.closing(node.site()) as site:
        for name in QUEUES:
            site.channel.queue_declare(name, durable=True)
    soak_streams.create_stream(node, "rstream")
    soak_kafka.create_flow_topic(node, "librdkafka")
    with KafkaClient(node.address("kafka")) as client:
        for partition in range(soak_kafka.PARTITIONS):  # A new group would begin at the end.
            client.commit("librdkafka", "librdkafka", partition, 0)
    for name, clients in FLOWS.items():
        load.add_flow(name, *clients, is_shared=False)
