"""A vhost's metadata, default queue type, limits and protection from deletion."""

from feature import DEFINITIONS, LIMITS, Feature, Observations
from running_broker import api_path


class VhostSettings(Feature):
    def build(self) -> None:
        self.vhost = self.add_vhost(description="für alle", tags="a,b",
                                    default_queue_type=self.random.choice(["quorum", "classic"]))
        for _ in range(2):
            self.amqp.channel.queue_declare(queue := self.name(), durable=True)
            self.amqp.put(queue, "kept")
        self.put("vhost-limits", self.vhost, "max-queues", value=3)
        self.put("vhost-limits", self.vhost, "max-connections", value=self.random.randint(50, 99))
        self.broker.api.do("POST", api_path("vhosts", self.vhost, "deletion", "protection"), {})

    def observe(self) -> Observations:
        first, second = self.name(), self.name()
        yield LIMITS, "two more queues", [self.amqp.attempt("queue_declare", name, durable=True)
                                          for name in (first, second)]
        yield DEFINITIONS, "the type of a new queue", self.broker.api.get(
            api_path("queues", self.vhost, first))["type"]
