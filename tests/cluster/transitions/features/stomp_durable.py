"""A durable STOMP subscription whose client is offline."""

from feature import FLAGGED_FOR_OWN_TTLS, SESSIONS, Feature, Observations
from protocol_clients import content
from protocol_clients.stomp12 import Stomp


class StompDurable(Feature):
    losses = (FLAGGED_FOR_OWN_TTLS,)

    def subscribe(self) -> Stomp:
        client = Stomp(self.broker, self.vhost)
        client.subscribe(f"/topic/{self.tag}.*", "inbox", durable="true",
                         **{"auto-delete": "false"})
        return client

    def build(self) -> None:
        self.subscribe().close()
        self.publish_mixed(f"{self.tag}.in")

    def observe(self) -> Observations:
        client = self.subscribe()
        self.amqp.channel.basic_publish("amq.topic", f"{self.tag}.in", content.END)
        yield SESSIONS, "resumed", client.receive_until_end()
        client.close()
