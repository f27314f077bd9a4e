"""The publishers and workers of a drawn application. They count their jobs themselves, and use
nothing that `move_from` reports."""

import collections
import contextlib
import dataclasses
import math
import threading
import time
import traceback
from collections.abc import Callable, Iterator
from typing import Any

import pika
import timing
from house import Place

from controlled_move import scenarios
from controlled_move.scenarios import Application

RETRY_DELAY_MS = 2000
RECONNECT_S = 2  # The manual asks for less than the command's --grace.


@dataclasses.dataclass
class Period:
    """The time in which jobs become due, which is the same for the control and the migration."""

    start: float = math.inf
    end: float = math.inf

    def jobs_due(self, application: Application) -> int:
        seconds = min(time.monotonic(), self.end) - self.start
        return 0 if seconds < 0 else (int(seconds / application.interval_s) + 1) * application.burst


class Journal:
    """What has happened to the jobs of one application, in the control or in the migration."""

    def __init__(self, application: Application, period: Period) -> None:
        self.application, self.period = application, period
        self.sent = 0  # The broker has confirmed the jobs below this number.
        self.attempts: collections.Counter[int] = collections.Counter()
        self.done: set[int] = set()
        self.errors: list[str] = []
        self.last_attempt = 0.0

    def attempt(self, job: int) -> bool:
        """Returns whether the job succeeds."""
        self.last_attempt = time.monotonic()
        self.attempts[job] += 1
        if self.attempts[job] > self.application.failures(job):
            self.done.add(job)
        return job in self.done


class Queues:
    """The queues of an application. Each is bound with its own name."""

    def __init__(self, application: Application) -> None:
        self.application = application
        self.exchange = application.name if application.has_exchange else ""
        self.work, self.retry = f"{application.name}.work", f"{application.name}.retry"
        self.chain = [f"{application.name}.delay{seconds}" for seconds in application.delays_s]

    def limit(self) -> dict[str, Any]:
        """The work queue's limit, in the form of a policy."""
        one = self.application
        margin_ms = int(one.margin_s * 1000)
        jobs = math.ceil(one.margin_s / one.interval_s) * one.burst
        # The command suspects drops once a queue is half full, so one burst must stay below that.
        length = {"max-length": 2 * jobs + 1, "overflow": one.limit}
        return {scenarios.TTL: {"message-ttl": margin_ms},
                scenarios.EXPIRES: {"expires": margin_ms},
                scenarios.DROP_HEAD: length, scenarios.REJECT_PUBLISH: length}.get(one.limit, {})

    def create(self, place: Place) -> None:
        if self.application.has_policy and self.limit():
            place.api.do("PUT", f"policies/{place.vhost}/{self.work}", {
                "pattern": f"^{self.work}$", "apply-to": "queues", "definition": self.limit()})
        with place.channel() as channel:
            self.declare_all(channel)

    def declare(self, channel: Any, queue: str, arguments: dict[str, Any], target: str) -> None:
        arguments = {"x-queue-type": self.application.queue_type} | arguments
        if target:
            arguments |= {"x-dead-letter-exchange": self.exchange,
                          "x-dead-letter-routing-key": target}
        auto_delete = queue == self.work and self.application.limit == scenarios.AUTO_DELETE
        channel.queue_declare(queue, durable=True, auto_delete=auto_delete, arguments=arguments)
        if self.exchange:
            channel.queue_bind(queue, self.exchange, queue)

    def declare_all(self, channel: Any) -> None:
        one = self.application
        if self.exchange:
            channel.exchange_declare(self.exchange, "direct", durable=True)
        limit = {} if one.has_policy else {f"x-{key}": value for key, value in self.limit().items()}
        if one.has_single_active_consumer:
            limit["x-single-active-consumer"] = True
        self.declare(channel, self.work, limit, self.retry if one.retry == scenarios.REJECT else "")
        if one.retry == scenarios.REJECT:
            self.declare(channel, self.retry, {"x-message-ttl": RETRY_DELAY_MS}, self.work)
        self.declare_chain(channel)

    def declare_chain(self, channel: Any) -> None:
        one = self.application
        for position, seconds in enumerate(one.delays_s):
            arguments: dict[str, Any] = {}
            if one.delay_limit != scenarios.MESSAGE_TTL:
                arguments["x-message-ttl"] = seconds * 1000
            if one.delay_limit == scenarios.EXPIRES:  # A declaration renews only a classic queue.
                arguments |= {"x-queue-type": "classic",
                              "x-expires": int(one.delay_expiry_s * 1000)}
            self.declare(channel, self.chain[position], arguments,
                         [*self.chain, self.work][position + 1])

    def publish(self, channel: Any, job: int, headers: dict[str, Any] | None = None) -> None:
        one = self.application
        properties = pika.BasicProperties(delivery_mode=2, headers=headers)
        if self.chain and one.delay_limit == scenarios.EXPIRES:
            self.declare_chain(channel)
        if self.chain and one.delay_limit == scenarios.MESSAGE_TTL:
            properties.expiration = str(one.delays_s[0] * 1000)
        elif one.limit == scenarios.MESSAGE_TTL:
            properties.expiration = str(int(one.margin_s * 1000))
        channel.basic_publish(self.exchange, [*self.chain, self.work][0], b"%d" % job, properties)


class Client(threading.Thread):
    """It records each error, and then connects again."""

    def __init__(self, journal: Journal, place: Place) -> None:
        super().__init__(daemon=True)
        self.journal, self.place, self.application = journal, place, journal.application
        self.queues = Queues(self.application)
        self.has_begun, self.is_leaving = threading.Event(), threading.Event()
        self.start()

    def work(self) -> None:
        raise NotImplementedError

    def run(self) -> None:
        while True:
            try:
                return self.work()
            except Exception:
                self.journal.errors.append(f"{type(self).__name__} at port {self.place.amqp}: "
                                           f"{traceback.format_exc(limit=0).strip()}")
                self.has_begun.set()
            if self.is_leaving.wait(0.5):
                return

    @contextlib.contextmanager
    def channel(self) -> Iterator[Any]:
        with self.place.channel() as channel:
            channel.confirm_delivery()
            if self.application.redeclares:
                self.queues.declare_all(channel)
            yield channel

    def await_begun(self) -> None:
        assert self.has_begun.wait(timing.HANG_S), f"a client of '{self.application.name}' hangs"

    def await_end(self) -> None:
        self.join(timing.HANG_S)
        assert not self.is_alive(), f"a client of '{self.application.name}' does not end"


class Publisher(Client):
    @contextlib.contextmanager
    def sender(self) -> Iterator[Callable[[int], None]]:
        def connect_and_send(job: int) -> None:
            with self.channel() as channel:
                self.queues.publish(channel, job)

        if self.application.reconnects:
            yield connect_and_send
        else:
            with self.channel() as channel:
                yield lambda job: self.queues.publish(channel, job)

    def work(self) -> None:
        with self.sender() as send:
            self.has_begun.set()
            is_last = False
            while not is_last:
                is_last = self.is_leaving.wait(min(self.application.interval_s, 0.1))
                for job in range(self.journal.sent, self.journal.period.jobs_due(self.application)):
                    send(job)
                    self.journal.sent += 1


class Worker(Client):
    def handle(self, channel: Any, method: Any, properties: Any, body: bytes) -> None:
        if not self.journal.attempt(int(body)):
            if self.application.retry == scenarios.REJECT:
                channel.basic_reject(method.delivery_tag, requeue=False)
                return
            self.queues.publish(channel, int(body), properties.headers)
        channel.basic_ack(method.delivery_tag)

    def poll(self, channel: Any) -> None:
        while not self.is_leaving.is_set():
            delivery = channel.basic_get(self.queues.work)
            self.has_begun.set()
            if delivery[0]:
                self.handle(channel, *delivery)
            elif self.application.reconnects:
                return
            else:
                self.is_leaving.wait(self.application.poll_s)

    def consume(self, channel: Any) -> None:
        channel.basic_qos(prefetch_count=10)
        channel.basic_consume(self.queues.work, self.handle)
        self.has_begun.set()
        while not self.is_leaving.is_set():
            channel.connection.process_data_events(0.1)
            assert channel.consumer_tags, "the broker has cancelled the consumer"

    def work(self) -> None:
        while True:
            with self.channel() as channel:
                (self.poll if self.application.poll_s else self.consume)(channel)
            if self.is_leaving.wait(RECONNECT_S):
                return
