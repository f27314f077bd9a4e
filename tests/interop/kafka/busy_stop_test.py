"""A node that is stopped while requests of every protocol are under way exits with 0."""

import contextlib
import itertools
import threading

import amqp10_peer
import mqtt_peer
import pytest
import timing
from fleet import Fleet
from kafka_client import KafkaClient, one_partition
from kafka_cluster import KAFKA_OFFSET
from kafka_restore_test import DELETE_RECORDS
from management import Management
from mqtt_cluster import MQTT_OFFSET
from stream_cluster import STREAM_OFFSET
from stream_peer import StreamPeer
from warren_cluster import HTTP_OFFSET, wait_until


# Each client yields after every round of requests.
def delete_records(node):
    with KafkaClient((node.host, node.port + KAFKA_OFFSET)) as client:
        while True:
            yield client.call(DELETE_RECORDS, 1, timeout_ms=5000,
                              topics=one_partition("t", 0, offset=0))


def produce_and_commit(node):
    with KafkaClient((node.host, node.port + KAFKA_OFFSET)) as client:
        while True:
            client.produce("t", 0, [b"record"])
            yield client.commit("group", "t", 0, 1)


def query_stream(node):
    with StreamPeer((node.host, node.port + STREAM_OFFSET)).log_in() as client:
        client.create("events")
        while True:
            client.store_offset("events", "reader", 0)
            yield client.sequence("events", "writer")


def transact(node):
    with node.connect() as connection:
        channel = connection.channel()
        channel.tx_select()
        while True:
            channel.basic_publish("", "q1", b"one")
            channel.basic_publish("", "q2", b"two")
            yield channel.tx_commit()


def send_amqp10(node):
    peer = amqp10_peer.Peer((node.host, node.port))
    with peer.socket:
        peer.open()
        peer.begin()
        link = peer.sender("/queues/q1")
        while True:
            yield link.publish(amqp10_peer.section(0x75, b"one"))


def retain(node):
    peer = mqtt_peer.Peer((node.host, node.port + MQTT_OFFSET))
    with peer.socket:
        peer.connect("device", will=mqtt_peer.Will("status"))
        while True:
            yield peer.publish("state", b"on", 2, retain=True)


def administer(node):
    api = Management(node.port + HTTP_OFFSET)
    while True:
        api.ask("DELETE", "stream/%2F/events/tracking/writers/writer")
        api.ask("POST", "warren/queues/%2F/q1/move", {"destination": "q2"})
        yield api.do("DELETE", "queues/%2F/q2/contents")


CLIENTS = [*[delete_records] * 4, produce_and_commit, query_stream, transact, send_amqp10, retain,
           administer]


def keep_busy(rounds, has_begun):
    with contextlib.suppress(Exception):  # each protocol ends in its own way
        for _ in rounds:
            has_begun.set()


@pytest.mark.parametrize("stops", [8, pytest.param(50, marks=pytest.mark.slow)])
def test_a_busy_node_stops_in_order(tmp_path, stops):
    with Fleet(tmp_path) as fleet:
        node = fleet.nodes[0]
        node.common += ["prometheus.tcp.port = none", *itertools.chain.from_iterable(
            (f"{name}.enabled = true",
             f"{name}.listeners.tcp.default = {node.host}:{node.port + offset}")
            for name, offset in (("kafka", KAFKA_OFFSET), ("stream", STREAM_OFFSET),
                                 ("mqtt", MQTT_OFFSET)))]
        node.start().ready().fill(2)
        with KafkaClient((node.host, node.port + KAFKA_OFFSET)) as client:
            client.create_topic("t")
        for _ in range(stops):
            begun = [threading.Event() for _ in CLIENTS]
            threads = [threading.Thread(target=keep_busy, args=(run(node), event), daemon=True)
                       for run, event in zip(CLIENTS, begun, strict=True)]
            for thread in threads:
                thread.start()
            wait_until(lambda begun=begun: all(event.is_set() for event in begun),
                       what="all clients to be served")
            node.process.terminate()
            assert node.process.wait(timing.HANG_S) == 0, fleet.logs()
            for thread in threads:
                thread.join()
            node.start().ready()
