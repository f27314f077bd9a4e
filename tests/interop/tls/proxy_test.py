"""The PROXY protocol, with HAProxy and with headers that the test writes."""

import contextlib
import socket
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from certificates import Authority
from idle_clients import HEADER, Refused
from packages import need
from tls_node import OWN_PORT, SHARED_PORT, SocketClient, TlsNode, read_to_end
from warren_cluster import wait_until

PROXY = "127.0.0.9"
REMOTE_CLIENT = b"PROXY TCP6 2001:db8::7 2001:db8::1 40000 5672\r\n"


@pytest.fixture(scope="module")
def node(ca: Authority) -> Iterator[TlsNode]:
    with TlsNode(SHARED_PORT, ca.issue("server"), {
            "proxy_protocol": "true", "warren.trusted_proxies.1": "127.0.0.8/30",
            "ssl_handshake_timeout": 1500}) as started:
        started.ready().api.do("PUT", "users/app", {"password": "app", "tags": ""})
        started.api.do("PUT", "permissions/%2F/app", {"configure": "", "write": "", "read": ""})
        yield started


@pytest.mark.parametrize("tls", [False, True])
@pytest.mark.parametrize("option", ["send-proxy", "send-proxy-v2 proxy-v2-options crc32c"])
def test_a_client_of_haproxy_has_its_own_address(node: TlsNode, tmp_path: Path, option: str,
                                                 tls: bool) -> None:
    def connect() -> socket.socket | None:
        with contextlib.suppress(ConnectionRefusedError):
            return node.tcp(OWN_PORT, "127.0.0.77")
        return None

    need({"/usr/sbin/haproxy": "haproxy"})
    config = tmp_path / "haproxy.cfg"
    config.write_text(f"global\n maxconn 10\nlisten amqp\n bind 127.0.0.1:{OWN_PORT}\n server one "
                      f"127.0.0.1:{node.amqps if tls else node.port} source {PROXY} {option}\n")
    with subprocess.Popen(["/usr/sbin/haproxy", "-db", "-f", config]) as haproxy:
        try:
            client = wait_until(connect)
            if tls:
                client = node.context().wrap_socket(client, server_hostname="localhost")
            with contextlib.closing(SocketClient(client)):
                row = node.listed(client.getsockname()[1])
        finally:
            haproxy.kill()
    assert (row["peer_host"], row["port"], row["ssl"]) == ("127.0.0.77", OWN_PORT, tls)


def test_a_header_may_arrive_in_pieces_and_with_the_first_data(node: TlsNode) -> None:
    with node.tcp(node.port, PROXY) as client:
        client.sendall(REMOTE_CLIENT[:9])
        node.api.get("connections")  # a round trip through every reactor
        client.sendall(REMOTE_CLIENT[9:], socket.MSG_MORE)
        SocketClient(client, b"app")
        assert node.listed(40000)["peer_host"] == "2001:db8::7"


@pytest.mark.parametrize("header", [REMOTE_CLIENT, b"PROXY UNKNOWN\r\n"])
def test_a_local_proxy_does_not_make_its_client_local(node: TlsNode, header: bytes) -> None:
    with node.tcp(node.port, PROXY) as client:
        client.sendall(header)
        with pytest.raises(Refused, match="ACCESS_REFUSED"):
            SocketClient(client)


def test_other_addresses_connect_directly_and_cannot_send_a_header(node: TlsNode) -> None:
    with node.tcp(node.port, "127.0.0.12") as client:
        SocketClient(client)
    with node.tcp(node.port, "127.0.0.12") as client:
        client.sendall(REMOTE_CLIENT + HEADER)
        assert read_to_end(client) == HEADER


@pytest.mark.parametrize(("sent", "reason"), [
    (HEADER, "is missing"), (b"PROXY TCP4 a b 1 2\r\n", "has an invalid address"),
    (b"PROXY TCP4", "did not arrive in time")])
def test_a_proxy_must_send_a_valid_header(node: TlsNode, sent: bytes, reason: str) -> None:
    with node.logs(f"the PROXY header {reason}"), node.tcp(node.port, PROXY) as client:
        client.sendall(sent)
        assert read_to_end(client) == b""
