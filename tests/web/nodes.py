"""Starts the clusters of these tests."""

import contextlib
from collections.abc import Iterator

from management import Management
from port_blocks import reserve_ports
from warren_cluster import HTTP_OFFSET, Cluster

SHARED_PORT = reserve_ports()  # of the node that most tests share
OWN_PORT = reserve_ports()  # of a cluster that a test starts for itself
HELPER_PORT = OWN_PORT + 10  # of a proxy or an identity provider


@contextlib.contextmanager
def running(nodes: int, port: int = OWN_PORT, **options) -> Iterator[Cluster]:
    cluster = Cluster(nodes, port, **options)
    try:
        yield cluster.start()
    finally:
        cluster.destroy()


def api_of(cluster: Cluster) -> Management:
    return Management(cluster.port(1) + HTTP_OFFSET)


def take_all(channel, queue: str) -> list[bytes]:
    return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))


def length(channel, queue: str) -> int:
    return channel.queue_declare(queue, passive=True).method.message_count
