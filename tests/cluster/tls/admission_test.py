"""Who may use the cluster port. tests/unit/broker/peers/tls has callers with wrong names."""

import ssl
import subprocess

import pytest
from certificates import Authority
from fleet import SECRET, wait_until
from tls_nodes import alarms, answers, await_tls, tls


def test_a_node_needs_a_certificate_from_the_ca_and_the_secret(fleet, ca, tmp_path):
    one, plain, foreign, secretless, good = fleet.nodes[:5]
    pair = ca.issue("node", ["127.0.0.1"])
    outsider = Authority(tmp_path / "other", "other").issue("outsider")
    outsider.cacertfile.write_text(outsider.cacertfile.read_text() + ca.cacertfile.read_text())
    one.start(SECRET, *tls(pair)).ready()
    for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
        for shown in (pair, None, outsider, ca.issue("expired", lifetime_s=-60)):
            context = ca.client_context(shown)
            context.minimum_version = context.maximum_version = version
            assert answers(one, context) == (shown is pair)

    seed = f"cluster.join = localhost:{one.port + 20000}"
    plain.start(seed, SECRET)
    foreign.start(seed, SECRET, *tls(outsider))
    secretless.start(seed, *tls(pair))
    chained = Authority(tmp_path / "below", "below", parent=ca).issue("chained")
    chained.write_key("opens the key")
    good.start(seed, SECRET, *tls(chained), "cluster.tls.password = opens the key")
    one.says("refused a plain connection to the cluster port from 127.0.0.1")
    plain.says("the same cluster.secret and cluster.tls")
    foreign.says("does not accept this node's certificate")
    secretless.says("Give all nodes the same cluster.secret")
    await_tls([one, good.ready()])
    assert "opens the key" not in good.ctl("environment") + good.log()


def test_a_cluster_with_certificates_gets_a_secret_node_by_node(fleet, ca):
    settings = [*fleet.founders(2), *tls(ca.issue("node"))]
    one, two = (node.start(*settings) for node in fleet.nodes[:2])
    await_tls([one.ready(), two.ready()])
    one.kill().start(*settings, SECRET).ready()
    wait_until(lambda: alarms(one).endswith(f": {two.name}"), what="the last node to be named")
    two.kill().start(*settings, SECRET).ready()
    for node in (one, two):
        node.says("nodes without it are refused")
    assert not alarms(one)


def test_optional_tls_does_not_replace_the_secret(fleet, ca):
    node = fleet.nodes[0].start(*fleet.founders(2), *tls(ca.issue("node"), "both"))
    expect_no_start(node, "it has no cluster secret")


def test_an_empty_node_that_requires_tls_says_how_to_join_plain_nodes(fleet, ca):
    plain, new = fleet.nodes[:2]
    plain.start(SECRET).ready()
    pair, seed = ca.issue("node"), f"cluster.join = {plain.address}"
    new.start(seed, SECRET, *tls(pair)).says("still has plain nodes, set it to 'both'")
    new.kill().start(seed, SECRET, *tls(pair, "both")).ready()
    assert len(plain.rows("list_members")) == 2


def expect_no_start(node, *words):
    assert node.process.wait(30) == 1
    assert all(str(word) in node.log() for word in words)


@pytest.mark.parametrize(("options", "words"), [
    ({"hosts": ["elsewhere"]}, "does not cover the node's host '127.0.0.1'"),
    ({"usage": "client"}, "is not a node's certificate"),
    ({"usage": "server"}, "is not a node's certificate"),
    ({"lifetime_s": -60}, "has expired")])
def test_an_unfit_certificate_stops_the_start(fleet, ca, options, words):
    pair = ca.issue("node", **options)
    expect_no_start(fleet.nodes[0].start(*tls(pair)), pair.certfile, words)


@pytest.mark.parametrize(("mode", "words"), [
    ("true", "use off, both or only"), ("only", "needs cluster.tls.cacertfile")])
def test_incomplete_settings_stop_the_start(fleet, mode, words):
    expect_no_start(fleet.nodes[0].start(f"cluster.tls = {mode}"), words)


@pytest.mark.parametrize("plugin", ["web_mqtt", "web_stomp"])
def test_the_ca_of_websocket_clients_cannot_be_that_of_the_nodes(fleet, ca, tmp_path, plugin):
    one, pair = fleet.nodes[0], ca.issue("node")

    def start(clients_ca):
        files = pair.settings(f"{plugin}.ssl") | {f"{plugin}.ssl.cacertfile": clients_ca.cacertfile}
        return one.start(*tls(pair), f"{plugin}.enabled = true", f"{plugin}.tcp.port = none",
                         f"{plugin}.ssl.listener = 127.0.0.1:{one.port + 7}",
                         f"{plugin}.ssl.verify = verify_peer",
                         *(f"{key} = {path}" for key, path in files.items()))

    expect_no_start(start(ca), "a client could join as a node. Set cluster.secret")
    start(Authority(tmp_path / "clients", "clients")).ready()


def test_the_ca_of_a_listener_without_a_port_does_not_matter(fleet, ca):
    pair = ca.issue("node")
    fleet.nodes[0].start(
        *tls(pair), "web_mqtt.ssl.verify = verify_peer",
        *(f"{key} = {path}" for key, path in pair.settings("web_mqtt.ssl").items())).ready()


def test_the_ca_of_clients_cannot_be_replaced_by_that_of_the_nodes(fleet, ca, tmp_path):
    one, refusal = fleet.nodes[0], "a client could join as a node. Set cluster.secret"
    server = Authority(tmp_path / "clients", "clients").issue("server")
    one.start(*tls(ca.issue("node")), f"listeners.ssl.default = 127.0.0.1:{one.port + 7}",
              "ssl_options.verify = verify_peer",
              *(f"{key} = {path}" for key, path in server.settings("ssl_options").items())).ready()

    def check():
        return subprocess.run([*one.process.args, "--check"], capture_output=True, text=True,
                              timeout=60)

    assert check().returncode == 0
    separate = server.cacertfile.read_text()
    server.cacertfile.write_text(separate + ca.cacertfile.read_text())
    refused = check()
    assert refused.returncode == 1 and refusal in refused.stderr
    wait_until(lambda: refusal in alarms(one), interval=0.2, what="the alarm")
    assert "reloaded the certificate" not in one.log()

    server.cacertfile.write_text(separate)
    wait_until(lambda: refusal not in alarms(one), interval=0.2, what="the end of the alarm")


def test_a_client_cannot_join_if_one_ca_issues_all_certificates(fleet, ca):
    one, client = fleet.nodes[:2]
    pair = ca.issue("node")
    settings = [*tls(pair), f"listeners.ssl.default = 127.0.0.1:{one.port + 7}",
                "ssl_options.verify = verify_peer",
                *(f"{key} = {path}" for key, path in pair.settings("ssl_options").items())]
    expect_no_start(one.start(*settings), "a client could join as a node. Set cluster.secret")
    one.start(*settings, SECRET).ready()
    client.start(f"cluster.join = {one.address}", *tls(ca.issue("alice", usage="both")))
    client.says("Give all nodes the same cluster.secret")
    assert len(one.rows("list_members")) == 1
