"""Plays a scenario: disturbed runs of `move_from`, and a last one in which the clients switch."""

import contextlib
import itertools
import signal
import time
from collections.abc import Callable, Iterator
from random import Random
from typing import Any

import timing
from broker_pool import BrokerPool
from house import TURN, Mover, Place
from pika.exceptions import AMQPError
from warren_cluster import HTTP_OFFSET, wait_until

from live_move import scenarios
from live_move.applications import PREFETCH, Consumer, Ledger, MessageId, Publisher
from live_move.broker_faults import Faults
from live_move.scenarios import DEAD_LETTERS, EXCHANGE, VHOST, Queue, Run


def let_run(mover: Mover, seconds: float, until: Callable[[], object] = lambda: False) -> None:
    """Only chooses the moment of the next step, so every check must also hold after a timeout."""
    end = time.monotonic() + seconds
    while mover.process.poll() is None and time.monotonic() < end and not until():
        time.sleep(0.02)


def by_queue(messages: set[MessageId]) -> dict[str, list[int]]:
    return {name: [number for _, number in group]
            for name, group in itertools.groupby(sorted(messages), lambda one: one[0])}


class Migration:
    def __init__(self, seed: int, queues: list[Queue], rabbits: list, pool: BrokerPool) -> None:
        self.random, self.queues, self.pool = Random(seed), queues, pool
        node = pool.start()[0]
        self.destination, *self.sources = (Place(one.port, one.port + HTTP_OFFSET, VHOST)
                                           for one in (node, *rabbits))
        self.source = self.sources[0]
        self.faults = Faults(self.random, rabbits, node, self.destination)
        self.saved = pool.folder()
        self.ledger = Ledger(seed, queues)
        self.consumers: dict[str, Consumer] = {}  # at the source
        self.may_be_late: set[MessageId] = set()
        self.publisher = Publisher(self.ledger, self.sources,
                                   [queue.name for queue in queues if queue.has_publisher])

    def start_source(self) -> None:
        with self.source.make().channel() as channel:
            channel.exchange_declare(EXCHANGE, "direct", durable=True)
            channel.exchange_declare(DEAD_LETTERS, "fanout", durable=True)
            channel.queue_declare(DEAD_LETTERS, durable=True)
            channel.queue_bind(DEAD_LETTERS, DEAD_LETTERS)
        for queue in self.queues:
            places = self.random.sample(self.sources, len(self.sources))
            if queue.has_consumer:  # It starts first, so that its queue cannot expire.
                self.consumers[queue.name] = self.pool.enter_context(
                    Consumer(self.ledger, places, queue.name, pause_s=0.08))
            with places[0].channel() as channel:
                channel.queue_declare(queue.name, durable=True, arguments=queue.arguments)
                channel.queue_bind(queue.name, EXCHANGE, f"{queue.name}.new")
        for application in (*self.consumers.values(), self.pool.enter_context(self.publisher)):
            application.await_working()

    def ready_at_source(self, queue: str) -> int:
        def count() -> list[int]:
            with contextlib.suppress(AMQPError):  # Its node may still be recovering.
                return [self.source.count(queue)]
            return []

        return wait_until(count, what=f"the source's queue '{queue}'")[0]

    def refill(self, requeues: bool = True) -> None:
        with self.source.channel() as channel:
            for queue in self.queues:
                missing = queue.backlog - self.ready_at_source(queue.name)
                self.ledger.publish_batch(channel.connection, queue.name, missing)
                if requeues:
                    self.ledger.requeue_first(channel, queue)

    @contextlib.contextmanager
    def command(self, *options: str) -> Iterator[Mover]:
        began = time.monotonic()
        with Mover(self.source, self.destination, "--grace", "0", "--save-to", str(self.saved),
                   *options) as mover:
            try:
                # The command handles signals once it has printed something.
                let_run(mover, timing.HANG_S, lambda: mover.output)
                yield mover
            finally:
                print(f"{mover.output}Exit code {mover.process.poll()} after "
                      f"{time.monotonic() - began:.1f} s")

    def await_moment(self, mover: Mover, moment: str) -> None:
        if moment == scenarios.STARTING:
            let_run(mover, self.random.random() / 4)
        elif moment == scenarios.FORWARDING:
            let_run(mover, 10, lambda: TURN.lower() in mover.output.lower())
        else:
            with contextlib.suppress(AMQPError), self.source.channel() as channel:
                self.await_taking(mover, channel, 2 if moment == scenarios.BEFORE else 10)

    def await_taking(self, mover: Mover, channel: Any, seconds: float) -> None:
        watched = self.random.sample([one.name for one in self.queues if not one.has_consumer], 2)

        def count() -> int:
            return sum(channel.queue_declare(name, passive=True).method.message_count
                       for name in watched)

        first = count()
        let_run(mover, seconds, lambda: count() < first)

    def run_disturbed(self, run: Run, is_repeat: bool) -> None:
        print(f"\n{run}")
        self.refill(requeues=not is_repeat)
        if self.random.random() < 0.7:
            self.drain_destination()  # The command takes nothing while there is no room.
        confirmed, received = set(self.ledger.confirmed), set(self.ledger.received)
        with contextlib.ExitStack() as fault:
            if run.moment == scenarios.BEFORE:
                fault.enter_context(getattr(self.faults, run.fault)())
            with self.command(*run.options) as mover:
                self.await_moment(mover, run.moment)
                if run.moment != scenarios.BEFORE:
                    fault.enter_context(getattr(self.faults, run.fault)())
                let_run(mover, run.fault_s)
                if run.recovers:
                    fault.close()
                    let_run(mover, 15 if "--no-wait" in run.options else 3)
                mover.process.send_signal(run.signal)
                code = mover.end()
        assert code in (0, 65, 69, 75) or -code == run.signal == signal.SIGKILL, f"exit code {code}"
        if "--read-as" in run.options or run.fault == scenarios.SOURCE_FAILURE:
            # One read competes with the consumers, and an interruption requeues its window.
            self.may_be_late |= self.ledger.published - received
        if code == 0:
            self.check_arrived(confirmed, in_transit=PREFETCH)

    def run_to_end(self, options: tuple[str, ...]) -> None:
        print(f"\nThe last run: {options}")
        self.refill()
        with contextlib.ExitStack() as clients, self.command(*options) as mover:
            def consume(queue: str) -> Consumer:
                return clients.enter_context(Consumer(self.ledger, [self.destination], queue))

            consume("bounded")
            let_run(mover, 2 * timing.HANG_S, lambda: TURN.lower() in mover.output.lower())
            assert TURN.lower() in mover.output.lower(), "the destination has not caught up"
            expiring = [queue.name for queue in self.queues if queue.expires_soon]
            let_run(mover, scenarios.EXPIRES_S + 1 if expiring else 0)
            for name, consumer in self.consumers.items():
                consume(name).await_working()
                if name not in expiring:
                    consumer.leave()
            self.publisher.leave()
            for name in expiring:
                self.empty_and_leave(name)
            publisher = Publisher(self.ledger, [self.destination], list(self.consumers))
            clients.enter_context(publisher).await_working()
            code = mover.end()
            publisher.leave()
            for name in (*self.consumers, "bounded"):
                self.await_received(name)
        self.check_arrived(self.ledger.confirmed)
        assert code == 0, f"the last run exited with {code}"
        for name in {DEAD_LETTERS, *self.ledger.queues} - set(expiring):
            assert self.ready_at_source(name) == 0, f"messages are left in '{name}'"

    def await_received(self, queue: str) -> None:
        def missing() -> list[int]:
            return by_queue(self.ledger.confirmed - self.ledger.received).get(queue, [])

        with contextlib.suppress(AssertionError):
            wait_until(lambda: not missing())
        assert not missing(), f"confirmed, but no consumer of '{queue}' has received: {missing()}"

    def empty_and_leave(self, queue: str) -> None:
        """On a busy machine, the source could delete the queue before the command reads it."""
        self.consumers[queue].pause_s = 0
        self.await_received(queue)
        self.consumers[queue].abort()

    def drain_destination(self) -> None:
        for name in (DEAD_LETTERS, *self.ledger.queues):
            with contextlib.suppress(AMQPError):  # The messages of an absent queue stay missing.
                self.ledger.drain(self.destination, name)

    def check_arrived(self, expected: set[MessageId], in_transit: int = 0) -> None:
        """`in_transit` messages may be on their way to each of the source's consumers."""
        self.drain_destination()
        lost = {name: numbers for name, numbers in by_queue(expected - self.ledger.received).items()
                if len(numbers) > (in_transit if name in self.consumers else 0)}
        assert not lost, f"confirmed, but neither consumed nor at the destination: {lost}"
        assert not self.ledger.violations, "\n".join(self.ledger.violations[:20])
        left = list(self.saved.rglob("*.messages"))
        assert not left, f"saved messages are left: {left}"

    def check_order(self) -> None:
        for name, consumer in self.consumers.items():
            numbers = [one for one in consumer.numbers if (name, one) not in self.may_be_late]
            back = [pair for pair in itertools.pairwise(numbers) if pair[0] >= pair[1]]
            assert not back, f"the source's consumer of '{name}' went back: {back}"


def check_live_move(seed: int, rabbits: list, pool: BrokerPool, fault_count: int) -> None:
    chosen = scenarios.generate(seed, fault_count, len(rabbits))
    print(f"To repeat this, run the test with --seeds {seed}", *chosen.queues, sep="\n")
    migration = Migration(seed, chosen.queues, rabbits, pool)
    migration.start_source()
    previous_fault = ""
    for run in chosen.runs:
        migration.run_disturbed(run, is_repeat=run.fault == previous_fault)
        previous_fault = run.fault
    migration.run_to_end(chosen.last_options)
    migration.check_order()
    print(f"All {len(migration.ledger.confirmed)} confirmed messages were found.")
