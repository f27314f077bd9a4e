"""The flow of MQTT, through Paho. It subscribes only once, so the session must survive."""

import contextlib
import itertools
from typing import Any

from paho.mqtt import client as paho
from paho.mqtt.enums import CallbackAPIVersion
from paho.mqtt.packettypes import PacketTypes
from paho.mqtt.properties import Properties
from soak_cluster import Endpoint
from soak_ledger import Ledger
from soak_load import Load, Steps

TOPIC = "mqtt"


class Session:
    def __init__(self, node: Endpoint, client_id: str, on_message: Any = None) -> None:
        """Without a client id, the session ends with the connection."""
        self.reasons: list[Any] = []
        self.client = paho.Client(CallbackAPIVersion.VERSION2, client_id, protocol=paho.MQTTv5)
        self.client.on_connect = self.client.on_publish = lambda *got: self.reasons.append(got[3])
        self.client.on_subscribe = lambda *got: self.reasons.extend(got[3])
        self.client.on_message = on_message
        properties = Properties(PacketTypes.CONNECT)
        properties.SessionExpiryInterval = 3600 if client_id else 0
        self.client.connect(*node.address("mqtt"), clean_start=not client_id, properties=properties)
        self.await_success()

    def poll(self) -> None:
        code = self.client.loop(1)
        assert code == paho.MQTT_ERR_SUCCESS, code

    def await_success(self) -> None:
        while not self.reasons:
            self.poll()
        reason = self.reasons.pop()
        assert not reason.is_failure, reason

    def close(self) -> None:
        self.client.disconnect()


def publish(node: Endpoint, ledger: Ledger) -> Steps:
    with contextlib.closing(Session(node, "")) as session:
        for qos in itertools.cycle((1, 2)):
            with ledger.sending() as body:
                session.client.publish(TOPIC, body, qos)
                session.await_success()
            yield True


def consume(node: Endpoint, ledger: Ledger) -> Steps:
    with contextlib.closing(
            Session(node, "reader", lambda *got: ledger.receive(got[2].payload))) as session:
        while True:
            before = len(ledger.received)
            session.poll()
            yield len(ledger.received) > before


def start(load: Load) -> None:
    with contextlib.closing(Session(load.nodes[0], "reader")) as session:
        session.client.subscribe(TOPIC, qos=1)
        session.await_success()
    load.add_flow(TOPIC, publish, consume, is_shared=False)
