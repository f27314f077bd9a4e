"""Transactions that span several pages of a partition's index."""

import random

import pytest
from kafka_client import PRODUCE, KafkaClient, one_partition, succeeded
from kafka_cluster import KafkaCluster
from kafka_peer import record_batch
from kafka_regrouping_test import AT_ONCE, SETTINGS, regrouped
from kafka_transactions import TRANSACTIONAL, TransactionalProducer, retried, visible_values
from stream_peer import Code, StreamPeer
from warren_cluster import wait_until

TOPIC, ROUNDS, BATCHES = "long", 24, 500
SMALL_LOG = ["warren.queue_groups=1", "warren.snapshot_after_bytes=1048576",
             "warren.snapshot_interval_ms=1000", "warren.entry_cache_bytes=1048576"]


def send_batches(writer):
    """Partition 1 gets a few larger ones, so that regrouping has something to separate."""
    for number in range(BATCHES):
        partition = int(number % 20 == 0)
        batch = record_batch([b"x" * (4000 if partition else 1)], attributes=TRANSACTIONAL,
                             producer_id=writer.id, producer_epoch=writer.epoch,
                             base_sequence=writer.sequences[TOPIC, partition])
        writer.sequences[TOPIC, partition] += 1
        writer.peer.send(PRODUCE, 9, transaction=writer.name,
                         topics=one_partition(TOPIC, partition, records=batch))
    for _ in range(BATCHES):
        succeeded(writer.peer.receive().topics[0].partitions[0])


def assert_every_node_reads(cluster, expected):
    for node in (1, 2, 3):
        with KafkaClient(cluster.kafka_address(node)) as client:
            wait_until(lambda: len(visible_values(client, TOPIC)) >= len(expected))
            assert visible_values(client, TOPIC) == expected
            assert visible_values(client, TOPIC, 1) == []
        with StreamPeer(cluster.stream_address(node)).log_in() as reader:
            assert reader.subscribe(f"{TOPIC}-0", "first") == Code.OK
            assert [body for _, body in reader.receive(len(expected))] == expected


@pytest.mark.slow
def test_a_long_abort_spares_others_through_regrouping_a_snapshot_and_restarts():
    with KafkaCluster(nodes=3, settings=[*SETTINGS, AT_ONCE, *SMALL_LOG]) as cluster:
        cluster.wait_for_leaders(1)
        expected = [b"first"]
        with KafkaClient(cluster.kafka_address(1)) as client:
            client.create_topic(TOPIC, 3)
            cluster.kill(3)
            client.produce(TOPIC, 0, expected)
            long, short = (TransactionalProducer(client, name, 900_000) for name in "ab")
            for partition in (0, 1):
                long.send(TOPIC, partition, [b"x"])
            for number in range(ROUNDS):
                value = b"%d" % number
                short.send(TOPIC, 0, [value])
                send_batches(long)
                # The second page of the index is left without a committed record.
                commits = number % 2 == 1 and not 7 < number < 18
                succeeded(short.end(commits))
                expected += [value] * commits
            filler = one_partition(TOPIC, 2, records=record_batch([random.randbytes(1_000_000)]))
            for _ in range(80):  # more than the leader keeps for a follower
                succeeded(retried(lambda: client.call(PRODUCE, 9, topics=filler)))
        cluster.resume(3)
        wait_until(lambda: "installed a snapshot" in cluster.log(3), what="a snapshot")
        wait_until(lambda: regrouped(cluster) > 0, what="regrouping")
        cluster.restart()
        assert_every_node_reads(cluster, expected[:1])
        with KafkaClient(cluster.kafka_address(3)) as long.peer:
            long.abort()
        assert_every_node_reads(cluster, expected)
        cluster.restart()
        assert_every_node_reads(cluster, expected)
