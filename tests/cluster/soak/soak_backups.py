"""Takes backups under load, and restores each into a new node.

The flows' queues are mostly empty. The archive is therefore a queue and a stream that keep their
messages for the whole run, and get a few more before each backup.
"""

import itertools
import random
import re
import signal
from pathlib import Path

import fleet
from soak_cluster import stop
from soak_load import STALL_S, report

QUEUE, STREAM = "archive", "archive-stream"
# This queue is always full. A backup also has its delayed messages, and those that it was about to
# drop. A restore then reports that the limit has dropped some, as the manual says.
FULL_QUEUE_REPORT = re.compile(
    r"\d+ messages were restored, but queue 'bounded' in virtual host '/' holds only 20\d of its "
    r"2[01]\d messages, because of its length limit[^;\n]*\s*$")


class Archive:
    def __init__(self, node: fleet.Node, spare: fleet.Node, folder: Path) -> None:
        self.node, self.spare, self.folder = node, spare, folder
        self.bodies: list[bytes] = []

    def extend(self) -> None:
        bodies = [random.randbytes(size) for size in (10, 100, 1000, 10_000, 50_000)]
        with self.node.connect() as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            for name, kind in ((QUEUE, "classic"), (STREAM, "stream")):
                channel.queue_declare(name, durable=True, arguments={"x-queue-type": kind})
                for body in bodies:
                    channel.basic_publish("", name, body)
        self.bodies += bodies

    def check(self, node: fleet.Node) -> None:
        """The messages stay."""
        with node.connect() as connection:
            for name, arguments in ((QUEUE, {}), (STREAM, {"x-stream-offset": "first"})):
                channel = connection.channel()
                count = channel.queue_declare(name, passive=True).method.message_count
                assert count == len(self.bodies), (
                    f"{name} on {node.name} has {count} of {len(self.bodies)} messages")
                channel.basic_qos(prefetch_count=count)
                deliveries = channel.consume(name, arguments=arguments, inactivity_timeout=STALL_S)
                for (_, _, body), sent in zip(itertools.islice(deliveries, count), self.bodies,
                                              strict=True):
                    assert body == sent, f"{name} on {node.name} has a wrong message"

    def back_up(self) -> None:
        self.run(self.node, "backup", "--keep", 2, "--share", 50)
        self.run(self.node, "verify_backup")
        self.spare.start("prometheus.tcp.port = none").ready(STALL_S)
        try:
            self.run(self.spare, "restore")
        except AssertionError as failure:
            if not (expected := FULL_QUEUE_REPORT.search(str(failure))):
                raise
            report(expected[0].strip())
        self.check(self.spare)
        stop(self.spare, signal.SIGTERM)
        self.spare.wipe()

    def run(self, node: fleet.Node, *command: object) -> None:
        report(node.ctl(*command, self.folder, limit=3 * STALL_S).splitlines()[-1])
