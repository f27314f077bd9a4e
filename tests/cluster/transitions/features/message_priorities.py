"""Priority queues, of which a part has been consumed."""

from feature import MESSAGES, Feature, Observations


class MessagePriorities(Feature):
    def build(self) -> None:
        self.queues = [self.add_queue({"x-max-priority": self.random.randint(2, 9)}, "classic",
                                      keeps_flags=True)]
        if not self.is_from_rabbitmq:  # Its quorum queues have only two priorities.
            self.queues.append(self.add_queue(kind="quorum"))
        for queue in self.queues:
            self.fill(queue, each=2, priorities=[1, 2, 5, 9, 200])
            self.amqp.channel.basic_get(queue, auto_ack=True)

    def observe(self) -> Observations:
        for queue in self.queues:
            self.amqp.put(queue, "new", priority=2)
            yield MESSAGES, queue, self.amqp.drain(queue)
