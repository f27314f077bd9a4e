"""One three-node cluster for the AMQP 1.0 tests. A test that kills a node uses `kill`."""

import contextlib
import itertools
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from amqp10_peer import Peer
from pika.adapters.blocking_connection import BlockingChannel
from proton import ProtonException
from proton.utils import BlockingConnection
from warren_cluster import Cluster

queue_numbers = itertools.count()


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    with Cluster(nodes=3, settings=["test.placement=true"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture
def declare(channel: BlockingChannel) -> Callable[..., str]:
    """declare(arguments) creates a durable queue and returns its name."""

    def declare_queue(arguments: dict[str, Any] | None = None) -> str:
        name = f"queue-{next(queue_numbers)}"
        channel.queue_declare(name, durable=True, arguments=arguments)
        return name

    return declare_queue


@pytest.fixture
def queue(declare: Callable[..., str]) -> str:
    return declare({"x-queue-type": "quorum"})


@pytest.fixture
def peer(cluster: Cluster) -> Iterator[Callable[..., Peer]]:
    """peer(node, **fields of open) returns a Peer with a session, or only a socket if `raw`."""
    with contextlib.ExitStack() as stack:

        def open_peer(node: int = 1, raw: bool = False, **fields: Any) -> Peer:
            peer = Peer(cluster.address(node))
            stack.enter_context(peer.socket)
            if not raw:
                peer.open(**fields)
                peer.begin()
            return peer

        yield open_peer


@pytest.fixture
def connect10(cluster: Cluster) -> Iterator[Callable[..., BlockingConnection]]:
    """connect10(node, **options) opens a connection of Qpid Proton."""
    opened = []

    def open_connection(node: int = 1, **options: Any) -> BlockingConnection:
        options = {"user": "guest", "password": "guest", "allowed_mechs": "PLAIN",
                   "allow_insecure_mechs": True, "timeout": 60, **options}
        opened.append(BlockingConnection(f"amqp://127.0.0.1:{cluster.port(node)}", **options))
        return opened[-1]

    yield open_connection
    for connection in opened:
        with contextlib.suppress(ProtonException):  # the test may have killed its node
            connection.close()
