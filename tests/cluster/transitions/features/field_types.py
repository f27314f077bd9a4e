"""A message with every field type of its protocol, between the messages of other protocols."""

from amqp10_peer import section
from comparison import Loss
from feature import MESSAGES, Feature, Observations
from protocol_clients import amqp10
from protocol_clients.amqp091 import FIELDS
from running_broker import api_path


class FieldTypes(Feature):
    losses = (Loss(["move"], "reference/migration.md#messages-of-several-protocols",
                   "RabbitMQ fails to convert a decimal, which may flag the first message.",
                   "all fields > redelivered$"),)

    def build(self) -> None:
        self.for_091, self.for_10 = (self.add_queue(keeps_flags=True) for _ in range(2))
        self.amqp.put(self.for_091, "all fields", headers=FIELDS)
        self.amqp.put(self.for_091, "an empty table", headers={})
        self.fill(self.for_091)
        self.fill(self.for_10)
        self.client(amqp10.Amqp10).send(
            "/" + api_path("queues", self.for_10),
            section(amqp10.APPLICATION, amqp10.VALUES | amqp10.NATIVE_VALUES)
            + section(amqp10.VALUE, "<<all values>>"))

    def observe(self) -> Observations:
        yield MESSAGES, "AMQP 0-9-1", self.amqp.drain(self.for_091)
        self.amqp.put(self.for_10, "end")
        yield MESSAGES, "AMQP 1.0", self.client(amqp10.Amqp10).read(self.for_10, is_stream=False)
