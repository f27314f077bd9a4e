"""Wills, QoS 2 and takeover when a client's node is killed or hangs."""

import os
import resource
import signal
import time

import pytest
import timing
from mqtt_peer import CONNACK, DISCONNECT, PUBCOMP, PUBLISH, PUBREC, PUBREL, Will

WILLS = int(os.environ.get("WARREN_TEST_WILLS", 500))
WILL_SECONDS = 5
PERSISTENT = {"clean": False, "session_expiry": 60}


@pytest.fixture
def kill_node_3(cluster):
    """Returns a function that kills the node without delay."""
    pid = cluster.status()[2]["pid"]
    yield lambda: os.kill(pid, signal.SIGKILL)
    if not cluster.lives(3):
        cluster.resume(3)
    cluster.wait_for_leaders(3)


def connect_with_wills(peer, topic):
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    for first in range(0, WILLS, 100):
        devices = [peer(node=3, raw=True) for _ in range(min(100, WILLS - first))]
        for number, device in enumerate(devices, first):
            device.send(device.connect_packet(will=Will(topic, b"%d" % number, 1)))
        assert all(device.expect(CONNACK).reason == 0 for device in devices)


@pytest.mark.timing
def test_each_will_of_a_killed_node_is_sent_once_and_in_time(peer, channel, name, kill_node_3):
    channel.queue_declare(name, durable=True)
    channel.queue_bind(name, "amq.topic", name)
    connect_with_wills(peer, name)
    kill_node_3()
    killed = time.monotonic()
    deliveries = channel.consume(name, auto_ack=True, inactivity_timeout=30)
    wills = {next(deliveries)[2] for _ in range(WILLS)}
    seconds = time.monotonic() - killed
    print(f"{WILLS} wills arrived within {seconds:.2f} s")
    assert wills == {b"%d" % number for number in range(WILLS)}
    assert timing.at_most(seconds, WILL_SECONDS)
    peer().publish(name, b"end", 2)
    assert next(deliveries)[2] == b"end"
    channel.queue_delete(name)


def test_qos_2_messages_arrive_once_if_the_publishers_node_is_killed(peer, name, kill_node_3):
    watchers = [peer(node=1), peer(node=2, **PERSISTENT)]
    for watcher in watchers:
        watcher.subscribe(name)
    ids = range(1, 61)
    device = peer(name, 3, **PERSISTENT)
    packets = [device.publish_packet(name, b"%d" % one, 2, packet_id=one) for one in ids]
    device.send(b"".join(packets[:30]))
    assert device.expect(PUBREC).packet_id == 1
    device.send(b"".join(packets[30:]))
    kill_node_3()

    device = peer(name, 2, **PERSISTENT)
    assert device.connack.session_present
    device.send(b"".join(packets[1:]))
    assert [device.expect(PUBREC).packet_id for _ in ids[1:]] == list(ids[1:])
    for one in ids:
        device.ack(PUBREL, one)
    assert all(device.expect(PUBCOMP).reason == 0 for _ in ids)
    device.publish(name, b"61", 2)
    for watcher in watchers:
        assert [int(watcher.receive().payload) for _ in range(61)] == [*ids, 61]


def test_a_hung_node_blocks_neither_takeover_nor_wills_nor_qos_2(cluster, peer, name):
    watcher = peer()
    watcher.subscribe(name)
    old = peer(name, 3, will=Will(name, b"offline", 1))
    old.subscribe(f"{name}/commands")
    peer(node=3).subscribe(name, qos=0)
    cluster.hang(3)
    try:
        new = peer(name, 2)
        assert new.subscribe(f"{name}/commands") == [1]
        assert new.publish(name, b"online", 2) == 0
        assert [watcher.expect(PUBLISH).payload for _ in range(2)] == [b"offline", b"online"]
    finally:
        cluster.unhang(3)
    assert old.wait_closed() == 0x8E
    new.publish(f"{name}/commands", b"still subscribed")
    assert new.receive().payload == b"still subscribed"


def test_a_replaced_connection_on_a_hung_node_cannot_subscribe(cluster, peer, name):
    old = peer(name, 3, session_expiry=60)
    cluster.hang(3)
    try:
        old.send(old.subscribe_packet(f"{name}/old"))
        new = peer(name, 2, session_expiry=60)
    finally:
        cluster.unhang(3)
    old.wait_closed()
    peer(node=3).subscribe(f"{name}/other")  # follows any earlier command of that node
    assert new.publish(f"{name}/old", b"unrouted") == 0x10  # No matching subscribers


def test_a_subscription_change_without_a_quorum_ends_the_connection(cluster, peer, name):
    device = peer(name, **PERSISTENT)
    device.subscribe(f"{name}/kept")
    cluster.hang(2)
    cluster.hang(3)
    try:
        device.send(device.subscribe_packet(f"{name}/refused"))
        assert device.wait_closed() == 0x89  # Server busy
        assert [packet.kind for packet in device.skipped] == [DISCONNECT]
    finally:
        cluster.unhang(2)
        cluster.unhang(3)
        for node in (1, 2, 3):
            cluster.wait_for_leaders(node)
    device = peer(name, **PERSISTENT)
    assert device.publish(f"{name}/refused", b"unrouted") == 0x10
    assert device.publish(f"{name}/kept", b"routed") == 0
    assert device.receive().payload == b"routed"
