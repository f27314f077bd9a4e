"""A real Mosquitto bridges a tree of topics in both directions, with its default settings."""

import contextlib
import os
import shutil
import subprocess

import pytest
from mqtt_peer import Peer
from port_blocks import module_ports
from warren_cluster import wait_until


@contextlib.contextmanager
def mosquitto(folder, port, bridge):
    program = shutil.which("mosquitto", path=f"{os.environ['PATH']}:/usr/sbin")
    if program is None:
        pytest.skip("mosquitto is not installed")
    settings = folder / "edge.conf"
    settings.write_text("\n".join([f"listener {port} 127.0.0.1", "allow_anonymous true", *bridge]))
    with subprocess.Popen([program, "-c", settings]) as process:
        try:
            yield
        finally:
            process.kill()


def dial(port):
    with contextlib.suppress(ConnectionRefusedError):
        return Peer(("127.0.0.1", port))


@pytest.mark.parametrize("version", ["mqttv311", "mqttv31", "mqttv50"])
def test_each_message_arrives_once_on_both_sides(cluster, peer, name, tmp_path, version):
    center, port = peer(node=2), module_ports()
    center.subscribe(f"{name}/#", retain_as_published=True)
    host, bridged_port = cluster.mqtt_address(1)
    bridge = [f"connection {name}", f"address {host}:{bridged_port}", f"topic {name}/# both 1",
              f"bridge_protocol_version {version}"]
    center.publish(f"{name}/ready", b"yes", retain=True)
    center.receive()
    with mosquitto(tmp_path, port, bridge):
        edge = wait_until(lambda: dial(port), what="Mosquitto to listen")
        edge.connect()
        edge.subscribe(f"{name}/#", retain_as_published=True)
        assert edge.receive().topic == f"{name}/ready"
        # An echo of a message would arrive before the next one from the other side.
        for number, sender in enumerate((edge, center, edge, center)):
            sender.publish(f"{name}/value", b"%d" % number, retain=number < 2)
            for side in (edge, center):
                message = side.receive()
                assert (message.payload, message.retain) == (b"%d" % number, number < 2)
        edge.disconnect()
    for topic in ("ready", "value"):
        center.publish(f"{name}/{topic}", retain=True)
