"""A consumer that is connected during the transition, and holds unacknowledged messages."""

from comparison import Loss
from feature import MESSAGES, Feature, Observations
from protocol_clients import amqp10
from running_broker import api_path


class HeldMessages(Feature):
    losses = (Loss(["export"], "migrate/definitions.md#what-an-import-does",
                   "Definitions have no messages."),)

    def build(self) -> None:
        self.queue = self.add_queue(kind="classic")
        for number in range(6):
            self.amqp.put(self.queue, f"held-{number}")
        peer = amqp10.open_session(self.broker, self.vhost)
        link = peer.receiver("/" + api_path("queues", self.queue), credit=6)
        for _ in range(6):
            link.receive()
        self.state.open_connections.append(peer.socket)

    def observe(self) -> Observations:
        self.amqp.await_count(self.queue, 6)
        yield MESSAGES, self.queue, self.amqp.drain(self.queue)
