"""Messages on their way to a client: packet ids, flow control and shared subscriptions."""

import os
from collections.abc import Callable

import pytest
from management import Management
from mqtt_cluster import MqttCluster
from mqtt_peer import PUBACK, PUBCOMP, PUBLISH, PUBREC, PUBREL, SUBSCRIBE, Peer, packet, string
from warren_cluster import wait_until

Dial = Callable[..., Peer]
PERSISTENT = {"clean": False, "session_expiry": 60}
LARGE = 3 << 20


def test_another_node_continues_each_exchange_with_its_id(peer: Dial, name: str) -> None:
    client = peer(name, **PERSISTENT)
    client.subscribe(name, qos=2)
    for number, qos in enumerate([2, 1, 2]):
        client.publish(name, bytes([number]), qos)
    sent = [client.expect(PUBLISH) for _ in range(3)]
    client.ack(PUBREC, sent[0].packet_id)
    client.expect(PUBREL)

    client = peer(name, node=2, **PERSISTENT)
    assert client.expect(PUBREL).packet_id == sent[0].packet_id
    client.ack(PUBCOMP, sent[0].packet_id)
    for first in sent[1:]:
        again = client.receive()
        assert (first.dup, again.dup) == (False, True)
        assert (again.packet_id, again.payload) == (first.packet_id, first.payload)
    client.disconnect()

    client = peer(name, node=3, clean=False)
    client.publish(name, b"next")
    assert (client.receive().payload, client.skipped) == (b"next", [])


def test_a_packet_id_is_not_reused_while_it_is_in_flight(peer: Dial, api: Management,
                                                         name: str) -> None:
    client, publisher = peer(name), peer()
    client.subscribe(name, no_local=True)
    publisher.publish(name, b"first")
    first = client.expect(PUBLISH)
    client.send(client.publish_packet(name) * 49149)
    client.publish(name)
    publisher.send(publisher.publish_packet(name, b"last", 1)
                   + publisher.publish_packet(name, b"wrapped", 1))
    assert client.expect(PUBLISH).packet_id == (first.packet_id - 2) % 49152 + 1
    wait_until(lambda: api.get(f"queues/%2F/mqtt-subscription-{name}qos1")
               ["messages_unacknowledged"] == 3)
    client.ping()
    assert client.skipped == []
    client.ack(PUBACK, first.packet_id)
    wrapped = client.receive()
    assert (wrapped.payload, wrapped.packet_id) == (b"wrapped", first.packet_id)


def test_retained_messages_obey_receive_maximum_and_precede_live_ones(peer: Dial,
                                                                      name: str) -> None:
    client, publisher = peer(name, receive_maximum=1, **PERSISTENT), peer(node=2)
    for level in "abc":
        publisher.publish(f"{name}/{level}", b"old", 2, retain=True)
    client.subscribe(f"{name}/+", qos=2)
    first = client.expect(PUBLISH)
    publisher.publish(f"{name}/c", b"new")
    client.ack(PUBREC, first.packet_id)
    client.expect(PUBREL)
    client.ping()
    assert client.skipped == []
    client.ack(PUBCOMP, first.packet_id)
    assert [client.receive().payload for _ in range(3)] == [b"old", b"old", b"new"]

    client.subscribe(f"{name}/+", retain_handling=1)
    client.subscribe(f"{name}/a", retain_handling=2)
    client.subscribe(f"{name}/b", qos=2, retain_handling=1)
    unanswered = client.expect(PUBLISH)
    assert (unanswered.topic, unanswered.retain) == (f"{name}/b", True)
    assert peer(name, clean=False).expect(PUBREL).packet_id == unanswered.packet_id


@pytest.mark.parametrize("qos", [0, 1])
def test_messages_over_the_maximum_packet_size_are_skipped_and_reported(
        cluster: MqttCluster, peer: Dial, name: str, qos: int) -> None:
    client, publisher = peer(name, maximum_packet_size=100), peer()
    report = f"client '{name}' in vhost '/' does not get a message for topic '{name}'"
    publisher.publish(name, bytes(2000), retain=True)
    client.subscribe(name, qos=qos)
    wait_until(lambda: report in cluster.log(1))
    publisher.publish(name, bytes(LARGE))
    # These exceed the consumer's window, although none of them is written.
    publisher.send(publisher.publish_packet(name, bytes(2000)) * 2500)
    publisher.publish(name, b"small")
    assert client.receive().payload == b"small"
    wait_until(lambda: cluster.log(1).count(report) > 1)
    assert cluster.log(1).count(report) <= 12
    publisher.publish(name, b"", retain=True)


def test_aliases_stay_within_the_clients_maximum(peer: Dial, name: str) -> None:
    client = peer(topic_alias_maximum=1)
    client.subscribe(f"{name}/+")
    for level, topic, alias in [("a", f"{name}/a", 1), ("b", f"{name}/b", None), ("a", "", 1)]:
        client.publish(f"{name}/{level}")
        message = client.receive()
        assert (message.topic, message.properties.get("topic_alias")) == (topic, alias)


def test_a_slow_qos_0_client_loses_the_oldest_messages(peer: Dial, name: str) -> None:
    client, publisher = peer(), peer()
    client.subscribe(name, qos=0)
    publisher.send(publisher.publish_packet(name, bytes(50_000)) * 1300)
    publisher.publish(name, b"newest")
    assert 0 < sum(1 for _ in iter(lambda: client.receive().payload, b"newest")) < 1300


def test_members_share_messages_and_inherit_those_of_qos_1(peer: Dial, api: Management,
                                                           name: str) -> None:
    shared, publisher = f"$share/g/{name}", peer(node=3)
    publisher.publish(name, b"retained", retain=True)
    first, second = peer(receive_maximum=1), peer(node=2, version=4)
    assert first.subscribe(shared) == [1]
    for number in range(3):
        publisher.publish(name, bytes([number]))
    assert first.expect(PUBLISH).payload == b"\0"
    second.subscribe(shared)
    assert [second.receive().payload for _ in range(2)] == [b"\1", b"\2"]
    first.disconnect()
    assert second.receive().payload == b"\0"
    queue = f"queues/%2F/mqtt-subscription-g%2F{name}-shared"
    assert api.ask("GET", queue).status == 200
    second.unsubscribe(shared)
    assert api.ask("GET", queue).status == 404
    second.subscribe(shared)
    publisher.publish(name, b"again")
    assert second.receive().payload == b"again"


@pytest.mark.parametrize("size", [10, LARGE])
def test_a_shared_qos_2_message_stays_with_its_session(peer: Dial, name: str, size: int) -> None:
    shared, payload = f"$share/g/{name}", os.urandom(size)
    first, second = peer(name, **PERSISTENT), peer(node=2)
    first.subscribe(shared, qos=2, subscription_ids=[5])
    second.publish(name, payload, 2)
    packet_id = first.expect(PUBLISH).packet_id
    second.subscribe(shared, qos=2)
    first.disconnect()
    for number in range(25):
        second.publish(name, bytes([number]), 2)
    assert b"".join(second.receive().payload for _ in range(25)) == bytes(range(25))
    second.disconnect()

    publisher = peer()
    publisher.publish(name, b"offline", 2)
    first = peer(name, node=3, **PERSISTENT)
    again = first.receive()
    assert (again.packet_id, again.properties["subscription_ids"]) == (packet_id, [5])
    assert again.payload == payload
    assert first.receive().payload == b"offline"
    peer(name)
    assert publisher.publish(name) == 0x10


def test_a_slow_member_leaves_the_qos_2_backlog_to_others(peer: Dial, name: str) -> None:
    shared, publisher = f"$share/g/{name}", peer()
    other = peer(name, **PERSISTENT)
    other.subscribe(shared, qos=1)
    other.disconnect()
    publisher.send(b"".join(publisher.publish_packet(name, b"", 2) for _ in range(150)))
    assert all(publisher.expect(PUBREC).reason == 0 for _ in range(150))
    slow = peer()
    slow.subscribe(shared, qos=2)
    for _ in range(30):
        slow.receive()
        publisher.publish(f"{name}/pause", qos=2)
    slow.disconnect()
    publisher.publish(name, b"end")
    other = peer(name, **PERSISTENT)
    # The slow member had at most ten more in flight, and one batch of ten in its queue.
    assert sum(1 for _ in iter(lambda: other.receive().payload, b"end")) >= 100


def test_unsubscribing_does_not_release_no_local_messages(peer: Dial, name: str) -> None:
    client, other = peer(receive_maximum=1), peer()
    client.subscribe(name, no_local=True)
    other.publish(name, b"first")
    client.publish(name, b"own")
    other.publish(name, b"last")
    client.unsubscribe(name)
    assert [client.receive().payload for _ in range(2)] == [b"first", b"last"]


def test_a_shared_subscription_cannot_be_no_local(peer: Dial) -> None:
    client = peer()
    client.send(packet(SUBSCRIBE, b"\0\1\0" + string("$share/g/t") + b"\4", 2))
    assert client.wait_closed() == 0x82
