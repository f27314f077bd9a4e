"""SASL EXTERNAL."""

import socket
from pathlib import Path

import pika
import pytest
from amqp10_peer import Peer
from certificates import Authority, Pair
from cryptography import x509
from logins import (
    TLS_PORT,
    Settings,
    ctl,
    examples_of,
    external,
    login,
    run_example,
    running,
    tls_settings,
)

Refused = pika.exceptions.ProbableAuthenticationError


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


def test_only_the_certificate_names_an_amqp10_user(tmp_path: Path) -> None:
    authority = Authority(tmp_path)

    def secured(pair: Pair | None) -> Peer:
        plain = socket.create_connection(("127.0.0.1", TLS_PORT))
        return Peer(authority.client_context(pair).wrap_socket(plain, server_hostname="localhost"))

    with running({**tls_settings(authority), "ssl_cert_login_from": "common_name"}) as node:
        ctl(node, "add_user", "orders", "")
        ctl(node, "set_permissions", "orders", "", "", "")
        peer = secured(authority.issue("orders", subject="CN=orders"))
        with peer.socket:
            peer.open("guest", mechanism="EXTERNAL")
            peer.begin()
            [row] = node.http("/api/connections")
            assert (row["user"], row["auth_mechanism"]) == ("orders", "EXTERNAL")
        unknown = authority.issue("unknown", subject="CN=unknown")
        for peer in (secured(unknown), secured(None), Peer(("127.0.0.1", node.port))):
            with peer.socket:
                assert peer.log_in("orders", mechanism="EXTERNAL") == 1


def test_the_manuals_steps_lead_to_a_login_by_certificate(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    [block] = [text for text in examples_of("authentication.md") if "EXTERNAL" in text]
    settings = dict(line.strip().split(" = ") for line in block.strip().splitlines())
    create, verify = examples_of("authentication.md", "console")
    with running({**tls_settings(authority), **settings}) as node:
        run_example(node, create)
        with external(authority.client_context(authority.issue("orders", subject="CN=orders"))):
            run_example(node, verify)


def test_an_unverified_certificate_names_nobody(tmp_path: Path) -> None:
    authority = Authority(tmp_path)
    settings = {**tls_settings(authority, "verify_none"), "ssl_cert_login_from": "common_name"}
    with running(settings), pytest.raises(Refused):
        external(authority.client_context(authority.issue("guest")))
