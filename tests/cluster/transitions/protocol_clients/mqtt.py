"""MQTT, packet by packet, so that a session can be left in the middle of an exchange."""

import time
from random import Random
from typing import Any

import mqtt_peer
import timing
from running_broker import RABBITMQ, Broker

from protocol_clients import content


def connect(broker: Broker, vhost: str, client_id: str, version: int = 5,
            **options: Any) -> mqtt_peer.Peer:
    """Resumes the session, and keeps it for an hour, unless the options say otherwise."""
    peer = mqtt_peer.Peer(broker.mqtt_address, version)
    peer.socket.settimeout(timing.HANG_S)
    options = {"clean": False, "session_expiry": 3600, "password": "guest"} | options
    connack = peer.connect(client_id, user=f"{vhost}:guest", **options)
    assert connack.reason == 0, connack
    return peer


def highest_qos(broker: Broker) -> int:
    return 1 if broker.product == RABBITMQ else 2


def random_properties(random: Random) -> dict[str, Any]:
    return content.some_of(random, {
        "payload_format": 1, "message_expiry": content.EXPIRY_S, "content_type": "text/plain",
        "response_topic": "replies/a", "correlation_data": random.choice([b"abc", b"\x01\xff"]),
        "user_properties": [("z", "1"), ("a", "2"), ("a", "3"), ("x-note", "ü")]})


def describe(packet: mqtt_peer.Packet, built: tuple[float, float], asked: float,
             ) -> tuple[bytes, dict[str, Any]]:
    """`built` is the period in which the message was published, and `asked` a time before it was
    sent to this client."""
    properties = dict(packet.properties)
    if age := content.EXPIRY_S - properties.get("message_expiry", content.EXPIRY_S):
        is_right = asked - built[1] - 1 <= age <= time.monotonic() - built[0] + 1
        properties["message_expiry"] = "reduced by " + ("its age" if is_right else f"{age} s")
    return packet.payload, {"topic": packet.topic, "qos": packet.qos, "retain": packet.retain,
                            "dup": packet.dup, "body": content.show_body(packet.payload),
                            **properties}


def receive_until_end(peer: mqtt_peer.Peer) -> list[mqtt_peer.Packet]:
    packets = [peer.receive()]
    while packets[-1].payload != content.END:
        packets.append(peer.receive())
    return packets


class Mqtt:
    def __init__(self, broker: Broker, vhost: str) -> None:
        self.peer = connect(broker, vhost, "publisher", clean=True, session_expiry=0)
        self.highest_qos = highest_qos(broker)

    def close(self) -> None:
        self.peer.disconnect()

    def publish(self, key: str, label: str, random: Random, priority: int | None = None,
                **options: Any) -> None:
        """MQTT has no priorities. A message at QoS 0 is confirmed by a further one."""
        topic, qos = key.replace(".", "/"), random.randint(0, self.highest_qos)
        self.send(topic, content.text_body(label, random).encode(), qos,
                  **random_properties(random), **options)
        if qos == 0:
            self.send(topic, f"<<after {label}>>".encode(), **options)

    def send(self, topic: str, payload: bytes, qos: int = 1, **options: Any) -> None:
        reason = self.peer.publish(topic, payload, qos, **options)
        assert reason < 0x80, f"the publish to {topic} was refused with {reason:#x}"
