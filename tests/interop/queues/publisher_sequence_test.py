"""Publishers that number their messages, through real clients: each is taken once by each queue,
and a publisher that has lost its confirms learns how far it has come."""

import urllib.error
import uuid

import pika
import pytest
from queue_helpers import ready

DURABLE = {"durable": True}
STREAM = {"durable": True, "arguments": {"x-queue-type": "stream"}}
KINDS = [pytest.param(DURABLE, id="replicated"), pytest.param({"exclusive": True}, id="exclusive"),
         pytest.param(STREAM, id="stream")]


def make_queue(channel, kind=None, **arguments):
    queue = f"numbered-{uuid.uuid4().hex[:8]}"
    arguments = {f"x-{name.replace('_', '-')}": value for name, value in arguments.items()}
    channel.queue_declare(queue, **(kind or DURABLE | {"arguments": arguments}))
    return queue


def publish(channel, queue, number, publisher="shop", exchange=""):
    headers = {"x-publisher-id": publisher, "x-publisher-sequence": number}
    channel.basic_publish(exchange, queue, f"{publisher} {number}",
                          pika.BasicProperties(delivery_mode=2, headers=headers))


def standing(cluster, node, queue):
    rows = cluster.http(node, f"/api/queues/%2F/{queue}/publishers")
    return {row["publisher"]: row["sequence"] for row in rows}


@pytest.mark.parametrize("kind", KINDS)
def test_each_number_is_taken_once_and_confirmed_each_time(cluster, channel, kind):
    queue = make_queue(channel, kind)
    for number in (0, 1, 1, 2, 0, 7, 5):
        publish(channel, queue, number)
    publish(channel, queue, 1, publisher="mill")
    channel.basic_publish("", queue, "without a number")
    assert ready(channel, queue) == 6
    for node in (1, 2, 3):
        assert standing(cluster, node, queue) == {"shop": 7, "mill": 1}


def test_who_publishes_it_again_as_it_came_does_not_lose_it(channel):
    queue = make_queue(channel)
    publish(channel, queue, 3)
    method, properties, body = channel.basic_get(queue)
    assert properties.headers == {"x-published-by": "shop", "x-published-sequence": 3}
    channel.basic_publish("", queue, body, properties)
    channel.basic_ack(method.delivery_tag)
    assert ready(channel, queue) == 1


def test_an_invalid_id_or_number_closes_the_channel(connect):
    connection = connect(2)
    queue = make_queue(connection.channel())
    for headers in ({"x-publisher-id": 7, "x-publisher-sequence": 1},
                    {"x-publisher-id": "", "x-publisher-sequence": 1},
                    {"x-publisher-id": "shop", "x-publisher-sequence": "1"},
                    {"x-publisher-id": "shop", "x-publisher-sequence": -1}):
        refused = connection.channel()
        refused.confirm_delivery()
        with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
            refused.basic_publish("", queue, "x", pika.BasicProperties(headers=headers))
        assert closed.value.reply_code == 406
        assert "x-publisher" in closed.value.reply_text


def test_what_a_full_queue_refused_is_taken_later(channel):
    queue = make_queue(channel, max_length=1, overflow="reject-publish")
    publish(channel, queue, 1)
    with pytest.raises(pika.exceptions.NackError):
        publish(channel, queue, 2)
    publish(channel, queue, 1)  # which it has
    assert channel.basic_get(queue, auto_ack=True)[2] == b"shop 1"
    publish(channel, queue, 3)
    assert channel.basic_get(queue, auto_ack=True)[2] == b"shop 3"
    publish(channel, queue, 2)
    assert channel.basic_get(queue, auto_ack=True)[2] == b"shop 2"
    publish(channel, queue, 2)
    assert ready(channel, queue) == 0


def test_what_one_queue_refused_the_others_take_once(channel):
    exchange = f"numbered-{uuid.uuid4().hex[:8]}"
    channel.exchange_declare(exchange, "fanout")
    wide, tight = make_queue(channel), make_queue(channel, max_length=1, overflow="reject-publish")
    for queue in (wide, tight):
        channel.queue_bind(queue, exchange)
    publish(channel, "", 1, exchange=exchange)
    with pytest.raises(pika.exceptions.NackError):
        publish(channel, "", 2, exchange=exchange)
    channel.queue_purge(tight)
    publish(channel, "", 2, exchange=exchange)
    assert (ready(channel, wide), ready(channel, tight)) == (2, 1)


def test_numbers_in_a_transaction_are_taken_with_it(connect):
    channel = connect(3).channel()
    queue = make_queue(channel)
    channel.tx_select()
    publish(channel, queue, 1)
    channel.tx_rollback()
    for _ in range(2):
        publish(channel, queue, 1)
        publish(channel, queue, 2)
        channel.tx_commit()
    assert ready(channel, queue) == 2


def test_where_a_publisher_stands_in_no_queue_is_not_found(cluster):
    with pytest.raises(urllib.error.HTTPError) as refused:
        standing(cluster, 1, "no-such-queue")
    assert refused.value.code == 404


def test_numbers_outlive_their_leader(cluster, connect):
    lost = cluster.connect(2).channel()  # dies with its node
    lost.confirm_delivery()
    queue = make_queue(lost)
    for number in range(20):
        publish(lost, queue, number)
    cluster.kill(2)
    try:
        other = connect(1).channel()
        other.confirm_delivery()
        for number in range(10, 30):
            publish(other, queue, number)
        assert ready(other, queue) == 30
        assert standing(cluster, 3, queue) == {"shop": 29}
    finally:
        cluster.resume(2)
        cluster.wait_for_leaders(2)


def test_numbers_outlive_a_restart_of_the_whole_cluster(cluster):
    with cluster.connect(1) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        queue = make_queue(channel)
        publish(channel, queue, 5)
        channel.queue_purge(queue)
    cluster.restart()
    cluster.wait_for_leaders(1)
    assert standing(cluster, 2, queue) == {"shop": 5}
    with cluster.connect(3) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        publish(channel, queue, 5)
        publish(channel, queue, 6)
        assert ready(channel, queue) == 1


@pytest.mark.parametrize("headers", [
    lambda number: {"x-publisher-id": "shop", "x-publisher-sequence": number},
    lambda number: {"x-deduplication-header": str(number)}], ids=["numbered", "keys"])
def test_what_a_full_queue_has_had_takes_no_room(connect, headers):
    channel = connect(1).channel()
    queue = make_queue(channel, max_length=2, overflow="reject-publish",
                       message_deduplication=True, cache_size=10)
    got = []
    for _ in range(2):
        sender = connect(2).channel()
        sender.tx_select()
        for number in range(4):
            sender.basic_publish("", queue, str(number),
                                 pika.BasicProperties(headers=headers(number)))
        try:
            sender.tx_commit()
        except pika.exceptions.ChannelClosedByBroker as refused:
            assert refused.reply_code == 406
            assert not got
        while message := channel.basic_get(queue, auto_ack=True)[2]:
            got.append(int(message))
    assert got == [0, 1, 2, 3]
