"""Creates, uses and removes objects of every kind. No name is used twice, so that anything that a
node keeps for a removed object adds up."""

import contextlib
import random
import re
import uuid
from collections.abc import Callable

import amqp10_peer
import jms_peer
import mqtt_peer
import soak_kafka
import stomp_peer
from confluent_kafka import Producer
from kafka_client import ERROR, NEVER, THROTTLE, TIMEOUT_MS, KafkaClient, succeeded
from kafka_peer import INT32, STRING, Api, Record
from soak_cluster import Endpoint
from soak_load import CLIENT_TIMEOUT_S, Load, Steps
from soak_queues import connect
from stream_peer import Code, StreamPeer

PREFIX = "churn-"
OBJECT_NAME = re.compile(rf"(?:jms\.durable\.)?({PREFIX}\w+)")
COMPACTED = "compacted"
QUEUE_KINDS: list[dict[str, object]] = [
    {}, {"x-queue-type": "quorum"}, {"x-max-priority": 3}, {"x-single-active-consumer": True}]
DELETE_TOPICS = Api(20, NEVER, [("names", [STRING]), ("timeout", INT32)],
                    [THROTTLE, ("topics", [("name", STRING), ERROR])])
LISTINGS = ("overview", "nodes", "queues", "exchanges", "bindings", "connections", "channels",
            "consumers", "definitions", "shovels", "federation-links")
interrupted_names: set[str] = set()


def queues(node: Endpoint, name: str) -> None:
    with connect(node) as connection:
        channel = connection.channel()
        channel.queue_declare(name, durable=True,
                              arguments={"x-expires": 30_000} | random.choice(QUEUE_KINDS))
        exclusive = channel.queue_declare("", exclusive=True).method.queue
        channel.exchange_declare(name, random.choice(("direct", "fanout", "topic", "headers")),
                                 auto_delete=True)
        for queue in (name, exclusive):
            channel.queue_bind(queue, name, name)
        channel.exchange_bind(name, "amq.topic", name)
        channel.tx_select()
        for _ in range(3):
            channel.basic_publish("amq.topic", name, bytes(1024))
        channel.tx_commit()
        assert channel.basic_get(exclusive)[0]
        assert next(channel.consume(name))[0]
        if random.random() < 0.8:  # The others expire.
            channel.queue_delete(name)


def mqtt_sessions(node: Endpoint, name: str) -> None:
    """The will deletes the retained message, and the session expires."""
    peer = mqtt_peer.Peer(node.address("mqtt"))
    with peer.socket:
        connack = peer.connect(name, session_expiry=random.choice((0, 5)),
                               will=mqtt_peer.Will(name, b"", retain=True))
        assert connack.reason == 0, connack
        assert peer.subscribe(f"{name}/#", qos=2) == [2]
        assert peer.publish(name, b"retained", qos=2, retain=True) == 0
        assert peer.receive().payload == b"retained"


def stomp_subscriptions(node: Endpoint, name: str) -> None:
    with contextlib.closing(stomp_peer.Peer(node.address("stomp"))) as peer:
        peer.write("CONNECT", accept_version="1.2", host="/", login="guest", passcode="guest")
        peer.expect("CONNECTED")
        peer.call("SUBSCRIBE", destination=f"/topic/{name}", id=name)
        peer.call("SEND", b"event", destination=f"/topic/{name}")
        assert peer.bodies(1) == [b"event"]


def jms_subscriptions(node: Endpoint, name: str) -> None:
    peer = amqp10_peer.Peer((node.host, node.port))
    with peer.socket:
        peer.open(container_id=name)
        peer.begin()
        link = jms_peer.subscribe(peer, name, name, selector="colour = 'red'")
        peer.sender().publish(jms_peer.jms_message("event", name, "topic", colour="red"))
        assert jms_peer.take(link) == ["event"]
        link.detach()
        peer.close()


def super_streams(node: Endpoint, name: str) -> None:
    first, second = f"{name}-0", f"{name}-1"
    with StreamPeer(node.address("stream")) as peer:
        assert peer.log_in().create_super_stream(name, [first, second], ["0", "1"]) == Code.OK
        assert peer.declare_publisher(first, name) == Code.OK
        peer.publish([b"record"])
        assert peer.subscribe(first, properties={"single-active-consumer": "true",
                                                 "name": name}) == Code.OK
        peer.answer_update(peer.consumer_update()[0], "first")
        assert peer.receive(1) == [(0, b"record")]
        peer.store_offset(first, name, 0)
        assert peer.delete_super_stream(name) == Code.OK


def kafka_topics(node: Endpoint, name: str) -> None:
    with KafkaClient(node.address("kafka")) as client:
        client.produce(COMPACTED, 0,
                       [Record(random.randbytes(1024), b"%d" % key) for key in range(50)])
        client.create_topic(name, 2)
        client.produce(name, 0, [b"record"])
        assert client.read(name, 0, 0)[0].value == b"record"
        joined = client.join(name, name)
        client.assign(name, joined, name, [0, 1])
        client.leave(name, joined)
        client.commit(name, name, 0, 1)
        node.api.do("DELETE", f"warren/kafka/groups/%2F/{name}")
        succeeded(client.call(DELETE_TOPICS, 1, names=[name], timeout=TIMEOUT_MS).topics[0])


def transactional_ids(node: Endpoint, name: str) -> None:
    producer = Producer(soak_kafka.settings(node) | {"transactional.id": name})
    producer.init_transactions(CLIENT_TIMEOUT_S)
    producer.begin_transaction()
    producer.produce(COMPACTED, name.encode(), b"transaction")
    producer.commit_transaction(CLIENT_TIMEOUT_S)


def tenants(node: Endpoint, name: str) -> None:
    """A virtual host with a user, a limit, a policy, a shovel and a federation link."""
    with contextlib.closing(node.site(name).create()) as site:
        node.api.do("PUT", f"users/{name}", {"password": name, "tags": "management"})
        node.api.do("PUT", site.path("permissions", name),
                    dict.fromkeys(("configure", "write", "read"), ".*"))
        node.api.do("PUT", site.path("vhost-limits", "max-queues"), {"value": 10})
        site.bound_queue("in", "federated")
        site.channel.queue_declare("out", durable=True)
        site.set_shovel(name, src_queue="in", dest_queue="out")
        site.set_upstream(name, site, exchange="amq.topic")
        site.set_policy(name, "^federated$")
        site.wait_for_links()
        site.publish("federated", "key", b"shovelled")
        site.receive("out", 1)
    for kind in ("vhosts", "users"):
        delete(node, f"{kind}/{name}")


def listings(node: Endpoint, _name: str) -> None:
    node.api.get(random.choice(LISTINGS))


def delete(node: Endpoint, path: str) -> None:
    answer = node.api.ask("DELETE", path)
    assert answer.status in (204, 404), f"DELETE {path}: {answer}"


def remove_leftovers(node: Endpoint) -> Steps:
    """The objects of interrupted attempts would add up, and look like a leak of the node."""
    for kind in ("vhosts", "users", "queues/%2F", "exchanges/%2F"):
        for row in node.api.get(f"{kind}?columns=name"):
            if (match := OBJECT_NAME.match(row["name"])) and match[1] in interrupted_names:
                delete(node, f"{kind}/{row['name']}")
    yield True


def add(load: Load, churn: Callable[[Endpoint, str], None], rest_s: float) -> None:
    """Each node gets its own client, so that the others cannot hide a node that always fails."""
    def client(node: Endpoint) -> Steps:
        name = PREFIX + uuid.uuid4().hex
        try:
            churn(node, name)
        except Exception:
            interrupted_names.add(name)
            raise
        yield True

    for number, node in enumerate(load.nodes, 1):
        load.add_sender(f"churn of {churn.__name__} {number}", client, [node],
                        rest_s * len(load.nodes))


def start(load: Load) -> None:
    soak_kafka.create_topic(load.nodes[0], COMPACTED, 1,
                            {"cleanup.policy": "compact", "segment.ms": 1})
    for churn, rest_s in ((queues, 1), (mqtt_sessions, 2), (stomp_subscriptions, 3),
                          (jms_subscriptions, 3), (super_streams, 3), (kafka_topics, 1),
                          (transactional_ids, 5), (tenants, 5), (listings, 1)):
        add(load, churn, rest_s)
    load.add_sender("removal of leftovers", remove_leftovers, load.nodes, 5)
