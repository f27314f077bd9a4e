"""SASL EXTERNAL."""

from pathlib import Path

import pika
import pytest
from certificates import Authority
from cryptography import x509
from logins import Settings, ctl, examples_of, external, login, run_example, running, tls_settings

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
