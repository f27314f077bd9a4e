"""Gives a node of a fleet a large index quickly, and reads the metrics of its memory."""

import random

from metrics_page import scrape
from pika import frame, spec

MIB = 1 << 20
METRICS_OFFSET = 10020
QUEUES = [f"backlog-{number}" for number in range(200)]
MESSAGES_PER_ROUND = 2000


def metrics_setting(node):
    return f"prometheus.tcp.port = {node.port + METRICS_OFFSET}"


def gauge(node, name):
    (sample,) = scrape(node.port + METRICS_OFFSET).find(name)
    return int(sample.value)


def index_bytes(node):
    return gauge(node, "warren_index_memory_bytes")


def watermark(node):
    return gauge(node, "rabbitmq_resident_memory_limit_bytes")


def one_round():
    """Sizes and deadlines vary, so the index cannot pack the messages as runs."""
    draw = random.Random(1)
    frames = []
    for _ in range(MESSAGES_PER_ROUND):
        body = b"m" * draw.randint(1, 200)
        properties = spec.BasicProperties(expiration=str(draw.randint(10**8, 4 * 10**9)))
        frames += [frame.Method(1, spec.Basic.Publish(exchange="amq.fanout")),
                   frame.Header(1, len(body), properties), frame.Body(1, body)]
    return b"".join(one.marshal() for one in frames)


def grow_index(node, wanted_bytes, group=None):
    """Publishes to all QUEUES at once. Returns the number of messages in each."""
    messages, count = one_round(), 0
    with node.connect() as connection:
        channel = connection.channel()
        for queue in QUEUES:
            channel.queue_declare(queue, durable=True,
                                  arguments={"x-warren-group": group} if group else {})
            channel.queue_bind(queue, "amq.fanout")
        link = connection._impl._transport._sock
        while index_bytes(node) < wanted_bytes:
            assert not gauge(node, "rabbitmq_alarms_memory_used_watermark")
            assert count * len(QUEUES) < wanted_bytes, "the metric misses the index"
            link.setblocking(True)
            link.sendall(messages)
            link.setblocking(False)
            count = channel.queue_declare(QUEUES[0], passive=True).method.message_count
    return count
