"""A client with many subscriptions, which it changes while messages flow."""

import pytest
from mqtt_peer import (
    PINGREQ,
    PINGRESP,
    PUBLISH,
    SUBACK,
    UNSUBACK,
    UNSUBSCRIBE,
    Peer,
    packet,
    string,
)
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until

PERSISTENT = {"clean": False, "session_expiry": 60}
NO_SUBSCRIBER, QUOTA_EXCEEDED = 0x10, 0x97


def unsubscribe_packet(client, topic_filter):
    head = client.next_id().to_bytes(2, "big") + client.encode_properties({})
    return packet(UNSUBSCRIBE, head + string(topic_filter), 2)


@pytest.mark.parametrize("options", [{}, PERSISTENT], ids=["clean", "persistent"])
def test_no_change_of_overlapping_subscriptions_loses_or_repeats_a_message(peer, name, options):
    hub, sensor = peer(name, **options), peer(node=2)
    wide, narrow = f"{name}/#", f"{name}/meter"
    hub.subscribe(wide, qos=0)
    subscribe = hub.subscribe_packet
    changes = [
        [subscribe(narrow, qos=1)], [unsubscribe_packet(hub, narrow)], [subscribe(narrow, qos=2)],
        [subscribe(narrow, qos=0)], [subscribe(wide, qos=1, retain_as_published=True)],
        [subscribe(wide, qos=0), subscribe(narrow, qos=1)], [unsubscribe_packet(hub, wide)],
        [subscribe(wide, qos=0), unsubscribe_packet(hub, narrow)]]
    sent = 0
    for packets in changes * 2:
        hub.send(b"".join(packets))
        for _ in range(10):
            sensor.send(b"".join(sensor.publish_packet(narrow, b"%d" % number, 1)
                                 for number in range(sent, sent + 3)))
            sent += 3
            sensor.ping()
        for one in packets:
            hub.expect(UNSUBACK if one[0] >> 4 == UNSUBSCRIBE else SUBACK)
    assert sorted(int(hub.receive().payload) for _ in range(sent)) == list(range(sent))


def test_waiting_qos_0_messages_survive_a_new_overlapping_subscription(peer, channel, name):
    hub = peer(name, **PERSISTENT)
    hub.subscribe(f"{name}/#", qos=0)
    hub.disconnect()
    peer().publish(f"{name}/meter", b"earlier")
    channel.queue_declare(f"mqtt-subscription-{name}qos1", durable=True)
    channel.queue_bind(f"mqtt-subscription-{name}qos1", "amq.topic", f"{name}.meter")
    peer().publish(f"{name}/meter", b"later")
    hub = peer(name, 2, **PERSISTENT)
    assert {(one.payload, one.qos) for one in (hub.receive(), hub.receive())} == {
        (b"earlier", 0), (b"later", 1)}


def test_a_shared_subscription_gets_its_own_copy(peer, name):
    hub = peer()
    for number, topic_filter in enumerate((f"{name}/#", f"{name}/+", f"$share/g/{name}/#")):
        hub.subscribe(topic_filter, qos=min(number, 1), subscription_ids=[number + 1])
    hub.publish(f"{name}/meter")
    assert sorted(sorted(hub.receive().properties["subscription_ids"]) for _ in range(2)) == [
        [1, 2], [3]]


def test_waiting_subscribes_share_commits_and_a_ping_overtakes_them(cluster, peer, name):
    topics = [f"{name}/{number}" for number in range(500)]
    sensor, hub = peer(), peer(node=2)
    sensor.send(b"".join(sensor.publish_packet(one, b"on", 1, retain=True) for one in topics[1:]))
    sensor.publish(topics[0], b"on", retain=True)
    sensor.disconnect()
    before = cluster.groups(1)[0]["commit"]
    hub.send(b"".join(hub.subscribe_packet(one, qos=0) for one in topics) + packet(PINGREQ))
    answers = [hub.read() for _ in range(2 * len(topics) + 1)]
    subacks = [(one.packet_id, one.reasons) for one in answers if one.kind == SUBACK]
    assert subacks == [(number + 1, [0]) for number in range(len(topics))]
    assert sorted(one.topic for one in answers if one.kind == PUBLISH) == sorted(topics)
    kinds = [one.kind for one in answers if one.kind != PUBLISH]
    assert kinds[-1] != PINGRESP
    assert cluster.groups(1)[0]["commit"] - before < len(topics) / 5
    hub.unsubscribe(*topics)
    hub.send(b"".join(hub.publish_packet(one, retain=True) for one in topics))
    hub.disconnect()


def test_requests_for_one_filter_take_effect_in_order(peer, name):
    hub = peer()
    hub.send(hub.subscribe_packet(name, qos=1) + unsubscribe_packet(hub, name) +
             unsubscribe_packet(hub, name) + hub.subscribe_packet(name, "a#", qos=0) +
             hub.publish_packet(name, b"last", 1))
    assert [hub.read().reasons for _ in range(4)] == [[1], [0], [0x11], [0, 0x8F]]
    assert hub.receive().qos == 0


def test_a_session_keeps_the_changes_of_a_client_that_does_not_wait(peer, name):
    hub, sensor = peer(name, **PERSISTENT), peer(node=2)
    hub.subscribe(f"{name}/old")
    hub.send(hub.subscribe_packet(f"{name}/old", qos=0) + unsubscribe_packet(hub, f"{name}/old") +
             hub.subscribe_packet(f"{name}/new"))
    hub.socket.close()
    wait_until(lambda: sensor.publish(f"{name}/new") == 0, what="the subscription")
    wait_until(lambda: sensor.publish(f"{name}/old") == NO_SUBSCRIBER, what="its end")
    assert peer(name, 3, **PERSISTENT).connack.session_present


def test_a_session_with_thousands_of_wildcards_is_resumed_and_discarded(cluster, peer, name):
    hub = peer(name, **PERSISTENT)
    assert hub.subscribe(*(f"{name}/{number}/+" for number in range(5000))) == [1] * 5000
    hub = peer(name, 2, **PERSISTENT)
    assert hub.connack.session_present
    hub.publish(f"{name}/4999/state")
    assert hub.receive().topic == f"{name}/4999/state"
    assert peer(name, 3).publish(f"{name}/999/state") == NO_SUBSCRIBER
    assert f"mqtt-subscription-{name}qos1" not in cluster.queues(3)


def test_the_number_of_subscriptions_is_a_setting():
    port = module_ports()
    settings = {"mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{port + 3}",
                "mqtt.max_subscriptions": "3"}
    with Node(port, settings=settings) as node:
        node.wait()
        hub = Peer(("127.0.0.1", port + 3))
        hub.connect()
        assert hub.subscribe("a", "b", "c") == [1, 1, 1]
        hub.send(unsubscribe_packet(hub, "a") + hub.subscribe_packet("b", "d", qos=0))
        assert hub.expect(SUBACK).reasons == [0, 0]
        assert hub.subscribe("e") == [QUOTA_EXCEEDED]
        assert hub.wait_closed() == QUOTA_EXCEEDED


def test_a_subscription_that_the_session_has_needs_no_commit(cluster, peer, name):
    hub = peer(name, **PERSISTENT)
    hub.subscribe(name, qos=1)

    def is_free():
        before = cluster.groups(1)[0]["commit"]
        hub.subscribe(name, qos=1)
        return cluster.groups(1)[0]["commit"] == before

    wait_until(is_free, what="a subscription without a commit")
    peer(node=2).publish(name, b"on")
    assert hub.read().topic == name
