"""Numbered messages that are published at one site and consumed at another."""

import concurrent.futures
import contextlib
import threading
import uuid
from collections.abc import Callable
from typing import Self

import pika
import timing
from warren_cluster import wait_until

PAUSE_S = 0.005  # between publishes


class Traffic:
    """A confirming publisher and a consumer, each in a thread. Neither reconnects, so their nodes
    must stay up. The routing key is the name of the consumer's queue."""

    def __init__(self, upstream: pika.ConnectionParameters, downstream: pika.ConnectionParameters,
                 exchange: str, queue: str) -> None:
        self.upstream, self.downstream = upstream, downstream
        self.exchange, self.queue = exchange, queue
        self.run_id = uuid.uuid4().hex  # an earlier run's duplicates may still arrive
        self.sent = 0
        self.confirmed: list[int] = []
        self.received: list[int] = []
        self.stop_publishing, self.stop_consuming = threading.Event(), threading.Event()

    def __enter__(self) -> Self:
        pool = concurrent.futures.ThreadPoolExecutor(2)
        self.publisher, self.consumer = pool.submit(self.publish), pool.submit(self.consume)
        pool.shutdown(wait=False)
        return self

    def __exit__(self, *_: object) -> None:
        self.stop_publishing.set()
        self.stop_consuming.set()
        concurrent.futures.wait([self.publisher, self.consumer], timing.HANG_S)

    def publish(self) -> None:
        properties = pika.BasicProperties(delivery_mode=2, correlation_id=self.run_id)
        with pika.BlockingConnection(self.upstream) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            while not self.stop_publishing.wait(PAUSE_S):
                self.sent += 1
                with contextlib.suppress(pika.exceptions.NackError):
                    channel.basic_publish(self.exchange, self.queue, b"%d" % self.sent, properties)
                    self.confirmed.append(self.sent)

    def consume(self) -> None:
        with pika.BlockingConnection(self.downstream) as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=1000)
            for method, properties, body in channel.consume(self.queue, inactivity_timeout=0.1):
                if method:
                    if properties.correlation_id == self.run_id:
                        self.received.append(int(body))
                    channel.basic_ack(method.delivery_tag)
                if self.stop_consuming.is_set():
                    return

    def wait(self, condition: Callable[[], bool], what: str) -> None:
        """Fails at once if a client has failed."""
        def holds() -> bool:
            for client in (self.publisher, self.consumer):
                if client.done():
                    client.result()
            return condition()

        wait_until(holds, what=f"{what} in '{self.queue}'")

    def await_message_after(self, number: int) -> None:
        self.wait(lambda: max(self.received, default=0) > number, f"a message after {number}")

    def finish(self) -> None:
        """Stops the publisher, and waits for every message that was confirmed."""
        self.stop_publishing.set()
        self.publisher.result(timing.HANG_S)
        try:
            self.wait(lambda: set(self.confirmed) <= set(self.received), "all confirmed messages")
        except AssertionError as error:
            lost = sorted(set(self.confirmed) - set(self.received))
            raise AssertionError(f"{error}; {len(lost)} are lost: {lost[:20]}") from None
        print(f"{self.queue}: {len(self.confirmed)} confirmed, none lost, "
              f"{len(self.received) - len(set(self.received))} duplicates")
