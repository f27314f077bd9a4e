"""Enabling and disabling the plugins, and what an operator sees of them."""

import socket
import subprocess
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from plugin_node import OWN_PORT, PORT_OFFSETS, PluginNode
from warren_cluster import BUILD, wait_until


def open_plugins(node: PluginNode) -> set[str]:
    def is_open(name: str) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(node.address(name)) == 0
    return set(filter(is_open, PORT_OFFSETS))


def test_a_running_node_switches_plugins_and_remembers_them(tmp_path: Path) -> None:
    with PluginNode(OWN_PORT, {"data_dir": tmp_path}) as node:
        node.wait().ctl("await_startup")
        assert open_plugins(node) == set()
        node.ctl("is_enabled", "rabbitmq_mqtt", code=69)
        with socket.create_server(node.address("mqtt")):
            assert "in use" in node.ctl("enable", "rabbitmq_mqtt", code=65)
        node.ctl("enable", "rabbitmq_mqtt", "rabbitmq_web_stomp")
        assert open_plugins(node) == {"mqtt", "stomp", "web_stomp"}
        client = node.web_stomp()
        with ThreadPoolExecutor() as pool:
            disabled = pool.submit(node.ctl, "disable", "rabbitmq_stomp")
            assert client.recv().startswith("ERROR")
            client.shutdown()
            disabled.result()
        assert open_plugins(node) == {"mqtt"}
    with PluginNode(OWN_PORT, {"data_dir": tmp_path}) as node:
        node.wait().ctl("await_startup")
        node.ctl("is_enabled", "rabbitmq_mqtt")
        assert open_plugins(node) == {"mqtt"}
        node.ctl("suspend_listeners")
        assert "revive" in node.ctl("enable", "rabbitmq_stomp", code=65)
        node.ctl("check_protocol_listener", "mqtt", code=69)
        assert open_plugins(node) == set()
        node.ctl("resume_listeners")
        assert open_plugins(node) == {"mqtt"}


def test_a_port_in_use_stops_the_node_only_if_a_setting_enables_the_plugin() -> None:
    named = {"RABBITMQ_ENABLED_PLUGINS": "rabbitmq_mqtt,rabbitmq_stomp"}
    with socket.create_server(("127.0.0.1", OWN_PORT + PORT_OFFSETS["mqtt"])):
        with PluginNode(OWN_PORT, {"mqtt.enabled": "true"}) as node:
            assert node.process.wait(20) > 0
        with PluginNode(OWN_PORT, {}, environment=named) as node:
            node.wait().ctl("await_startup")
            node.ctl("check_protocol_listener", "stomp")
            node.ctl("check_protocol_listener", "mqtt", code=69)
            wait_until(lambda: "starts without MQTT" in node.log.read_text())


def test_a_command_does_not_override_the_settings(node: PluginNode) -> None:
    assert "mqtt.enabled" in node.ctl("disable", "rabbitmq_mqtt", code=65)
    assert open_plugins(node) == set(PORT_OFFSETS)


def test_offline_commands_change_the_configuration(tmp_path: Path) -> None:
    def run(program: str, *arguments: str) -> list[str]:
        return subprocess.check_output([BUILD / "broker" / program, "--config", conf, *arguments],
                                       text=True).splitlines()

    conf = tmp_path / "warren.conf"
    conf.touch()
    both = {"mqtt.enabled = true", "web_mqtt.enabled = true"}
    run("rabbitmq-plugins", "enable", "--offline", "rabbitmq_web_mqtt")
    assert both.issubset(run("warren-server", "--check"))
    run("rabbitmq-plugins", "disable", "--offline", "rabbitmq_mqtt")
    assert both.isdisjoint(run("warren-server", "--check"))


@pytest.mark.parametrize("name", ["mqtt", "mqtts", "stomp/ssl", "web-mqtt", "https/web-stomp"])
def test_health_checks_know_the_listeners(node: PluginNode, name: str) -> None:
    node.ctl("check_protocol_listener", name)
    node.http(f"/api/health/checks/protocol-listener/{name.replace('/', '%2F')}")


def test_the_node_reports_its_plugins_and_their_certificates(node: PluginNode) -> None:
    [row] = node.http("/api/nodes")
    assert {f"rabbitmq_{name}" for name in PORT_OFFSETS} < set(row["enabled_plugins"])
    expiring = node.ctl("check_certificate_expiration", "--unit", "years", code=69)
    assert "mqtt/ssl on port" in expiring and "https/web-stomp on port" in expiring


def test_connections_are_listed_and_counted_by_protocol(node: PluginNode) -> None:
    def listed(kind: str, *columns: str) -> list[str]:
        return node.ctl(f"list_{kind}_connections", *columns).splitlines()[1:]

    wait_until(lambda: not node.http("/api/connections"))
    stomp = node.web_stomp()
    with node.mqtt("mqtt", "device") as (device, received), node.mqtt("web_mqtt", "page"):
        assert listed("mqtt", "client_id", "protocol") == ["device\tMQTT 5-0"]
        assert listed("web_mqtt", "client_id", "protocol") == ["page\tWeb MQTT 5-0"]
        assert listed("mqtt", "clean_sess", "will_msg", "exchange") == ["true\tfalse\tamq.topic"]
        assert listed("stomp", "version", "implicit_connect") == ["1.2\tfalse"]
        [row] = listed("stomp", "--verbose")
        assert "\tWeb STOMP 1.2\t" in row and "\tsession-" in row
        device.publish("device", b"x", 1)
        received.get(timeout=60)
        with urllib.request.urlopen(f"http://127.0.0.1:{node.port + 11}/metrics") as page:
            assert b'rabbitmq_global_publishers{protocol="mqtt50"} 1\n' in page.read()
    stomp.close()
