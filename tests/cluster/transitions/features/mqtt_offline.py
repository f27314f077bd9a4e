"""Offline MQTT sessions of each version and QoS, with waiting messages of every protocol."""

from feature import SESSIONS, Feature, Observations
from protocol_clients import mqtt


class MqttOffline(Feature):
    def build(self) -> None:
        self.sessions = {self.name(): (version, qos) for version in (4, 5)
                         for qos in range(mqtt.highest_qos(self.broker) + 1)}
        for client_id, (version, qos) in self.sessions.items():
            peer = self.mqtt_session(client_id, version)
            topic_filter = self.random.choice([f"{self.tag}/+", f"{self.tag}/#", f"{self.tag}/in"])
            peer.subscribe(topic_filter, qos=qos, subscription_ids=[self.random.randint(1, 999)])
            peer.disconnect()
        self.publish_mixed(f"{self.tag}.in", each=2)
        for number in range(6):
            self.client(mqtt.Mqtt).publish(f"{self.tag}.in", f"mqtt-more-{number}", self.random)

    def observe(self) -> Observations:
        for client_id, (version, qos) in self.sessions.items():
            yield SESSIONS, f"version {version} at QoS {qos}", self.read_mqtt(
                client_id, f"{self.tag}/in", version)
