"""A real client of each of the six protocols publishes and consumes, before and after a kill -9.

All messages also reach one stream, which is the only partition of a Kafka topic.
"""

import asyncio
import contextlib
from collections.abc import Iterator

import confluent_kafka
import pytest
import rstream
from confluent_kafka.admin import AdminClient, NewTopic
from kafka_cluster import KafkaCluster
from stream_peer import StreamPeer
from timing import HANG_S
from topic_clients import PROTOCOLS, Message
from warren_cluster import wait_until

TOPIC, STREAM = "smoke", "smoke-0"
LOGIN = {"username": "guest", "password": "guest"}


@pytest.fixture
def cluster() -> Iterator[KafkaCluster]:
    with KafkaCluster(settings=["kafka.group_initial_rebalance_delay=0",
                                "kafka.advertised_host=127.0.0.1"]) as started:
        started.wait_for_leaders(1)
        yield started
        print(started.logs())


def exchange_through_amq_topic(cluster: KafkaCluster, nodes: list[int], key: str) -> list[bytes]:
    sent = [Message(key, f"{key} {protocol.__name__}".encode()) for protocol in PROTOCOLS]
    with contextlib.ExitStack() as stack:
        receivers = [protocol(cluster, nodes[0], stack).subscribe(key) for protocol in PROTOCOLS]
        for protocol, message in zip(PROTOCOLS, sent, strict=True):
            protocol(cluster, nodes[1], stack).publish(message)
            assert [receive() for receive in receivers] == [message] * len(receivers)
    return [message.body for message in sent]


def publish_with_kafka(servers: str, body: bytes) -> None:
    errors = []
    producer = confluent_kafka.Producer({"bootstrap.servers": servers, "enable.idempotence": True})
    producer.produce(TOPIC, body, on_delivery=lambda error, _: errors.append(error))
    producer.flush(HANG_S)
    assert errors == [None]


def read_with_kafka(servers: str, count: int) -> list[bytes]:
    """Continues at the group's committed offset."""
    settings = {"bootstrap.servers": servers, "group.id": "smoke", "auto.offset.reset": "earliest",
                "enable.auto.commit": False}
    with contextlib.closing(confluent_kafka.Consumer(settings)) as consumer:
        consumer.subscribe([TOPIC])
        records = consumer.consume(count, HANG_S)
        consumer.commit(asynchronous=False)
        return [record.value() for record in records]


async def publish_with_rstream(address: tuple[str, int], body: bytes) -> None:
    async with asyncio.timeout(HANG_S), rstream.Producer(*address, **LOGIN) as producer:
        await producer.send_wait(STREAM, rstream.AMQPMessage(body=body), timeout=HANG_S)


async def read_with_rstream(address: tuple[str, int], count: int) -> list[bytes]:
    """Begins at the first message."""
    bodies: asyncio.Queue[bytes] = asyncio.Queue()
    async with asyncio.timeout(HANG_S), rstream.Consumer(*address, **LOGIN) as consumer:
        await consumer.subscribe(STREAM, lambda message, _: bodies.put_nowait(message.body),
                                 decoder=rstream.amqp_decoder)
        return [await bodies.get() for _ in range(count)]


def await_live_replicas(cluster: KafkaCluster, address: tuple[str, int]) -> None:
    """rstream reads from a random replica. A killed node is listed until it is declared dead."""
    live = {cluster.stream_address(node)[1] for node in (1, 2, 3) if cluster.lives(node)}
    with StreamPeer(address).log_in() as peer:
        wait_until(lambda: {port for _, port in peer.metadata(STREAM)[STREAM].replicas} <= live,
                   what="metadata without the killed node")


def use_every_protocol(cluster: KafkaCluster, nodes: list[int], key: str,
                       earlier: list[bytes]) -> list[bytes]:
    """Returns the messages that it added to the stream, behind the `earlier` ones."""
    servers, address = cluster.bootstrap_servers(*nodes), cluster.stream_address(nodes[0])
    of_kafka, of_rstream = f"{key} Kafka".encode(), f"{key} rstream".encode()
    sent = [*exchange_through_amq_topic(cluster, nodes, key), of_kafka, of_rstream]
    publish_with_kafka(servers, of_kafka)
    asyncio.run(publish_with_rstream(address, of_rstream))
    stored = read_with_kafka(servers, len(sent))
    assert sorted(stored) == sorted(sent)
    await_live_replicas(cluster, address)
    assert asyncio.run(read_with_rstream(address, len(earlier + stored))) == earlier + stored
    return stored


def test_every_protocol_works_and_loses_nothing_when_a_leader_is_killed(cluster, api):
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap_servers()})
    admin.create_topics([NewTopic(TOPIC, 1)])[TOPIC].result(HANG_S)
    api.do("POST", f"bindings/%2F/e/amq.topic/q/{STREAM}", {"routing_key": "#"})
    stored = use_every_protocol(cluster, [1, 2], "before", [])
    leader = wait_until(lambda: cluster.leader_of(STREAM), what="the stream's leader")
    cluster.kill(leader)
    use_every_protocol(cluster, [node for node in (1, 2, 3) if node != leader], "after", stored)
