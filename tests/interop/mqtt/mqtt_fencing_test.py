"""A replaced connection changes no subscription and no retained message, however late it is."""

import contextlib
import os
import signal
import socket
import time

import pytest
from mqtt_peer import CONNACK, DISCONNECT, UNSUBSCRIBE, packet, string
from warren_cluster import freeze

PERSISTENT = {"clean": False, "session_expiry": 60}
LEASE_SECONDS = 2.5
UNSPECIFIED_ERROR, SERVER_UNAVAILABLE = 0x80, 0x88
PATIENCE_SECONDS = 1  # of a client that waits for CONNACK


@contextlib.contextmanager
def frozen_node_3(cluster):
    pid = cluster.status()[2]["pid"]
    freeze(pid)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def retained_below(peer, name):
    """A live message marks the end of the retained ones."""
    reader = peer()
    reader.subscribe(f"{name}/#")
    reader.publish(f"{name}/end", b"end")
    found = {}
    while (message := reader.receive()).retain:
        found[message.topic.removeprefix(f"{name}/")] = message.payload
    return found


# After a short freeze the node still routes by its old catalog, and the store has to refuse.
@pytest.mark.parametrize("seconds", [0, LEASE_SECONDS])
def test_what_waits_in_a_frozen_nodes_sockets_changes_nothing(cluster, peer, name, seconds):
    old = peer(name, 3)
    old.subscribe(f"{name}-kept")
    publishers = [peer(f"{name}-{qos}", 3) for qos in (0, 1)]
    publishers[0].publish(f"{name}/untouched", b"early", retain=True)
    with frozen_node_3(cluster):
        old.send(packet(UNSUBSCRIBE, b"\0\x09\0" + string(f"{name}-kept"), 2))
        old.send(old.subscribe_packet(f"{name}-late"))
        for qos, publisher in enumerate(publishers):
            for topic, payload in (("replaced", b"late"), ("cleared", b""), ("added", b"late"),
                                   ("untouched", b"")):
                publisher.send(publisher.publish_packet(f"{name}/{topic}", payload, qos,
                                                        retain=True))
        successors = [peer(f"{name}-{qos}", 2) for qos in (0, 1)]
        for topic in ("replaced", "cleared"):
            assert successors[0].publish(f"{name}/{topic}", b"new", retain=True) < 0x80
        new = peer(name, 2, session_expiry=60)
        if seconds:
            assert new.subscribe(f"{name}-kept") == [1]
            time.sleep(seconds)
    if not seconds:
        assert new.subscribe(f"{name}-kept") == [1]
    for connection in (old, *publishers):
        connection.wait_closed()
    assert retained_below(peer, name) == {"untouched": b"early", "replaced": b"new",
                                          "cleared": b"new"}
    assert new.publish(f"{name}-late", b"unrouted") == 0x10
    assert new.publish(f"{name}-kept", b"routed") == 0


def leave_a_session_with_a_message(peer, name):
    device = peer(name, 2, **PERSISTENT)
    device.subscribe(name)
    device.disconnect()
    assert peer().publish(name, b"kept") == 0


def assert_the_session_is_kept(peer, name):
    device = peer(name, 2, **PERSISTENT)
    assert device.connack.session_present
    assert device.receive().payload == b"kept"


@pytest.mark.parametrize(("options", "says_so"), [({"session_expiry": 60}, False),
                                                  ({"clean": False}, True)])
def test_an_abandoned_connect_does_not_end_a_later_session(cluster, peer, name, options, says_so):
    with frozen_node_3(cluster):
        abandoned = peer(node=3, raw=True)
        abandoned.send(abandoned.connect_packet(name, **options))
        time.sleep(PATIENCE_SECONDS)
        leave_a_session_with_a_message(peer, name)
        peer(name, 2, **PERSISTENT).disconnect()
        if says_so:
            abandoned.send(packet(DISCONNECT))
            abandoned.socket.shutdown(socket.SHUT_WR)
    assert abandoned.expect(CONNACK).reason == SERVER_UNAVAILABLE
    assert_the_session_is_kept(peer, name)


def assert_a_clean_start(client):
    connack = client.expect(CONNACK)
    assert (connack.reason, connack.session_present) == (0, False), connack


def test_a_delayed_connect_ends_an_earlier_session(cluster, peer, name):
    leave_a_session_with_a_message(peer, name)
    with frozen_node_3(cluster):
        delayed = peer(node=3, raw=True)
        delayed.send(delayed.connect_packet(name, session_expiry=60))
        time.sleep(PATIENCE_SECONDS)
    assert_a_clean_start(delayed)


@pytest.mark.slow
def test_a_clean_start_may_wait_for_a_quorum(cluster, peer, name):
    leave_a_session_with_a_message(peer, name)
    delayed = peer(node=3, raw=True)
    with contextlib.ExitStack() as stack:
        for node in cluster.status()[:2]:
            freeze(node["pid"])
            stack.callback(os.kill, node["pid"], signal.SIGCONT)
        delayed.send(delayed.connect_packet(name))
        time.sleep(2 * LEASE_SECONDS)
    assert_a_clean_start(delayed)
    cluster.wait_for_leaders(2)


def test_a_clean_start_need_not_wait_for_its_connack(peer, name):
    reader = peer()
    reader.subscribe(name)
    for payload in (b"first", b"second"):
        device = peer(node=3, raw=True)
        device.send(device.connect_packet(name, session_expiry=60)
                    + device.publish_packet(name, payload) + packet(DISCONNECT))
        device.socket.shutdown(socket.SHUT_WR)
        assert_a_clean_start(device)
        assert reader.receive().payload == payload


def test_many_clients_leave_a_frozen_node_together(cluster, peer, name):
    """They are more than the catalog takes commands while it waits for that node's lease."""
    names = [f"{name}/{number}" for number in range(200)]
    olds = [peer(client_id, 3, **PERSISTENT) for client_id in names]
    with frozen_node_3(cluster):
        news = [peer(node=2, raw=True) for _ in names]
        for client_id, old, new in zip(names, olds, news, strict=True):
            old.send(old.publish_packet(client_id, b"late", retain=True))
            new.send(new.connect_packet(client_id, **PERSISTENT))
        assert all(new.expect(CONNACK).session_present for new in news)
    for old in olds:
        old.wait_closed()
    assert retained_below(peer, name) == {}


def test_a_client_that_reconnects_at_once_keeps_its_last_retained_message(peer, name):
    for number in range(10):
        device = peer(name, 1)
        device.send(device.publish_packet(f"{name}/{number}", b"last", retain=True)
                    + device.publish_packet(f"{name}/count", b"%d" % number, retain=True)
                    + packet(DISCONNECT))
    peer(name, 1)
    assert retained_below(peer, name) == {"count": b"9"} | dict.fromkeys("0123456789", b"last")


def test_a_subscription_is_refused_if_another_client_holds_its_queue(cluster, peer, name):
    """The catalog gives a replaced connection the same error."""
    device = peer(name, 1)
    with cluster.connect(1) as connection:
        channel = connection.channel()
        queue = channel.queue_declare(f"mqtt-subscription-{name}qos1", exclusive=True).method.queue
        assert device.subscribe(f"{name}/#") == [UNSPECIFIED_ERROR]
        channel.queue_declare(queue, passive=True)
