"""The brokers that the federation tests share. Each starts when a test first needs it.

`cluster` has three nodes, and `other_cluster` has one. A test works in vhosts of its own.
"""

import itertools
from collections.abc import Callable, Iterator

import pytest
from federation import RABBITMQ_PLUGINS, Site
from packages import Unavailable
from port_blocks import reserve_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import Cluster

vhost_numbers = itertools.count(1)


@pytest.fixture(scope="session")
def other_cluster() -> Iterator[Cluster]:
    with Cluster(nodes=1) as cluster:
        yield cluster


@pytest.fixture(scope="session")
def rabbit() -> Iterator[RabbitMQ]:
    try:
        broker = RabbitMQ(reserve_ports(), [*RABBITMQ_PLUGINS, "rabbitmq_shovel_management"],
                          "cluster_name = rabbit-site\ncollect_statistics_interval = 500\n")
    except Unavailable as why:
        pytest.skip(str(why))
    with broker:
        yield broker


@pytest.fixture
def new_site() -> Iterator[Callable[..., Site]]:
    """new_site(port) creates a vhost, which is deleted when the test ends. A second argument names
    it, for links between vhosts of the same name."""
    sites: list[Site] = []

    def create(port: int, vhost: str = "") -> Site:
        sites.append(Site(port, vhost or f"site-{next(vhost_numbers)}").create())
        return sites[-1]

    yield create
    for site in reversed(sites):
        site.delete()


@pytest.fixture
def up(cluster: Cluster, new_site: Callable[..., Site]) -> Site:
    return new_site(cluster.port(1))


@pytest.fixture
def down(cluster: Cluster, new_site: Callable[..., Site]) -> Site:
    """Another vhost of the same cluster as `up`."""
    return new_site(cluster.port(1))


@pytest.fixture
def remote(other_cluster: Cluster, new_site: Callable[..., Site]) -> Site:
    """A vhost of a cluster with another name."""
    return new_site(other_cluster.port(1))


@pytest.fixture
def rabbit_site(rabbit: RabbitMQ, new_site: Callable[..., Site]) -> Site:
    return new_site(rabbit.port)
