"""KafkaClient: everyday operations on topics and groups, each as one request that must succeed. It
has no threads, and stays on the node that it was given."""

from collections.abc import Mapping, Sequence
from typing import Any

import timing
from kafka_peer import (
    BOOL,
    BYTES,
    INT8,
    INT16,
    INT32,
    INT64,
    STRING,
    Api,
    Codec,
    Fields,
    KafkaPeer,
    Record,
    Struct,
    parse_records,
    record_batch,
)

NEVER = 999  # for a request whose flexible versions are not described
TIMEOUT_MS = int(timing.HANG_S * 1000)
THROTTLE, ERROR = ("throttle", INT32), ("error", INT16)


def by_topic(*fields: tuple[Any, ...]) -> tuple[str, Fields]:
    return "topics", [("name", STRING), ("partitions", [("index", INT32), *fields])]


def one_partition(topic: str, index: int, **values: Any) -> list[dict[str, Any]]:
    return [{"name": topic, "partitions": [{"index": index, **values}]}]


METADATA = Api(3, NEVER, [("topics", [STRING])], [
    ("brokers", [("id", INT32), ("host", STRING), ("port", INT32), ("rack", STRING)]),
    ("controller", INT32),
    ("topics", [ERROR, ("name", STRING), ("internal", BOOL), ("partitions", [
        ERROR, ("index", INT32), ("leader", INT32), ("replicas", [INT32]), ("isr", [INT32])])])])
CREATE_TOPICS = Api(19, NEVER, [
    ("topics", [("name", STRING), ("partitions", INT32), ("replication", INT16, "0+", -1),
                ("assignments", [INT32]), ("settings", [("name", STRING), ("value", STRING)])]),
    ("timeout", INT32, "0+", TIMEOUT_MS), ("validate_only", BOOL)],
    [THROTTLE, ("topics", [("name", STRING), ERROR, ("message", STRING)])])
DESCRIBE_CONFIGS = Api(32, NEVER, [
    ("resources", [("type", INT8, "0+", 2), ("name", STRING), ("keys", [STRING])]),
    ("synonyms", BOOL)],
    [THROTTLE, ("results", [ERROR, ("message", STRING), ("type", INT8), ("name", STRING), (
        "settings", [("name", STRING), ("value", STRING), ("read_only", BOOL), ("source", INT8),
                     ("sensitive", BOOL),
                     ("synonyms", [("name", STRING), ("value", STRING), ("source", INT8)])])])])
PRODUCE = Api(0, 9, [("transaction", STRING, "0+", None), ("acks", INT16, "0+", -1),
                     ("timeout", INT32, "0+", TIMEOUT_MS), by_topic(("records", BYTES))],
              [by_topic(ERROR, ("offset", INT64), ("time", INT64), ("start", INT64, "5+"),
                        ("record_errors", [("index", INT32), ("message", STRING)], "8+"),
                        ("message", STRING, "8+")), THROTTLE])
FETCH = Api(1, NEVER, [
    ("replica", INT32, "0+", -1), ("wait_ms", INT32, "0+", TIMEOUT_MS // 2),
    ("min_bytes", INT32, "0+", 1), ("max_bytes", INT32, "0+", 1 << 20), ("isolation", INT8),
    by_topic(("offset", INT64), ("max_bytes", INT32, "0+", 1 << 20))],
    [THROTTLE, by_topic(ERROR, ("end", INT64), ("stable", INT64),
                        ("aborted", [("producer", INT64), ("offset", INT64)]), ("records", BYTES))])
OFFSET_COMMIT = Api(8, NEVER, [
    ("group", STRING), ("generation", INT32), ("member", STRING), ("retention", INT64, "0+", -1),
    by_topic(("offset", INT64), ("metadata", STRING))], [by_topic(ERROR)])
OFFSET_FETCH = Api(9, NEVER, [("group", STRING),
                              ("topics", [("name", STRING), ("partitions", [INT32])])],
                   [by_topic(("offset", INT64), ("metadata", STRING), ERROR)])
JOIN_GROUP = Api(11, NEVER, [
    ("group", STRING), ("session_ms", INT32, "0+", 300_000), ("member", STRING),
    ("type", STRING, "0+", "consumer"), ("protocols", [("name", STRING), ("metadata", BYTES)])],
    [ERROR, ("generation", INT32), ("protocol", STRING), ("leader", STRING), ("member", STRING),
     ("members", [("id", STRING), ("metadata", BYTES)])])
SYNC_GROUP = Api(14, NEVER, [("group", STRING), ("generation", INT32), ("member", STRING),
                             ("assignments", [("member", STRING), ("assignment", BYTES)])],
                 [ERROR, ("assignment", BYTES)])
LEAVE_GROUP = Api(13, NEVER, [("group", STRING), ("member", STRING)], [ERROR])


def consumer_bytes(topics: Sequence[Any], values: Sequence[Any]) -> bytes:
    """The metadata or the assignment of a consumer."""
    return Codec(0, False).encode_struct(
        [("version", INT16), ("topics", topics), ("user_data", BYTES)], {"topics": values})


def succeeded(result: Struct) -> Struct:
    assert result.error == 0, result
    return result


class KafkaClient(KafkaPeer):
    def brokers(self) -> set[tuple[str, int]]:
        return {(one.host, one.port) for one in self.call(METADATA, 1, topics=[]).brokers}

    def create_topic(self, name: str, partitions: int = 1,
                     settings: Mapping[str, str] | None = None, factor: int = -1) -> None:
        given = [{"name": key, "value": value} for key, value in (settings or {}).items()]
        succeeded(self.call(CREATE_TOPICS, 2, topics=[
            {"name": name, "partitions": partitions, "settings": given,
             "replication": factor}]).topics[0])

    def factor_of(self, topic: str) -> int:
        return len(self.call(METADATA, 1, topics=[topic]).topics[0].partitions[0].replicas)

    def settings_of(self, topic: str, *keys: str) -> dict[str, str]:
        [result] = self.call(DESCRIBE_CONFIGS, 1, resources=[{"name": topic, "keys": keys}]).results
        return {one.name: one.value for one in succeeded(result).settings}

    def offer(self, topic: str, partition: int, records: Sequence[Record | bytes],
              **header: int) -> tuple[int, int]:
        """Returns the error code and the first offset. `header` is as for record_batch()."""
        result = self.call(PRODUCE, 3, topics=one_partition(
            topic, partition, records=record_batch(records, **header))).topics[0].partitions[0]
        return result.error, result.offset

    def produce(self, topic: str, partition: int, records: Sequence[Record | bytes],
                **header: int) -> int:
        error, offset = self.offer(topic, partition, records, **header)
        assert error == 0, error
        return offset

    def read(self, topic: str, partition: int, last: int) -> list[Record]:
        """From offset 0 up to at least the offset `last`."""
        records: list[Record] = []
        while (offset := records[-1].offset + 1 if records else 0) <= last:
            response = self.call(FETCH, 4, topics=one_partition(topic, partition, offset=offset))
            more = parse_records(succeeded(response.topics[0].partitions[0]).records)
            assert more, f"nothing at offset {offset} of {topic}"
            records += more
        return records

    def commit(self, group: str, topic: str, partition: int, offset: int,
               metadata: str = "") -> None:
        """The group must have no members."""
        succeeded(self.call(OFFSET_COMMIT, 2, group=group, generation=-1, topics=one_partition(
            topic, partition, offset=offset, metadata=metadata)).topics[0].partitions[0])

    def committed(self, group: str, topic: str, partition: int) -> tuple[int, str]:
        response = self.call(OFFSET_FETCH, 1, group=group,
                             topics=[{"name": topic, "partitions": [partition]}])
        result = succeeded(response.topics[0].partitions[0])
        return result.offset, result.metadata

    def join(self, group: str, topic: str) -> Struct:
        """As the only member. The group then waits for assign()."""
        return succeeded(self.call(JOIN_GROUP, 0, group=group, protocols=[
            {"name": "range", "metadata": consumer_bytes([STRING], [topic])}]))

    def assign(self, group: str, joined: Struct, topic: str, partitions: Sequence[int]) -> None:
        assignment = consumer_bytes([("name", STRING), ("partitions", [INT32])],
                                    [{"name": topic, "partitions": partitions}])
        succeeded(self.call(SYNC_GROUP, 0, group=group, generation=joined.generation,
                            member=joined.member,
                            assignments=[{"member": joined.member, "assignment": assignment}]))

    def leave(self, group: str, joined: Struct) -> None:
        succeeded(self.call(LEAVE_GROUP, 0, group=group, member=joined.member))
