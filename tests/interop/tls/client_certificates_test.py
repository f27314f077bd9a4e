"""A listener that verifies its clients."""

import ssl
from collections.abc import Iterator

import pytest
from certificates import Authority, from_now
from idle_clients import Refused
from tls_node import OWN_PORT, SHARED_PORT, VERSIONS, TlsNode
from warren_cluster import wait_until


@pytest.fixture(scope="module")
def node(ca: Authority) -> Iterator[TlsNode]:
    with TlsNode(SHARED_PORT, ca.issue("server"), {
            "ssl_options.verify": "verify_peer", "ssl_options.crlfile": ca.revoke()}) as started:
        yield started.ready()


def assert_refused(node: TlsNode, context: ssl.SSLContext, reason: str,
                   session: ssl.SSLSession | None = None) -> None:
    with node.logs(reason), pytest.raises((OSError, Refused)), node.login(context, session=session):
        pass


@pytest.mark.parametrize("version", VERSIONS)
def test_bad_certificates_are_refused(node: TlsNode, ca: Authority,
                                      version: ssl.TLSVersion) -> None:
    for reason, pair in {
            "did not return a certificate": None,
            "certificate has expired": ca.issue("expired", lifetime_s=-60),
            "must be in cacertfile": Authority(ca.directory, "other").issue("foreign"),
            "certificate purpose": ca.issue("web", usage="server"),
            "unable to get certificate CRL": Authority(ca.directory, "sub", ca).issue("unlisted"),
    }.items():
        assert_refused(node, node.context(pair, version), reason)


def test_a_listing_shows_the_certificate_of_a_resumed_session(node: TlsNode, ca: Authority) -> None:
    subject = "CN=Zoë,O=Shop\\, Inc."
    context = node.context(ca.issue("zoe", subject=subject))
    with node.login(context) as first, node.login(context, session=first.session) as second:
        assert second.session_reused
        row = node.listed(second.getsockname()[1])
        assert (row["peer_cert_subject"], row["peer_cert_issuer"]) == (subject, "CN=ca")
        assert "true\ttlsv1.3" in node.ctl("list_connections", "ssl", "ssl_protocol").stdout


def test_a_ticket_does_not_outlast_a_revocation(node: TlsNode, ca: Authority) -> None:
    pair = ca.issue("revoked")
    context = node.context(pair)
    with node.login(context) as client:
        with node.logs("reloaded the certificate for amqp/ssl"):
            ca.revoke(pair)
        assert_refused(node, context, "certificate revoked", client.session)
    node.connect(node.context(ca.issue("good"))).close()


def test_a_ticket_does_not_outlast_its_certificate(node: TlsNode, ca: Authority) -> None:
    pair = ca.issue("brief", lifetime_s=6)
    contexts = [node.context(pair, version) for version in VERSIONS]
    with node.login(contexts[0]) as old, node.login(contexts[1]) as new:
        wait_until(lambda: from_now(-0.1) > pair.certificate.not_valid_after_utc)
        for client in (old, new):
            assert_refused(node, client.context, "certificate has expired", client.session)


def test_lenient_options_still_refuse_bad_certificates(ca: Authority) -> None:
    revoked, sub = ca.issue("lost"), Authority(ca.directory, "sub", ca)
    directory = ca.directory / "crls"
    directory.mkdir()
    (directory / "1234abcd.r0").symlink_to(ca.revoke(revoked))
    with TlsNode(OWN_PORT, ca.issue("lenient"), {
            "ssl_options.verify": "verify_peer", "ssl_options.fail_if_no_peer_cert": "false",
            "ssl_options.crlfile": directory, "ssl_options.crl_check": "best_effort",
            "ssl_options.depth": 1}) as own:
        own.ready().connect().close()
        with own.login(own.context(sub.issue("unlisted"))) as client:
            assert own.listed(client.getsockname()[1])["peer_cert_subject"] == "CN=unlisted"
        assert_refused(own, own.context(revoked), "certificate revoked")
        assert_refused(own, own.context(Authority(ca.directory, "deep", sub).issue("far")),
                       "chain too long")
