"""Consumers that fetch from their own zone (KIP-392). Node N is in the zone nodeN."""

import contextlib
import itertools
import os
import re
import subprocess

import pytest
import timing
import toolchains
from confluent_kafka import Consumer, TopicPartition
from kafka_client import METADATA
from kafka_cluster import KafkaCluster
from kafka_fetch_sessions_test import Session
from kafka_fetch_test import LONG_MS, OUT_OF_RANGE, Reader, offsets_in
from kafka_jvm import CLIENT, java_command
from matrix_drivers import Driver, Library, from_maven
from warren_cluster import IMPATIENT, wait_until

SETTINGS = [IMPATIENT, "kafka.group_initial_rebalance_delay=0", "kafka.advertised_host=127.0.0.1"]
RECORD_BYTES = 50_000


def resume_in_own_zone(cluster, node):
    cluster.settings.append(f"warren.zone=node{node}")
    cluster.resume(node)
    cluster.settings.pop()


def zone_names(client):
    return {one.rack for one in client.call(METADATA, 1, topics=[]).brokers}


@pytest.fixture(scope="module")
def zones():
    """deploy/quickstart gives the same settings to all nodes that it starts at once."""
    with KafkaCluster(nodes=3, settings=[*SETTINGS, "warren.zone=node1"]) as cluster:
        cluster.settings.remove("warren.zone=node1")
        for node in (2, 3):
            cluster.kill(node)
            resume_in_own_zone(cluster, node)
        cluster.wait_for_leaders(1)
        for node in (1, 2, 3):
            with Reader(cluster.kafka_address(node)) as client:
                wait_until(lambda one=client: len(zone_names(one)) == 3, what="three zones")
        yield cluster


class Partition:
    """A new topic with one partition, and a connection to its leader."""

    def __init__(self, cluster, name, stack, factor=-1):
        self.cluster, self.topic = cluster, name
        cluster.wait_for_preferred_leaders()
        with Reader(cluster.kafka_address(1)) as client:
            client.create_topic(name, factor=factor)
            metadata = client.call(METADATA, 1, topics=[name])
        nodes = {one.id: int(one.rack.removeprefix("node")) for one in metadata.brokers}
        self.leader = nodes[metadata.topics[0].partitions[0].leader]
        self.follower_id, self.follower = next(
            one for one in nodes.items() if one[1] != self.leader)
        self.zone = f"node{self.follower}"
        self.connect = lambda node=self.leader: stack.enter_context(
            Reader(cluster.kafka_address(node)))
        self.client = self.connect()

    def produce(self):
        return self.client.produce(self.topic, 0, [os.urandom(RECORD_BYTES // 2).hex().encode()])

    def fetch(self, client, offset=0, **fields):
        return client.fetch(self.topic, [offset], **{"rack": self.zone, **fields})[0]

    def await_redirect(self, client, offset=0, **fields):
        return wait_until(lambda: (answer := self.fetch(client, offset, **fields)).replica >= 0
                          and answer, what="a preferred replica")

    def traffic(self, deliver, count):
        """Produces records, and calls deliver(offset) for each. Returns how many times a record
        was sent by the follower to clients, and between the nodes."""
        peers = [self.cluster.node(node)["cluster_port"] for node in (1, 2, 3)]
        sockets = (f"sport = :{self.cluster.kafka_address(self.follower)[1]}",
                   " or ".join(f"sport = :{port} or dport = :{port}" for port in peers))
        before = [sent_bytes(one) for one in sockets]
        for _ in range(count):
            deliver(self.produce())
        return [(sent_bytes(one) - earlier) / (count * RECORD_BYTES)
                for one, earlier in zip(sockets, before, strict=True)]


def sent_bytes(sockets):
    listed = subprocess.check_output(["ss", "-tin", sockets], text=True)
    return sum(map(int, re.findall(r"bytes_acked:(\d+)", listed)))


@pytest.fixture
def stack():
    with contextlib.ExitStack() as stack:
        yield stack


@pytest.fixture
def partition(zones, name, stack):
    return Partition(zones, name, stack)


def test_only_a_consumer_in_another_zone_is_redirected(partition):
    partition.produce()
    answer = partition.await_redirect(partition.connect(), wait_ms=LONG_MS)
    assert (answer.error, answer.replica, answer.end) == (0, partition.follower_id, 1)
    assert not answer.records
    for node, rack in ((partition.follower, partition.zone), (partition.leader, ""),
                       (partition.leader, "elsewhere"),
                       (partition.leader, f"node{partition.leader}")):
        answer = partition.fetch(partition.connect(node), rack=rack)
        assert (answer.replica, offsets_in(answer)) == (-1, [0])
    answer = partition.fetch(partition.connect(), offset=5)
    assert (answer.error, answer.replica) == (OUT_OF_RANGE, -1)


def test_a_replica_that_metadata_omits_is_not_preferred(zones, name, stack):
    partition = Partition(zones, name, stack, factor=1)
    partition.produce()
    answer = partition.fetch(partition.client)
    assert (answer.replica, offsets_in(answer)) == (-1, [0])


def test_a_consumer_that_does_not_follow_is_served_and_later_redirected_again(partition):
    partition.produce()
    session = Session(partition.client, partition.topic, 1)

    def redirects():
        return any(one.replica == partition.follower_id
                   for one in session.fetch(rack=partition.zone).values())

    wait_until(redirects, what="a preferred replica")
    assert offsets_in(session.fetch(rack=partition.zone)[0]) == [0]
    wait_until(redirects, what="a preferred replica for an idle partition")


def test_records_stay_in_the_zone_and_consumers_outlive_its_node(partition, stack, tmp_path):
    toolchains.need_or_skip("Java")
    cluster, topic = partition.cluster, partition.topic
    java = Driver(Library("Java", "", from_maven), java_command("Driver", CLIENT, tmp_path),
                  cluster.bootstrap_servers(), tmp_path)
    stack.callback(java.close)
    java.tell("consume", topic, topic, "read_uncommitted", partition.zone)
    consumer = Consumer({"bootstrap.servers": cluster.bootstrap_servers(), "group.id": "unused",
                         "enable.auto.commit": False, "client.rack": partition.zone,
                         "isolation.level": "read_committed"})
    stack.callback(consumer.close)
    consumer.assign([TopicPartition(topic, 0, 0)])
    offsets = itertools.count()

    def deliver(offset):
        record = consumer.poll(timing.HANG_S)
        assert record is not None and record.error() is None
        assert record.offset() == offset == next(offsets)
        wait_until(lambda: len(java.deliveries[topic]) > offset, interval=0.002, what="Java")

    def await_both_in_zone():
        wait_until(lambda: partition.traffic(deliver, 1)[0] >= 2, what="both consumers")

    def stays_in_zone(to_consumers, between_nodes):
        return to_consumers >= 2 and 1.9 < between_nodes < 2.3

    def measure():
        await_both_in_zone()
        return partition.traffic(deliver, 50)

    # A follower that has stalled for 800 ms is not current, so its consumers read from the leader.
    traffic = timing.repeat_after_stall(measure, lambda traffic: not stays_in_zone(*traffic))
    assert stays_in_zone(*traffic), f"only replication may send the records: {traffic}"
    cluster.kill(partition.follower)
    deliver(partition.produce())
    assert partition.fetch(partition.connect()).replica == -1
    resume_in_own_zone(cluster, partition.follower)
    await_both_in_zone()
    assert [offset for _, offset, _ in java.deliveries[topic]] == list(range(next(offsets)))
    assert not java.restarts
