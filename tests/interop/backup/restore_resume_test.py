"""Interrupts restores at each of their requests. The result must equal the original."""

import contextlib
import decimal
import http.client
import http.server
import itertools
import pathlib
import random
import subprocess
import threading
from collections.abc import Callable, Iterator
from typing import Any

import paho.mqtt.publish
import pika
import pytest
import timing
from management import Management
from one_node import Node
from paho.mqtt.client import CallbackAPIVersion, Client
from port_blocks import module_ports
from queue_helpers import drain
from warren_cluster import CTL, HTTP_OFFSET, Cluster, wait_until

SOURCE_PORT, TARGET_PORT, CLUSTER_PORT = (module_ports() + step for step in (0, 4, 10))
RECORDS = "/api/warren/backup/restore?"
BULK = [random.Random(number).randbytes(500_000) for number in range(20)]
MESSAGES = {
    "bulk": [*BULK[:10], random.Random(0).randbytes(9_500_000), *BULK[10:]],
    "transient": [b"%d" % number for number in range(20)],
    "short": [b"1", b"2"]}
TYPED = {"bytes": b"\xff\x00", "decimal": decimal.Decimal("3.14"), "int": 7}
Path = pathlib.Path


@contextlib.contextmanager
def channel_at(port: int, vhost: str = "/", password: str = "guest") -> Iterator[Any]:
    login = pika.PlainCredentials("guest", password)
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, vhost, login)) as to:
        channel = to.channel()
        channel.confirm_delivery()
        yield channel


def ctl(port: int, *arguments: object, code: int = 0) -> str:
    done = subprocess.run([CTL, "--node", f"127.0.0.1:{port}", *map(str, arguments)],
                          capture_output=True, text=True, timeout=timing.HANG_S * 3, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def restore_through_proxy(port: int, arguments: list[object],
                          is_fatal: Callable[[str, str], bool]) -> tuple[int, str]:
    """Calls is_fatal(method, path) after the node has answered each request. If it returns true,
    warrenctl is killed before it gets that answer."""
    one_at_a_time = threading.Lock()

    class Proxy(http.server.BaseHTTPRequestHandler):
        def forward(self) -> None:
            body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
            with (contextlib.suppress(OSError, http.client.HTTPException),
                  contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as node):
                node.request(self.command, self.path, body, dict(self.headers))
                reply = node.getresponse()
                content = reply.read()
                with one_at_a_time:
                    if is_fatal(self.command, self.path):
                        restore.kill()
                        return
                self.send_response_only(reply.status)
                self.send_header("Content-Length", str(len(content)))
                self.end_headers()
                self.wfile.write(content)

        do_GET = do_PUT = do_POST = do_DELETE = forward

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        command = [CTL, "--node", f"127.0.0.1:{proxy.server_port}", "restore", *map(str, arguments)]
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True) as restore:
            threading.Thread(target=proxy.serve_forever, args=(0.01,)).start()
            try:
                output = restore.communicate(timeout=timing.HANG_S * 3)[0]
            finally:
                restore.kill()
                proxy.shutdown()
    return restore.returncode, output


def at_records(number: int, action: Callable[[], object] | None = None) -> Callable[..., bool]:
    """At that request with messages, it runs the action, or else kills warrenctl."""
    count = itertools.count(1)

    def is_fatal(_: str, path: str) -> bool:
        if not path.startswith(RECORDS) or next(count) != number:
            return False
        if action:
            action()
        return action is None
    return is_fatal


def routes(channel: Any) -> dict[str, list[bytes]]:
    for key in range(30):
        for exchange in ("consistent", "modulus"):
            channel.basic_publish(exchange, str(key), f"{exchange} {key}".encode())
    for name, value in TYPED.items():
        channel.basic_publish("amq.headers", "", name.encode(),
                              pika.BasicProperties(headers={name: value}))
    return {queue: drain(channel, queue) for queue in ("a", "b", "c", "typed")}


def fill(channel: Any) -> None:
    channel.queue_declare("bulk", durable=True, arguments={"x-queue-type": "quorum"})
    channel.queue_declare("transient")
    channel.queue_declare("short", durable=True, arguments={"x-max-length": 2})
    for queue, bodies in MESSAGES.items():
        for body in bodies:
            channel.basic_publish("", queue, body)
    channel.queue_bind("bulk", "amq.direct", "key")
    channel.exchange_declare("consistent", "x-consistent-hash", durable=True)
    channel.exchange_declare("modulus", "x-modulus-hash", durable=True)
    for queue in "cab":
        channel.queue_declare(queue, durable=True)
        channel.queue_bind(queue, "consistent", "2")
        channel.queue_bind(queue, "modulus")
    channel.queue_declare("typed", durable=True)
    for name, value in TYPED.items():
        channel.queue_bind("typed", "amq.headers", "", {name: value})


@pytest.fixture(scope="module")
def source() -> Iterator[Node]:
    with Node(SOURCE_PORT) as node:
        api = Management(node.wait().port + 1)
        api.do("PUT", "stream/super-streams/%2F/super",
               {"partitions": 1, "arguments": {"max-age": "1D"}})
        with channel_at(node.port) as channel:
            fill(channel)
            for number in range(5):
                channel.basic_publish("super", "0", b"%d" % number)
        yield node


@pytest.fixture(scope="module")
def folder(source: Node, tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("backup")
    ctl(source.port + 1, "backup", "--share=100", folder)
    return folder


def assert_same_routing(source: Node, channel: Any, api: Management, vhost: str) -> None:
    with channel_at(source.port) as original:
        expected = routes(original)
    assert all(expected.values())
    assert routes(channel) == expected
    for name, value in TYPED.items():
        channel.queue_unbind("typed", "amq.headers", "", {name: value})
    assert routes(channel)["typed"] == []
    assert api.get(f"queues/{vhost}/super-0")["arguments"]["x-max-age"] == "1D"


def assert_whole(output: str, channel: Any, api: Management) -> None:
    assert output.endswith(f"Restored {sum(map(len, MESSAGES.values())) + 5} messages\n"), output
    for queue, bodies in MESSAGES.items():
        assert list(map(hash, drain(channel, queue))) == list(map(hash, bodies)), queue
    assert api.get("queues/%2F/super-0")["messages"] == 5
    assert api.get("operator-policies") == []


def test_a_full_restore_survives_a_kill_after_every_request(source: Node, folder: Path) -> None:
    """The new cluster's user has another password, which the last request replaces."""
    seen: set[object] = set()
    records = itertools.count()

    def is_new(method: str, path: str) -> bool:
        if method == "GET" or (method == "POST" and "/journals/" in path):
            return False
        if path.startswith(RECORDS):
            return next(records) % 4 == 3  # the large message needs three requests in a row
        step = next(key for key in ((method, path, number) for number in itertools.count())
                    if key not in this_run)
        this_run.add(step)
        return step not in seen

    with Node(TARGET_PORT, settings={"default_pass": "new"}) as node:
        wait_until(lambda: "serves clients" in node.last_words(), what="the node")
        runs, code = 0, -1
        while code < 0 and runs < 100:
            this_run: set[object] = set()
            code, output = restore_through_proxy(node.port + 1, ["--password=new", folder], is_new)
            seen |= this_run
            runs += 1
        assert (code, output.split()[0]) == (0, "Resuming"), output
        assert runs > 11
        api = Management(node.port + 1)
        with channel_at(node.port) as channel:
            assert_whole(output, channel, api)
            assert_same_routing(source, channel, api, "%2F")
        assert "this one has queues" in ctl(api.port, "restore", folder, code=65)


def test_a_restore_outlasts_a_failover_and_the_death_of_its_node(folder: Path) -> None:
    with Cluster(3, CLUSTER_PORT) as cluster:
        ports = {node: cluster.port(node) + HTTP_OFFSET for node in (1, 2, 3)}
        code, output = restore_through_proxy(ports[1], ["--timeout=10", folder],
                                             at_records(3, lambda: cluster.kill(1)))
        assert code == 69, output
        assert "run the same command again" in output
        api = Management(ports[2])
        wait_until(lambda: api.ask("GET", "operator-policies").body == [], what="the lease's end")
        cluster.resume(1)
        leader = cluster.leader_of("bulk")
        survivor = leader % 3 + 1
        code, output = restore_through_proxy(ports[survivor], [folder],
                                             at_records(2, lambda: cluster.kill(leader)))
        assert code == 0, output
        with channel_at(cluster.port(survivor)) as channel:
            assert_whole(output, channel, Management(ports[survivor]))


def test_a_resumed_queue_gets_its_bindings_and_the_same_backup(source: Node, folder: Path) -> None:
    api, restore = Management(source.port + 1), ["--queue=bulk", folder]
    api.do("DELETE", "queues/%2F/bulk")
    for is_fatal in (lambda _, path: path == "/api/definitions", at_records(1)):
        assert restore_through_proxy(api.port, restore, is_fatal)[0] < 0
    newer = ctl(api.port, "backup", "--share=100", folder).split("Backup ")[-1].split()[0]
    try:
        api.do("DELETE", "queues/%2F/bulk/contents")
        assert "Restored 21 messages" in ctl(api.port, "restore", *restore)
    finally:
        (folder / newer).rename(folder / "unused")
    assert api.get("queues/%2F/bulk")["messages"] == 21
    assert [row["source"] for row in api.get("queues/%2F/bulk/bindings")] == ["", "amq.direct"]


def test_a_queue_that_loses_its_confirmed_messages_gets_them_again(source: Node,
                                                                   folder: Path) -> None:
    api = Management(source.port + 1)
    purge = at_records(1, lambda: api.do("DELETE", "queues/%2F/purged/contents"))
    code, output = restore_through_proxy(
        api.port, ["--queue=transient", "--to-queue=purged", folder], purge)
    assert code == 0 and "has got only 0 of 20 messages" in output, output
    assert api.get("queues/%2F/purged")["messages"] == 20


def test_a_resumed_restore_leaves_a_consumer_that_has_moved_on(source: Node,
                                                               tmp_path: Path) -> None:
    api, offsets = Management(source.port + 1), "queues/%2F/read/offsets"
    for consumer in ("fast", "slow"):
        api.do("PUT", "queues/%2F/super-0/offsets", {"consumer": consumer, "offset": 2})
    ctl(api.port, "backup", "--share=100", tmp_path)
    restore = ["--queue=super-0", "--to-queue=read", tmp_path]
    assert restore_through_proxy(api.port, restore, at_records(1))[0] < 0
    api.do("PUT", offsets, {"consumer": "fast", "offset": 4})
    assert "Restored 5 messages" in ctl(api.port, "restore", *restore)
    assert {row["consumer"]: row["offset"] for row in api.get(offsets)} == {"fast": 4, "slow": 2}


def test_no_new_message_takes_the_offset_of_a_restored_one(source: Node, folder: Path) -> None:
    """The publisher and the dead letter reach the stream without its bindings."""
    api, confirmed = Management(source.port + 1), []
    restore = ["--queue=super-0", "--to-queue=filled", folder]

    def has_stream(*_: str) -> bool:
        return api.ask("GET", "queues/%2F/filled").status == 200

    def publish(*_: str) -> bool:
        with contextlib.suppress(pika.exceptions.NackError):
            channel.basic_publish("", "filled", b"new")
            confirmed.append(b"new")
        return False

    with channel_at(source.port) as channel:
        channel.queue_declare("dying", exclusive=True, arguments={
            "x-message-ttl": 0, "x-dead-letter-exchange": "",
            "x-dead-letter-routing-key": "filled"})
        assert restore_through_proxy(api.port, restore, has_stream)[0] < 0
        channel.basic_publish("", "dying", b"dead")
        code, output = restore_through_proxy(api.port, restore, publish)
        assert code == 0, output
        assert len(confirmed) > 1, "it must take messages before the restore's last request"
        channel.basic_qos(prefetch_count=100)
        records = channel.consume("filled", arguments={"x-stream-offset": "first"},
                                  inactivity_timeout=timing.HANG_S)
        bodies = [next(records)[2] for _ in range(6 + len(confirmed))]
    assert bodies[:5] == [b"%d" % number for number in range(5)]
    assert sorted(bodies[5:]) == [b"dead", *confirmed]


@pytest.mark.parametrize("when", ["before-lock", "after-records"])
def test_only_a_message_that_shifts_the_offsets_fails_the_restore(source: Node, folder: Path,
                                                                  when: str) -> None:
    """The run that reports it is a resumed one, which finds 6 messages in both cases."""
    api, restore = Management(source.port + 1), ["--queue=super-0", f"--to-queue={when}", folder]
    has_records = False

    def is_fatal(method: str, path: str) -> bool:
        nonlocal has_records
        has_records |= path.startswith(RECORDS)
        if (when, method) == ("before-lock", "PUT") and "/journals/" in path:
            channel.basic_publish("", when, b"new")
        return has_records and path.endswith("/locks")

    with channel_at(source.port) as channel:
        channel.queue_declare(when, durable=True, arguments={"x-queue-type": "stream"})
        assert restore_through_proxy(api.port, restore, is_fatal)[0] < 0
        if when == "after-records":
            channel.basic_publish("", when, b"new")
    output = ctl(api.port, "restore", *restore, code=65 if when == "before-lock" else 0)
    assert ("differs from the backup at offset 0" in output) == (when == "before-lock"), output
    assert api.get(f"warren/backup/streams/%2F/{when}/bounds")["end"] == 6


def test_a_message_between_the_restored_ones_fails_the_restore(source: Node,
                                                               tmp_path: Path) -> None:
    """With its permit, the stream accepts messages as under a leader of release 0.5."""
    api, paths = Management(source.port + 1), []

    def publish() -> None:
        locks = next(path for path in paths if path.endswith("/locks"))
        api.do("POST", locks.removeprefix("/api/"), {"writable": [{"vhost": "/", "name": "torn"}]})
        channel.basic_publish("", "torn", b"new")

    with channel_at(source.port) as channel:
        channel.queue_declare("long", durable=True, arguments={"x-queue-type": "stream"})
        for body in BULK:
            channel.basic_publish("", "long", body)
        ctl(api.port, "backup", "--share=100", tmp_path)
        after_first = at_records(1, publish)
        code, output = restore_through_proxy(
            api.port, ["--queue=long", "--to-queue=torn", tmp_path],
            lambda method, path: (paths.append(path), after_first(method, path))[1])
    for stream in ("long", "torn"):
        api.do("DELETE", f"queues/%2F/{stream}")
    assert code == 65 and "stream 'torn' in virtual host '/' differs from" in output, output


def test_a_restore_is_not_resumed_after_another_one(source: Node, folder: Path) -> None:
    api = Management(source.port + 1)
    whole = ["--vhost=/", "--to-vhost=twice", folder]
    assert restore_through_proxy(api.port, whole, at_records(1))[0] < 0
    ctl(api.port, "restore", "--queue=super-0", "--to-vhost=twice", "--append", folder)
    assert "a later restore has written" in ctl(api.port, "restore", *whole, code=65)
    assert "--append" in ctl(api.port, "restore", *whole, code=65)


def test_imported_definitions_route_as_the_original(source: Node) -> None:
    api = Management(source.port + 1)
    api.do("PUT", "vhosts/imported")
    api.do("POST", "definitions/imported", api.get("definitions/%2F"))
    with channel_at(source.port, "imported") as channel:
        assert_same_routing(source, channel, api, "imported")


def test_an_mqtt_session_gets_its_flagged_messages_of_qos_0(tmp_path: Path) -> None:
    port, queue = TARGET_PORT + 3, "mqtt-subscription-deviceqos1"
    received: list[bytes] = []

    def visit(until: Callable[[], object]) -> None:
        device = Client(CallbackAPIVersion.VERSION2, "device", clean_session=False)
        device.on_message = lambda _, __, message: received.append(message.payload)
        device.connect("127.0.0.1", port)
        device.subscribe("news", 1)
        wait_until(lambda: (device.loop(0.01), until())[1])
        device.disconnect()

    with Node(TARGET_PORT, settings={"mqtt.enabled": "true",
                                     "mqtt.listeners.tcp.default": f"127.0.0.1:{port}"}) as node:
        api = Management(node.wait().port + 1)
        visit(lambda: api.get("exchanges/%2F/amq.topic/bindings/source"))
        wait_until(lambda: not api.get(f"queues/%2F/{queue}")["consumers"])
        sent = [b"first", b"second", b"third"]
        paho.mqtt.publish.multiple([("news", body, qos, False) for body, qos in
                                    zip(sent, (1, 0, 1), strict=True)], "127.0.0.1", port)
        with channel_at(node.port) as channel:
            tags = [wait_until(lambda: channel.basic_get(queue)[0]).delivery_tag for _ in sent]
            ctl(api.port, "backup", "--share=100", tmp_path)
            channel.basic_ack(tags[-1], multiple=True)
        ctl(api.port, "restore", "--queue", queue, tmp_path)
        visit(lambda: sent[-1] in received)
        assert received == sent
