"""Session Present is true only while the session has all its queues and subscriptions."""

import pytest
from mqtt_peer import PUBREC
from warren_cluster import wait_until

PERSISTENT = {"clean": False, "session_expiry": 60}


def remove_binding(api, queue, key):
    [row] = [one for one in api.get("bindings/%2F") if one["routing_key"] == key]
    assert row["destination"] == queue
    api.do("DELETE", f"bindings/%2F/e/amq.topic/q/{quote(queue)}/{quote(row['properties_key'])}")


def quote(text):
    return "".join(f"%{byte:02X}" for byte in text.encode())


@pytest.mark.parametrize("loss", ["queue", "expired queue", "imported queue", "binding", "shared"])
def test_a_session_that_has_lost_a_part_is_not_present(cluster, peer, api, channel, name, loss):
    device, queue = peer(name, **PERSISTENT), f"mqtt-subscription-{name}qos0"
    device.subscribe(f"{name}/0", qos=0)
    device.subscribe(f"{name}/1", f"$share/g/{name}/2")
    device = peer(name, 2, **PERSISTENT)
    assert device.connack.session_present
    device.disconnect()
    peer().publish(f"{name}/1", b"kept")
    if loss == "binding":
        remove_binding(api, queue, f"{name}.0")
    elif loss == "expired queue":
        api.do("PUT", f"policies/%2F/{name}", {"pattern": queue, "definition": {"expires": 1}})
        wait_until(lambda: queue not in cluster.queues(1), what="the queue to expire")
        api.do("DELETE", f"policies/%2F/{name}")
    else:
        channel.queue_delete(f"mqtt-subscription-g/{name}/2-shared" if loss == "shared" else queue)
    if loss == "imported queue":
        channel.queue_declare(queue, durable=True)
        channel.queue_bind(queue, "amq.topic", f"{name}.0")
    device = peer(name, 3, **PERSISTENT)
    assert not device.connack.session_present
    assert device.receive().payload == b"kept"
    device.subscribe(f"{name}/0", qos=0)
    assert peer(name, **PERSISTENT).connack.session_present


def test_a_session_stays_present_when_its_client_removes_subscriptions(peer, name):
    device = peer(name, **PERSISTENT)
    device.subscribe(name, f"$share/g/{name}")
    device.subscribe(name, qos=0)
    for node, topic_filter in ((2, name), (3, f"$share/g/{name}")):
        assert device.unsubscribe(topic_filter) == [0]
        device = peer(name, node, **PERSISTENT)
        assert device.connack.session_present


def test_a_repeated_subscribe_restores_a_removed_binding(peer, api, name):
    device = peer(name, **PERSISTENT)
    device.subscribe(name)
    remove_binding(api, f"mqtt-subscription-{name}qos1", name)
    device.subscribe(name)
    assert device.publish(name) == 0
    assert peer(name, 2, **PERSISTENT).connack.session_present


@pytest.mark.parametrize("is_bound", [False, True])
def test_an_imported_session_is_present_only_with_a_subscription(peer, channel, name, is_bound):
    queue = f"mqtt-subscription-{name}qos1"
    channel.queue_declare(queue, durable=True)
    if is_bound:
        channel.queue_bind(queue, "amq.topic", name)
    assert peer(name, **PERSISTENT).connack.session_present == is_bound
    channel.queue_delete(queue)
    assert not peer(name, 2, **PERSISTENT).connack.session_present


def test_a_client_without_a_session_may_reuse_a_packet_id(peer, channel, name):
    watcher = peer()
    watcher.subscribe(name)
    for payload in (b"first", b"second"):
        device = peer(name, **PERSISTENT)
        assert not device.connack.session_present
        device.subscribe(f"{name}/commands")
        device.send(device.publish_packet(name, payload, 2, packet_id=7))
        device.expect(PUBREC)
        assert watcher.receive().payload == payload
        device.disconnect()
        channel.queue_delete(f"mqtt-subscription-{name}qos1")


def test_only_persistent_sessions_are_present_after_their_node_is_lost(cluster, peer, kill, name):
    expiries = {f"{name}{number}": 60 * (number % 2) for number in range(8)}
    for client_id, expiry in expiries.items():
        device = peer(client_id, 3, clean=False, session_expiry=expiry)
        device.subscribe(f"{name}/0", qos=0)
        device.subscribe(f"{name}/1")
    kill(3)
    cluster.wait_for_leaders(1)
    devices = {one: peer(one, 2, **PERSISTENT) for one in expiries}
    sensor = peer()
    for qos in (0, 1):
        assert sensor.publish(f"{name}/{qos}") == 0
    for client_id, device in devices.items():
        assert device.connack.session_present == (expiries[client_id] > 0)
        if device.connack.session_present:
            assert {device.receive().topic for _ in range(2)} == {f"{name}/0", f"{name}/1"}
