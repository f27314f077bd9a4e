"""Takeover, expiry and wills, with all nodes running."""

import time

import pytest
from mqtt_peer import PUBCOMP, PUBREC, PUBREL, SUBSCRIBE, Will, packet, string
from warren_cluster import wait_until

NO_SUBSCRIBER, TAKEN_OVER = 0x10, 0x8E
PERSISTENT = {"clean": False, "session_expiry": 60}


def payloads_so_far(watcher, topic):
    watcher.publish(topic, b"end")
    return list(iter(lambda: watcher.receive().payload, b"end"))


@pytest.mark.parametrize("options", [{}, PERSISTENT], ids=["clean", "persistent"])
@pytest.mark.parametrize("subscribes", [False, True])
def test_a_takeover_closes_the_connection_on_another_node(peer, name, options, subscribes):
    old = peer(name, 1, **options)
    if subscribes:
        old.subscribe(f"{name}/old")
    new = peer(name, 2, **options)
    assert new.connack.session_present == bool(options)
    assert new.subscribe(name) == [1]
    assert old.wait_closed() == TAKEN_OVER
    new.publish(f"{name}/old", b"kept")
    assert payloads_so_far(new, name) == ([b"kept"] if options and subscribes else [])


def test_a_clean_start_discards_subscriptions_that_were_in_flight(peer, name):
    for turn in range(12):
        old = peer(name, 1 + turn % 3, **PERSISTENT)
        old.send(b"".join(packet(SUBSCRIBE, b"\0\1\0" + string(f"{name}/{number}") + b"\1", 2)
                          for number in range(50)))
        new = peer(name, 1 + turn // 4, session_expiry=60)
        old.wait_closed()
        assert {new.publish(f"{name}/{number}") for number in range(50)} == {NO_SUBSCRIBER}
        new.disconnect(session_expiry=0)


def test_a_retained_publish_after_suback_arrives_once(peer, name):
    others = [f"{name}/a{number}" for number in range(50)]
    for turn in range(6):
        watcher, topic = peer(node=1 + turn % 3), f"{name}/z{turn}"
        watcher.subscribe(*others, topic)
        watcher.publish(topic, b"once", retain=True)
        assert payloads_so_far(watcher, topic) == [b"once"]
        watcher.publish(topic, retain=True)


def test_a_retained_will_precedes_the_messages_of_the_next_connection(peer, name):
    watcher = peer()
    watcher.subscribe(name)
    for turn in range(9):
        device = peer(name, 1 + turn % 3, will=Will(name, b"offline", 1, retain=True))
        device.publish(name, b"online", retain=True)
    device.disconnect()
    assert payloads_so_far(watcher, name) == [b"online", b"offline"] * 8 + [b"online"]
    watcher.subscribe(name)
    assert watcher.receive().payload == b"online"
    watcher.publish(name, retain=True)


@pytest.mark.parametrize("clean", [False, True])
def test_a_delayed_will_is_sent_early_only_if_the_session_ends(peer, name, clean):
    watcher = peer()
    watcher.subscribe(name)
    will = Will(name, b"gone", 1, properties={"will_delay": 60})
    peer(name, will=will, **PERSISTENT).socket.close()
    peer(name, 2, clean=clean).disconnect()
    peer(name, 3)
    assert payloads_so_far(watcher, name) == ([b"gone"] if clean else [])


def test_expiry_sends_a_delayed_will_and_deletes_the_queues(cluster, peer, name):
    watcher = peer()
    watcher.subscribe(name)
    will = Will(name, b"gone", 1, properties={"will_delay": 60, "message_expiry": 1})
    device = peer(name, 2, will=will, session_expiry=1)
    device.subscribe(f"{name}/commands")
    queue = f"mqtt-subscription-{name}qos1"
    assert queue in cluster.queues(1)
    closed = time.monotonic()
    device.socket.close()
    assert watcher.receive().payload == b"gone"
    assert time.monotonic() - closed > 0.9
    wait_until(lambda: queue not in cluster.queues(1), what="the queue to be deleted")
    assert not peer(name, 3, clean=False).connack.session_present


@pytest.mark.parametrize("header", ["x-publisher-id", "x-publisher-sequence", "x-prepare-id",
                                    "x-commit-id", "x-rollback-id", "x-delay"])
def test_a_wills_properties_are_data_for_a_shared_subscription_at_qos_2(peer, name, header):
    worker = peer(name, **PERSISTENT)
    worker.subscribe(f"$share/workers/{name}", qos=2)
    properties = [(header, "device")]
    peer(will=Will(name, b"gone", 2, properties={"user_properties": properties})).socket.close()
    will = worker.receive()
    assert (will.payload, will.properties["user_properties"]) == (b"gone", properties)
    peer(name)


def test_a_full_queue_does_not_keep_a_will_from_other_queues(peer, channel, name):
    channel.queue_declare(name, durable=True,
                          arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    channel.queue_bind(name, "amq.topic", name)
    watcher = peer()
    watcher.publish(name, b"fills the queue")
    watcher.subscribe(name)
    peer(will=Will(name, b"gone", 1)).socket.close()
    assert watcher.receive().payload == b"gone"
    assert channel.queue_delete(name).method.message_count == 1


@pytest.mark.parametrize("clean", [False, True])
def test_a_received_packet_id_lasts_as_long_as_its_session(peer, name, clean):
    watcher = peer()
    watcher.subscribe(name)
    for node, options in ((1, PERSISTENT), (2, {"clean": clean})):
        device = peer(name, node, **options)
        device.send(device.publish_packet(name, b"first", 2, packet_id=7))
        assert device.expect(PUBREC).reason == 0
    device.ack(PUBREL, 7)
    assert device.expect(PUBCOMP).reason == 0
    device.publish(name, b"second", 2, packet_id=7)
    assert payloads_so_far(watcher, name) == [b"first"] * (2 if clean else 1) + [b"second"]
