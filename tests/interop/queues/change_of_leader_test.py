"""What a queue's next leader must know though no message tells it, through real clients."""

import time
import uuid

import pika
import pytest
import timing
from warren_cluster import wait_until


def names(count):
    return [f"heir-{uuid.uuid4().hex[:8]}" for _ in range(count)]


def consume(channel, queue, **options):
    received = []
    channel.basic_consume(queue, lambda _, method, __, body: received.append(body),
                          auto_ack=True, **options)
    return received


def test_consumers_that_hold_nothing_keep_their_places(cluster, connect):
    single, exclusive = names(5), names(1)[0]
    declarer = cluster.connect(2).channel()  # dies with its node
    for queue in single:
        declarer.queue_declare(queue, durable=True, arguments={"x-single-active-consumer": True})
    declarer.queue_declare(exclusive, durable=True)
    first, second = connect(3).channel(), connect(1).channel()
    active = [consume(first, queue) for queue in single]
    consume(first, exclusive, exclusive=True)
    waiting = [consume(second, queue) for queue in single]
    cluster.kill(2)  # where they were declared, their leader is
    try:
        sender = connect(1).channel()
        with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
            connect(1).channel().basic_consume(exclusive, lambda *_: None)
        assert closed.value.reply_code == 403
        sender.confirm_delivery()
        for queue in single:
            sender.basic_publish("", queue, "x")

        def all_served():
            for channel in (first, second):
                channel.connection.process_data_events(0.05)
            return sum(map(len, active + waiting)) == len(single)
        wait_until(all_served, what="a message of each queue")
        assert active == [[b"x"]] * len(single)
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)


def test_the_first_consumer_by_priority_is_first_for_the_next_leader(cluster, connect):
    queue = names(1)[0]
    cluster.connect(2).channel().queue_declare(queue, durable=True)  # where its leader is
    channel = connect(1).channel()
    low = consume(channel, queue, arguments={"x-priority": -5})
    high = consume(channel, queue, arguments={"x-priority": 5})
    plain = consume(channel, queue)
    cluster.kill(2)
    try:
        sender = connect(3).channel()
        sender.confirm_delivery()
        for _ in range(20):
            sender.basic_publish("", queue, "x")

        def served():
            channel.connection.process_data_events(0.05)
            return len(low + high + plain) == 20
        wait_until(served, what="all messages")
        assert (len(high), len(plain), len(low)) == (20, 0, 0)
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)


@pytest.mark.timing
def test_a_consumer_is_late_by_its_own_clock_whoever_leads(cluster, connect):
    queue = names(1)[0]
    owner = cluster.connect(2).channel()
    owner.queue_declare(queue, durable=True, arguments={"x-consumer-timeout": 6000})
    owner.basic_publish("", queue, "slow")
    owner.basic_publish("", queue, "done")
    channel = connect(1).channel()
    tags, cancelled = {}, []
    channel.add_on_cancel_callback(lambda frame: cancelled.append(frame.method.consumer_tag))
    began = time.monotonic()
    tag = channel.basic_consume(
        queue, lambda _, method, __, body: tags.setdefault(body, method.delivery_tag))

    def both():
        channel.connection.process_data_events(0.05)
        return len(tags) == 2
    wait_until(both, what="both messages")
    channel.basic_ack(tags[b"done"])
    cluster.kill(2)
    try:
        def late():
            channel.connection.process_data_events(0.05)
            return cancelled
        wait_until(late, what="the cancel")
        assert cancelled == [tag]
        took = time.monotonic() - began
        assert took > 4 and timing.at_most(took, 15)
        method, _, body = wait_until(lambda: take(channel, queue), what="the late message")
        assert (body, method.redelivered) == (b"slow", True)
        assert channel.basic_get(queue)[0] is None, "what was acknowledged is gone"
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)


def take(channel, queue):
    found = channel.basic_get(queue)
    return found if found[0] is not None else None


def get(channel, queue):
    method, properties, _ = channel.basic_get(queue)
    headers = properties.headers or {}
    return method.delivery_tag, headers.get("x-acquired-count"), headers.get("x-delivery-count")


@pytest.mark.timing
def test_time_without_use_and_returns_are_counted_on(cluster, connect):
    unused, quorum = names(2)
    channel = cluster.connect(2).channel()
    channel.confirm_delivery()
    began = time.monotonic()
    channel.queue_declare(unused, durable=True, arguments={"x-expires": 15_000})
    channel.queue_declare(quorum, durable=True, arguments={"x-queue-type": "quorum"})
    channel.basic_publish("", quorum, "x", pika.BasicProperties(delivery_mode=2))
    tag, *counts = get(channel, quorum)
    assert counts == [None, None]
    channel.basic_nack(tag, requeue=True)
    tag, *counts = get(channel, quorum)
    assert counts == [1, None]
    channel.basic_reject(tag, requeue=True)
    tag, *counts = get(channel, quorum)
    assert counts == [2, 1]
    channel.basic_nack(tag, requeue=True)
    wait_until(lambda: time.monotonic() - began > 10, what="two thirds of the time to pass")
    cluster.kill(2)
    try:
        _, *counts = get(connect(1).channel(), quorum)
        assert counts == [3, 1]
        wait_until(lambda: unused not in cluster.queues(1), what="the unused queue to go")
        took = time.monotonic() - began
        assert took > 14 and timing.at_most(took, 24)
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)
