"""Kafka's transactions and KIP-848 groups give errors in a mixed cluster, and work after its
upgrade."""

import contextlib

import pytest
import released
import timing
from confluent_kafka import Consumer, KafkaException, Producer
from fleet import Fleet, Node
from kafka_cluster import KAFKA_OFFSET
from released_topics_test import QUIET, connect
from secret_test import released_server
from warren_cluster import wait_until


def servers(node: Node) -> dict[str, str]:
    return {"bootstrap.servers": f"{node.host}:{node.port + KAFKA_OFFSET}", "log_level": "0"}


def start_producer(node: Node) -> Producer:
    producer = Producer({**servers(node), "transactional.id": "payments"})
    producer.init_transactions(timing.HANG_S)
    return producer


def consume(node: Node, count: int) -> list[bytes | None]:
    with contextlib.closing(Consumer({
            **servers(node), "group.id": "readers", "group.protocol": "consumer",
            "auto.offset.reset": "earliest"})) as consumer:
        consumer.subscribe(["orders"])
        records = consumer.consume(count, timing.HANG_S)
        for record in records:
            if record.error():
                raise KafkaException(record.error())
        return [record.value() for record in records]


@pytest.mark.skipif(released.LEVEL != 4, reason="not applicable to this release")
def test_clients_get_errors_until_the_upgrade_is_finalized(fleet: Fleet) -> None:
    one, two, three = fleet.start(3, QUIET, server=released_server())

    def upgrade(node: Node) -> None:
        node.kill().start(*fleet.founders(3), QUIET, "kafka.enabled = true",
                          f"kafka.advertised_host = {node.host}",
                          f"kafka.listeners.tcp.default = {node.host}:{node.port + KAFKA_OFFSET}")
        node.ready()

    upgrade(one)
    with connect(one) as client:
        wait_until(client.brokers, what="the upgraded node's address")
        client.create_topic("orders")
        client.produce("orders", 0, [b"plain"])
    with pytest.raises(KafkaException, match="upgrade") as refused:
        start_producer(one)
    assert refused.value.args[0].fatal()
    with pytest.raises(KafkaException, match="(?i)fatal"):
        consume(one, 1)

    upgrade(two)
    upgrade(three)
    one.ctl("enable_feature_flag", "all")
    producer = start_producer(two)
    for value, end in ((b"aborted", producer.abort_transaction),
                       (b"committed", producer.commit_transaction)):
        producer.begin_transaction()
        producer.produce("orders", value)
        assert producer.flush(timing.HANG_S) == 0
        end(timing.HANG_S)
    assert consume(three, 2) == [b"plain", b"committed"]
