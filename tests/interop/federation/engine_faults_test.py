"""Shovels and links whose destination has a full queue, and links that share their connections."""

from collections.abc import Callable, Iterator
from typing import Any

import pytest
from federation import Site
from warren_cluster import Cluster, wait_until

BODIES = [b"%02d" % number for number in range(20)]
ROOM = 15


def limit(site: Site, queue: str, length: int = ROOM) -> None:
    site.set_policy(queue, f"^{queue}$", "queues", max_length=length, overflow="reject-publish")


def bind_all(site: Site, *queues: str, exchange: str = "x") -> None:
    for queue in queues:
        site.bound_queue(queue, exchange, "", "fanout")


def start_shovel(site: Site, bodies: list[bytes], uri: str = "") -> None:
    """Moves the bodies to the exchange `x` of the same site."""
    site.channel.queue_declare("from", durable=True)
    site.publish("", "from", *bodies)
    local = f"amqp:///{site.vhost}"
    site.api.do("PUT", site.path("parameters/shovel", "s"), {"value": {
        "src-uri": local, "src-queue": "from", "dest-uri": uri or local, "dest-exchange": "x"}})


def shovel_row(site: Site) -> dict[str, Any]:
    return next(iter(site.api.get(site.path("shovels"))), {})


def assert_exactly(site: Site, queue: str, bodies: list[bytes]) -> None:
    """Call it after the queue that was full has got its last message."""
    assert [one.body for one in site.receive(queue, len(bodies))] == bodies
    assert site.depth(queue) == 0, f"'{queue}' has duplicates"


def connection_names(site: Site) -> set[str]:
    return {row["name"] for row in site.api.get(site.path("vhosts") + "/connections")
            if "Federation link" in row.get("client_properties", {}).get("connection_name", "")}


@pytest.mark.parametrize("is_remote", [False, True])
def test_a_shovel_retries_only_to_the_queues_that_refused(down: Site, is_remote: bool) -> None:
    limit(down, "full")
    limit(down, "fuller", ROOM - 3)
    others = [f"other-{number}" for number in range(4)]
    bind_all(down, "full", "fuller", *others)
    down.channel.queue_declare("stream", durable=True, arguments={"x-queue-type": "stream"})
    down.channel.queue_bind("stream", "x")
    down.api.do("PUT", "users/shoveller", {"password": "secret", "tags": ""})
    down.api.do("PUT", down.path("permissions", "shoveller"),
                dict.fromkeys(("configure", "write", "read"), ".*"))
    start_shovel(down, BODIES, down.uri.replace("guest:guest", "shoveller:secret") * is_remote)
    reason = wait_until(lambda: shovel_row(down).get("reason"), what="the stall")
    assert "full" in reason and "duplicates" not in reason
    down.delete_policy("fuller")
    wait_until(lambda: down.depth("fuller") > ROOM, what="a retry that only one queue refuses")
    down.delete_policy("full")
    wait_until(lambda: min(map(down.depth, ("full", "fuller"))) >= len(BODIES), what="all messages")
    for queue in ("full", "fuller", *others):
        assert_exactly(down, queue, BODIES)
    wait_until(lambda: down.depth("stream") >= len(BODIES), what="the stream's length")
    assert down.depth("stream") == len(BODIES)


@pytest.mark.parametrize("change", ["delete", "unbind"])
def test_a_full_queue_that_leaves_the_route_ends_the_stall(down: Site, change: str) -> None:
    limit(down, "full")
    bind_all(down, "full", "other")
    start_shovel(down, BODIES)
    wait_until(lambda: shovel_row(down).get("reason"), what="the stall")
    if change == "delete":
        down.channel.queue_delete("full")
    else:
        down.channel.queue_unbind("full", "x", "")
    down.publish("", "from", b"last")
    assert_exactly(down, "other", [*BODIES, b"last"])


def test_a_random_exchange_behind_the_destination_loses_and_duplicates_nothing(down: Site) -> None:
    limit(down, "full", 0)
    bind_all(down, "other")
    for queue in ("full", "open"):
        down.bound_queue(queue, "random", "", "x-random")
    down.channel.exchange_bind("random", "x")
    bodies = BODIES[:3]
    start_shovel(down, bodies)
    wait_until(lambda: shovel_row(down).get("reason") or down.depth("open") == len(bodies),
               what="the stall")
    down.channel.queue_unbind("full", "random", "")
    assert sorted(one.body for one in down.receive("open", len(bodies))) == bodies
    assert down.depth("open") == 0
    assert_exactly(down, "other", bodies)


@pytest.fixture
def one_group() -> Iterator[Site]:
    cluster = Cluster(nodes=1, settings=["warren.queue_groups=1"])
    try:
        yield Site(cluster.start().port(1), "one-group").create()
    finally:
        cluster.destroy()


def test_a_large_message_reaches_many_queues_of_one_group_once(one_group: Site) -> None:
    """More queues than one command can tell apart, and a body that travels in parts."""
    queues = [f"q{number}" for number in range(70)]
    limit(one_group, queues[0], 0)
    bind_all(one_group, *queues)
    body = bytes(range(256)) * 5000
    start_shovel(one_group, [body])
    wait_until(lambda: one_group.depth(queues[1]), what="the first attempt")
    one_group.delete_policy(queues[0])
    assert_exactly(one_group, queues[0], [body])
    assert_exactly(one_group, queues[-1], [body])
    assert {one_group.depth(queue) for queue in queues[1:-1]} == {1}


def test_a_link_retries_only_to_the_full_queue_and_delays_no_other(up: Site, down: Site) -> None:
    limit(down, "full")
    bind_all(down, "full", "other")
    bind_all(down, "healthy", exchange="y")
    down.set_upstream("up", up)
    down.set_policy("federate", "^[xy]$", "exchanges")
    for exchange in "xy":
        up.wait_for_binding(exchange, "")
    up.set_policy("impatient", "^federation: ", "queues", consumer_timeout=1)
    up.publish("x", "", *BODIES)
    wait_until(lambda: down.depth("other") >= len(BODIES) or
               any("full" in str(row) for row in down.links()), what="the stall")
    up.publish("y", "", *BODIES)
    assert_exactly(down, "healthy", BODIES)
    assert down.depth("full") == ROOM
    consumers = wait_until(lambda: up.api.get(up.path("consumers")), what="the links' consumers")
    assert all(row["consumer_timeout"] > 86_400_000 for row in consumers)
    down.delete_policy("full")
    assert_exactly(down, "full", BODIES)
    assert_exactly(down, "other", BODIES)


def test_a_failing_link_keeps_the_shared_connections_and_none_leaks(
        other_cluster: Cluster, new_site: Callable[..., Site]) -> None:
    up, down = new_site(other_cluster.port(1)), new_site(other_cluster.port(1))
    exchanges = [f"x{number}" for number in range(5)]
    for exchange in exchanges:
        bind_all(down, "all", exchange=exchange)
    down.channel.exchange_declare("x-refused", "fanout", durable=True)
    up.api.do("PUT", "users/linker", {"password": "secret", "tags": ""})
    up.api.do("PUT", up.path("permissions", "linker"),
              dict.fromkeys(("configure", "write", "read"), r"x\d"))
    down.set_upstream("up", up.uri.replace("guest:guest", "linker:secret"))
    down.set_policy("federate", "^x", "exchanges")
    down.wait_for_links(len(exchanges))
    assert "ACCESS_REFUSED" in down.wait_for_links(1, "error")[0]["error"]
    shared = wait_until(lambda: len(names := connection_names(up)) == 1 and names,
                        what="one upstream connection")
    for exchange in exchanges:
        up.wait_for_binding(exchange, "")
        up.publish(exchange, "", b"message")
    assert_exactly(down, "all", [b"message"] * len(exchanges))
    assert shared <= connection_names(up) and len(connection_names(down)) == 1
    down.delete_policy("federate")
    wait_until(lambda: not connection_names(up) and not connection_names(down),
               what="the links' connections to close")


@pytest.mark.slow
@pytest.mark.parametrize(("count", "size"), [(120, 100_000), (1, 15_000_000)])
def test_a_group_that_takes_no_publishes_delays_no_other_link(remote: Site, count: int,
                                                              size: int) -> None:
    """The bodies exceed the group's window. A publish that timed out would be repeated."""
    with Cluster(nodes=3, settings=["warren.replicas=1", "test.placement=true",
                                    "publish.timeout_ms=300000"]) as cluster:
        cluster.wait_for_leaders(1)
        groups = {cluster.number_of(row["leader"]): row["group"]
                  for row in cluster.groups(1).values() if row["group"]}
        down = Site(cluster.port(1), "down").create()
        for queue, exchange, node in (("lost", "x", 3), ("beside", "x", 1), ("healthy", "y", 1)):
            down.channel.exchange_declare(exchange, "fanout", durable=True)
            down.channel.queue_declare(queue, durable=True,
                                       arguments={"x-warren-group": groups[node]})
            down.channel.queue_bind(queue, exchange, "")
        for node in (2, 3):  # so that node 1 runs both links
            down.api.do("POST", "warren/members/drain", {"node": cluster.node(node)["name"]})
        down.set_upstream("up", remote)
        down.set_policy("federate", "^[xy]$", "exchanges")
        assert len({row["node"] for row in down.wait_for_links(2)}) == 1
        bodies = [b"%03d" % number + bytes(size) for number in range(count + 1)]
        remote.publish("x", "", bodies[0])  # a link publishes the first of each size alone
        wait_until(lambda: down.depth("lost"), what="the first message")
        cluster.kill(3)
        remote.publish("x", "", *bodies[1:])
        for body in BODIES[:5]:
            remote.publish("y", "", body)
            assert_exactly(down, "healthy", [body])
        wait_until(lambda: down.depth("beside") > count // 3 + 1, what="a full window")
        remote.publish("y", "", *BODIES)
        assert_exactly(down, "healthy", BODIES)
        cluster.resume(3)
        assert_exactly(down, "lost", bodies)
        assert_exactly(down, "beside", bodies)
