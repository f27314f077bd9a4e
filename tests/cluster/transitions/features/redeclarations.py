"""An application declares its queues and exchanges again at each start, with the same arguments."""

from feature import DEFINITIONS, Feature, Observations
from protocol_clients.amqp091 import Field


class Redeclarations(Feature):
    def integer(self, value: int) -> Field:
        return Field(self.random.choice("bBsuIil"), value)

    def build(self) -> None:
        choices = [
            {}, {"x-max-priority": self.integer(5), "x-queue-mode": "lazy", "owner": "shop"},
            {"x-queue-type": "classic", "x-single-active-consumer": True,
             "x-max-length": self.integer(100), "x-overflow": "reject-publish-dlx",
             "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "undefined"},
            {"x-queue-type": "quorum", "x-delivery-limit": self.integer(3),
             "x-consumer-timeout": Field("l", 600_000), "x-queue-leader-locator": "balanced",
             "x-quorum-initial-group-size": self.integer(1)},
            {"x-queue-type": "stream", "x-max-age": "7D", "x-max-length-bytes": Field("l", 2**40)}]
        self.calls = [("queue_declare", {"queue": self.unusual_name(), "arguments": arguments})
                      for arguments in choices]
        self.calls += [
            ("queue_declare", {"queue": self.unusual_name(), "auto_delete": True}),
            ("exchange_declare", {"exchange": self.unusual_name(), "exchange_type": "topic",
                                  "internal": True, "arguments": {"alternate-exchange": "a"}})]
        for method, options in self.calls:
            getattr(self.amqp.channel, method)(durable=True, **options)

    def observe(self) -> Observations:
        for method, options in self.calls:
            changes = ({"passive": True}, {}, {"auto_delete": "auto_delete" not in options})
            yield DEFINITIONS, repr(options), [
                self.amqp.attempt(method, **{"durable": True} | options | change)
                for change in changes]
