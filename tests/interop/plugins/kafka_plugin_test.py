"""Enabling Kafka's protocol, and its listeners, TLS, PROXY protocol, limits and drain."""

import contextlib
import socket
import ssl

import pytest
from certificates import Authority
from kafka_peer import INT16, INT32, STRING, Api, Closed, KafkaPeer
from management import Management
from plugin_node import OWN_PORT, PluginNode
from warren_cluster import wait_until

INSIDE, OUTSIDE, SECURE = (("127.0.0.1", OWN_PORT + offset) for offset in (12, 13, 14))
METADATA = Api(3, 9, [("topics", [("name", STRING)])],
               [("brokers", [("id", INT32), ("host", STRING), ("port", INT32)]),
                ("topics", [("error", INT16)])])


def connect(address: tuple[str, int], source: str = "127.0.0.77",
            tls: ssl.SSLContext | None = None) -> KafkaPeer:
    """The proxy's own port is that of another listener."""
    header = f"PROXY TCP4 {source} 127.0.0.1 40000 {INSIDE[1]}\r\n"
    return KafkaPeer(address, tls, preamble=header.encode())


def advertised(client: KafkaPeer) -> list[tuple[str, int]]:
    return [(broker.host, broker.port) for broker in client.call(METADATA, 0).brokers]


def test_an_operator_enables_it_with_three_listeners_behind_a_proxy(authority: Authority) -> None:
    settings = {
        **authority.issue("server").settings("ssl_options"), "warren.queue_groups": 1,
        "ssl_options.cacertfile": authority.cacertfile, "ssl_options.verify": "verify_peer",
        "kafka.ssl_cert_login": "true", "ssl_cert_login_from": "common_name",
        "warren.max_connections": 8, "warren.trusted_proxies.1": "127.0.0.1",
        "kafka.proxy_protocol": "true", "kafka.advertised_host": "mq.test",
        "kafka.listeners.tcp.default": f"127.0.0.1:{INSIDE[1]}",
        "kafka.listeners.tcp.external": f"127.0.0.1:{OUTSIDE[1]}",
        "kafka.listeners.ssl.default": f"127.0.0.1:{SECURE[1]}",
        "kafka.advertised_listeners.tcp.external": "outside.test:30001",
        "kafka.listener_vhosts.external": "shop"}
    with PluginNode(OWN_PORT, settings) as node, contextlib.ExitStack() as stack:
        node.wait().ctl("await_startup")
        with socket.socket() as probe:
            assert probe.connect_ex(INSIDE) != 0
        node.ctl("enable", "warren_kafka")
        node.ctl("check_protocol_listener", "kafka+tls")
        api, everything = Management(node.port + 1), {"configure": "", "write": "", "read": ""}
        api.do("PUT", "vhosts/shop", {})
        api.do("PUT", "users/till", {"password": "unused", "tags": ""})
        api.do("PUT", "permissions/shop/guest", everything)
        api.do("PUT", "permissions/%2f/till", everything)

        certificate = authority.client_context(authority.issue("till", subject="CN=till"))
        clients = [stack.enter_context(one) for one in (
            connect(INSIDE), connect(OUTSIDE), connect(SECURE, tls=certificate))]
        assert [advertised(client) for client in clients] == [
            [("mq.test", INSIDE[1])], [("outside.test", 30001)], [("mq.test", SECURE[1])]]
        assert {(row["peer_host"], row["user"], row["vhost"], row["auth_mechanism"], row["ssl"])
                for row in api.get("connections") if row["protocol"] == "Kafka"} == {
            ("127.0.0.77", "guest", "/", "ANONYMOUS", False),
            ("127.0.0.77", "guest", "shop", "ANONYMOUS", False),
            ("127.0.0.77", "till", "/", "EXTERNAL", True)}

        with connect(INSIDE, source="192.0.2.1") as remote, pytest.raises(Closed):
            advertised(remote)
        wait_until(lambda: "can only connect via localhost" in node.log.read_text())
        with contextlib.ExitStack() as many, pytest.raises(Closed):
            for _ in range(8):
                many.enter_context(connect(INSIDE)).log_in()
        wait_until(lambda: "node connection limit" in node.log.read_text())

        node.ctl("drain")
        for client in clients:
            client.await_close()
        with socket.socket() as probe:
            assert probe.connect_ex(OUTSIDE) != 0
        node.ctl("revive")
        client = stack.enter_context(connect(OUTSIDE))
        assert advertised(client) == [("outside.test", 30001)]
        node.ctl("disable", "warren_kafka")
        client.await_close()
