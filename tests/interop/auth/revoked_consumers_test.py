"""A consumer gets no further message once it has lost a permission, in any protocol."""

import contextlib
import uuid
from collections.abc import Iterator
from typing import Any

import amqp10_peer
import mqtt_peer
import pika
import pytest
import stomp_peer
from logins import SHARED_PORT, log_of, running
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until
from web_service import Answer, WebService

AMQP, MQTT, STOMP = (("127.0.0.1", SHARED_PORT + offset) for offset in (0, 3, 4))
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
NOT_AUTHORIZED, ADMINISTRATIVE_ACTION = 0x87, 0x98
REVOCATIONS = {
    "cleared": ("DELETE", "permissions", None),
    "queue": ("PUT", "permissions", EVERYTHING | {"read": r"^(amq\.topic|kept.*)$"}),
    "exchange": ("PUT", "permissions", EVERYTHING | {"read": r"^(?!amq\.topic$)"}),
    "topic": ("PUT", "topic-permissions", {"exchange": "amq.topic", "write": "", "read": "^kept"})}


@pytest.fixture(scope="module")
def service() -> Iterator[WebService]:
    with WebService(module_ports()) as started:
        yield started


@pytest.fixture(scope="module")
def node(service: WebService) -> Iterator[Node]:
    with running({**service.backend_settings(), "auth_backends.1": "internal",
                  "auth_backends.2": "http", "warren.permission_cache.ttl_ms": 1000,
                  "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{MQTT[1]}",
                  "stomp.enabled": "true", "stomp.listeners.tcp.default": f"127.0.0.1:{STOMP[1]}"},
                 SHARED_PORT) as started:
        yield started


class Scene:
    """`name` is that of a user, of a queue, and of the topic to which that queue is bound."""

    def __init__(self, node: Node, stack: contextlib.ExitStack) -> None:
        self.api, self.name, self.stack = Management(node.port + 1), uuid.uuid4().hex, stack
        self.user = self.name
        self.properties = pika.BasicProperties()
        self.api.do("PUT", f"users/{self.name}",
                    {"password": "secret", "tags": "", "permissions": {"/": EVERYTHING}})
        self.owner = self.connect("guest", "guest").channel()
        self.owner.confirm_delivery()

    def connect(self, user: str = "", password: str = "secret", **options: Any) -> Any:
        connection = pika.BlockingConnection(pika.ConnectionParameters(
            *AMQP, credentials=pika.PlainCredentials(user or self.user, password), **options))
        self.stack.callback(lambda: connection.is_open and connection.close())
        return connection

    def declare(self, prefix: str = "", kind: str = "classic") -> str:
        queue = prefix + self.name
        self.owner.queue_declare(queue, durable=True, arguments={"x-queue-type": kind})
        self.owner.queue_bind(queue, "amq.topic", self.name)
        return queue

    def publish(self, body: bytes) -> None:
        self.owner.basic_publish("amq.topic", self.name, body, self.properties)

    def revoke(self, revocation: str) -> None:
        method, path, body = REVOCATIONS[revocation]
        self.api.do(method, f"{path}/%2F/{self.name}", body)
        self.publish(b"secret")

    def amqp10(self) -> amqp10_peer.Peer:
        peer = amqp10_peer.Peer(AMQP)
        self.stack.enter_context(peer.socket)
        peer.open(self.user, "secret")
        peer.begin()
        return peer

    def mqtt(self, **options: Any) -> mqtt_peer.Peer:
        peer = mqtt_peer.Peer(MQTT)
        self.stack.enter_context(peer.socket)
        assert peer.connect(self.name, user=self.user, password="secret", **options).reason == 0
        return peer


@pytest.fixture
def scene(node: Node) -> Iterator[Scene]:
    with contextlib.ExitStack() as stack:
        yield Scene(node, stack)


def consume(channel: Any, queue: str) -> list[bytes]:
    bodies: list[bytes] = []
    channel.basic_qos(prefetch_count=10)
    channel.basic_consume(queue, lambda *delivery: bodies.append(delivery[-1]), consumer_tag=queue)
    return bodies


def await_consumers(channel: Any, *tags: str) -> None:
    wait_until(lambda: channel.connection.process_data_events(0.02)
               or channel.consumer_tags == list(tags), what="the cancellation")


@pytest.mark.parametrize("kind", ["classic", "quorum", "stream"])
def test_only_the_consumer_of_the_forbidden_queue_is_cancelled(scene: Scene, kind: str) -> None:
    channel = scene.connect().channel()
    lost, kept = (consume(channel, scene.declare(prefix, kind)) for prefix in ("", "kept"))
    scene.revoke("queue")
    await_consumers(channel, f"kept{scene.name}")
    wait_until(lambda: channel.connection.process_data_events(0.02) or kept)
    assert (lost, kept) == ([], [b"secret"])
    if kind != "stream":
        assert wait_until(lambda: scene.owner.basic_get(scene.name)[2]) == b"secret"


def test_a_client_without_cancel_notifications_loses_its_channel(scene: Scene) -> None:
    channel = scene.connect(client_properties={"capabilities": {}}).channel()
    bodies = consume(channel, scene.declare())
    scene.revoke("cleared")
    with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="read access to queue"):
        channel.start_consuming()
    assert not bodies


@pytest.mark.parametrize("revocation", ["exchange", "topic"])
def test_a_temporary_queue_needs_the_permissions_of_its_bindings(scene: Scene,
                                                                 revocation: str) -> None:
    connection = scene.connect()
    binder, channel = connection.channel(), connection.channel()
    own, unbound, lasting = (f"{prefix}{scene.name}" for prefix in ("own", "unbound", "lasting"))
    for queue in (own, unbound, lasting):
        binder.queue_declare(queue, exclusive=queue != lasting, durable=queue == lasting)
        binder.queue_bind(queue, "amq.topic", scene.name)
    binder.queue_unbind(unbound, "amq.topic", scene.name)
    bodies, *_ = (consume(channel, queue) for queue in (own, unbound, lasting))
    scene.revoke(revocation)
    await_consumers(channel, unbound, lasting)
    assert not bodies
    for read in (lambda one: consume(one, own), lambda one: one.basic_get(own)):
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="ACCESS_REFUSED"):
            read(connection.channel())


@pytest.mark.parametrize(("revocation", "source"), [
    ("queue", {}), ("cleared", {"distribution_mode": "copy"}),
    ("topic", {"capabilities": ["topic"]}),
    ("exchange", {"capabilities": ["topic"], "durable": 2, "expiry_policy": "never"})])
def test_an_amqp10_link_is_detached(scene: Scene, revocation: str, source: dict[str, Any]) -> None:
    address = scene.name if "capabilities" in source else f"/queues/{scene.declare()}"
    link = scene.amqp10().receiver(
        credit=10, source=amqp10_peer.composite("source", address=address, **source))
    scene.publish(b"allowed")
    link.receive()
    scene.revoke(revocation)
    assert link.expect("detach").error.condition == "amqp:link:detach-forced"
    assert link.poll("transfer", 0) is None


@pytest.mark.parametrize("headers", [{}, {"durable": "true", "auto-delete": "false"}])
@pytest.mark.parametrize("revocation", REVOCATIONS)
def test_a_stomp_subscription_is_cancelled(scene: Scene, revocation: str,
                                           headers: dict[str, str]) -> None:
    with contextlib.closing(stomp_peer.Peer(STOMP)) as peer:
        peer.write("CONNECT", login=scene.user, passcode="secret", **{"accept-version": "1.2"})
        peer.expect("CONNECTED")
        peer.call("SUBSCRIBE", destination=f"/topic/{scene.name}", id="s", **headers)
        scene.revoke(revocation)
        assert peer.read().headers.get("message") == "Server cancelled subscription"


@pytest.mark.parametrize(("prefix", "qos"), [("", 0), ("", 1), ("$share/g/", 1)])
@pytest.mark.parametrize("revocation", REVOCATIONS)
def test_an_mqtt_client_is_disconnected(scene: Scene, revocation: str, prefix: str,
                                        qos: int) -> None:
    peer = scene.mqtt()
    peer.subscribe("kept", prefix + scene.name, qos=qos)
    scene.revoke(revocation)
    packet = peer.read()
    assert (packet.kind, packet.reason) == (mqtt_peer.DISCONNECT, NOT_AUTHORIZED)


def test_an_mqtt_session_keeps_what_it_was_not_sent(scene: Scene) -> None:
    peer = scene.mqtt(clean=False, session_expiry=600)
    peer.subscribe(scene.name)
    scene.revoke("topic")
    assert peer.wait_closed() == NOT_AUTHORIZED
    scene.api.do("DELETE", f"topic-permissions/%2F/{scene.name}")
    assert scene.mqtt(clean=False).receive().payload == b"secret"


@pytest.mark.parametrize("revocation", ["exchange", "topic"])
def test_an_mqtt_client_cannot_reach_queued_messages_by_unsubscribing(scene: Scene,
                                                                      revocation: str) -> None:
    peer = scene.mqtt(clean=False, session_expiry=600, receive_maximum=1)
    peer.subscribe(scene.name)
    scene.properties.delivery_mode = 2  # for QoS 1
    scene.publish(b"allowed")
    assert peer.expect(mqtt_peer.PUBLISH).qos == 1  # it fills the window
    scene.revoke(revocation)
    with contextlib.suppress(ConnectionError):  # it may be disconnected already
        peer.send(peer.unsubscribe_packet(scene.name))
        assert peer.read().kind == mqtt_peer.DISCONNECT
    peer.wait_closed()
    with (again := mqtt_peer.Peer(MQTT)).socket:
        connack = again.connect(scene.name, user=scene.user, password="secret", clean=False)
    assert connack.reason == NOT_AUTHORIZED


def test_an_mqtt_client_is_disconnected_before_any_message_is_due(scene: Scene) -> None:
    peer = scene.mqtt()
    peer.subscribe(scene.name)
    method, path, body = REVOCATIONS["topic"]
    scene.api.do(method, f"{path}/%2F/{scene.name}", body)
    assert peer.wait_closed() == NOT_AUTHORIZED


def test_a_shovel_stops_with_its_users_permission(scene: Scene) -> None:
    source, target = scene.declare(), f"target{scene.name}"
    scene.api.do("PUT", f"parameters/shovel/%2F/{scene.name}", {"value": {
        "src-uri": f"amqp://{scene.name}:secret@127.0.0.1:{AMQP[1]}", "src-queue": source,
        "dest-uri": "amqp://", "dest-queue": target, "reconnect-delay": 1}})
    wait_until(lambda: scene.owner.queue_declare(source, passive=True).method.consumer_count)
    scene.revoke("queue")
    wait_until(lambda: "ACCESS_REFUSED" in str(scene.api.get("shovels")))
    scene.api.do("DELETE", f"parameters/shovel/%2F/{scene.name}")
    assert scene.owner.basic_get(source)[2] == b"secret"


def test_a_back_ends_refusal_ends_a_consumer_and_its_outage_does_not(
        node: Node, service: WebService, scene: Scene) -> None:
    service.decide = lambda _: Answer("allow")
    scene.user = "external"
    channel, peer = scene.connect().channel(), scene.mqtt()
    _, kept = (consume(channel, scene.declare(prefix)) for prefix in ("", "kept"))
    peer.subscribe(scene.name)

    service.decide = lambda _: Answer("restarting", 503)
    service.requests.clear()
    wait_until(lambda: len(service.requests) > 8, what="repeated checks")
    scene.publish(b"allowed")
    assert peer.receive().payload == b"allowed"
    assert f"queue '{scene.name}' is cancelled" not in log_of(node)

    service.decide = lambda one: Answer("deny" if one.fields.get("name") == scene.name else "allow")
    await_consumers(channel, f"kept{scene.name}")
    assert kept == [b"allowed"]

    service.decide = lambda one: Answer("deny" if "ip" in one.fields else "allow")
    assert peer.wait_closed() == ADMINISTRATIVE_ACTION
    with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="access to vhost"):
        channel.start_consuming()
