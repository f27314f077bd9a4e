"""SASL EXTERNAL."""

import ssl
from pathlib import Path

import pika
import pytest
from certificates import Authority
from cryptography import x509
from logins import OWN_PORT, Settings, ctl, login, running

TLS_PORT = OWN_PORT + 3
Refused = pika.exceptions.ProbableAuthenticationError


def tls_settings(authority: Authority, verify: str = "verify_peer") -> Settings:
    return {"listeners.ssl.default": f"127.0.0.1:{TLS_PORT}", "ssl_options.verify": verify,
            "ssl_options.fail_if_no_peer_cert": "false",
            **authority.issue("server").settings("ssl_options"),
            "auth_mechanisms.1": "PLAIN", "auth_mechanisms.2": "EXTERNAL"}


def external(context: ssl.SSLContext | None) -> pika.BlockingConnection:
    return pika.BlockingConnection(pika.ConnectionParameters(
        "127.0.0.1", TLS_PORT if context else OWN_PORT,
        credentials=pika.credentials.ExternalCredentials(),
        ssl_options=pika.SSLOptions(context) if context else None))


@pytest.mark.parametrize(("settings", "user"), [
    ({}, "CN=orders,O=Shop"),
    ({"ssl_cert_login_from": "common_name"}, "orders"),
    ({"ssl_cert_login_from": "subject_alternative_name", "ssl_cert_login_san_type": "uri",
      "ssl_cert_login_san_index": 1}, "urn:second")])
def test_the_certificate_names_the_user(tmp_path: Path, settings: Settings, user: str) -> None:
    authority = Authority(tmp_path)
    uri = x509.UniformResourceIdentifier
    context = authority.client_context(authority.issue(
        "client", ["a.invalid", uri("urn:first"), uri("urn:second")], subject="CN=orders,O=Shop"))
    with running({**tls_settings(authority), **settings}) as node:
        ctl(node, "add_user", user, "")
        ctl(node, "set_permissions", user, "", "", "")
        with external(context):
            [row] = node.http("/api/connections")
            assert (row["user"], row["auth_mechanism"]) == (user, "EXTERNAL")
        assert login(node, user, "") == 403
        for pair in (None, authority.issue("nameless", [], subject="O=Shop")):
            with pytest.raises(Refused):
                external(authority.client_context(pair))
        with pytest.raises(pika.exceptions.AuthenticationError):  # it is not offered
            external(None)


def test_an_unverified_certificate_names_nobody(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    settings = {**tls_settings(authority, "verify_none"), "ssl_cert_login_from": "common_name"}
    with running(settings), pytest.raises(Refused):
        external(authority.client_context(authority.issue("guest")))
