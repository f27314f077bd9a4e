"""What the committed stores and backups contain, and how their nodes are configured.

Each write has two halves. The first is in snapshots, and the second only in the logs.
"""

import contextlib
import pathlib
import socket
from collections.abc import Iterator
from typing import Any

import pika
import timing
from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic  # type: ignore[attr-defined]
from fleet import Node
from kafka_cluster import KAFKA_OFFSET
from management import Management
from mqtt_cluster import MQTT_OFFSET
from paho.mqtt import client as mqtt
from paho.mqtt.enums import CallbackAPIVersion
from warren_cluster import HTTP_OFFSET, wait_until

FOLDER = pathlib.Path(__file__).parent
LEVELS = range(1, 7)
FIRST_WITH_BACKUPS = 3
# A store names the addresses of its peers. These ports are in none of port_blocks.py's blocks.
CLUSTER_PORTS = (25601, 25602, 25603)
VHOST, USER, PASSWORD = "shop", "clerk", "the clerk's password"
HALVES = ("early", "late")
QUEUES: dict[str, dict[str, Any]] = {
    "classic": {}, "quorum": {"x-queue-type": "quorum"}, "priority": {"x-max-priority": 5},
    "rejected": {}, "source": {"x-dead-letter-exchange": "",
                               "x-dead-letter-routing-key": "rejected"},
    "large": {}, "stream": {"x-queue-type": "stream"}}
ROUTED = ("classic", "quorum", "priority", "stream")
LARGE = bytes(range(256)) * 1200


def archive_of(level: int) -> pathlib.Path:
    return FOLDER / f"level_{level}.tar.xz"


@contextlib.contextmanager
def cluster_ports() -> Iterator[None]:
    """Waits until no other test on this machine uses them."""
    with socket.socket(socket.AF_UNIX) as lock:
        def is_taken() -> bool:
            with contextlib.suppress(OSError):
                lock.bind("\0warren-test-old-stores")
                return True
            return False

        wait_until(is_taken, 600, what="the ports of the old stores")
        yield


def configure(nodes: list[Node], level: int) -> None:
    for node, port in zip(nodes, CLUSTER_PORTS, strict=False):
        node.address = f"127.0.0.1:{port}"
        node.listener = f"cluster.listener = {node.address}"
        node.common = [f"cluster_formation.classic_config.nodes.{one.number} = {one.name}:{at}"
                       for one, at in zip(nodes, CLUSTER_PORTS, strict=False)]
        if level >= 2:
            node.common.append("prometheus.tcp.port = none")
        for first, name, offset in ((3, "mqtt", MQTT_OFFSET), (4, "kafka", KAFKA_OFFSET)):
            if level >= first:
                node.common += [f"{name}.enabled = true",
                                f"{name}.listeners.tcp.default = {node.host}:{node.port + offset}"]


def api_of(node: Node) -> Management:
    return Management(node.port + HTTP_OFFSET)


def connect(node: Node) -> pika.BlockingConnection:
    return pika.BlockingConnection(pika.ConnectionParameters(
        node.host, node.port, VHOST, pika.PlainCredentials(USER, PASSWORD)))


def kafka_settings(node: Node) -> dict[str, Any]:
    return {"bootstrap.servers": f"{node.host}:{node.port + KAFKA_OFFSET}", "log_level": 0,
            "security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
            "sasl.username": "guest", "sasl.password": "guest"}


@contextlib.contextmanager
def mqtt_client(node: Node, name: str, received: list[str]) -> Iterator[mqtt.Client]:
    """The session is persistent."""
    client = mqtt.Client(CallbackAPIVersion.VERSION2, name, clean_session=False)
    client.username_pw_set("guest", "guest")
    client.on_message = lambda _client, _data, message: received.append(message.payload.decode())
    client.on_subscribe = lambda *_: received.append("subscribed")
    client.connect(node.host, node.port + MQTT_OFFSET)
    client.loop_start()
    wait_until(client.is_connected, what="the MQTT connection")
    yield client
    client.disconnect()
    client.loop_stop()


def define(node: Node, level: int) -> None:
    api = api_of(node)
    api.do("PUT", f"vhosts/{VHOST}", {})
    api.do("PUT", f"users/{USER}", {"password": PASSWORD, "tags": "monitoring"})
    api.do("PUT", f"permissions/{VHOST}/{USER}", {"configure": ".*", "write": ".*", "read": ".*"})
    api.do("PUT", f"policies/{VHOST}/bounded",
           {"pattern": "^classic$", "definition": {"max-length": 1000}, "apply-to": "queues"})
    if level >= 2:
        api.do("PUT", "global-parameters/site", {"value": {"region": "north"}})
    with connect(node) as connection:
        channel = connection.channel()
        channel.exchange_declare("orders", "topic", durable=True)
        for name, arguments in QUEUES.items():
            channel.queue_declare(name, durable=True, arguments=arguments)
        for name in ROUTED:
            channel.queue_bind(name, "orders", "order.#")
    if level >= 3:
        events: list[str] = []
        with mqtt_client(node, "away", events) as client:
            client.subscribe("news/#", qos=1)
            wait_until(lambda: events, what="the subscription")
    if level >= 4:
        admin = AdminClient(kafka_settings(node))
        admin.create_topics([NewTopic("events", 1)])["events"].result()


def write_amqp(connection: pika.BlockingConnection, half: str) -> None:
    channel = connection.channel()
    channel.confirm_delivery()
    for number in range(3):
        channel.basic_publish("orders", "order.new", f"{half} {number}", pika.BasicProperties(
            delivery_mode=2, priority=number, headers={"half": half}), mandatory=True)
    channel.basic_publish("", "large", half.encode() + LARGE, mandatory=True)
    channel.basic_publish("", "source", half, mandatory=True)
    channel.basic_reject(channel.basic_get("source")[0].delivery_tag, requeue=False)
    channel.basic_ack(channel.basic_get("classic")[0].delivery_tag)
    wait_until(lambda: channel.queue_declare("rejected", passive=True).method.message_count
               == HALVES.index(half) + 1, what="the dead letter")


def write_kafka(node: Node, level: int, half: str) -> None:
    """From level 5 on, an aborted transaction follows each committed one."""
    producer = Producer(kafka_settings(node) | ({"transactional.id": "t"} if level >= 5 else {}))
    if level >= 5:
        producer.init_transactions()
        producer.begin_transaction()
    producer.produce("events", half)
    assert producer.flush(timing.HANG_S) == 0
    if level >= 5:
        producer.commit_transaction()
        producer.begin_transaction()
        producer.produce("events", "aborted")
        assert producer.flush(timing.HANG_S) == 0
        producer.abort_transaction()
    consumer = Consumer(kafka_settings(node) | {"group.id": half})
    consumer.commit(offsets=[TopicPartition("events", 0, 1)], asynchronous=False)
    consumer.close()


def write(node: Node, level: int, half: str) -> None:
    with connect(node) as connection:
        write_amqp(connection, half)
    if level >= 3:
        with mqtt_client(node, "sender", []) as client:
            client.publish(f"news/{half}", half, qos=1, retain=True).wait_for_publish()
    if level >= 4:
        write_kafka(node, level, half)


def check_definitions(node: Node, level: int) -> None:
    saved = api_of(node).get("definitions")
    assert {one["name"] for one in saved["vhosts"]} == {"/", VHOST}
    assert {one["name"]: one["tags"] for one in saved["users"]} == {
        "guest": ["administrator"], USER: ["monitoring"]}
    assert [one["definition"] for one in saved["policies"]] == [{"max-length": 1000}]
    queues = {one["name"]: one["arguments"] for one in saved["queues"] if one["vhost"] == VHOST}
    assert queues.keys() == QUEUES.keys()
    assert all(arguments.items() <= queues[name].items() for name, arguments in QUEUES.items())
    assert sorted((one["destination"], one["routing_key"]) for one in saved["bindings"]
                  if one["source"] == "orders") == [(name, "order.#") for name in sorted(ROUTED)]
    if level >= 2:
        assert api_of(node).get("global-parameters/site")["value"] == {"region": "north"}


def check_amqp(node: Node) -> None:
    """It also publishes, and so shows that the queues continue."""
    written = [f"{half} {number}" for half in HALVES for number in range(3)]
    with connect(node) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("orders", "order.new", "new", mandatory=True)

        def take(queue: str) -> list[tuple[Any, Any, bytes]]:
            return list(iter(lambda: channel.basic_get(queue), (None, None, None)))

        def texts(queue: str) -> list[str]:
            return [body.decode() for _, _, body in take(queue)]

        assert texts("classic") == [*written[2:], "new"]
        assert sorted((body.decode(), (properties.headers or {}).get("half", "new"))
                      for _, properties, body in take("quorum")) == [
            (text, text.split()[0]) for text in sorted([*written, "new"])]
        assert texts("priority") == [*sorted(written, key=lambda text: -int(text[-1])), "new"]
        assert [body for _, _, body in take("large")] == [one.encode() + LARGE for one in HALVES]
        assert [(body.decode(), properties.headers["x-first-death-queue"])
                for _, properties, body in take("rejected")] == [(one, "source") for one in HALVES]
        assert texts("source") == []
        channel.basic_qos(prefetch_count=10)
        stream = channel.consume("stream", arguments={"x-stream-offset": "first"},
                                 inactivity_timeout=timing.HANG_S)
        for offset, text in enumerate([*written, "new"]):
            _, properties, body = next(stream)
            assert (properties.headers["x-stream-offset"], body.decode()) == (offset, text)


def check_mqtt(node: Node) -> None:
    queued: list[str] = []
    with mqtt_client(node, "away", queued):
        wait_until(lambda: len(queued) >= len(HALVES), what="the session's messages")
    assert queued == list(HALVES)
    retained: list[str] = []
    with mqtt_client(node, "newcomer", retained) as client:
        client.subscribe("news/#", qos=1)
        wait_until(lambda: len(retained) > len(HALVES), what="the retained messages")
    assert sorted(retained) == [*HALVES, "subscribed"]


def check_kafka(node: Node) -> None:
    for half in HALVES:
        consumer = Consumer(kafka_settings(node) | {"group.id": half, "enable.auto.commit": False,
                                                    "enable.partition.eof": True})
        assert consumer.committed([TopicPartition("events", 0)], timing.HANG_S)[0].offset == 1
        consumer.assign([TopicPartition("events", 0, 0)])
        values = []
        while (message := consumer.poll(timing.HANG_S)) is not None and not message.error():
            values.append(message.value())
        consumer.close()
        assert values == [one.encode() for one in HALVES]


def check(node: Node, level: int) -> None:
    check_definitions(node, level)
    check_amqp(node)
    if level >= 3:
        check_mqtt(node)
    if level >= 4:
        check_kafka(node)
