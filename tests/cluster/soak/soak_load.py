"""Runs the soak's clients, each in a thread, and checks their progress and their ledgers."""

import collections
import contextlib
import functools
import itertools
import threading
import time
from collections.abc import Callable, Generator, Iterator, Sequence
from typing import Any

from soak_ledger import Ledger

STALL_S = 180
# A client that gave up sooner would reconnect, and so hide a request that is never answered.
CLIENT_TIMEOUT_S = 2 * STALL_S
PUBLISH_INTERVAL_S = 1
STEPS_PER_NODE = 150
RETRY_S = 1
# A stream keeps the messages of about ten minutes, so a consumer stalls before it can miss any.
RETENTION_BYTES = 16 << 20

# A client connects to the node in its first argument. It yields True after each piece of work, and
# False about once a second while there is none. When it returns or fails, it is started again.
Steps = Generator[bool]
Client = Callable[..., Steps]


def report(text: str) -> None:
    """The time is in UTC, as in the nodes' logs."""
    print(f"{time.strftime('%H:%M:%S', time.gmtime())} {text}\n", end="", flush=True)


def end(threads: Sequence[threading.Thread], stop: threading.Event) -> None:
    stop.set()
    for thread in threads:
        thread.join(STALL_S)
        assert not thread.is_alive(), f"{thread.name} hangs"


class Load:
    def __init__(self, nodes: Sequence[Any]) -> None:
        self.nodes = nodes
        self.ledgers: list[Ledger] = []
        self.progress: dict[str, int] = {}
        self.errors: collections.Counter[str] = collections.Counter()
        self.sender_starts: list[Callable[[], threading.Thread]] = []
        self.senders: list[threading.Thread] = []
        self.receivers: list[threading.Thread] = []
        self.stop_sending, self.stop_receiving = threading.Event(), threading.Event()

    def add_flow(self, name: str, publish: Client, consume: Client, is_shared: bool = True) -> None:
        """Each node gets a publisher, and one consumer goes from node to node. In a shared flow, a
        second one stays on the first node, where a leak of its connection would add up."""
        ledger = Ledger(name)
        self.ledgers.append(ledger)
        for number, node in enumerate(self.nodes, 1):
            self.add_sender(f"{name} publisher {number}", lambda at: publish(at, ledger), [node],
                            PUBLISH_INTERVAL_S)
        self.add_receiver(f"{name} consumer", lambda at: consume(at, ledger), self.nodes)
        if is_shared:
            self.add_receiver(f"{name} consumer 1", lambda at: consume(at, ledger), self.nodes[:1])

    def add_sender(self, name: str, client: Client, nodes: Sequence[Any], rest_s: float) -> None:
        start = functools.partial(self.spawn, name, client, nodes, rest_s, self.stop_sending)
        self.sender_starts.append(start)
        self.senders.append(start())

    def add_receiver(self, name: str, client: Client, nodes: Sequence[Any]) -> None:
        self.receivers.append(self.spawn(name, client, nodes, 0, self.stop_receiving))

    def spawn(self, name: str, client: Client, nodes: Sequence[Any], rest_s: float,
              stop: threading.Event) -> threading.Thread:
        def run() -> None:
            reported_at = None
            for turn in itertools.count(len(self.progress)):
                move_at = self.progress[name] + STEPS_PER_NODE if len(nodes) > 1 else None
                try:
                    with contextlib.closing(client(nodes[turn % len(nodes)])) as steps:
                        for has_worked in steps:
                            self.progress[name] += has_worked
                            if stop.wait(rest_s) or self.progress[name] == move_at:
                                break
                except Exception as error:  # If it persists, the client counts as stalled.
                    self.errors[name] += 1
                    if reported_at != self.progress[name] or self.errors[name] % 60 == 0:
                        report(f"    {name}: {error!r:.300}")
                    reported_at = self.progress[name]
                    stop.wait(RETRY_S)
                if stop.is_set():
                    return

        self.progress[name] = 0
        thread = threading.Thread(target=run, name=name, daemon=True)
        thread.start()
        return thread

    def messages(self) -> int:
        return sum(len(ledger.received) for ledger in self.ledgers)

    def check(self, wait: Callable[[], None], limit_s: float = STALL_S) -> None:
        """Waits until every client has worked, and all messages confirmed so far have arrived."""
        before = {} if self.stop_sending.is_set() else dict(self.progress)
        awaited = {ledger: ledger.missing() for ledger in self.ledgers}
        deadline = time.monotonic() + limit_s
        while True:
            pending = [f"{name} has stalled" for name, count in before.items()
                       if self.progress[name] == count]
            pending += [f"{ledger.name} has lost {len(lost)} messages, such as {min(lost)}"
                        for ledger, numbers in awaited.items()
                        if (lost := numbers & ledger.missing())]
            violations = [one for ledger in self.ledgers for one in ledger.violations[:5]]
            assert not violations, "; ".join(violations)
            if not pending:
                return
            assert time.monotonic() < deadline, "; ".join(pending)
            wait()

    def finish_sending(self, wait: Callable[[], None], limit_s: float = STALL_S) -> None:
        end(self.senders, self.stop_sending)
        self.check(wait, limit_s)

    @contextlib.contextmanager
    def paused(self, wait: Callable[[], None]) -> Iterator[None]:
        """Nothing is sent in the block, and all confirmed messages have arrived before it."""
        self.finish_sending(wait)
        yield
        self.stop_sending.clear()
        self.senders = [start() for start in self.sender_starts]

    def finish(self, wait: Callable[[], None], limit_s: float = STALL_S) -> None:
        self.finish_sending(wait, limit_s)
        end(self.receivers, self.stop_receiving)
        self.check(wait, limit_s)
