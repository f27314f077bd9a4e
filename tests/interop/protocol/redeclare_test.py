"""A declaration never returns a queue whose deletion has begun: the next message would be confirmed
and then deleted."""

import socket
import time
import uuid

import pika
import pytest
from warren_cluster import wait_until

ATTEMPTS = 10


@pytest.fixture(params=[1, 2, 3])
def channel(cluster, request):
    with cluster.connect(request.param) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def publish(channel, queue):
    channel.basic_publish("", queue, b"x", pika.BasicProperties(delivery_mode=2), mandatory=True)


def depth(channel, queue):
    return channel.queue_declare(queue, passive=True).method.message_count


def cut_off_a_consumer(cluster, queue):
    consumer = cluster.connect(1)
    consumer.channel().basic_consume(queue, lambda *_: None)
    consumer._impl._transport._sock.shutdown(socket.SHUT_RDWR)


@pytest.mark.parametrize("durable", [True, False])
def test_an_auto_delete_queue_is_created_again_after_its_last_consumer(cluster, channel, durable):
    def consumers(queue):
        return channel.queue_declare(queue, durable=durable, auto_delete=True).method.consumer_count

    queues = [f"abandoned-{uuid.uuid4().hex[:8]}" for _ in range(ATTEMPTS)]
    for queue in queues:
        assert consumers(queue) == 0
        cut_off_a_consumer(cluster, queue)
        wait_until(lambda queue=queue: consumers(queue) == 0, 30, 0)
        publish(channel, queue)
    assert [depth(channel, queue) for queue in queues] == [1] * ATTEMPTS


@pytest.mark.parametrize("passive, refusal", [(True, "404.*no queue"), (False, "403.*reserved")])
def test_a_server_named_queue_has_its_consumer_or_is_gone(cluster, channel, passive, refusal):
    for _ in range(ATTEMPTS):
        queue = channel.queue_declare("", durable=True, auto_delete=True).method.queue
        asking = channel.connection.channel()
        cut_off_a_consumer(cluster, queue)
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match=refusal):
            wait_until(lambda asking=asking, queue=queue: not asking.queue_declare(
                queue, passive, durable=True, auto_delete=True).method.consumer_count, 30, 0)


def test_a_queue_that_is_declared_as_it_expires_lasts_for_another_period(channel):
    """Nothing shows a client that the deletion has begun, so the sleeps aim at that moment. A
    starved run can miss it; the unit tests of QueueExpiry cannot."""
    expires = 0.05
    arguments = {"x-expires": int(expires * 1000)}
    for attempt in range(2 * ATTEMPTS):
        queue = f"expiring-{uuid.uuid4().hex[:8]}"
        channel.queue_declare(queue, durable=True, arguments=arguments)
        time.sleep(expires + (attempt - 5) / 4000)
        asking = channel.connection.channel()
        began = time.monotonic()
        channel.queue_declare(queue, durable=True, arguments=arguments)
        time.sleep(expires / 5)
        try:
            depth(asking, queue)
        except pika.exceptions.ChannelClosedByBroker:
            assert time.monotonic() - began >= expires * 0.9


def test_a_thousand_declarations_during_a_deletion_get_the_same_new_queue(cluster):
    queue = f"shared-{uuid.uuid4().hex[:8]}"
    consumers = {}  # the count in each channel's last answer

    def declare(channel):
        channel.queue_declare(queue, durable=True, auto_delete=True,
                              callback=lambda answer: on_declared(channel, answer.method))

    def on_declared(channel, answer):
        consumers[channel.channel_number] = answer.consumer_count
        if answer.consumer_count:
            declare(channel)
        else:
            channel.basic_publish("", queue, b"x")

    def run_until(condition):
        wait_until(lambda: connection.process_data_events(0.01) or condition(), interval=0)

    with cluster.connect(2) as connection:
        channel = connection.channel()
        channel.queue_declare(queue, durable=True, auto_delete=True)
        consumer = cluster.connect(1)
        consumer.channel().basic_consume(queue, lambda *_: None)
        for declaring in [connection.channel() for _ in range(1000)]:
            declare(declaring._impl)
        run_until(lambda: len(consumers) == 1000)
        consumer.close()
        run_until(lambda: not any(consumers.values()))
        wait_until(lambda: depth(channel, queue) == 1000, what="all messages to be stored")
