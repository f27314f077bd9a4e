"""warrenctl create_certificates, as docs/production/cluster-tls.md and quickstart use it."""

import re
import ssl
import subprocess
import textwrap
import urllib.request

import pika
import pytest
from warren_cluster import CTL, ROOT, Cluster, wait_until

PAGE = (ROOT / "docs/production/cluster-tls.md").read_text()
CREATE, INSTALL, VERIFY = (textwrap.dedent(block).splitlines()
                           for block in re.findall(r"```console\n(.*?) *```", PAGE, re.DOTALL))


def create(folder, *arguments, code=0):
    done = subprocess.run([CTL, "create_certificates", *arguments], cwd=folder, text=True,
                          capture_output=True, check=False)
    assert done.returncode == code, done.stderr
    return done.stdout + done.stderr


def verifies(folder, authority, certificate, *options):
    return subprocess.run(["openssl", "verify", "-x509_strict", "-CAfile", authority, *options,
                           certificate], cwd=folder / "certificates", check=False).returncode == 0


def test_the_pages_commands_install_the_files_that_the_settings_name(tmp_path):
    assert create(tmp_path, *CREATE[0].split()[3:]).splitlines() == CREATE[1:]
    assert {key.stat().st_mode & 0o777 for key in tmp_path.rglob("*.key")} == {0o600}
    (tmp_path / "etc/warren/conf.d").mkdir(parents=True)
    for line in INSTALL:
        command = line.removeprefix("$ sudo ").replace(" -g warren", "").replace(" /", " ")
        subprocess.run(command, shell=True, cwd=tmp_path, check=True)
    paths = re.findall(r"file = /(.*)", (tmp_path / "etc/warren/conf.d/tls.conf").read_text())
    assert paths and all((tmp_path / path).exists() for path in paths)


def test_nodes_and_clients_have_separate_cas_which_later_runs_keep(tmp_path):
    create(tmp_path, "host1")
    create(tmp_path, "--client", "alice", "*.mq.example,fd00::1")
    node, alice = "wildcard.mq.example/node.pem", "clients/alice.pem"
    assert verifies(tmp_path, "host1/node-ca.pem", node, "-verify_hostname", "a.mq.example",
                    "-verify_ip", "fd00::1")
    assert verifies(tmp_path, "host1/client-ca.pem", alice, "-purpose", "sslclient")
    assert not verifies(tmp_path, "host1/client-ca.pem", alice, "-purpose", "sslserver")
    assert not verifies(tmp_path, "host1/node-ca.pem", alice)
    assert not verifies(tmp_path, "host1/client-ca.pem", node)
    (tmp_path / "certificates/ca/node-ca.key").unlink()
    assert "ca/node-ca.key" in create(tmp_path, "host2", code=70)
    assert "cannot write" in create(tmp_path, "--directory", f"certificates/{alice}", "a", code=70)


@pytest.mark.parametrize("arguments", [
    [], ["warren@host1"], ["host1:25672"], ["../a"], ["a,"], ["a", "a"], ["ca"],
    ["--days", "0", "a"], ["--client", "../a"]])
def test_wrong_arguments_write_nothing(tmp_path, arguments):
    create(tmp_path, *arguments, code=64)
    assert not list(tmp_path.iterdir())


def test_quickstart_serves_tls_everywhere_and_remembers_it(request):
    cluster = Cluster()
    request.addfinalizer(cluster.destroy)
    directions = cluster.quickstart("start", "--tls")
    cluster.kill(3)
    cluster.resume(3)
    assert f"amqps://guest:guest@localhost:{cluster.base_port - 1}/" in directions
    assert f"Web UI    http://localhost:{cluster.base_port + 10000}/" in directions
    clients = cluster.data / "certificates/clients"
    context = ssl.create_default_context(cafile=clients / "ca.pem")
    context.load_cert_chain(clients / "client.pem", clients / "client.key")
    for port in range(cluster.base_port - 3, cluster.base_port):
        pika.BlockingConnection(pika.ConnectionParameters(
            "localhost", port, ssl_options=pika.SSLOptions(context, "localhost"))).close()
        urllib.request.urlopen(f"https://127.0.0.1:{port + 10000}/api/warren/ready",
                               context=context, timeout=30).close()
    shown = re.sub(r"@host(\d)", r"\1@127.0.0.1", "\n".join(VERIFY[1:]))
    wait_until(lambda: shown in cluster.ctl(1, "cluster_status"), what=shown)
