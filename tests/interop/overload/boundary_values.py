"""Values: seeded names, numbers, headers and arguments at and around the limits."""

import decimal
import itertools
import random
from collections.abc import Mapping, Sequence
from typing import Any

TEN_YEARS_MS = 315_360_000_000
NUMBERS = [0, 1, 2, 255, 256, 2**31 - 1, 2**32, TEN_YEARS_MS, 2**63 - 1, -1]
FILLERS = 'aaaé😀./% "\\:#*+\n\x01'
AGES = ["1s", "1D", "100Y", f"{2**31}Y"]
# Warren interprets these, so a message with one of them may be delayed, or dropped as a duplicate.
CONTROL_HEADERS = ["x-publisher-id", "x-publisher-sequence", "x-delay", "x-delay-level",
                   "x-prepare-id", "x-commit-id", "x-rollback-id", "CC", "BCC"]
OTHER_HEADERS = ["key", "x-death", "x-delivery-count", "x-first-death-queue", "x-stream-offset",
                 "x-stream-filter-value", "x-deduplication-header", "x-cache-ttl", "x-routing-key",
                 "x-exchange", "x-received-from", "x-mqtt-publish-qos", "x-opt-reply-to-topic"]


class Values(random.Random):
    def __init__(self, seed: int) -> None:
        super().__init__(seed)
        self.numbers = itertools.count()

    def some(self, choices: Mapping[str, Sequence[Any]], most: int = 3) -> dict[str, Any]:
        keys = self.sample(list(choices), self.randint(0, min(most, len(choices))))
        return {key: self.choice(choices[key]) for key in keys}

    def text(self, most: int = 255, prefix: str = "", fillers: Sequence[str] = FILLERS) -> str:
        """At most that many bytes."""
        size = self.choice([size for size in (0, 1, 12, 249, 254, 255, 256, most) if size <= most])
        filler = self.choice(fillers)
        return prefix + filler * ((size - len(prefix)) // len(filler.encode()))

    def name(self, most: int = 255, fillers: Sequence[str] = FILLERS) -> str:
        return self.text(most, f"any{next(self.numbers)}", fillers)

    def value(self) -> Any:
        """One that both JSON and AMQP can express."""
        nested: Any = 1
        for _ in range(self.choice([1, 30, 31, 32, 60])):
            nested = self.choice([[nested], {"a": nested}])
        return self.choice([self.text(65535), self.text(), self.choice(NUMBERS), True, None, [], {},
                            [self.text(256)], nested])

    def header_names(self, most: int = 255) -> list[str]:
        return [self.choice([self.text(most), self.choice(CONTROL_HEADERS),
                             self.choice(OTHER_HEADERS)]) for _ in range(self.randrange(3))]

    def headers(self, most: int = 255) -> dict[str, Any]:
        return {name: self.value() for name in self.header_names(most)}

    def text_headers(self, most: int) -> dict[str, str]:
        return {name: self.choice([self.text(most), str(self.choice(NUMBERS))])
                for name in self.header_names(256)}

    def amqp_headers(self) -> dict[str, Any]:
        return self.headers() | self.some({"other": [b"\xff\0", decimal.Decimal("-1.5"), -2**63]})

    def properties(self, most: int = 255) -> dict[str, Any]:
        texts = ("content_type", "content_encoding", "correlation_id", "reply_to", "message_id")
        return self.some({**{key: [self.text(most)] for key in texts}, "priority": [0, 9, 255],
                          "timestamp": [0, 2**32, 2**63 - 1], "delivery_mode": [1, 2],
                          "expiration": [str(2**31), str(TEN_YEARS_MS)]})

    def mqtt_properties(self) -> dict[str, Any]:
        return {"user_properties": list(self.text_headers(65535).items()), **self.some({
            "content_type": [self.text(65535)], "response_topic": [self.name(65535)],
            "correlation_data": [b"", b"\xff" * 256, b"a" * 65535], "payload_format": [0, 1],
            "message_expiry": [2**31, 2**32 - 1]})}

    def queue_settings(self) -> dict[str, Any]:
        """With the keys of a policy."""
        return self.some({
            "message-ttl": NUMBERS, "max-length": NUMBERS, "max-length-bytes": NUMBERS,
            "expires": [2**31, TEN_YEARS_MS], "overflow": ["drop-head", "reject-publish-dlx"],
        }, 2) | self.choice([{}, {"dead-letter-exchange": self.choice(["", self.name(256)]),
                                  "dead-letter-routing-key": self.text(65535)}])

    def queue_arguments(self) -> dict[str, Any]:
        kind = self.choice(["classic", "quorum", "stream"])
        if kind == "stream":
            settings = self.some({"max-age": AGES, "max-length-bytes": NUMBERS,
                                  "stream-max-segment-size-bytes": NUMBERS,
                                  "compaction-key": ["key", self.text(256)]}, 2)
        else:
            settings = self.queue_settings() | self.some({
                "max-priority": [1, 255], "delivery-limit": NUMBERS, "order-key": ["key"],
                "message-deduplication": [True], "other": [self.value()]}, 1)
        return {"x-queue-type": kind} | {f"x-{key}": value for key, value in settings.items()}
