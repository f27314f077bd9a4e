"""Link credit, drain and browsing."""

import pika
import pytest
from amqp10_peer import composite
from proton import Described, symbol, ulong
from warren_cluster import wait_until

SETTLED = 1
FROM_FIRST = {symbol("rabbitmq:stream-offset-spec"):
              Described(symbol("rabbitmq:stream-offset-spec"), "first")}
LARGE = bytes(range(256)) * (12 << 10)


def fill(channel, queue, values):
    for number in values:
        properties = pika.BasicProperties(headers={"n": number})
        channel.basic_publish("", queue, b"%d" % number, properties)


def numbers(deliveries):
    return [int(one.message.body) for one in deliveries]


def source(queue, **fields):
    return composite("source", address=f"/queues/{queue}", **fields)


@pytest.fixture(params=["classic", "quorum", "stream"])
def any_queue(request, declare):
    """A queue's name, and a source that reads it from the start."""
    name = declare({"x-queue-type": request.param})
    return name, source(name, filter=FROM_FIRST if request.param == "stream" else None)


@pytest.mark.parametrize("mode", [0, SETTLED])
def test_a_drain_delivers_up_to_the_credit_and_discards_the_rest(channel, peer, any_queue, mode):
    queue, terminus = any_queue
    fill(channel, queue, range(5))
    link = peer(2).receiver(source=terminus, snd_settle_mode=mode)
    assert numbers(link.drain(2)) == [0, 1]
    assert link.drained.available == 3
    assert numbers(link.drain(10)) == [2, 3, 4]
    fill(channel, queue, [5])
    link.grant(0, echo=True)
    assert link.expect("flow").available == 1
    assert numbers(link.drain(1)) == [5]


def test_a_presettled_link_reads_beyond_the_byte_window(channel, peer, any_queue):
    queue, terminus = any_queue
    bodies = [LARGE, b"small", LARGE, LARGE]
    for body in bodies:
        channel.basic_publish("", queue, body)
    link = peer(2).receiver(source=terminus, snd_settle_mode=SETTLED)
    assert [len(one.message.body) for one in link.drain(9)] == [len(body) for body in bodies]


def test_a_released_message_is_the_next_one(channel, peer, queue):
    fill(channel, queue, range(2))
    client = peer(2)
    link = client.receiver(f"/queues/{queue}")
    for _ in range(10):
        deliveries = link.drain(1)
        assert numbers(deliveries) == [0]
        client.settle(deliveries[0], "released")


def test_withdrawn_credit_frees_messages_for_other_consumers(channel, peer, queue):
    fill(channel, queue, range(5))
    stopped = peer(2).receiver(f"/queues/{queue}")
    stopped.grant(5, incoming_window=0)
    wait_until(lambda: channel.queue_declare(queue, passive=True).method.message_count == 0)
    stopped.grant(0, echo=True, incoming_window=0)
    assert stopped.expect("flow").available == 5
    deliveries = peer(3).receiver(f"/queues/{queue}").drain(9)
    assert numbers(deliveries) == list(range(5))
    assert all(one.message.first_acquirer for one in deliveries)


def test_the_next_single_active_consumer_has_kept_its_credit(channel, peer, declare):
    queue = declare({"x-single-active-consumer": True})
    fill(channel, queue, range(3))
    first, second = (peer(node).receiver(f"/queues/{queue}") for node in (2, 3))
    assert second.drain(5) == []
    second.grant(2)
    first.detach()
    assert numbers([second.receive(), second.receive()]) == [0, 1]
    assert channel.queue_declare(queue, passive=True).method.message_count == 1


def test_a_drain_during_a_failover_misses_nothing(cluster, channel, peer, queue, kill):
    fill(channel, queue, range(3))
    channel.connection.close()
    leader = cluster.leader_of(queue)
    peer(leader).receiver(f"/queues/{queue}", credit=1).receive()
    link = peer(leader % 3 + 1).receiver(f"/queues/{queue}")
    kill(leader)
    assert numbers(link.drain(9, timeout=30)) == [0, 1, 2]


def test_a_browser_filters_and_leaves_the_queue_unchanged(channel, peer, queue):
    fill(channel, queue, range(5))
    selector = {symbol("jms-selector"): Described(ulong(0x468C00000004), "n <> 2")}
    browser = peer(2).receiver(source=source(queue, distribution_mode="copy", filter=selector))
    assert numbers(browser.drain(1)) == [0]
    assert numbers(browser.drain(9)) == [1, 3, 4]
    browser.grant(2)
    fill(channel, queue, [5])
    assert numbers([browser.receive()]) == [5]
    counts = channel.queue_declare(queue, passive=True).method
    assert (counts.message_count, counts.consumer_count) == (6, 0)
    assert not channel.basic_get(queue, auto_ack=True)[0].redelivered
    channel.queue_delete(queue)
    assert browser.expect("detach").error.condition == "amqp:resource-deleted"


@pytest.mark.parametrize("durable", [True, False])
def test_a_browsed_body_is_completed_after_its_message_is_gone(channel, peer, durable):
    queue = channel.queue_declare(f"browsed-{durable}", durable=durable).method.queue
    channel.basic_publish("", queue, LARGE)
    client = peer(2)
    browser = client.receiver(source=source(queue, distribution_mode="copy"))
    browser.grant(1, incoming_window=1)
    client.pending.append(browser.expect("transfer"))
    assert channel.queue_purge(queue).method.message_count == 1
    client.flow()
    assert browser.receive().message.body == LARGE
