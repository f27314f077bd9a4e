"""100,000 offline sessions and retained topics are listed, searched and previewed on one node.

    python -m pytest -rP tests/interop/mqtt/mqtt_management_long.py
"""

import json
import time
from collections.abc import Iterator
from typing import Any

import pytest
from management import Management
from mqtt_cluster import MqttCluster
from mqtt_peer import CONNACK, DISCONNECT, PUBACK, SUBACK, Peer, packet

DEVICES, BATCH = 100_000, 500


@pytest.fixture(scope="module")
def cluster() -> Iterator[MqttCluster]:
    with MqttCluster(nodes=1, settings=["vm_memory_high_watermark.absolute=1GiB"]) as cluster:
        yield cluster


def add_devices(cluster: MqttCluster, numbers: range) -> None:
    """Each gets one subscription, with one waiting message that is also retained."""
    peers = [Peer(cluster.mqtt_address(1)) for _ in numbers]
    for number, peer in zip(numbers, peers, strict=True):
        peer.send(peer.connect_packet(f"device-{number:05}", session_expiry=3600)
                  + peer.subscribe_packet(f"devices/{number}"))
    for peer in peers:
        assert peer.expect(CONNACK).reason == 0 and peer.expect(SUBACK).reasons == [1]
        peer.send(packet(DISCONNECT))
    for peer in peers:
        with peer.socket:
            peer.wait_closed()
    publisher = Peer(cluster.mqtt_address(1))
    publisher.connect()
    publisher.send(b"".join(publisher.publish_packet(f"devices/{number}", b"on", 1, retain=True)
                            for number in numbers))
    assert all(publisher.expect(PUBACK).reason == 0 for _ in numbers)
    publisher.disconnect()


def test_many_sessions_and_retained_topics(cluster: MqttCluster, api: Management) -> None:
    def timed(path: str, body: dict | None = None) -> Any:
        began = time.monotonic()
        answer = api.do("POST" if body else "GET", f"warren/{path}", body)
        print(f"{time.monotonic() - began:5.2f} s  {path}")
        return answer

    for first in range(0, DEVICES, BATCH):
        add_devices(cluster, range(first, first + BATCH))
    last = f"device-{DEVICES - 1:05}"
    page = timed(f"mqtt-sessions?page={DEVICES // 50}&page_size=50")
    assert (page["total_count"], page["items"][-1]["client_id"]) == (DEVICES, last)
    assert timed("mqtt-sessions?page=1&sort=expires_at")["items"][0]["messages"] == 1
    assert timed(f"mqtt-sessions/%2F/{last}")["subscriptions"] == 1
    assert timed(f"search?q={last}")["results"][0]["kind"] == "mqtt_session"
    assert len(timed(f"retained/%2F?count=50&truncate=60&from={DEVICES // 2}")["messages"]) == 50
    assert len(timed("retained/%2F?filter=devices/777")["messages"]) == 1
    policy = {"pattern": "^mqtt", "definition": {"max-length": 0}}
    for query in ("?limit=50", ""):
        totals = timed(f"policies/%2F/cap/preview{query}", policy)["totals"]
        assert (totals["dropped"], totals["accuracy"]) == (DEVICES, "exact")
    rows = json.loads(cluster.ctl(1, "list_mqtt_sessions", "--formatter", "json"))
    assert sum(row["messages"] for row in rows) == len(rows) == DEVICES
