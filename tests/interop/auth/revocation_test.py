"""What an external back end has revoked does not return through a web session or a will."""

import contextlib
from collections.abc import Iterator

import pytest
from logins import SHARED_PORT, log_of, running
from mqtt_peer import Peer, Will
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until
from web_service import Answer, WebService
from web_session import WebSession

MQTT = ("127.0.0.1", SHARED_PORT + 5000)


@pytest.fixture(scope="module")
def shared_service() -> Iterator[WebService]:
    with WebService(module_ports()) as started:
        yield started


@pytest.fixture
def service(shared_service: WebService) -> WebService:
    shared_service.decide = lambda _: Answer("allow management")
    return shared_service


@pytest.fixture(scope="module")
def node(shared_service: WebService) -> Iterator[Node]:
    with running({**shared_service.backend_settings(), "auth_backends.1": "internal",
                  "auth_backends.2": "http", "warren.permission_cache.ttl_ms": 1000,
                  "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{MQTT[1]}"},
                 SHARED_PORT) as started:
        yield started


def test_a_session_tries_a_refused_password_only_once(node: Node, service: WebService) -> None:
    session = WebSession(node.port + 1).sign_in(username="ann", password="old")
    service.decide = lambda _: Answer("restarting", 503)
    assert session.ask("GET", "session").status == 503
    service.decide = lambda _: Answer("allow management")
    assert session.ask("GET", "session").status == 200

    service.decide = lambda _: Answer("deny")
    service.requests.clear()
    assert [session.ask("GET", "session").status for _ in range(3)] == [401] * 3
    assert len(service.requests) == 1
    service.decide = lambda _: Answer("allow management")
    assert session.ask("GET", "session").body["error"] == "session_ended"


@pytest.mark.parametrize(("answer", "is_published"),
                         [(Answer("deny"), False), (Answer("restarting", 503), True)])
def test_a_refusal_drops_a_will_and_an_outage_does_not(node: Node, service: WebService,
                                                       answer: Answer, is_published: bool) -> None:
    watcher = Peer(MQTT)
    watcher.connect()
    watcher.subscribe("state")
    device, clock = Peer(MQTT), Peer(MQTT)
    device.connect("device", user="bob", password="secret", will=Will("state", b"will", 1))
    # The grant has passed its TTL when a later connection's keep-alive time has run out.
    clock.connect(keep_alive=1)
    service.decide = lambda _: answer
    with contextlib.closing(clock.socket), device.socket:
        clock.wait_closed()
    if not is_published:
        wait_until(lambda: "the will of MQTT client 'device' is not published" in log_of(node))
        watcher.publish("state", b"end")
    with watcher.socket:
        assert watcher.receive().payload == (b"will" if is_published else b"end")
