"""Starts the clusters of these tests."""

import contextlib
from collections.abc import Iterator

from management import Management
from mqtt_cluster import MQTT_OFFSET
from mqtt_peer import Peer
from port_blocks import reserve_ports
from warren_cluster import HTTP_OFFSET, Cluster

SHARED_PORT = reserve_ports()  # of the node that most tests share
OWN_PORT = reserve_ports()  # of a cluster that a test starts for itself
HELPER_PORT = OWN_PORT + 10  # of a proxy or an identity provider
WITH_MQTT = ["mqtt.enabled=true"]


@contextlib.contextmanager
def running(nodes: int, port: int = OWN_PORT, **options) -> Iterator[Cluster]:
    with Cluster(nodes, port, **options) as cluster:
        yield cluster


def api_of(cluster: Cluster) -> Management:
    return Management(cluster.port(1) + HTTP_OFFSET)


def device(cluster: Cluster, client_id: str, **options) -> Peer:
    """An MQTT client in the vhost of shop.py."""
    peer = Peer((cluster.host(1), cluster.port(1) + MQTT_OFFSET))
    assert peer.connect(client_id, user="shop:checkout", password="secret", **options).reason == 0
    return peer


def take_all(channel, queue: str) -> list[bytes]:
    return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))


def length(channel, queue: str) -> int:
    return channel.queue_declare(queue, passive=True).method.message_count
