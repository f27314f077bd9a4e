"""Clients that never log in hold a bounded amount of memory, and do not shut the others out."""

import contextlib
import resource
import socket
import ssl
from collections.abc import Iterator

import pytest
import timing
from certificates import Authority
from mqtt_peer import CONNACK, Peer, Will, string, varint
from tls_node import OWN_PORT, TlsNode
from warren_cluster import wait_until

MQTT, STOMP, WEB_MQTT, MQTTS = range(OWN_PORT + 6, OWN_PORT + 10)
WATERMARK = 128 << 20
TOKEN = "t" * 11_000
CONNECT = b"\x10" + varint(65_000) + string("MQTT") + b"\5" + bytes(60_000)
UPGRADE = (b"GET /ws HTTP/1.1\r\nHost: localhost\r\nConnection: upgrade\r\nUpgrade: websocket\r\n"
           b"Sec-WebSocket-Version: 13\r\nSec-WebSocket-Protocol: mqtt\r\n"
           b"Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n")
# The port, the number of clients, and the unfinished request of each. Without the bound, each flood
# takes at least 45 MiB more.
FLOODS = {
    "mqtt": (MQTT, 1500, CONNECT),
    "stomp": (STOMP, 1500, b"CONNECT\npasscode:" + b"x" * 60_000),
    "amqp091": (OWN_PORT, 1500, b"AMQP\0\0\x09\x01\1\0\0" + (65_000).to_bytes(4) + bytes(60_000)),
    "amqp10": (OWN_PORT, 1500, b"AMQP\3\1\0\0" + (65_000).to_bytes(4) + b"\2\1" + bytes(60_000)),
    "websocket": (WEB_MQTT, 1200, b"\x82\xfe\xff\xff\0\0\0\0" + CONNECT),
    "tls hello": (MQTTS, 1000, b"\x16\3\1\x40\0\1\0\x7f\0" + bytes(16_380)),
    "huge tls hello": (MQTTS, 1000, b"\x16\3\1\0\4\1\2\0\0"),
    "http": (OWN_PORT + 1, 256, b"GET /app.js HTTP/1.1\r\nHost: a\r\n\r\n")}


@pytest.fixture(scope="module")
def small(tmp_path_factory: pytest.TempPathFactory) -> Iterator[TlsNode]:
    _, descriptors = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (descriptors, descriptors))
    with TlsNode(OWN_PORT, Authority(tmp_path_factory.mktemp("before-login")).issue("server"), {
            "vm_memory_high_watermark.absolute": WATERMARK, "initial_frame_max": 65536,
            "handshake_timeout": "2m", "ssl_handshake_timeout": "2m", "mqtt.login_timeout": "2m",
            "stomp.login_timeout": "2m", "log.console.level": "error",
            "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{MQTT}",
            "mqtt.listeners.ssl.default": f"127.0.0.1:{MQTTS}",
            "stomp.enabled": "true", "stomp.listeners.tcp.default": f"127.0.0.1:{STOMP}",
            "web_mqtt.enabled": "true", "web_mqtt.tcp.listener": f"127.0.0.1:{WEB_MQTT}"}) as node:
        node.ready().api.do("PUT", "users/device", {
            "password": TOKEN, "tags": "",
            "permissions": {"/": {"configure": ".*", "write": ".*", "read": ".*"}}})
        yield node


@pytest.fixture(scope="module")
def idle_bytes(small: TlsNode) -> int:
    return int(small.resident())


def dial_over_slow_link(port: int) -> socket.socket:
    """With the segments of loopback, the kernel would take megabytes of the node's output."""
    client = socket.socket()
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1000)
    client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2048)
    client.settimeout(timing.HANG_S)
    client.connect(("127.0.0.1", port))
    return client


def dial(stack: contextlib.ExitStack, port: int) -> Peer:
    peer = Peer(("127.0.0.1", port))
    peer.socket.settimeout(timing.HANG_S)
    stack.enter_context(peer.socket)
    return peer


def unaccepted(port: int) -> int:
    """The connections in the backlog of the socket that listens on that port."""
    with open("/proc/net/tcp", encoding="ascii") as table:
        rows = [line.split() for line in table]
    return sum(int(row[4].partition(":")[2], 16) for row in rows
               if row[1].endswith(f":{port:04X}") and row[3] == "0A")


@pytest.mark.parametrize("flood", FLOODS)
def test_a_flood_takes_a_share_of_the_watermark(small: TlsNode, idle_bytes: int,
                                                flood: str) -> None:
    port, count, request = FLOODS[flood]
    wait_until(lambda: small.resident() < idle_bytes + (16 << 20), what="the end of the last flood")
    with contextlib.ExitStack() as stack:
        for _ in range(count):
            client = (stack.enter_context(dial_over_slow_link(port)) if flood == "http"
                      else dial(stack, port).socket)
            with contextlib.suppress(OSError):
                if port == WEB_MQTT:
                    client.sendall(UPGRADE)
                    client.recv(4096)
                client.send(request, socket.MSG_DONTWAIT)
        if flood != "http":
            wait_until(lambda: unaccepted(port) == 0, what="the node to accept the whole flood")
        peak = small.resident()

        device = dial(stack, MQTT)
        assert device.connect(user="device", password=TOKEN,
                              will=Will("state", bytes(50_000))).reason == 0
        device.disconnect()
        with small.login(small.context(version=ssl.TLSVersion.TLSv1_2)):
            peak = max(peak, small.resident())
    print(f"{flood}: {idle_bytes >> 20} MiB grow to {peak >> 20}")
    assert peak - idle_bytes < WATERMARK * 0.4
    assert "memory alarm" not in small.log.read_text()


def test_many_devices_with_tokens_and_wills_log_in_at_once(small: TlsNode) -> None:
    with contextlib.ExitStack() as stack:
        devices = [dial(stack, MQTT) for _ in range(3000)]
        for number, device in enumerate(devices):
            will = Will("state", bytes(50_000)) if number % 30 == 0 else None
            device.send(device.connect_packet(f"d{number}", user="device", password=TOKEN,
                                              will=will))
        assert {device.expect(CONNACK).reason for device in devices} == {0}
