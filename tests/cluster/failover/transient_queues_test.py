"""A transient queue whose node is unreachable gets every confirmed message, or is deleted."""

import contextlib
import shutil
import signal

import amqp10_peer
import pika
import pytest
from fleet import SECRET, Fleet
from management import Management
from mqtt_peer import Peer, Will
from proton import Message
from remedies import following
from timing import HANG_S
from warren_cluster import HTTP_OFFSET, freeze, wait_until

MQTT_OFFSET = 5000


@pytest.fixture(scope="module")
def nodes(tmp_path_factory):
    folder = tmp_path_factory.mktemp("nodes")
    with Fleet(folder) as fleet:
        for node in fleet.nodes:
            # The death of the host would delete all its queues.
            node.common += [SECRET, "node.dead_timeout_silent_ms = 3600000", "mqtt.enabled = true",
                            f"mqtt.listeners.tcp.default = {node.port + MQTT_OFFSET}"]
        yield fleet.start(3)
    print(fleet.logs())
    shutil.rmtree(folder)


@contextlib.contextmanager
def frozen(node):
    freeze(node.process.pid)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


def channel_on(node, *queues, **arguments):
    parameters = pika.ConnectionParameters(node.host, node.port, heartbeat=0)
    channel = pika.BlockingConnection(parameters).channel()
    channel.confirm_delivery()
    for queue in queues:
        channel.queue_declare(queue, arguments=arguments)
    return channel


def mqtt_on(node, client_id, **options):
    peer = Peer((node.host, node.port + MQTT_OFFSET))
    assert peer.connect(client_id, **options).reason == 0
    return peer


def bodies(channel, queue, count):
    """Fewer than `count` if the queue stays empty or is deleted."""
    found = []
    for method, _, body in channel.consume(queue, auto_ack=True, inactivity_timeout=30):
        found += [body] if method else []
        if not method or len(found) == count:
            break
    channel.cancel()
    return found


def watch(channel, queue):
    """Returns a function that waits until the broker has cancelled a consumer of the queue."""
    tag = channel.basic_consume(queue, lambda *_: None)

    def is_cancelled():
        channel.connection.process_data_events()
        return tag not in channel.consumer_tags
    return lambda: wait_until(is_cancelled, what=f"the end of the consumer of {queue}")


def names(node):
    return {row["name"] for row in node.rows("list_queues", "name")}


def reported_as_ended(node):
    problems = Management(node.port + HTTP_OFFSET).get("warren/problems")
    return {row["queue"] for row in problems if row["kind"] == "transient_queue_ended"}


def test_a_frozen_node_gets_every_confirmed_message(nodes):
    holder, _, host = nodes
    consumer, publisher = channel_on(host, "jobs", "committed"), channel_on(holder)
    publisher.queue_declare("durable", durable=True)
    transaction = publisher.connection.channel()
    transaction.tx_select()
    subscriber = mqtt_on(host, "subscriber")
    subscriber.subscribe("held/#", qos=2)
    device = mqtt_on(holder, "device", will=Will("held/will", b"gone", qos=1))
    sent = [str(number).encode().ljust(1024) for number in range(600)] + [bytes(3 << 20)]
    with frozen(host):
        for body in sent:
            publisher.basic_publish("", "jobs", body, mandatory=True)
        for body in sent[:3]:
            transaction.basic_publish("", "durable", body)
            transaction.basic_publish("", "committed", body)
            transaction.tx_commit()
        assert [device.publish("held/1", b"one", qos=1),
                device.publish("held/2", b"two", qos=2)] == [0, 0]
        mqtt_on(holder, "device")
    assert bodies(consumer, "jobs", len(sent)) == sent
    assert bodies(consumer, "committed", 3) == sent[:3]
    received = [subscriber.receive().payload for _ in range(3)]
    received.remove(b"gone")  # another node may have held the will
    assert received == [b"one", b"two"]


def test_an_overflow_ends_only_the_flooded_queue_and_raises_no_alarm(nodes):
    holder, _, host = nodes
    consumer, publisher = channel_on(host, "flooded", "quiet"), channel_on(holder)
    on_host, on_holder = watch(consumer, "flooded"), watch(channel_on(holder), "flooded")
    with frozen(host):
        publisher.basic_publish("", "quiet", b"before")
        with pytest.raises(pika.exceptions.UnroutableError):
            for _ in range(1000):
                publisher.basic_publish("", "flooded", bytes(1 << 20), mandatory=True)
        publisher.basic_publish("", "quiet", b"after")
        on_holder()
    on_host()
    assert bodies(consumer, "quiet", 2) == [b"before", b"after"]
    holder.says("deleting transient queue 'flooded' in vhost '/', which would lack")
    assert "memory alarm" not in holder.log()
    assert {"flooded", "quiet"} & reported_as_ended(holder) == {"flooded"}


@pytest.mark.slow
def test_a_durable_queue_survives_what_has_ended_a_transient_one(nodes):
    holder, _, host = nodes
    publisher = channel_on(holder)
    channel_on(host, "replaced")

    def flood(count):
        with frozen(host):
            for _ in range(count):
                publisher.basic_publish("", "replaced", bytes(1 << 20), mandatory=True)

    with pytest.raises(pika.exceptions.UnroutableError):
        flood(1000)
    with following(Management(holder.port + HTTP_OFFSET), "transient_queue_ended", "'replaced'"):
        publisher.queue_declare("replaced", durable=True)
        flood(200)
    assert publisher.queue_delete("replaced").method.message_count == 200


def test_a_full_queue_refuses_the_messages_of_an_outage_and_survives(nodes):
    holder, _, host = nodes
    consumer = channel_on(host, "limited", **{"x-max-length": 1, "x-overflow": "reject-publish"})
    consumer.queue_declare("unlimited")
    consumer.basic_publish("", "limited", b"kept")
    client = amqp10_peer.Peer((holder.host, holder.port))
    with client.socket:
        client.open()
        client.begin()
        limited, unlimited = client.sender("/queues/limited"), client.sender("/queues/unlimited")
        with frozen(host):
            refused = limited.send(Message(body="refused"))
            assert unlimited.publish(Message(body="held")).kind == "accepted"
        assert client.outcome(refused).kind == "rejected"
    publisher = channel_on(holder)
    # The host answers a count only once it is reachable, and has applied the held messages.
    assert publisher.queue_declare("limited", passive=True).method.message_count == 1
    publisher.queue_declare("after-limited")  # follows any deletion that the holder has proposed
    assert bodies(consumer, "limited", 1) == [b"kept"]


def test_a_full_queue_survives_a_held_message_that_was_not_confirmed(nodes):
    holder, _, host = nodes
    consumer = channel_on(host, "full", **{"x-max-length": 1, "x-overflow": "reject-publish"})
    consumer.basic_publish("", "full", b"kept")
    publisher = channel_on(holder)
    unconfirmed = publisher.connection.channel()
    with frozen(host):
        unconfirmed.basic_publish("", "full", b"refused")
        unconfirmed.close()  # returns once the message is held
    # The host answers a count only once it is reachable, and has applied the held message.
    assert publisher.queue_declare("full", passive=True).method.message_count == 1
    publisher.queue_declare("after-full")  # follows any deletion that the holder has proposed
    assert bodies(consumer, "full", 1) == [b"kept"]


def test_a_move_to_an_unreachable_queue_keeps_the_originals(nodes):
    holder, _, host = nodes
    consumer, publisher = channel_on(host, "destination"), channel_on(holder)
    publisher.queue_declare("source", durable=True)
    publisher.basic_publish("", "source", b"original")
    api = Management(holder.port + 10000)
    move = ("POST", "warren/queues/%2F/source/move", {"destination": "destination"})
    with frozen(host):
        assert "No message is lost" in str(api.ask(*move).body)
    assert publisher.queue_declare("source", passive=True).method.message_count == 1
    wait_until(lambda: api.ask(*move).status == 200, what="the move")
    assert bodies(consumer, "destination", 1) == [b"original"]
    assert publisher.queue_declare("source", passive=True).method.message_count == 0


@pytest.mark.parametrize("protocol", ["amqp091", "amqp10"])
def test_a_shovel_keeps_a_message_until_its_queue_has_it(nodes, protocol):
    holder, source, target = nodes[0], f"from-{protocol}", f"to-{protocol}"
    api, channel = Management(holder.port + HTTP_OFFSET), channel_on(holder)
    uri = f"amqp://guest:guest@{holder.host}:{holder.port}"
    end = {"dest-queue": target} if protocol == "amqp091" else {"dest-address": f"/queues/{target}"}
    for queue in (source, target):
        channel.queue_declare(queue, durable=True)
    api.do("PUT", f"parameters/shovel/%2F/{protocol}", {"value": end | {
        "src-uri": uri, "src-queue": source, "dest-uri": uri, "dest-protocol": protocol,
        "dest-predeclared": True, "reconnect-delay": 0.2}})
    runner = wait_until(lambda: next((row["node"] for row in api.get("shovels")
                                      if (row["name"], row["state"]) == (protocol, "running")),
                                     None), what="the shovel")
    host = next(node for node in nodes[1:] if node.name != runner)
    channel.queue_delete(target)
    consumer = channel_on(host, target, f"beside-{protocol}")
    channel.basic_publish("", source, b"first")
    assert bodies(consumer, target, 1) == [b"first"]

    with frozen(host):
        channel.basic_publish("", source, b"second")
        wait_until(lambda: channel.queue_declare(source, passive=True).method.message_count == 0,
                   what="the delivery to the shovel")
        channel.basic_publish("", f"beside-{protocol}", b"")  # returns once messages are held
        host.kill()
    host.start().ready()
    channel.queue_declare(target, durable=True)
    # The first message is repeated if its acknowledgement was lost with the host.
    for method, _, body in channel.consume(target, auto_ack=True, inactivity_timeout=HANG_S):
        assert method, "the message is lost"
        if body == b"second":
            break
    api.do("DELETE", f"parameters/shovel/%2F/{protocol}")


def test_the_holders_end_ends_only_the_queues_that_it_held_messages_for(nodes):
    holder, other, host = nodes
    consumer, publisher = channel_on(host, "served", "owed"), channel_on(holder)
    ended = watch(consumer, "owed")
    publisher.basic_publish("", "served", b"arrived")
    with frozen(host):
        publisher.basic_publish("", "owed", b"held")
        holder.kill()
    holder.start().ready()
    ended()
    assert bodies(consumer, "served", 1) == [b"arrived"]
    other.says(f"'owed' in vhost '/', which would lack confirmed messages: node {holder.name}")
    assert {"owed", "served"} & reported_as_ended(other) == {"owed"}
