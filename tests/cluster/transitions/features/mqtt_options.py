"""The options of an MQTT session's subscriptions, and a shared subscription."""

import time

from feature import SESSIONS, Feature, Observations
from protocol_clients import content, mqtt


class MqttOptions(Feature):
    def build(self) -> None:
        self.device = self.name()
        peer = self.mqtt_session(self.device)
        self.topics = [f"{self.tag}/{number}" for number in range(4)]
        for number, topic in enumerate(self.topics):
            peer.subscribe(topic, no_local=number % 2 == 1, retain_as_published=number >= 2,
                           subscription_ids=[self.random.randint(1, 2**28 - 1)])
        peer.subscribe(f"{self.tag}/v1.2/#", f"{self.tag}/removed", f"{self.tag}/removed-later")
        peer.unsubscribe(f"{self.tag}/removed")
        if not self.is_from_rabbitmq:
            peer.subscribe(f"$share/{self.name()}/{self.tag}/shared")
        peer.disconnect()
        self.client(mqtt.Mqtt).send(f"{self.tag}/shared", b"<<shared>>")

    def observe(self) -> Observations:
        asked = time.monotonic()
        peer = self.mqtt_session(self.device)
        yield SESSIONS, "present", peer.connack.session_present
        if not peer.connack.session_present:
            peer.disconnect()
            return
        other = self.client(mqtt.Mqtt)
        if not self.is_from_rabbitmq:
            other.send(f"{self.tag}/shared", content.END)
            yield SESSIONS, "shared", self.describe_mqtt(mqtt.receive_until_end(peer), asked)
        yield SESSIONS, "unsubscribe", peer.unsubscribe(f"{self.tag}/removed-later")
        for number, topic in enumerate(self.topics):
            peer.publish(topic, b"<<own-%d>>" % number)
            other.send(topic, b"<<retained-%d>>" % number, retain=True)
        for rest in ("removed", "removed-later", "v1.2/a"):
            other.send(f"{self.tag}/{rest}", f"<<{rest}>>".encode())
        other.send(self.topics[0], content.END)
        yield SESSIONS, "probes", self.describe_mqtt(mqtt.receive_until_end(peer), asked)
        peer.disconnect()
