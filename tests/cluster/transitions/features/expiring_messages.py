"""Messages and a queue whose time to live ends during or soon after the transition."""

from comparison import Loss
from feature import MESSAGES, TIMERS_S, Feature, Observations
from protocol_clients import content
from running_broker import api_path
from warren_cluster import wait_until

TTL_MS = (TIMERS_S - 1) * 1000


class ExpiringMessages(Feature):
    losses = (Loss(["export"], "migrate/definitions.md#what-an-import-does",
                   "Definitions have no messages."),)

    def build(self) -> None:
        self.expired = self.add_queue()
        to_expired = {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": self.expired}
        self.by_queue = self.add_queue(to_expired | {"x-message-ttl": TTL_MS})
        self.by_message = self.add_queue(to_expired)

    def start_timers(self) -> None:
        self.amqp.put(self.by_queue, "by the queue")
        self.amqp.put(self.by_message, "by itself", expiration=str(TTL_MS))
        self.amqp.put(self.by_message, "alive", expiration="3600000")
        self.unused = self.add_queue({"x-expires": TTL_MS})

    def settle(self) -> None:
        path = api_path("queues", self.vhost, self.unused)
        wait_until(lambda: self.broker.api.ask("GET", path).status == 404, interval=0.2,
                   what="the unused queue to expire")

    def observe(self) -> Observations:
        labels: set[str] = set()  # A fault may duplicate a dead letter.

        def have_expired() -> bool:
            labels.update(content.label_of(body) for body, _ in self.amqp.take_all(self.expired))
            return len(labels) >= 2

        wait_until(have_expired, what="two messages to expire")
        yield MESSAGES, "expired", sorted(labels)
        yield MESSAGES, "left", [self.amqp.drain(queue)["order"]
                                 for queue in (self.by_queue, self.by_message)]
