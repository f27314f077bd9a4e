"""The flows of Kafka's protocol, through librdkafka.

In the first, idempotent producers write to a classic group. In the second, the members of a KIP-848
group copy the records to another topic in transactions, where each must appear exactly once.
"""

import contextlib
import functools
import itertools
import random
from collections.abc import Sequence
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from kafka_client import CREATE_TOPICS, KafkaClient
from soak_cluster import Endpoint
from soak_ledger import Ledger
from soak_load import CLIENT_TIMEOUT_S, RETENTION_BYTES, Load, Steps
from warren_cluster import wait_until

PARTITIONS = 3
TOPIC, SOURCE, SINK = "kafka", "kafka-source", "kafka-transactions"
CLASSIC = {"session.timeout.ms": 10_000, "heartbeat.interval.ms": 1000}


def settings(node: Endpoint) -> dict[str, Any]:
    return {"bootstrap.servers": node.listener("kafka"), "reconnect.backoff.max.ms": 1000,
            "log_level": 2}


def member(node: Endpoint, group: str, own: dict[str, Any]) -> contextlib.closing[Consumer]:
    return contextlib.closing(Consumer(settings(node) | own | {
        "group.id": group, "auto.offset.reset": "earliest", "isolation.level": "read_committed"}))


def publish(topic: str, node: Endpoint, ledger: Ledger) -> Steps:
    producer = Producer(settings(node) | {"enable.idempotence": True})
    outcomes: list[object] = []
    for partition in itertools.cycle(range(PARTITIONS)):
        with ledger.sending() as body:
            producer.produce(topic, body, partition=partition,
                             on_delivery=lambda error, _: outcomes.append(error))
            producer.flush(CLIENT_TIMEOUT_S)
            assert outcomes == [None], outcomes
        outcomes.clear()
        yield True


def consume(node: Endpoint, ledger: Ledger) -> Steps:
    # When librdkafka closes, it discards the records that were not polled, but by default it stores
    # the offset of a transaction marker behind them. The next member would skip those records.
    with member(node, ledger.name, CLASSIC | {"enable.auto.offset.store": False}) as consumer:
        consumer.subscribe([ledger.name])
        while True:
            record: Any = consumer.poll(1)
            if record is not None:
                assert not record.error(), record.error()
                ledger.receive(record.value(), (record.partition(), record.offset()))
                consumer.store_offsets(record)
            yield record is not None


def transact(producer: Producer, consumer: Consumer, records: Sequence[Any], commits: bool) -> None:
    producer.begin_transaction()
    for record in records:
        producer.produce(SINK, record.value() if commits else b"aborted",
                         partition=random.randrange(PARTITIONS))
    ends = {record.partition(): record.offset() + 1 for record in records}
    producer.send_offsets_to_transaction([TopicPartition(SOURCE, *end) for end in ends.items()],
                                         consumer.consumer_group_metadata(), CLIENT_TIMEOUT_S)
    producer.flush(CLIENT_TIMEOUT_S)
    (producer.commit_transaction if commits else producer.abort_transaction)(CLIENT_TIMEOUT_S)


def copy(transactional_id: str, node: Endpoint) -> Steps:
    def on_revoke(_consumer: Consumer, partitions: list[TopicPartition]) -> None:
        revoked = {one.partition for one in partitions}
        records[:] = [one for one in records if one.partition() not in revoked]

    records: list[Any] = []
    # The idle limit ends a hang of librdkafka: see docs/reference/kafka.md.
    producer = Producer(settings(node) | {"transactional.id": transactional_id,
                                          "connections.max.idle.ms": 20_000})
    producer.init_transactions(CLIENT_TIMEOUT_S)
    with member(node, SOURCE,
                {"group.protocol": "consumer", "enable.auto.commit": False}) as consumer:
        consumer.subscribe([SOURCE], on_revoke=on_revoke)
        while True:
            while (record := consumer.poll(0 if records else 1)) is not None:
                assert not record.error(), record.error()
                records.append(record)
            if records:
                if random.random() < 0.1:
                    transact(producer, consumer, records, commits=False)
                transact(producer, consumer, records, commits=True)
            yield bool(records)
            records.clear()


def create_topic(node: Endpoint, name: str, partitions: int, settings: dict[str, object]) -> None:
    def exists() -> bool:
        [result] = client.call(CREATE_TOPICS, 2, topics=[
            {"name": name, "partitions": partitions,
             "settings": [{"name": key, "value": str(value)}
                          for key, value in settings.items()]}]).topics
        if result.error in (KafkaError.NOT_CONTROLLER, KafkaError.REQUEST_TIMED_OUT):
            return False
        assert result.error in (0, KafkaError.TOPIC_ALREADY_EXISTS), result
        return True

    with KafkaClient(node.address("kafka")) as client:
        wait_until(exists, interval=1, what=f"the topic {name}")


def create_flow_topic(node: Endpoint, name: str) -> None:
    create_topic(node, name, PARTITIONS, {"retention.bytes": RETENTION_BYTES // PARTITIONS})


def start(load: Load) -> None:
    for name in (TOPIC, SOURCE, SINK):
        create_flow_topic(load.nodes[0], name)
    load.add_flow(TOPIC, functools.partial(publish, TOPIC), consume)
    load.add_flow(SINK, functools.partial(publish, SOURCE), consume)
    for name, nodes in (("kafka-copier", load.nodes), ("kafka-copier-1", load.nodes[:1])):
        load.add_receiver(name, functools.partial(copy, name), nodes)
