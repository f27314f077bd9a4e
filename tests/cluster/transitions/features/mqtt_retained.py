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
        # RabbitMQ finds no retained message with a wildcard, and several filters have no order.
        if self.is_from_rabbitmq:
            for topic in [*self.topics, f"{self.tag}/end"]:
                peer.subscribe(topic)
            packets = sorted(mqtt.receive_until_end(peer), key=lambda packet: packet.topic)
        else:
            peer.subscribe(f"{self.tag}/#", qos=2)
            packets = mqtt.receive_until_end(peer)
        yield MESSAGES, "retained", self.describe_mqtt(packets, asked)
        peer.disconnect()
