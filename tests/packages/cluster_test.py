"""Three machines become a cluster by the lines that docs/install.md gives, the same on each."""

import ctypes
import pathlib
import re
import sys

import machine
import pytest
from install_test import ROOT, install, run_program  # noqa: F401
from install_test import packages as packages

sys.path.insert(0, str(ROOT / "tests/support"))
import network

PUT = """
import pika
channel = pika.BlockingConnection().channel()
channel.queue_declare('kept', durable=True)
channel.confirm_delivery()
channel.basic_publish('', 'kept', b'on a majority', pika.BasicProperties(delivery_mode=2))
print('confirmed')
"""
GET = """
import pika
channel = pika.BlockingConnection().channel()
print(channel.basic_get('kept', auto_ack=True))
"""


def documented_lines():
    text = (ROOT / "docs/install.md").read_text()
    section = text.partition("## Three machines")[2].partition("\n## ")[0]
    lines = re.findall(r"^    (.*)$", section, re.MULTILINE)
    assert len(lines) == 3
    return [line.replace("sudo ", "").replace("./warren-", "/root/warren-") for line in lines]


@pytest.fixture
def own_network():
    """For one test: the others need the way to the mirror."""
    machine.clean_root("bookworm")
    with open("/proc/self/ns/net") as usual:
        network.enter()
        yield
        assert ctypes.CDLL(None).setns(usual.fileno(), network.CLONE_NEWNET) == 0
        network.entered = False


@pytest.mark.usefixtures("own_network")
@pytest.mark.skipif(bool(machine.missing() or network.missing()),
                    reason=machine.missing() or network.missing())
def test_three_machines_become_a_cluster_by_the_same_three_lines(packages, tmp_path):  # noqa: F811
    net = network.Network(3)
    hosts = {}
    try:
        for number in net.addresses:
            namespace = f"/proc/{net.holders[number].pid}/ns/net"
            hosts[number] = machine.Machine("bookworm", tmp_path, f"host{number}", namespace)
        for host in hosts.values():
            with pathlib.Path(host.root / "etc/hosts").open("a") as names:
                for number, address in net.addresses.items():
                    names.write(f"{address} host{number}\n")
            host.boot()
            for package in packages.glob("*.deb"):
                (host.root / "root" / package.name).write_bytes(package.read_bytes())
        for host in hosts.values():
            for line in documented_lines():
                host.do(line, 120)
        # The first one waited for the others, and said so.
        assert "waiting: " in hosts[1].do("journalctl -u warren")
        hosts[1].wait_for("warrenctl await_startup", 60)
        status = hosts[2].do("warrenctl cluster_status")
        assert all(f"warren@host{number}" in status for number in hosts), status
        run_program(hosts[1], PUT, "confirmed")
        run_program(hosts[3], GET, "on a majority")
    finally:
        for host in hosts.values():
            host.close()
        net.close()
