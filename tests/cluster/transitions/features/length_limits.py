"""Queues at or above a length limit from an argument, a policy or an operator policy."""

import re

from feature import DAY_MS, LIMITS, MESSAGES, Feature, Observations


class LengthLimits(Feature):
    def add_policy(self, kind: str, pattern: str, priority: int, definition: dict) -> None:
        self.put(kind, self.vhost, self.unusual_name(), pattern=pattern, priority=priority,
                 definition=definition, **{"apply-to": "queues"})

    def add_full_queue(self, origin: str, overflow: str) -> str:
        name, limit = self.name(), self.random.randint(2, 4)
        # A quorum queue of RabbitMQ accepts more than its limit.
        kind = "classic" if self.is_from_rabbitmq and overflow != "drop-head" else ""
        arguments = {"x-overflow": overflow} | ({} if origin else {"x-max-length": limit})
        self.add_queue(arguments, kind, name)
        for number in range(limit if overflow == "drop-head" or not origin else limit + 2):
            self.amqp.put(name, f"old-{number}")
        if origin:
            self.add_policy(origin, f"^{re.escape(name)}$", 2, {"max-length": limit})
        return name

    def build(self) -> None:
        # These two reach the queues of other features too.
        self.add_policy("operator-policies", ".*", 0, {"max-length": 9000})
        self.add_policy("policies", ".*", -1, {"message-ttl": 2 * DAY_MS})
        self.add_policy("policies", f"^{self.tag}", 1, {"max-length": 100})
        self.queues = [self.add_full_queue(origin, overflow)
                       for origin in ("", "policies", "operator-policies")
                       for overflow in ("drop-head", "reject-publish")]

    def observe(self) -> Observations:
        for queue in self.queues:
            yield MESSAGES, queue, self.amqp.drain(queue)
            answers = [self.amqp.offer("", queue, f"new-{number}") for number in range(5)]
            yield LIMITS, queue, (answers, self.amqp.drain(queue)["order"])
