"""`warrenctl move_from` for a real RabbitMQ that is a downstream or an upstream."""

from collections.abc import Iterator

import pytest
from federation import Site
from house import Mover, Place
from warren_cluster import Cluster, wait_until


def place(site: Site) -> Place:
    return Place(site.port, site.api.port, site.vhost)


@pytest.fixture
def new_port() -> Iterator[int]:
    """Of a cluster for one test, because a migration renames it."""
    with Cluster(nodes=1) as cluster:
        yield cluster.port(1)


def fill_inbox(site: Site) -> None:
    """The queue refuses the link's messages, so they wait upstream."""
    site.set_policy("full", "^inbox$", max_length=0, overflow="reject-publish")


def numbers(first: int, end: int) -> list[bytes]:
    return [b"%d" % number for number in range(first, end)]


def test_a_rehearsal_takes_nothing_and_a_migration_takes_over_the_backlog(
        remote: Site, rabbit_site: Site, new_port: int) -> None:
    old, target = rabbit_site, Site(new_port, rabbit_site.vhost)
    old.bound_queue("inbox", "news")
    old.channel.queue_declare("jobs", durable=True)
    fill_inbox(old)
    old.set_upstream("far", remote, prefetch_count=1)
    old.set_policy("federated", "^(news|jobs)$")
    old.api.do("PUT", old.path("vhost-limits", "max-connections"), {"value": 50})
    old.wait_for_links(2)
    remote.wait_for_binding("news", "#")
    queues = remote.names("queues")
    buffer = queues[0]
    remote.publish("news", "key", *numbers(0, 50))
    remote.publish("", "jobs", b"job")

    # The rehearsal has production's cluster name, so its link would have the same upstream queue.
    own_name = target.cluster_name
    target.api.do("PUT", "cluster-name", {"name": old.cluster_name})
    answer = target.create().api.ask("POST", target.path("definitions"),
                                     old.api.get(old.path("definitions")))
    assert answer.status == 204 and "resume_federation_upstream" in answer.warnings[0]
    target.delete_policy("full")
    target.channel.basic_consume("jobs", lambda *_: None, auto_ack=True)
    target.wait_for_links(2, "paused")
    assert (remote.consumers(buffer), remote.depth("jobs"), target.depth("inbox")) == (1, 1, 0)
    target.delete()
    target.wait_for_cleanups()
    target.api.do("PUT", "cluster-name", {"name": own_name})

    old.close()
    with Mover(place(old), place(target), "--no-wait") as mover:
        mover.succeeds()
    assert old.links() == [] and target.cluster_name == old.cluster_name
    assert old.api.get(old.path("vhost-limits"))[0]["value"] == {"max-connections": 50}
    remote.publish("news", "key", *numbers(50, 60))
    target.delete_policy("full")
    assert [message.body for message in target.receive("inbox", 60)] == numbers(0, 60)
    assert target.receive("jobs", 1)[0].body == b"job"
    assert remote.names("queues") == queues

    # On the way back, deleting Warren's vhost must not delete the queue that RabbitMQ uses again.
    target.close()
    old.delete_policy("full")
    with Mover(place(target), place(old), "--no-wait") as mover:
        mover.succeeds()
    old.wait_for_links(2)
    target.wait_for_links(2, "paused")
    assert "resource-cleanup-mode" not in old.upstream("far")
    fill_inbox(old)
    remote.publish("news", "key", b"back")
    target.delete()
    target.wait_for_cleanups()
    old.delete_policy("full")
    assert old.receive("inbox", 1)[0].body == b"back"


def test_a_migrated_upstream_keeps_buffering_for_its_downstream(
        remote: Site, rabbit_site: Site, new_port: int) -> None:
    old, down, target = rabbit_site, remote, Site(new_port, rabbit_site.vhost)
    down.bound_queue("inbox", "news")
    down.set_upstream("far", old)
    down.set_policy("federated", "^news$")
    old.wait_for_binding("news", "#")
    buffer = old.names("queues")[0]
    down.api.do("PUT", down.path("warren/federation-upstreams", "far", "pause"), {})
    wait_until(lambda: old.consumers(buffer) == 0, what="the pause")
    old.publish("news", "key", *numbers(0, 20))
    old.close()

    with Mover(place(old), place(target), "--no-wait") as mover:
        mover.succeeds()
    assert "point their downstreams at the destination" in mover.output
    target.publish("news", "key", *numbers(20, 30))
    down.set_upstream("far", target)
    assert [message.body for message in down.receive("inbox", 30)] == numbers(0, 30)


def test_a_migration_waits_for_remote_links_but_not_for_the_sources_own(
        remote: Site, up: Site, new_port: int) -> None:
    remote.bound_queue("inbox", "news")
    up.bound_queue("inbox", "news")
    for site, upstream in ((up, remote), (remote, up)):
        site.set_upstream("far", upstream)
        site.set_policy("federated", "^news$")
        upstream.wait_for_binding("news", "#")
    remote.close()
    new = Site(new_port, remote.vhost)
    with Mover(place(remote), place(new), "--grace", "0") as mover:
        mover.says("Connections at the source: 1.")
        up.set_upstream("far", new)
        mover.succeeds()
    new.wait_for_links()
    up.wait_for_links()
    up.publish("news", "key", b"down")
    assert new.receive("inbox", 1)[0].body == b"down"
