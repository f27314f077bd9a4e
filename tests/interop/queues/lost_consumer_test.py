"""What a consumer held whose node is lost, while the queue's leader stays."""

import time
import uuid

import pika
import pytest
import timing
from warren_cluster import wait_until


def leader_and_other(cluster):
    """A node that leads what is declared there, and one that does not."""
    groups = cluster.wait_for_leaders(1)
    leader = cluster.number_of(next(row["leader"] for group, row in groups.items() if group > 0))
    return leader, leader % 3 + 1


@pytest.mark.timing
def test_it_comes_back_counted_after_the_time_that_its_queue_gives(cluster, connect):
    home, victim = leader_and_other(cluster)
    channel = connect(home).channel()
    channel.confirm_delivery()
    plain, patient = (f"lost-{uuid.uuid4().hex[:8]}" for _ in range(2))
    for queue, own in ((plain, {}), (patient, {"x-consumer-disconnected-timeout": 2800})):
        channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum", **own})
        channel.basic_publish("", queue, "x", pika.BasicProperties(delivery_mode=2))
    lost = cluster.connect(victim).channel()
    assert all(lost.basic_get(queue)[0] for queue in (plain, patient))
    began = time.monotonic()
    cluster.kill(victim)
    killing = time.monotonic() - began
    after = {}

    def take(queue):
        method, properties, _ = channel.basic_get(queue)
        if method is None:
            return False
        after[queue] = time.monotonic() - began
        assert method.redelivered
        assert properties.headers == {"x-acquired-count": 1}, "handed out once, and nobody failed"
        return True
    try:
        wait_until(lambda: take(plain), what="the message without a timeout")
        wait_until(lambda: take(patient), what="the queue's own timeout")
        assert after[patient] > 1.5
        assert timing.at_most(after[plain] - killing, 1.5)
        assert timing.at_most(after[patient] - killing, 6)
    finally:
        cluster.resume(victim)
        cluster.wait_for_leaders(victim)


def test_it_comes_back_from_a_node_that_only_hangs(cluster, connect):
    """Its connections stay open: nothing but its silence tells."""
    home, victim = leader_and_other(cluster)
    channel = connect(home).channel()
    channel.confirm_delivery()
    plain, single = (f"hung-{uuid.uuid4().hex[:8]}" for _ in range(2))
    channel.queue_declare(plain, durable=True)
    channel.queue_declare(single, durable=True, arguments={"x-single-active-consumer": True})
    channel.basic_publish("", plain, "x")
    hung = cluster.connect(victim).channel()
    assert hung.basic_get(plain)[0]
    hung.basic_consume(single, lambda *_: None)
    got = []
    channel.basic_consume(single, lambda *delivered: got.append(delivered), auto_ack=True)
    cluster.hang(victim)
    try:
        channel.basic_publish("", single, "y")
        wait_until(lambda: channel.basic_get(plain)[0], 20, what="what it held")
        wait_until(lambda: channel.connection.process_data_events(0.1) or got, 20,
                   what="the next active consumer")
    finally:
        cluster.unhang(victim)
        cluster.wait_for_leaders(victim)
    # As it closes, pika rejects "y" if that has arrived, although the queue has taken it back.
    try:
        hung.connection.close()
    except pika.exceptions.ConnectionClosedByBroker as error:
        if "requeued messages while this node was cut off" not in error.reply_text:
            raise
