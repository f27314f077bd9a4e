"""A client that has received a QoS 2 message must get its PUBREL, whatever happens to the message.

Otherwise it would discard the next message with that packet id as a duplicate.
"""

from collections.abc import Callable
from typing import Any

import pika
import pytest
from management import Management
from mqtt_peer import PUBCOMP, PUBLISH, PUBREC, PUBREL, Peer
from warren_cluster import wait_until

Dial = Callable[..., Peer]
PERSISTENT = {"clean": False, "session_expiry": 60}


def queue_of(name: str) -> str:
    return f"queues/%2F/mqtt-subscription-{name}qos1"


def begin_exchange(peer: Dial, name: str, expiry_seconds: int = 60) -> tuple[Peer, int]:
    client = peer(name, **PERSISTENT)
    client.subscribe(name, qos=2)
    client.publish(name, bytes(1000), 2, message_expiry=expiry_seconds)
    return client, client.expect(PUBLISH).packet_id


def expect_no_open_exchange(peer: Dial, name: str) -> None:
    client = peer(name, node=3, **PERSISTENT)
    client.publish(name, b"next")
    assert (client.receive().payload, client.skipped) == (b"next", [])


@pytest.mark.parametrize("cause", ["expiry", "purge", "packet size"])
def test_the_id_of_a_dropped_message_is_released_on_resume(peer: Dial, api: Management, name: str,
                                                           cause: str) -> None:
    client, packet_id = begin_exchange(peer, name, 1 if cause == "expiry" else 60)
    client.disconnect()
    if cause == "purge":
        wait_until(lambda: api.get(queue_of(name))["messages_ready"] == 1)
        api.do("DELETE", f"{queue_of(name)}/contents")
    if cause == "packet size":
        peer(name, maximum_packet_size=500, **PERSISTENT)
    wait_until(lambda: api.get(queue_of(name))["messages"] == 0)

    client = peer(name, node=2, **PERSISTENT)
    client.ping()
    assert [(one.kind, one.packet_id) for one in client.skipped] == [(PUBREL, packet_id)]
    client.ack(PUBCOMP, packet_id)
    client.disconnect()
    expect_no_open_exchange(peer, name)


def test_an_id_is_released_before_a_new_queue_reuses_it(peer: Dial, api: Management,
                                                        name: str) -> None:
    client, packet_id = begin_exchange(peer, name)
    client.disconnect()
    api.do("DELETE", queue_of(name))

    client = peer(name, node=2, **PERSISTENT)
    client.subscribe(name, qos=2)
    peer().publish(name, b"new", 2)
    release = client.read()
    assert (release.kind, release.packet_id) == (PUBREL, packet_id)
    client.ping()
    assert client.skipped == []
    client.ack(PUBCOMP, packet_id)
    message = client.receive()
    assert (message.payload, message.packet_id) == (b"new", packet_id)


def test_a_higher_priority_does_not_release_the_id_of_a_queued_message(peer: Dial, channel: Any,
                                                                       name: str) -> None:
    channel.queue_declare(f"mqtt-subscription-{name}qos1", durable=True,
                          arguments={"x-queue-type": "quorum"})
    client, packet_id = begin_exchange(peer, name)
    client.disconnect()
    # The positions of priority 7 give the same packet ids as those of the default priority.
    urgent = pika.BasicProperties(priority=7, delivery_mode=2)
    channel.basic_publish("amq.topic", name, b"urgent", urgent)

    client = peer(name, node=2, **PERSISTENT)
    first = client.read()
    assert (first.kind, first.payload) == (PUBLISH, b"urgent")
    assert first.packet_id != packet_id
    again = client.read()
    assert (again.kind, again.qos, again.packet_id) == (PUBLISH, 2, packet_id)


def test_an_exchange_stays_at_qos_2_after_a_downgrade(peer: Dial, name: str) -> None:
    client, packet_id = begin_exchange(peer, name)
    client.subscribe(name, qos=1)
    again = peer(name, node=2, **PERSISTENT).receive()
    assert (again.qos, again.packet_id) == (2, packet_id)


@pytest.mark.parametrize("qos", [1, 2])
def test_an_exchange_keeps_its_qos_after_unsubscribe(peer: Dial, name: str, qos: int) -> None:
    client = peer(name, **PERSISTENT)
    client.subscribe(name, qos=qos)
    client.publish(name, qos=2)
    packet_id = client.expect(PUBLISH).packet_id
    client.unsubscribe(name)
    again = peer(name, node=2, **PERSISTENT).receive()
    assert (again.qos, again.packet_id) == (qos, packet_id)


def test_the_ids_of_retained_messages_are_recorded_together(peer: Dial, name: str) -> None:
    window = 10
    client = peer(name, **PERSISTENT)
    for index in range(window):
        client.publish(f"{name}/{index}", b"retained", 2, retain=True)
    client.subscribe(f"{name}/#", qos=2)
    client.expect(PUBLISH)
    client.disconnect()
    resumed = peer(name, **PERSISTENT)
    resumed.ping()
    assert [received.kind for received in resumed.skipped] == [PUBREL] * window


def test_a_refused_message_needs_no_release(peer: Dial, name: str) -> None:
    client, packet_id = begin_exchange(peer, name)
    client.ack(PUBREC, packet_id, 0x80)
    client.disconnect()
    expect_no_open_exchange(peer, name)
