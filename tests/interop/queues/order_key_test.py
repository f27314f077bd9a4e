"""x-order-key through real clients: one message of a key at a time, in order, whatever happens."""

import collections
import contextlib
import random
import uuid

import pika
import pytest
from amqp10_peer import Peer
from proton import Message
from warren_cluster import wait_until

BY_HEADER = {"x-order-key": "header:customer"}


def declare(channel, arguments=None):
    queue = f"ordered-{uuid.uuid4().hex[:8]}"
    channel.queue_declare(queue, durable=True, arguments=BY_HEADER | (arguments or {}))
    return queue


def publish(channel, queue, *labels, **headers):
    """The key of the label "a1" is "a"."""
    for label in labels:
        properties = pika.BasicProperties(headers={"customer": label[0], **headers})
        channel.basic_publish("", queue, label, properties)


def hold_all(channel, queue):
    """The delivery tags of the messages that can be got now, by label."""
    held = {}
    while (got := channel.basic_get(queue))[0]:
        held[got[2].decode()] = got[0].delivery_tag
    return held


def count(channel, queue):
    return channel.queue_declare(queue, passive=True).method.message_count


class Workers:
    """Consumers on several connections. Each delivery is checked against all before it."""

    def __init__(self, queue, connections):
        self.connections = connections
        self.held = {}  # by key: the channel and the delivery tag
        self.done = collections.Counter()
        self.served = set()
        self.queue = queue
        self.channels = [self.join(connection) for connection in connections]

    def join(self, connection):
        channel = connection.channel()
        channel.basic_qos(prefetch_count=5)
        channel.basic_consume(self.queue, self.on_message)
        return channel

    def on_message(self, channel, method, _, body):
        key, number = body.decode()[0], int(body[1:])
        assert key not in self.held, f"{body} was delivered while its key was held"
        assert number == self.done[key], f"{body} came after {self.done[key]} of its key"
        self.held[key] = channel, method.delivery_tag
        self.served.add(id(channel.connection))

    def receive(self):
        for connection in self.connections:
            connection.process_data_events(0.002)

    def leave(self, channel):
        self.held = {key: one for key, one in self.held.items() if one[0] is not channel}
        channel.close()

    def work(self, total, rng):
        def step():
            self.receive()
            for key in [key for key in self.held if rng.random() < 0.7]:
                channel, tag = self.held.pop(key)
                if rng.random() < 0.15:
                    channel.basic_nack(tag)
                else:
                    channel.basic_ack(tag)
                    self.done[key] += 1
            return self.done.total() >= total
        wait_until(step, interval=0, what=f"{total} acknowledged messages")


@pytest.mark.parametrize("kind", ["classic", "quorum"])
def test_order_holds_through_requeues_retries_joins_and_a_failover(cluster, connect, kill, kind):
    declarer = connect(2).channel()
    declarer.confirm_delivery()
    retries = {"x-delayed-retry-type": "all", "x-delayed-retry-min": 20} if kind == "quorum" else {}
    queue = declare(declarer, {"x-queue-type": kind, **retries})
    publish(declarer, queue, *(f"{key}{number}" for number in range(15) for key in "abcdefgh"))
    leader = cluster.leader_of(queue)
    workers = Workers(queue, [connect(node) for node in (1, 2, 3) if node != leader])
    rng = random.Random(1)
    workers.work(30, rng)
    workers.leave(workers.channels[0])
    workers.join(workers.connections[0])
    workers.work(60, rng)
    if kind == "quorum":
        kill(leader)
    workers.work(120, rng)
    assert set(workers.done.values()) == {15}
    assert len(workers.served) == 2


def test_order_holds_while_the_queue_moves_to_another_group(api, connect, channel):
    queue = declare(channel)
    publish(channel, queue, *(f"{key}{number}" for number in range(10) for key in "abcd"))
    publish(channel, queue, "a10", "b10", **{"x-delay": 1000})
    workers = Workers(queue, [connect(2), connect(3)])
    rng = random.Random(1)
    workers.work(10, rng)
    wait_until(lambda: workers.receive() or len(workers.held) == 4, what="a message of each key")
    path = f"queues/%2F/{queue}/move"
    target = api.get(path)["group"] % 2 + 1
    api.do("PUT", path, {"group": target})
    wait_until(lambda: api.get(path)["group"] == target, what="the move")
    workers.work(42, rng)


def test_a_frozen_consumers_key_goes_on_with_the_message_that_it_held(cluster, connect, channel):
    queue = declare(channel)
    publish(channel, queue, "a0", "a1", "b0")
    leader = cluster.leader_of(queue)
    frozen = leader % 3 + 1
    assert connect(frozen).channel().basic_get(queue)[2] == b"a0"
    survivor = connect(leader).channel()
    assert list(hold_all(survivor, queue)) == ["b0"]
    cluster.hang(frozen)
    try:
        held = wait_until(lambda: hold_all(survivor, queue), what="the frozen consumer's message")
        assert list(held) == ["a0"]
        survivor.basic_ack(held["a0"])
        assert list(hold_all(survivor, queue)) == ["a1"]
    finally:
        cluster.unhang(frozen)
        cluster.wait_for_leaders(frozen)


@pytest.mark.parametrize("durable", [True, False])
def test_a_get_after_an_ack_finds_the_next_message_of_the_key(connect, durable):
    channel = connect(1).channel()
    queue = channel.queue_declare("", durable=durable, arguments=BY_HEADER).method.queue
    labels = [f"a{number}" for number in range(20)]
    publish(channel, queue, *labels)
    for number, label in enumerate(labels):
        method, _, body = channel.basic_get(queue, auto_ack=number % 2 == 0)
        assert body == label.encode()
        if number % 2 == 1:
            channel.basic_ack(method.delivery_tag)


def test_a_key_stays_with_one_consumer_that_has_automatic_acks(connect, channel):
    queue = declare(channel)
    connection = connect(2)
    received = collections.defaultdict(list)

    def join():
        connection.channel().basic_consume(
            queue, lambda own, _, __, body: received[body[:1]].append((own.channel_number, body)),
            auto_ack=True)

    def has(total):
        connection.process_data_events(0.01)
        return sum(map(len, received.values())) == total

    keys = "abcdefghijklmnopqrstuvwxyz"
    join()
    for number in range(3):
        join()
        publish(channel, queue, *(f"{key}{number}" for key in keys))
        published = len(keys) * (number + 1)
        wait_until(lambda total=published: has(total), what="a message of each key")
    assert len({one[0][0] for one in received.values()}) == 2
    for key, deliveries in received.items():
        assert deliveries == [(deliveries[0][0], b"%s%d" % (key, number)) for number in range(3)]


def test_dead_letters_shovels_delays_and_transactions_bring_their_keys(api, connect, channel):
    queue = declare(channel)
    publish(channel, queue, "a0")
    dying, shovelled = f"{queue}-dying", f"{queue}-shovelled"
    channel.queue_declare(dying, durable=True, arguments={
        "x-message-ttl": 0, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue})
    channel.queue_declare(shovelled, durable=True)
    publish(channel, dying, "a1", "b0", "b1")
    wait_until(lambda: count(channel, queue) == 4, what="the dead letters")
    publish(channel, shovelled, "a2", "c0", "c1")
    api.do("PUT", f"parameters/shovel/%2F/{queue}", {"value": {
        "src-uri": "amqp://", "src-queue": shovelled, "dest-uri": "amqp://", "dest-queue": queue}})
    wait_until(lambda: count(channel, queue) == 7, what="the shovelled messages")
    api.do("DELETE", f"parameters/shovel/%2F/{queue}")
    publish(channel, queue, "a3", "d0", "d1", **{"x-delay": 10})
    wait_until(lambda: count(channel, queue) == 10, what="the delayed messages")
    transactional = connect(2).channel()
    transactional.tx_select()
    publish(transactional, queue, "a4", "e0", "e1")
    transactional.tx_commit()
    assert list(hold_all(channel, queue)) == ["a0", "b0", "c0", "d0", "e0"]


def test_amqp10_groups_are_ordered_and_a_drain_follows_the_acks(cluster, channel):
    queue = declare(channel, {"x-order-key": "group-id"})
    peer = Peer(cluster.address(2))
    with contextlib.closing(peer.socket):
        peer.open()
        peer.begin()
        sender = peer.sender(f"/queues/{queue}")
        for label, group in [("a0", "a"), ("a1", "a"), ("b0", "b" * 300), ("b1", "b" * 300),
                             ("x", None), ("y", None)]:
            sender.publish(Message(body=label, group_id=group))
        channel.basic_publish("", queue, "a2", pika.BasicProperties(headers={"JMSXGroupID": "a"}))
        link = peer.receiver(f"/queues/{queue}")
        first = link.drain(10)
        assert [one.message.body for one in first] == ["a0", "b0", "x", "y"]
        peer.settle(first[0])
        assert [one.message.body for one in link.drain(10)] == ["a1"]


@pytest.mark.parametrize(("arguments", "reason"), [
    ({"x-order-key": "customer"}, "expected 'header:NAME'"),
    ({"x-order-key": 7}, "expected 'header:NAME'"),
    ({"x-max-priority": 5}, "remove x-max-priority"),
    ({"x-queue-type": "stream"}, "use a queue")])
def test_a_declare_that_cannot_keep_order_is_refused(channel, arguments, reason):
    with pytest.raises(pika.exceptions.ChannelClosedByBroker, match=f"406.*{reason}"):
        declare(channel, arguments)


def test_a_consumer_with_a_filter_is_refused(channel):
    with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="406.*it has x-order-key"):
        channel.basic_consume(declare(channel), print, arguments={"x-filter": "customer = 'a'"})
