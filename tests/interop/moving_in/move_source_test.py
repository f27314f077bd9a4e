"""`warrenctl move_from` with sources that are hard to reach or to count. move_long.py also runs
these tests against RabbitMQ 3.12."""

import contextlib
import http.client
import http.server
import re
import socket
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import pika
import pytest
from house import TURN, Mover, Place
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import wait_until

PORT = module_ports()
Places = tuple[Place, Place]


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Node(PORT) as one:
        yield one.wait()


@pytest.fixture
def places(rabbit: RabbitMQ, node: Node, request: pytest.FixtureRequest) -> Iterator[Places]:
    vhost = re.sub(r"\W", "", request.node.name)[-24:]
    old = Place(rabbit.port, rabbit.port + 10000, vhost).make()
    yield old, Place(node.port, node.port + 1, vhost)
    old.api.do("DELETE", f"vhosts/{vhost}")


def fill(place: Place, queue: str, count: int, arguments: dict[str, Any] | None = None) -> None:
    with place.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare(queue, durable=True, arguments=arguments)
        for number in range(count):
            channel.basic_publish("", queue, b"%d" % number)


@contextlib.contextmanager
def proxy(place: Place, host: str = "127.0.0.1", prefix: str = "",
          query: str = "", hidden: str = "",
          before: Callable[[], object] = lambda: None) -> Iterator[int]:
    """The port of a proxy that serves the HTTP API below `prefix`, adds `query`, and hides the
    field `hidden`. It calls `before` for each request."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            before()
            if not self.path.startswith(f"{prefix}/api/"):
                return self.send_error(404)
            path = self.path.removeprefix(prefix) + ("&" if "?" in self.path else "?") + query
            with contextlib.closing(http.client.HTTPConnection("127.0.0.1", place.http)) as to:
                to.request("GET", path, headers=dict(self.headers))
                answer = to.getresponse()
                self.send_response(answer.status)
                self.end_headers()
                body = answer.read()
            self.wfile.write(body.replace(f'"{hidden}":'.encode(), b'"_":') if hidden else body)
            return None

        def log_message(self, *_: object) -> None:
            pass

    class Server(http.server.ThreadingHTTPServer):
        address_family = socket.AF_INET6 if ":" in host else socket.AF_INET

    with Server((host, 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


def test_a_source_without_statistics_behind_a_path_prefix(places: Places) -> None:
    old, new = places
    fill(old, "q", 3)
    with (proxy(old, prefix="/mq/admin", query="disable_stats=true") as port,
          Mover(old, new, http=f"http://127.0.0.1:{port}/mq/admin/") as mover):
        mover.succeeds(60)
    assert new.count("q") == 3


def test_an_ipv6_address(places: Places) -> None:
    old, new = places
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
    except OSError:
        pytest.skip("this machine has no IPv6")
    fill(old, "q", 3)
    with (proxy(old, "::1") as port,
          Mover(old, new, "--no-wait", http=f"http://[::1]:{port}") as mover):
        mover.succeeds()
    assert new.count("q") == 3


@pytest.mark.parametrize("written", ["a/b+c=", "a%2Fb+c="])
def test_a_slash_in_the_password(places: Places, written: str) -> None:
    old, new = places
    fill(old, "q", 3)
    old.api.do("PUT", "users/slash", {"password": "a/b+c=", "tags": "administrator"})
    try:
        old.api.do("PUT", f"permissions/{old.vhost}/slash",
                   {"configure": ".*", "write": ".*", "read": ".*"})
        uri = old.uri.replace("guest:guest", f"slash:{written}")
        with Mover(old, new, "--no-wait", uri=uri) as mover:
            mover.succeeds()
    finally:
        old.api.do("DELETE", "users/slash")
    assert new.count("q") == 3


@pytest.mark.parametrize("kind", ["classic", "quorum"])
def test_headers_that_fill_a_frame(places: Places, kind: str) -> None:
    old, new = places
    headers = {"h": "x" * (131072 - 40)}
    fill(old, "q", 1, {"x-queue-type": kind})
    with old.channel() as channel:
        channel.confirm_delivery()
        channel.queue_bind("q", "amq.direct", "key")
        channel.basic_publish("amq.direct", "key", b"large", pika.BasicProperties(headers=headers))
        channel.basic_publish("amq.direct", "key", b"end")
    with Mover(old, new, "--no-wait") as mover:
        assert mover.end() == 65, mover.output
    assert "1 message shows the default exchange" in mover.output
    got = new.read("q", b"end")
    assert [(one.method.routing_key, one.body) for one in got] == [
        ("q", b"0"), ("q", b"large"), ("key", b"end")]
    assert got[1].properties.headers == headers


def test_full_queues_hold_up_no_other(places: Places) -> None:
    old, new = places
    full = [f"full{number}" for number in range(9)]  # more than the move works on at a time
    limits = {"x-queue-type": "classic", "x-max-length": 3, "x-overflow": "reject-publish"}
    for queue in full:
        fill(old, queue, 3, limits)
    with old.channel(), Mover(old, new) as mover:
        mover.says(TURN)
        for queue in full:
            fill(old, queue, 2, limits)
        mover.says(f"'{full[-1]}' in vhost '{old.vhost}' is full")
        for total in (1, 2):
            fill(old, "other", 1)
            wait_until(lambda total=total: old.count("other") == 0 and new.api.ask(
                "GET", f"queues/{new.vhost}/other").body.get("messages") == total, what="the other")
        assert len(new.read(full[0], b"2")) == 3
        got = new.read(full[0], b"1")
        assert [(one.body, one.method.redelivered) for one in got] == [(b"0", False), (b"1", False)]
        mover.process.terminate()
        assert mover.end() == 75, mover.output
    assert [old.count(queue) for queue in full[1:]] == [2] * 8


def test_no_wait_does_not_succeed_while_a_client_holds_messages(places: Places) -> None:
    """The client is so recent that RabbitMQ's statistics show neither it nor its messages."""
    old, new = places
    with Mover(old, new, "--no-wait") as mover:
        mover.succeeds()
    queues = {f"{kind}-{held}": (kind, held) for kind in ("classic", "quorum")
              for held in (0, 5, 10)}
    with old.channel() as client:
        for queue, (kind, held) in queues.items():
            fill(old, queue, 10, {"x-queue-type": kind})
            for _ in range(held):
                client.basic_get(queue)
        with Mover(old, new, "--no-wait", "--read-as", "amqp091") as mover:
            assert mover.end() == 65, mover.output
    assert set(re.findall(r"queue '(\S+)' .* has not moved", mover.output)) == {
        queue for queue, (_, held) in queues.items() if held}, mover.output
    assert [new.count(queue) for queue in queues] == [10, 5, 0] * 2


def test_the_grace_also_covers_a_client_that_the_move_has_never_seen(places: Places) -> None:
    old, new = places
    fill(old, "q", 1)
    with Mover(old, new, "--grace", "60") as mover:
        mover.says(TURN)
        with pytest.raises(subprocess.TimeoutExpired):
            mover.process.wait(3)
        fill(old, "q", 1)
        wait_until(lambda: new.count("q") == 2, what="the late message")


def nacks_until_dropped(place: Place, queue: str) -> int:
    """Gives up after ten."""
    count = 0
    with place.channel() as channel:
        channel.basic_publish("", queue, b"poison")
        while count < 10:
            method = wait_until(
                lambda: channel.basic_get(queue)[0] or channel.basic_get("dead", True)[0])
            if method.routing_key == "dead":
                break
            channel.basic_nack(method.delivery_tag)
            count += 1
    return count


def test_nacks_count_towards_the_delivery_limit_as_at_the_source(places: Places) -> None:
    old, new = places
    old.api.do("PUT", f"policies/{old.vhost}/limit", {"pattern": "^work", "definition": {
        "delivery-limit": 3, "dead-letter-exchange": "", "dead-letter-routing-key": "dead"}})
    fill(old, "dead", 0)
    fill(old, "work", 0, {"x-queue-type": "quorum"})
    assert nacks_until_dropped(old, "work") == 4

    imported = Place(new.amqp, new.http, "imported").make()
    exported = old.api.get(f"definitions/{old.vhost}")
    for version, count in (("4.3.0", 0), (exported["rabbit_version"], 1)):
        answer = imported.api.ask("POST", "definitions/imported", exported | {
            "rabbit_version": version, "rabbitmq_version": version})
        assert sum("delivery-limit-counts-nacks" in line for line in answer.warnings) == count

    with Mover(old, new, "--no-wait") as mover:
        mover.succeeds()
    assert f"delivery-limit-counts-nacks:{new.vhost}" in mover.output
    assert nacks_until_dropped(new, "work") == 4
    assert nacks_until_dropped(imported, "work") == 10
