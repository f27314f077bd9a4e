"""Three machines become a usable cluster by the steps of docs/production/three-nodes.md, and are
upgraded by those of docs/operate/upgrade.md."""

import contextlib
import ctypes
import json
import os
import pathlib
import re
import shutil
import time

import machine
import network
import pytest
import rolling_upgrade
from install_test import ROOT, install, run_program  # noqa: F401
from install_test import packages as packages

MISSING = machine.missing() or network.missing()
pytestmark = [pytest.mark.usefixtures("own_network"),
              pytest.mark.skipif(bool(MISSING), reason=MISSING)]

PAGE = ROOT / "docs/production/three-nodes.md"
RELEASED_PACKAGES = os.environ.get("WARREN_TEST_RELEASED_PACKAGES")
PASSWORD = "PASSWORD"  # the page's placeholder
# The machines have no curl. This stands in for the page's one form: curl -s --cacert FILE URL.
CURL = ("curl() { python3 -c 'import ssl, sys, urllib.request; "
        "trust = ssl.create_default_context(cafile=sys.argv[1]); "
        "print(urllib.request.urlopen(sys.argv[2], timeout=10, context=trust).read().decode())' "
        '"$3" "$4"; }; ')

CONNECT = f"""
import pika, ssl
parameters = pika.URLParameters('amqps://admin:{PASSWORD}@host2:5671')
trust = ssl.create_default_context(cafile='/root/certificates/clients/ca.pem')
parameters.ssl_options = pika.SSLOptions(trust, parameters.host)
channel = pika.BlockingConnection(parameters).channel()
"""
PUT = CONNECT + """
channel.queue_declare('kept', durable=True)
channel.confirm_delivery()
channel.basic_publish('', 'kept', b'on a majority', pika.BasicProperties(delivery_mode=2))
print('confirmed')
"""
GET = CONNECT.replace("@host2", "@host3") + """
print(channel.basic_get('kept', auto_ack=True))
"""


def blocks(heading, language):
    """The code blocks in the section whose heading starts with `heading`."""
    sections = re.split(r"^##+ ", PAGE.read_text(), flags=re.MULTILINE)
    [section] = [text for text in sections if text.startswith(heading)]
    found = re.findall(rf"^```{language}\n(.*?)^```$", section, re.MULTILINE | re.DOTALL)
    assert found, f"no {language} block in section '{heading}'"
    return found


def commands(heading):
    """Each command of a section as root runs it, with the output that the page shows."""
    text = "".join(blocks(heading, "console")).replace("sudo ", "")
    text = text.replace("./warren-", "/root/warren-")
    return [tuple(part.split("\n", 1)) for part in re.split(r"^\$ ", text, flags=re.MULTILINE)[1:]]


def follow_the_steps(hosts, further_settings):
    assert re.findall(r"^### (\d+)\.", PAGE.read_text(), re.MULTILINE) == list("12345")
    for command, _ in commands("1."):
        if copy := re.fullmatch(r"scp -pr (\S+) (\S+) host(\d):", command):  # nor have they ssh
            source, target = hosts[1].root / "root", hosts[int(copy[3])].root / "root"
            shutil.copytree(source / copy[1], target / pathlib.Path(copy[1]).name)
            shutil.copy(source / copy[2], target)
        else:
            hosts[1].do(command, 120)
    [settings] = blocks("3.", "ini")
    for host in hosts.values():
        for command, _ in commands("2."):
            host.do(command)
        host.write("/etc/warren/conf.d/cluster.conf", settings)
        host.write("/etc/warren/conf.d/further.conf", further_settings)
        for command, _ in commands("4."):
            host.do(command, 120)
    for command, _ in commands("5."):
        hosts[1].do(f"echo {PASSWORD} | {command}", 120)


def wait_for_output(host, command, expected):
    """A node may still be catching up, or may not yet know that all nodes have the secret."""
    end = time.monotonic() + 60
    while (output := host.run(CURL + command).stdout).split() != expected.split():
        assert time.monotonic() < end, f"{command}\nprints:\n{output}\ninstead of:\n{expected}"
        time.sleep(0.2)


@pytest.fixture
def own_network():
    """For one test: the others need the way to the mirror."""
    machine.clean_root("bookworm")
    with open("/proc/self/ns/net") as usual:
        network.enter()
        yield
        assert ctypes.CDLL(None).setns(usual.fileno(), network.CLONE_NEWNET) == 0
        network.entered = False


@contextlib.contextmanager
def installed_cluster(folder, tmp_path, further_settings=""):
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
            for package in folder.glob("*.deb"):
                (host.root / "root" / package.name).write_bytes(package.read_bytes())
        follow_the_steps(hosts, further_settings)
        yield hosts
    finally:
        for host in hosts.values():
            host.close()
        net.close()


def test_three_machines_become_a_cluster_that_is_fit_to_use(packages, tmp_path):  # noqa: F811
    with installed_cluster(packages, tmp_path) as hosts:
        # The first one waited for the others, and said so.
        assert "waiting to bootstrap the cluster: " in hosts[1].do("journalctl -u warren")
        for command, expected in commands("Verify"):
            wait_for_output(hosts[1], command, expected)
        for host in hosts.values():
            # The node creates this file when it begins to refuse callers without the secret.
            host.wait_for("test -e /var/lib/warren/needs-secret", 60)
            assert host.do("stat -c '%a %U %G' /etc/warren/secret") == "640 root warren\n"
        assert hosts[1].do("warrenctl -s list_users").split() == ["admin", "[administrator]"]
        status = hosts[2].do("warrenctl cluster_status")
        assert all(f"warren@host{number}" in status for number in hosts), status
        run_program(hosts[1], PUT, "confirmed")
        run_program(hosts[1], GET, "on a majority")


@pytest.mark.skipif(not RELEASED_PACKAGES, reason="WARREN_TEST_RELEASED_PACKAGES is not set")
def test_a_release_is_upgraded_and_rolled_back_under_load(packages, tmp_path):  # noqa: F811
    upgrade, rollback = re.findall(r"\$ sudo (apt install .*)",
                                   (ROOT / "docs/operate/upgrade.md").read_text())
    plain = "listeners.tcp.default = 5672\nmanagement.tcp.ip = 0.0.0.0\n"  # for the load
    with installed_cluster(pathlib.Path(RELEASED_PACKAGES), tmp_path, plain) as hosts:
        for host in hosts.values():
            host.do("mkdir new && warrenctl await_startup", 90)
            for package in packages.glob("*.deb"):
                shutil.copy(package, host.root / "root/new")

        def replace(node, new):
            hosts[node].do(f"cd new && {upgrade} --yes" if new else f"{rollback} --yes", 180)
            hosts[node].do("warrenctl await_startup", 90)
            status = json.loads(hosts[node].do("warrenctl status --formatter json"))
            return status["product_version"]

        rolling_upgrade.check([network.Network.for_clients(node) for node in hosts],
                              ("admin", PASSWORD), replace)
