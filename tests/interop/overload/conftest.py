"""A cluster of its own: these tests fill it up and restart it."""


import pytest
from warren_cluster import Cluster


@pytest.fixture(scope="session")
def cluster():
    with Cluster(nodes=3) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster
