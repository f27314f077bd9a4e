"""10,000 partitions in one topic, and in as many topics. Prints the times and the memory."""

import collections
import socket
import time

import pytest
import timing
from kafka_cluster import KafkaCluster
from kafka_peer import KafkaPeer
from kafka_topic_requests import CREATE_TOPICS, DELETE_TOPICS, METADATA
from management import Management
from warren_cluster import HTTP_OFFSET

MEMORY_LIMIT = 512 << 20


@pytest.mark.timing
@pytest.mark.parametrize(("topics", "partitions"), [(1, 10_000), (10_000, 1)])
def test_they_are_created_in_seconds_and_spread_over_the_nodes(topics, partitions):
    names = [f"topic.{number}" for number in range(topics)]
    cluster = KafkaCluster(nodes=3)

    def timed(title, limit_s, api, version, **fields):
        """The time ends with the first byte of the response, before Python decodes it."""
        began = time.monotonic()
        client.send(api, version, **fields)
        client.socket.recv(1, socket.MSG_PEEK)
        seconds = time.monotonic() - began
        print(f"{title}: {seconds:.3f} s")
        assert timing.at_most(seconds, limit_s)
        rows = client.receive().topics
        assert [row.error for row in rows] == [0] * topics
        return rows

    try:
        cluster.start()
        cluster.wait_for_leaders(1)
        term = cluster.groups(1)[0]["term"]
        with KafkaPeer(cluster.kafka_address(2)) as client:
            timed("CreateTopics", 10, CREATE_TOPICS, 4,
                  topics=[{"name": name, "partitions": partitions} for name in names])
            listed = timed("Metadata", 0.5, METADATA, 12, topics=None)
            leaders = collections.Counter(
                part.replicas[0] for row in listed for part in row.partitions)
            assert sorted(leaders.values()) == [3333, 3333, 3334]
            used = max(node["mem_used"]
                       for node in Management(cluster.port(1) + HTTP_OFFSET).get("nodes"))
            print(f"memory: {used >> 20} MiB")
            assert used < MEMORY_LIMIT / 2
            timed("DeleteTopics", 10, DELETE_TOPICS, 5, names=names)
        assert timing.at_most(cluster.groups(1)[0]["term"] - term, 0), "the catalog had an election"
    finally:
        cluster.destroy()
