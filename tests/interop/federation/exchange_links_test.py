"""Exchange federation between Warren's vhosts and clusters: names, bindings, headers and hops."""

import itertools
from collections.abc import Callable

import pika
import pytest
from federation import Row, Site
from warren_cluster import Cluster, wait_until


def federate(down: Site, up: Site, **keys: object) -> Row:
    """Federates the topic exchange x, to which the queue q is bound with "#"."""
    down.bound_queue("q", "x")
    down.set_upstream("up", up, **keys)
    down.set_policy("federate", "^x$")
    return down.wait_for_links()[0]


def keys_at(up: Site) -> list[str]:
    return sorted(row["routing_key"] for row in up.bindings("x"))


def wait_for_keys(up: Site, keys: list[str]) -> None:
    wait_until(lambda: keys_at(up) == sorted(keys), interval=0.1, what=f"the keys {keys[:5]}")


def bodies(site: Site, queue: str, count: int) -> list[bytes]:
    return [message.body for message in site.receive(queue, count)]


def test_a_link_declares_the_upstream_and_records_its_hop(remote: Site, down: Site) -> None:
    federate(down, remote, message_ttl=600_000, max_hops=2)
    queue = f"federation: x -> {down.cluster_name}:{down.vhost}:x"
    assert remote.api.get(remote.path("exchanges", "x"))["type"] == "topic"
    assert remote.api.get(remote.path("queues", queue))["arguments"] == {
        "x-message-ttl": 600_000, "x-internal-purpose": "federation", "x-queue-type": "classic"}
    assert remote.api.get(remote.path("exchanges", f"{queue} B"))["type"] == "x-federation-upstream"

    remote.publish("x", "a.b", b"hello", user_id="guest", app_id="shop", headers={"n": 1})
    [message] = down.receive("q", 1)
    assert (message.body, message.exchange, message.routing_key) == (b"hello", "x", "a.b")
    assert (message.properties.user_id, message.properties.app_id) == (None, "shop")
    assert message.properties.headers == {"n": 1, "x-received-from": [{
        "uri": f"amqp://127.0.0.1:{remote.port}/{remote.vhost}", "exchange": "x",
        "redelivered": False, "cluster-name": remote.cluster_name, "vhost": remote.vhost,
        "cluster-id": remote.cluster_id}]}

    down.delete_policy("federate")
    wait_until(lambda: not [name for kind in ("queues", "exchanges") for name in remote.names(kind)
                            if name.startswith("federation: ")], interval=0.1, what="the cleanup")


@pytest.mark.parametrize("keys", [
    {"ack_mode": "on-confirm", "bind_nowait": True},
    {"ack_mode": "on-publish", "channel_use_mode": "single"},
    {"ack_mode": "no-ack", "queue_type": "quorum"}], ids=lambda keys: keys["ack_mode"])
def test_each_mode_keeps_the_order_and_a_trusted_user(up: Site, down: Site, keys: Row) -> None:
    federate(down, up, trust_user_id=True, prefetch_count=3, **keys)
    down.channel.queue_bind("q", "x", "later")
    up.wait_for_binding("x", "later")
    sent = [b"%d" % number for number in range(10)]
    up.publish("x", "k", *sent, user_id="guest")
    received = down.receive("q", len(sent))
    assert [message.body for message in received] == sent
    assert {message.properties.user_id for message in received} == {"guest"}


def test_a_binding_stays_until_its_last_destination_is_gone(up: Site, down: Site) -> None:
    federate(down, up)
    down.channel.exchange_declare("inner", "fanout")
    down.channel.exchange_bind("inner", "x", "shared")
    down.bound_queue("other", "x", "shared")
    down.channel.queue_bind("other", "x", "own")
    wait_for_keys(up, ["#", "own", "shared"])
    down.channel.queue_delete("other")
    wait_for_keys(up, ["#", "shared"])
    down.channel.exchange_delete("inner")
    wait_for_keys(up, ["#"])


def test_bindings_of_a_headers_exchange_select_at_the_upstream(up: Site, down: Site) -> None:
    down.channel.exchange_declare("x", "headers")
    down.channel.queue_declare("q", durable=True)
    down.channel.queue_bind("q", "x", "", {"x-match": "all-with-x", "colour": "red", "x-size": 1})
    down.set_upstream("up", up)
    down.set_policy("federate", "^x$")
    down.wait_for_links()
    up.publish("x", "", b"blue", headers={"colour": "blue", "x-size": 1})
    up.publish("x", "", b"red", headers={"colour": "red", "x-size": 1})
    assert bodies(down, "q", 1) == [b"red"]
    wait_until(lambda: down.links()[0]["messages"] == 1, interval=0.1, what="a count of one")


def test_a_reconnect_replaces_many_bindings_without_a_gap(remote: Site, down: Site) -> None:
    keys = [f"k{number:03}" for number in range(100)]
    down.bound_queue("q", "x", "stale")
    for key in keys:
        down.channel.queue_bind("q", "x", key)
    down.set_upstream("up", remote)
    down.set_policy("federate", "^x$")
    down.wait_for_links()
    down.set_upstream("up", remote, paused=True)
    down.wait_for_links(status="paused")
    down.channel.queue_unbind("q", "x", "stale")

    # A crash during a switch leaves both exchanges, and A without its bindings.
    [queue] = remote.names("queues")
    remote.channel.exchange_declare(f"{queue} A", "fanout", durable=True, internal=True)
    down.set_upstream("up", remote)
    sent = []
    while keys_at(remote) != keys or down.links()[0]["status"] != "running":
        sent.append(b"%d" % len(sent))
        assert len(sent) < 20_000, down.links()
        remote.publish("x", keys[-1], sent[-1])
    assert bodies(down, "q", len(sent)) == sent
    assert [name for name in remote.names("exchanges") if name.startswith(queue)] == [
        f"{queue} B", f"{queue} C"]


def test_messages_make_several_hops_between_vhosts_up_to_the_limit(
        cluster: Cluster, new_site: Callable[..., Site]) -> None:
    sites = [new_site(cluster.port(1)) for _ in range(4)]
    for site in sites:
        site.channel.exchange_declare("x", "topic", durable=True)
    for upstream, site in itertools.pairwise(sites):
        site.set_upstream("up", upstream, max_hops=2)
        site.set_policy("federate", "^x$")
    first, second, third, last = sites
    last.bound_queue("q", "x", "last")
    hops = second.wait_for_binding("x", "last")["arguments"]["x-bound-from"]
    assert [(hop["vhost"], hop["hops"]) for hop in hops] == [(third.vhost, 1), (last.vhost, 2)]
    third.bound_queue("q", "x", "#")
    wait_for_keys(first, ["#"])

    first.publish("x", "last", b"three hops")
    [message] = third.receive("q", 1)
    assert [hop["vhost"] for hop in message.properties.headers["x-received-from"]] == [
        second.vhost, first.vhost]
    second.publish("x", "last", b"two hops")
    assert bodies(last, "q", 1) == [b"two hops"]


def test_sites_that_federate_each_other_get_each_message_once(up: Site, down: Site) -> None:
    for site, other in ((up, down), (down, up)):
        site.bound_queue("q", "x")
        site.set_upstream("other", other, max_hops=5)
        site.set_policy("federate", "^(x$|federation)")
    for site in (up, down):
        site.wait_for_links()
    for number, site in enumerate((up, down, up)):
        site.publish("x", "k", b"%d" % number)
        assert bodies(up, "q", 1) == bodies(down, "q", 1) == [b"%d" % number]
    for site in (up, down):
        assert [row["exchange"] for row in site.links()] == ["x"]
        assert keys_at(site) == ["#", "#"]


def test_the_upstream_exchange_type_drops_what_the_downstream_would(up: Site) -> None:
    with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="x-max-hops missing"):
        up.channel.exchange_declare("x", "x-federation-upstream")
    up.channel.exchange_declare("x", "x-federation-upstream", arguments={
        "x-max-hops": 2, "x-downstream-name": "west", "x-downstream-vhost": "/"})
    up.channel.queue_declare("q", durable=True)
    up.channel.queue_bind("q", "x", "")
    east, west = ({"cluster-name": name, "vhost": "/"} for name in ("east", "west"))
    for body, hops in ((b"far", [east, east]), (b"cycle", [west]), (b"near", [east])):
        up.publish("x", "k", body, headers={"x-received-from": hops})
    assert up.depth("q") == 1
    assert bodies(up, "q", 1) == [b"near"]
