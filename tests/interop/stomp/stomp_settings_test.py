"""A node whose STOMP settings differ from the defaults."""

import socket
from contextlib import closing

import pytest
import websocket
from certificates import Authority
from management import Management, authorization
from mqtt_cluster import MqttCluster
from stomp_peer import Peer, encode
from warren_cluster import HTTP_OFFSET


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="module")
def node(cluster, authority):
    port = cluster.base_port + 3
    node = MqttCluster(nodes=1, base_port=port, settings=[
        "stomp.implicit_connect=true", "stomp.hide_server_info=true",
        "stomp.default_topic_exchange=amq.direct", "stomp.default_nack_requeue=false",
        f"stomp.listeners.ssl.default=127.0.0.1:{port + 1}", "stomp.ssl_cert_login=true",
        *map("=".join, authority.issue("server").settings("ssl_options").items()),
        "ssl_options.verify=verify_peer", "ssl_cert_login_from=common_name",
        "web_stomp.enabled=true", f"web_stomp.tcp.port={port + 2}", "web_stomp.use_http_auth=true"])
    try:
        yield node.start()
    finally:
        node.destroy()


@pytest.fixture
def api(node, name):
    """The node has a user with the test's name."""
    api = Management(node.port(1) + HTTP_OFFSET)
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": ""})
    api.do("PUT", f"permissions/%2F/{name}", {"configure": "", "write": "", "read": ""})
    return api


def test_the_configured_defaults_apply(node):
    address = node.stomp_address(1)
    with closing(Peer(address)) as implicit, closing(Peer(address)) as explicit:
        explicit.write("CONNECT")
        assert "server" not in explicit.expect("CONNECTED").headers
        implicit.call("SUBSCRIBE", destination="/topic/t", ack="client", prefetch_count=1)
        for body in (b"first", b"second"):
            explicit.call("SEND", body, destination="/exchange/amq.direct/t")
        implicit.call("NACK", message_id=implicit.expect("MESSAGE").headers["message-id"])
        assert implicit.bodies(1) == [b"second"]


def test_a_certificate_logs_in_until_its_user_is_deleted(node, authority, api, name):
    with authority.client_context(authority.issue(name)).wrap_socket(
            socket.create_connection(("127.0.0.1", node.base_port + 1), 60),
            server_hostname="127.0.0.1") as client:
        client.sendall(encode("CONNECT"))
        assert client.recv(1000).startswith(b"CONNECTED")
        api.do("DELETE", f"users/{name}")
        assert client.recv(1000).startswith(b"ERROR\nmessage:connection_forced")


def test_http_authorization_overrides_the_login(node, api, name):
    header = authorization(f"{name}:secret")
    url = f"ws://127.0.0.1:{node.base_port + 2}/ws"
    with closing(websocket.create_connection(url, 60, header=header)) as client:
        client.send(encode("CONNECT", login="guest", passcode="guest"))
        assert client.recv().startswith("CONNECTED")
        assert name in [row["user"] for row in api.get("connections")]
