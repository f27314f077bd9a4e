"""warrenctl, warren-perf, shovels and move_from as TLS clients."""

import json
import os
import zlib
from collections.abc import Iterator
from typing import Any

import pika
import pytest
import rabbitmq42
from certificates import Authority, Pair
from management import Management
from packages import Unavailable
from stream_peer import Code, StreamPeer, message, sub_entry
from tls_node import RABBITMQ_PORT, SHARED_PORT, VERSIONS, SocketClient, TlsNode, run
from warren_cluster import BUILD, CTL, wait_until

PERF = BUILD / "broker/warren-perf"
FILES = ("cacertfile", "certfile", "keyfile")
RABBITMQ_TLS_PORT, RABBITMQ_STREAM_PORT = RABBITMQ_PORT + 3, RABBITMQ_PORT + 4


@pytest.fixture(scope="module")
def client(ca: Authority) -> Pair:
    return ca.issue("guest", [], usage="client")


@pytest.fixture(scope="module")
def node(ca: Authority) -> Iterator[TlsNode]:
    expired = ca.issue("expired", ["expired"], lifetime_s=-60)
    settings: dict[str, object] = {"warren.shovel_certificates_dir": ca.directory,
                                   "auth_mechanisms.1": "PLAIN", "auth_mechanisms.2": "EXTERNAL",
                                   "ssl_cert_login_from": "common_name"}
    for prefix in ("ssl_options", "management.ssl"):
        settings |= {f"{prefix}.verify": "verify_peer",
                     f"{prefix}.sni_hosts.expired.certfile": expired.certfile,
                     f"{prefix}.sni_hosts.expired.keyfile": expired.keyfile}
    with TlsNode(SHARED_PORT, ca.issue("server", ["localhost"]), settings) as started:
        yield started.ready()


@pytest.fixture(scope="module")
def rabbit(node: TlsNode) -> Iterator[Management]:
    try:
        rabbitmq42.fetch()
    except Unavailable as why:
        pytest.skip(str(why))
    settings = {"listeners.ssl.default": f"127.0.0.1:{RABBITMQ_TLS_PORT}",
                "stream.listeners.tcp.1": f"127.0.0.1:{RABBITMQ_STREAM_PORT}",
                "stream.listeners.ssl.1": f"127.0.0.1:{RABBITMQ_STREAM_PORT + 1}",
                "stream.advertised_host": "localhost", "stream.advertised_tls_host": "localhost",
                "management.ssl.ip": "127.0.0.1", "management.ssl.port": RABBITMQ_TLS_PORT + 10000,
                "ssl_options.verify": "verify_peer", "collect_statistics_interval": 300,
                **node.pair.settings("ssl_options"), **node.pair.settings("management.ssl")}
    with rabbitmq42.RabbitMQ(RABBITMQ_PORT, ["rabbitmq_stream_management"],
                             "".join(f"{key} = {value}\n" for key, value in settings.items())):
        yield Management(RABBITMQ_PORT + 10000)


def flags(pair: Pair) -> list[str]:
    return [f"--{name}={getattr(pair, name)}" for name in FILES]


def query(pair: Pair) -> str:
    return "&".join(f"{name}={getattr(pair, name)}" for name in FILES)


def take(node: TlsNode, queue: str, count: int) -> list[bytes]:
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", node.port)) as connection:
        channel = connection.channel()
        return [wait_until(lambda: channel.basic_get(queue, auto_ack=True)[2])
                for _ in range(count)]


def fill(port: int, queue: str) -> list[bytes]:
    bodies = [os.urandom(size) for size in (1, 20_000, 3 << 20, 100)]
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare(queue, durable=True)
        for body in bodies:
            channel.basic_publish("", queue, body)
    return bodies


def start_shovel(node: TlsNode, name: str, uri: str) -> Any:
    node.api.do("PUT", f"parameters/shovel/%2F/{name}", {"value": {
        "src-uri": uri, "src-queue": "from", "dest-uri": uri, "dest-queue": "to"}})
    return wait_until(lambda: [row for row in node.api.get("shovels")
                               if row["name"] == name and row["state"] != "starting"])[0]


def test_warrenctl_verifies_the_node(node: TlsNode, client: Pair, ca: Authority) -> None:
    command = [CTL, "list_users", "-n", f"https://localhost:{node.https}"]
    assert "guest" in run(*command, *flags(client)).stdout
    variables = [f"WARREN_{name.upper()}={getattr(client, name)}" for name in FILES]
    assert run("env", *variables, CTL, "--port", node.https, "ping").returncode == 0
    system = run("env", f"SSL_CERT_FILE={ca.cacertfile}", *command, *flags(client)[1:])
    assert system.returncode == 0
    for more, reason in (
            ("--cacertfile=", "must be in cacertfile"),
            (f"--cacertfile={Authority(ca.directory, 'other').certfile}", "must be in cacertfile"),
            ("--server-name=other", "hostname mismatch"),
            ("--server-name=expired", "certificate has expired"),
            (f"--node=127.0.0.1:{node.https}", "IP address mismatch"),
            (f"--node=localhost:{node.port}", "does not use TLS"),
            (f"--keyfile={node.pair.keyfile}", "does not match")):
        result = run(*command, *flags(client), more)
        assert result.returncode == 69
        assert reason in result.stderr
    with node.logs("did not return a certificate"):
        assert run(*command, flags(client)[0]).returncode == 69


def test_warren_perf_publishes_random_bodies(node: TlsNode, client: Pair) -> None:
    command = [PERF, "--uri", f"amqps://localhost:{node.amqps}", "--json", "--confirm=100",
               "--random-bodies"]
    assert json.loads(run(*command, *flags(client), "--messages=2000").stdout)["consumed"] == 2000
    run(*command, *flags(client), "--messages=20", "--consumers=0", "--keep")
    assert len(zlib.compress(b"".join(take(node, "warren-perf", 20)))) > 20_000
    assert "certificate verify failed" in run(*command).stderr


def test_only_the_uri_can_relax_verification(node: TlsNode, client: Pair) -> None:
    for more, code in (("", 69), ("&verify=verify_none&cacertfile=", 0),
                       ("&server_name_indication=localhost", 0),
                       ("&server_name_indication=disable", 0),
                       ("&server_name_indication=disable&cacertfile=", 69)):
        uri = f"amqps://127.0.0.1:{node.amqps}?{query(client)}{more}"
        assert run(PERF, "--uri", uri, "--messages=1").returncode == code, more


def test_a_shovel_verifies_its_peer_and_reads_only_its_directory(node: TlsNode,
                                                                 client: Pair) -> None:
    for name, more, reason in (("name", "server_name_indication=other", "hostname mismatch"),
                               ("old", "server_name_indication=expired", "has expired"),
                               ("file", "keyfile=../node.key", "warren.shovel_certificates_dir")):
        uri = f"amqps://localhost:{node.amqps}?{query(client)}&{more}"
        assert reason in start_shovel(node, name, uri)["reason"]
        node.api.do("DELETE", f"parameters/shovel/%2F/{name}")


def test_a_shovel_logs_in_with_an_encrypted_key(node: TlsNode, ca: Authority) -> None:
    ca.issue("shovel", subject="CN=guest").write_key("hush")
    bodies = fill(node.port, "from")
    status = start_shovel(node, "secure", (
        f"amqps://localhost:{node.amqps}?cacertfile=ca.pem&certfile=shovel.pem&keyfile=shovel.key"
        "&password=hush&auth_mechanism=external"))
    assert status["state"] == "running", f"{status}\n{node.last_words()}"
    assert status["src_uri"] == f"amqps://localhost:{node.amqps}"
    assert take(node, "to", len(bodies)) == bodies
    assert {row["auth_mechanism"] for row in node.api.get("connections") if row["ssl"]} == {
        "EXTERNAL"}
    assert "hush" not in node.log.read_text() + node.ctl("report").stdout
    node.api.do("DELETE", "parameters/shovel/%2F/secure")


def test_amqp10_ends_of_a_shovel_verify_their_peer(node: TlsNode, client: Pair) -> None:
    def start(uri: str, state: str) -> Any:
        node.api.do("PUT", "parameters/shovel/%2F/amqp10", {"value": {
            "src-protocol": "amqp10", "src-uri": uri, "src-address": "/queues/from10",
            "dest-protocol": "amqp10", "dest-uri": uri, "dest-address": "/queues/to10"}})
        return wait_until(lambda: [row for row in node.api.get("shovels")
                                   if (row["name"], row["state"]) == ("amqp10", state)])[0]

    bodies = fill(node.port, "from10")
    node.api.do("PUT", "queues/%2F/to10", {"durable": True})
    uri = f"amqps://localhost:{node.amqps}?{query(client)}&sasl=external"
    refused = start(f"{uri}&server_name_indication=other", "terminated")
    assert "hostname mismatch" in refused["reason"]
    start(uri, "running")
    assert take(node, "to10", len(bodies)) == bodies
    assert [(row["ssl"], row["auth_mechanism"]) for row in node.api.get("connections")
            if row["protocol"] == "AMQP 1-0"] == [(True, "EXTERNAL")] * 2
    node.api.do("DELETE", "parameters/shovel/%2F/amqp10")


def test_sessions_are_listed_as_in_rabbitmq(node: TlsNode, client: Pair,
                                            rabbit: Management) -> None:
    def fields(api: Management, port: int) -> Any:
        with context.wrap_socket(node.tcp(port), server_hostname="localhost") as secured:
            SocketClient(secured)
            row = wait_until(lambda: [row for row in api.get("connections") if "ssl" in row
                                      and row["peer_port"] == secured.getsockname()[1]])[0]
        # A Python client cannot choose among the suites of TLS 1.3.
        return {key: str(value).replace("aes_256", "aes_128") for key, value in row.items()
                if key.startswith(("ssl", "peer_cert"))}

    for version in VERSIONS:
        context = node.context(client, version)
        assert fields(node.api, node.amqps) == fields(rabbit, RABBITMQ_TLS_PORT)


def test_move_from_uses_tls_at_both_ends(node: TlsNode, client: Pair, rabbit: Management) -> None:
    bodies = fill(RABBITMQ_PORT, "orders")
    # Only the stream protocol delivers a compressed batch.
    rabbit.do("PUT", "queues/%2F/log", {"durable": True, "arguments": {"x-queue-type": "stream"}})
    with StreamPeer(("127.0.0.1", RABBITMQ_STREAM_PORT)) as peer:
        assert peer.log_in().declare_publisher("log") == Code.OK
        peer.send_entries([(1, sub_entry([message(b"m")] * 3, compressed=True))])
        assert peer.outcomes(1) == [(1, Code.OK)]
    command = [CTL, "--port", node.https, *flags(client), "move_from", "--grace=0", "--no-wait"]
    source = f"amqps://guest:guest@localhost:{RABBITMQ_TLS_PORT}"
    assert "certificate verify failed" in run(*command, source).stderr
    with node.logs(f":{node.amqps}"):
        result = run(*command, f"{source}?{query(client)}")
    assert take(node, "orders", len(bodies)) == bodies
    assert "stream protocol" not in result.stderr
    assert node.api.get("warren/backup/streams/%2F/log/bounds") == {
        "first": 0, "stable": 3, "end": 3}
