"""Transactions together with compaction, retention and size limits."""

import pytest
from kafka_client import FETCH, KafkaClient, one_partition, succeeded
from kafka_compaction import EAGER, Partition
from kafka_peer import Record, parse_batches
from kafka_restore_test import DELETE_RECORDS
from kafka_transactions import TransactionalProducer, retried, visible_values
from management import Management
from warren_cluster import HTTP_OFFSET, wait_until

POLICY_VIOLATION = 44


@pytest.fixture
def client(cluster):
    with KafkaClient(cluster.kafka_address(1)) as opened:
        yield opened


def fetch(client, topic, offset=0, committed=False):
    return retried(lambda: client.call(FETCH, 4, wait_ms=0, isolation=committed,
                                       topics=one_partition(topic, 0, offset=offset)))


def await_offsets(client, topic, expected, start=0, committed=False):
    """The offsets include those of markers."""
    wait_until(lambda: expected == [
        record.offset
        for batch in parse_batches(succeeded(fetch(client, topic, start, committed)).records)
        for record in batch.records], what=f"the offsets {expected}")


def test_compaction_waits_for_a_transaction_and_removes_what_it_aborts(cluster, client, name):
    client.create_topic(name, 1, EAGER)
    writer = TransactionalProducer(client, name)
    writer.send(name, 0, [Record(b"replaced", b"a"), Record(b"kept", b"a"), Record(b"1", b"b")])
    undecided = TransactionalProducer(client, name + "-2", version=2)
    undecided.send(name, 0, [Record(None, b"a")])
    writer.send(name, 0, [Record(b"2", b"b")])
    writer.commit()
    await_offsets(client, name, [1, 2, 3, 4, 5])

    undecided.abort()
    await_offsets(client, name, [1, 4, 5, 6])
    partition = Partition(cluster, name)
    wait_until(lambda: partition.listed()[0] == 2)
    partition.alter({"delete.retention.ms": "1"})
    await_offsets(client, name, [1, 4, 6])
    assert list(partition.read()) == [(1, b"a", b"kept"), (4, b"b", b"2")]


def test_a_transaction_can_finish_in_a_full_compacted_topic(cluster, client, name, request):
    api, policy = Management(cluster.port(1) + HTTP_OFFSET), f"operator-policies/%2F/{name}"
    api.do("PUT", policy, {"pattern": name, "definition": {"max-length-bytes": 2500}})
    request.addfinalizer(lambda: api.do("DELETE", policy))
    client.create_topic(name, 1, EAGER)
    large = [Record(bytes(1000), b"key")]
    writer, late = (TransactionalProducer(client, name + one, version=2) for one in "12")
    for _ in range(5):
        writer.send(name, 0, large)
    assert late.offer(name, 0, large).error == POLICY_VIOLATION
    late.abort()
    writer.commit()
    await_offsets(client, name, [4, 6])
    late.send(name, 0, [Record(b"new", b"key")])
    late.commit()
    wait_until(lambda: visible_values(client, name) == [b"new"])


@pytest.mark.parametrize("commits", [False, True])
def test_records_of_an_open_transaction_can_be_deleted(client, name, commits):
    client.create_topic(name)
    writer = TransactionalProducer(client, name)
    writer.send(name, 0, [b"0"])
    writer.send(name, 0, [b"1"])
    succeeded(retried(lambda: client.call(DELETE_RECORDS, 1, timeout_ms=5000,
                                          topics=one_partition(name, 0, offset=1))))
    assert not succeeded(fetch(client, name, 1, committed=True)).records
    succeeded(writer.end(commits))
    await_offsets(client, name, [1, 2] if commits else [2], start=1, committed=True)


def test_a_transaction_ends_after_retention_has_emptied_its_partition(cluster, client, name):
    client.create_topic(name, 1, {"retention.ms": "1"})
    writer = TransactionalProducer(client, name)
    writer.send(name, 0, [b"expires"])
    wait_until(lambda: fetch(client, name).error == 1)
    writer.abort()
    assert writer.send(name, 0, [b"next"]) == 2
    writer.commit()
    wait_until(lambda: Partition(cluster, name).listed() == (0, 0))


@pytest.mark.slow
def test_an_abort_of_several_pages_ends_without_further_writes(cluster, client, name):
    client.create_topic(name)
    writer = TransactionalProducer(client, name)
    writer.send(name, 0, [b"aborted"])
    Partition(cluster, name).write([(b"", b"")] * 4200, batch_num_messages=1)
    last = writer.send(name, 0, [b"aborted"])
    writer.abort()
    await_offsets(client, name, [last - 1, last + 1], start=last - 1, committed=True)
