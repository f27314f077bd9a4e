"""Retention, DeleteRecords, and the offsets that remain when records are gone."""

import pytest
import timing
from confluent_kafka import KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec
from kafka_client import KafkaClient
from kafka_cluster import KafkaCluster
from stream_peer import Code, StreamPeer
from warren_cluster import wait_until


def fill(producer, topic, count):
    """Writes one batch."""
    client = producer({"linger.ms": 60_000})
    client.list_topics(topic, timeout=timing.HANG_S)
    for number in range(count):
        client.produce(topic, b"%d" % number, b"key", partition=0)
    assert client.flush(timing.HANG_S) == 0


def result_of(futures):
    (future,) = futures.values()
    return future.result(timing.HANG_S)


def bounds(admin, topic):
    return tuple(result_of(admin.list_offsets({TopicPartition(topic, 0): spec})).offset
                 for spec in (OffsetSpec.earliest(), OffsetSpec.latest()))


def delete_below(admin, topic, offset):
    return result_of(admin.delete_records([TopicPartition(topic, 0, offset)])).low_watermark


def first_offset_read(consumer, topic, offset):
    client = consumer()
    client.assign([TopicPartition(topic, 0, offset)])
    return client.poll(timing.HANG_S).offset()


def test_no_protocol_reads_the_deleted_part_of_a_batch(cluster, admin, producer, consumer, channel,
                                                       topic):
    fill(producer, topic, 10)
    assert delete_below(admin, topic, 4) == delete_below(admin, topic, 2) == 4
    assert bounds(admin, topic) == (4, 10)
    assert first_offset_read(consumer, topic, 1) == 4  # out of range, so it starts at the earliest

    channel.basic_qos(prefetch_count=10)
    messages = channel.consume(f"{topic}-0", arguments={"x-stream-offset": "first"})
    assert next(messages)[2] == b"4"
    with StreamPeer(cluster.stream_address(2)).log_in() as client:
        assert client.subscribe(f"{topic}-0") == Code.OK
        assert client.chunk().first_offset == 4
    assert f"delete records below 4 of stream '{topic}-0'" in cluster.logs(1000)


def test_a_refused_deletion_changes_nothing(admin, producer, create_topic):
    plain, compacted = create_topic(), create_topic(1, {"cleanup.policy": "compact"})
    for topic, offset, error in ((plain, 2, KafkaError.OFFSET_OUT_OF_RANGE),
                                 (compacted, 1, KafkaError.POLICY_VIOLATION)):
        fill(producer, topic, 1)
        with pytest.raises(KafkaException) as refused:
            delete_below(admin, topic, offset)
        assert refused.value.args[0].code() == error
        assert bounds(admin, topic) == (0, 1)


def test_an_expired_topic_is_empty_and_goes_on_at_its_end(admin, producer, create_topic):
    topic = create_topic(1, {"retention.ms": "200"})
    for end in (3, 6):
        fill(producer, topic, 3)
        wait_until(lambda end=end: bounds(admin, topic) == (end, end))


def test_a_lowered_size_limit_needs_no_write(cluster, admin, create_topic):
    """It drops more batches than one log entry may."""
    topic = create_topic()
    client = Producer({"bootstrap.servers": cluster.bootstrap_servers(), "batch.num.messages": 1})
    for _ in range(5000):
        client.produce(topic, b"record", partition=0)
    assert client.flush(timing.HANG_S) == 0
    cluster.ctl(2, "configure_kafka_topic", topic, "retention.bytes=1")
    wait_until(lambda: bounds(admin, topic) == (4999, 5000), what="all but the newest to go")


@pytest.fixture(scope="module")
def node():
    with KafkaCluster(nodes=1, settings=["kafka.advertised_host=127.0.0.1"]) as cluster:
        yield cluster


def restore(node, stream, folder, *options):
    return node.ctl(1, "restore", "--vhost", "/", "--queue", stream, *options, str(folder))


def test_a_restore_keeps_the_start_and_the_end(node, tmp_path):
    servers = {"bootstrap.servers": node.bootstrap_servers()}
    admin = AdminClient(servers)
    for topic, start in (("emptied", -1), ("shortened", 4)):
        result_of(admin.create_topics([NewTopic(topic, 1)]))
        fill(lambda settings: Producer(servers | settings), topic, 10)
        delete_below(admin, topic, start)
    node.ctl(1, "backup", "--share", "100", str(tmp_path))
    for topic, expected in (("emptied", (10, 10)), ("shortened", (4, 10))):
        restore(node, f"{topic}-0", tmp_path, "--to-queue", f"{topic}.copy")
        assert bounds(admin, f"{topic}.copy") == expected


def test_a_restore_knows_the_retention_of_topics(node, tmp_path):
    with KafkaClient(node.kafka_address(1)) as client:
        client.create_topic("saved", 2, {"retention.bytes": "-1"})
        client.create_topic("small", 1, {"retention.bytes": "1"})
        client.create_topic("brief", 1, {"retention.ms": "0"})
        for topic in ("saved", "saved", "small"):
            client.produce(topic, 0, [b"record"])
        node.ctl(1, "backup", "--share", "100", str(tmp_path))
        with pytest.raises(AssertionError, match="which its length limit could drop"):
            restore(node, "saved-0", tmp_path, "--to-queue", "small-0", "--append")
        with pytest.raises(AssertionError, match="of its 2 messages, because of its topic's"):
            restore(node, "saved-0", tmp_path, "--to-queue", "brief-0")

        # The topic's setting must override the policy before the records arrive.
        node.ctl(1, "set_policy", "tiny", "^saved", '{"max-length-bytes": 1}')
        admin = AdminClient({"bootstrap.servers": node.bootstrap_servers()})
        result_of(admin.delete_topics(["saved"]))
        assert "Restored 2 messages" in restore(node, "saved-0", tmp_path)
        assert client.settings_of("saved", "retention.bytes") == {"retention.bytes": "-1"}
        assert bounds(admin, "saved") == (0, 2)
