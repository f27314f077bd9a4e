"""Retained messages, of which some have been replaced or deleted."""

import time

from feature import MESSAGES, Feature, Observations
from protocol_clients import content, mqtt


class MqttRetained(Feature):
    def build(self) -> None:
        publisher = self.client(mqtt.Mqtt)
        self.topics = [f"{self.tag}/{rest}" for rest in ("a", "b", "ü/c", "d", "deleted")]
        self.state.retained_topics += self.topics
        for number, topic in enumerate(self.topics + self.random.sample(self.topics, 2)):
            publisher.send(topic, content.text_body(f"value-{number}", self.random).encode(),
                           self.random.randint(1, publisher.highest_qos), retain=True,
                           **mqtt.random_properties(self.random))
        publisher.send(self.topics[-1], b"", retain=True)

    def observe(self) -> Observations:
        asked = time.monotonic()
        peer = self.mqtt_session(self.name(), clean=True, session_expiry=0)
        self.client(mqtt.Mqtt).send(f"{self.tag}/end", content.END, retain=True)
        # RabbitMQ finds no retained message with a wildcard.
        for topic in [*self.topics, f"{self.tag}/end"]:
            peer.subscribe(topic, qos=1 if self.is_from_rabbitmq else 2)
        yield MESSAGES, "retained", self.describe_mqtt(mqtt.receive_until_end(peer), asked)
        peer.disconnect()
