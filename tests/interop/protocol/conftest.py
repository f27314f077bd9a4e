"""A cluster of its own: these tests place queues in groups, and kill nodes."""

import pytest
from warren_cluster import Cluster


@pytest.fixture(scope="session")
def cluster():
    with Cluster(nodes=3, settings=["test.placement=true"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster
