"""The operator and the clients of the tests that move queues."""

import contextlib
import threading
from collections.abc import Iterator
from typing import Any

import pika
from management import Management
from pika.adapters.blocking_connection import BlockingChannel
from warren_cluster import Cluster, wait_until


class Mover:
    """Moves queues through the HTTP API of one node."""

    def __init__(self, cluster: Cluster, node: int = 1) -> None:
        self.api = Management(int(cluster.http_address(node).rpartition(":")[2]))

    def status(self, queue: str) -> dict[str, Any]:
        return self.api.get(f"queues/%2F/{queue}/move")

    def begin(self, queue: str, target: int | None = None) -> int:
        target = target or self.status(queue)["group"] % 8 + 1
        assert self.api.ask("PUT", f"queues/%2F/{queue}/move", {"group": target}).status == 202
        return target

    def await_end(self, queue: str, target: int) -> None:
        wait_until(lambda: self.status(queue)["state"] == "none", what="the move to end")
        assert self.status(queue)["group"] == target

    def move(self, queue: str, target: int | None = None) -> None:
        self.await_end(queue, self.begin(queue, target))


def take_all(channel: BlockingChannel, queue: str) -> list[bytes]:
    bodies = []
    while (got := channel.basic_get(queue, auto_ack=True))[0]:
        bodies.append(got[2])
    return bodies


@contextlib.contextmanager
def publishing(cluster: Cluster, node: int, queue: str) -> Iterator[list[bytes]]:
    """Publishes rising numbers, and yields those that are confirmed."""
    confirmed: list[bytes] = []
    stop = threading.Event()

    def publish() -> None:
        with cluster.connect(node) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            while not stop.wait(0.002):
                channel.basic_publish("", queue, body := b"%d" % len(confirmed))
                confirmed.append(body)

    publisher = threading.Thread(target=publish)
    publisher.start()
    try:
        wait_until(lambda: confirmed, what="the first confirm")
        yield confirmed
        before = len(confirmed)
        wait_until(lambda: len(confirmed) > before or not publisher.is_alive(), what="a confirm")
        assert publisher.is_alive(), "the publisher got a nack or was disconnected"
    finally:
        stop.set()
        publisher.join()


def publish_frames(exchange: str, body: bytes) -> bytes:
    return b"".join(frame.marshal() for frame in (
        pika.frame.Method(1, pika.spec.Basic.Publish(exchange=exchange)),
        pika.frame.Header(1, len(body), pika.BasicProperties()), pika.frame.Body(1, body)))
