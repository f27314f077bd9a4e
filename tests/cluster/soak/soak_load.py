"""The soak's clients, each in a thread. They keep only the ids of messages that have yet to arrive,
so that they can run for days."""

import collections
import contextlib
import functools
import itertools
import random
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Sequence

import pika
from pika.adapters.blocking_connection import BlockingChannel

EXCHANGE = "soak"
BOUND_QUEUES: dict[str, dict[str, object]] = {
    "quorum": {"x-queue-type": "quorum"},
    "priorities": {"x-max-priority": 4},
    "expiring": {"x-message-ttl": 2000, "x-dead-letter-exchange": "",
                 "x-dead-letter-routing-key": "dead-letters"},
    "bounded": {"x-max-length": 200},
    "stream": {"x-queue-type": "stream", "x-max-length-bytes": 16 << 20},
}
# Every confirmed message must arrive in each of these.
CHECKED_QUEUES = ("quorum", "priorities", "dead-letters")
BODY_SIZES = [100] * 10 + [1024] * 6 + [16 << 10] * 3 + [128 << 10]
MESSAGES_PER_CHURN = 15
# Below this rate the bodies are larger, so that the store still flushes every few minutes.
FLUSHING_RATE = 20

# It yields after each piece of work. When it returns or fails, it gets a new connection.
Client = Callable[[BlockingChannel], Iterator[None]]


class Load:
    def __init__(self, nodes: Sequence[pika.ConnectionParameters], rate: float) -> None:
        self.nodes, self.rate = nodes, rate
        self.awaited: dict[str, set[str]] = {queue: set() for queue in CHECKED_QUEUES}
        self.errors: collections.Counter[str] = collections.Counter()
        self.progress: dict[str, int] = {}
        self.ending = threading.Event()
        self.senders: list[threading.Thread] = []

    def start(self) -> None:
        with pika.BlockingConnection(self.nodes[0]) as connection:
            channel = connection.channel()
            channel.exchange_declare(EXCHANGE, "topic", durable=True)
            channel.queue_declare("dead-letters", durable=True)
            for queue, arguments in BOUND_QUEUES.items():
                channel.queue_declare(queue, durable=True, arguments=arguments)
                channel.queue_bind(queue, EXCHANGE, "orders.*")
        for queue in (*CHECKED_QUEUES, "stream"):
            self.spawn(queue, functools.partial(self.consume, queue), threading.Event())
        self.senders = [self.spawn(f"publisher-{number}", self.publish, self.ending)
                        for number in range(len(self.nodes))]
        self.senders.append(self.spawn("churn", self.churn, self.ending))

    def finish(self) -> list[str]:
        """Stops publishing, and names the confirmed messages that do not arrive."""
        self.ending.set()
        deadline = time.monotonic() + 60
        for sender in self.senders:
            sender.join(30)
        while any(self.awaited.values()) and time.monotonic() < deadline:
            time.sleep(0.2)
        return ([f"{sender.name} hangs" for sender in self.senders if sender.is_alive()]
                + [f"{queue} lost {len(ids)} messages, such as {min(ids)}"
                   for queue, ids in self.awaited.items() if ids])

    def spawn(self, name: str, client: Client, ending: threading.Event) -> threading.Thread:
        home = len(self.progress)
        self.progress[name] = 0

        def run() -> None:
            for turn in itertools.count(home):
                try:
                    with pika.BlockingConnection(self.nodes[turn % len(self.nodes)]) as connection:
                        # The first client keeps its connection. The others move on, or they
                        # would all end up on the node that is never restarted.
                        for _ in itertools.islice(client(connection.channel()),
                                                  2000 if home else None):
                            self.progress[name] += 1
                            if ending.is_set():
                                return
                except (pika.exceptions.AMQPError, OSError) as error:
                    self.errors[type(error).__name__] += 1
                    time.sleep(0.2)

        thread = threading.Thread(target=run, name=name, daemon=True)
        thread.start()
        return thread

    @contextlib.contextmanager
    def awaiting(self, message_id: str) -> Iterator[None]:
        """A delivery can overtake its confirm, so the id is noted first."""
        for ids in self.awaited.values():
            ids.add(message_id)
        try:
            yield
        except Exception:
            for ids in self.awaited.values():
                ids.discard(message_id)
            raise

    def publish(self, channel: BlockingChannel) -> Iterator[None]:
        channel.confirm_delivery()
        while True:
            due = time.monotonic() + len(self.nodes) / self.rate
            properties = pika.BasicProperties(
                message_id=uuid.uuid4().hex, delivery_mode=2, priority=random.randrange(5),
                headers={"x-delay": 1000} if random.random() < 0.1 else None)
            size = int(random.choice(BODY_SIZES) * max(1, FLUSHING_RATE / self.rate))
            with self.awaiting(properties.message_id):
                channel.basic_publish(EXCHANGE, f"orders.{properties.message_id}",
                                      random.randbytes(size), properties)
            yield
            time.sleep(max(0, due - time.monotonic()))

    def consume(self, queue: str, channel: BlockingChannel) -> Iterator[None]:
        channel.basic_qos(prefetch_count=100)
        for method, properties, _ in channel.consume(queue):
            if queue == "quorum" and random.random() < 0.05:
                channel.basic_nack(method.delivery_tag)
                continue
            self.awaited.get(queue, set()).discard(properties.message_id)
            channel.basic_ack(method.delivery_tag)
            yield

    def churn(self, channel: BlockingChannel) -> Iterator[None]:
        """Two short-lived queues, a transaction, and a message that is never acknowledged."""
        name = f"churn-{uuid.uuid4().hex}"
        channel.queue_declare(name, durable=True, arguments={"x-expires": 30_000})
        exclusive = channel.queue_declare("", exclusive=True).method.queue
        for queue in (name, exclusive):
            channel.queue_bind(queue, EXCHANGE, name)
        channel.tx_select()
        for _ in range(3):
            channel.basic_publish(EXCHANGE, name, bytes(1024))
        channel.tx_commit()
        channel.basic_get(exclusive)
        if random.random() < 0.8:  # the others expire
            channel.queue_delete(name)
        yield
        time.sleep(MESSAGES_PER_CHURN / self.rate)
