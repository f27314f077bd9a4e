"""Message bodies that carry a label, and the description of received messages by their labels."""

import hashlib
import re
import time
from collections.abc import Iterable
from random import Random
from typing import Any

END = b"<<end>>"
# Nodes store a body above this size in parts.
PART_BYTES = 16384
EXPIRY_S = 3600
RECENT = "a time during this test"


def some_of(random: Random, choices: dict[str, Any]) -> dict[str, Any]:
    """All of them for some messages, and few for others."""
    share = random.choice([0.1, 0.5, 1])
    return {name: value for name, value in choices.items() if random.random() < share}


def size(random: Random) -> int:
    return random.choice([0, 10, 10, 300, 5000, 2 * PART_BYTES + 1])


def binary_body(label: str, random: Random) -> bytes:
    return f"<<{label}>>".encode() + random.randbytes(size(random))


def text_body(label: str, random: Random) -> str:
    return f"<<{label}>>" + "é" * (size(random) // 2)


def show_body(body: bytes | str) -> str:
    data = body.encode() if isinstance(body, str) else body
    if len(data) <= 80:
        return repr(data)
    return f"{data[:30]!r}... ({len(data)} bytes, {hashlib.sha256(data).hexdigest()[:12]})"


def is_recent(seconds: float) -> bool:
    """Such a time was set by the broker, and differs between two builds of a state."""
    return abs(seconds - time.time()) < 3600


def label_of(body: bytes) -> str:
    found = re.search(rb"<<([ -;=?-~]+)>>", body)
    return found[1].decode() if found else "unlabelled"


def by_label(messages: Iterable[tuple[bytes, dict[str, Any]]]) -> dict[str, Any]:
    """Takes each message's body and fields. A missing message then shifts no other."""
    described: dict[str, Any] = {"order": []}
    for body, fields in messages:
        label = label_of(body)
        while label in described:
            label += " again"
        described["order"].append(label)
        described[label] = fields
    return described
