"""Turning TLS on and replacing the CA while clients work, and noticing a dead node."""

import contextlib
import time

import checks
import pytest
import released
import timing
from certificates import Authority
from fleet import SECRET, wait_until
from tls_nodes import alarms, answers, await_tls, tls, tls_view
from workload import Workload

MAX_PAUSE_MS = 4000  # the publisher reconnects when its own node restarts
SOON_DEAD = ("node.dead_timeout_refused_ms = 1000", "node.dead_timeout_silent_ms = 3600000")


@contextlib.contextmanager
def under_load(nodes):
    with nodes[0].connect() as connection:
        channel = connection.channel()
        channel.exchange_declare("all", "fanout", durable=True)
        channel.queue_declare("q", durable=True)
        channel.queue_bind("q", "all")
    ring, load = [(node.host, node.port) for node in nodes], Workload()
    try:
        load.consumer("q", 2, ring[1:] + ring[:1], 10)
        load.publisher("p", 1, ring, "all", 200)
        load.await_warm_up()
        began = time.monotonic()
        yield
        load.await_service()
        ended = time.monotonic()
        published, consumed = load.finish(nodes[0].queues)
    finally:
        load.terminate()
    assert not checks.confirmed_were_consumed(published, consumed)
    assert not checks.first_deliveries_are_in_order(published, consumed)
    pause = checks.longest_gap(published[0].confirm_times, began, ended)
    print(f"longest time without a confirm: {pause:.0f} ms")
    assert timing.at_most(pause, MAX_PAUSE_MS)


def restart(node, *settings):
    node.process.terminate()
    assert node.process.wait(timing.HANG_S) == 0
    node.start(*settings).ready()


def expect_death_to_be_noticed(victim, observer):
    """A node that refuses connections is dead after a second here, a silent one after an hour."""
    def has_queue():
        return "exclusive" in observer.ctl("list_queues", "name")

    connection = victim.connect()
    connection.channel().queue_declare("exclusive", exclusive=True)
    assert has_queue()
    victim.kill()
    wait_until(lambda: not has_queue(), interval=0.2, what="the dead node's queue to be deleted")


@pytest.mark.timing
def test_a_released_cluster_switches_node_by_node_under_load(fleet, ca):
    try:
        old = released.server()
    except released.HistoryIsMissing as missing:
        pytest.skip(str(missing))
    one, two, three = nodes = fleet.start(3, SECRET, server=old)
    pair = ca.issue("shared")
    with under_load(nodes):
        restart(one, SECRET, *tls(pair, "both"))
        restart(two, SECRET, *tls(pair, "only"))
        wait_until(lambda: alarms(two).endswith(f"until these nodes speak TLS: {three.name}"))
        wait_until(lambda: "cluster.tls off" in tls_view(one)["peers"][three.name])
        assert tls_view(two)["mode"] == "both" and answers(two)
        assert "only is refused" in two.ctl("cluster_status")
        assert "only is refused" in two.ctl("security_check", code=69)
        restart(three, SECRET, *tls(pair, "only"))
        two.says("cluster.tls = only is now enforced")
        assert answers(one) and not answers(two)
        restart(one, SECRET, *tls(pair, "only"))
        await_tls(nodes)
    three.kill()
    assert not answers(one.kill().start().ready()), "it remembers, though a member is down"


def test_both_falls_back_and_moves_to_tls_when_the_files_are_repaired(fleet, ca, tmp_path):
    one, two, three = fleet.nodes[:3]
    good, foreign = ca.issue("good"), Authority(tmp_path / "other", "other").issue("foreign")
    common = [*fleet.founders(3), SECRET, *SOON_DEAD]
    one.start(*common, *tls(good, "both"))
    two.start(*common, *tls(foreign, "both"))
    three.start(*common).ready()
    one.ready().says("is not from a CA in this node's cluster.tls.cacertfile")
    for name in ("certfile", "keyfile", "cacertfile"):
        getattr(foreign, name).write_bytes(getattr(good, name).read_bytes())
    wait_until(lambda: tls_view(one)["peers"][two.name] == "TLS", interval=0.2)
    one.says(f"at {two.address}; reconnecting")  # the plain connection is lost
    expect_death_to_be_noticed(three, one)


@pytest.mark.timing
def test_the_ca_is_replaced_under_load_without_a_lost_connection(fleet, ca, tmp_path):
    nodes, new_ca = fleet.nodes[:3], Authority(tmp_path / "new", "new")
    pairs, stolen = [ca.issue(f"w{node.number}") for node in nodes], ca.issue("stolen")
    for node, pair in zip(nodes, pairs, strict=True):
        node.start(*fleet.founders(3), *tls(pair), *SOON_DEAD)
    await_tls([node.ready() for node in nodes])

    def count(words):
        return [node.log().count(words) for node in nodes]

    def await_reloads(*counts):
        wait_until(lambda: count("reloaded the certificate for clustering") == list(counts))
        await_tls(nodes)

    def renew(pair):
        new = new_ca.issue(pair.certfile.stem)
        new.certfile.rename(pair.certfile)
        new.keyfile.rename(pair.keyfile)

    with under_load(nodes):
        losses = count("lost the connection")
        renew(pairs[0])  # too early
        wait_until(lambda: f"stay in use: {pairs[0].certfile}" in alarms(nodes[0]), interval=0.2)
        assert answers(nodes[0], ca.client_context(stolen))
        ca.cacertfile.write_text(ca.cacertfile.read_text() + new_ca.cacertfile.read_text())
        await_reloads(1, 1, 1)
        for pair in pairs[1:]:
            renew(pair)
        await_reloads(1, 2, 2)
        assert all(answers(node, new_ca.client_context(stolen)) for node in nodes)
        ca.cacertfile.write_text(new_ca.cacertfile.read_text())
        await_reloads(2, 3, 3)
        assert not any(answers(node, new_ca.client_context(stolen)) for node in nodes)
        assert count("lost the connection") == losses and not any(map(alarms, nodes))
    expect_death_to_be_noticed(nodes[2], nodes[0])
    nodes[2].wipe().start().ready()
    await_tls(nodes)
