"""A node whose catalog has fallen behind delivers nothing to a user whose permission has ended."""

import contextlib

import pika
import pytest
from diagnosing import api
from kafka_client import FETCH, KafkaClient, one_partition
from kafka_cluster import KAFKA_OFFSET
from management import NO_LEASE
from mqtt_peer import PUBLISH, Peer
from operations import MQTT_OFFSET, connect_without_heartbeats
from sick_node_test import cannot_write, leader_first
from stream_cluster import STREAM_OFFSET
from stream_peer import Code, Key, StreamPeer
from warren_cluster import wait_until

CHANGES = 300  # more than Raft sends to a follower without an answer
UNAVAILABLE, REFUSED = 6, 29


def connect_mqtt(node, stack, **options):
    peer = Peer((node.host, node.port + MQTT_OFFSET))
    stack.enter_context(peer.socket)
    assert peer.connect(**options).reason == 0
    return peer


def end_the_lease(channel, prefix):
    for number in range(CHANGES):
        channel.exchange_declare(f"{prefix}-{number}")


class Readers:
    """One user's clients. The user has a queue of the same name."""

    def __init__(self, node, user, stack):
        self.channel = stack.enter_context(pika.BlockingConnection(pika.ConnectionParameters(
            node.host, node.port, heartbeat=0,
            credentials=pika.PlainCredentials(user, "secret")))).channel()
        self.bodies = []
        self.channel.basic_consume(user, lambda *delivery: self.bodies.append(delivery[-1]))
        self.stream = stack.enter_context(StreamPeer((node.host, node.port + STREAM_OFFSET)))
        assert self.stream.log_in(user, "secret").subscribe("events-0") == Code.OK
        self.kafka = stack.enter_context(KafkaClient((node.host, node.port + KAFKA_OFFSET)))
        self.kafka.log_in(user, "secret")
        self.mqtt = connect_mqtt(node, stack, user=user, password="secret")
        self.ask_for_retained()
        assert self.mqtt.receive().retain

    def ask_for_retained(self):
        """A repeated subscription does not need the catalog."""
        assert self.mqtt.subscribe("state") == [1]

    def fetch(self):
        response = self.kafka.call(FETCH, 4, wait_ms=500,
                                   topics=one_partition("events", 0, offset=0))
        return response.topics[0].partitions[0]

    def await_amqp(self, condition, what):
        wait_until(lambda: self.channel.connection.process_data_events(0.02) or condition(),
                   what=what)


def test_only_the_user_who_may_still_read_gets_the_later_messages(nodes, flags):
    _, healthy, sick = leader_first(nodes)
    with contextlib.ExitStack() as stack:
        channel = stack.enter_context(healthy.connect()).channel()
        channel.confirm_delivery()
        producer = stack.enter_context(KafkaClient((healthy.host, healthy.port + KAFKA_OFFSET)))
        producer.create_topic("events")
        assert connect_mqtt(healthy, stack).publish("state", b"kept", retain=True) < 0x80
        users = ("kept", "revoked")
        for user in users:
            api(healthy).do("PUT", f"users/{user}", {
                "password": "secret", "tags": "",
                "permissions": {"/": {"configure": "^mqtt", "write": "^mqtt", "read": ".*"}}})
            channel.queue_declare(user, durable=True)
        kept, revoked = (Readers(sick, user, stack) for user in users)

        with cannot_write(sick, flags):
            end_the_lease(channel, "filler")
            api(healthy).do("DELETE", "permissions/%2F/revoked")
            producer.produce("events", 0, [b"later"])
            for user in users:
                channel.basic_publish("", user, b"later", mandatory=True)
            fetched = revoked.fetch()
            for readers in (kept, revoked):
                readers.ask_for_retained()

        revoked.await_amqp(lambda: not revoked.channel.consumer_tags, "the cancellation")
        assert revoked.stream.metadata_update() == (Code.NOT_AVAILABLE, "events-0")
        assert {"AMQP": bool(revoked.bodies), "stream": revoked.stream.has_skipped(Key.DELIVER),
                "Kafka": bool(fetched.records)} == dict.fromkeys(("AMQP", "stream", "Kafka"), False)
        revoked.mqtt.wait_closed()
        assert PUBLISH not in [packet.kind for packet in revoked.mqtt.skipped]
        assert fetched.error in (UNAVAILABLE, REFUSED)
        assert wait_until(lambda: channel.basic_get("revoked")[2]) == b"later"

        kept.await_amqp(lambda: kept.bodies, "the delivery")
        assert kept.stream.chunk().offsets == range(1)
        assert b"later" in wait_until(lambda: kept.fetch().records, what="the record")
        assert kept.mqtt.receive().retain


def test_http_shows_no_messages_but_still_lists_and_exports(nodes, flags):
    _, healthy, sick = leader_first(nodes)
    api(healthy).do("PUT", "users/former", {"password": "secret", "tags": "administrator"})
    api(healthy).do("PUT", "permissions/%2F/former", {"configure": "", "write": "", "read": ".*"})
    former = api(sick, "former:secret")
    browse = "queues/%2F/private/messages"
    with healthy.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("private", durable=True)
        wait_until(lambda: former.ask("GET", browse).status == 200, what="the lease")
        with cannot_write(sick, flags):
            end_the_lease(channel, "stuffing")
            api(healthy).do("DELETE", "users/former")
            channel.basic_publish("", "private", b"later", mandatory=True)
            for method, path in (
                    ("GET", browse), ("GET", f"warren/{browse}"),
                    ("GET", "warren/queues/%2F/private/search"),
                    ("GET", "warren/queues/%2F/private/delayed"),
                    ("GET", "warren/retained/%2F"), ("GET", "warren/mqtt-sessions/%2F/device"),
                    ("POST", "warren/kafka/topics/%2F/events/search"),
                    ("GET", "warren/kafka/topics/%2F/events/values/0/0"),
                    ("GET", "warren/backup/streams/%2F/events-0/rows?from=0"),
                    ("POST", "warren/backup/groups/1"), ("POST", "warren/backup/groups/1/1")):
                answer = former.ask(method, path, {} if method == "POST" else None)
                assert answer.status == 503 and NO_LEASE in str(answer.body), (path, answer)
            for path in ("queues", "users", "definitions", "warren/problems", "warren/status"):
                assert api(sick).ask("GET", path).status == 200, path

    wait_until(lambda: "later" in str(api(sick).ask("GET", browse).body), what="the message")
    assert former.ask("GET", browse).status == 401


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["exclusive", "auto_delete"])
def test_a_consumer_that_gets_nothing_gives_way_to_its_standby(nodes, flags, kind):
    _, healthy, sick = leader_first(nodes)
    with (connect_without_heartbeats(healthy) as standby,
          connect_without_heartbeats(sick) as active, connect_without_heartbeats(sick) as owner):
        channel = standby.channel()
        channel.confirm_delivery()
        jobs, other_jobs = f"jobs-{kind}", f"other-jobs-{kind}"
        queues = {jobs: active, other_jobs: owner}
        own = owner.channel().queue_declare("", **{kind: True}).method.queue
        owner.channel().basic_consume(own, lambda *_: None)
        bodies = []
        for name, connection in queues.items():
            channel.queue_declare(name, durable=True, arguments={"x-single-active-consumer": True})
            connection.channel().basic_consume(name, lambda *delivery: bodies.append(delivery[-1]))
        channel.basic_consume(jobs, lambda *delivery: bodies.append(delivery[-1]))

        with cannot_write(sick, flags):
            end_the_lease(channel, f"padding-{kind}")
            for name in reversed(queues):
                channel.basic_publish("", name, name.encode(), mandatory=True)
            wait_until(lambda: standby.process_data_events(0.1) or bodies, 60, what="the standby")
            with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="another node"):
                active.sleep(10)

        # Its own queue would be lost with its connection.
        wait_until(lambda: owner.process_data_events(0.1) or bodies[1:], what="the owner")
        assert bodies == [jobs.encode(), other_jobs.encode()]
        owner.channel().queue_declare(own, passive=True)
