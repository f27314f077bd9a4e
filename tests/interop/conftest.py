"""One three-node cluster for all interoperability tests of a run."""

import contextlib
import uuid
from collections.abc import Callable, Iterator
from typing import Any

import pika
import pytest
from management import Management
from pika.adapters.blocking_connection import BlockingChannel
from warren_cluster import HTTP_OFFSET, Cluster


@pytest.fixture(scope="session")
def cluster():
    with Cluster(nodes=3) as cluster:
        yield cluster


@pytest.fixture
def connect(cluster):
    """connect(node) opens a connection that is closed when the test ends."""
    opened = []

    def open_connection(node, **options):
        connection = cluster.connect(node, **options)
        opened.append(connection)
        return connection

    yield open_connection
    for connection in opened:
        with contextlib.suppress(pika.exceptions.AMQPError):  # the test may have killed its node
            connection.close()


@pytest.fixture
def name() -> str:
    """A word that no other test uses."""
    return uuid.uuid4().hex


@pytest.fixture
def api(cluster: Cluster) -> Management:
    return Management(cluster.port(1) + HTTP_OFFSET)


@pytest.fixture
def channel(connect: Callable[..., Any]) -> BlockingChannel:
    """An AMQP 0-9-1 channel on node 1, in confirm mode."""
    channel = connect(1).channel()
    channel.confirm_delivery()
    return channel


@pytest.fixture
def kill(cluster: Cluster) -> Iterator[Callable[[int], None]]:
    """kill(node) sends SIGKILL. The node is started again when the test ends."""
    killed = []

    def kill_node(node: int) -> None:
        killed.append(node)
        cluster.kill(node)

    yield kill_node
    for node in killed:
        cluster.resume(node)
    cluster.wait_for_leaders(1)
