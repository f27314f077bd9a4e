"""Messages of every protocol in queues of every type, for consumers of every protocol."""

from feature import MESSAGES, Feature, Observations
from protocol_clients.amqp091 import Amqp091
from protocol_clients.amqp10 import Amqp10
from protocol_clients.stomp12 import Stomp


class MixedProtocols(Feature):
    def build(self) -> None:
        """All queues get the same messages."""
        key = self.name()
        self.queues = {
            self.add_queue(kind=kind, name=self.name(), keeps_flags=True): (kind, protocol)
            for kind in ("classic", "quorum", "stream") for protocol in (Amqp091, Amqp10, Stomp)}
        for queue in self.queues:
            self.amqp.channel.queue_bind(queue, "amq.topic", key)
        self.publish_mixed(key, each=5)
        self.amqp.channel.basic_publish("amq.topic", key, b"")

    def observe(self) -> Observations:
        for queue, (kind, protocol) in self.queues.items():
            self.amqp.put(queue, "end")
            yield (MESSAGES, f"{kind} queue read by {protocol.__name__.lower()}",
                   self.client(protocol).read(queue, kind == "stream"))
