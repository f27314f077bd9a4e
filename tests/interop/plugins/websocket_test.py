"""The transports of MQTT and STOMP: WebSocket, TLS and the PROXY protocol."""

import os
import socket
import time

import pytest
import websocket
from certificates import Authority
from mqtt_peer import Peer
from plugin_node import CONNECT, PROXY, PluginNode
from websocket import ABNF


@pytest.mark.parametrize(("name", "tls"), [("mqtt", True), ("web_mqtt", False), ("web_mqtt", True)])
def test_paho_receives_what_it_publishes(node: PluginNode, authority: Authority, name: str,
                                         tls: bool) -> None:
    payloads = [os.urandom(size) for size in (0, 100, 200, 70_000, 1)]
    with node.mqtt(name, "echo", authority.client_context() if tls else None) as (client, received):
        for payload in payloads:
            client.publish("echo", payload, 1)
        assert [received.get(timeout=60) for _ in payloads] == payloads


def test_stomp_works_over_tls(node: PluginNode, authority: Authority) -> None:
    with authority.client_context().wrap_socket(
            socket.create_connection(node.address("stomp", True), 60),
            server_hostname="127.0.0.1") as client:
        client.sendall(CONNECT.encode())
        assert client.recv(9) == b"CONNECTED"


@pytest.mark.parametrize("tls", [False, True])
def test_each_stomp_frame_is_one_message(node: PluginNode, authority: Authority, tls: bool) -> None:
    client = node.web_stomp(**{"sslopt": {"context": authority.client_context()}} if tls else {})
    text = [b"short", "€".encode() * 30_000]
    bodies = [*text, b"\xff\0", *[b"x" * 3_000_000] * 3, *text]
    client.send("SUBSCRIBE\nid:1\ndestination:/topic/frames\n\n\0")
    client.send_binary(b"".join(
        b"SEND\ndestination:/topic/frames\ncontent-length:%d\n\n%s\0" % (len(body), body)
        for body in bodies))
    for body in bodies:
        opcode, frame = client.recv_data()
        assert frame.partition(b"\n\n")[2] == body + b"\0\n"
        if len(body) < 1 << 20:
            assert (opcode == ABNF.OPCODE_TEXT) == (body in text)
    client.close()


def test_a_ping_between_fragments_is_answered(node: PluginNode) -> None:
    client = node.open_websocket("web_stomp")
    client.send_frame(ABNF.create_frame(CONNECT[:3], ABNF.OPCODE_TEXT, fin=0))
    client.ping("hello")
    assert client.recv_data(control_frame=True) == (ABNF.OPCODE_PONG, b"hello")
    client.send(CONNECT[3:].encode(), ABNF.OPCODE_CONT)
    assert client.recv().startswith("CONNECTED")
    client.close()


def test_a_message_just_before_the_close_frame_is_published(node: PluginNode) -> None:
    with node.mqtt("mqtt", "last") as (_, received):
        client = node.web_stomp()
        client.sock.sendall(
            ABNF.create_frame("SEND\ndestination:/topic/last\n\nbye\0", ABNF.OPCODE_TEXT).format()
            + ABNF.create_frame(b"\x03\xe9", ABNF.OPCODE_CLOSE).format())
        assert client.recv_frame().data == b"\x03\xe9"
        assert received.get(timeout=60) == b"bye"


def test_an_unmasked_frame_closes_the_connection_with_1002(node: PluginNode) -> None:
    client = node.web_stomp()
    client.sock.sendall(b"\x81\x01\n")
    assert client.sock.makefile("rb").read() == b"\x88\x02\x03\xea"


def test_invalid_text_closes_the_connection_with_1007(node: PluginNode) -> None:
    client = node.web_stomp()
    client.send(b"\xc0\x80", ABNF.OPCODE_TEXT)
    assert client.recv_frame().data == b"\x03\xef"


def test_mqtt_needs_its_subprotocol(node: PluginNode) -> None:
    with pytest.raises(websocket.WebSocketBadStatusException, match="subprotocol mqtt"):
        node.open_websocket("web_mqtt")


def test_a_clean_start_counts_from_its_upgrade(node: PluginNode) -> None:
    """Its last byte is late, like a ping or a Close frame that follows it to a hung node."""
    def resume() -> bool:
        device = Peer(node.address("mqtt"))
        with device.socket:
            is_present = device.connect("late", clean=False, session_expiry=60).session_present
            device.subscribe("late")
            device.disconnect()
        return is_present

    resume()
    late = node.open_websocket("web_mqtt", subprotocols=["mqtt"])
    connect = bytes.fromhex("1010 0004") + b"MQTT\x04\x02\0\0\0\x04late"  # with a clean session
    late.send_binary(connect[:-1])
    late.ping()
    assert late.recv_frame().opcode == ABNF.OPCODE_PONG
    time.sleep(1)  # only time can age the CONNECT past the margin of 250 ms
    assert resume()
    late.send_binary(connect[-1:])
    assert late.recv() == b"\x20\x02\0\x03"  # CONNACK: server unavailable
    assert resume()


@pytest.mark.parametrize(("sent", "answer"), [(b"GET /ws", b""), (b"\x10\0", b"HTTP/1.1 400")])
def test_a_client_without_a_request_is_closed(node: PluginNode, sent: bytes, answer: bytes) -> None:
    with socket.create_connection(node.address("web_stomp"), 60) as client:
        client.sendall(sent)
        assert client.makefile("rb").read()[:12] == answer


def test_a_foreign_page_cannot_log_in_as_guest(node: PluginNode) -> None:
    client = node.open_websocket("web_stomp", origin="https://other.example")
    client.send(CONNECT)
    assert client.recv().startswith("ERROR")
    assert client.recv_frame().opcode == ABNF.OPCODE_CLOSE


def test_a_proxy_header_precedes_the_request(node: PluginNode) -> None:
    with socket.create_connection(node.address("web_stomp"), 60, (PROXY, 0)) as proxy:
        proxy.sendall(b"PROXY TCP4 127.0.0.77 127.0.0.1 40000 80\r\n")
        node.web_stomp(socket=proxy)
        assert "127.0.0.77\t40000" in node.ctl("list_stomp_connections", "peer_host", "peer_port")
