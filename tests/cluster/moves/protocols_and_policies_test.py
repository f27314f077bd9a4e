"""A move as STOMP and MQTT clients see it, and with a policy that changes meanwhile."""

import contextlib
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import mqtt_peer
import pytest
import stomp_peer
from move_clients import Mover, take_all
from mqtt_cluster import MqttCluster
from warren_cluster import wait_until


@pytest.fixture(scope="module")
def node() -> Iterator[MqttCluster]:
    with MqttCluster(nodes=1) as started:
        started.wait_for_leaders(1)
        yield started
        print(started.logs())


@pytest.fixture
def channel(node: MqttCluster):
    with node.connect(1) as connection:
        opened = connection.channel()
        opened.confirm_delivery()
        yield opened


@contextlib.contextmanager
def stomp_client(node: MqttCluster) -> Iterator[stomp_peer.Peer]:
    with contextlib.closing(stomp_peer.Peer(node.stomp_address(1))) as peer:
        peer.write("CONNECT", accept_version="1.2", host="/", login="guest", passcode="guest")
        peer.expect("CONNECTED")
        yield peer


def test_stomp_and_mqtt_clients_keep_their_order_and_their_held_messages(node, channel) -> None:
    mover = Mover(node)
    channel.queue_declare("mixed", durable=True)
    channel.queue_bind("mixed", "amq.topic", "mixed")
    sent = [b"acked", b"returned"]
    for body in sent:
        channel.basic_publish("", "mixed", body)
    device = mqtt_peer.Peer(node.mqtt_address(1))
    assert device.connect("device", user="guest", password="guest").reason == 0
    with stomp_client(node) as consumer, stomp_client(node) as sender, ThreadPoolExecutor() as pool:
        consumer.call("SUBSCRIBE", destination="/amq/queue/mixed", id="1", ack="client-individual",
                      prefetch_count=2)
        acked, returned = consumer.messages(2)
        home = mover.status("mixed")["group"]
        for target in (None, home, None):
            moved = pool.submit(mover.move, "mixed", target)
            while not moved.done():
                sent += (bodies := [b"%d" % (len(sent) + offset) for offset in range(3)])
                sender.call("SEND", bodies[0], destination="/amq/queue/mixed")
                assert device.publish("mixed", bodies[1], qos=1) == 0
                assert device.publish("mixed", bodies[2], qos=2) == 0
            moved.result()
        device.disconnect()

        consumer.call("NACK", id=returned.headers["ack"])
        again = consumer.expect("MESSAGE")
        assert (again.body, again.headers["redelivered"]) == (b"returned", "true")
        for message in (acked, again):
            consumer.write("ACK", id=message.headers["ack"])
        assert len(sent) > 2
        for body in sent[2:]:
            message = consumer.expect("MESSAGE")
            assert (message.body, message.headers["redelivered"]) == (body, "false")
            consumer.write("ACK", id=message.headers["ack"])
        consumer.call("DISCONNECT")
    assert take_all(channel, "mixed") == []


def test_a_policy_that_changes_after_the_copy_applies_in_the_target(node, channel) -> None:
    def count(queue: str) -> int:
        return channel.queue_declare(queue, passive=True).method.message_count

    def set_limit(length: int) -> None:
        definition = {"max-length": length, "dead-letter-exchange": "",
                      "dead-letter-routing-key": "dropped"}
        mover.api.do("PUT", "policies/%2F/limit", {"pattern": "limited", "definition": definition})

    mover = Mover(node)
    for queue in ("limited", "dropped"):
        channel.queue_declare(queue, durable=True)
    sent = [b"%d" % number for number in range(20)]
    for body in sent:
        channel.basic_publish("", "limited", body)
    with node.connect(1) as connection:
        # A large body in an open transaction stops the move between the copy and the switch.
        transactional = connection.channel()
        transactional.tx_select()
        transactional.basic_publish("", "limited", bytes(3_000_000))
        transactional.queue_declare("limited", passive=True)
        target = mover.begin("limited")
        wait_until(lambda: mover.status("limited")["waiting_for"], what="the move to wait")
        set_limit(15)
        wait_until(lambda: count("dropped") == 5, what="the limit to apply")
        transactional.tx_rollback()
    mover.await_end("limited", target)

    # These changes fall into the switch, or near it.
    for length in range(14, 9, -1):
        target = mover.begin("limited")
        set_limit(length)
        mover.await_end("limited", target)
        wait_until(lambda limit=length: count("limited") == limit, what="the limit to apply")
    wait_until(lambda: count("dropped") >= 10, what="the dead letters")
    assert take_all(channel, "dropped") == sent[:10]
    assert take_all(channel, "limited") == sent[10:]


def test_a_dead_letter_that_only_one_target_has_is_not_sent_to_it_again(node, channel) -> None:
    mover = Mover(node)
    channel.exchange_declare("failed", "fanout")
    channel.queue_declare("failing", durable=True, arguments={
        "x-queue-type": "quorum", "x-dead-letter-exchange": "failed", "x-message-ttl": 0,
        "x-dead-letter-strategy": "at-least-once", "x-overflow": "reject-publish"})
    for name, most in ("wide", 100), ("narrow", 1):
        channel.queue_declare(name, durable=True,
                              arguments={"x-max-length": most, "x-overflow": "reject-publish"})
        channel.queue_bind(name, "failed")
    for body in b"1", b"2":
        channel.basic_publish("", "failing", body)
    wait_until(lambda: channel.queue_declare("wide", passive=True).method.message_count == 2)
    with ThreadPoolExecutor() as pool:
        moved = pool.submit(mover.move, "failing", None)
        wait_until(lambda: moved.done() or "all targets" in str(mover.status("failing")))
        for _ in range(2):
            wait_until(lambda: channel.basic_get("narrow", auto_ack=True)[0])
        moved.result()
    assert channel.queue_declare("wide", passive=True).method.message_count == 2
