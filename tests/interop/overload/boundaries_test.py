"""Whatever a node accepts can be listed, exported, backed up, restored and delivered.

A seed chooses operations with boundary values. Each protocol then reads all accepted messages, both
from the restarted node and from a new one into which its backup is restored.

WARREN_TEST_SEEDS=FIRST..LAST chooses the seeds of the slow form. The output of a failed case names
the operation that published each body.
"""

import json
import os
import pathlib
import re
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial

import pytest
import timing
from boundary_operations import SHORT_RETENTION_S, VHOST, Clients, Operations
from kafka_client import FETCH, one_partition, succeeded
from kafka_cluster import KafkaCluster
from kafka_peer import parse_batches
from warren_cluster import wait_until

FIRST, LAST = map(int, os.environ.get("WARREN_TEST_SEEDS", "2..21").split(".."))
QUEUES = ["amqp091", "amqp10", "stomp", "http"]
LISTINGS = ["overview", "queues", "exchanges", "bindings", "policies", "operator-policies", "users",
            "permissions", "global-parameters"]
MQTT_FILTERS = {"alone": "#", "shared": "$share/readers/#"}
SETTINGS = ["mqtt.max_packet_size_unauthenticated=1048576",
            *(f"{key}={timing.HANG_S * 1000}"
              for key in ("publish.timeout_ms", "channel_operation_timeout", "handshake_timeout"))]


@contextmanager
def node() -> Iterator[Clients]:
    with KafkaCluster(nodes=1, settings=SETTINGS) as cluster:
        try:
            yield Clients(cluster)
        finally:
            print(cluster.logs())
            assert cluster.lives(1), re.findall(".*CHECK.*", cluster.log(1))
            cluster.kill(1)  # a node in an endless loop would not stop


def subscribe(clients: Clients) -> None:
    clients.api.do("PUT", f"vhosts/{VHOST}")
    with clients.kafka() as client:
        client.create_topic("log", 1, {"retention.ms": "-1"})
    with clients.amqp091() as channel:
        for queue in [*QUEUES, "log-0"]:
            channel.queue_declare(queue, durable=True, passive=queue == "log-0")
            channel.queue_bind(queue, "amq.topic", "#")
    for client_id, topic in MQTT_FILTERS.items():
        with clients.mqtt(client_id, clean=False, session_expiry=3600) as peer:
            assert peer.subscribe(topic, qos=2) == [2]
            peer.disconnect()


def read_amqp091(clients: Clients, queue: str) -> Iterator[bytes]:
    with clients.amqp091() as channel:
        channel.basic_qos(prefetch_count=65535)
        arguments = {"x-stream-offset": "first"} if queue == "log-0" else {}
        for method, _, body in channel.consume(queue, arguments=arguments,
                                               inactivity_timeout=timing.HANG_S):
            assert method, "no further delivery"
            yield body


def read_amqp10(clients: Clients) -> Iterator[bytes]:
    with clients.amqp10() as peer:
        link = peer.receiver("/queues/amqp10", credit=65535)
        while True:
            yield link.receive().payload


def read_stomp(clients: Clients, queue: str) -> Iterator[bytes]:
    with clients.stomp() as peer:
        start = {"x_stream_offset": "first"} if queue == "log-0" else {}
        peer.write("SUBSCRIBE", b"", destination=f"/amq/queue/{queue}", id=1, ack="client",
                   prefetch_count=65535, **start)
        yield from peer.input


def read_mqtt(clients: Clients, client_id: str) -> Iterator[bytes]:
    with clients.mqtt(client_id, clean=False, session_expiry=3600) as peer:
        while True:
            yield peer.receive().payload


def read_http(clients: Clients) -> Iterator[bytes]:
    get = partial(clients.api.do, "POST", f"queues/{VHOST}/http/get",
                  {"count": 100, "ackmode": "ack_requeue_false", "encoding": "auto"})
    while True:
        yield from (message["payload"].encode() for message in wait_until(get, what="a message"))


def read_stream(clients: Clients) -> Iterator[bytes]:
    with clients.stream() as peer:
        peer.subscribe("log-0")
        while True:
            yield from peer.chunk().records
            peer.credit()


def read_kafka(clients: Clients) -> Iterator[bytes]:
    with clients.kafka() as client:
        offset = 0
        while True:
            [topic] = client.call(FETCH, 4, topics=one_partition("log", 0, offset=offset)).topics
            batches = parse_batches(succeeded(topic.partitions[0]).records, check_crc=False)
            assert batches, "no further record"
            yield from (record.value or b"" for batch in batches for record in batch.records)
            offset = batches[-1].records[-1].offset + 1


def receive(bodies: Iterator[bytes], expected: set[bytes]) -> None:
    """A conversion may have wrapped a body in the sections of AMQP 1.0."""
    missing = set(expected)
    try:
        while missing:
            missing -= set(re.findall(rb"<\d+>", next(bodies)))
    except Exception as error:
        raise AssertionError(f"{bodies} lacks {sorted(missing)}") from error


def check_deliveries(clients: Clients, operations: Operations) -> None:
    receive(read_amqp091(clients, "amqp091"), operations.routed)
    receive(read_amqp10(clients), operations.routed)
    receive(read_stomp(clients, "stomp"), operations.routed)
    receive(read_http(clients), operations.routed)
    for client_id in MQTT_FILTERS:
        receive(read_mqtt(clients, client_id), operations.routed)
    in_log = operations.routed | operations.appended
    receive(read_amqp091(clients, "log-0"), in_log)
    receive(read_stomp(clients, "log-0"), in_log)
    receive(read_stream(clients), in_log)
    receive(read_kafka(clients), in_log)


def definitions(clients: Clients) -> set[str]:
    for listing in LISTINGS:
        clients.api.get(listing)
    return {json.dumps([kind, item], sort_keys=True)
            for kind, items in clients.api.get("definitions").items() if isinstance(items, list)
            for item in items if item.get("name") not in ("internal_cluster_id", "cluster_name")}


@pytest.mark.parametrize("seed", [1, *(pytest.param(seed, marks=pytest.mark.slow)
                                       for seed in range(FIRST, LAST + 1))])
def test_whatever_is_accepted_stays_usable(seed: int, tmp_path: pathlib.Path) -> None:
    with node() as clients:
        subscribe(clients)
        operations = Operations(clients, seed, QUEUES)
        for _ in range(3):
            operations.move()
            operations.run(rounds=5)
        print("accepted:", operations.accepted)
        assert operations.routed and operations.appended
        # Wills and dead letters must have arrived, so that the backup has them.
        receive(read_stream(clients), operations.routed)
        clients.cluster.ctl(1, "backup", "--share", "100", str(tmp_path))
        retention_ends = time.monotonic() + SHORT_RETENTION_S
        exported = definitions(clients)
        clients.cluster.kill(1)
        clients.cluster.resume(1)
        assert definitions(clients) == exported
        check_deliveries(clients, operations)
    with node() as clients:
        time.sleep(max(0, retention_ends - time.monotonic()))
        clients.cluster.ctl(1, "restore", str(tmp_path))
        assert definitions(clients) == exported
        check_deliveries(clients, operations)
