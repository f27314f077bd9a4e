"""Operations: well-formed requests with boundary values, through every protocol of one node.

The node may refuse any of them. Each message has a unique body, which is noted if it is accepted.
All messages go to amq.topic, or directly to the Kafka topic `log`.
"""

import collections
import contextlib
import itertools
import time
import urllib.parse
from collections.abc import Iterable, Iterator
from typing import Any

import amqp10_peer
import mqtt_peer
import pika
import proton
import stomp_peer
import stream_peer
import timing
from boundary_values import AGES, CONTROL_HEADERS, NUMBERS, Values
from kafka_client import CREATE_TOPICS, KafkaClient
from kafka_cluster import KafkaCluster
from kafka_peer import Record
from management import Management
from pika.adapters.blocking_connection import BlockingChannel
from warren_cluster import HTTP_OFFSET

VHOST = "test"
SHORT_RETENTION_S = 2
STOMP_ESCAPES = str.maketrans({"\\": r"\\", "\n": r"\n", ":": r"\c"})


class Refused(Exception):
    pass


def require(is_accepted: object) -> None:
    if not is_accepted:
        raise Refused


def quote(name: str) -> str:
    return urllib.parse.quote(name, safe="")


class Clients:
    def __init__(self, cluster: KafkaCluster) -> None:
        self.cluster = cluster
        self.api = Management(cluster.port(1) + HTTP_OFFSET)

    def http(self, method: str, path: str, body: object = None) -> Any:
        answer = self.api.ask(method, path, body)
        assert answer.status < 500, answer
        require(answer.status < 300)
        return answer.body

    @contextlib.contextmanager
    def amqp091(self) -> Iterator[BlockingChannel]:
        try:
            with self.cluster.connect(1, virtual_host=VHOST, heartbeat=timing.HANG_S,
                                      stack_timeout=timing.HANG_S) as connection:
                channel = connection.channel()
                channel.confirm_delivery()
                yield channel
        except (pika.exceptions.ChannelClosedByBroker, pika.exceptions.NackError) as error:
            raise Refused from error
        except pika.exceptions.ConnectionClosedByBroker as error:
            assert error.reply_code != pika.spec.INTERNAL_ERROR
            raise Refused from error

    @contextlib.contextmanager
    def amqp10(self) -> Iterator[amqp10_peer.Peer]:
        peer = amqp10_peer.Peer(self.cluster.address(1))
        with peer.socket:
            peer.open(hostname=f"vhost:{VHOST}")
            peer.begin()
            yield peer

    @contextlib.contextmanager
    def mqtt(self, client_id: str, **options: Any) -> Iterator[mqtt_peer.Peer]:
        peer = mqtt_peer.Peer(self.cluster.mqtt_address(1))
        with peer.socket:
            peer.socket.settimeout(timing.HANG_S)
            peer.connect(client_id, user=f"{VHOST}:guest", password="guest", **options)
            require(peer.connack.reason == 0)
            yield peer

    @contextlib.contextmanager
    def stomp(self) -> Iterator[stomp_peer.Peer]:
        with contextlib.closing(stomp_peer.Peer(self.cluster.stomp_address(1))) as peer:
            peer.socket.settimeout(timing.HANG_S)
            peer.write("CONNECT", login="guest", passcode="guest", host=VHOST, accept_version=1.2)
            peer.expect("CONNECTED")
            yield peer

    def stream(self) -> stream_peer.StreamPeer:
        return stream_peer.StreamPeer(self.cluster.stream_address(1)).log_in(vhost=VHOST)

    def kafka(self) -> KafkaClient:
        return KafkaClient(self.cluster.kafka_address(1)).log_in(f"{VHOST}:guest")


class Operations:
    def __init__(self, clients: Clients, seed: int, movable: Iterable[str]) -> None:
        self.clients, self.values = clients, Values(seed)
        self.movable = list(movable)
        self.bodies = (b"<%d>" % number for number in itertools.count())
        self.body = b""
        self.routed: set[bytes] = set()  # by amq.topic
        self.appended: set[bytes] = set()  # to `log` alone
        self.accepted: collections.Counter[str] = collections.Counter()
        self.kinds = [self.queue, self.exchange, self.policy, self.parameter, self.user,
                      self.super_stream, self.topic, self.mqtt_session, self.dead_letter, self.will,
                      self.publish_amqp091, self.publish_amqp10, self.publish_mqtt,
                      self.publish_stomp, self.publish_http, self.publish_stream,
                      self.publish_kafka]

    def run(self, rounds: int) -> None:
        for _ in range(rounds):
            for operation in self.values.sample(self.kinds, len(self.kinds)):
                self.body = next(self.bodies)
                print(self.body.decode(), operation.__name__)
                with contextlib.suppress(Refused):
                    operation()
                    self.accepted[operation.__name__] += 1

    def expect(self, header_names: Iterable[str]) -> None:
        if set(header_names).isdisjoint(CONTROL_HEADERS):
            self.routed.add(self.body)

    def queue(self) -> None:
        # The broker removes line ends from the name, and pika then hangs.
        name, arguments = self.values.name().replace("\n", " "), self.values.queue_arguments()
        with self.clients.amqp091() as channel:
            channel.queue_declare(name, durable=True, arguments=arguments)
            if arguments["x-queue-type"] != "stream":
                self.movable.append(name)
            channel.queue_bind(name, "amq.topic", "#", self.values.amqp_headers())

    def exchange(self) -> None:
        values, name = self.values, quote(self.values.name(256))
        self.clients.http("PUT", f"exchanges/{VHOST}/{name}", {
            "type": values.choice(["direct", "topic", "headers", "x-consistent-hash", "x-lvc",
                                   "x-recent-history"]),
            "durable": True, "arguments": values.some({"alternate-exchange": [values.text(256)],
                                                       values.text(256): [values.value()]})})
        self.clients.http("POST", f"bindings/{VHOST}/e/amq.topic/e/{name}", {
            "routing_key": values.choice(["#", values.text(256)]),
            "arguments": values.headers(256)})

    def policy(self) -> None:
        values = self.values
        kind = values.choice(["policies", "operator-policies"])
        self.clients.http("PUT", f"{kind}/{VHOST}/{quote(values.name(1000))}", {
            "pattern": f"^any{values.randrange(10)}", "priority": values.choice(NUMBERS),
            "apply-to": "queues",
            "definition": values.queue_settings() | values.some({"max-age": AGES})})

    def parameter(self) -> None:
        self.clients.http("PUT", f"global-parameters/{quote(self.values.name(1000))}",
                          {"value": self.values.value()})

    def user(self) -> None:
        values, name = self.values, quote(self.values.name(1000))
        self.clients.http("PUT", f"users/{name}",
                          {"password": values.text(1000), "tags": [values.text(1000)]})
        self.clients.http("PUT", f"permissions/{VHOST}/{name}",
                          {"configure": values.text(4096), "read": ".*", "write": ""})

    def super_stream(self) -> None:
        values, name = self.values, self.values.name(256)
        if values.randrange(2):
            self.clients.http("PUT", f"stream/super-streams/{VHOST}/{quote(name)}", values.choice(
                [{"partitions": 1}, {"binding-keys": values.name(256)}]))
            return
        with self.clients.stream() as peer:
            require(peer.create_super_stream(name, [values.name(256)], [values.text(256)],
                                             values.some({"max-age": AGES})) == stream_peer.Code.OK)

    def topic(self) -> None:
        values, name = self.values, self.values.name(249, "a.-")
        settings = values.choice([{"retention.ms": SHORT_RETENTION_S * 1000}, values.some({
            "retention.ms": NUMBERS, "retention.bytes": NUMBERS, "segment.ms": NUMBERS,
            "cleanup.policy": ["compact", "compact,delete"], "delete.retention.ms": NUMBERS})])
        with self.clients.kafka() as client:
            require(not client.call(CREATE_TOPICS, 2, topics=[{
                "name": name, "partitions": 1,
                "settings": [{"name": key, "value": str(value)} for key, value in settings.items()],
            }]).topics[0].error)
            client.offer(name, 0, [self.record()])
            client.commit(values.name(1024), name, 0, values.choice(NUMBERS), values.text(4096))
        self.clients.http("POST", f"bindings/{VHOST}/e/amq.topic/q/{name}-0", {"routing_key": "#"})

    def mqtt_session(self) -> None:
        values = self.values
        with self.clients.mqtt(values.name(1000), clean=False,
                               session_expiry=values.choice([2**31, 2**32 - 1])) as peer:
            topic = values.choice(["#", values.name(256), f"$share/{values.name(256)}/#"])
            peer.send(peer.subscribe_packet(topic, qos=values.choice([1, 2])))
            while (answer := peer.read()).kind == mqtt_peer.PUBLISH:
                pass
            require(answer.kind == mqtt_peer.SUBACK and answer.reasons[0] < 0x80)

    def dead_letter(self) -> None:
        values, name = self.values, f"source{self.body.decode()}"
        reason, cause = values.choice([("expired", "message-ttl"), ("maxlen", "max-length")])
        settings = {cause: 0, "dead-letter-exchange": "amq.topic",
                    **values.some({"dead-letter-routing-key": [values.text(1000), "k" * 256]})}
        if values.randrange(2):
            self.clients.http("PUT", f"policies/{VHOST}/{quote(name)}",
                              {"pattern": name, "definition": settings})
            settings = {}
        death = {"queue": name, "reason": reason, "count": values.choice(NUMBERS),
                 "other": "a" * values.choice([0, 129_000, 130_000])}
        # A publisher's x-death counts only in a message that is placed as a migration does it.
        migrated = {"x-death": [death], "BCC": [{"x-place-in": name}]}
        headers = values.choice([values.amqp_headers(), migrated])
        with self.clients.amqp091() as channel:
            channel.queue_declare(name, durable=True,
                                  arguments={f"x-{key}": value for key, value in settings.items()})
            channel.basic_publish("", name, self.body, pika.BasicProperties(headers=headers))
        self.expect(() if headers is migrated else headers)

    def will(self) -> None:
        values, properties = self.values, self.values.mqtt_properties()
        will = mqtt_peer.Will(values.name(256), self.body, values.choice([1, 2]),
                              values.choice([False, True]), properties)
        with self.clients.mqtt("", will=will) as peer:
            peer.disconnect(reason=4)  # with the will
        self.expect(dict(properties["user_properties"]))

    def publish_amqp091(self) -> None:
        headers = self.values.amqp_headers()
        with self.clients.amqp091() as channel:
            channel.basic_publish("amq.topic", self.values.text(), self.body,
                                  pika.BasicProperties(headers=headers, **self.values.properties()))
        self.expect(headers)

    def amqp10_message(self) -> proton.Message:
        values = self.values
        annotations = {proton.symbol(name): value for name, value in values.headers().items()
                       if name.startswith("x-")}
        return proton.Message(
            self.body, inferred=True, durable=True, properties=values.text_headers(65535),
            annotations=annotations, **values.some({key: [values.text(65535)] for key in (
                "id", "correlation_id", "subject", "reply_to", "group_id")}))

    def publish_amqp10(self) -> None:
        message = self.amqp10_message()
        with self.clients.amqp10() as peer:
            link = peer.sender(f"/exchanges/amq.topic/{quote(self.values.name(256))}")
            require(link.attached.target)
            link.send(message)
            while (answer := peer.read_frame(time.monotonic() + timing.HANG_S)).kind == "flow":
                pass
            require(answer.kind == "disposition" and answer.state.kind == "accepted")
        self.expect([*message.properties, *message.annotations])

    def publish_mqtt(self) -> None:
        values, properties = self.values, self.values.mqtt_properties()
        with self.clients.mqtt("") as peer:
            peer.send(peer.publish_packet(values.name(256), self.body, 1,
                                          retain=values.choice([False, True]), **properties))
            answer = peer.read()
            require(answer.kind == mqtt_peer.PUBACK and answer.reason == 0)
        self.expect(dict(properties["user_properties"]))

    def publish_stomp(self) -> None:
        headers = {**self.values.text_headers(10_000), **self.values.properties(256),
                   "destination": f"/topic/{self.values.name(256)}", "receipt": 1}
        with self.clients.stomp() as peer:
            peer.write("SEND", self.body, **{
                name.translate(STOMP_ESCAPES): str(value).translate(STOMP_ESCAPES)
                for name, value in headers.items()})
            require(peer.input.readline() == b"RECEIPT\n")
        self.expect(headers)

    def publish_http(self) -> None:
        headers = self.values.headers(256)
        require(self.clients.http("POST", f"exchanges/{VHOST}/amq.topic/publish", {
            "routing_key": self.values.text(256), "payload": self.body.decode(),
            "payload_encoding": "string",
            "properties": {"headers": headers, **self.values.properties(256)}})["routed"])
        self.expect(headers)

    def publish_stream(self) -> None:
        values, record = self.values, bytes(self.amqp10_message().encode())
        entry = values.choice([stream_peer.sized(record), stream_peer.sub_entry([record], True)])
        with self.clients.stream() as peer:
            require(peer.declare_publisher("log-0", values.name(256)) == stream_peer.Code.OK)
            peer.store_offset("log-0", values.name(256), values.choice(NUMBERS) % 2**64)
            peer.send_entries([(values.choice(NUMBERS) % 2**64, entry)],
                              filters=values.choice([None, [values.text(1000)]]))
            require(peer.outcomes(1)[0][1] == stream_peer.Code.OK)
        self.appended.add(self.body)

    def record(self) -> Record:
        values = self.values
        headers = [(name, values.choice([None, b"\xff", value.encode()]))
                   for name, value in values.text_headers(140_000).items()]
        return Record(self.body, values.choice([None, b"\xff", values.text(65536).encode()]),
                      headers, values.choice(NUMBERS))

    def publish_kafka(self) -> None:
        with self.clients.kafka() as client:
            require(not client.offer("log", 0, [self.record()])[0])
        self.appended.add(self.body)

    def move(self) -> None:
        self.clients.cluster.ctl(1, "move_queue", "-p", VHOST, self.values.choice(self.movable),
                                 str(self.values.randint(1, 8)))
