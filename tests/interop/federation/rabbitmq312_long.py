"""Federation with RabbitMQ 3.12 at the other end. It needs another download, so only
`tests/run full` runs it."""

from collections.abc import Callable, Iterator

import pytest
from exchange_links_test import bodies, wait_for_keys
from exchange_links_test import federate as federate_exchange
from exchange_rabbitmq_test import test_a_link_takes_over_the_backlog_of_rabbitmqs  # noqa: F401
from federation import RABBITMQ_PLUGINS, Site
from packages import Unavailable
from port_blocks import reserve_ports
from queue_link_test import federate as federate_queue
from queue_link_test import fill, numbers, visits
from rabbitmq42 import RabbitMQ
from ring_test import test_a_ring_delivers_each_message_once_to_each_site  # noqa: F401
from warren_cluster import Cluster, wait_until

Pair = tuple[Site, Site]


@pytest.fixture(scope="module")
def rabbit() -> Iterator[RabbitMQ]:
    config = "cluster_name = rabbit-site\ncollect_statistics_interval = 500\n"
    try:
        broker = RabbitMQ(reserve_ports(), RABBITMQ_PLUGINS, config, "3.12")
    except Unavailable as why:
        pytest.skip(str(why))
    with broker:
        yield broker


@pytest.fixture(params=["warren-upstream", "warren-downstream"])
def pair(request: pytest.FixtureRequest, cluster: Cluster, rabbit: RabbitMQ,
         new_site: Callable[..., Site]) -> Pair:
    """The upstream and the downstream."""
    warren, other = new_site(cluster.port(1)), new_site(rabbit.port)
    assert other.api.get("overview")["rabbitmq_version"].startswith("3.12.")
    return (warren, other) if request.param == "warren-upstream" else (other, warren)


def test_an_exchange_link_follows_bindings_and_cleans_up(pair: Pair) -> None:
    up, down = pair
    federate_exchange(down, up)
    down.channel.queue_bind("q", "x", "wanted")
    down.channel.queue_unbind("q", "x", "#")
    wait_for_keys(up, ["wanted"])
    up.publish("x", "other", b"unwanted")
    up.publish("x", "wanted", *numbers(20))
    [hop] = visits(down.receive("q", 1)[0])
    assert (hop["cluster-name"], hop["vhost"], hop["exchange"]) == (up.cluster_name, up.vhost, "x")
    assert bodies(down, "q", 19) == numbers(19, 1)
    down.delete_policy("federate")
    wait_until(lambda: not up.names("queues"), interval=0.1, what="the cleanup")


def test_a_queue_link_drains_the_upstream_in_order(pair: Pair) -> None:
    up, down = pair
    federate_queue(down, up)
    fill(up, numbers(200))
    messages = down.receive("q", 200)
    assert [message.body for message in messages] == numbers(200)
    assert [(hop["queue"], hop["visit-count"]) for hop in visits(messages[0])] == [("q", 1)]
    assert (up.depth("q"), down.depth("q")) == (0, 0)
