"""What clients of each protocol can do while a back end fails, is slow or hangs, and after their
user is deleted."""

import contextlib
import http.client
import socket
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator

import amqp10_peer
import mqtt_peer
import pika
import pytest
import timing
from logins import OWN_PORT, SHARED_PORT, connect, log_of, login, may, may_publish, running
from management import Management, authorization
from one_node import Node
from port_blocks import module_ports
from proton import Message
from warren_cluster import wait_until
from web_service import Answer, Request, WebService
from web_session import Updates, send

MQTT, STOMP, METRICS = (("127.0.0.1", SHARED_PORT + offset) for offset in (5000, 5500, 10000))
DOWN = Answer("restarting", 503)


@pytest.fixture(scope="module")
def shared_service() -> Iterator[WebService]:
    with WebService(module_ports()) as started:
        yield started


@pytest.fixture
def service(shared_service: WebService) -> WebService:
    shared_service.decide = lambda _: Answer("allow management")
    shared_service.requests.clear()
    return shared_service


@pytest.fixture(scope="module")
def node(shared_service: WebService) -> Iterator[Node]:
    """The service authorizes the catalog's users, and authenticates all others."""
    with running({**shared_service.backend_settings(), "auth_backends.1.authn": "internal",
                  "auth_backends.1.authz": "http", "auth_backends.2": "http",
                  "warren.permission_cache.ttl_ms": 1000,
                  "warren.permission_cache.outage_grace_ms": "1h",
                  "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{MQTT[1]}",
                  "mqtt.disconnect_on_unauthorized": "false", "stomp.enabled": "true",
                  "stomp.listeners.tcp.default": f"127.0.0.1:{STOMP[1]}",
                  "prometheus.tcp.port": METRICS[1]}, SHARED_PORT) as started:
        yield started


@contextlib.contextmanager
def publishers(node: Node, user: str) -> Iterator[dict[str, Callable[[], bool]]]:
    """One for each protocol, with the protocol as the routing key. Each returns its success."""
    connection = connect(node, user, "secret")
    channel = connection.channel()
    channel.confirm_delivery()
    peer = amqp10_peer.Peer(("127.0.0.1", node.port))
    peer.open(user, "secret")
    peer.begin()
    link = peer.sender("/exchanges/amq.topic/amqp10")
    device = mqtt_peer.Peer(MQTT)
    device.connect(user, user=user, password="secret")
    stomp = socket.create_connection(STOMP, timing.HANG_S)
    frames = stomp.makefile("rb")

    def stomp_answer(frame: str) -> bytes:
        stomp.sendall(frame.encode() + b"\n\n\0")
        return b"".join(iter(lambda: frames.read(1) or b"\0", b"\0")).strip()

    def amqp091() -> bool:
        with contextlib.suppress(pika.exceptions.AMQPError):
            channel.basic_publish("amq.topic", "amqp091", b"")
            return True
        return False

    def amqp10() -> bool:
        link.send(Message("x"))
        while (frame := peer.read_frame(time.monotonic() + timing.HANG_S)).kind == "flow":
            pass
        return frame.kind == "disposition" and frame.state.kind == "released"  # it has no route

    def mqtt() -> bool:
        device.send(device.publish_packet("mqtt", qos=1))
        answer = device.read()
        return answer.kind == mqtt_peer.PUBACK and answer.reason < 0x80

    assert stomp_answer(f"CONNECT\nlogin:{user}\npasscode:secret").startswith(b"CONNECTED")
    with peer.socket, device.socket, stomp, frames:
        yield {"amqp091": amqp091, "amqp10": amqp10, "mqtt": mqtt, "stomp": lambda: stomp_answer(
            "SEND\ndestination:/topic/stomp\nreceipt:1").startswith(b"RECEIPT")}
    with contextlib.suppress(pika.exceptions.AMQPError):
        connection.close()


def outlive_the_ttl(publish: Callable[[], bool]) -> None:
    end = time.monotonic() + 2.5  # an MQTT connection reads the clock only once per second
    while time.monotonic() < end:
        assert publish()
        time.sleep(0.05)


def metrics() -> str:
    with urllib.request.urlopen(f"http://127.0.0.1:{METRICS[1]}/metrics") as page:
        return page.read().decode()


def test_a_deleted_user_loses_all_access_although_the_name_returns(node: Node,
                                                                   service: WebService) -> None:
    api = Management(node.port + 1)
    api.do("PUT", "users/leaver", {"password": "secret", "tags": ""})
    with publishers(node, "leaver") as clients, connect(node, "stays", "secret") as other:
        idle = connect(node, "leaver", "secret")
        assert all(publish() for publish in clients.values())
        api.do("DELETE", "users/leaver")
        api.do("PUT", "users/leaver", {"password": "another", "tags": ""})
        service.decide = lambda _: DOWN
        with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="320.*is deleted"):
            idle.sleep(timing.HANG_S)
        assert [name for name, publish in clients.items() if publish()] == []
        other.channel()


def test_a_deleted_user_gets_no_more_updates(node: Node, service: WebService) -> None:
    api = Management(node.port + 1)
    api.do("PUT", "users/viewer", {"password": "secret", "tags": "management"})
    basic = authorization("viewer:secret")
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", api.port, timeout=60)) as page:
        page.request("GET", "/api/warren/updates?queues=queues", headers=basic)
        updates = Updates(page.getresponse())
        updates.wait("update")
        api.do("DELETE", "users/viewer")
        service.requests.clear()
        assert updates.wait("end") == {"error": "session_ended"}
    assert "/user" not in [request.path for request in service.requests]


def test_grants_outlast_an_outage_but_not_a_refusal(node: Node, service: WebService) -> None:
    with publishers(node, "steady") as clients:
        assert all(publish() for publish in clients.values())
        service.decide = lambda _: DOWN
        outlive_the_ttl(lambda: all(publish() for publish in clients.values()))
        assert 'warren_auth_backend_unavailable{backend="http"} 1\n' in metrics()
        assert "back end http is unavailable" in log_of(node)
        service.decide = lambda _: Answer("deny")
        for publish in clients.values():
            wait_until(lambda publish=publish: not publish())
    assert 'warren_auth_backend_unavailable{backend="http"} 0\n' in metrics()
    assert 'warren_auth_backend_failures_total{backend="http"} 0\n' not in metrics()
    assert "back end http is available again" in log_of(node)


@pytest.mark.parametrize("refused", ["login", "permission"])
def test_an_outage_does_not_hide_a_refusal_to_another_connection(node: Node, service: WebService,
                                                                 refused: str) -> None:
    with connect(node, refused, "secret") as first, connect(node, refused, "secret") as second:
        assert may_publish(first, "key")
        service.decide = lambda _: Answer("deny")
        if refused == "login":
            assert login(node, refused, "secret") == 403
        else:
            assert not may_publish(second, "key")
        service.decide = lambda _: DOWN
        wait_until(lambda: not may_publish(first, "key"))


@pytest.mark.parametrize("status", [503, 429])
def test_nothing_new_is_granted_and_nothing_is_remembered(node: Node, service: WebService,
                                                          status: int) -> None:
    def connack() -> int:
        with (peer := mqtt_peer.Peer(MQTT)).socket:
            return peer.connect(user="app", password="secret").reason

    device, old_device = mqtt_peer.Peer(MQTT), mqtt_peer.Peer(MQTT, 4)
    for peer in (device, old_device):
        peer.connect(user="app", password="secret")
    def sasl_outcome() -> int:
        with (peer := amqp10_peer.Peer(("127.0.0.1", node.port))).socket:
            return peer.log_in("app", "secret")

    api, healthy = Management(node.port + 1, "app:secret"), service.decide
    with connect(node, "app", "secret") as client, device.socket:
        for failing in ("/user", "/vhost", "/resource"):
            service.decide = lambda request, path=failing: (
                Answer("", status) if request.path == path else healthy(request))
            assert api.ask("PUT", "queues/%2F/new", {"durable": True}).status == 503
            assert connack() == (0 if failing == "/resource" else 0x88)
            assert sasl_outcome() == (4 if failing == "/user" else 0)  # sys-temp
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="403.*is unavailable"):
            client.channel().queue_declare("new")
        assert device.publish("new") == 0x80
        old_device.send(old_device.publish_packet("new", qos=1))
        old_device.wait_closed()
        assert old_device.skipped == []  # a PUBACK could not report the failure
        service.decide = healthy
        assert may(client, "exchange_declare", "new") and may(client, "queue_delete", "new")
        assert device.publish("new") < 0x80
    service.decide = lambda _: Answer("deny")
    assert sasl_outcome() == 1


LEADERLESS = "health/checks/quorum-queues-without-elected-leaders/all-vhosts"


@pytest.mark.parametrize(("tag", "statuses"), [
    ("management", {"queues": 503, "overview": 503, LEADERLESS: 503}),
    ("monitoring", {"queues": 503, "queues/%2F": 503, "vhosts/%2F/connections": 503}),
    ("administrator", {"queues/%2F": 200, "aliveness-test/%2F": 503,
                       "queues/%2F/any/messages": 503, "warren/access/%2F/queue/any": 503})])
def test_a_vhost_that_cannot_be_checked_is_not_taken_for_a_refused_one(
        node: Node, service: WebService, tag: str, statuses: dict[str, int]) -> None:
    service.decide = lambda one: DOWN if one.path == "/vhost" else Answer(f"allow {tag}")
    api = Management(node.port + 1, "viewer:secret")
    assert {path: api.ask("GET", path).status for path in statuses} == statuses


@pytest.mark.parametrize(("tag", "paths"), [
    ("management", ["whoami", "health/checks/local-alarms", "healthchecks/node"]),
    ("monitoring", [LEADERLESS, "overview", "nodes", "vhosts", "connections", "channels",
                    "consumers", "warren/status"])])
def test_probes_and_monitors_wait_for_no_vhost(node: Node, service: WebService, tag: str,
                                               paths: list[str]) -> None:
    service.decide = lambda one: DOWN if one.path == "/vhost" else Answer(f"allow {tag}")
    api = Management(node.port + 1, "viewer:secret")
    assert [path for path in paths if api.ask("GET", path).status != 200] == []
    assert {request.path for request in service.requests} == {"/user"}


@pytest.mark.timing
def test_devices_that_share_a_name_wait_for_each_other(service: WebService, node: Node) -> None:
    def connacks(prefix: str) -> list[int]:
        all_sent = threading.Event()

        def decide(request: Request) -> Answer:
            all_sent.wait(timing.HANG_S)
            return Answer("deny" if "guess" in request.fields.get("password", "") else "allow")

        service.decide = decide
        with contextlib.ExitStack() as sockets:
            peers = [mqtt_peer.Peer(MQTT) for _ in range(40)]
            for number, peer in enumerate(peers):
                sockets.enter_context(peer.socket)
                peer.send(peer.connect_packet(user="device", password=f"{prefix}{number}"))
            all_sent.set()
            return [peer.read().reason for peer in peers]

    assert connacks("key") == [0] * 40
    service.requests.clear()
    began = time.monotonic()
    assert connacks("guess") == [0x86] * 40
    assert len(service.requests) == 10 or timing.may_have_passed(10, began)


def test_the_service_is_asked_once_for_each_exchange_and_key(service: WebService) -> None:
    with running({**service.backend_settings(), "auth_backends.1": "cache",
                  "auth_cache.cached_backend": "http", "auth_cache.cache_ttl": 0,
                  "warren.permission_cache.ttl_ms": "1h"}) as node:
        with connect(node, "app", "secret") as client:
            channels = [client.channel() for _ in range(20)]
            for number, channel in enumerate(channels):
                channel.exchange_declare(f"e{number}", "topic")
                channel.confirm_delivery()
            service.requests.clear()
            for key in ("a", "b", "c") * 3:
                for number, channel in enumerate(channels):
                    channel.basic_publish(f"e{number}", key, b"")
        assert len(service.requests) == 20 + 20 * 3


def test_a_back_end_that_hangs_stops_neither_probes_nor_the_shutdown(service: WebService) -> None:
    service.decide = lambda _: DOWN
    settings = {**service.backend_settings(), "auth_backends.1": "internal",
                "auth_backends.2": "cache", "auth_cache.cached_backend": "http",
                "auth_cache.cache_refusals": "true", "auth_cache.cache_ttl": "1h",
                "auth_http.request_timeout": "1h"}
    with contextlib.ExitStack() as sockets, running(settings) as node:
        wait_until(lambda: send(node.port + 1, "GET", "/api/warren/ready").status == 200)
        assert login(node, "app", "secret") == 403
        service.decide = lambda _: Answer()
        assert login(node, "app", "secret") == 200  # the outage was not cached
        service.decide = lambda _: None
        for _ in range(300):  # more than the HTTP API has connections
            waiting = sockets.enter_context(socket.create_connection(("127.0.0.1", OWN_PORT + 1)))
            waiting.sendall(b"GET /api/whoami HTTP/1.1\r\nHost: a\r\n"
                            b"Authorization: Basic YTpi\r\n\r\n")
        assert send(node.port + 1, "GET", "/api/warren/ready").status == 200
        assert send(node.port + 1, "GET", "/").status == 200
        assert Management(node.port + 1).ask("GET", "health/checks/local-alarms").status == 200
