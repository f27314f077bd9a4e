"""warrenctl security_check."""

import json
import pathlib
import subprocess

from certificates import DAY, Authority
from management import Management
from one_node import Node
from programs import PORT, ctl, written
from warren_cluster import Cluster, wait_until


def checks_of(node: Node) -> set[str]:
    findings = json.loads(ctl(node, "security_check", "--formatter", "json", code=None))["findings"]
    assert all(finding["problem"] and finding["remedy"] for finding in findings)
    return {finding["check"] for finding in findings}


def test_one_node_answers_for_all(cluster: Cluster) -> None:
    findings = cluster.http(2, "/api/warren/security-check")
    assert [set(one["nodes"]) for one in findings if one["check"] == "guest"] == [cluster.names()]


def test_it_lists_what_is_open(tmp_path: pathlib.Path) -> None:
    pair = Authority(tmp_path).issue("node", lifetime_s=DAY)
    pair.keyfile.chmod(0o644)
    subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:1024", "-nodes", "-subj", "/CN=weak",
                    "-keyout", "weak.key", "-out", "weak.pem"], cwd=tmp_path, check=True)
    settings = pair.settings("ssl_options") | {
        "ssl_options.cacertfile": tmp_path / "weak.pem", "ssl_options.verify": "verify_peer",
        "listeners.ssl.default": PORT + 3, "listeners.tcp.default": PORT,
        "management.tcp.ip": "0.0.0.0", "prometheus.tcp.port": PORT + 4,
        "cluster.listener": f"0.0.0.0:{PORT + 2}", "cluster.secret": "opens the cluster port",
        "ssl_options.ciphers.1": "ECDHE-ECDSA-AES128-SHA256",
        "auth_backends.1": "internal", "auth_ldap.servers.1": "ldap.invalid",
        "auth_http.ssl_options.verify": "verify_none"}
    expected = {"plain_amqp", "plain_http", "plain_metrics", "plain_cluster",
                "guest", "weak_password_hash", "weak_certificate", "expiring_certificate",
                "readable_key", "plain_auth_backend", "unverified_auth_backend", "weak_cipher"}
    with Node(PORT, settings=settings) as node:
        node.wait()
        api = Management(PORT + 1)
        api.do("PUT", "users/old", {"password_hash": "A" * 28, "tags": "",
                                    "hashing_algorithm": "rabbit_password_hashing_md5"})
        assert checks_of(node) == expected
        assert "delete_user guest" in ctl(node, "security_check", code=69)
        ctl(node, "security_check", "--ignore", ",".join(expected))
        api.do("PUT", "users/monitor", {"password": "p", "tags": "monitoring"})
        assert Management(PORT + 1, "monitor:p").ask("GET", "warren/security-check").status == 401


def test_it_checks_the_listeners_of_plugins(tmp_path: pathlib.Path) -> None:
    pair = Authority(tmp_path).issue("node")
    pair.keyfile.chmod(0o644)
    settings = pair.settings("web_stomp.ssl") | {
        "web_stomp.ssl.port": PORT + 3, "web_stomp.ssl.ciphers.1": "ECDHE-ECDSA-AES128-SHA256",
        "web_stomp.tcp.port": PORT + 4, "stomp.listeners.tcp": "none",
        "mqtt.listeners.tcp.default": PORT + 5}
    with Node(PORT, settings=settings) as node:
        ctl(node.wait(), "await_startup")
        before = checks_of(node)
        assert {"weak_cipher", "readable_key"} <= before
        ctl(node, "enable", "rabbitmq_mqtt", "rabbitmq_web_stomp")
        assert checks_of(node) - before == {"plain_mqtt", "plain_web_stomp"}


def test_a_misspelt_restriction_stops_the_start() -> None:
    for node in (Node(PORT, settings={"mqtt.allow_anonymus": "false"}, stderr=subprocess.PIPE),
                 Node(PORT + 3, environment={"WARREN_MQTT_ALLOW_ANONYMUS": "false"},
                      stderr=subprocess.PIPE)):
        with node:
            assert b"could leave access open" in node.process.communicate(timeout=60)[1]
            assert node.process.returncode == 1


def test_another_misspelt_variable_is_a_finding_of_diagnose_too() -> None:
    with Node(PORT, settings={"mqtt.num_acceptors.tcp": 1},
              environment={"WARREN_HEARTBEET": "30"}) as node:
        assert "unknown_setting" in checks_of(node.wait())
        for command in ("security_check", "diagnose"):
            said = " ".join(ctl(node, command, code=69).split())
            assert "WARREN_HEARTBEET is not a setting" in said
            assert "The nearest is WARREN_HEARTBEAT" in said
            assert "num_acceptors" not in said


def test_its_remedies_satisfy_it(tmp_path: pathlib.Path) -> None:
    backend_key = tmp_path / "backend.key"
    backend_key.touch(0o600)
    settings = {
        "listeners.ssl.default": PORT + 3, "management.tcp.ip": "0.0.0.0",
        "management.ssl.port": PORT + 4, "management.tcp.port": "none",
        "prometheus.ssl.port": PORT + 5, "prometheus.tcp.port": "none",
        "cluster.listener": f"0.0.0.0:{PORT + 2}", "cluster.tls": "only",
        "ssl_options.ciphers.1": "ECDHE-ECDSA-AES128-GCM-SHA256",
        "ssl_options.ciphers.2": "TLS_AES_128_GCM_SHA256", "auth_ldap.servers.1": "localhost:389",
        "auth_http.ssl_options.keyfile": backend_key,
        "cluster.secret_file": written(tmp_path / "secret", "s" * 32)}
    for prefix in ("ssl_options", "management.ssl", "prometheus.ssl", "cluster.tls"):
        pair = Authority(tmp_path / prefix, prefix).issue("node")
        pair.keyfile.chmod(0o600)
        settings |= pair.settings(prefix)
    with Node(PORT, settings=settings) as node:
        node.wait()
        wait_until(lambda: checks_of(node) == {"guest"})
        ctl(node, "delete_user", "guest")
        assert "No problems found." in ctl(node, "security_check")
        backend_key.chmod(0o644)
        assert checks_of(node) == {"readable_key"}
