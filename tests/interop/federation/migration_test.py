"""`warrenctl move_from` for a real RabbitMQ that is a downstream or an upstream, or has shovels."""

import contextlib
import signal
import socket
import threading
from collections.abc import Iterator

import pytest
from federation import Site, with_hyphens
from house import NEW_TIMES, Mover, Place, check_degraded
from warren_cluster import Cluster, wait_until


def place(site: Site) -> Place:
    return Place(site.port, site.api.port, site.vhost)


@pytest.fixture
def new_port() -> Iterator[int]:
    """Of a cluster for one test, because a migration renames it."""
    with Cluster(nodes=1) as cluster:
        yield cluster.port(1)


class Relay:
    """Forwards TCP connections to a site, which clients reach at `uri`."""

    def __init__(self, site: Site) -> None:
        self.listener = socket.create_server(("127.0.0.1", 0))
        port = self.listener.getsockname()[1]
        self.uri = site.uri.replace(f":{site.port}/", f":{port}/") + "?heartbeat=600"
        self.gate = threading.Lock()
        threading.Thread(target=self.accept, args=[site.port], daemon=True).start()

    def accept(self, port: int) -> None:
        with self.listener, contextlib.suppress(OSError):
            while True:
                ends = self.listener.accept()[0], socket.create_connection(("127.0.0.1", port))
                for pair in (ends, ends[::-1]):
                    threading.Thread(target=self.forward, args=pair, daemon=True).start()

    def forward(self, source: socket.socket, target: socket.socket) -> None:
        gate = self.gate
        with target, contextlib.suppress(OSError):
            while data := source.recv(65536):
                with gate:
                    target.sendall(data)

    @contextlib.contextmanager
    def stalled(self) -> Iterator[None]:
        """Delays the existing connections. New ones work."""
        with self.gate:
            self.gate = threading.Lock()
            yield


@pytest.fixture
def relay(remote: Site) -> Iterator[Relay]:
    relay = Relay(remote)
    yield relay
    relay.listener.shutdown(socket.SHUT_RDWR)


def fill_inbox(site: Site) -> None:
    """The queue refuses the link's messages, so they wait upstream."""
    site.set_policy("full", "^inbox$", max_length=0, overflow="reject-publish")


def numbers(first: int, end: int) -> list[bytes]:
    return [b"%d" % number for number in range(first, end)]


def running_shovels(site: Site) -> set[str]:
    return {row["name"] for row in site.api.get("shovels")
            if row["vhost"] == site.vhost and row["state"] in ("running", "flow")}


def wait_for_shovels(site: Site, *names: str) -> None:
    wait_until(lambda: running_shovels(site) == set(names), interval=0.1, what=f"shovels {names}")


def set_shovel(site: Site, name: str, **keys: object) -> None:
    """By default, both ends are the site itself, and it fills the queue `name`."""
    local = f"amqp:///{site.vhost}"
    value = {"src_uri": local, "dest_uri": local, "dest_queue": name, "reconnect_delay": 1} | keys
    site.api.do("PUT", site.path("parameters/shovel", name), {"value": with_hyphens(value)})


def expect_exactly(site: Site, queue: str, bodies: list[bytes]) -> None:
    assert sorted(message.body for message in site.receive(queue, len(bodies))) == sorted(bodies)
    assert site.depth(queue) == 0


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


def test_shovels_of_each_shape_move_there_and_back(
        remote: Site, rabbit_site: Site, new_port: int) -> None:
    old, new = rabbit_site, Site(new_port, rabbit_site.vhost)
    topic = {"src_exchange": "amq.topic", "src_exchange_key": "#"}
    old.channel.queue_declare("log", durable=True, arguments={"x-queue-type": "stream"})
    shapes: dict[str, dict[str, str]] = {
        "orders": {"src_uri": remote.uri, "src_queue": "outbox"},
        "audit": {"dest_uri": remote.uri, **topic},
        "copies": {"src_uri": old.uri, "dest_uri": old.uri, **topic},
        "records": {"src_queue": "log", "dest_uri": remote.uri}}
    for name, keys in shapes.items():
        set_shovel(old, name, **keys)
    old.set_upstream("far", remote)
    old.set_policy("federated", "^amq.fanout$")
    old.wait_for_links()
    wait_for_shovels(old, *shapes)
    private_queues = old.bindings("amq.topic")

    def state() -> list[object]:
        return [old.api.get("definitions"), new.api.get("definitions"), remote.names("queues"),
                old.links()[0]["local_connection"]]

    old.channel.queue_declare("waiting", durable=True)
    old.publish("", "waiting", *numbers(0, 3))
    before = state()
    with Mover(place(old), place(new), "--dry-run") as mover:
        assert mover.end() == 65, mover.output
    assert state() == before
    for name in ("far", *shapes):
        fate = "will run at both ends" if name == "records" else "is deleted"
        assert f"'{name}' in vhost '{old.vhost}' {fate}" in mover.output
    for words in ("max-connections of 0", "clear_vhost_limits", "gets the cluster name"):
        assert words in mover.output
    assert "about 0 messages" not in mover.output and old.depth("waiting") == 3

    with Mover(place(old), place(new), "--grace", "0", "--allow-degraded") as mover:
        mover.says("Point the clients")
        wait_for_shovels(old, "audit", "copies", "records")
        old.api.do("DELETE", old.path("parameters/shovel", "records"))
        wait_for_shovels(old, "audit", "copies")
        assert old.bindings("amq.topic") == private_queues
        old.publish("amq.topic", "key", *numbers(0, 5))
        new.publish("amq.topic", "key", *numbers(5, 10))
        old.publish("", "log", *numbers(0, 10))
        set_shovel(old, "late", src_queue="outbox", dest_uri=remote.uri)
        wait_until(lambda: "outbox" in old.names("queues"), what="the late shovel")
        old.close()
        mover.succeeds()
    check_degraded(mover.output, NEW_TIMES)
    assert old.api.get(old.path("parameters/shovel")) == []
    wait_for_shovels(new, "late", *shapes)
    for site in (remote, new):
        site.publish("", "outbox", *numbers(0, 10))
    for site, queue in ((new, "orders"), (remote, "audit"), (new, "copies"),
                        (remote, "records"), (remote, "late")):
        expect_exactly(site, queue, numbers(0, 10))

    new.close()
    with Mover(place(new), place(old), "--grace", "0", "--allow-degraded") as mover:
        assert mover.end() == 65 and "runs at both ends" in mover.output, mover.output
    wait_for_shovels(new, "records")
    new.api.do("DELETE", new.path("parameters/shovel", "records"))
    with Mover(place(new), place(old), "--grace", "0") as last:
        last.succeeds()
    check_degraded(mover.output, NEW_TIMES)
    wait_for_shovels(old, "late", *shapes)
    old.publish("amq.topic", "key", b"back")
    expect_exactly(old, "copies", [b"back"])


def test_a_shovel_is_not_deleted_while_it_has_a_backlog(
        remote: Site, relay: Relay, rabbit_site: Site, new_port: int) -> None:
    old, new = rabbit_site, Site(new_port, rabbit_site.vhost)
    for name, site in (("near", old), ("far", remote)):
        site.channel.queue_declare("log", durable=True, arguments={"x-queue-type": "stream"})
        site.channel.queue_bind("log", "amq.fanout")
        keys = {"src_uri": site.uri, "dest_uri": relay.uri, "src_prefetch_count": 1}
        set_shovel(old, name, src_exchange="amq.fanout", **keys)
        set_shovel(old, f"{name}-log", src_queue="log", **keys)
    shovels = ("near", "near-log", "far", "far-log")
    wait_for_shovels(old, *shovels)
    with relay.stalled():
        for site in (old, remote):
            site.publish("amq.fanout", "", *numbers(0, 5))
        old.close()
        with Mover(place(old), place(new), "--no-wait") as mover:
            assert mover.end() == 65 and "runs at both ends" in mover.output, mover.output
        assert running_shovels(old) == set(shovels), mover.output
    for name in shovels:
        expect_exactly(remote, name, numbers(0, 5))

    # No broker lists the backlog of these.
    for name in ("far", "far-log", "near-log"):
        old.api.do("DELETE", old.path("parameters/shovel", name))
    with Mover(place(old), place(new), "--grace", "0") as mover:
        mover.succeeds()
    wait_for_shovels(old)
    wait_for_shovels(new, "near", "near-log", "far-log")


def test_a_shovel_stays_if_its_private_queue_is_on_another_broker(
        remote: Site, relay: Relay, rabbit_site: Site, new_port: int) -> None:
    old, new = rabbit_site, Site(new_port, rabbit_site.vhost)
    set_shovel(old, "events", src_uri=relay.uri, src_exchange="amq.fanout")
    wait_for_shovels(old, "events")
    wait_until(lambda: any(row.get("consumers") for row in remote.api.get(remote.path("queues"))),
               what="the shovel's consumer")
    with relay.stalled():
        remote.publish("amq.fanout", "", *numbers(0, 5))
        with Mover(place(old), place(new), "--grace", "0") as mover:
            assert mover.end() == 65 and "resume_shovel" in mover.output, mover.output
    expect_exactly(old, "events", numbers(0, 5))
    assert new.api.get(new.path("parameters/shovel", "events"))["value"]["paused"]


def test_a_shovel_that_only_looks_idle_is_not_deleted(
        remote: Site, relay: Relay, rabbit_site: Site, new_port: int) -> None:
    old, new = rabbit_site, Site(new_port, rabbit_site.vhost)
    remote.channel.queue_declare("outbox", durable=True)
    set_shovel(old, "events", src_uri=relay.uri, src_queue="outbox", ack_mode="no-ack")
    wait_until(lambda: remote.consumers("outbox") == 1, what="the shovel's consumer")
    wait_for_shovels(old, "events")
    with relay.stalled():
        remote.publish("", "outbox", *numbers(0, 5))
        with Mover(place(old), place(new), "--no-wait") as mover:
            assert mover.end() == 65 and "runs at both ends" in mover.output, mover.output
    expect_exactly(old, "events", numbers(0, 5))


def test_what_feeds_a_shovel_stays_at_the_source_with_it(
        remote: Site, rabbit_site: Site, new_port: int) -> None:
    old, new = rabbit_site, Site(new_port, rabbit_site.vhost)
    set_shovel(old, "audit", src_exchange="amq.topic", src_exchange_key="#", dest_uri=remote.uri,
               src_delete_after=100)
    old.api.do("PUT", old.path("parameters/shovel", "feeder"), {"value": {
        "src-uri": remote.uri, "src-queue": "outbox", "dest-uri": f"amqp:///{old.vhost}",
        "dest-exchange": "amq.topic"}})
    old.set_upstream("far", remote)
    old.set_policy("federated", "^amq.topic$")
    wait_for_shovels(old, "audit", "feeder")
    old.wait_for_links()
    remote.wait_for_binding("amq.topic", "#")
    for option in ("--dry-run", "--no-wait"):
        with Mover(place(old), place(new), option) as mover:
            assert mover.end() == 65 and "may feed it stay too" in mover.output, mover.output
    remote.publish("amq.topic", "key", b"link")
    remote.publish("", "outbox", b"shovel")
    expect_exactly(remote, "audit", [b"link", b"shovel"])


def test_a_link_is_put_back_if_it_does_not_start_and_signals_leave_no_limit(
        remote: Site, rabbit_site: Site, new_port: int) -> None:
    old, new = rabbit_site, Site(new_port, rabbit_site.vhost)
    old.bound_queue("inbox", "news")
    old.set_upstream("far", remote)
    old.set_policy("federated", "^news$")
    old.wait_for_links()
    remote.wait_for_binding("news", "#")
    remote.publish("news", "key", b"0")
    expect_exactly(old, "inbox", [b"0"])
    upstream = old.upstream("far")
    old.close()
    no_connections = remote.path("vhost-limits", "max-connections")
    remote.api.do("PUT", no_connections, {"value": 0})
    with Mover(place(old), place(new), "--no-wait") as mover:
        mover.says("cluster name is now")
        remote.publish("news", "key", b"1")
        assert mover.end() == 65 and "put back" in mover.output, mover.output
    assert old.upstream("far") == upstream
    new.wait_for_links(1, "paused")
    remote.api.do("DELETE", no_connections)
    expect_exactly(old, "inbox", [b"1"])
    old.wait_for_links()

    with Mover(place(old), place(new)) as mover:
        mover.says(f"rabbitmqctl clear_vhost_limits -p '{old.vhost}'")
        wait_until(lambda: old.api.get(old.path("vhost-limits")) or "have moved" in mover.output,
                   what="the limit")
        for number in (signal.SIGHUP, signal.SIGINT, signal.SIGINT):
            mover.process.send_signal(number)
        assert mover.end() != 0
    assert old.api.get(old.path("vhost-limits")) == []
    remote.publish("news", "key", b"2")
    expect_exactly(new, "inbox", [b"2"])


def test_a_shovel_does_not_act_as_the_temporary_user(remote: Site) -> None:
    site, user = remote, "warren-move-test"
    site.api.do("PUT", f"users/{user}", {"password": "secret", "tags": "administrator"})
    for name, pattern in ((user, ".*"), ("guest", ".+")):
        site.api.do("PUT", site.path("permissions", name),
                    dict.fromkeys(("configure", "write", "read"), pattern))
    set_shovel(site, "copies", src_exchange="amq.fanout")
    wait_for_shovels(site, "copies")
    users = {row["user"] for row in site.api.get(site.path("vhosts", "connections"))}
    site.api.do("DELETE", f"users/{user}")
    assert users == {"guest"}
