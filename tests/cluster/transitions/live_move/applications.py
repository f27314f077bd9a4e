"""The clients of a broker that is being migrated, and their count of messages. The count uses
nothing that `move_from` reports."""

import contextlib
import itertools
import threading
import traceback
from collections.abc import Iterator
from random import Random
from typing import Any, Self

import pika
import timing
from house import Place
from pika.adapters.utils.connection_workflow import AMQPConnectorException
from pika.exceptions import AMQPError, NackError
from protocol_clients.amqp091 import TypedProperties

from live_move.scenarios import DEAD_LETTERS, EXCHANGE, LARGE_BYTES, Queue

MessageId = tuple[str, int]  # the queue, and a number that rises with each publish
PREFETCH = 3


def fields_of(properties: TypedProperties) -> dict[str, Any]:
    """The values of the properties and the headers."""
    _, headers = properties.typed.get("headers", ("F", []))
    return {name: value for name, (_, value) in (*properties.typed.items(), *headers)}


class Ledger:
    """Any thread may use it."""

    def __init__(self, seed: int, queues: list[Queue]) -> None:
        self.seed, self.queues = seed, {queue.name: queue for queue in queues}
        self.numbers = {name: itertools.count() for name in self.queues}
        self.locks = {name: threading.Lock() for name in self.queues}
        self.published: set[MessageId] = set()
        self.confirmed: set[MessageId] = set()
        self.received: set[MessageId] = set()
        self.violations: list[str] = []

    def body(self, name: str, number: int) -> bytes:
        random = Random(f"{self.seed} {name} {number}")
        is_large = random.random() < self.queues[name].large_share
        return random.randbytes(LARGE_BYTES if is_large else random.choice([0, 20, 1000, 5000]))

    def send(self, channel: Any, name: str) -> MessageId:
        number = next(self.numbers[name])
        self.published.add((name, number))
        properties = pika.BasicProperties(delivery_mode=2, message_id=f"{name} {number}",
                                          headers={"number": number})
        channel.basic_publish(EXCHANGE, f"{name}.new", self.body(name, number), properties)
        return name, number

    def publish(self, channel: Any, name: str) -> None:
        """The channel must be in confirm mode."""
        with self.locks[name], contextlib.suppress(NackError):
            self.confirmed.add(self.send(channel, name))

    def publish_batch(self, connection: Any, name: str, count: int) -> None:
        """pika waits for each confirm. A queue keeps a channel's order, so the last confirm covers
        the whole batch, unless the queue can refuse messages."""
        with self.locks[name], connection.channel() as channel:
            can_refuse = "x-max-length" in self.queues[name].arguments
            batch = [self.send(channel, name) for _ in range(0 if can_refuse else count - 1)]
            channel.confirm_delivery()
            with contextlib.suppress(NackError):
                for _ in range(count - len(batch)):
                    self.confirmed.update([*batch, self.send(channel, name)])

    def receive(self, queue: str, method: Any, properties: Any, body: bytes) -> int:
        fields = fields_of(properties)
        name, digits = fields["message_id"].split()
        number = int(digits)
        found = (queue, method.exchange, method.routing_key, fields.get("delivery_mode"),
                 fields.get("number"), body == self.body(name, number))
        if queue == DEAD_LETTERS:
            self.violations.append(
                f"{name} {number} was dead-lettered: {fields.get('x-first-death-reason')}")
        elif found != (name, EXCHANGE, f"{name}.new", 2, number, True):
            self.violations.append(f"{name} {number} has changed: {found}")
        self.received.add((name, number))
        return number

    def drain(self, place: Place, queue: str) -> None:
        """The queue must have no other consumer."""
        with place.channel() as channel:
            count = channel.queue_declare(queue, passive=True).method.message_count
            if count == 0:
                return
            channel.basic_qos(prefetch_count=count)  # A late message must not be requeued.
            deliveries = channel.consume(queue, inactivity_timeout=timing.HANG_S)
            for delivery in itertools.islice(deliveries, count):
                assert delivery[0], f"'{queue}' delivers fewer than its {count} messages"
                self.receive(queue, *delivery)
            channel.cancel()
            channel.basic_ack(count, multiple=True)

    def requeue_first(self, channel: Any, queue: Queue) -> None:
        """Uses up deliveries, but consumes a message that a further requeue would drop."""
        for _ in range(queue.requeues):
            for method, properties, body in [channel.basic_get(queue.name) for _ in range(5)]:
                if not method:
                    continue
                count = fields_of(properties).get("x-delivery-count", 0)
                if count < queue.arguments["x-delivery-limit"]:
                    channel.basic_nack(method.delivery_tag)
                else:
                    self.receive(queue.name, method, properties, body)
                    channel.basic_ack(method.delivery_tag)


class Application(threading.Thread):
    """Reconnects after each error, to the next of its nodes."""

    def __init__(self, ledger: Ledger, places: list[Place], queues: list[str]) -> None:
        super().__init__(daemon=True)
        self.ledger, self.places, self.queues = ledger, places, queues
        self.working, self.leaving, self.aborted = (threading.Event() for _ in range(3))
        self.last_error = ""

    def __enter__(self) -> Self:
        self.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.abort()

    def abort(self) -> None:
        self.aborted.set()
        self.leaving.set()
        self.join(timing.HANG_S)

    def work(self, channel: Any) -> None:
        raise NotImplementedError

    def run(self) -> None:
        for place in itertools.cycle(self.places):
            try:
                with place.channel() as channel:
                    self.work(channel)
            except (AMQPError, AMQPConnectorException, OSError) as error:
                self.last_error = repr(error)
            except Exception:
                self.ledger.violations.append(traceback.format_exc())
                return
            if self.leaving.wait(0.2):
                return

    def await_working(self) -> None:
        assert self.working.wait(timing.HANG_S), f"cannot use {self.queues}: {self.last_error}"

    def leave(self) -> None:
        self.leaving.set()
        self.join(timing.HANG_S)
        assert not self.is_alive(), f"the {type(self).__name__} of {self.queues} is stuck"


class Publisher(Application):
    def work(self, channel: Any) -> None:
        channel.confirm_delivery()
        while not self.leaving.wait(0.15):
            for queue in self.queues:
                self.ledger.publish(channel, queue)
            self.working.set()


class Consumer(Application):
    """It never requeues, so that every used delivery is the migration's. It therefore leaves only
    when its prefetch window is full, which needs a publisher."""

    def __init__(self, ledger: Ledger, places: list[Place], queue: str, pause_s: float = 0) -> None:
        super().__init__(ledger, places, [queue])
        self.pause_s = pause_s
        self.numbers: list[int] = []

    def deliveries(self, channel: Any) -> Iterator[Any]:
        channel.basic_qos(prefetch_count=PREFETCH)
        for delivery in channel.consume(self.queues[0], inactivity_timeout=0.1):
            self.working.set()
            if delivery[0]:
                self.numbers.append(self.ledger.receive(self.queues[0], *delivery))
                yield delivery[0]
            if self.aborted.wait(self.pause_s):
                return

    def work(self, channel: Any) -> None:
        held = 0
        for method in self.deliveries(channel):
            held += self.leaving.is_set()
            if held == PREFETCH:
                channel.cancel()
            if held in (0, PREFETCH):
                channel.basic_ack(method.delivery_tag, multiple=True)
