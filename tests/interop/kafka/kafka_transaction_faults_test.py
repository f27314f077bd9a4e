"""Open transactions under alarms, deletions, outages, closed connections and large numbers."""

import itertools

import kafka_group_peer
import pytest
from kafka_client import FETCH, PRODUCE, KafkaClient, one_partition, succeeded
from kafka_cluster import KafkaCluster
from kafka_peer import KafkaPeer, parse_batches, record_batch
from kafka_transactions import (
    ADD_OFFSETS,
    ADD_PARTITIONS,
    DESCRIBE_PRODUCERS,
    DESCRIBE_TRANSACTIONS,
    END_TXN,
    INIT_PRODUCER_ID,
    LIST_TRANSACTIONS,
    RETRIABLE,
    TRANSACTIONAL,
    TXN_OFFSET_COMMIT,
    WRITE_TXN_MARKERS,
    TransactionalProducer,
    retried,
    visible_values,
)
from port_blocks import module_ports
from warren_cluster import wait_until
from web_service import Answer, WebService

SERVICE_PORT = module_ports()
WRONG_ID, UNSTABLE, FENCED = 49, 88, 90
ALL_RIGHTS = {"configure": ".*", "write": ".*", "read": ".*"}
STREAM = {"durable": True, "arguments": {"x-queue-type": "stream"}}
both_versions = pytest.mark.parametrize("version", [1, 2])


def await_values(client, topic, expected):
    wait_until(lambda: visible_values(client, topic) == expected, what=f"{expected[:5]}")


def batch_of(writer, sequence=0):
    return record_batch([b"x"], attributes=TRANSACTIONAL, producer_id=writer.id,
                        producer_epoch=writer.epoch, base_sequence=sequence)


def requests_of(writer, topic):
    """Every request of a producer except a commit, as (api, version, values)."""
    own = {"transaction": writer.name, "producer": writer.id, "epoch": writer.epoch}
    records = one_partition(topic, 0, records=batch_of(writer, writer.sequences[topic, 0]))
    offsets = own | {"group": writer.name, "topics": one_partition(topic, 0)}
    return [(ADD_PARTITIONS, 3, own | {"topics": [{"name": topic, "partitions": [0]}]}),
            *((PRODUCE, version, {"transaction": writer.name, "topics": records})
              for version in (9, 12)),
            (ADD_OFFSETS, 3, own | {"group": writer.name}),
            (TXN_OFFSET_COMMIT, 3, offsets), (TXN_OFFSET_COMMIT, 5, offsets),
            (END_TXN, 3, own), (END_TXN, 5, own), (INIT_PRODUCER_ID, 4, own)]


def final_errors(client, requests):
    return [retried(lambda one=one: client.call(one[0], one[1], **one[2])).error
            for one in requests]


def fetch_offset(client, group, topic, stable=True):
    found = succeeded(retried(lambda: client.call(
        kafka_group_peer.FETCH, 7, group=group, stable=stable,
        topics=[{"name": topic, "partitions": [0]}]))).topics[0].partitions[0]
    return found.error, found.offset


def create_vhost(api, name):
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", ALL_RIGHTS)
    api.do("PUT", f"queues/{name}/{name}", STREAM)


def test_a_pending_offset_is_unstable_until_its_transaction_ends(peer, topic, name):
    writer, reader = TransactionalProducer(peer(), name), peer(2)
    for offset, commits, before in [(5, True, -1), (6, False, 5)]:
        writer.send_offset(name, topic, 0, offset)
        assert fetch_offset(reader, name, topic) == (UNSTABLE, -1)
        assert fetch_offset(reader, name, topic, stable=False) == (0, before)
        succeeded(writer.end(commits))
        wait_until(lambda: fetch_offset(reader, name, topic) == (0, 5))


def test_an_id_belongs_to_its_vhost_and_is_deleted_with_it(peer, api, topic, name):
    create_vhost(api, name)
    outer = TransactionalProducer(peer(), name)
    outer.send(topic, 0, [b"outer"])
    inner = TransactionalProducer(peer(user=f"{name}:guest"), name)
    inner.send(name, 0, [b"deleted"])
    inner.send_offset(name, name, 0, 1)
    assert final_errors(inner.peer, requests_of(outer, name)) == [WRONG_ID] * 8 + [FENCED]
    api.do("DELETE", f"vhosts/{name}")
    inner.peer.await_close()
    create_vhost(api, name)
    inner.peer = peer(user=f"{name}:guest")
    assert inner.end(True).error == WRONG_ID
    assert fetch_offset(inner.peer, name, name) == (0, -1)
    outer.commit()
    await_values(outer.peer, topic, [b"outer"])
    api.do("DELETE", f"vhosts/{name}")


def test_a_successor_aborts_for_a_deleted_user_and_commits_in_a_paused_stream(
        peer, api, topic, name):
    api.do("PUT", f"users/{name}", {"password": name, "tags": ""})
    api.do("PUT", f"permissions/%2F/{name}", ALL_RIGHTS)
    old = TransactionalProducer(peer(user=name, password=name), name)
    old.send(topic, 0, [b"old"])
    api.do("DELETE", f"users/{name}")
    old.peer.await_close()
    api.do("PUT", f"queues/%2F/{topic}-0/pause", {})
    new = TransactionalProducer(peer(), name)
    for _ in range(2):
        new.send(topic, 0, [b"new"])
        new.commit()
    api.do("DELETE", f"queues/%2F/{topic}-0/pause")
    await_values(new.peer, topic, [b"new"] * 2)


@both_versions
def test_a_producer_continues_in_a_stream_that_was_created_again(peer, api, name, version):
    api.do("PUT", f"queues/%2F/{name}", STREAM)
    writer = TransactionalProducer(peer(), name, version=version)
    writer.send(name, 0, [b"deleted"])
    writer.send_offset(name, name, 0, 1)
    api.do("DELETE", f"queues/%2F/{name}")
    api.do("PUT", f"queues/%2F/{name}", STREAM)
    assert writer.send(name, 0, [b"kept"]) == 0
    writer.commit()
    await_values(writer.peer, name, [b"kept"])
    wait_until(lambda: fetch_offset(writer.peer, name, name) == (0, -1))


def test_extreme_producer_ids_and_epochs_change_nothing(peer, topic, name):
    writer = TransactionalProducer(peer(), name)
    writer.send(topic, 0, [b"kept"])
    own = writer.id, writer.epoch
    for wrong in itertools.product((-2**63, writer.id, 2**63 - 1), (-2**15, -1, 2**15 - 1)):
        writer.id, writer.epoch = wrong
        assert 0 not in final_errors(writer.peer, requests_of(writer, topic)), wrong
    writer.id, writer.epoch = own
    assert {writer.add(topic, index).error for index in (-2**31, -1, 2**31 - 1)} == {3}
    writer.commit()
    await_values(writer.peer, topic, [b"kept"])


def test_connections_that_close_during_requests_leave_nothing_open(peer, topic, name):
    writer = TransactionalProducer(peer(), name)
    writer.send(topic, 0, [b"aborted"])
    topics = [{"name": topic, "partitions": [0]}]
    marker = {"producer": writer.id, "epoch": writer.epoch, "topics": topics}
    for request, version, values in [
            (DESCRIBE_PRODUCERS, 0, {"topics": topics}), (LIST_TRANSACTIONS, 1, {}),
            (DESCRIBE_TRANSACTIONS, 0, {"transactions": [name]}), *requests_of(writer, topic),
            (WRITE_TXN_MARKERS, 1, {"markers": [marker]})]:
        for node in (1, 2, 3):
            client = peer(node)
            for _ in range(3):
                client.send(request, version, **values)
            client.receive()
            client.close()
    successor = TransactionalProducer(writer.peer, name)
    successor.send(topic, 0, [b"kept"])
    successor.commit()
    await_values(writer.peer, topic, [b"kept"])
    wait_until(lambda: fetch_offset(writer.peer, name, topic) == (0, -1))


@pytest.fixture(scope="module")
def service():
    with WebService(SERVICE_PORT) as running:
        yield running


@pytest.fixture(scope="module")
def single(service):
    settings = service.backend_settings() | {
        "auth_backends.1": "internal", "auth_backends.2": "http",
        "warren.permission_cache.ttl_ms": 1000, "warren.permission_cache.outage_grace_ms": 0}
    with KafkaCluster(1, settings=[f"{key}={value}" for key, value in settings.items()]) as node:
        yield node


@pytest.mark.parametrize("resource", ["id", "stream"])
def test_an_authorizers_outage_causes_only_retriable_errors(single, service, name, resource):
    with KafkaClient(single.kafka_address(1)) as own, KafkaPeer(single.kafka_address(1)) as client:
        own.create_topic(name)
        writer = TransactionalProducer(own, name)
        writer.send(name, 0, [b"first"])
        down = f"{name}:kafka-transaction" if resource == "id" else f"{name}-0"
        service.decide = lambda one: Answer(status=503 if down == one.fields.get("name") else 200)
        writer.peer = client.log_in("external")
        for request, version, values in requests_of(writer, name):
            if resource == "id" or "topics" in values:
                response = client.call(request, version, **values)
                result = response if "error" in response else response.topics[0].partitions[0]
                assert result.error == (19 if request is PRODUCE else 15), request.key
        service.decide = lambda _: Answer()
        writer.send(name, 0, [b"second"])
        writer.commit()
        await_values(own, name, [b"first", b"second"])


def test_transactions_end_during_a_disk_alarm(single, name):
    with KafkaClient(single.kafka_address(1)) as client:
        client.create_topic(name)
        TransactionalProducer(client, f"{name}.fenced").send(name, 0, [b"aborted"])
        writer = TransactionalProducer(client, name)
        writer.send(name, 0, [b"kept"])
        single.ctl(1, "set_disk_free_limit", "1000000GB")
        try:
            wait_until(lambda: "blocking" in single.ctl(1, "-q", "list_connections", "state"))
            refused = client.call(PRODUCE, 9, transaction=name,
                                  topics=one_partition(name, 0, records=batch_of(writer, 1)))
            assert refused.topics[0].partitions[0].error == 19
            writer.send_offset(name, name, 0, 1)
            writer.commit()
            TransactionalProducer(client, f"{name}.fenced")
            await_values(client, name, [b"kept"])
            wait_until(lambda: fetch_offset(client, name, name) == (0, 1))
        finally:
            single.ctl(1, "set_disk_free_limit", "1MB")


@pytest.mark.slow
def test_two_producers_commit_in_turns_on_a_connection_that_has_had_many(single, name):
    with KafkaPeer(single.kafka_address(1)) as client:
        writers = [TransactionalProducer(client, f"{name}.{i}") for i in range(260)]
        writers.sort(key=lambda one: -one.id)
        for writer in writers:
            succeeded(writer.call(ADD_OFFSETS, 3, group=name))
        for _ in range(5):
            errors = [client.call(END_TXN, 3, transaction=one.name, producer=one.id,
                                  epoch=one.epoch, commit=True).error for one in writers[-2:]]
        assert errors == [0, 0]


@pytest.mark.slow
def test_a_transaction_has_a_thousand_partitions(peer, admin, create_topic, name):
    def each(**values):
        return [{"name": topic, "partitions": [{"index": i, **values} for i in range(1000)]}]

    def is_written():
        response = client.call(PRODUCE, 10 + writer.version, transaction=name,
                               topics=each(records=batch_of(writer)))
        errors = {one.error for one in response.topics[0].partitions}
        assert errors <= RETRIABLE | {0}
        return errors == {0}

    def visible():
        response = client.call(FETCH, 4, wait_ms=0, isolation=1, topics=each(offset=0))
        return [[batch.base_offset for batch in parse_batches(one.records)
                 if batch.attributes == TRANSACTIONAL] for one in response.topics[0].partitions]

    topic, client = create_topic(1000), peer()
    for version, commits in [(1, True), (2, False), (2, True)]:
        writer = TransactionalProducer(client, name, version=version)
        if version == 1:
            succeeded(writer.add(topic, *range(1000)))
        wait_until(is_written)
        succeeded(writer.end(commits))
    wait_until(lambda: visible() == [[0, 4]] * 1000)
    admin.delete_topics([topic])[topic].result()


@pytest.mark.slow
def test_a_thousand_open_transactions_survive_a_failover(peer, kill, topic, name):
    first, second = peer(), peer(2, user="guest")
    writers = [TransactionalProducer(first, f"{name}.{i}", 900_000, 1 + i % 2) for i in range(1000)]
    for i, writer in enumerate(writers):
        writer.send(topic, 0, [b"%d" % i])
    kill(1)
    for i, writer in enumerate(writers):
        writer.peer = second
        succeeded(writer.end(i % 3 > 0))
    await_values(second, topic, [b"%d" % i for i in range(1000) if i % 3 > 0])
