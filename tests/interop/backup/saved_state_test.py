"""What a backup holds besides messages, messages that move during it, and a disk that fills."""

import contextlib
import json
import pathlib
import resource
import subprocess
import time
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from mqtt_cluster import MqttCluster
from mqtt_peer import Peer, Will
from port_blocks import module_ports
from queue_helpers import drain
from warren_cluster import CTL, HTTP_OFFSET, wait_until

SOURCE_PORT, TARGET_PORT = module_ports(), module_ports() + 3
DAY_S = 86_400


@contextlib.contextmanager
def node_at(port: int) -> Iterator[MqttCluster]:
    with MqttCluster(1, port) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def source() -> Iterator[MqttCluster]:
    with node_at(SOURCE_PORT) as cluster:
        yield cluster


@pytest.fixture(scope="module")
def target() -> Iterator[MqttCluster]:
    with node_at(TARGET_PORT) as cluster:
        yield cluster


@contextlib.contextmanager
def channel_of(cluster: MqttCluster, vhost: str = "/") -> Iterator[Any]:
    with cluster.connect(1, virtual_host=vhost) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def ctl(cluster: MqttCluster, *arguments: object) -> Any:
    return json.loads(cluster.ctl(1, "--formatter", "json", *map(str, arguments)))


def publish(channel: Any, queue: str, body: bytes, headers: dict[str, Any]) -> None:
    channel.basic_publish("", queue, body, pika.BasicProperties(headers=headers))


def queue_names(cluster: MqttCluster) -> str:
    return cluster.ctl(1, "list_queues", "name")


def device(cluster: MqttCluster, name: str, expiry_s: int, will_delay_s: int | None = None) -> Peer:
    peer = Peer(cluster.mqtt_address(1))
    will = None if will_delay_s is None else Will(
        "wills", name.encode(), 1, properties={"will_delay": will_delay_s})
    assert peer.connect(name, clean=False, will=will, session_expiry=expiry_s).reason == 0
    return peer


def publish_unique(channel: Any) -> None:
    publish(channel, "unique", b"key", {"x-deduplication-header": "k"})
    publish(channel, "unique", b"numbered", {"x-publisher-id": "p", "x-publisher-sequence": 7})
    publish(channel, "unique", b"", {"x-commit-id": "done"})


def test_sessions_wills_and_deduplication_return(source: MqttCluster, target: MqttCluster,
                                                 tmp_path: pathlib.Path) -> None:
    with channel_of(source) as channel:
        channel.queue_declare("wills", durable=True)
        channel.queue_bind("wills", "amq.topic", "wills")
        channel.queue_declare("unique", durable=True,
                              arguments={"x-message-deduplication": True, "x-cache-size": 100})
        publish(channel, "unique", b"prepared", {"x-prepare-id": "done"})
        publish_unique(channel)
        publish(channel, "unique", b"twin", {"x-prepare-id": "open", "x-deduplication-header": "k"})
        assert drain(channel, "unique") == [b"key", b"numbered", b"prepared"]
    devices = [device(source, "lost", 0, 0), device(source, "brief", 1),
               device(source, "returning", DAY_S, DAY_S)]
    for peer in devices:
        peer.subscribe("news")
    ctl(source, "backup", tmp_path)
    for peer in devices:
        peer.disconnect()

    ctl(target, "restore", tmp_path)
    with channel_of(target) as channel:
        publish_unique(channel)
        publish(channel, "unique", b"", {"x-commit-id": "open"})
        publish(channel, "unique", b"new", {"x-deduplication-header": "other"})
        assert drain(channel, "unique") == [b"new"]
        assert wait_until(lambda: drain(channel, "wills")) == [b"lost"]
        wait_until(lambda: "brief" not in queue_names(target), what="the session's expiry")
        returned = device(target, "returning", 0)
        assert returned.connack.session_present
        returned.disconnect()
        assert drain(channel, "wills") == []

    ctl(source, "restore", tmp_path, "--vhost", "/", "--append")
    ctl(source, "restore", tmp_path, "--vhost", "/", "--to-vhost", "copy")
    with channel_of(source, "copy") as channel:
        assert wait_until(lambda: drain(channel, "wills")) == [b"lost"]
    with channel_of(source) as channel:
        assert drain(channel, "wills") == [], "that client has disconnected normally since"


def test_keys_that_an_existing_queue_cannot_remember_are_reported(
        source: MqttCluster, tmp_path: pathlib.Path) -> None:
    with channel_of(source) as channel:
        channel.queue_declare("pay", durable=True,
                              arguments={"x-message-deduplication": True, "x-cache-size": 100})
        publish(channel, "pay", b"once", {"x-deduplication-header": "k"})
        assert drain(channel, "pay") == [b"once"]
        ctl(source, "backup", tmp_path)
        channel.queue_delete("pay")
        channel.queue_declare("pay", durable=True, arguments={"x-message-deduplication": True})
    done = subprocess.run([CTL, "--port", str(SOURCE_PORT + HTTP_OFFSET), "restore", tmp_path,
                           "--vhost", "/", "--queue", "pay"],
                          capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 65 and "without x-cache-size" in done.stdout + done.stderr


def test_messages_that_fall_due_or_die_meanwhile_return_once_and_in_order(
        source: MqttCluster, target: MqttCluster, tmp_path: pathlib.Path) -> None:
    """The delayed messages need several pages of a listing, and fall due for some seconds."""
    count, dying = 20_000, 2000
    ctl(source, "add_vhost", "moving")
    ctl(source, "set_permissions", "-p", "moving", "guest", ".*", ".*", ".*")
    with source.connect(1, virtual_host="moving") as connection:
        channel = connection.channel()
        channel.queue_declare("due", durable=True)
        channel.queue_declare("dead", durable=True)
        channel.queue_declare("logged", durable=True, arguments={"x-queue-type": "stream"})
        for queue in ("dead", "logged"):
            channel.queue_bind(queue, "amq.fanout")
        channel.queue_declare("dying", durable=True,
                              arguments={"x-dead-letter-exchange": "amq.fanout"})
        channel.tx_select()
        for number in range(count):
            publish(channel, "due", b"%05d" % number, {"x-delay": 1 + number // 2})
        channel.tx_commit()
        for number in range(dying):
            channel.basic_publish("", "dying", b"%05d" % number,
                                  pika.BasicProperties(expiration=str(1 + number)))
        channel.tx_commit()
    assert ctl(source, "backup", "--share=100", tmp_path)["messages"] >= count + dying
    ctl(source, "delete_vhost", "moving")
    time.sleep(0.2)  # more messages fall due before the restore
    ctl(target, "restore", tmp_path, "--vhost", "moving")
    with channel_of(target, "moving") as channel:
        wait_until(lambda: dying <= channel.queue_declare("dead", True).method.message_count)
        assert sorted(drain(channel, "dead")) == [b"%05d" % number for number in range(dying)]
        wait_until(lambda: dying <= channel.queue_declare("logged", True).method.message_count)
        assert channel.queue_declare("logged", True).method.message_count == dying
        assert [channel.basic_get("due")[2] for _ in range(1000)] == [
            b"%05d" % number for number in range(1000)]
    rows = ctl(target, "list_queues", "-p", "moving", "name", "messages")
    assert {"name": "due", "messages": count} in rows  # it includes those that are not due yet


def test_a_full_disk_leaves_nothing_behind(source: MqttCluster, tmp_path: pathlib.Path) -> None:
    """The small queue's file is finished before the large one's exceeds the limit on file sizes."""
    def limit_files() -> None:
        resource.setrlimit(resource.RLIMIT_FSIZE, (1 << 20, 1 << 20))

    ctl(source, "backup", tmp_path)
    before = sorted(tmp_path.rglob("*"))
    (tmp_path / "data" / f"interrupted-1-0000000001-{'0' * 32}.data").write_bytes(b"left")
    with channel_of(source) as channel:
        for group, size in ((1, 1000), (2, 3 << 20)):
            channel.queue_declare(f"q{group}", durable=True, arguments={"x-warren-group": group})
            channel.basic_publish("", f"q{group}", bytes(size))
    done = subprocess.run([CTL, "--node", source.http_address(1), "backup", tmp_path], text=True,
                          capture_output=True, timeout=60, preexec_fn=limit_files, check=False)
    assert done.returncode == 65 and "The disk is full" in done.stderr
    assert "starting again" in done.stdout
    assert sorted(tmp_path.rglob("*")) == before
    ctl(source, "backup", tmp_path)
    assert len(ctl(source, "verify_backup", tmp_path)["backups"]) == 2


def test_keys_and_prepared_messages_follow_their_messages(source: MqttCluster, target: MqttCluster,
                                                          tmp_path: pathlib.Path) -> None:
    source.ctl(1, "add_vhost", "jobs")
    source.ctl(1, "set_permissions", "-p", "jobs", "guest", ".*", ".*", ".*")
    ready, delayed = {"x-deduplication-header": "a"}, {"x-deduplication-header": "b"}
    with channel_of(source, "jobs") as channel:
        channel.queue_declare("jobs", durable=True, arguments={"x-message-deduplication": True})
        publish(channel, "jobs", b"ready", ready)
        publish(channel, "jobs", b"delayed", delayed | {"x-delay": DAY_S * 1000})
        publish(channel, "jobs", b"prepared", {"x-prepare-id": "open"})
    ctl(source, "backup", tmp_path)
    ctl(target, "restore", tmp_path, "--vhost", "jobs")
    target.ctl(1, "set_permissions", "-p", "jobs", "guest", ".*", ".*", ".*")
    with channel_of(target, "jobs") as channel:
        publish(channel, "jobs", b"duplicate", ready)
        publish(channel, "jobs", b"duplicate", delayed)
        publish(channel, "jobs", b"commit", {"x-commit-id": "open"})
        assert drain(channel, "jobs") == [b"ready", b"prepared"]
        publish(channel, "jobs", b"again", ready)
        assert drain(channel, "jobs") == [b"again"]


@pytest.mark.parametrize("product, expected", [("Warren", []), ("RabbitMQ", [b"job"])])
def test_only_a_queue_of_an_earlier_warren_is_imported_with_10000_keys(
        target: MqttCluster, tmp_path: pathlib.Path, product: str, expected: list[bytes]) -> None:
    arguments = {"x-message-deduplication": True}
    file = tmp_path / "definitions.json"
    file.write_text(json.dumps({"product_name": product, "queues": [
        {"vhost": "/", "name": product, "durable": True, "arguments": arguments}]}))
    target.ctl(1, "import_definitions", str(file))
    with channel_of(target) as channel:
        channel.queue_declare(product, durable=True, arguments=arguments)
        for bodies in ([b"job"], expected):
            publish(channel, product, b"job", {"x-deduplication-header": "k"})
            assert drain(channel, product) == bodies
