"""A one-way ring of two Warren clusters and a RabbitMQ."""

from collections.abc import Callable

import pytest
from exchange_links_test import bodies
from federation import Site
from rabbitmq42 import RabbitMQ
from warren_cluster import Cluster


# With 2, the hop limit ends a message's way. With 5, only the detection of the cycle does.
@pytest.mark.parametrize("max_hops", [2, 5])
def test_a_ring_delivers_each_message_once_to_each_site(
        cluster: Cluster, other_cluster: Cluster, rabbit: RabbitMQ, new_site: Callable[..., Site],
        max_hops: int) -> None:
    ports = {"a": cluster.port(1), "b": other_cluster.port(1), "rabbit": rabbit.port}
    sites = {name: new_site(port, f"ring-{max_hops}") for name, port in ports.items()}
    for name, upstream in (("a", "rabbit"), ("b", "a"), ("rabbit", "b")):
        site = sites[name]
        site.bound_queue("q", "x", "all")
        site.bound_queue("q", "x", name)
        site.set_upstream("previous", sites[upstream], max_hops=max_hops)
        site.set_policy("ring", "^x$", "exchanges")
    for name, site in sites.items():
        site.wait_for_links()
        for key in {"all", *sites} - {name}:
            site.wait_for_binding("x", key)

    # Links keep the order, so a message that went round again would arrive before those of the
    # next lap. A message for one site must pass another that has no queue for it.
    for lap in range(3):
        for origin, publisher in sites.items():
            sent = {key: f"lap {lap} from {origin} to {key}".encode() for key in (*sites, "all")}
            for key, body in sent.items():
                publisher.publish("x", key, body)
            for name, site in sites.items():
                assert bodies(site, "q", 2) == [sent[name], sent["all"]]
    assert [site.depth("q") for site in sites.values()] == [0, 0, 0]
