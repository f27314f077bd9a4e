"""Queues that are bound to the exchanges for events, log lines and traces."""

from feature import ROUTING, Feature, Observations


class SystemExchanges(Feature):
    def build(self) -> None:
        if not self.is_from_rabbitmq:
            self.broker.ctl("enable", "rabbitmq_event_exchange")
        self.vhost = "/"
        self.events = self.add_queue()
        self.amqp.channel.queue_bind(self.events, "amq.rabbitmq.event", "user.deleted")
        self.amqp.channel.queue_bind(self.add_queue(), "amq.rabbitmq.log", "critical")
        self.amqp.channel.queue_bind(self.add_queue(), "amq.rabbitmq.trace", "#")

    def observe(self) -> Observations:
        self.amqp.channel.queue_purge(self.events)  # A migration deletes its temporary user.
        user = self.name()
        self.put("users", user, password="secret", tags="")
        self.broker.api.do("DELETE", f"users/{user}")
        self.amqp.await_count(self.events, 1)
        yield ROUTING, "events", [(fields["key"], fields["headers"]["name"])
                                  for _, fields in self.amqp.take_all(self.events)]
