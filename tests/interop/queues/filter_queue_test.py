"""Filters in SQL (x-filter) of queues' consumers, through a real client."""

import time
import uuid

import pika
import pytest
import timing
from queue_helpers import ready
from warren_cluster import wait_until

COLOURS = ("red", "green", "blue")
DURABLE = {"durable": True}
KINDS = [pytest.param(DURABLE, id="replicated"), pytest.param({"exclusive": True}, id="exclusive")]


def make_queue(channel, kind=DURABLE, **arguments):
    name = f"chosen-{uuid.uuid4().hex[:8]}"
    channel.confirm_delivery()
    channel.queue_declare(name, arguments=arguments, **kind)
    return name


def publish(channel, queue, numbers):
    """Three colours in turn."""
    for i in numbers:
        channel.basic_publish("", queue, str(i), pika.BasicProperties(
            headers={"colour": COLOURS[i % 3]}, delivery_mode=2))


class Worker:
    """Keeps what it is given, and acknowledges it unless it is told not to."""

    def __init__(self, channel, queue, text=None, keeps=False, **arguments):
        self.channel, self.keeps = channel, keeps
        self.seen, self.held, self.redelivered = [], {}, []
        if text is not None:
            arguments["x-filter"] = text
        self.tag = channel.basic_consume(queue, self.on_message, arguments=arguments)

    def on_message(self, channel, method, _, body):
        self.seen.append(int(body))
        if method.redelivered:
            self.redelivered.append(int(body))
        if self.keeps:
            self.held[int(body)] = method.delivery_tag
        else:
            channel.basic_ack(method.delivery_tag)

    def read(self, expected):
        def come():
            self.channel.connection.process_data_events(0.05)
            return len(self.seen) >= len(expected)
        wait_until(come, interval=0, what=f"{expected}")
        self.channel.connection.process_data_events(0.2)
        assert self.seen == expected
        self.seen = []


@pytest.mark.parametrize("kind", KINDS)
def test_each_has_what_it_wants_and_the_rest_stays_in_order(connect, kind):
    connection = connect(1)
    channel = connection.channel()
    queue = make_queue(channel, kind)
    publish(channel, queue, range(12))
    red = Worker(connection.channel(), queue, "colour = 'red'")
    blue = Worker(connection.channel(), queue, "colour = 'blue'")
    red.read([0, 3, 6, 9])
    blue.read([2, 5, 8, 11])
    wait_until(lambda: ready(channel, queue) == 4, what="the green ones to be left")
    publish(channel, queue, range(12, 15))
    red.read([12])
    blue.read([14])
    everything = Worker(connection.channel(), queue)
    everything.read([1, 4, 7, 10, 13])
    assert not everything.redelivered


def test_what_one_gives_back_is_for_everybody_in_its_place(connect):
    channel = connect(1).channel()
    queue = make_queue(channel)
    publish(channel, queue, range(6))
    red = Worker(connect(2).channel(), queue, "colour = 'red'", keeps=True)
    red.read([0, 3])
    red.channel.basic_nack(red.held[3], requeue=True)
    red.read([3])
    assert red.redelivered == [3]
    red.channel.basic_cancel(red.tag)
    red.channel.basic_nack(red.held[3], requeue=True)
    wait_until(lambda: ready(channel, queue) == 5, what="it to be back")
    everything = Worker(connect(3).channel(), queue)
    everything.read([1, 2, 3, 4, 5])
    assert everything.redelivered == [3]


def test_a_higher_priority_has_its_choice(connect):
    connection = connect(2)
    channel = connection.channel()
    queue = make_queue(channel)
    everything = Worker(connection.channel(), queue)
    red = Worker(connection.channel(), queue, "colour = 'red'", **{"x-priority": 10})
    publish(channel, queue, range(30))
    red.read(list(range(0, 30, 3)))
    everything.read([i for i in range(30) if i % 3 != 0])


@pytest.mark.timing
def test_what_nobody_wants_expires_and_counts(connect):
    connection = connect(3)
    channel = connection.channel()
    queue = make_queue(channel, **{"x-max-length": 4, "x-message-ttl": 5000})
    red = Worker(connection.channel(), queue, "colour = 'red'")
    began = time.monotonic()
    publish(channel, queue, range(12))
    red.read([0, 3, 6, 9])
    wait_until(lambda: ready(channel, queue) == 4 or timing.may_have_passed(5, began),
               what="the oldest to go")
    wait_until(lambda: ready(channel, queue) == 0, what="the rest to expire")


def test_filters_outlive_the_leader(cluster, connect):
    declarer = cluster.connect(2).channel()  # dies with its node, where the leader is
    queue = make_queue(declarer)
    publish(declarer, queue, range(12))
    red = Worker(connect(1).channel(), queue, "colour = 'red'", keeps=True)
    blue = Worker(connect(3).channel(), queue, "colour = 'blue'")
    red.read([0, 3, 6, 9])
    blue.read([2, 5, 8, 11])
    cluster.kill(2)
    try:
        channel = connect(3).channel()
        channel.confirm_delivery()
        publish(channel, queue, range(12, 18))
        red.read([12, 15])
        blue.read([14, 17])
        for delivery in red.held.values():
            red.channel.basic_ack(delivery)
        wait_until(lambda: ready(channel, queue) == 6, what="the green ones to be left")
        everything = Worker(connect(1).channel(), queue)
        everything.read([1, 4, 7, 10, 13, 16])
        red.channel.close()
        assert ready(channel, queue) == 0, "what was held was acknowledged"
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)
