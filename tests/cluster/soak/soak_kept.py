"""A queue and a stream that keep their messages for the whole run.

The flows' queues are mostly empty, so these two show whether a restored node is complete.
"""

import itertools
import math
import random
from collections.abc import Mapping, Sequence

import archiving
import fleet
from ledgers import read_ledger
from soak_cluster import Endpoint
from soak_load import PUBLISH_INTERVAL_S, STALL_S, Load, Steps
from soak_queues import PREFETCH, connect

QUEUE, STREAM = "kept", "kept-stream"
BODY_SIZES = [10] * 100 + [100] * 80 + [1000] * 17 + [10_000] * 2 + [50_000]


def check_bodies(subject: str, found: Sequence[bytes], confirmed_ms: Mapping[bytes, float],
                 before_ms: int) -> None:
    """`confirmed_ms` has all bodies in the order of sending, with infinity for no confirm."""
    assert confirmed_ms.keys() >= set(found), f"{subject} has a wrong message"
    assert len(set(found)) == len(found), f"{subject} has a message twice"
    required = [body for body, ms in confirmed_ms.items() if ms < before_ms]
    assert required, f"nothing was confirmed for {subject} before {archiving.time_text(before_ms)}"
    present = [body for body in found if confirmed_ms[body] < before_ms]
    assert len(present) == len(required), (
        f"{subject} has {len(present)} of the {len(required)} messages that were confirmed before "
        f"{archiving.time_text(before_ms)}")
    assert present == required, f"{subject} has changed the order of its messages"


class KeptMessages:
    def __init__(self) -> None:
        self.confirmed_ms: dict[str, dict[bytes, float]] = {QUEUE: {}, STREAM: {}}

    def start(self, load: Load) -> None:
        with connect(load.nodes[0]) as connection:
            for name, kind in ((QUEUE, "classic"), (STREAM, "stream")):
                connection.channel().queue_declare(name, durable=True,
                                                   arguments={"x-queue-type": kind})
        load.add_sender("kept publisher", self.publish, load.nodes, PUBLISH_INTERVAL_S)

    def publish(self, node: Endpoint) -> Steps:
        with connect(node) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            while True:
                for name, times in self.confirmed_ms.items():
                    body = b"%d " % len(times) + random.randbytes(random.choice(BODY_SIZES))
                    times[body] = math.inf
                    channel.basic_publish("", name, body, mandatory=True)
                    times[body] = archiving.now_ms()
                yield True

    def check(self, node: fleet.Node, before_ms: int) -> None:
        """It consumes the queue's messages."""
        with node.connect() as connection:
            for name, arguments in ((QUEUE, {}), (STREAM, {"x-stream-offset": "first"})):
                subject, channel, found = f"{name} on {node.name}", connection.channel(), []
                count = channel.queue_declare(name, passive=True).method.message_count
                counts = read_ledger(archiving.api(node), name) or {}
                assert counts.get("opening", 0) + counts.get("received", 0) == count, (
                    f"{subject} has {count} messages, but the ledger {counts}")
                channel.basic_qos(prefetch_count=PREFETCH)
                deliveries = channel.consume(name, arguments=arguments, inactivity_timeout=STALL_S)
                for method, _, body in itertools.islice(deliveries, count):
                    assert method, f"{subject} has delivered {len(found)} of {count} messages"
                    channel.basic_ack(method.delivery_tag)
                    found.append(body)
                check_bodies(subject, found, self.confirmed_ms[name].copy(), before_ms)
