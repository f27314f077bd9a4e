"""A consumer whose node is cut off for longer than the grace period keeps its connection, and the
messages that no other client has taken meanwhile. It can receive the others again (guarantee 3).

    build/venv/bin/python tests/cluster/partition_redelivery.py

Exits with 77 where the machine allows no network namespaces.
"""

import sys

import import_paths
import network
import pika
from network_cluster import NetworkCluster
from warren_cluster import wait_until

QUEUE = "orders"


def check(cluster: NetworkCluster) -> None:
    with cluster.connect(1) as connection:
        channel = connection.channel()
        channel.queue_declare(QUEUE, durable=True)
        channel.confirm_delivery()
        for body in (b"taken", b"kept"):
            channel.basic_publish("", QUEUE, body)
    leader = wait_until(lambda: cluster.leader_of(QUEUE))
    follower = leader % 3 + 1

    with cluster.connect(follower) as consumer, cluster.connect(leader) as observer:
        channel, observing = consumer.channel(), observer.channel()

        def ready() -> int:
            return observing.queue_declare(QUEUE, passive=True).method.message_count

        deliveries = channel.consume(QUEUE, inactivity_timeout=30)
        assert [next(deliveries)[2] for _ in range(2)] == [b"taken", b"kept"]
        cluster.network.cut_off(follower)
        wait_until(lambda: ready() == 2, what="the messages to return to their queue")
        taken, _, body = observing.basic_get(QUEUE)
        assert body == b"taken" and taken.redelivered
        cluster.network.heal()
        wait_until(lambda: ready() == 0, what="the consumer to claim its other message")
        observing.basic_reject(taken.delivery_tag, requeue=True)
        again, _, body = next(deliveries)
        assert (body, again.delivery_tag, again.redelivered) == (b"taken", 3, True)

        # The client cannot know that the first tag is outdated, so it must be accepted too.
        for tag in (1, 2, 3):
            channel.basic_ack(tag)
        channel.basic_qos(prefetch_count=1)  # raises if an ack has closed the channel
        channel.close()
        assert ready() == 0


def check_ack_in_transit(cluster: NetworkCluster) -> None:
    """An ack that reaches the leader after the grace period still settles its message."""
    leader = cluster.leader_of(QUEUE)
    follower = leader % 3 + 1
    with cluster.connect(follower) as consumer, cluster.connect(leader) as observer:
        channel, observing = consumer.channel(), observer.channel()
        observing.basic_publish("", QUEUE, b"acknowledged")
        deliveries = channel.consume(QUEUE, inactivity_timeout=30)
        tag = next(deliveries)[0].delivery_tag
        cluster.network.cut_off(follower)
        channel.basic_ack(tag)
        wait_until(lambda: observing.queue_declare(QUEUE, passive=True).method.message_count == 1,
                   what="the message to return to its queue")
        cluster.network.heal()
        observing.basic_publish("", QUEUE, b"next")
        assert next(deliveries)[2] == b"next"


def check_late_commit(cluster: NetworkCluster) -> None:
    """The late ack of a message that another consumer has been sent fails its transaction, and the
    message stays with that consumer."""
    leader = cluster.leader_of(QUEUE)
    follower = leader % 3 + 1
    with cluster.connect(follower) as isolated, cluster.connect(leader) as other:
        channel, successor = isolated.channel(), other.channel()
        successor.queue_purge(QUEUE)
        successor.basic_publish("", QUEUE, b"redelivered")
        channel.tx_select()
        first, _, body = next(channel.consume(QUEUE, inactivity_timeout=30))
        cluster.network.cut_off(follower)
        again, _, same = next(successor.consume(QUEUE, inactivity_timeout=30))
        assert same == body and again.redelivered
        cluster.network.heal()
        channel.basic_ack(first.delivery_tag)
        try:
            channel.tx_commit()
        except pika.exceptions.ChannelClosedByBroker as closed:
            assert closed.reply_code == 406
        else:
            raise AssertionError("the late ack got tx.commit-ok")
        successor.close()
        assert other.channel().basic_get(QUEUE, auto_ack=True)[2] == body


def main() -> int:
    if why := network.missing():
        print(f"skipped: {why}")
        return 77
    network.enter()
    with NetworkCluster() as cluster:
        check(cluster)
        check_ack_in_transit(cluster)
        check_late_commit(cluster)
    return 0


if __name__ == "__main__":
    sys.exit(main())
