"""One three-node cluster for the MQTT tests. A test that kills a node uses `kill`."""

import contextlib
import itertools
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from mqtt_cluster import MqttCluster
from mqtt_peer import Peer

name_numbers = itertools.count()


@pytest.fixture(scope="session")
def cluster() -> Iterator[MqttCluster]:
    with MqttCluster(nodes=3, settings=["test.placement=true"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture
def name() -> str:
    """A word that no other test uses, for topics, client ids and queues."""
    return f"name{next(name_numbers)}x"


@pytest.fixture
def peer(cluster: MqttCluster) -> Iterator[Callable[..., Peer]]:
    """peer(client_id, node, version, **options of CONNECT) connects, or only dials if `raw`."""
    with contextlib.ExitStack() as stack:

        def open_peer(client_id: str | None = None, node: int = 1, version: int = 5,
                      raw: bool = False, **options: Any) -> Peer:
            peer = Peer(cluster.mqtt_address(node), version)
            stack.enter_context(peer.socket)
            if client_id is None:
                client_id = f"client{next(name_numbers)}"
            if not raw:
                assert peer.connect(client_id, **options).reason == 0, peer.connack
            return peer

        yield open_peer
