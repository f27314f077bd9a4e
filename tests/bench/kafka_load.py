"""Load from librdkafka's clients, for Warren and for Apache Kafka."""

import contextlib
import dataclasses
import os
import time
from collections.abc import Iterator
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec
from warren_cluster import wait_until

MAX_BATCH_BYTES = 2 << 20
DISTINCT_BODIES = 4099  # more than a batch has, so that nothing can be compressed
TRICKLE_INTERVAL_S = 0.01
TIMEOUT_S = 180  # Kafka is very slow until Java has compiled it
Settings = dict[str, Any]


def in_batches(records: int) -> Settings:
    """An idempotent producer whose batches do not depend on the machine's speed."""
    return {"enable.idempotence": True, "batch.num.messages": records, "linger.ms": 1000,
            "batch.size": MAX_BATCH_BYTES, "message.max.bytes": MAX_BATCH_BYTES}


def flush(producer: Producer) -> None:
    assert producer.flush(TIMEOUT_S) == 0, "records were not acknowledged"


def receive(consumer: Consumer, records: int) -> None:
    while records > 0:
        received = consumer.consume(min(records, 2000), TIMEOUT_S)
        assert received, f"{records} records have not arrived"
        assert not any(one.error() for one in received), {str(one.error()) for one in received}
        records -= len(received)


@dataclasses.dataclass
class Topic:
    """Its clients have their default settings, unless others are given."""

    servers: str
    name: str
    partitions: int

    def producer(self, settings: Settings | None = None) -> Producer:
        def on_failure(error: object, _record: object) -> None:
            assert not error, f"a record was refused: {error}"

        producer = Producer({"bootstrap.servers": self.servers, "log_level": 0,
                             "delivery.report.only.error": True, "on_delivery": on_failure,
                             **(settings or {})})
        producer.list_topics(self.name, TIMEOUT_S)
        return producer

    def consumer(self, settings: Settings | None = None) -> contextlib.closing[Consumer]:
        """It reads all partitions from their beginning."""
        consumer = Consumer({"bootstrap.servers": self.servers, "log_level": 0,
                             "group.id": self.name, **(settings or {})})
        consumer.assign([TopicPartition(self.name, index, 0) for index in range(self.partitions)])
        return contextlib.closing(consumer)

    def write(self, records: int, size: int, settings: Settings | None = None,
              window: int = 64_000) -> None:
        """The partitions take turns. It waits for the acknowledgements after each `window`."""
        bodies = [os.urandom(size) for _ in range(DISTINCT_BODIES)]
        producer = self.producer(settings)
        for first in range(0, records, window):
            for number in range(first, min(first + window, records)):
                producer.produce(self.name, bodies[number % DISTINCT_BODIES],
                                 partition=number % self.partitions)
            flush(producer)

    def read(self, records: int, settings: Settings | None = None) -> None:
        """By default, a consumer with a full buffer would pause for a second."""
        with self.consumer({"fetch.queue.backoff.ms": 10, **(settings or {})}) as consumer:
            receive(consumer, records)

    def trickle(self, producer: Producer, records: int) -> None:
        """Writes single records to the first partition."""
        for _ in range(records):
            producer.produce(self.name, bytes(100), partition=0)
            flush(producer)
            time.sleep(TRICKLE_INTERVAL_S)

    def transact(self, producer: Producer, seconds: float) -> list[float]:
        """Commits transactions with one record for each partition, and returns their durations."""
        durations, end = [], time.monotonic() + seconds
        while (began := time.monotonic()) < end:
            producer.begin_transaction()
            for index in range(self.partitions):
                producer.produce(self.name, bytes(100), partition=index)
            producer.commit_transaction(TIMEOUT_S)
            durations.append(time.monotonic() - began)
        return durations


def is_served(admin: AdminClient, name: str, partitions: int) -> bool:
    """Kafka confirms a new topic before its leaders have created their partitions."""
    asked = {TopicPartition(name, index): OffsetSpec.latest() for index in range(partitions)}
    with contextlib.suppress(KafkaException):
        return all(one.result() for one in admin.list_offsets(asked, request_timeout=10).values())
    return False


@contextlib.contextmanager
def topic(servers: str, partitions: int = 1) -> Iterator[Topic]:
    name = f"bench-{time.monotonic_ns()}"
    admin = AdminClient({"bootstrap.servers": servers, "log_level": 0})
    settings = {"max.message.bytes": str(MAX_BATCH_BYTES)}
    admin.create_topics([NewTopic(name, partitions, 3, config=settings)])[name].result()
    wait_until(lambda: is_served(admin, name, partitions), TIMEOUT_S, what="the topic's leaders")
    yield Topic(servers, name, partitions)
    admin.delete_topics([name])[name].result()
