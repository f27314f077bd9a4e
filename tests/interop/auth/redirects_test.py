"""Redirects and long headers from providers and from the HTTP back end's service, and the origins
that the web UI's content policy learns from a provider."""

import json
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from certificates import Authority
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import padding, rsa
from logins import SHARED_PORT, login, refusal, running
from oidc_provider import base64url, private_jwk
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until
from web_service import Answer, Request, WebService
from web_session import send

KEY = rsa.generate_private_key(65537, 2048)
JWKS = json.dumps({"keys": [{name: private_jwk(KEY)[name] for name in ("kty", "n", "e")}]})
TOKEN_ORIGIN = f"https://127.0.0.1:{module_ports() + 3}"
LONG_HEADERS = {"Set-Cookie": "a=" + "x" * 30_000, "Content-Security-Policy": "x" * 30_000}


def redirect(url: str, status: int = 302) -> Answer:
    return Answer("", status, {"location": url})


def token(issuer: str, **header: str) -> str:
    claims = {"iss": issuer, "aud": "rabbitmq", "sub": "app", "exp": int(time.time()) + 900,
              "scope": "rabbitmq.read:*/*"}
    text = ".".join(base64url(json.dumps(part).encode())
                    for part in ({"alg": "RS256", **header}, claims))
    return f"{text}.{base64url(KEY.sign(text.encode(), padding.PKCS1v15(), hashes.SHA256()))}"


class Sites:
    """A provider and a mirror with HTTPS, and a service without. They answer by the same paths."""

    def __init__(self, provider: WebService, mirror: WebService, plain: WebService) -> None:
        self.provider, self.mirror, self.plain = provider, mirror, plain
        discovery = {"issuer": provider.url, "token_endpoint": f"{TOKEN_ORIGIN}/token",
                     "jwks_uri": provider.url.replace("//", "//reader:secret@") + "/old/keys"}
        self.answers = {"/.well-known/openid-configuration": redirect(f"{mirror.url}/discovery"),
                        "/discovery": Answer(json.dumps(discovery), headers=LONG_HEADERS),
                        "/old/keys": redirect("../new/keys", 301),
                        "/new/keys": redirect(f"{mirror.url}/keys", 308), "/keys": Answer(JWKS)}
        for service in (provider, mirror, plain):
            service.decide = self.decide

    def decide(self, request: Request) -> Answer:
        return self.answers.get(request.path, Answer(headers=LONG_HEADERS))


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(Path(tmp_path_factory.mktemp("tls")))


@pytest.fixture(scope="module")
def sites(authority: Authority) -> Iterator[Sites]:
    pair, port = authority.issue("server"), module_ports()
    with (WebService(port, pair) as provider, WebService(port + 1, pair) as mirror,
          WebService(port + 2) as plain):
        yield Sites(provider, mirror, plain)


@pytest.fixture(scope="module")
def node(sites: Sites, authority: Authority) -> Iterator[Node]:
    with running({"auth_backends.1": "oauth2", "auth_oauth2.resource_server_id": "rabbitmq",
                  "auth_oauth2.issuer": sites.provider.url,
                  "auth_oauth2.https.cacertfile": authority.cacertfile,
                  "management.oauth_enabled": "true", "management.oauth_client_id": "warren-ui",
                  "auth_backends.2": "http", "auth_http.http_method": "post",
                  "auth_http.ssl_options.cacertfile": authority.cacertfile,
                  **sites.provider.backend_settings()}, SHARED_PORT) as started:
        yield started


def test_keys_are_found_through_redirects_that_keep_https(node: Node, sites: Sites,
                                                          monkeypatch: pytest.MonkeyPatch) -> None:
    assert login(node, "", token(sites.provider.url)) == 200
    has_password = {request.path: bool(request.authorization)
                    for request in sites.provider.requests + sites.mirror.requests}
    assert [has_password[path] for path in ("/old/keys", "/new/keys", "/keys")] == [True, True,
                                                                                    False]
    monkeypatch.setitem(sites.answers, "/new/keys", redirect(f"{sites.plain.url}/keys"))
    assert "does not use HTTPS" in refusal(node, "", token(sites.provider.url, kid="new"))
    assert sites.plain.requests == []


@pytest.mark.parametrize(("status", "method"), [(307, "POST"), (301, "POST"), (303, "GET")])
def test_a_password_follows_a_redirect_within_its_origin(node: Node, sites: Sites, status: int,
                                                         method: str,
                                                         monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sites.answers, "/user", redirect("/v2/user", status))
    assert login(node, "anna", "secret") == 200
    request = [one for one in sites.provider.requests if one.path == "/v2/user"][-1]
    assert (request.method, "password" in request.fields) == (method, method == "POST")


@pytest.mark.parametrize(("location", "reason"), [
    ("{mirror}/user", "the request has credentials"), ("/user", "more than 5 times"),
    ("file:///etc/passwd", "without an HTTP URL"), ("not a URL", "without an HTTP URL")])
def test_other_redirects_refuse_the_login(node: Node, sites: Sites, location: str, reason: str,
                                          monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sites.answers, "/user",
                        redirect(location.format(mirror=sites.mirror.url), 307))
    assert reason in refusal(node, "bob", "secret")
    assert "/user" not in [request.path for request in sites.mirror.requests]


def test_a_header_that_is_too_long_fails_only_its_login(node: Node, sites: Sites,
                                                        monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setitem(sites.answers, "/user", Answer(headers={"A": "x" * 65_534}))
    assert "header limit" in refusal(node, "carl", "secret")


def test_the_content_policy_allows_what_the_discovery_document_names(node: Node,
                                                                     sites: Sites) -> None:
    def origins() -> set[str]:
        policy = send(node.port + 1, "GET", "/").headers["Content-Security-Policy"]
        return set(policy.partition("connect-src ")[2].split())

    wait_until(lambda: TOKEN_ORIGIN in origins())
    assert origins() == {"'self'", sites.provider.url, sites.mirror.url, TOKEN_ORIGIN}
