"""Vhosts, permissions and certificates of MQTT clients, and the settings that change them."""

import pytest
from certificates import Authority
from management import Management
from mqtt_peer import Peer, Will
from one_node import Node
from port_blocks import module_ports

EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
OWN_TOPICS = {"exchange": "amq.topic", "write": r"^{client_id}\.", "read": r"^{client_id}\."}
PERSISTENT = {"clean": False, "session_expiry": 600}


def add_tenant(api, name):
    """Creates a vhost and a user of that name, whose clients may use only their own topics."""
    api.do("PUT", f"vhosts/{name}", {})
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": ""})
    api.do("PUT", f"permissions/{name}/{name}", EVERYTHING)
    api.do("PUT", f"topic-permissions/{name}/{name}", OWN_TOPICS)
    return {"user": f"{name}:{name}", "password": "secret"}


def add_user(api, name, topics=".*", **permissions):
    """Creates or changes a user of the default vhost, who may subscribe to `topics`."""
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": ""})
    api.do("PUT", f"permissions/%2F/{name}", EVERYTHING | permissions)
    api.do("PUT", f"topic-permissions/%2F/{name}", OWN_TOPICS | {"read": topics})
    return {"user": name, "password": "secret"}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("mqtt-tls"))


@pytest.fixture(scope="module")
def node(cluster, authority):
    port = module_ports()
    settings = {
        "mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{port + 3}",
        "mqtt.listeners.ssl.default": f"127.0.0.1:{port + 4}", "ssl_options.verify": "verify_peer",
        **authority.issue("server").settings("ssl_options"),
        "mqtt.ssl_cert_login": "true", "ssl_cert_login_from": "common_name",
        "mqtt.ssl_cert_client_id_from": "subject_alternative_name",
        "mqtt.ssl_cert_login_san_type": "dns",
        "mqtt.allow_anonymous": "false", "mqtt.disconnect_on_unauthorized": "false",
        "mqtt.max_keepalive_seconds": 60, "mqtt.receive_maximum": 3}
    with Node(port, settings=settings) as node:
        yield node.wait()


def dial(node, version=5):
    return Peer(("127.0.0.1", node.port + 3), version)


def test_vhost_permissions_and_limits_apply(peer, api, name):
    login = add_tenant(api, name)
    assert peer(raw=True).connect(user=name, password="secret").reason == 0x87
    api.do("PUT", f"vhost-limits/{name}/max-connections", {"value": 1})
    client = peer(**login)
    assert peer(raw=True).connect(**login).reason == 0x97
    assert peer(raw=True, version=4).connect(**login).reason == 5
    api.do("DELETE", f"vhosts/{name}")
    assert client.wait_closed() == 0x98


@pytest.mark.parametrize("qos", [0, 2])
def test_topic_permissions_take_the_client_id_literally(peer, api, name, qos):
    client = peer("a|b", **add_tenant(api, name))
    assert client.publish("a|b/x") == 0x10
    client.send(client.publish_packet("a/x", qos=qos))
    assert client.wait_closed() == 0x87


def test_a_refused_client_does_not_take_the_session_over(peer, api, name):
    login = add_tenant(api, name)
    owner = peer("a", will=Will("a/state"), **login)
    assert peer(raw=True).connect("a", will=Will("b/state"), **login).reason == 0x87
    assert peer(raw=True).connect("a", user=login["user"], password="wrong").reason == 0x86
    assert owner.publish("a/x", qos=2) == 0x10


@pytest.mark.parametrize(("prefix", "qos", "clean", "permissions"), [
    ("", 0, False, {"topics": "public"}),
    ("", 1, False, {"topics": "public"}),
    ("$share/g/", 1, False, {"topics": "public"}),
    ("$share/g/", 1, False, {"read": "^amq|qos1$"}),
    ("", 1, False, {"read": "^amq"}),
    ("", 1, False, {"read": "^mqtt"}),
    ("", 1, True, {"configure": "^$"}),
])
def test_a_session_is_safe_from_a_user_without_its_permissions(
        peer, api, name, prefix, qos, clean, permissions):
    other = {"clean": clean, **add_user(api, name, **permissions)}
    topic = f"{name}/secret"
    owner = peer(name, will=Will(topic, b"will"), **PERSISTENT)
    owner.subscribe(f"{name}/public", prefix + topic, qos=qos)
    refusal = peer(node=2, raw=True).connect(name, **other)
    assert refusal.reason == 0x87
    assert "secret" not in refusal.properties["reason_string"]
    assert owner.publish(f"{name}/unused", qos=2) == 0x10  # this fails after a takeover
    owner.disconnect()

    peer().publish(topic, b"kept")
    assert peer(node=3, version=4, raw=True).connect(name, **other).reason == 5
    assert peer(name, **PERSISTENT).receive().payload == b"kept"


def test_another_user_with_the_permissions_resumes_a_session(peer, api, name):
    first = peer(name, **PERSISTENT)
    first.subscribe(f"{name}/#")
    first.disconnect()
    peer().publish(f"{name}/a", b"kept")
    login = add_user(api, name, topics=OWN_TOPICS["read"], configure="^$", write="^$")
    assert peer(name, 2, **login, **PERSISTENT).receive().payload == b"kept"


def test_a_clean_start_drops_a_subscription_whose_permission_was_revoked(peer, api, name):
    peer(name, **add_user(api, name), **PERSISTENT).subscribe(name)
    login = add_user(api, name, topics="public")
    assert peer(raw=True).connect(name, **login, **PERSISTENT).reason == 0x87
    peer(name, **login)
    assert peer().publish(name) == 0x10


@pytest.mark.parametrize(("client_id", "topic_filter", "reason"), [
    ("*", "+/x", 0x87), ("#", "#", 0x87), ("a.*.b", "a/+/b", 0x87), ("a*", "a*/x", 1)])
def test_a_client_id_does_not_permit_wildcards(peer, api, name, client_id, topic_filter, reason):
    client = peer(client_id, **add_user(api, name, topics=r"^{client_id}(\.|$)"))
    assert client.subscribe(topic_filter, qos=1) == [reason]


@pytest.mark.parametrize("expiry", [0, 600])
def test_ending_a_session_by_its_expiry_needs_configure_permission(peer, api, name, expiry):
    owner = peer(name, **PERSISTENT)
    owner.subscribe(name)
    owner.disconnect()
    other = peer(name, clean=False, session_expiry=expiry, **add_user(api, name, configure="^$"))
    other.disconnect(session_expiry=0)
    assert peer(name, **PERSISTENT).connack.session_present
    assert other.connack.properties["session_expiry"] == 86400


def test_anonymous_logins_can_be_disabled(node):
    assert dial(node).connect().reason == 0x86


def test_the_port_selects_the_vhost_unless_the_user_name_does(node, name):
    api = Management(node.port + 1)
    add_tenant(api, name)
    api.do("PUT", "global-parameters/mqtt_port_to_vhost_mapping",
           {"value": {str(node.port + 3): name}})
    assert dial(node).connect(user=name, password="secret").reason == 0
    assert dial(node).connect(user=f"/:{name}", password="secret").reason == 0x87


def test_a_certificate_gives_the_user_the_vhost_and_the_client_id(node, authority, name):
    api = Management(node.port + 1)
    add_tenant(api, name)
    api.do("PUT", "global-parameters/mqtt_default_vhosts", {"value": {name: name}})
    context = authority.client_context(authority.issue(name, hosts=["device"], usage="client"))
    for client_id, reason in (("device", 0), ("other", 0x85)):
        client = Peer(("127.0.0.1", node.port + 4))
        with context.wrap_socket(client.socket, server_hostname="localhost") as client.socket:
            assert client.connect(client_id).reason == reason


@pytest.mark.parametrize(("version", "reason"), [(4, 0), (5, 0x87)])
def test_an_unauthorized_message_can_be_dropped_without_disconnecting(node, name, version, reason):
    client, watcher = dial(node, version), dial(node)
    login = add_tenant(Management(node.port + 1), name)
    client.connect("a", **login)
    watcher.connect("b", **login)
    watcher.subscribe("b/x")
    assert [client.publish("b/x", bytes(300_000), qos) for qos in (1, 2)] == [reason] * 2
    client.ping()
    watcher.publish("b/x", b"own")
    assert watcher.receive().payload == b"own"


def test_the_configured_limits_apply(node):
    client = dial(node)
    connack = client.connect(user="/:guest", password="guest", keep_alive=120)
    assert connack.properties["server_keep_alive"] == 60
    assert [client.publish("a", qos=2) for _ in range(4)] == [0x10] * 4
    client.send(b"".join(client.publish_packet("a", qos=2) for _ in range(4)))
    assert client.wait_closed() == 0x93


def test_a_stopping_node_tells_its_clients(cluster):
    port = module_ports() + 10
    settings = {"mqtt.enabled": "true", "mqtt.listeners.tcp.default": f"127.0.0.1:{port + 3}"}
    with Node(port, settings=settings) as node:
        client = dial(node.wait())
        client.connect(will=Will("a"))
        client.subscribe("a", qos=2)
        client.publish("a", qos=2)
        node.process.terminate()
        assert client.wait_closed() == 0x8B
        assert node.process.wait(20) == 0
