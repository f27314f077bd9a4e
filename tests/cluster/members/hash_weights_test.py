"""The weights of consistent-hash bindings take memory on every node, so their sum is limited."""

import pika
import pytest


@pytest.mark.slow
def test_the_weights_of_all_exchanges_share_one_limit(fleet):
    (node,) = fleet.start(1, founders=1)
    connection = node.connect()

    def bind(exchange, weight):
        channel = connection.channel()
        channel.exchange_declare(exchange, "x-consistent-hash")
        channel.queue_declare("q", durable=True)
        channel.queue_bind("q", exchange, weight)

    for exchange in "abcd":
        bind(exchange, "100000")
    bind("e", "99999")
    bind("f", "1")
    with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="must not exceed 500000"):
        bind("g", "1")
    bind("a", "100000")  # a repeated binding adds nothing
    connection.channel().exchange_delete("f")
    bind("g", "1")
    connection.channel().queue_unbind("q", "g", "1")
    bind("f", "1")
