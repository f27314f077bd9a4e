"""The record of an MQTT session survives a restart of all nodes, but not its vhost."""

from mqtt_peer import PUBLISH, PUBREC, PUBREL, Will

PERSISTENT = {"clean": False, "session_expiry": 600}


def test_qos_2_exchanges_and_a_delayed_will_survive_a_restart(cluster, peer, name):
    reader = peer(f"{name}r", 1, **PERSISTENT)
    reader.subscribe(name, qos=2)
    will = Will(name, b"gone", 1, properties={"will_delay": 600})
    writer = peer(f"{name}w", 2, will=will, **PERSISTENT)
    writer.publish(name, b"first", 2)
    unreleased = writer.publish_packet(name, b"second", 2)
    writer.send(unreleased)
    writer.expect(PUBREC)
    first, second = reader.expect(PUBLISH), reader.expect(PUBLISH)
    reader.ack(PUBREC, first.packet_id)
    reader.expect(PUBREL)
    peer(name, 3, will=will, **PERSISTENT)

    cluster.restart()
    cluster.wait_for_leaders(1)

    reader = peer(f"{name}r", 3, **PERSISTENT)
    assert reader.expect(PUBREL).packet_id == first.packet_id
    again = reader.receive()
    assert (again.packet_id, again.payload) == (second.packet_id, b"second")
    writer = peer(f"{name}w", 1, **PERSISTENT)  # resuming cancels its will
    writer.send(unreleased)
    writer.expect(PUBREC)
    peer(name).publish(name, b"end")  # a clean start sends the other will
    assert [reader.receive().payload for _ in range(2)] == [b"gone", b"end"]


def test_a_new_vhost_of_the_same_name_has_no_sessions(peer, api, name):
    login = {"user": f"{name}:guest", "password": "guest", **PERSISTENT}
    for _ in range(2):
        api.do("PUT", f"vhosts/{name}", {})
        api.do("PUT", f"permissions/{name}/guest", {"configure": ".*", "write": ".*", "read": ".*"})
        assert not peer(name, **login).connack.session_present
        assert peer(name, **login).connack.session_present
        api.do("DELETE", f"vhosts/{name}")
