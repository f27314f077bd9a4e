"""A consumer that is cancelled while messages are on their way to it."""

import uuid

import amqp_codec as codec
import pytest
from client import Client
from warren_cluster import wait_until

COUNT = 2000
BODY = b"x" * 16384


@pytest.fixture(scope="module")
def depth(cluster):
    """Of a queue that has COUNT messages: how many are ready."""
    channel = cluster.connect(1).channel()
    queue = f"cancelled-{uuid.uuid4().hex[:8]}"
    channel.queue_declare(queue, durable=True)
    for _ in range(COUNT):
        channel.basic_publish("", queue, BODY)

    def ready():
        return channel.queue_declare(queue, passive=True).method.message_count

    ready.queue = queue
    wait_until(lambda: ready() == COUNT)
    yield ready
    channel.connection.close()


@pytest.mark.parametrize("node", [1, 2, 3])
def test_cancel_ok_comes_last_and_the_rest_is_back(cluster, depth, node):
    client = Client(cluster.port(node)).shake_hands()
    client.open_channel(1)
    client.send(codec.method(1, "basic.consume", queue=depth.queue, consumer_tag="t"))
    assert client.wait_for([(1, "basic.deliver")], 10)
    client.send(codec.method(1, "basic.cancel", consumer_tag="t"))
    assert client.wait_for([(1, "basic.cancel-ok")], 10)
    came = client.history.count((1, "basic.deliver"))
    assert came < COUNT, "nothing was on its way any more"
    wait_until(lambda: depth() == COUNT - came)  # it goes back behind cancel-ok
    while client.pump(0.2):
        pass
    assert client.history[-1] == (1, "basic.cancel-ok")
    client.drop()
    wait_until(lambda: depth() == COUNT)
