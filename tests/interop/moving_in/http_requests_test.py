"""Large requests and responses of the HTTP API on a real node, and results that tools rely on."""

import base64
import contextlib
import json
import pathlib
import re
import socket
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

import many_queues
import pika
import pytest
from management import Management, authorization
from one_node import Node
from port_blocks import module_ports
from warren_cluster import SANITIZED, wait_until

PORT = module_ports()
API = Management(PORT + 1)
LOGIN = "Authorization: " + authorization()["Authorization"]
MIB = 1 << 20


@pytest.fixture
def node() -> Iterator[Node]:
    with Node(PORT, settings={"prometheus.tcp.port": PORT + 3}) as started:
        yield started.wait()


def parameters(vhost: str = "/") -> pika.ConnectionParameters:
    return pika.ConnectionParameters("127.0.0.1", PORT, vhost, heartbeat=0)


@contextlib.contextmanager
def grows_by_at_most(node: Node, mib: int) -> Iterator[None]:
    process = pathlib.Path(f"/proc/{node.process.pid}")
    (process / "clear_refs").write_text("5")  # the peak begins anew
    before = node.resident()
    yield
    peak_kib = int(re.findall(r"VmHWM:\s*(\d+)", (process / "status").read_text())[0])
    assert SANITIZED or (peak_kib * 1024 - before) // MIB <= mib


def begin(line: str, body: bytes = b"") -> socket.socket:
    """Sends a request, and waits for the response to start without reading it."""
    client = socket.create_connection(("127.0.0.1", PORT + 1), timeout=60)
    client.sendall(f"{line} HTTP/1.1\r\n{LOGIN}\r\nContent-Length: {len(body)}\r\n\r\n".encode())
    client.sendall(body)
    assert client.recv(12, socket.MSG_PEEK) == b"HTTP/1.1 200"
    return client


def test_millions_of_json_values_are_refused_before_they_are_parsed(node: Node) -> None:
    arguments = b'{"name":"q","vhost":"/","arguments":{"x":[' + b"[]," * (4 * MIB) + b"0]}}"
    with grows_by_at_most(node, 64):
        assert API.ask("PUT", "queues/%2F/q", arguments).status == 413
        assert API.ask("POST", "definitions", b'{"queues":[' + arguments + b"]}").status == 413


def test_an_import_of_many_values_takes_little_more_than_its_text(node: Node) -> None:
    unused = {"unused": list(range(10)) * 300}
    queues = [{"name": f"q{number % 50}", "vhost": "/", **unused} for number in range(2000)]
    with grows_by_at_most(node, 64):
        API.do("POST", "definitions", {"queues": queues})
    assert len(API.get("queues")) == 50


def test_readers_that_stall_hold_no_whole_listing(node: Node) -> None:
    names = [f"{number:0200}" for number in range(6000)]
    many_queues.declare(parameters(), names)
    assert [row["name"] for row in API.get("queues")] == names
    by_id = [row["warren_id"] for row in API.get("queues?sort=warren_id&columns=warren_id")]
    assert by_id == sorted(set(by_id)) and len(by_id) == len(names)
    with grows_by_at_most(node, 64), contextlib.ExitStack() as stalled:
        for _ in range(12):
            stalled.enter_context(begin("GET /api/queues/detailed"))
        assert API.get("overview")["object_totals"]["queues"] == len(names)


def test_a_get_returns_all_that_was_asked_for(node: Node) -> None:
    bodies = [f'{number}"\n€'.encode() * 150_000 for number in range(70)] + [b"\xff" * MIB, b""]
    asked = {"count": 100, "ackmode": "ack_requeue_true", "encoding": "auto"}

    def get(**changes: object) -> Any:
        return API.do("POST", "queues/%2F/q/get", asked | changes)

    with pika.BlockingConnection(parameters()) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True)
        for body in bodies:
            channel.basic_publish("", "q", body)

        def ready() -> int:
            return int(channel.queue_declare("q", passive=True).method.message_count)

        cut = get(truncate=4)
        assert [row["payload_bytes"] for row in cut] == [len(body) for body in bodies]
        assert cut[0]["payload"] == '0"\n'
        removing = asked | {"ackmode": "ack_requeue_false"}
        begin("POST /api/queues/%2F/q/get", json.dumps(removing).encode()).close()
        wait_until(lambda: ready() == len(bodies), what="the messages of a client that left")
        assert [row["payload"].encode() if row["payload_encoding"] == "string"
                else base64.b64decode(row["payload"]) for row in get(**removing)] == bodies
        assert ready() == 0


@pytest.mark.usefixtures("node")
def test_the_location_of_a_binding_has_its_listed_key() -> None:
    API.do("PUT", "queues/%2F/q", {})
    path = "bindings/%2F/e/amq.fanout/q/q"
    for key, arguments in (("array", {"a": ["b", 1]}), ("table", {"a": {"b": None}}),
                           ("order", {"a": 1, "b": [2]}), ("order", {"b": [2], "a": 1})):
        request = urllib.request.Request(
            f"http://127.0.0.1:{PORT + 1}/api/{path}",
            json.dumps({"routing_key": key, "arguments": arguments}).encode(),
            {"Authorization": LOGIN.partition(" ")[2]})
        with urllib.request.urlopen(request, timeout=60) as reply:
            location = urllib.parse.unquote(reply.headers["Location"])
        assert [f"q/{row['properties_key']}" for row in API.get(path)
                if row["routing_key"] == key] == [location]


def counters() -> dict[str, float]:
    with urllib.request.urlopen(f"http://127.0.0.1:{PORT + 3}/metrics", timeout=60) as reply:
        samples = re.findall(r"^(rabbitmq_\w+_total\S*) (\S+)$", reply.read().decode(), re.M)
    totals = API.get("overview")["message_stats"]
    return ({name: float(value) for name, value in samples}
            | {name: value for name, value in totals.items() if isinstance(value, int)})


@pytest.mark.usefixtures("node")
def test_no_counter_falls_when_a_connection_and_its_vhost_go() -> None:
    for times in (1, 2):
        API.do("PUT", "vhosts/v")
        before = counters()
        with pika.BlockingConnection(parameters("v")) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.queue_declare("q", durable=True)
            channel.basic_publish("amq.fanout", "", b"x" * 1000)
            bytes_in = "rabbitmq_connection_incoming_bytes_total"
            least = before[bytes_in] + 1000
            wait_until(lambda name=bytes_in, least=least: counters()[name] > least)
            before = counters()
        API.do("DELETE", "vhosts/v")
        after = counters()
        assert [name for name, value in before.items() if after.get(name, 0) < value] == []
        assert after["publish"] == after["rabbitmq_queues_deleted_total"] == times
