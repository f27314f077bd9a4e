"""The will of a user who was deleted, or has lost a permission, is not published."""

import pytest
from mqtt_peer import Will
from warren_cluster import wait_until

EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
USER = {"password": "secret", "tags": "", "permissions": {"/": EVERYTHING}}
DELAYED = {"will_delay": 600}
REVOCATIONS = {
    "deleted": [("DELETE", "users/{}", None)],
    "created again": [("DELETE", "users/{}", None), ("PUT", "users/{}", USER)],
    "vhost": [("DELETE", "permissions/%2F/{}", None)],
    "exchange": [("PUT", "permissions/%2F/{}", EVERYTHING | {"write": "^other$"})],
    "topic": [("PUT", "topic-permissions/%2F/{}",
               {"exchange": "amq.topic", "write": "^other$", "read": ".*"})]}


@pytest.fixture
def watcher(peer, api, name):
    api.do("PUT", f"users/{name}", USER)
    watching = peer(node=2)
    watching.subscribe(name)
    return watching


def connect_device(peer, name, properties, node=1):
    return peer(name, node, user=name, password="secret", session_expiry=600,
                will=Will(name, b"will", 1, properties=properties))


def assert_no_will(cluster, watcher, name):
    wait_until(lambda: any(f"the will of MQTT client '{name}'" in cluster.log(node)
                           for node in (1, 2, 3)), what="the log line")
    watcher.publish(name, b"end")
    assert watcher.receive().payload == b"end"


@pytest.mark.parametrize("is_delayed", [False, True])
@pytest.mark.parametrize("revocation", REVOCATIONS)
def test_a_revoked_will_is_dropped(cluster, peer, api, watcher, name, revocation, is_delayed):
    device = connect_device(peer, name, DELAYED if is_delayed else {})
    if is_delayed:
        device.disconnect(0x04)  # with the will
    for method, path, body in REVOCATIONS[revocation]:
        api.do(method, path.format(name), body)
    device.socket.close()
    if is_delayed:
        peer(name, 3)  # a clean start makes the will due
    assert_no_will(cluster, watcher, name)


def test_other_changes_of_the_user_keep_the_will(peer, api, watcher, name):
    connect_device(peer, name, DELAYED).disconnect(0x04)
    api.do("PUT", f"users/{name}", USER | {"password": "other"})
    api.do("PUT", f"topic-permissions/%2F/{name}",
           {"exchange": "amq.topic", "write": "^{client_id}$", "read": ""})
    peer(name, 3)
    assert watcher.receive().payload == b"will"


def test_another_node_drops_the_will_after_a_failover(cluster, peer, api, watcher, name):
    connect_device(peer, name, {}, node=3)
    api.do("PUT", f"permissions/%2F/{name}", EVERYTHING | {"write": "^other$"})
    cluster.kill(3)
    try:
        assert_no_will(cluster, watcher, name)
    finally:
        cluster.resume(3)
        cluster.wait_for_leaders(3)
