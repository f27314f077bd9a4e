"""A cluster of its own: these tests place queues in groups, and kill nodes."""

import contextlib

import pika
import pytest
from warren_cluster import Cluster


@pytest.fixture(scope="session")
def cluster():
    with Cluster(nodes=3, settings=["test.placement=true"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture
def connect(cluster):
    """connect(node) opens a connection that is closed when the test ends; its node may be gone."""
    opened = []

    def open_connection(node, **options):
        connection = cluster.connect(node, **options)
        opened.append(connection)
        return connection

    yield open_connection
    for connection in opened:
        with contextlib.suppress(pika.exceptions.AMQPError):
            connection.close()
