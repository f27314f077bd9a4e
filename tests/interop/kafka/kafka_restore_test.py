"""A restore does not bring back the records that DeleteRecords has cut out of a batch."""

import pathlib
import random
from collections.abc import Iterator

import pytest
from kafka_client import (
    ERROR,
    FETCH,
    NEVER,
    THROTTLE,
    KafkaClient,
    by_topic,
    one_partition,
    succeeded,
)
from kafka_cluster import KafkaCluster
from kafka_peer import INT32, INT64, Api, parse_records
from stream_peer import Code, StreamPeer

DELETE_RECORDS = Api(21, NEVER, [by_topic(("offset", INT64)), ("timeout_ms", INT32)],
                     [THROTTLE, by_topic(("start", INT64), ERROR)])
VALUES = [b"%d" % number for number in range(5)]
# What is left of them needs two parts.
LARGE_VALUES = [value + random.Random(value).randbytes(400_000) for value in VALUES]
SAVED = {"plain": VALUES, "gzip": VALUES, "entries": VALUES, "large": LARGE_VALUES}
START = 2
PRODUCER = {"producer_id": 7, "producer_epoch": 0, "base_sequence": 0}


@pytest.fixture(scope="module")
def node() -> Iterator[KafkaCluster]:
    with KafkaCluster(nodes=1, settings=["kafka.advertised_host=127.0.0.1"]) as cluster:
        yield cluster


def delete_below(client: KafkaClient, topic: str, offset: int) -> None:
    response = client.call(DELETE_RECORDS, 1, topics=one_partition(topic, 0, offset=offset))
    succeeded(response.topics[0].partitions[0])


def records_from(client: KafkaClient, topic: str, offset: int) -> list[tuple[int, bytes | None]]:
    records: list[tuple[int, bytes | None]] = []
    while True:
        response = client.call(FETCH, 4, topics=one_partition(topic, 0, offset=offset))
        partition = succeeded(response.topics[0].partitions[0])
        records += [(one.offset, one.value) for one in parse_records(partition.records)]
        if (offset := records[-1][0] + 1) == partition.end:
            return records


@pytest.fixture(scope="module")
def backup(node: KafkaCluster, tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """Each topic has one batch, and starts within it."""
    with KafkaClient(node.kafka_address(1)) as client:
        for topic, values in SAVED.items():
            client.create_topic(topic)
            if topic == "entries":
                with StreamPeer(node.stream_address(1)).log_in() as publisher:
                    assert publisher.declare_publisher("entries-0") == Code.OK
                    publisher.publish(values)
            else:
                client.produce(topic, 0, values, attributes=int(topic == "gzip"), **PRODUCER)
            delete_below(client, topic, START)
    folder = tmp_path_factory.mktemp("backup")
    node.ctl(1, "backup", "--share", "100", str(folder))
    return folder


@pytest.mark.parametrize("topic", SAVED)
def test_deleted_records_stay_deleted_at_any_offsets(node: KafkaCluster, backup: pathlib.Path,
                                                     topic: str) -> None:
    def restore(*options: str) -> None:
        assert "Restored 3 messages" in node.ctl(1, "restore", "--vhost", "/", "--queue",
                                                 f"{topic}-0", *options, str(backup))

    kept = SAVED[topic][START:]
    with KafkaClient(node.kafka_address(1)) as client:
        restore("--to-queue", f"{topic}.copy")
        assert records_from(client, f"{topic}.copy", START) == list(enumerate(kept, START))
        if topic != "entries":
            assert client.produce(f"{topic}.copy", 0, VALUES, **PRODUCER) == 0, "it is a repetition"
        restore("--append")
        assert records_from(client, topic, 5) == list(enumerate(kept, 5))
        delete_below(client, topic, -1)
        with pytest.raises(AssertionError, match="is empty, but has used offsets"):
            restore()
        restore("--append")
        assert records_from(client, topic, 8) == list(enumerate(kept, 8))
