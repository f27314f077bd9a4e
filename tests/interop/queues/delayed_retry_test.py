"""Delayed retry through real clients: what is rejected or lost comes back later and later."""

import time
import uuid

import pika
import pytest
import timing
from warren_cluster import wait_until

DURABLE = {"durable": True}
KINDS = [pytest.param(DURABLE, id="replicated"), pytest.param({"exclusive": True}, id="exclusive")]
every_kind = pytest.mark.parametrize("kind", KINDS)


def make_queue(channel, kind=DURABLE, **arguments):
    queue = f"retry-{uuid.uuid4().hex[:8]}"
    channel.queue_declare(queue, arguments={
        f"x-{name.replace('_', '-')}": value for name, value in arguments.items()}, **kind)
    return queue


def take(channel, queue, since=None):
    """The next message, and how long after `since` it came."""
    began = since or time.monotonic()
    got = []

    def asked():
        got[:] = channel.basic_get(queue)
        return got[0] is not None

    wait_until(asked, interval=0.01, what="a message")
    return got[0], got[1], time.monotonic() - began


@pytest.mark.timing
@every_kind
def test_what_is_rejected_waits_longer_each_time(connect, kind):
    channel = connect(1).channel()
    queue = make_queue(channel, kind, delayed_retry_type="failed", delayed_retry_min=300,
                       delayed_retry_max=500)
    channel.basic_publish("", queue, "a", pika.BasicProperties(delivery_mode=2))
    rejected = None
    for count, least in enumerate((0, 0.3, 0.5, 0.5)):
        method, _, waited = take(channel, queue, rejected)
        assert least * 0.9 <= waited and timing.at_most(waited, least + 1)
        assert method.redelivered == (count > 0)
        rejected = time.monotonic()
        channel.basic_reject(method.delivery_tag, requeue=True)


@pytest.mark.timing
def test_a_factor_makes_it_grow_faster(connect):
    channel = connect(1).channel()
    queue = make_queue(channel, delayed_retry_type="all", delayed_retry_min=100,
                       delayed_retry_multiplier=4)
    channel.basic_publish("", queue, "a", pika.BasicProperties(delivery_mode=2))
    rejected = None
    for least in (0, 0.1, 0.4, 1.6):
        method, _, waited = take(channel, queue, rejected)
        assert least * 0.9 <= waited and timing.at_most(waited, least + 1)
        rejected = time.monotonic()
        channel.basic_reject(method.delivery_tag, requeue=True)


@pytest.mark.timing
def test_others_are_served_meanwhile(connect):
    channel = connect(1).channel()
    queue = make_queue(channel, delayed_retry_type="all", delayed_retry_min=600)
    for body in "ab":
        channel.basic_publish("", queue, body, pika.BasicProperties(delivery_mode=2))
    method, _, _ = take(channel, queue)
    nacked = time.monotonic()
    channel.basic_nack(method.delivery_tag, requeue=True)
    assert (channel.basic_get(queue, auto_ack=True)[2] == b"b"
            or timing.may_have_passed(0.6, nacked))
    _, _, waited = take(channel, queue, nacked)
    assert waited >= 0.6 * 0.9


@every_kind
def test_what_fails_too_often_is_a_dead_letter_without_a_wait(connect, kind):
    channel = connect(1).channel()
    dead = make_queue(channel, kind)
    queue = make_queue(channel, kind, delayed_retry_type="failed", delayed_retry_min=400,
                       delivery_limit=1, dead_letter_exchange="", dead_letter_routing_key=dead)
    channel.basic_publish("", queue, "a", pika.BasicProperties(delivery_mode=2))
    rejected = None
    for least in (0, 0.4):
        method, _, waited = take(channel, queue, rejected)
        assert least * 0.9 <= waited
        assert channel.basic_get(dead)[0] is None
        rejected = time.monotonic()
        channel.basic_reject(method.delivery_tag, requeue=True)
    _, properties, _ = take(channel, dead)
    assert properties.headers["x-first-death-reason"] == "delivery_limit"


@pytest.mark.timing
def test_the_wait_outlives_the_leader_and_the_consumer(cluster, connect):
    lost = cluster.connect(2).channel()  # dies with its node
    queue = make_queue(lost, delayed_retry_type="failed", delayed_retry_min=6000)
    lost.confirm_delivery()
    lost.basic_publish("", queue, "a", pika.BasicProperties(delivery_mode=2))
    method, _, _ = take(lost, queue)
    rejected = time.monotonic()
    lost.basic_reject(method.delivery_tag, requeue=True)
    assert lost.queue_declare(queue, passive=True).method.message_count == 0
    cluster.kill(2)
    try:
        other = connect(1).channel()
        method, _, waited = take(other, queue, rejected)
        assert waited > 5 and timing.at_most(waited, 9)
        assert method.redelivered
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)


@pytest.mark.parametrize("durable", [True, False])
@pytest.mark.parametrize("auto_delete, expiry", [(True, {}), (False, {"expires": 500})],
                         ids=["auto-delete", "x-expires"])
def test_an_unused_queue_stays_while_a_retry_waits(cluster, connect, durable, auto_delete, expiry):
    def names():
        return {row["name"] for row in cluster.http(1, "/api/queues/%2F?columns=name")}

    worker = connect(2).channel()
    waiting, control = (
        make_queue(worker, {"durable": durable, "auto_delete": auto_delete},
                   delayed_retry_type="all", delayed_retry_min=3_600_000, **expiry)
        for _ in range(2))
    worker.basic_consume(control, lambda *_: None)
    worker.basic_publish("", waiting, b"job")
    worker.basic_reject(next(worker.consume(waiting))[0].delivery_tag)
    worker.connection.close()
    wait_until(lambda: control not in names(), what="the deletion of a queue without messages")
    assert connect(1).channel().queue_purge(waiting).method.message_count == 1
    wait_until(lambda: waiting not in names(), what="the deletion after the purge")
