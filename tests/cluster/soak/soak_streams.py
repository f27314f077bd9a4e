"""The flow of the stream protocol, through rstream. Its consumer resumes at a stored offset."""

import asyncio
import contextlib
from collections.abc import Coroutine, Iterator
from typing import Any

import rstream
from rstream.recovery import BackOffRecoveryStrategy
from soak_cluster import Endpoint
from soak_ledger import Ledger
from soak_load import CLIENT_TIMEOUT_S, RETENTION_BYTES, Load, Steps

STREAM = "stream"


class Session:
    """Runs a producer or a consumer in the calling thread."""

    def __init__(self, runner: asyncio.Runner, kind: Any, node: Endpoint) -> None:
        self.runner = runner
        self.events: asyncio.Queue = asyncio.Queue()
        self.client = kind(*node.address("stream"), username="guest", password="guest",
                           on_close_handler=self.events.put_nowait, max_retries=1,
                           recovery_strategy=BackOffRecoveryStrategy(False))

    def run(self, call: Coroutine, timeout: float = CLIENT_TIMEOUT_S) -> Any:
        return self.runner.run(asyncio.wait_for(call, timeout))

    def next_event(self, timeout: float = CLIENT_TIMEOUT_S) -> Any:
        event = self.run(self.events.get(), timeout)
        assert not isinstance(event, rstream.OnClosedErrorInfo), event
        return event


@contextlib.contextmanager
def connect(kind: Any, node: Endpoint) -> Iterator[Session]:
    with asyncio.Runner() as runner:
        session = Session(runner, kind, node)
        try:
            session.run(session.client.start())
            yield session
        finally:
            session.run(session.client.close(), 10)


def publish(node: Endpoint, ledger: Ledger) -> Steps:
    with connect(rstream.Producer, node) as session:
        while True:
            with ledger.sending() as body:
                session.run(session.client.send_batch(
                    STREAM, [rstream.AMQPMessage(body=body)],
                    on_publish_confirm=session.events.put_nowait))
                outcome = session.next_event()
                assert outcome.is_confirmed, outcome
            yield True


def consume(node: Endpoint, ledger: Ledger) -> Steps:
    with connect(rstream.Consumer, node) as session:
        try:
            offset = session.run(session.client.query_offset(STREAM, "reader")) + 1
        except rstream.OffsetNotFound:
            offset = 0
        session.run(session.client.subscribe(
            STREAM, lambda *delivery: session.events.put_nowait(delivery),
            decoder=rstream.amqp_decoder, offset_specification=rstream.ConsumerOffsetSpecification(
                rstream.OffsetType.OFFSET, offset)))
        while True:
            try:
                message, context = session.next_event(1)
            except TimeoutError:
                yield False
                continue
            ledger.receive(bytes(message.body), context.offset)
            if context.offset % 10 == 0:
                session.run(session.client.store_offset(STREAM, "reader", context.offset))
            yield True


def create_stream(node: Endpoint, name: str) -> None:
    with connect(rstream.Producer, node) as session:
        session.run(session.client.create_stream(name, {"max-length-bytes": RETENTION_BYTES}))


def start(load: Load) -> None:
    create_stream(load.nodes[0], STREAM)
    load.add_flow(STREAM, publish, consume, is_shared=False)
