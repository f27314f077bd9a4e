"""A restore keeps the start and the settings of a topic that has changed, or was created again."""

import pathlib
import subprocess
from collections.abc import Iterator

import pytest
from kafka_client import KafkaClient
from kafka_cluster import KafkaCluster
from kafka_compaction import EAGER
from kafka_peer import Record
from management import Management
from warren_cluster import CTL, HTTP_OFFSET, wait_until

TOPICS = "warren/kafka/topics/%2F"
COMPACT = {"cleanup.policy": "compact"}


@pytest.fixture(scope="module")
def node() -> Iterator[KafkaCluster]:
    with KafkaCluster(nodes=1) as cluster:
        yield cluster


@pytest.fixture
def client(node: KafkaCluster) -> Iterator[KafkaClient]:
    with KafkaClient(node.kafka_address(1)) as opened:
        yield opened


def api_of(node: KafkaCluster) -> Management:
    return Management(node.port(1) + HTTP_OFFSET)


def warnings_of_restore(node: KafkaCluster, folder: pathlib.Path, *options: str) -> str:
    done = subprocess.run(
        [CTL, "--node", node.http_address(1), "restore", "--vhost", "/", *options, str(folder)],
        capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    return done.stderr


def back_up_and_delete(node: KafkaCluster, client: KafkaClient, topic: str,
                       folder: pathlib.Path) -> None:
    client.create_topic(topic, 2, COMPACT)
    for partition in range(2):
        client.produce(topic, partition, [Record(b"3.50", key=b"tea")])
    node.ctl(1, "backup", "--share", "100", str(folder))
    api_of(node).do("DELETE", f"{TOPICS}/{topic}")


def test_an_unused_topic_that_was_created_again_gets_its_settings_back(
        node: KafkaCluster, client: KafkaClient, tmp_path: pathlib.Path) -> None:
    back_up_and_delete(node, client, "prices", tmp_path)
    client.create_topic("prices")
    assert "would get the backup's settings" in warnings_of_restore(
        node, tmp_path, "--dry-run", "--queue", "prices-0")
    assert client.settings_of("prices", "cleanup.policy") != COMPACT
    for partition in range(2):
        assert warnings_of_restore(node, tmp_path, "--queue", f"prices-{partition}") == ""
    assert client.settings_of("prices", "cleanup.policy") == COMPACT
    assert api_of(node).get(f"{TOPICS}/prices")["records"] == 2


@pytest.mark.parametrize("topic", ["written", "configured"])
def test_a_topic_with_its_own_records_or_settings_is_not_changed_but_named(
        node: KafkaCluster, client: KafkaClient, tmp_path: pathlib.Path, topic: str) -> None:
    back_up_and_delete(node, client, topic, tmp_path)
    client.create_topic(topic, 1, {"retention.bytes": "5000"} if topic == "configured" else {})
    if topic == "written":
        client.produce(topic, 0, [b"new"])
    warnings = warnings_of_restore(node, tmp_path, "--queue", f"{topic}-1")
    assert "cleanup.policy is unset instead of compact" in warnings
    assert ("retention.bytes is 5000 instead of unset" in warnings) == (topic == "configured")
    assert client.settings_of(topic, "cleanup.policy") == {"cleanup.policy": "delete"}


def test_a_stream_that_was_declared_with_another_retention_is_named(
        node: KafkaCluster, tmp_path: pathlib.Path) -> None:
    def declare(age: str) -> None:
        api_of(node).do("PUT", "queues/%2F/events", {
            "durable": True, "arguments": {"x-queue-type": "stream", "x-max-age": age}})

    declare("1Y")
    node.ctl(1, "backup", "--share", "100", str(tmp_path))
    api_of(node).do("DELETE", "queues/%2F/events")
    declare("1h")
    assert "x-max-age is 1h instead of 1Y" in warnings_of_restore(
        node, tmp_path, "--queue", "events")


def test_a_topic_that_is_no_longer_compacted_keeps_the_gap_at_its_start(
        node: KafkaCluster, client: KafkaClient, tmp_path: pathlib.Path) -> None:
    def state() -> tuple[int, int, int]:
        [row] = api_of(node).get(f"{TOPICS}/former/partitions")
        return row["first_offset"], row["end_offset"], row["records"]

    client.create_topic("former", 1, EAGER)
    for _ in range(5):
        client.produce("former", 0, [Record(b"value", key=b"key")])
    wait_until(lambda: state() == (0, 5, 1), what="the cleaner")
    node.ctl(1, "configure_kafka_topic", "former", "cleanup.policy=delete",
             "max.compaction.lag.ms=")
    for generation in ("first", "second"):  # the backup of a restored topic has the gap too
        client.produce("former", 0, [Record(b"value", key=b"key")])
        saved = state()
        node.ctl(1, "backup", "--share", "100", str(tmp_path / generation))
        api_of(node).do("DELETE", f"{TOPICS}/former")
        assert warnings_of_restore(node, tmp_path / generation, "--topic", "former") == ""
        assert state() == saved and saved[0] == 0
        assert client.read("former", 0, 4)[0].offset == 4
