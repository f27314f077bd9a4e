"""A message gets from a real client of each protocol to a real client of each protocol."""

import contextlib

import pytest
from mqtt_cluster import MqttCluster
from topic_clients import PROTOCOLS, Message


@pytest.mark.parametrize("publishing", PROTOCOLS)
def test_consumers_of_every_protocol_get_the_message(
        cluster: MqttCluster, name: str, publishing: type) -> None:
    key = f"{name}.pairs"
    with contextlib.ExitStack() as stack:
        receivers = {protocol: protocol(cluster, 2, stack).subscribe(key) for protocol in PROTOCOLS}
        publisher = publishing(cluster, 1, stack)
        for body in (b"", bytes(range(256)), bytes(range(1, 252)) * 5000):
            publisher.publish(Message(key, body))
            for consuming, receive in receivers.items():
                assert receive() == Message(key, body), (consuming, len(body))
