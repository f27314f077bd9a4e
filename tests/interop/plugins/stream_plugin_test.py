"""Enabling the stream protocol, and its TLS, PROXY protocol and limit of connections."""

import contextlib
import socket

import pytest
from certificates import Authority
from plugin_node import OWN_PORT, PluginNode
from stream_peer import Code, Refused, StreamPeer
from warren_cluster import wait_until

PLAIN, SECURE = ("127.0.0.1", OWN_PORT + 12), ("127.0.0.1", OWN_PORT + 13)


def proxy_header(source: str) -> bytes:
    return f"PROXY TCP4 {source} 127.0.0.1 40000 5552\r\n".encode()


def test_an_operator_enables_it_with_tls_behind_a_proxy(authority: Authority) -> None:
    settings = {
        **authority.issue("server").settings("ssl_options"), "warren.queue_groups": 1,
        "ssl_options.cacertfile": authority.cacertfile, "ssl_options.verify": "verify_peer",
        "auth_mechanisms.1": "PLAIN", "auth_mechanisms.2": "EXTERNAL",
        "ssl_cert_login_from": "common_name", "warren.max_connections": 8,
        "warren.trusted_proxies.1": "127.0.0.1", "stream.proxy_protocol": "true",
        "stream.listeners.tcp.default": f"127.0.0.1:{PLAIN[1]}",
        "stream.listeners.ssl.default": f"127.0.0.1:{SECURE[1]}",
        "stream.advertised_host": "mq.test", "stream.advertised_tls_port": 443}
    local = proxy_header("127.0.0.77")
    with PluginNode(OWN_PORT, settings) as node, contextlib.ExitStack() as stack:
        node.wait().ctl("await_startup")
        with socket.socket() as probe:
            assert probe.connect_ex(PLAIN) != 0
        node.ctl("enable", "rabbitmq_stream_management")
        node.ctl("is_enabled", "rabbitmq_stream", "rabbitmq_stream_management")
        node.ctl("check_protocol_listener", "stream+tls")

        plain = stack.enter_context(StreamPeer(PLAIN, preamble=local)).log_in()
        certificate = authority.client_context(authority.issue("guest", subject="CN=guest"))
        secure = stack.enter_context(StreamPeer(SECURE, certificate, local))
        secure.log_in(mechanism="EXTERNAL")
        assert plain.create("s") == Code.OK
        for client, address in ((plain, ("mq.test", PLAIN[1])), (secure, ("mq.test", 443))):
            assert client.advertised == client.metadata("s")["s"].leader == address
        assert {(row["peer_host"], row["ssl"]) for row in node.http("/api/connections")
                if row["protocol"] == "stream"} == {("127.0.0.77", False), ("127.0.0.77", True)}

        with (StreamPeer(PLAIN, preamble=proxy_header("192.0.2.1")) as remote,
              pytest.raises(Refused, match="ONLY_LOOPBACK")):
            remote.log_in()
        with contextlib.ExitStack() as many, pytest.raises(Refused, match="VHOST_REFUSED"):
            for _ in range(8):
                many.enter_context(StreamPeer(PLAIN, preamble=local)).log_in()
        wait_until(lambda: "node connection limit" in node.log.read_text())

        secure.close()
        node.ctl("disable", "rabbitmq_stream")
        assert plain.wait_closed().code is None
