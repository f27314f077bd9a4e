"""MQTT sessions that went offline in the middle of a QoS 1 or QoS 2 exchange."""

import mqtt_peer
from comparison import Loss
from feature import BACKUPS, ONLY_WARREN, SESSIONS, Feature, Observations
from protocol_clients.mqtt import Mqtt


class MqttInFlight(Feature):
    products = ONLY_WARREN
    losses = (Loss(BACKUPS, "operate/backup.md#what-a-backup-holds",
                   "A backup has no unfinished QoS 2 exchanges.", "a repeated publish at QoS 2"),)

    def build(self) -> None:
        self.subscriber, self.publisher, self.queue = self.name(), self.name(), self.add_queue()
        peer = self.mqtt_session(self.subscriber)
        peer.subscribe(f"{self.tag}/out", qos=2)
        self.client(Mqtt).send(f"{self.tag}/out", b"<<received>>", 2)
        peer.ack(mqtt_peer.PUBREC, peer.expect(mqtt_peer.PUBLISH).packet_id)
        peer.expect(mqtt_peer.PUBREL)
        for qos in self.random.sample([1, 2], 2):
            self.client(Mqtt).send(f"{self.tag}/out", b"<<unanswered-%d>>" % qos, qos)
            peer.expect(mqtt_peer.PUBLISH)
        peer.disconnect()
        self.amqp.channel.queue_bind(self.queue, "amq.topic", f"{self.tag}.in")
        self.publish_without_release(dup=False)

    def publish_without_release(self, dup: bool) -> None:
        peer = self.mqtt_session(self.publisher)
        peer.send(peer.publish_packet(f"{self.tag}/in", b"<<once>>", 2, dup=dup, packet_id=77))
        peer.expect(mqtt_peer.PUBREC)
        peer.disconnect()

    def observe(self) -> Observations:
        yield SESSIONS, "sent again", self.read_mqtt(self.subscriber, f"{self.tag}/out")
        self.publish_without_release(dup=True)
        yield SESSIONS, "a repeated publish at QoS 2", self.amqp.drain(self.queue)["order"]
