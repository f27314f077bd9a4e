"""One cluster with all protocols for the tests of ledgers."""

from collections.abc import Iterator

import pytest
from kafka_cluster import KafkaCluster

SETTINGS = ["kafka.advertised_host=127.0.0.1", "stream.advertised_host=127.0.0.1",
            "kafka.group_initial_rebalance_delay=0", "warren.cleaner_interval_ms=50",
            "warren.cleaner_min_age_ms=0"]


@pytest.fixture(scope="session")
def cluster() -> Iterator[KafkaCluster]:
    with KafkaCluster(nodes=3, settings=SETTINGS) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster
