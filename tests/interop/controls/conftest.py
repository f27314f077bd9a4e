"""One three-node cluster with all protocols, and a vhost of its own for each test."""

import uuid
from collections.abc import Iterator

import pytest
from mqtt_cluster import MqttCluster
from tenant import Tenant
from warren_cluster import IMPATIENT


@pytest.fixture(scope="session")
def cluster() -> Iterator[MqttCluster]:
    with MqttCluster(nodes=3, settings=[IMPATIENT]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture
def tenant(cluster: MqttCluster) -> Iterator[Tenant]:
    cluster.wait_for_preferred_leaders()  # an earlier test may have killed a node
    with Tenant(cluster, uuid.uuid4().hex[:8]) as tenant:
        yield tenant
