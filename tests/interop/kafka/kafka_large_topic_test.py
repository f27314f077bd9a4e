"""The creation of the largest topic delays other clients only briefly."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import timing
from kafka_client import METADATA, KafkaClient
from kafka_cluster import KafkaCluster

PARTITIONS = 10_000


@pytest.mark.timing
def test_creating_many_partitions_holds_a_reactor_only_briefly():
    with (KafkaCluster(nodes=1, settings=["warren.reactors=1"]) as cluster,
          KafkaClient(cluster.kafka_address(1)) as creator,
          KafkaClient(cluster.kafka_address(1)) as other, ThreadPoolExecutor(1) as pool):
        def longest_wait(topic):
            created, waits = pool.submit(creator.create_topic, topic, PARTITIONS), []
            while not waits or not created.done():
                began = time.monotonic()
                time.sleep(0.005)
                other.brokers()
                waits.append(time.monotonic() - began)
            created.result()
            print(f"The longest wait was {max(waits):.3f} s.")
            return max(waits)

        assert any(timing.at_most(longest_wait(topic), 0.2) for topic in "abc")
        assert len(other.call(METADATA, 1, topics=["a"]).topics[0].partitions) == PARTITIONS
