"""Which node runs a link, and what becomes of its upstream queue, through faults and edits."""

import time
from collections.abc import Iterator

import pytest
import timing
from backup_pause import backup_pause
from federation import Row, Site
from warren_cluster import Cluster, wait_until

# The chance that one of three nodes gets none of them is less than one in 60,000.
LINKS = 30


def federate(down: Site, upstream: Site | str, count: int = 1) -> None:
    """Each exchange xN is federated, and bound to the queue "in"."""
    for number in range(count):
        down.bound_queue("in", f"x{number}")
    down.set_upstream("up", upstream)
    down.set_policy("federate", "^x", "exchanges")


def link_queues(site: Site) -> list[str]:
    return [name for name in site.names("queues") if name.startswith("federation: ")]


def await_no_link_resources(site: Site) -> None:
    wait_until(lambda: not [name for name in site.names("queues") + site.names("exchanges")
                            if name.startswith("federation: ")], interval=0.1, what="the cleanup")


def await_owners(down: Site, nodes: set[str]) -> list[Row]:
    """Waits until all links run, on exactly these nodes."""
    def rows_if_running() -> list[Row]:
        rows = down.links()
        states = {(row["node"], row["status"]) for row in rows}
        return rows if states == {(node, "running") for node in nodes} else []

    rows: list[Row] = wait_until(rows_if_running, interval=0.1, what=f"links on {sorted(nodes)}")
    assert len(rows) == LINKS
    return rows


def publish_to_all(up: Site, label: str, each: int = 1) -> set[bytes]:
    sent = set()
    for number in range(LINKS):
        bodies = [f"{label} {number} {index}".encode() for index in range(each)]
        up.publish(f"x{number}", "key", *bodies)
        sent.update(bodies)
    return sent


def await_bodies(down: Site, expected: set[bytes]) -> None:
    """A link that moves may repeat the messages that were in flight."""
    missing = set(expected)
    while missing:
        missing -= {message.body for message in down.receive("in", len(missing))}


@pytest.fixture
def faults(cluster: Cluster, other_cluster: Cluster) -> Iterator[None]:
    """Leaves the shared clusters whole. Request it after the sites, so that it ends first."""
    yield
    for one in (cluster, other_cluster):
        for number in range(1, one.nodes + 1):
            if one.lives(number):
                one.unhang(number)
            else:
                one.resume(number)


@pytest.fixture
def spread(cluster: Cluster, remote: Site, down: Site) -> Site:
    """A downstream with running links on all nodes."""
    federate(down, remote, LINKS)
    await_owners(down, cluster.names())
    return down


@pytest.mark.timing
def test_links_move_away_from_a_lost_node_and_back(
        cluster: Cluster, remote: Site, spread: Site, faults: None) -> None:
    for number, fail, recover in ((2, cluster.kill, cluster.resume),
                                  (3, cluster.hang, cluster.unhang)):
        survivors = cluster.names() - {cluster.node(number)["name"]}
        sent = publish_to_all(remote, f"before {number}", 2)
        fail(number)
        failed = time.monotonic()
        sent |= publish_to_all(remote, f"during {number}")
        assert len(spread.links()) == LINKS
        await_owners(spread, survivors)
        assert timing.at_most(time.monotonic() - failed, 5)
        recover(number)
        await_owners(spread, cluster.names())
        await_bodies(spread, sent)
        wait_until(lambda: all(remote.consumers(queue) == 1 for queue in link_queues(remote)),
                   what="one consumer for each link")
        assert len(link_queues(remote)) == LINKS
    # That takes a minute, and the links must not wait for it.
    assert "declared this node dead" not in cluster.log(3)


def test_a_drained_node_runs_no_links(cluster: Cluster, remote: Site, spread: Site) -> None:
    cluster.ctl(3, "drain")
    try:
        await_owners(spread, cluster.names() - {cluster.node(3)["name"]})
        await_bodies(spread, publish_to_all(remote, "drained"))
    finally:
        cluster.ctl(3, "revive")
    await_owners(spread, cluster.names())


def test_a_restart_keeps_links_and_pending_cleanups(
        cluster: Cluster, other_cluster: Cluster, remote: Site, down: Site, faults: None) -> None:
    federate(down, remote, 2)
    before = {row["exchange"]: row["id"] for row in down.wait_for_links(2)}
    kept, _ = link_queues(remote)
    other_cluster.kill(1)
    down.set_policy("federate", "^x0$", "exchanges")
    down.wait_for_links(1, "error")
    cluster.restart()
    other_cluster.resume(1)
    remote.close()
    down.close()

    assert [row["id"] for row in down.wait_for_links(1)] == [before["x0"]]
    assert len(down.links()) == 1
    # The back-off may be as long as the restart took.
    wait_until(lambda: link_queues(remote) == [kept], 2 * timing.HANG_S, 0.1, "the cleanup")
    remote.publish("x0", "key", b"after")
    await_bodies(down, {b"after"})


@pytest.mark.parametrize("removed", ["policy", "upstream", "exchange", "vhost"])
def test_a_link_and_its_queue_end_with_their_definition(up: Site, down: Site, removed: str) -> None:
    federate(down, up)
    down.wait_for_links()
    assert link_queues(up)
    down.api.do("DELETE", {"policy": down.path("policies", "federate"),
                           "upstream": down.path("parameters/federation-upstream", "up"),
                           "exchange": down.path("exchanges", "x0"),
                           "vhost": down.path("vhosts")}[removed])
    assert not [row for row in down.api.get("federation-links") if row["vhost"] == down.vhost]
    await_no_link_resources(up)


def test_pauses_and_edits_keep_the_backlog(cluster: Cluster, up: Site, down: Site) -> None:
    federate(down, up)
    down.wait_for_links()
    [queue] = link_queues(up)
    down.set_upstream("up", up, paused=True)
    down.wait_for_links(1, "paused")
    wait_until(lambda: up.consumers(queue) == 0, what="the link to stop")
    up.publish("x0", "key", b"waits")
    down.set_upstream("up", up.uri + "-mistyped")
    down.wait_for_links(1, "error")
    assert up.depth(queue) == 1

    down.set_upstream("renamed", Site(cluster.port(2), up.vhost), paused=True)
    down.delete_upstream("up")
    down.wait_for_links(1, "paused")
    down.set_upstream("renamed", Site(cluster.port(2), up.vhost))
    await_bodies(down, {b"waits"})
    down.delete_policy("federate")
    await_no_link_resources(up)


def federate_both_kinds(down: Site, upstream: Site) -> None:
    federate(down, upstream)
    down.channel.queue_declare("q", durable=True)
    down.set_policy("federate queue", "^q$", "queues")
    down.wait_for_links(2)


def await_blocked_by(down: Site, reason: str) -> None:
    """The two links need not show it at the same time."""
    missing = {"exchange", "queue"}

    def both_have_shown_it() -> bool:
        missing.difference_update(row["type"] for row in down.links()
                                  if (row["status"], row.get("error")) == ("blocked", reason))
        return not missing

    wait_until(both_have_shown_it, interval=0.2, what=f"links that are blocked, because {reason}")


def test_links_to_a_frozen_upstream_are_blocked(other_cluster: Cluster, remote: Site, down: Site,
                                                faults: None) -> None:
    federate_both_kinds(down, remote)
    other_cluster.hang(1)
    await_blocked_by(down, "the upstream does not answer")
    other_cluster.unhang(1)
    down.wait_for_links(2)


def test_a_backup_pauses_links(up: Site, down: Site) -> None:
    federate_both_kinds(down, up)
    [queue] = link_queues(up)
    with backup_pause(down.api):
        up.publish("x0", "key", b"held")
        wait_until(lambda: up.depth(queue) == 0, what="the link to receive the message")
        await_blocked_by(down, "a backup has paused the link")
        assert down.depth("in") == 0
    await_bodies(down, {b"held"})
    down.wait_for_links(2)


def test_a_restart_request_reaches_the_owner(cluster: Cluster, up: Site, down: Site) -> None:
    federate(down, up)
    [link] = down.wait_for_links()
    up.publish("x0", "key", b"counted")
    wait_until(lambda: down.links()[0]["messages"] == 1, what="the message to be counted")
    other = Site(cluster.port(cluster.number_of(link["node"]) % 3 + 1), down.vhost)
    other.api.do("DELETE", other.path("federation-links/vhost", link["id"], "any", "restart"))
    assert down.wait_for_links()[0]["messages"] == 0


def test_a_link_needs_no_user_with_permissions(up: Site, down: Site) -> None:
    down.bound_queue("in", "x0")
    down.api.do("DELETE", down.path("permissions", "guest"))
    down.set_upstream("up", up)
    down.set_policy("federate", "^x", "exchanges")
    down.wait_for_links()
    up.publish("x0", "key", b"arrives")
    wait_until(lambda: down.api.get(down.path("queues", "in"))["messages"] == 1, what="the message")
