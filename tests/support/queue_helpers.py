"""What many tests do with a queue through a channel of pika."""

import time
import uuid

from pika.adapters.blocking_connection import BlockingChannel
from warren_cluster import wait_until


def fresh(name: str) -> str:
    """A name that no other test uses."""
    return f"{name}-{uuid.uuid4().hex[:8]}"


def ready(channel: BlockingChannel, queue: str) -> int:
    return channel.queue_declare(queue, passive=True).method.message_count


def drain(channel: BlockingChannel, queue: str) -> list[bytes]:
    return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))


def timed_arrivals(channel: BlockingChannel, queue: str, count: int, timeout: float = 60, *,
                   header: str) -> list[tuple[bytes, float, object]]:
    """Consumes messages, and returns the body, the time of arrival and a header of each."""
    seen = []

    def on_message(_, method, properties, body):
        channel.basic_ack(method.delivery_tag)
        seen.append((body, time.monotonic(), (properties.headers or {}).get(header)))

    tag = channel.basic_consume(queue, on_message)
    wait_until(lambda: channel.connection.process_data_events(0.01) or len(seen) >= count,
               timeout, what=f"{count} messages")
    channel.basic_cancel(tag)
    return seen
