"""CONNECT, keep-alive, protocol errors and the end of a connection."""

import queue
import re
import socket
import struct
import subprocess
import sys
import time
import urllib.parse

import paho.mqtt.client as paho
import pytest
from mqtt_peer import AUTH, CONNACK, DISCONNECT, PINGREQ, PUBACK, PUBLISH, Will, packet, varint
from warren_cluster import ROOT


def test_the_example_in_the_manual_prints_what_it_shows(cluster):
    page = (ROOT / "docs/develop/mqtt.md").read_text()
    program, console = re.findall(r"```(?:python|console)\n(.*?)```", page, re.DOTALL)
    assert "1883" in program
    program = program.replace("1883", str(cluster.mqtt_address(1)[1]))
    printed = subprocess.check_output([sys.executable, "-c", program], text=True, timeout=30)
    assert printed == console.split("\n", 1)[1]


@pytest.mark.parametrize("version", [paho.MQTTv31, paho.MQTTv311, paho.MQTTv5])
def test_paho_receives_its_messages_at_every_qos(cluster, name, version):
    received = queue.Queue()
    client = paho.Client(paho.CallbackAPIVersion.VERSION2, name, protocol=version)
    client.on_connect = lambda *_: client.subscribe(f"{name}/#", 2)
    client.on_subscribe = lambda *_: received.put("subscribed")
    client.on_message = lambda _client, _data, message: received.put((message.qos, message.payload))
    client.connect(*cluster.mqtt_address(2))
    client.loop_start()
    try:
        assert received.get(timeout=20) == "subscribed"
        for qos in range(3):
            client.publish(f"{name}/a", b"hello", qos)
            assert received.get(timeout=20) == (qos, b"hello")
    finally:
        client.disconnect()
        client.loop_stop()


def test_connack_states_the_limits_and_assigns_an_id(peer):
    properties = peer("", session_expiry=10**6).connack.properties
    assert properties.pop("assigned_client_id")
    assert properties == {"session_expiry": 86400, "receive_maximum": 1024,
                          "topic_alias_maximum": 16, "maximum_packet_size": 16 << 20}


@pytest.mark.parametrize(("version", "options", "reason"), [
    (4, {"user": "guest", "password": "wrong"}, 4),
    (5, {"user": "guest", "password": "wrong"}, 0x86),
    (5, {"user": "guest"}, 0x86),
    (5, {"user": "missing:guest", "password": "guest"}, 0x86),
    (4, {"clean": False}, 2),
    (5, {"client_id": "x" * 1025}, 0x85),
    (5, {"authentication_method": "SCRAM-SHA-1"}, 0x8C),
    (6, {}, 1),
])
def test_a_refused_connect_gets_its_code(peer, version, options, reason):
    client = peer(version=version, raw=True)
    assert client.connect(**options).reason == reason
    assert client.wait_closed() is None


@pytest.mark.parametrize("data", [packet(PINGREQ), b"GET / HTTP/1.1\r\n", b"\x10" + varint(70000)])
def test_a_bad_first_packet_gets_no_answer(peer, data):
    client = peer(raw=True)
    client.send(data)
    client.wait_closed()
    assert client.skipped == []


@pytest.mark.parametrize(("make", "reason"), [
    (lambda client: client.connect_packet("again"), 0x82),
    (lambda client: packet(AUTH), 0x82),
    (lambda client: client.publish_packet(b"\xff"), 0x81),
    (lambda client: client.publish_packet("", topic_alias=1), 0x82),
    (lambda client: client.publish_packet("a", topic_alias=17), 0x94),
    (lambda client: b"".join(client.publish_packet("a" * 40000, topic_alias=n) for n in (1, 2)),
     0x97),
    (lambda client: b"\x30" + varint(16 << 20), 0x95),
    (lambda client: packet(DISCONNECT, b"\0" + client.encode_properties({"session_expiry": 1})),
     0x82),
])
def test_a_protocol_error_ends_the_connection(peer, make, reason):
    client = peer()
    client.send(make(client))
    assert client.wait_closed() == reason


def test_packets_may_follow_connect_and_arrive_byte_by_byte(peer, name):
    client = peer(raw=True)
    for byte in client.connect_packet(name) + client.publish_packet(name, b"x" * 200, 1):
        client.send(bytes([byte]))
    assert [client.read().kind for _ in range(2)] == [CONNACK, PUBACK]


def test_a_packet_may_be_larger_than_the_input_buffer(peer, name):
    assert peer().unsubscribe(*(f"{name}/{n:04000}" for n in range(100))) == [0x11] * 100


def test_a_silent_client_is_disconnected_and_its_will_follows_its_messages(peer, name):
    watcher = peer(node=2)
    watcher.subscribe(name)
    client = peer(keep_alive=1, will=Will(name, b"gone"))
    start = time.monotonic()
    client.publish(name, b"last", 0)
    assert client.wait_closed() == 0x8D
    assert time.monotonic() - start > 1.4
    assert [watcher.receive().payload for _ in range(2)] == [b"last", b"gone"]


def test_a_disconnect_before_a_reset_still_cancels_the_will(peer, name):
    watcher = peer()
    watcher.subscribe(name)
    client = peer(name, will=Will(name, b"gone"))
    # The PUBRECs fail while the later packets still wait in the kernel.
    client.send(b"".join(client.publish_packet(name, bytes(2000), qos) for qos in [2, 0] * 5)
                + client.publish_packet(name, b"last") + packet(DISCONNECT))
    client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    client.socket.close()
    assert [watcher.receive().payload for _ in range(11)][-1] == b"last"
    peer(name).publish(name, b"back")
    assert watcher.expect(PUBLISH).payload == b"back"


def test_an_operator_lists_and_closes_a_connection(peer, api, name):
    client = peer(name, keep_alive=70, user_properties=[("model", "t1")])
    [row] = [row for row in api.get("connections")
             if row["client_properties"].get("client_id") == name]
    assert (row["protocol"], row["timeout"], row["state"]) == ("MQTT 5-0", 70, "running")
    assert row["client_properties"]["user_property"] == {"model": "t1"}
    api.do("DELETE", "connections/" + urllib.parse.quote(row["name"]))
    assert client.wait_closed() == 0x98
