"""A consumer that is far behind shows in the HTTP API, the metrics and the diagnosis."""

import contextlib

import pytest
from metrics_page import scrape
from stream_peer import Code, Key, message, sub_entry
from warren_cluster import HTTP_OFFSET, wait_until

RECORDS = 12_000
NODES = (1, 2, 3)


def await_equal(read, wanted):
    with contextlib.suppress(AssertionError):
        wait_until(lambda: read() == wanted)
    assert read() == wanted


def metric(cluster, name, path="/metrics/per-object", **labels):
    """Its samples on each node."""
    return {node: [sample.value for sample in
                   scrape(cluster.port(node) + HTTP_OFFSET + 20, path).find(name, **labels)]
            for node in NODES}


def findings(api, stream):
    return [row["summary"] for row in api.get("warren/problems")
            if row["kind"] == "consumer_lag" and row.get("queue") == stream]


def lags(api, stream):
    return {row["consumer_tag"]: (row["offset_lag"], row["behind"])
            for row in api.get("consumers") if row["queue"]["name"] == stream}


@pytest.fixture
def filled(api, peer, stream):
    """A stream with 12,000 records, which have no filter value."""
    publisher = peer(1)
    assert publisher.declare_publisher(stream) == Code.OK
    for number in range(12):
        publisher.send_entries([(number, sub_entry([message(b"x")] * (RECORDS // 12)))])
        assert publisher.outcomes(1) == [(number, Code.OK)]
    publisher.close()
    yield stream
    api.do("DELETE", f"queues/%2F/{stream}")


def test_a_stalled_subscription_is_behind_until_it_has_read_everything(cluster, api, peer, filled):
    reader = peer(2, properties={"connection_name": "billing-service"})
    assert reader.subscribe(filled, credit=0, properties={"name": "billing"}) == Code.OK
    await_equal(lambda: lags(api, filled), {"stream.subid-0": (RECORDS, True)})
    queue = api.get(f"queues/%2F/{filled}")
    assert [queue[field] for field in (
        "consumers", "first_offset", "last_offset", "max_offset_lag", "behind")] == [
        1, 0, RECORDS - 1, RECORDS, True]
    assert findings(api, filled) == [
        f"Consumer 'billing' of client 'billing-service' is 12000 records behind in stream "
        f"'{filled}' in vhost '/'."]
    assert metric(cluster, "rabbitmq_stream_consumer_max_offset_lag", queue=filled) == {
        1: [], 2: [RECORDS], 3: []}
    leader = cluster.leader_of(filled)
    for name, value in (("warren_stream_behind_records", RECORDS), ("rabbitmq_queue_consumers", 1)):
        assert metric(cluster, name, queue=filled) == {
            node: [value] if node == leader else [] for node in NODES}

    api.do("PUT", f"queues/%2F/{filled}/pause")
    await_equal(lambda: findings(api, filled), [])
    api.do("DELETE", f"queues/%2F/{filled}/pause")

    reader.credit(1)
    reader.receive(RECORDS)
    await_equal(lambda: lags(api, filled), {"stream.subid-0": (0, False)})
    assert findings(api, filled) == []


def test_waiting_and_filtering_consumers_are_not_behind(api, peer, filled):
    group = {"single-active-consumer": "true", "name": "mailer"}
    active, other = peer(1), peer(3)
    assert active.subscribe(filled, "next", properties=group) == Code.OK
    active.answer_update(active.consumer_update()[0], "next")
    assert other.subscribe(filled, credit=0, properties=group, subscription=1) == Code.OK
    other.store_offset(filled, "rare", 0)
    assert other.subscribe(filled, properties={"filter.0": "rare", "name": "rare"},
                           subscription=2) == Code.OK
    await_equal(lambda: lags(api, filled),
                {f"stream.subid-{number}": (0, False) for number in range(3)})
    await_equal(lambda: [(row["offset_lag"], row["connected"], row["behind"])
                         for row in api.get(f"queues/%2F/{filled}/offsets")],
                [(RECORDS - 1, True, False)])
    assert findings(api, filled) == []
    assert other.query_offset(filled, "rare") == 0 and not other.has_skipped(Key.DELIVER)


def test_an_amqp_consumer_lags_and_so_does_its_offset_after_it_has_left(api, connect, filled):
    channel = connect(3).channel()
    channel.basic_qos(prefetch_count=10)
    tags = []
    channel.basic_consume(
        filled, lambda _, method, *__: tags.append(method.delivery_tag), consumer_tag="audit",
        arguments={"x-stream-offset": "first", "x-stream-automatic-offset-tracking": True})
    wait_until(lambda: channel.connection.process_data_events(0.05) or len(tags) == 10)
    await_equal(lambda: lags(api, filled), {"audit": (RECORDS - 10, True)})
    channel.basic_ack(tags[4], multiple=True)
    channel.close()
    await_equal(lambda: findings(api, filled), [
        f"Consumer 'audit' is 11995 records behind in stream '{filled}' in vhost '/', and is not "
        "connected."])


def test_a_stored_offset_lags_after_a_failover_until_its_deletion(cluster, api, peer, filled, kill):
    client = peer(1)
    client.store_offset(filled, "billing", 999)
    assert client.query_offset(filled, "billing") == 999
    leader = cluster.leader_of(filled)
    assert metric(cluster, "rabbitmq_detailed_stream_consumer_max_offset_lag",
                  "/metrics/detailed?family=stream_consumer_metrics", queue=filled)[leader] == []
    assert metric(cluster, "warren_stream_stored_offset_max_lag", queue=filled)[leader] == [11_000]

    kill(leader)
    survivor = leader % 3 + 1
    wait_until(lambda: "'billing' is 11000 records behind" in " ".join(
        cluster.ctl(survivor, "diagnose", check=False).split()), what="the finding")
    cluster.ctl(survivor, "delete_offset", filled, "billing")
    assert filled not in cluster.ctl(survivor, "diagnose", check=False)
