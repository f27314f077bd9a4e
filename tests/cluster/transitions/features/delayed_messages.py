"""Delayed messages and retries. Some fall due during the transition, and must arrive once."""

from feature import DAY_MS, MESSAGES, ONLY_WARREN, ROUTING, TIMERS_S, Feature, Observations
from running_broker import api_path
from warren_cluster import wait_until

DUE_SOON = 24


class DelayedMessages(Feature):
    products = ONLY_WARREN

    def build(self) -> None:
        self.exchange = self.add_exchange("x-delayed-message", {"x-delayed-type": "topic"})
        self.soon = self.add_queue()
        self.late = self.add_queue({"x-delayed-retry-type": "all", "x-delayed-retry-min": DAY_MS})
        self.amqp.channel.queue_bind(self.soon, self.exchange, "soon.#")
        self.amqp.put(self.late, "retry")
        with self.amqp.own_channel() as channel:
            channel.basic_reject(channel.basic_get(self.late)[0].delivery_tag, requeue=True)
        self.amqp.put(self.late, "tomorrow", headers={"x-delay": DAY_MS})
        self.amqp.put(self.late, "by level", headers={"x-delay-level": "2h"})
        self.amqp.put(self.late, "ready")

    def start_timers(self) -> None:
        for number in range(1, DUE_SOON + 1):
            delay_ms = (TIMERS_S - 1) * 1000 * number**2 // DUE_SOON**2
            self.amqp.offer(self.exchange, "soon", f"due-{number}", headers={"x-delay": delay_ms})

    def delayed(self, queue: str) -> int:
        return self.broker.api.get(api_path("queues", self.vhost, queue))["messages_delayed"]

    def observe(self) -> Observations:
        wait_until(lambda: not self.delayed(self.soon), what="the short delays to end")
        yield MESSAGES, "due", self.amqp.drain(self.soon)
        yield MESSAGES, "ready", self.amqp.drain(self.late)
        yield MESSAGES, "still delayed", self.delayed(self.late)
        yield ROUTING, "probes", self.route(
            [(self.exchange, key, {}) for key in ("soon.a", "other")], [self.soon])
