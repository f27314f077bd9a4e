"""One three-node cluster for the STOMP tests."""

import contextlib
from collections.abc import Callable, Iterator

import pytest
from mqtt_cluster import MqttCluster
from stomp_peer import Peer


@pytest.fixture(scope="session")
def cluster() -> Iterator[MqttCluster]:
    with MqttCluster(nodes=3) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture
def peer(cluster: MqttCluster) -> Iterator[Callable[..., Peer]]:
    """peer(node, **headers of CONNECT) connects with STOMP 1.2, or only opens a socket if `raw`."""
    with contextlib.ExitStack() as stack:

        def open_peer(node: int = 1, raw: bool = False, **headers: object) -> Peer:
            peer = stack.enter_context(contextlib.closing(Peer(cluster.stomp_address(node))))
            if not raw:
                peer.write("CONNECT", b"", **{"accept_version": "1.2", **headers})
                peer.expect("CONNECTED")
            return peer

        yield open_peer
