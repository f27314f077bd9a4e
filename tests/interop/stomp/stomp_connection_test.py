"""Logins, heart-beats, errors and the end of a connection."""

import queue
import re
import socket
import subprocess
import sys

import pytest
import stomp
from stomp_peer import encode
from warren_cluster import ROOT, wait_until


@pytest.mark.parametrize("client", [stomp.Connection10, stomp.Connection11, stomp.Connection12])
def test_stomp_py_sends_receives_and_acknowledges(cluster, api, peer, name, client):
    frames = queue.Queue()
    listener = stomp.ConnectionListener()
    listener.on_message = listener.on_error = listener.on_receipt = frames.put
    connection = client([cluster.stomp_address(2)])
    connection.transport.vhost = "/"
    connection.set_listener("frames", listener)
    connection.connect("guest", "guest", wait=True)
    assert f"STOMP {connection.version}" in [row["protocol"] for row in api.get("connections")]
    connection.subscribe(name, id="a@@b", ack="client")
    connection.send(name, "grüße", url="http://example")
    message = frames.get(timeout=60)
    assert (message.body, message.headers["url"]) == ("grüße", "http://example")
    connection.ack(message.headers["message-id"], *["a@@b"] * (connection.version == "1.1"))
    connection.disconnect(receipt="last")
    assert frames.get(timeout=60).cmd == "RECEIPT"
    assert peer().drain(name) == []


def test_the_example_in_the_manual_prints_what_it_shows(cluster):
    page = (ROOT / "docs/develop/stomp.md").read_text()
    program, console = re.findall(r"```\w+\n(.*?)```", page, re.DOTALL)
    program = program.replace("61613", str(cluster.stomp_address(1)[1]))
    printed = subprocess.check_output([sys.executable, "-c", program], text=True, timeout=30)
    assert printed == console.split("\n", 1)[1]


@pytest.mark.parametrize(("frame", "message"), [
    (encode("CONNECT", login="guest", passcode="wrong"), "Bad CONNECT"),
    (encode("CONNECT", host="missing"), "Bad CONNECT"),
    (encode("CONNECT", heart_beat="1"), "Bad CONNECT"),
    (encode("CONNECT", accept_version="2.0"), "Version mismatch"),
    (encode("CONNECT", login="x" * 9000), "Frame too large"),
    (encode("SEND", destination="q"), "Illegal command"),
], ids=range(6))
def test_a_bad_first_frame_ends_the_connection(peer, frame, message):
    client = peer(raw=True)
    client.socket.sendall(frame)
    assert client.fatal_error()["message"] == message


@pytest.mark.parametrize(("frame", "message"), [
    (b"SEND\nno colon\n\n\0", "Malformed frame"),
    (encode("SEND", b"abc", destination="/topic/t", content_length=2), "Malformed frame"),
    (encode("SEND", destination="/topic/t", content_length=5 << 20), "Frame too large"),
    (encode("SEND", b"x" * (5 << 20), destination="/topic/t"), "Frame too large"),
    (encode("BEGIN", b"x" * 70000), "Frame too large"),
    (encode("CONNECT"), "Illegal command"),
    (encode("BEGIN", transaction="t") * 2, "Bad transaction"),
    (encode("SUBSCRIBE", destination="/topic/t", id=1) * 2, "Duplicated subscription identifier"),
    (encode("SEND", destination="/exchange/missing"), "not_found"),
    (encode("SUBSCRIBE", destination="/amq/queue/missing"), "not_found"),
    (encode("SEND", destination="/topic/t", user_id="other"), "precondition_failed"),
], ids=range(11))
def test_a_fatal_error_ends_the_connection(peer, frame, message):
    client = peer()
    client.socket.sendall(frame)
    assert client.fatal_error()["message"] == message


def test_a_rejected_frame_has_no_effect_and_leaves_the_connection_open(peer, name):
    client = peer()
    for command, headers, message in [
        ("FETCH", {}, "Bad command"),
        ("SEND", {"destination": "/other/x"}, "Unknown destination"),
        ("SEND", {"message_id": 1}, "Invalid header"),
        ("SEND", {"priority": 256}, "Invalid header"),
        ("SEND", {"timestamp": "now"}, "Invalid header"),
        ("SEND", {"type": "x" * 256}, "Invalid header"),
        ("SEND", {"x" * 256: 1}, "Invalid header"),
        ("SEND", {"x_max_length": "many"}, "Invalid header"),
        ("SEND", {"transaction": "unknown"}, "Bad transaction"),
        ("SUBSCRIBE", {"ack": "never"}, "Invalid header"),
        ("SUBSCRIBE", {"prefetch_count": -1}, "Invalid header"),
        ("SUBSCRIBE", {"id": "x" * 254}, "Invalid header"),
        ("SUBSCRIBE", {"id": "/temp-queue/x"}, "Invalid id"),
        ("SUBSCRIBE", {"durable": "true"}, "Missing Header"),
        ("SUBSCRIBE", {"selector": "a ="}, "Invalid selector"),
        ("UNSUBSCRIBE", {"id": 1}, "No subscription found"),
        ("ACK", {}, "Missing header"),
        ("ACK", {"id": "T_1@@session-old@@1"}, "Invalid header"),
        ("COMMIT", {}, "Missing transaction"),
    ]:
        client.write(command, b"body", **{"destination": name, "receipt": "r", **headers})
        error = client.expect("ERROR").headers
        assert (error["message"], error["receipt-id"]) == (message, "r"), headers
    assert client.drain(name) == []


def test_permissions_apply_to_topics(api, peer, name):
    api.do("PUT", f"users/{name}", {"password": "a\\b:c", "tags": ""})
    api.do("PUT", f"permissions/%2F/{name}", {"configure": ".*", "write": ".*", "read": ".*"})
    api.do("PUT", f"topic-permissions/%2F/{name}",
           {"exchange": "amq.topic", "write": "^own", "read": "^own"})
    for command in ("SEND", "SUBSCRIBE"):
        client = peer(login=name, passcode="a\\b:c")
        client.call(command, destination="/topic/own")
        client.write(command, destination="/topic/other", x_queue_name=name)
        assert client.fatal_error()["message"] == "access_refused"
    wait_until(lambda: api.ask("GET", f"queues/%2F/{name}").status == 404)


def test_a_silent_client_gets_heart_beats_and_is_then_disconnected(peer):
    client = peer(raw=True)
    client.write("STOMP", accept_version="1.0,1.1", heart_beat="10,1200")
    headers = client.expect("CONNECTED").headers
    assert (headers["version"], headers["heart-beat"]) == ("1.1", "1000,1000")
    assert client.input.read(10) in (b"\n", b"\n\n", b"\n\n\n")


def test_pipelined_frames_complete_after_the_client_stops_writing(peer, name):
    client = peer(raw=True)
    client.socket.sendall(encode("CONNECT") + encode("SEND", b"x", destination=name) * 20 +
                          encode("DISCONNECT", receipt="last"))
    client.socket.shutdown(socket.SHUT_WR)
    client.expect("RECEIPT")
    assert peer(2).drain(name) == [b"x"] * 20


def test_a_client_may_send_and_close_without_reading(peer, name):
    consumer, client = peer(2), peer(raw=True)
    consumer.call("SUBSCRIBE", destination=name)
    send = encode("SEND", b"x", destination=name, receipt="unread")
    client.socket.sendall(encode("CONNECT") + send * 300)
    client.close()
    assert consumer.bodies(300) == [b"x"] * 300


def test_an_alarm_blocks_a_sender_until_it_ends(cluster, api, peer, name):
    client = peer()
    cluster.ctl(1, "set_vm_memory_high_watermark", "absolute", "1MB")
    try:
        wait_until(lambda: "blocking" in [row["state"] for row in api.get("connections")])
        client.write("SEND", b"late", destination=name, receipt="r")
        wait_until(lambda: "blocked" in [row["state"] for row in api.get("connections")])
        assert api.ask("GET", f"queues/%2F/{name}").body.get("messages", 0) == 0
    finally:
        cluster.ctl(1, "set_vm_memory_high_watermark", "absolute", "4GB")
    client.expect("RECEIPT")
    assert client.drain(name) == [b"late"]
