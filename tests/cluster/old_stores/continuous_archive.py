#!/usr/bin/env python3
"""Writes continuous_level_N.tar.xz with the programs of WARREN_TEST_BUILD, once for each release.

    continuous_archive.py LEVEL

It has the folder of a continuous archive of three nodes. The first half of store_contents.py is in
its bases and states, and the second in its log. The file `moment` has a time between the two.
"""

import pathlib
import sys
import tarfile
import tempfile
from typing import Any

import import_paths  # noqa: F401  # isort: skip
import archiving
import pika
import store_contents
from archiving import address
from fleet import Fleet, Node
from kafka_client import KafkaClient
from kafka_peer import Record
from kafka_transactions import visible_values
from queue_helpers import drain
from store_contents import HALVES
from stream_peer import Code, StreamPeer

LEVELS = [6]
HOUR_MS = 3_600_000
# These are in the vhost "/". Their times must not have passed, however late they are restored.
QUEUES: dict[str, dict[str, Any]] = {
    "ttl": {"x-message-ttl": HOUR_MS, "x-expires": HOUR_MS}, "delayed": {},
    "ordered": {"x-order-key": "routing-key"}, "unique": {"x-message-deduplication": True}}
PARTITIONS = ["sales-0", "sales-1"]


def file_of(level: int) -> pathlib.Path:
    return store_contents.FOLDER / f"continuous_level_{level}.tar.xz"


def publish(channel: Any, queue: str, text: str) -> None:
    headers = {"delayed": {"x-delay": HOUR_MS}, "unique": {"x-deduplication-header": text}}
    channel.basic_publish("", queue, text, pika.BasicProperties(headers=headers.get(queue)))


def define(node: Node, level: int) -> None:
    store_contents.define(node, level)
    with node.connect() as connection, KafkaClient(address(node, "kafka")) as kafka, \
            StreamPeer(address(node, "stream")).log_in() as streams:
        for name, arguments in QUEUES.items():
            connection.channel().queue_declare(name, durable=True, arguments=arguments)
        kafka.create_topic("compacted", settings={"cleanup.policy": "compact"})
        assert streams.create_super_stream("sales", PARTITIONS, ["0", "1"]) == Code.OK


def write(node: Node, level: int, half: str) -> None:
    store_contents.write(node, level, half)
    number = HALVES.index(half)
    with node.connect() as connection, KafkaClient(address(node, "kafka")) as kafka, \
            StreamPeer(address(node, "stream")).log_in() as streams:
        channel = connection.channel()
        channel.confirm_delivery()
        for name in QUEUES:
            publish(channel, name, half)
        kafka.produce("compacted", 0, [Record(half.encode(), half.encode())])
        assert streams.declare_publisher(PARTITIONS[0], "till") == Code.OK
        streams.publish([half.encode()], number + 1)
        streams.store_offset(PARTITIONS[0], "reader", number)
        assert streams.query_offset(PARTITIONS[0], "reader") == number


def check_own_part(node: Node, halves: tuple[str, ...]) -> None:
    bodies = [half.encode() for half in halves]
    with node.connect() as connection, KafkaClient(address(node, "kafka")) as kafka, \
            StreamPeer(address(node, "stream")).log_in() as streams:
        channel = connection.channel()
        channel.confirm_delivery()
        publish(channel, "unique", halves[-1])
        assert {name: drain(channel, name) for name in QUEUES} == (
            dict.fromkeys(QUEUES, bodies) | {"delayed": []})
        assert archiving.api(node).get("queues/%2F/delayed")["messages_delayed"] == len(halves)
        assert kafka.settings_of("compacted", "cleanup.policy") == {"cleanup.policy": "compact"}
        assert visible_values(kafka, "compacted") == bodies  # it waits for the new epoch
        assert [(one.key, one.value) for one in kafka.read("compacted", 0, len(halves) - 1)] == [
            (body, body) for body in bodies]
        assert streams.partitions("sales") == PARTITIONS
        assert streams.sequence(PARTITIONS[0], "till") == len(halves)
        assert streams.query_offset(PARTITIONS[0], "reader") == len(halves) - 1
        assert streams.subscribe(PARTITIONS[0]) == Code.OK
        assert streams.receive(len(halves)) == list(enumerate(bodies))


def main(level: int) -> None:
    with tempfile.TemporaryDirectory() as scratch, Fleet(pathlib.Path(scratch)) as fleet:
        folder = pathlib.Path(scratch, "archive")
        archiving.enable_protocols(fleet.nodes)
        nodes = fleet.start(3)
        define(nodes[0], level)
        write(nodes[0], level, "early")
        between_ms = archiving.start_with_bases(nodes[0], folder)
        write(nodes[0], level, "late")
        archiving.await_moment(nodes[0])
        archiving.lose(nodes)
        for kind in "records", "log", "bases", "states":
            assert any(folder.glob(f"*/{kind}/*")), f"the archive has no {kind}"
        (moment := folder.with_name("moment")).write_text(f"{between_ms}\n")
        with tarfile.open(file_of(level), "w:xz") as archive:
            for part in folder, moment:
                archive.add(part, part.name)


if __name__ == "__main__":
    main(int(sys.argv[1]))
