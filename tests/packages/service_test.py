"""The service where the usual case does not hold: no systemd, mount points, an absent cluster."""

import contextlib

import machine
import pytest
from install_test import PUT_DURABLE, depth, install
from install_test import packages as packages

pytestmark = pytest.mark.skipif(bool(machine.missing()), reason=machine.missing())

SETTINGS = "/etc/warren/conf.d/test.conf"
TWO_FOUNDERS = """
node.name = one@127.0.0.1
warren.shutdown_timeout_ms = 1000
cluster.secret = what the two nodes share
cluster_formation.classic_config.nodes.1 = one@127.0.0.1:25672
cluster_formation.classic_config.nodes.2 = two@127.0.0.1:25673
"""
SECOND_NODE = """
[Service]
ExecStart=/usr/bin/warren-server --config /etc/warren/warren.conf --data-dir /root/two \\
  --node.name two@127.0.0.1 --listeners.tcp.default 5673 --management.tcp.port 15673 \\
  --cluster.listener 127.0.0.1:25673
[Install]
WantedBy=multi-user.target
"""


@pytest.fixture
def container(tmp_path):
    with contextlib.closing(machine.Machine("bookworm", tmp_path)) as host:
        host.start_without_init()
        host.write("/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n")
        host.do("chmod +x /usr/sbin/policy-rc.d")
        yield host


def test_the_service_commands_work_without_systemd(container, packages):
    install(container, packages)
    assert container.run("service warren status").returncode == 3
    container.write("/root/put.py", PUT_DURABLE)
    container.do("service warren start && python3 put.py && service warren status")
    assert "already running" in container.do("service warren start")
    container.do("service warren restart && python3 put.py")
    assert depth(container, "kept") == "2"
    container.do("service warren stop && service warren stop && ! warrenctl ping")
    assert container.run("service warren status").returncode == 3

    container.write(SETTINGS, "no_such_key = 1\n")
    failed = container.run("service warren start", timeout=50)
    assert failed.returncode == 1 and "unknown setting 'no_such_key'" in failed.stdout
    container.do(f"rm {SETTINGS} && service warren start")
    container.do("apt-get remove -y warren-server && ! warrenctl ping", 120)


def test_a_purge_empties_folders_that_are_mount_points(container, packages):
    folders = "/etc/warren/conf.d /var/log/warren /var/lib/warren"
    container.do(f"for path in {folders}; do mkdir -p $path; mount -t tmpfs tmpfs $path; "
                 "touch $path/file; done")
    install(container, packages)
    container.do("echo 'warren-server warren-server/delete-data boolean true' | "
                 "debconf-set-selections && apt-get purge -y warren-server", 120)
    assert container.do(f"find {folders} ! -type d") == ""
    assert container.run("dpkg --status warren-server").returncode == 1


def test_a_node_that_waits_for_its_cluster_does_not_hold_up_the_boot(packages, tmp_path):
    with machine.booted("bookworm", tmp_path) as host:
        host.write(SETTINGS, TWO_FOUNDERS)
        install(host, packages)
        host.power_off()
        host.boot()
        assert "waiting" in host.do("systemctl show --property StatusText warren")
        assert host.run("warrenctl check_running").returncode == 69
        # An operator's start still returns only when clients can connect.
        assert host.run("timeout 25 service warren restart").returncode == 124


def test_a_removed_node_joins_again_only_when_an_operator_starts_it(packages, tmp_path):
    def assert_stays_stopped():
        host.wait_for("systemctl show --property StatusText warren | grep 'stays stopped' && "
                      "! systemctl is-active warren", 60)
        host.do("warrenctl --port 15673 await_startup", 90)
        assert "one@" not in host.do("warrenctl --port 15673 list_members")

    with machine.booted("bookworm", tmp_path) as host:
        host.write(SETTINGS, TWO_FOUNDERS)
        host.write("/etc/systemd/system/second.service", SECOND_NODE)
        install(host, packages)
        host.do("systemctl enable --now second && warrenctl --port 15673 await_startup", 90)
        assert "joins again" in host.do("warrenctl --port 15673 leave one@127.0.0.1", 120)
        host.wait_for("! systemctl is-active warren", 60)
        host.power_off()
        host.boot()
        assert_stays_stopped()
        host.do("dpkg --install warren-server_*.deb", 120)
        assert_stays_stopped()
        host.do("service warren start", 120)
        assert "one@" in host.do("warrenctl --port 15673 list_members")
