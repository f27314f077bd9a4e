"""CORS and HSTS, a node without passwords, the login for metrics, and the first user's rights."""

import contextlib
import http.client
import os
import subprocess

import pika
import pytest
from management import Management, authorization
from oidc_provider import OidcProvider
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL, wait_until
from web_session import WebSession, send

PORT, HTTP, METRICS = (module_ports() + step for step in (0, 1, 3))
PAGE = "https://dashboard.example.com"
HSTS = "max-age=31536000; includeSubDomains"
ALLOW_ORIGIN = "Access-Control-Allow-Origin"


def warrenctl(*arguments, **variables):
    return subprocess.run([CTL, *map(str, arguments)], env=os.environ | variables, text=True,
                          capture_output=True, timeout=120, check=False)


def test_only_an_allowed_origin_may_call_the_api():
    settings = {"management.cors.allow_origins.1": PAGE, "management.cors.max_age": 600,
                "management.hsts.policy": HSTS, "management.headers.frame_options": "SAMEORIGIN"}
    with Node(PORT, settings=settings) as node:
        node.wait()
        preflight = send(HTTP, "OPTIONS", "/api/vhosts/new", {
            "Origin": PAGE, "Access-Control-Request-Method": "PUT",
            "Access-Control-Request-Headers": "authorization,content-type"})
        assert (preflight.status, preflight.headers[ALLOW_ORIGIN]) == (200, PAGE)
        assert "PUT" in preflight.headers["Access-Control-Allow-Methods"]
        assert preflight.headers["Access-Control-Allow-Headers"] == "authorization, content-type"
        assert preflight.headers["Access-Control-Max-Age"] == "600"

        for origin, login, status in ((PAGE, "guest:guest", 201), (PAGE, "guest:no", 401),
                                      (PAGE + ".example.net", "guest:guest", 403)):
            reply = send(HTTP, "PUT", "/api/vhosts/new",
                         {"Origin": origin, "Sec-Fetch-Site": "cross-site", **authorization(login)})
            assert reply.status == status
            assert reply.headers[ALLOW_ORIGIN] == (PAGE if origin == PAGE else None)
            assert reply.headers["Vary"] == "Origin"

        for target in ("/", "/api/overview", "/nothing"):
            headers = send(HTTP, "GET", target).headers
            assert headers["Strict-Transport-Security"] == HSTS
            assert headers.get_all("X-Frame-Options") == ["SAMEORIGIN"]


def test_no_origin_gains_the_session_of_the_web_ui():
    with Node(PORT, settings={"management.cors.allow_origins.1": "*"}) as node:
        node.wait()
        session = WebSession(HTTP).sign_in()
        page = {"Origin": PAGE, "Cookie": session.cookie}
        assert send(HTTP, "GET", "/api/users", page).headers[ALLOW_ORIGIN] is None
        assert send(HTTP, "PUT", "/api/vhosts/new", page).status == 403
        assert send(HTTP, "POST", "/api/session", {"Origin": PAGE},
                    {"username": "guest", "password": "guest"}).status == 403
        preflight = send(HTTP, "OPTIONS", "/api/vhosts/new", {
            "Origin": PAGE, "Access-Control-Request-Headers": "X-Requested-With, authorization"})
        assert preflight.headers["Access-Control-Allow-Headers"] == "authorization"
        for origin, granted in (PAGE, PAGE), ("null", None):
            reply = send(HTTP, "GET", "/api/users", {"Origin": origin, **authorization()})
            assert reply.headers[ALLOW_ORIGIN] == granted
        assert send(HTTP, "GET", "/", {"Origin": PAGE}).headers[ALLOW_ORIGIN] is None
        assert "Strict-Transport-Security" not in reply.headers
        assert session.ask("PUT", "vhosts/new").status == 201


def test_with_basic_auth_disabled_only_tokens_and_the_local_socket_work(tmp_path):
    with Node(PORT, settings={"data_dir": tmp_path}) as node:
        node.wait()
        earlier = WebSession(HTTP).sign_in()
    with OidcProvider(PORT + 5) as provider, Node(PORT, settings={
            **provider.settings(), "data_dir": tmp_path, "management.disable_basic_auth": "true",
            "prometheus.tcp.port": METRICS, "prometheus.authentication.enabled": "true"}) as node:
        node.wait()
        token = provider.token("rabbitmq.tag:administrator rabbitmq.read:*/*")
        for headers in (authorization(), authorization(f":{token}"), {}):
            reply = send(HTTP, "GET", "/api/overview", headers)
            assert (reply.status, reply.body["reason"]) == (
                401, "HTTP access denied: basic auth disabled")
            assert reply.headers["WWW-Authenticate"].startswith("Bearer ")
        password = {"username": "guest", "password": "guest"}
        assert WebSession(HTTP).ask("POST", "session", password).status == 401
        wait_until(lambda: earlier.ask("GET", "overview").status != 503)
        assert earlier.ask("GET", "overview").status == 401
        assert send(HTTP, "GET", "/api/auth").body["oauth_disable_basic_auth"]
        wait_until(lambda: send(HTTP, "GET", "/api/warren/ready").status == 200)

        bearer = {"Authorization": "Bearer " + token}
        assert send(HTTP, "GET", "/api/overview", bearer).status == 200
        assert WebSession(HTTP).sign_in(token=token).ask("GET", "overview").status == 200
        for headers in (bearer, authorization()):
            assert send(METRICS, "GET", "/metrics", headers).status == 200

        assert "guest" in warrenctl("--data-dir", tmp_path, "list_users").stdout
        assert "guest" in warrenctl("--port", HTTP, "list_users", WARREN_TOKEN=token).stdout
        assert "--token" in warrenctl("--port", HTTP, "-u", "guest", "list_users").stderr
        refused = warrenctl("--port", HTTP, "--token", token[:-8], "list_users")
        assert refused.returncode != 0 and "the token was refused" in refused.stderr


def test_a_scrape_needs_a_monitoring_user_who_still_exists():
    settings = {"prometheus.tcp.port": METRICS, "prometheus.authentication.enabled": "true"}
    connection = http.client.HTTPConnection("127.0.0.1", METRICS, timeout=60)

    def scrape(headers, path="/metrics", method="GET"):
        connection.request(method, path, headers=headers)
        reply = connection.getresponse()
        assert (b"rabbitmq_" in reply.read()) == (reply.status == 200)
        assert ("WWW-Authenticate" in reply.headers) == (reply.status == 401)
        return reply.status

    with Node(PORT, settings=settings) as node, contextlib.closing(connection):
        node.wait()
        api = Management(HTTP)
        for tag in ("monitoring", "management"):
            api.do("PUT", f"users/{tag}", {"password": "secret", "tags": tag})
        for path in ("/metrics", "/metrics/per-object", "/metrics/detailed?family=queue_metrics"):
            assert scrape({}, path) == 401
        assert scrape({}, method="HEAD") == 401
        assert scrape(authorization("monitoring:wrong")) == 401
        assert scrape(authorization("management:secret")) == 401
        assert scrape(authorization("monitoring:secret")) == 200
        api.do("DELETE", "users/monitoring")
        assert scrape(authorization("monitoring:secret")) == 401


def test_the_first_user_has_the_default_permissions_until_they_are_changed(tmp_path):
    given = {"configure": "^own", "write": "^amq\\.topic$", "read": ""}
    settings = {"data_dir": tmp_path,
                **{f"default_permissions.{right}": pattern for right, pattern in given.items()}}
    api = Management(HTTP)
    with Node(PORT, settings=settings) as node:
        node.wait()
        assert api.get("permissions/%2F/guest") == {"user": "guest", "vhost": "/", **given}
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT)) as connection:
            channel = connection.channel()
            channel.queue_declare("own", durable=True)
            with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="403"):
                channel.basic_get("own")
        api.do("PUT", "permissions/%2F/guest", {**given, "read": ".*"})
    with Node(PORT, settings=settings) as node:
        node.wait()
        assert api.get("permissions/%2F/guest")["read"] == ".*"
    with Node(PORT, settings={"default_permissions.read": "("}, stderr=subprocess.PIPE) as node:
        assert b"not a regular expression" in node.process.communicate(timeout=60)[1]
