"""Transactional producers: decisions, fencing, delayed requests, permissions and failures."""

import contextlib

import pytest
import timing
from confluent_kafka import KafkaException, TopicPartition
from kafka_client import ERROR, OFFSET_FETCH, PRODUCE, THROTTLE, one_partition, succeeded
from kafka_cluster import KafkaCluster
from kafka_peer import API_VERSIONS, INT8, INT32, STRING, Api, Closed, KafkaPeer, record_batch
from kafka_transactions import (
    ADD_OFFSETS,
    ADD_PARTITIONS,
    CONTROL,
    END_TXN,
    INIT_PRODUCER_ID,
    TRANSACTIONAL,
    TXN_OFFSET_COMMIT,
    TransactionalProducer,
    retried,
    visible_values,
)
from warren_cluster import wait_until

FIND_COORDINATOR = Api(10, 3, [("key", STRING), ("type", INT8, "1+", 1)], [
    THROTTLE, ERROR, ("message", STRING), ("node", INT32), ("host", STRING), ("port", INT32)])
REPEAT, OLD_EPOCH, WRONG_STATE, WRONG_ID, DENIED, FENCED, ABORTABLE = 14, 47, 48, 49, 53, 90, 120
both_versions = pytest.mark.parametrize("version", [1, 2])


def await_values(client, topic, expected, partition=0):
    wait_until(lambda: visible_values(client, topic, partition) == expected, what=f"{expected}")


def identity(writer):
    return {"transaction": writer.name, "producer": writer.id, "epoch": writer.epoch}


def batch_of(writer, sequence=0, attributes=TRANSACTIONAL):
    return record_batch([b"%d" % sequence], attributes=attributes, producer_id=writer.id,
                        producer_epoch=writer.epoch, base_sequence=sequence)


def coordinating_node(cluster, client, name):
    port = succeeded(client.call(FIND_COORDINATOR, 2, key=name)).port
    return next(node for node in (1, 2, 3) if cluster.kafka_address(node)[1] == port)


@both_versions
def test_records_and_offsets_are_decided_together(peer, create_topic, name, version):
    def offset():
        return retried(lambda: reader.call(OFFSET_FETCH, 1, group=name, topics=[
            {"name": topic, "partitions": [0]}])).offset

    topic, reader = create_topic(3), peer(2)
    writer = TransactionalProducer(peer(), name, version=version)
    for number, (commits, before) in enumerate([(True, -1), (False, 0), (True, 0)]):
        for partition in range(3):
            assert writer.send(topic, partition, [b"%d" % number]) == 2 * number
        writer.send_offset(name, topic, 0, number)
        assert offset() == before and b"%d" % number not in visible_values(reader, topic)
        succeeded(writer.end(commits))
    for partition in range(3):
        await_values(reader, topic, [b"0", b"2"], partition)
    wait_until(lambda: offset() == 2)


def test_librdkafka_commits_aborts_and_is_fenced(peer, producer, consumer, topic, name):
    def write(client, value):
        client.begin_transaction()
        client.produce(topic, value)
        assert client.flush(timing.HANG_S) == 0

    old, new = (producer({"transactional.id": name, "transaction.timeout.ms": 600_000})
                for _ in range(2))
    reader = consumer()
    for client in (old, new):
        client.list_topics(topic, timing.HANG_S)
    old.init_transactions(timing.HANG_S)
    write(old, b"aborted")
    old.abort_transaction(timing.HANG_S)
    write(old, b"fenced")
    new.init_transactions(timing.HANG_S)
    with pytest.raises(KafkaException, match="fenced"):
        old.commit_transaction(timing.HANG_S)
    write(new, b"committed")
    new.send_offsets_to_transaction([TopicPartition(topic, 0, 1)],
                                    reader.consumer_group_metadata(), timing.HANG_S)
    new.commit_transaction(timing.HANG_S)
    assert reader.committed([TopicPartition(topic, 0)], timing.HANG_S)[0].offset == 1
    reader.assign([TopicPartition(topic, 0, 0)])
    assert reader.poll(timing.HANG_S).value() == b"committed"
    assert b"transaction.version\0\2\0\2" in peer().call(API_VERSIONS, 3).tags[2]


def test_a_fenced_producer_gets_the_error_of_each_version(peer, topic, name):
    old = TransactionalProducer(peer(), name)
    old.send(topic, 0, [b"old"])
    TransactionalProducer(peer(2), name)
    for api, first, last, values in [
            (INIT_PRODUCER_ID, 3, 5, {}), (END_TXN, 0, 5, {}), (ADD_OFFSETS, 0, 4, {"group": name}),
            (ADD_PARTITIONS, 0, 3, {"topics": [{"name": topic, "partitions": [0]}]})]:
        for version in range(first, last + 1):
            expected = FENCED if version >= (4 if api is INIT_PRODUCER_ID else 2) else OLD_EPOCH
            assert old.call(api, version, **values).error == expected, (api.key, version)
    assert {old.call(TXN_OFFSET_COMMIT, version, group=name, topics=one_partition(topic, 0)).error
            for version in range(6)} == {OLD_EPOCH}
    assert old.offer(topic, 0, [b"late"]).error == OLD_EPOCH
    old.version = 2
    assert old.offer(topic, 0, [b"late"]).error == OLD_EPOCH


def test_invalid_requests_store_nothing(peer, create_topic, name):
    def produce(version, partition, batch):
        return retried(lambda: client.call(PRODUCE, version, transaction=name, topics=one_partition(
            topic, partition, records=batch))).error

    topic, client = create_topic(2), peer()
    for values, error in [({"timeout_ms": 0}, 50), ({"timeout_ms": 900_001}, 50),
                          ({"transaction": ""}, 42), ({"transaction": "x" * 1025}, 42),
                          ({"producer": 5}, 42)]:
        assert client.call(INIT_PRODUCER_ID, 4, **{"transaction": name, **values}).error == error
    writer = TransactionalProducer(client, name)
    assert [writer.add(topic, 0, 2).error, writer.add(topic, 2, 0).error] == [55, 3]
    assert writer.end(True).error == produce(9, 0, batch_of(writer)) == WRONG_STATE
    succeeded(writer.add(topic, 0))
    assert [produce(version, 1, batch_of(writer)) for version in (10, 11)] == [
        WRONG_STATE, ABORTABLE]
    assert [writer.call(TXN_OFFSET_COMMIT, version, group=name,
                        topics=one_partition(topic, 0)).error
            for version in (3, 4)] == [WRONG_STATE, ABORTABLE]
    assert produce(9, 0, batch_of(writer, attributes=0)) == WRONG_STATE
    assert produce(9, 0, batch_of(writer, attributes=TRANSACTIONAL | CONTROL)) == 87
    writer.commit()
    assert [writer.send(topic, partition, [b"first"]) for partition in (0, 1)] == [1, 0]
    writer.abort()


def test_batches_keep_their_order_while_partitions_are_added(peer, create_topic, name):
    def send_all():
        for sequence in range(5):
            client.send(PRODUCE, 12, transaction=name, topics=[{"name": topic, "partitions": [
                {"index": index, "records": batch_of(writer, sequence - index)}
                for index in range(min(sequence + 1, 3))]}])
        errors = {one.error for _ in range(5) for one in client.receive().topics[0].partitions}
        assert errors == {0} or errors & {7, 19}, errors
        return errors == {0}

    topic, client = create_topic(3), peer(3)
    writer = TransactionalProducer(peer(), name, version=2)
    for _ in range(2):
        wait_until(send_all)
        writer.commit()
    for index in range(3):
        await_values(client, topic, [b"%d" % number for number in range(5 - index)] * 2, index)


@both_versions
def test_another_process_commits_repeatedly(peer, topic, name, version):
    writer = TransactionalProducer(peer(), name, version=version)
    writer.send(topic, 0, [b"kept"])
    for node in (2, 3):
        writer.peer.close()
        writer.peer = peer(node)
        succeeded(writer.call(END_TXN, 3 + version, commit=True))
    assert writer.end(False).error == WRONG_STATE
    await_values(writer.peer, topic, [b"kept"])


@pytest.mark.parametrize("commits", [True, False])
def test_a_new_connection_ends_a_transaction_at_its_first_attempt(peer, topic, name, commits):
    writer = TransactionalProducer(peer(), name)

    def is_ended_at_once():
        """A node that has just been frozen, or starved by the machine, asks for a repetition."""
        writer.send(topic, 0, [b"x"])
        other = peer(2)
        error = other.call(END_TXN, 1, commit=commits, **identity(writer)).error
        succeeded(writer.end(commits))
        return error == 0 and other

    used = wait_until(is_ended_at_once, what="an EndTxn without an error")
    writer.send(topic, 0, [b"next"])
    assert used.call(END_TXN, 1, commit=commits, **identity(writer)).error in (REPEAT, 15)


@pytest.mark.parametrize("commits", [True, False])
def test_a_named_client_must_repeat_the_first_end_of_a_connection(peer, topic, name, commits):
    """The network delays a commit or an abort until the next transaction is open."""
    writer, abandoned = TransactionalProducer(peer(), name), peer(2)
    abandoned.call(API_VERSIONS, 3)
    writer.send(topic, 0, [b"first"])
    writer.commit()
    writer.send(topic, 0, [b"second"])
    assert abandoned.call(END_TXN, 3, commit=commits, **identity(writer)).error in (REPEAT, 15)
    writer.send(topic, 0, [b"third"])
    writer.peer = peer(3)
    writer.peer.call(API_VERSIONS, 3)
    writer.commit()
    await_values(writer.peer, topic, [b"first", b"second", b"third"])


@pytest.mark.slow
def test_a_commit_that_waits_for_a_frozen_node_does_not_end_the_next_transaction(
        cluster, peer, topic, name):
    frozen = coordinating_node(cluster, peer(), name) % 3 + 1
    writer, idle = TransactionalProducer(peer(frozen % 3 + 1), name), peer(frozen)
    idle.call(API_VERSIONS, 0)
    writer.send(topic, 0, [b"first"])
    cluster.hang(frozen)
    try:
        abandoned = [idle, peer(frozen)]
        for client in abandoned:
            client.send(END_TXN, 3, commit=True, **identity(writer))
        writer.commit()
        writer.send(topic, 0, [b"second"])
        # A declaration returns once the frozen node has lost its routing lease.
        with cluster.connect(frozen % 3 + 1) as connection:
            connection.channel().exchange_declare(name, auto_delete=True)
    finally:
        cluster.unhang(frozen)
    for client in abandoned:
        with contextlib.suppress(Closed):
            assert client.receive().error in (REPEAT, 15)
    writer.abort()
    await_values(writer.peer, topic, [b"first"])


def test_delayed_commits_do_not_end_the_next_transaction(peer, topic, name):
    abandoned = peer()
    writer = TransactionalProducer(abandoned, name)
    writer.send(topic, 0, [b"first"])
    writer.peer = peer(2)
    writer.commit()
    writer.send(topic, 0, [b"second"])
    frames = []
    abandoned.send_frame = lambda payload: frames.append(len(payload).to_bytes(4) + payload)
    for _ in range(2):
        abandoned.send(END_TXN, 3, commit=True, **identity(writer))
    abandoned.socket.sendall(b"".join(frames))
    assert {abandoned.receive().error for _ in range(2)} <= {REPEAT, 15}
    writer.abort()
    writer.send(topic, 0, [b"third"])
    writer.commit()
    await_values(writer.peer, topic, [b"first", b"third"])


def test_a_timeout_aborts_and_its_producer_may_start_again(peer, topic, name):
    late = TransactionalProducer(peer(), name, timeout_ms=300, version=2)
    assert late.offer(topic, 0, [b"late"]).error in (0, OLD_EPOCH)
    other = TransactionalProducer(peer(2), f"{name}.other")
    other.send(topic, 0, [b"behind"])
    other.commit()
    await_values(other.peer, topic, [b"behind"])
    assert late.end(True).error == FENCED
    assert [late.call(INIT_PRODUCER_ID, 4).epoch for _ in range(2)] == [late.epoch + 1] * 2


def test_a_deleted_topic_does_not_keep_a_transaction_open(peer, admin, create_topic, name):
    kept, deleted, writer = create_topic(), create_topic(), TransactionalProducer(peer(), name)
    for topic in (kept, deleted):
        writer.send(topic, 0, [b"first"])
    admin.delete_topics([deleted])[deleted].result(timing.HANG_S)
    writer.commit()
    writer.send(kept, 0, [b"second"])
    writer.commit()
    await_values(writer.peer, kept, [b"first", b"second"])


@pytest.fixture
def vhost(api, name):
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", {"configure": ".*", "write": ".*", "read": ".*"})
    api.do("PUT", f"queues/{name}/s", {"durable": True, "arguments": {"x-queue-type": "stream"}})
    yield name
    api.do("DELETE", f"vhosts/{name}")


@both_versions
def test_every_request_needs_permission_on_its_producers_id(peer, api, vhost, version):
    client = peer(user=f"{vhost}:guest")
    writer, own = (TransactionalProducer(client, name, version=version) for name in ("t", "own"))
    for one in (writer, own):
        one.send("s", 0, [b"allowed"])
    api.do("PUT", f"permissions/{vhost}/guest",
           {"configure": "", "write": "^(s|t$|own:kafka-transaction$)", "read": "^s"})
    assert {result.error for result in (
        client.call(FIND_COORDINATOR, 2, key="t"), writer.call(INIT_PRODUCER_ID, 4),
        writer.add("s", 0), writer.offer("s", 0, [b"x"]), writer.call(ADD_OFFSETS, 3, group="s"),
        writer.call(TXN_OFFSET_COMMIT, 5, group="s", topics=one_partition("s", 0)),
        writer.end(True))} == {DENIED}
    assert own.call(ADD_OFFSETS, 3, group="g").error == 30
    writer.name = "own"
    assert {result.error for result in (
        writer.offer("s", 0, [b"x"]), writer.end(True),
        writer.call(TXN_OFFSET_COMMIT, 3, group="s", topics=one_partition("s", 0)))} == {WRONG_ID}
    mixed = client.call(PRODUCE, 9, transaction="own", topics=[{"name": "s", "partitions": [
        {"index": 0, "records": batch_of(one, 1)} for one in (own, writer)]}])
    assert mixed.topics[0].partitions[1].error == WRONG_ID


def test_a_commit_passes_the_storage_limit(peer, api, vhost):
    writer = TransactionalProducer(peer(user=f"{vhost}:guest"), "t")
    writer.send("s", 0, [b"x"])
    api.do("PUT", f"vhost-limits/{vhost}/max-stored-bytes", {"value": 2**20})
    wait_until(lambda: writer.offer("s", 0, [b"x"] * 4000).error == 44)
    writer.commit()
    await_values(writer.peer, "s", [b"x"] * writer.sequences["s", 0])


def test_a_transaction_survives_a_restart_and_is_committed_during_an_alarm():
    with KafkaCluster(nodes=1) as single:
        with single.connect(1) as connection:
            connection.channel().queue_declare("s", durable=True,
                                               arguments={"x-queue-type": "stream"})
        with KafkaPeer(single.kafka_address(1)) as client:
            writer = TransactionalProducer(client, "t", version=2)
            writer.send("s", 0, [b"kept"])
        single.restart()
        single.wait_for_leaders(1)
        with KafkaPeer(single.kafka_address(1)) as client:
            writer.peer = client
            succeeded(writer.add("s", 0))
            single.ctl(1, "set_vm_memory_high_watermark", "absolute", "1MB")
            wait_until(lambda: "blocking" in single.ctl(1, "-q", "list_connections", "state"))
            large = record_batch([bytes(200_000)], attributes=TRANSACTIONAL, producer_id=writer.id,
                                 producer_epoch=writer.epoch, base_sequence=1)
            for version, batch in [(7, batch_of(writer, 1)), (12, large)]:
                refused = client.call(PRODUCE, version, transaction="t",
                                      topics=one_partition("s", 0, records=batch))
                assert refused.topics[0].partitions[0].error == 19
            writer.commit()
            await_values(client, "s", [b"kept"])


@pytest.mark.slow
def test_requests_in_a_frozen_node_do_not_fence_a_successor(cluster, peer, topic, name):
    frozen = coordinating_node(cluster, peer(), name)
    old = TransactionalProducer(peer(frozen), name)
    old.send(topic, 0, [b"old"])
    cluster.hang(frozen)
    try:
        old.peer.send(INIT_PRODUCER_ID, 4, transaction=name)
        new = TransactionalProducer(peer(frozen % 3 + 1), name)
        new.send(topic, 0, [b"new"])
        # A declaration returns once the frozen node has lost its routing lease.
        with cluster.connect(frozen % 3 + 1) as connection:
            connection.channel().exchange_declare(name, auto_delete=True)
    finally:
        cluster.unhang(frozen)
    with contextlib.suppress(Closed):
        assert old.peer.receive().error == 15
    cluster.wait_for_leaders(frozen)
    new.commit()
    await_values(new.peer, topic, [b"new"])


def test_a_transaction_survives_its_coordinator(cluster, peer, producer, kill, create_topic, name):
    topic = create_topic(3)
    client = producer({"transactional.id": name, "transaction.timeout.ms": 600_000})
    client.list_topics(topic, timing.HANG_S)
    client.init_transactions(timing.HANG_S)
    client.begin_transaction()
    for partition in range(3):
        client.produce(topic, b"kept", partition=partition)
    assert client.flush(timing.HANG_S) == 0
    victim = coordinating_node(cluster, peer(), name)
    kill(victim)
    client.commit_transaction(timing.HANG_S)
    for partition in range(3):
        await_values(peer(victim % 3 + 1), topic, [b"kept"], partition)


def test_a_batch_above_the_size_limit_outlives_its_marker(peer, create_topic, api, name):
    topic = create_topic(1, {"retention.bytes": "10"})
    writer = TransactionalProducer(peer(), name)

    def bounds():
        [row] = api.get(f"warren/kafka/topics/%2F/{topic}/partitions")
        return row["first_offset"], row["end_offset"]

    for _ in range(2):
        offset = writer.send(topic, 0, [bytes(1000)])
        writer.commit()
        wait_until(lambda first=offset: bounds() == (first, first + 2))
