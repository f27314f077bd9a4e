"""Where the cluster port listens if the settings do not say. Every way to install relies on it."""

import hashlib
import socket

import pytest
import released
from fleet import SECRET
from tls_nodes import alarms, tls
from warren_cluster import ROOT


@pytest.fixture
def node(fleet):
    one = fleet.nodes[0]
    one.listener = f"distribution.listener.port_range.min = {one.port + 20000}"
    return one


def is_open(node):
    """Only a listener on all addresses answers at 127.0.0.2."""
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.2", node.ready().port + 20000)) == 0


def test_a_new_node_stays_on_loopback_until_it_has_a_secret(node):
    node.name = "w1@127.0.0.2"  # like a host name, it does not lead to the listener
    assert not is_open(node.start()) and not alarms(node)
    assert "set cluster.secret before you add nodes" in node.log()
    assert not is_open(node.kill().start())
    assert f"127.0.0.1, port: {node.port + 20000}" in node.ctl("listeners")
    assert is_open(node.kill().start(SECRET))


def test_tls_opens_the_port_only_if_it_is_required(node, ca):
    assert not is_open(node.start(*tls(ca.issue("node"), "both")))
    assert is_open(node.kill().start(*tls(ca.issue("node"), "only")))
    assert "is now enforced" not in node.log(), "until then, it accepted plain connections"


def test_a_failed_attempt_at_tls_does_not_open_the_port(node, ca):
    node.start().ready().kill()
    assert node.start(*tls(ca.issue("node", ["elsewhere"]))).process.wait(30) == 1
    assert not is_open(node.start("cluster.tls = off"))


def test_a_listener_setting_does_not_open_the_port(node):
    assert not is_open(node.start(f"cluster.listener = 0.0.0.0:{node.port + 20000}"))


def test_a_list_of_only_this_node_needs_no_secret(node, fleet):
    node.name = "w1@127.0.0.2"
    assert not is_open(node.start(*fleet.founders(1))) and not alarms(node)


def test_a_node_that_cannot_join_a_closed_one_says_why(node, fleet):
    node.start().ready()
    other = fleet.nodes[1].start(f"cluster.join = 127.0.0.2:{node.port + 20000}", SECRET)
    other.says("without a secret listens only on loopback")


def test_an_upgraded_single_node_closes_its_port(node):
    try:
        old = released.server()
    except released.HistoryIsMissing as missing:
        pytest.skip(str(missing))
    assert is_open(node.start(f"cluster.listener = 0.0.0.0:{node.port + 20000}", server=old))
    assert not is_open(node.kill().start()) and not alarms(node)


def test_the_packaged_configuration_file_is_the_released_one():
    """Even a new comment makes dpkg ask everyone who edited the file, or fail if it cannot ask."""
    packaged = (ROOT / "deploy/package/warren.conf").read_bytes()
    assert hashlib.sha256(packaged).hexdigest().startswith("603609725113e51a")
