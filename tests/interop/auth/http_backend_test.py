"""The HTTP back end and the cache, against a web service such as a user would write."""

import contextlib
import json
import socket
import ssl
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import mqtt_peer
import pika
import pytest
import timing
from amqp10_management import LinkPair
from amqp10_peer import RECEIVER, SENDER, Peer, composite
from certificates import Authority, Pair
from logins import (
    connect,
    ctl,
    external,
    log_of,
    login,
    may,
    may_publish,
    refusal,
    running,
    tls_settings,
)
from management import Management
from port_blocks import module_ports
from proton import Message
from warren_cluster import wait_until

PORT = module_ports()
PASSWORD = "p&ss=w+rd %é"
ODD_ANSWERS = {"broken": (500, "allow"), "vague": (200, "allowed"), "empty": (200, ""),
               "moved": (302, "allow")}
Request = tuple[str, dict[str, str]]


def answer(path: str, fields: dict[str, str]) -> tuple[int, str]:
    if path != "/user":
        return 200, "deny no such right" if "forbidden" in fields.values() else "allow"
    verdict = "allow management a\n" if fields.get("password", PASSWORD) == PASSWORD else "deny"
    return ODD_ANSWERS.get(fields["username"], (200, verdict))


@contextlib.contextmanager
def service(certificate: Pair | None = None,
            decide: Callable[[str, dict[str, str]], tuple[int, str]] = answer,
            ) -> Iterator[list[Request]]:
    requests: list[Request] = []

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            self.reply(*self.path.split("?"))

        def do_POST(self) -> None:
            self.reply(self.path, self.rfile.read(int(self.headers["Content-Length"])).decode())

        def reply(self, path: str, form: str) -> None:
            fields = dict(urllib.parse.parse_qsl(form, keep_blank_values=True))
            requests.append((f"{self.command} {path}", fields))
            if fields["username"] == "slow" or fields.get("vhost", "").startswith("slow"):
                self.rfile.read()  # until the node gives up
                return
            status, body = decide(path, fields)
            self.wfile.write(
                f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

    with ThreadingHTTPServer(("127.0.0.1", PORT), Handler) as server:
        server.socket.listen(64)  # the default backlog is too short for parallel requests
        if certificate:
            context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH,
                                                 cafile=certificate.cacertfile)
            context.maximum_version = ssl.TLSVersion.TLSv1_2
            context.verify_mode = ssl.CERT_REQUIRED
            context.load_cert_chain(certificate.certfile, certificate.keyfile)
            server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, args=[0.05]).start()
        try:
            yield requests
        finally:
            server.shutdown()


def urls(scheme: str = "http") -> dict[str, str]:
    return {f"auth_http.{name}_path": f"{scheme}://127.0.0.1:{PORT}/{name}"
            for name in ("user", "vhost", "resource", "topic")}


def test_the_requests_are_rabbitmqs(tmp_path: Path) -> None:
    pair = Authority(tmp_path).issue("both")
    with service(pair) as requests, running({
            **urls("https"), **pair.settings("auth_http.ssl_options"),
            "auth_backends.1": "http", "auth_http.http_method": "post"}) as node:
        with connect(node, "anna", PASSWORD) as anna:
            assert may_publish(anna, "a b")
            common = {"username": "anna", "vhost": "/", "tags": "management a"}
            write = {**common, "name": "amq.topic", "permission": "write"}
            assert requests == [
                ("POST /user", {"username": "anna", "password": PASSWORD}),
                ("POST /vhost", {**common, "ip": "127.0.0.1"}),
                ("POST /resource", {**write, "resource": "exchange"}),
                ("POST /topic", {**write, "resource": "topic", "routing_key": "a b",
                                 "variable_map.username": "anna", "variable_map.vhost": "/"})]
            assert not may(anna, "queue_declare", "forbidden")
            assert not may_publish(anna, "a", "forbidden")
        ctl(node, "add_vhost", "forbidden")
        assert login(node, "anna", PASSWORD, "forbidden") == 530
        assert login(node, "guest", "guest") == 403


def test_requests_for_an_mqtt_client_name_its_id() -> None:
    settings = {**urls(), "auth_backends.1": "internal", "auth_backends.2": "cache",
                "auth_cache.cached_backend": "http", "mqtt.enabled": "true",
                "mqtt.listeners.tcp.default": f"127.0.0.1:{PORT + 5000}",
                "mqtt.disconnect_on_unauthorized": "false"}
    with service() as requests, running(settings):
        def log_in(client_id: str, will_topic: str) -> mqtt_peer.Peer:
            peer = mqtt_peer.Peer(("127.0.0.1", PORT + 5000))
            peer.connect(client_id, user="anna", password=PASSWORD, will=mqtt_peer.Will(will_topic))
            return peer

        client = log_in("sensor", "a")
        user, vhost, resource, topic = (fields for _, fields in requests)
        assert user["vhost"] == "/"
        assert {user["client_id"], vhost["client_id"], resource["client_id"],
                topic["variable_map.client_id"]} == {"sensor"}
        assert log_in("forbidden", "a").connack.reason == 0x87
        assert log_in("sensor", "forbidden").connack.reason == 0x87
        assert client.subscribe("b") == [1]
        assert [client.publish(name) for name in ("forbidden", "b")] == [0x87, 0]


def test_an_mqtt_subscription_that_is_added_during_a_takeover_is_checked() -> None:
    asked, subscribed = threading.Event(), threading.Event()

    def decide(path: str, fields: dict[str, str]) -> tuple[int, str]:
        if path == "/topic":
            asked.set()
            subscribed.wait(20)
        return answer(path, fields)

    address = ("127.0.0.1", PORT + 5000)
    settings = {**urls(), "auth_backends.1": "internal", "auth_backends.2": "http",
                "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{address[1]}"}
    with service(decide=decide) as requests, running(settings):
        owner, other = mqtt_peer.Peer(address), mqtt_peer.Peer(address)
        owner.connect("sensor", session_expiry=600)
        topics = [str(number) for number in range(20)]  # more than a connection caches
        owner.subscribe(*topics)
        other.send(other.connect_packet("sensor", clean=False, user="anna", password=PASSWORD))
        assert asked.wait(20)
        owner.subscribe("forbidden")
        owner.publish("forbidden", b"kept")
        subscribed.set()
        assert other.read().reason == 0x87
        other.wait_closed()
        checked = [fields["routing_key"] for _, fields in requests if "routing_key" in fields]
        assert sorted(checked) == sorted([*topics, "forbidden"])

        owner = mqtt_peer.Peer(address)
        assert owner.connect("sensor", clean=False).session_present
        assert owner.receive().payload == b"kept"


def test_amqp10_links_messages_and_management_requests_are_authorized() -> None:
    settings = {**urls(), "auth_backends.1": "internal", "auth_backends.2": "http"}
    with service() as requests, running(settings) as node:
        @contextlib.contextmanager
        def denied(resource: str, permission: str) -> Iterator[Peer]:
            """A session that must end because the back end denies this access."""
            peer = Peer(("127.0.0.1", node.port))
            with peer.socket:
                peer.open("anna", PASSWORD)
                peer.begin()
                yield peer
                assert peer.expect("end").error.condition == "amqp:unauthorized-access"
            fields = requests[-1][1]
            assert (fields["resource"], fields["permission"]) == (resource, permission)
            assert "forbidden" in fields.values()

        api = Management(node.port + 1)
        api.do("PUT", "queues/%2F/forbidden", {"durable": True})
        api.do("PUT", "exchanges/%2F/forbidden", {"type": "topic"})
        with denied("queue", "configure") as peer:
            pair = LinkPair(peer)
            assert pair.ask("PUT", "/queues/jobs", {"durable": True})[0] == 201
            pair.send("DELETE", "/queues/forbidden")
        assert api.ask("GET", "queues/%2F/forbidden").status == 200
        for exchange in ("amq.topic", "forbidden"):
            api.do("POST", f"bindings/%2F/e/{exchange}/q/jobs", {"routing_key": "#"})
        with denied("exchange", "write") as peer:
            assert peer.sender("/queues/jobs").publish(Message("link")).kind == "accepted"
            peer.send("attach", name="denied", handle=1, role=SENDER, initial_delivery_count=0,
                      target=composite("target", address="/exchanges/forbidden/a"))
        for resource, path in (("exchange", "forbidden/a"), ("topic", "amq.topic/forbidden")):
            with denied(resource, "write") as peer:
                link = peer.sender()
                allowed = Message(resource, address="/exchanges/amq.topic/a")
                assert link.publish(allowed).kind == "accepted"
                link.send(Message("denied", address=f"/exchanges/{path}"))
        with denied("queue", "read") as peer:
            deliveries = peer.receiver("/queues/jobs").drain(10)
            assert [one.message.body for one in deliveries] == ["link", "exchange", "topic"]
            peer.send("attach", name="denied", handle=1, role=RECEIVER,
                      source=composite("source", address="/queues/forbidden"))


def test_anything_but_allow_falls_back_to_the_next_back_end() -> None:
    with service(), running({**urls(), "auth_backends.9": "http", "auth_backends.10": "internal",
                             "http_dispatch.auth_backends.1": "internal",
                             "auth_http.request_timeout": 1000}) as node:
        assert [login(node, user, PASSWORD) for user in ODD_ANSWERS] == [403] * len(ODD_ANSWERS)
        assert refusal(node, "anna", "x") == "the HTTP back end denied the login; no user 'anna'"
        assert (login(node, "anna", PASSWORD), login(node, "anna", "")) == (200, 403)
        assert Management(node.port + 1, f"anna:{PASSWORD}").ask("GET", "whoami").status == 401
        ctl(node, "add_user", "slow", PASSWORD)
        ctl(node, "set_permissions", "slow", "", "", "")
        assert login(node, "slow", PASSWORD) == 200
        assert "password=" not in log_of(node)


@pytest.mark.timing
def test_a_listing_does_not_wait_once_for_each_vhost() -> None:
    with service(), running({**urls(), "auth_backends.1": "internal", "auth_backends.2": "http",
                             "auth_http.request_timeout": 2000}) as node:
        allowed = ["/", *(f"fast{n}" for n in range(70))]
        names = [*allowed, "forbidden", *(f"slow{n}" for n in range(10))]
        Management(node.port + 1).do("POST", "definitions",
                                     {"vhosts": [{"name": name} for name in names]})
        anna, began = Management(node.port + 1, f"anna:{PASSWORD}"), time.monotonic()
        rows = anna.get("vhosts")
        took = time.monotonic() - began
        assert timing.at_most(took, 12)
        if took > 12:  # one wait for each slow vhost would take 20 s
            timing.await_quick_run(lambda: anna.get("vhosts"), 18, "the listing")
        assert {row["name"] for row in rows} == set(allowed)


def test_the_cache_keeps_what_was_allowed() -> None:
    with service() as requests, running({
            **urls(), "auth_backends.1": "cache", "auth_cache.cached_backend": "http",
            "auth_cache.cache_ttl": "1h"}) as node:
        def requests_of(user: str) -> int:
            requests.clear()
            with connect(node, user, PASSWORD) as client:
                assert may(client, "queue_declare", "jobs")
                assert not may(client, "queue_declare", "forbidden")
            return len(requests)

        assert [requests_of(user) for user in ("anna", "anna", "bob")] == [4, 1, 4]
        assert login(node, "anna", "wrong") == 403
        ctl(node, "clear_auth_backend_cache")
        assert requests_of("anna") == 4


@pytest.mark.timing
def test_a_cached_refusal_expires() -> None:
    with service() as requests, running({
            **urls(), "auth_backends.1": "cache", "auth_cache.cached_backend": "http",
            "auth_cache.cache_ttl": 1500, "auth_cache.cache_refusals": "true",
            "warren.login_limit.failures": 0}) as node:
        began = time.monotonic()
        assert (login(node, "anna", "x"), login(node, "anna", "x")) == (403, 403)
        assert len(requests) == 1 or timing.may_have_passed(1.5, began)
        wait_until(lambda: login(node, "anna", "x") == 403 and len(requests) >= 2)


def test_the_service_never_sees_the_password_of_the_nodes_shovels() -> None:
    shovel = {"src-uri": "amqp://anna@", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"}
    with service() as requests, running({**urls(), "auth_backends.1": "http"}) as node:
        ctl(node, "set_parameter", "shovel", "local", json.dumps(shovel))
        wait_until(lambda: "login of user 'anna' refused" in log_of(node))
        assert requests == []


def test_a_tls_version_that_is_not_listed_is_refused(tmp_path: Path) -> None:
    pair = Authority(tmp_path).issue("both")
    with service(pair), running({
            **urls("https"), **pair.settings("auth_http.ssl_options"), "auth_backends.1": "http",
            "auth_http.ssl_options.versions.1": "tlsv1.3"}) as node:
        assert "version" in refusal(node, "anna", PASSWORD)


def test_a_named_host_is_reached_without_the_environments_proxy() -> None:
    by_name = {key: url.replace("127.0.0.1", "localhost") for key, url in urls().items()}
    proxy = f"http://127.0.0.1:{PORT}"  # the service would then see whole URLs as paths
    with service() as requests, running({**by_name, "auth_backends.1": "http"}, http_proxy=proxy,
                                        all_proxy=proxy, no_proxy="", NO_PROXY="") as node:
        assert login(node, "anna", PASSWORD) == 200
        assert [line for line, _ in requests] == ["GET /user", "GET /vhost"]


def test_the_user_of_a_certificate_has_no_password_field(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    with service() as requests, running({
            **urls(), **tls_settings(authority), "ssl_cert_login_from": "common_name",
            "auth_backends.1": "cache", "auth_cache.cached_backend": "http"}) as node:
        with external(authority.client_context(authority.issue("anna"))) as anna:
            assert not may(anna, "queue_declare", "forbidden")
        assert requests[0] == ("GET /user", {"username": "anna"})
        assert login(node, "anna", "") == 403
        with pytest.raises(pika.exceptions.ProbableAuthenticationError):
            external(authority.client_context(authority.issue("vague")))


def test_an_outage_is_not_reported_as_a_wrong_password() -> None:
    with running({**urls(), "auth_backends.1": "http", "auth_backends.2": "internal"}) as node:
        def status(account: str) -> int:
            return Management(node.port + 1, account).ask("GET", "whoami").status

        anna = f"anna:{PASSWORD}"
        assert {status(anna) for _ in range(15)} == {503}
        assert Management(node.port + 1, anna).ask("PUT", "x", {"a": "a" * 100000}).status == 503
        assert (status("guest:guest"), login(node, "anna", PASSWORD)) == (200, 403)
        assert [status(f"guest:guess{n}") for n in range(11)] == [503] * 10 + [401]
        with service():
            assert [status(one) for one in (anna, "anna:x", "broken:x")] == [200, 401, 503]


def test_a_user_of_a_later_back_end_does_not_wait_for_the_first_timeout() -> None:
    with running({**urls(), "auth_backends.1": "http", "auth_backends.2": "internal",
                  "auth_http.request_timeout": "1h"}) as node:
        with service():
            assert login(node, "guest", "guest") == 200
        with socket.create_server(("127.0.0.1", PORT)):
            assert login(node, "guest", "guest") == 200
