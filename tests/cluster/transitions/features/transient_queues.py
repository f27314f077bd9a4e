"""A queue that is not durable."""

from comparison import Loss
from feature import FLAGGED_FOR_OWN_TTLS, MESSAGES, Feature, Observations


class TransientQueues(Feature):
    losses = (Loss(["restart", "failover", "replaced_disk", "upgrade", "archived_log",
                    "archived_state"],
                   "develop/queues.md#queues", "A transient queue is lost with its node."),
              FLAGGED_FOR_OWN_TTLS)

    def build(self) -> None:
        self.queue = self.unusual_name()
        self.amqp.channel.queue_declare(self.queue, durable=False)
        self.fill(self.queue)

    def observe(self) -> Observations:
        yield MESSAGES, self.queue, self.amqp.drain(self.queue)
