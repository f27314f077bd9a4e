"""Declares many queues in little time: a declare waits for the disk, so many go side by side."""

from collections.abc import Iterable

import pika

CHANNELS = 500


def declare(parameters: pika.ConnectionParameters, names: Iterable[str]) -> None:
    """Durable queues."""
    left, busy, ended = iter(names), set(), []

    def next_one(channel: pika.channel.Channel) -> None:
        if (name := next(left, None)) is not None:
            channel.queue_declare(name, durable=True, callback=lambda _: next_one(channel))
            return
        busy.remove(channel)
        if not busy:
            connection.close()

    def end(_: object, why: Exception) -> None:
        ended.append(why)
        connection.ioloop.stop()

    def begin(_: object) -> None:
        for _ in range(CHANNELS):
            channel = connection.channel(on_open_callback=next_one)
            channel.add_on_close_callback(lambda closed, why: busy and end(closed, why))
            busy.add(channel)

    connection = pika.SelectConnection(parameters, begin, end, end)
    connection.ioloop.start()
    if not isinstance(ended[0], pika.exceptions.ConnectionClosedByClient):
        raise ended[0]
