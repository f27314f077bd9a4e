"""Exchange federation with RabbitMQ 4.2 at the other end, compared with RabbitMQ's own link."""

import json
from collections.abc import Callable

from exchange_links_test import bodies, federate
from federation import Site
from rabbitmq42 import RabbitMQ
from warren_cluster import Cluster, wait_until


def observe_link(up: Site, down: Site) -> str:
    """What a link declares and adds to messages, with neutral names for its two sites."""
    up.channel.exchange_declare("source", "topic", durable=True)
    federate(down, up, exchange="source", max_hops=2, expires=900_000, message_ttl=600_000)
    binding = up.wait_for_binding("source", "#")
    [name] = up.names("queues")
    queue = up.api.get(up.path("queues", name))
    exchange = up.api.get(up.path("exchanges", binding["destination"]))
    up.publish("source", "k", b"", user_id="guest")
    up.publish("source", "k", b"", headers={"x-received-from": [{"vhost": "far"}]})
    messages = down.receive("q", 2)
    for message in messages:  # only Warren records the id
        assert message.properties.headers["x-received-from"][0].pop("cluster-id", None) in (
            None, up.cluster_id)
    text = json.dumps({
        "binding": [binding["destination"], binding["arguments"]],
        "queue": [name, queue["durable"], queue["auto_delete"], queue["arguments"]],
        "exchange": [exchange[key]
                     for key in ("type", "durable", "auto_delete", "internal", "arguments")],
        "messages": [[message.exchange, message.properties.user_id, message.properties.headers]
                     for message in messages]}, indent=1, sort_keys=True)
    text = text.replace(down.cluster_id, down.cluster_name)
    for site, role in ((up, "UP"), (down, "DOWN")):
        text = (text.replace(site.cluster_name, f"{role}-CLUSTER")
                .replace(site.vhost, f"{role}-VHOST").replace(str(site.port), f"{role}-PORT"))
    return text


def test_both_brokers_links_look_alike(cluster: Cluster, rabbit: RabbitMQ,
                                       new_site: Callable[..., Site]) -> None:
    port = cluster.port(1)
    below_rabbit = observe_link(new_site(rabbit.port, "paira"), new_site(port, "pairb"))
    below_warren = observe_link(new_site(port, "pairc"), new_site(rabbit.port, "paird"))
    assert below_rabbit.splitlines() == below_warren.splitlines()
    assert "x-federation-upstream" in below_warren


def test_a_link_takes_over_the_backlog_of_rabbitmqs(
        other_cluster: Cluster, rabbit: RabbitMQ, up: Site, new_site: Callable[..., Site]) -> None:
    old, new = new_site(rabbit.port, "moving"), new_site(other_cluster.port(1), "moving")
    federate(old, up, resource_cleanup_mode="never")
    [queue] = up.names("queues")
    old.delete_policy("federate")
    wait_until(lambda: up.consumers(queue) == 0, interval=0.1, what="the end of RabbitMQ's link")
    up.publish("x", "k", b"1", b"2")
    own_name = new.cluster_name
    new.api.do("PUT", "cluster-name", {"name": old.cluster_name})
    try:
        federate(new, up)
        assert bodies(new, "q", 2) == [b"1", b"2"]
        assert [row["destination"] for row in up.bindings("x")] == [f"{queue} A"]
    finally:
        new.api.do("PUT", "cluster-name", {"name": own_name})


def test_a_type_that_the_upstream_lacks_harms_no_other_link(rabbit_site: Site, down: Site) -> None:
    link = federate(down, rabbit_site, queue_type="quorum")
    down.channel.exchange_declare("hashed", "x-consistent-hash")
    down.set_policy("more", "^hashed$")
    assert "does not know the type" in down.wait_for_links(status="error")[0]["error"]
    rabbit_site.publish("x", "k", b"still")
    assert bodies(down, "q", 1) == [b"still"]
    assert [(row["timestamp"], row.get("last_error")) for row in down.wait_for_links()] == [
        (link["timestamp"], None)]
    down.delete_upstream("up")
    wait_until(lambda: not rabbit_site.names("queues"), interval=0.1, what="the cleanup")


def test_a_header_that_only_warren_interprets_is_data(rabbit_site: Site, down: Site) -> None:
    federate(down, rabbit_site)
    rabbit_site.publish("x", "k", b"bad", headers={"x-delay-level": "soon"})
    assert down.receive("q", 1)[0].properties.headers["x-delay-level"] == "soon"


def test_without_the_plugin_the_link_uses_a_fanout_and_counts_hops_itself(
        rabbit: RabbitMQ, rabbit_site: Site, down: Site) -> None:
    rabbit.switch_plugin("rabbitmq_federation", False)
    try:
        federate(down, rabbit_site)
        [queue] = rabbit_site.names("queues")
        assert rabbit_site.api.get(rabbit_site.path("exchanges", f"{queue} B"))["type"] == "fanout"
        rabbit_site.publish("x", "k", b"far", headers={"x-received-from": [{"vhost": "far"}]})
        rabbit_site.publish("x", "k", b"near")
        assert bodies(down, "q", 1) == [b"near"]
    finally:
        rabbit.switch_plugin("rabbitmq_federation_management", True)
