"""The formats that level 6 added to stores and backups, in the two halves of store_contents.py.

Its queues are in the vhost "/", and share a group. Each half ends by settling messages there,
because only that makes a snapshot due.
"""

import contextlib
import json
import time
from collections.abc import Iterator
from typing import Any

import amqp10_peer
import pika
from federation import Site
from fleet import Node
from ledgers import expect_ledger
from management import Management
from metrics_page import scrape
from proton import symbol, timestamp
from queue_helpers import drain
from store_contents import HALVES, PASSWORD, QUEUES, USER, VHOST, api_of
from warren_cluster import HTTP_OFFSET, wait_until

METRICS_OFFSET = HTTP_OFFSET + 20
DAY_S = 24 * 3600
GROUP = {"x-warren-group": 1}
OLD_PASSWORD = "the clerk's old password"
VHOST_LIMITS, USER_LIMITS = {"max-publish-rate": 10_000}, {"max-publish-byte-rate": 5 << 20}
SHOVEL = {"src-queue": "from", "dest-queue": "to", "src-consumer-name": "carrier",
          "src-delete-after-duration": DAY_S}
OWN_QUEUES: dict[str, dict[str, Any]] = {
    "counted": {"x-max-length": 3, "x-dead-letter-exchange": "missing"},
    "trimmed": {"x-queue-type": "stream", "x-max-length-bytes": 2},
    "tracked": {"x-queue-type": "stream"}, "unique": {"x-message-deduplication": True},
    "prepared": {}, "retried": {}, "from": {}, "to": {}}
# A transaction puts a message of each backlog into one entry, so that they are regrouped.
BACKLOGS = [f"backlog{number}" for number in range(24)]
DEPTH, SIZE = 16, 1000


def settings(node: Node) -> list[str]:
    """The nodes that write need them."""
    return ["warren.cleaner_interval_ms = 200", "warren.cleaner_min_age_ms = 0",
            f"prometheus.tcp.port = {node.port + METRICS_OFFSET}"]


@contextlib.contextmanager
def channel_of(node: Node) -> Iterator[Any]:
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


def publish(channel: Any, queue: str, body: str, header: str = "", value: str = "") -> None:
    headers = {header: value} if header else None
    channel.basic_publish("", queue, body, pika.BasicProperties(headers=headers), mandatory=True)


def backlog_bodies(queue: str, half: str) -> list[bytes]:
    return [f"{queue} {half} {number}".encode().ljust(SIZE) for number in range(DEPTH)]


def define(node: Node) -> None:
    node.ctl("change_password", USER, OLD_PASSWORD)
    node.ctl("change_password", "--keep-old", "1d", USER, PASSWORD)
    node.ctl("set_vhost_limits", "-p", VHOST, json.dumps(VHOST_LIMITS))
    node.ctl("set_user_limits", USER, json.dumps(USER_LIMITS))
    node.ctl("grant_kafka_access", USER, "--consume", "events", "--group", "readers")
    with channel_of(node) as channel:
        for name, arguments in (OWN_QUEUES | {name: {} for name in BACKLOGS}).items():
            channel.queue_declare(name, durable=True, arguments=arguments | GROUP)
    Site(node.port, "/").set_shovel("timed", **SHOVEL)


def write_backlogs(nodes: list[Node], half: str) -> None:
    def regrouped_bytes() -> float:
        return sum(scrape(node.port + METRICS_OFFSET).sum("warren_cleaner_regrouped_bytes_total")
                   for node in nodes)

    before = regrouped_bytes()
    with nodes[0].connect() as connection:
        channel = connection.channel()
        channel.tx_select()
        for bodies in zip(*(backlog_bodies(name, half) for name in BACKLOGS), strict=True):
            for name, body in zip(BACKLOGS, bodies, strict=True):
                channel.basic_publish("", name, body)
            channel.tx_commit()
    wait_until(lambda: regrouped_bytes() - before >= len(BACKLOGS) * DEPTH * SIZE,
               what="the regrouping")


def write_ledgers(channel: Any, half: str) -> None:
    channel.queue_declare("deleted", durable=True, arguments=GROUP)
    publish(channel, "deleted", half)
    channel.queue_delete("deleted")
    channel.queue_purge("counted")
    for _ in range(5):
        publish(channel, "counted", half)
        publish(channel, "trimmed", half[0])
    channel.basic_ack(channel.basic_get("counted")[0].delivery_tag)


def read_tracked(channel: Any, text: str) -> None:
    """The consumer continues behind the messages that it has acknowledged."""
    publish(channel, "tracked", text)
    channel.basic_qos(prefetch_count=1)
    bodies = []

    def on_message(_channel: Any, method: Any, _properties: Any, body: bytes) -> None:
        channel.basic_ack(method.delivery_tag)
        bodies.append(body.decode())

    channel.basic_consume("tracked", on_message, consumer_tag="reader", arguments={
        "x-stream-offset": "first", "x-stream-automatic-offset-tracking": True})
    wait_until(lambda: channel.connection.process_data_events() or bodies, what="a delivery")
    channel.basic_cancel("reader")
    assert bodies == [text]


def request_retry(node: Node) -> None:
    peer = amqp10_peer.Peer((node.host, node.port))
    with peer.socket:
        peer.open()
        peer.begin()
        delivery = peer.receiver("/queues/retried", credit=1).receive()
        peer.settle(delivery, "modified", message_annotations={
            symbol("x-opt-delivery-time"): timestamp((time.time() + DAY_S) * 1000)})
        peer.close()


def write(nodes: list[Node], half: str) -> None:
    write_backlogs(nodes, half)
    with channel_of(nodes[0]) as channel:
        read_tracked(channel, half)
        for _ in range(2):
            publish(channel, "unique", half, "x-deduplication-header", half)
        publish(channel, "prepared", half, "x-prepare-id", half)
        publish(channel, "prepared", "abandoned", "x-prepare-id", f"{half} abandoned")
        publish(channel, "prepared", "", "x-rollback-id", f"{half} abandoned")
        publish(channel, "prepared", f"{half} data", "x-commit-id", "an application's own")
        publish(channel, "retried", half)
        request_retry(nodes[0])
        write_ledgers(channel, half)


def check_definitions(node: Node) -> None:
    api = api_of(node)
    assert [row["value"] for row in api.get(f"vhost-limits/{VHOST}")] == [VHOST_LIMITS]
    assert [row["value"] for row in api.get(f"user-limits/{USER}")] == [USER_LIMITS]
    assert node.ctl("list_kafka_access", "-s", USER).splitlines() == [
        f"{USER}\tconsume\tevents", f"{USER}\tgroup\treaders"]
    assert SHOVEL.items() <= api.get("parameters/shovel/%2F/timed")["value"].items()


def check_messages(node: Node) -> None:
    with channel_of(node) as channel:
        for name in BACKLOGS:
            assert drain(channel, name) == [body for half in HALVES
                                            for body in backlog_bodies(name, half)]
        assert drain(channel, "counted") == [b"late"] * 2
        read_tracked(channel, "new")
        for text, expected in (("discarded", [b"early", b"late"]), ("again", [b"again"] * 2)):
            for half in HALVES:  # A key ends with its message.
                publish(channel, "unique", text, "x-deduplication-header", half)
            assert drain(channel, "unique") == expected
        assert drain(channel, "prepared") == [f"{half} data".encode() for half in HALVES]
        for half in HALVES:
            publish(channel, "prepared", "", "x-commit-id", half)
        assert drain(channel, "prepared") == [half.encode() for half in HALVES]
        assert drain(channel, "retried") == []
    for name, count in (("prepared", 0), ("retried", len(HALVES))):
        wait_until(lambda name=name, count=count:
                   api_of(node).get(f"queues/%2F/{name}").get("messages_delayed") == count,
                   what=f"{count} delayed messages in {name}")


def check_store(node: Node) -> None:
    api = api_of(node)
    expect_ledger(api, "counted", received=10, present=2, acknowledged=2, purged=2,
                  dead_lettered=4, dead_letters_lost=4)
    expect_ledger(api, "trimmed", received=10, present=2, retention=8)
    expect_ledger(api, "unique", received=2, present=2, duplicates=2)
    expect_ledger(api, "prepared", received=6, present=4, rolled_back=2)
    wait_until(lambda: api.get("vhosts/%2F").get("messages_ended_with_queues") == len(HALVES),
               what="the count of the deleted queues' messages")
    assert {row["name"] for row in api.get(f"users/{USER}/queues")} == QUEUES.keys()
    Management(api.port, f"{USER}:{OLD_PASSWORD}").get("whoami")
    check_definitions(node)
    check_messages(node)


def check_backup(node: Node) -> None:
    """A backup has neither ledgers, old passwords nor the users who declared its queues."""
    for name in "counted", "trimmed", "unique":
        expect_ledger(api_of(node), name, received=2, present=2)
    check_definitions(node)
    check_messages(node)
