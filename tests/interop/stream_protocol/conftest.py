"""One three-node cluster with all protocols for the tests of the stream protocol."""

import contextlib
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from stream_cluster import StreamCluster
from stream_peer import Code, StreamPeer
from warren_cluster import IMPATIENT


@pytest.fixture(scope="session")
def cluster() -> Iterator[StreamCluster]:
    with StreamCluster(nodes=3, settings=[IMPATIENT]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture(autouse=True)
def _recovered_cluster(cluster: StreamCluster) -> None:
    """An earlier test may have killed a node."""
    cluster.wait_for_preferred_leaders()


@pytest.fixture
def peer(cluster: StreamCluster) -> Iterator[Callable[..., StreamPeer]]:
    """peer(node, **arguments of log_in) opens a connection, or only a socket if `raw`."""
    with contextlib.ExitStack() as stack:

        def open_peer(node: int = 1, raw: bool = False, **login: Any) -> StreamPeer:
            peer = stack.enter_context(StreamPeer(cluster.stream_address(node)))
            return peer if raw else peer.log_in(**login)

        yield open_peer


@pytest.fixture
def stream(cluster: StreamCluster, name: str) -> str:
    """The name of a new, empty stream, which was created through node 1."""
    with StreamPeer(cluster.stream_address(1)) as creator:
        assert creator.log_in().create(name) == Code.OK
        creator.close()
    return name
