"""A backup has a value for each key that always had one, or reports that it is incomplete."""

import contextlib
import http.client
import http.server
import itertools
import pathlib
import random
import subprocess
import threading
from collections.abc import Callable, Iterator

import mqtt_peer
import pika
import pytest
import timing
from mqtt_cluster import MQTT_OFFSET
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL

PORT = module_ports()
MQTT = ("127.0.0.1", PORT + MQTT_OFFSET)
MIB = 1 << 20
Fetch = Callable[[], bytes]


@pytest.fixture
def node() -> Iterator[Node]:
    with Node(PORT, settings={
            "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{MQTT[1]}",
            "warren.snapshot_after_bytes": MIB, "warren.entry_cache_bytes": MIB}) as started:
        yield started.wait()


def ctl(port: int, *arguments: object) -> subprocess.CompletedProcess[str]:
    return subprocess.run([CTL, "--node", f"127.0.0.1:{port}", *map(str, arguments)],
                          capture_output=True, text=True, timeout=timing.HANG_S * 3, check=False)


def back_up(node: Node, folder: pathlib.Path,
            on_fetch: Callable[[Fetch], bytes]) -> subprocess.CompletedProcess[str]:
    """on_fetch() answers each request for contents. Its argument gets the node's answer."""

    class Proxy(http.server.BaseHTTPRequestHandler):
        def ask_node(self, body: bytes) -> bytes:
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", node.port + 1)) as to:
                to.request(self.command, self.path, body, dict(self.headers))
                reply = to.getresponse()
                self.send_response_only(reply.status)
                return reply.read()

        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            # The kind is 0, the cursor is empty, and ids follow.
            is_fetch = "/backup/groups/" in self.path and body.startswith(b"\0\0") and body[2:]
            answer = on_fetch(lambda: self.ask_node(body)) if is_fetch else self.ask_node(body)
            self.send_header("Content-Length", str(len(answer)))
            self.end_headers()
            self.wfile.write(answer)

        do_GET = do_PUT = do_POST = do_DELETE = forward

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
        try:
            return ctl(proxy.server_port, "backup", "--share=100", folder)
        finally:
            proxy.shutdown()


def retain(*payloads: bytes) -> None:
    with (peer := mqtt_peer.Peer(MQTT)).socket:
        peer.connect()
        for payload in payloads:
            assert peer.publish("state", payload, retain=True) < 0x80


def test_a_topic_that_is_replaced_after_its_listing_is_saved(node: Node,
                                                             tmp_path: pathlib.Path) -> None:
    retain(b"listed")
    fetches = itertools.count()

    def replace_first(fetch: Fetch) -> bytes:
        if next(fetches) == 0:  # enough for several snapshots, and to empty the cache
            retain(*(random.randbytes(MIB // 2) for _ in range(24)))
        return fetch()

    done = back_up(node, tmp_path, replace_first)
    assert done.returncode == 0 and next(fetches) > 0, done
    for command in (["clear_retained_messages", "--all"], ["restore", "-p", "/", tmp_path]):
        assert (done := ctl(node.port + 1, *command)).returncode == 0, done
    assert "state" in ctl(node.port + 1, "list_retained_messages").stdout


def without_content(fetch: Fetch) -> bytes:
    page = mqtt_peer.Reader(fetch())
    term, applied = page.value("varint"), page.value("varint")
    return mqtt_peer.varint(term) + mqtt_peer.varint(applied) + b"\0\0"


@pytest.mark.parametrize("kind", ["retained", "compacted", "stream", "quorum"])
def test_a_content_that_is_gone_is_an_omission_only_if_it_has_a_key(
        node: Node, tmp_path: pathlib.Path, kind: str) -> None:
    if kind == "retained":
        retain(b"listed")
    else:
        arguments = ({"x-queue-type": "stream", "x-compaction-key": "key"} if kind == "compacted"
                     else {"x-queue-type": kind})
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port)) as to:
            channel = to.channel()
            channel.confirm_delivery()
            channel.queue_declare(kind, durable=True, arguments=arguments)
            channel.basic_publish("", kind, b"listed", pika.BasicProperties(headers={"key": "k"}))
    done = back_up(node, tmp_path, without_content)
    has_key = kind in ("retained", "compacted")
    assert (done.returncode != 0) == has_key, done
    assert ("replaced or deleted" in done.stdout + done.stderr) == has_key, done
