"""The requests of Kafka's transactions, and a producer that sends them one at a time."""

import collections
from collections.abc import Callable, Sequence
from typing import Any

from kafka_client import ERROR, FETCH, PRODUCE, THROTTLE, by_topic, one_partition, succeeded
from kafka_peer import (
    BOOL,
    INT16,
    INT32,
    INT64,
    STRING,
    Api,
    KafkaPeer,
    Record,
    Struct,
    parse_batches,
    record_batch,
)
from warren_cluster import wait_until

TRANSACTIONAL, CONTROL = 16, 32  # in a batch's attributes
RETRIABLE = {5, 6, 7, 14, 15, 16, 19, 51}
TRANSACTION = ("transaction", STRING)
PRODUCER = [("producer", INT64), ("epoch", INT16)]
PARTITIONS = ("topics", [("name", STRING), ("partitions", [INT32])])

INIT_PRODUCER_ID = Api(22, 2, [TRANSACTION, ("timeout_ms", INT32, "0+", 300_000),
                               ("producer", INT64, "3+", -1), ("epoch", INT16, "3+", -1)],
                       [THROTTLE, ERROR, *PRODUCER])
ADD_PARTITIONS = Api(24, 3, [TRANSACTION, *PRODUCER, PARTITIONS], [THROTTLE, by_topic(ERROR)])
ADD_OFFSETS = Api(25, 3, [TRANSACTION, *PRODUCER, ("group", STRING)], [THROTTLE, ERROR])
END_TXN = Api(26, 3, [TRANSACTION, *PRODUCER, ("commit", BOOL)],
              [THROTTLE, ERROR, ("producer", INT64, "5+"), ("epoch", INT16, "5+")])
TXN_OFFSET_COMMIT = Api(28, 3, [
    TRANSACTION, ("group", STRING), *PRODUCER, ("generation", INT32, "3+", -1),
    ("member", STRING, "3+"), ("instance", STRING, "3+", None),
    by_topic(("offset", INT64), ("leader_epoch", INT32, "2+", -1), ("metadata", STRING))],
    [THROTTLE, by_topic(ERROR)])
WRITE_TXN_MARKERS = Api(27, 1, [
    ("markers", [*PRODUCER, ("commit", BOOL), PARTITIONS, ("coordinator_epoch", INT32)])],
    [("markers", [("producer", INT64), by_topic(ERROR)])])
DESCRIBE_PRODUCERS = Api(61, 0, [PARTITIONS], [THROTTLE, by_topic(
    ERROR, ("message", STRING),
    ("producers", [("producer", INT64), ("epoch", INT32), ("sequence", INT32), ("time", INT64),
                   ("coordinator_epoch", INT32), ("start_offset", INT64)]))])
DESCRIBE_TRANSACTIONS = Api(65, 0, [("transactions", [STRING])], [THROTTLE, ("transactions", [
    ERROR, TRANSACTION, ("state", STRING), ("timeout_ms", INT32), ("start_ms", INT64), *PRODUCER,
    PARTITIONS])])
LIST_TRANSACTIONS = Api(66, 0, [
    ("states", [STRING]), ("producers", [INT64]), ("older_than_ms", INT64, "1+", -1)],
    [THROTTLE, ERROR, ("unknown_states", [STRING]),
     ("transactions", [TRANSACTION, ("producer", INT64), ("state", STRING)])])


def retried(request: Callable[[], Struct]) -> Struct:
    """The first result without a retriable error. For a response with topics, it is the result of
    the first partition."""
    results = []

    def is_final() -> bool:
        response = request()
        results.append(response if "error" in response else response.topics[0].partitions[0])
        return results[-1].error not in RETRIABLE

    wait_until(is_final)
    return results[-1]


def visible_values(peer: KafkaPeer, topic: str, partition: int = 0,
                   committed: bool = True) -> list[bytes | None]:
    """What a consumer could read now. It relies on Warren to omit aborted batches."""
    values: list[bytes | None] = []
    wanted = one_partition(topic, partition, offset=0)
    while batches := parse_batches(succeeded(retried(lambda: peer.call(
            FETCH, 4, wait_ms=0, isolation=committed, topics=wanted))).records):
        values += [record.value for batch in batches if not batch.attributes & CONTROL
                   for record in batch.records]
        last = batches[-1]
        wanted[0]["partitions"][0]["offset"] = last.base_offset + last.last_offset_delta + 1
    return values


class TransactionalProducer:
    """`version` is Kafka's transaction.version: with 2, partitions and groups are added implicitly,
    and each transaction has its own epoch. `peer` may be replaced at any time."""

    def __init__(self, peer: KafkaPeer, name: str, timeout_ms: int = 300_000,
                 version: int = 1) -> None:
        self.peer, self.name, self.version = peer, name, version
        given = succeeded(retried(lambda: peer.call(INIT_PRODUCER_ID, 4, transaction=name,
                                                    timeout_ms=timeout_ms)))
        self.id, self.epoch = given.producer, given.epoch
        self.sequences: collections.Counter[tuple[str, int]] = collections.Counter()

    def call(self, api: Api, version: int, **values: Any) -> Struct:
        return retried(lambda: self.peer.call(api, version, transaction=self.name,
                                              producer=self.id, epoch=self.epoch, **values))

    def add(self, topic: str, *partitions: int) -> Struct:
        return self.call(ADD_PARTITIONS, 3, topics=[{"name": topic, "partitions": partitions}])

    def offer(self, topic: str, partition: int, records: Sequence[Record | bytes]) -> Struct:
        """Sends only Produce, which may fail."""
        batch = record_batch(records, attributes=TRANSACTIONAL, producer_id=self.id,
                             producer_epoch=self.epoch,
                             base_sequence=self.sequences[topic, partition])
        result = retried(lambda: self.peer.call(
            PRODUCE, 12 if self.version == 2 else 9, transaction=self.name,
            topics=one_partition(topic, partition, records=batch)))
        if result.error == 0:
            self.sequences[topic, partition] += len(records)
        return result

    def send(self, topic: str, partition: int, records: Sequence[Record | bytes]) -> int:
        """Returns the first offset."""
        if self.version == 1:
            succeeded(self.add(topic, partition))
        return int(succeeded(self.offer(topic, partition, records)).offset)

    def send_offset(self, group: str, topic: str, partition: int, offset: int) -> None:
        if self.version == 1:
            succeeded(self.call(ADD_OFFSETS, 3, group=group))
        succeeded(self.call(TXN_OFFSET_COMMIT, 5 if self.version == 2 else 3, group=group,
                            topics=one_partition(topic, partition, offset=offset)))

    def end(self, commit: bool) -> Struct:
        result = self.call(END_TXN, 5 if self.version == 2 else 3, commit=commit)
        if self.version == 2 and result.error == 0:
            self.id, self.epoch = result.producer, result.epoch
            self.sequences.clear()
        return result

    def commit(self) -> None:
        succeeded(self.end(True))

    def abort(self) -> None:
        succeeded(self.end(False))
