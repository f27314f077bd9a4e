"""The age of a queue's oldest message, and the timestamp of its head."""

import time

from feature import MESSAGES, ONLY_WARREN, Feature, Observations
from running_broker import api_path
from warren_cluster import wait_until

# An age is rounded down, and a change of leader may shift the time a little.
TOLERANCE_S = 2


class MessageAges(Feature):
    products = ONLY_WARREN

    def build(self) -> None:
        self.queue = self.add_queue()
        self.began = time.monotonic()
        self.amqp.put(self.queue, "old", timestamp=1_700_000_000)
        self.confirmed = time.monotonic()

    def observe(self) -> Observations:
        def row() -> dict:
            found = self.broker.api.get(api_path("queues", self.vhost, self.queue))
            is_known = found.get("messages") == 0 or found.get("head_message_timestamp")
            return found if is_known else {}

        least = time.monotonic() - self.confirmed - self.state.standstill_s - TOLERANCE_S
        found = wait_until(row, what="the queue's head")
        most = time.monotonic() - self.began + TOLERANCE_S
        age = found["oldest_ready_age_seconds"]
        yield MESSAGES, "age", "right" if age is not None and least <= age <= most else age
        yield MESSAGES, "head timestamp", found["head_message_timestamp"]
