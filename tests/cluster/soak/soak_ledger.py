"""The record of one flow of messages, from publishers to consumers. Any thread may use it."""

import contextlib
import itertools
import random
import threading
import zlib
from collections.abc import Iterator

BODY_SIZES = [100] * 10 + [1024] * 6 + [16 << 10] * 3 + [128 << 10]


def number_of(body: bytes) -> int:
    return int(body[8:body.index(b" ")])


class Ledger:
    def __init__(self, name: str) -> None:
        self.name = name
        self.numbers = itertools.count()
        self.lock = threading.Lock()
        self.awaited: set[int] = set()  # confirmed, but not yet received
        self.received: dict[int, object] = {}  # the position of each message
        self.violations: list[str] = []

    def checksum(self, content: bytes) -> bytes:
        return b"%08x" % zlib.crc32(self.name.encode() + content)

    def new_body(self) -> bytes:
        """It may be lost, unless it comes from sending()."""
        content = b"%d " % next(self.numbers) + random.randbytes(random.choice(BODY_SIZES))
        return self.checksum(content) + content

    @contextlib.contextmanager
    def sending(self) -> Iterator[bytes]:
        """Yields a new body, which counts as confirmed unless the block raises an exception."""
        body = self.new_body()
        number = number_of(body)
        yield body
        with self.lock:
            if number not in self.received:  # A delivery can overtake its confirm.
                self.awaited.add(number)

    def receive(self, body: bytes, position: object = None) -> None:
        """A message may be delivered again, but a stream must have it at only one position."""
        if body[:8] != self.checksum(body[8:]):
            self.violations.append(f"{self.name} delivered a wrong message: {body[:30]!r}")
            return
        number = number_of(body)
        with self.lock:
            self.awaited.discard(number)
            if (first := self.received.setdefault(number, position)) != position:
                self.violations.append(
                    f"{self.name} has message {number} twice, at {first} and {position}")

    def missing(self) -> set[int]:
        with self.lock:
            return set(self.awaited)
