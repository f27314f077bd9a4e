"""The .deb packages on clean machines, as somebody uses them who has read how to install RabbitMQ.

Everything, on Debian 12 and 13:  build/venv/bin/python -m pytest tests/packages
The short form:                   the same with -k "bookworm and tutorial"

Takes what WARREN_TEST_PACKAGES (a folder) holds, or packs what WARREN_TEST_BUILD has built.
"""

import os
import pathlib
import re
import subprocess

import machine
import pytest
import released

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(os.environ.get("WARREN_TEST_BUILD") or ROOT / "build/release")

# The tutorial's first two programs, for today's pika.
PRODUCER = """
import pika
connection = pika.BlockingConnection(pika.ConnectionParameters(host='localhost'))
channel = connection.channel()
channel.queue_declare(queue='hello')
channel.basic_publish(exchange='', routing_key='hello', body='How are you')
print('Send ok')
connection.close()
"""
CONSUMER = """
import pika
connection = pika.BlockingConnection(pika.ConnectionParameters(host='localhost'))
channel = connection.channel()
channel.queue_declare(queue='hello')
def callback(ch, method, properties, body):
    print('Received: %r' % body)
channel.basic_consume(queue='hello', on_message_callback=callback, auto_ack=True)
print('Waiting for messages. To exit press CTRL+C')
channel.start_consuming()
"""
PUT_DURABLE = """
import pika
connection = pika.BlockingConnection()
channel = connection.channel()
channel.queue_declare('kept', durable=True)
channel.confirm_delivery()
channel.basic_publish('', 'kept', b'outlives it', pika.BasicProperties(delivery_mode=2))
"""


@pytest.fixture(scope="session")
def packages(tmp_path_factory):
    given = os.environ.get("WARREN_TEST_PACKAGES")
    if given:
        return pathlib.Path(given)
    folder = tmp_path_factory.mktemp("packages")
    subprocess.run(["cpack", "--config", BUILD / "CPackConfig.cmake", "-B", folder,
                    "-D", "CPACK_DEBIAN_COMPRESSION_TYPE=gzip", "-D", "CPACK_STRIP_FILES=ON",
                    "-D", "CPACK_DEBIAN_DEBUGINFO_PACKAGE=OFF"],
                   check=True, stdout=subprocess.DEVNULL)
    return folder


def install(host, packages, names="warren-*"):
    for package in packages.glob("*.deb"):
        (host.root / "root" / package.name).write_bytes(package.read_bytes())
    return host.do(f"apt-get install -y /root/{names}_*.deb", 120)


@pytest.fixture(scope="module", params=["bookworm", "trixie"])
def suite(request):
    if machine.missing():
        pytest.skip(machine.missing())
    return request.param


@pytest.fixture(scope="module")
def clean(suite, tmp_path_factory):
    with machine.booted(suite, tmp_path_factory.mktemp(suite)) as host:
        yield host


@pytest.fixture(scope="module")
def host(clean, packages):
    install(clean, packages)
    return clean


def run_program(host, text, until):
    """Starts a program, as somebody does in a terminal, and ends it once it has said `until`."""
    host.write("/root/program.py", text)
    host.do("python3 -u program.py >said 2>&1 & program=$!; tries=0; "
            f"until grep -q '{until}' said || [ $tries = 100 ]; do "
            "sleep 0.1; tries=$((tries + 1)); done; kill $program 2>/dev/null; "
            f"cat said; grep -q '{until}' said")


def depth(host, queue):
    listed = host.do("warrenctl -q list_queues name messages")
    return dict(line.split("\t") for line in listed.splitlines()).get(queue)


def store_a_message(host, server):
    """Twice started, so that the message lies in RocksDB's tables and not in its log alone."""
    host.write("/root/put.py",
               "import os" + PUT_DURABLE.replace("b'outlives it'", "os.urandom(9000)"))
    for _ in range(2):
        host.do(f"{server} --data-dir /var/lib/warren & broker=$!; "
                "timeout 20 sh -c 'until python3 put.py 2>/dev/null; do sleep 0.2; done'; "
                "put=$?; kill $broker; wait $broker && exit $put")
    host.do("ls /var/lib/warren/store/*.sst /var/lib/warren/store/*.blob")


def test_the_tutorial_runs_against_the_service_that_was_installed(host):
    host.do("systemctl is-active warren && systemctl is-enabled warren")
    run_program(host, PRODUCER, "Send ok")
    run_program(host, CONSUMER, "Received: b.How are you")
    assert "serves clients" in host.do("service warren status")
    host.do("service warren stop")
    assert host.run("service warren status").returncode == 3
    host.write("/root/at_once.py", PUT_DURABLE.replace("kept", "at once"))
    host.do("service warren start && python3 at_once.py")
    host.do("service warren restart && python3 at_once.py")
    run_program(host, PRODUCER, "Send ok")


def test_a_fresh_install_keeps_the_cluster_port_on_loopback(host):
    assert "Interface: 127.0.0.1, port: 25672" in host.do("warrenctl listeners")


def test_the_alert_rules_and_the_dashboard_are_installed(host):
    host.do("cd /usr/share/warren/monitoring && test -s alerts.yml && test -s dashboard.json")


def test_a_reboot_brings_it_back_with_all_that_is_durable(host):
    host.write("/root/put.py", PUT_DURABLE)
    host.do("python3 put.py")
    host.power_off()
    host.boot()
    host.do("systemctl is-active warren")
    assert depth(host, "kept") == "1"


@pytest.mark.parametrize("wrong, why", [
    ("listeners.tcp.default = 70000", "70000"),
    ("no_such_key = 1", "conf.d/90-test.conf:1: unknown setting 'no_such_key'"),
    ("data_dir = /etc/warren-data", "/etc/warren-data"),
    ("listeners.tcp.default = 53", "cannot listen on 0.0.0.0:53: Permission denied"),
    ("management.tcp.port = 5672", "cannot listen on"),
])
def test_a_start_that_fails_says_why(host, wrong, why):
    host.do("service warren stop")
    host.write("/etc/warren/conf.d/90-test.conf", wrong + "\n")
    try:
        started = host.run("service warren start")
        assert started.returncode != 0 and "systemctl status warren" in started.stdout
        assert why in host.run("service warren status").stdout
    finally:
        host.do("rm /etc/warren/conf.d/90-test.conf; systemctl reset-failed warren; "
                "service warren start")


def test_warrenctl_finds_the_node_at_another_port(host):
    host.write("/etc/warren/conf.d/90-test.conf", "management.tcp.port = 15673\n")
    try:
        host.do("service warren restart && warrenctl status")
    finally:
        host.do("rm /etc/warren/conf.d/90-test.conf; service warren restart")


def test_removal_keeps_data_and_purge_asks(host, packages):
    host.write("/root/put.py", PUT_DURABLE)
    before = int(depth(host, "kept") or 0)
    host.do("python3 put.py; echo 'heartbeat = 33' > /etc/warren/conf.d/mine.conf")
    host.do("apt-get remove -y warren-server", 120)
    host.do("test -d /var/lib/warren/store && test -e /etc/warren/conf.d/mine.conf")
    install(host, packages)
    assert depth(host, "kept") == str(before + 1)

    host.do("apt-get purge -y warren-server", 120)
    host.do("test -d /var/lib/warren/store && test ! -e /etc/warren")
    install(host, packages)
    assert depth(host, "kept") == str(before + 1)
    asked = host.do("echo yes | DEBIAN_FRONTEND=teletype "  # script: it asks at a terminal only
                    "script -qec 'dpkg --purge warren-server' /dev/null", 120)
    assert "Delete the broker's queues and messages?" in asked
    host.do("test ! -e /var/lib/warren")
    install(host, packages)
    assert depth(host, "kept") is None


def with_version(package, version, folder):
    """The same package as one of another version."""
    unpacked = folder / package.stem
    subprocess.run(["dpkg-deb", "-R", package, unpacked], check=True)
    control = unpacked / "DEBIAN/control"
    text = re.sub(r"^Version: .*", f"Version: {version}", control.read_text(), flags=re.MULTILINE)
    control.write_text(text)
    subprocess.run(["dpkg-deb", "-Zgzip", "--root-owner-group", "-b", unpacked, folder],
                   check=True, stdout=subprocess.DEVNULL)


def test_an_upgrade_keeps_settings_and_data(host, packages, tmp_path):
    host.write("/root/put.py", PUT_DURABLE)
    before = int(depth(host, "kept") or 0)
    host.do("python3 put.py; echo 'heartbeat = 33' >> /etc/warren/warren.conf; "
            "echo 'channel_max = 99' > /etc/warren/conf.d/mine.conf; service warren restart")
    for package in packages.glob("*.deb"):
        with_version(package, "9.0", tmp_path)
    host.do("rm /root/*.deb")
    older = host.do("systemctl show --property MainPID warren")
    said = install(host, tmp_path)
    assert host.do("systemctl show --property MainPID warren") != older
    assert "Setting up warren-server (9.0)" in said
    host.do("systemctl is-active warren && grep -q 'heartbeat = 33' /etc/warren/warren.conf && "
            "test -e /etc/warren/conf.d/mine.conf")
    assert depth(host, "kept") == str(before + 1)


def test_data_that_the_released_program_stored_is_served(suite, packages, tmp_path):
    try:
        server = released.server()
    except released.HistoryIsMissing as missing:
        pytest.skip(str(missing))
    with machine.booted(suite, tmp_path, "older") as host:
        into = host.root / "root"
        subprocess.run([ROOT / "deploy/package/libraries.py", into / "lib", "--all",
                        "--of", server], check=True)
        (into / "warren-server").write_bytes(server.read_bytes())
        (into / "warren-server").chmod(0o755)
        store_a_message(host, "LD_LIBRARY_PATH=lib ./warren-server")
        install(host, packages, "warren-server")  # it needs no other package
        host.do("systemctl is-active warren")
        install(host, packages, "warren-tools")
        assert depth(host, "kept") == "2"
