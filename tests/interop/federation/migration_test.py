"""`warrenctl move_from` for a real RabbitMQ that is a downstream or an upstream."""

from collections.abc import Iterator

import pytest
from federation import Site
from house import TURN, Mover, Place
from warren_cluster import Cluster, wait_until


def place(site: Site) -> Place:
    return Place(site.port, site.api.port, site.vhost)


@pytest.fixture
def target(rabbit_site: Site) -> Iterator[Site]:
    """The destination, where the vhost does not exist yet. A migration renames its cluster."""
    cluster = Cluster(nodes=1)
    try:
        site = Site(cluster.start().port(1), rabbit_site.vhost)
        yield site
        site.close()
    finally:
        cluster.destroy()


def numbers(first: int, end: int) -> list[bytes]:
    return [b"%d" % number for number in range(first, end)]


def test_a_rehearsal_takes_nothing_and_a_migration_takes_over_the_backlog(
        remote: Site, rabbit_site: Site, target: Site) -> None:
    old = rabbit_site
    old.bound_queue("inbox", "news")
    old.channel.queue_declare("jobs", durable=True)
    # The full queue refuses the link's messages, so they wait upstream.
    old.set_policy("full", "^inbox$", max_length=0, overflow="reject-publish")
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
    with Mover(place(target), place(old), "--no-wait") as mover:
        mover.succeeds()
    old.wait_for_links(2)
    target.wait_for_links(2, "paused")
    target.delete()
    assert "resource-cleanup-mode" not in old.upstream("far")
    remote.publish("news", "key", b"back")
    old.delete_policy("full")
    assert old.receive("inbox", 1)[0].body == b"back"


def test_a_migrated_upstream_keeps_buffering_for_its_downstream(
        remote: Site, rabbit_site: Site, target: Site) -> None:
    old, down = rabbit_site, remote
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
    assert TURN in mover.output and "point their downstreams at the destination" in mover.output
    target.publish("news", "key", *numbers(20, 30))
    down.set_upstream("far", target)
    assert [message.body for message in down.receive("inbox", 30)] == numbers(0, 30)
