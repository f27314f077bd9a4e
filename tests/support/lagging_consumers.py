"""Consumers of old batches of 16 KiB, on a node whose disk needs 0.7 ms for each read."""

import contextlib
import dataclasses
import json
import mmap
import os
import pathlib
import subprocess
import time
from collections.abc import Iterator, Sequence
from typing import Any
from unittest import mock

import timing
from confluent_kafka import Consumer, Producer, TopicPartition
from kafka_cluster import KafkaCluster
from preload import compile_into
from warren_cluster import BUILD

BATCH_BYTES = 16 << 10
CONSUMERS = ("kafka", "stream", "amqp", "queue")
IS_SLOW, READS, MOST_AT_ONCE = range(3)  # the fields of remote_disk.c


@dataclasses.dataclass
class Replay:
    megabytes_per_second: float
    reads: int  # including those of the scrub
    most_reads_at_once: int


@dataclasses.dataclass
class RemoteDiskNode:
    cluster: KafkaCluster
    disk: memoryview
    batches: int

    def perf(self, *arguments: object) -> dict[str, Any]:
        uri = f"amqp://127.0.0.1:{self.cluster.port(1)}/"
        command = (BUILD / "broker/warren-perf", "--uri", uri, "--json", "--keep",
                   "--size", BATCH_BYTES, *arguments)
        return dict(json.loads(subprocess.check_output(list(map(str, command)),
                                                       timeout=timing.HANG_S)))

    def fill(self) -> None:
        """With one unconfirmed batch, each is an entry. The restart empties the memtables."""
        for name, kind in (("stream", "stream"), ("queue", "quorum")):
            self.perf("--queue", name, "--queue-type", kind, "--consumers", 0, "--confirm", 1,
                      "--messages", self.batches)
        self.cluster.ctl(1, "create_kafka_topic", "topic")
        producer = Producer({"bootstrap.servers": self.cluster.bootstrap_servers(), "linger.ms": 0})
        for _ in range(self.batches):
            producer.produce("topic", os.urandom(BATCH_BYTES), partition=0)
            assert producer.flush(timing.HANG_S) == 0
        del producer
        self.cluster.restart()
        self.cluster.wait_for_leaders(1)

    def read_with_kafka(self) -> float:
        settings = {"bootstrap.servers": self.cluster.bootstrap_servers(), "group.id": "lagging",
                    "enable.auto.commit": False, "fetch.queue.backoff.ms": 1}
        with contextlib.closing(Consumer(settings)) as consumer:
            consumer.assign([TopicPartition("topic", 0, 0)])
            began = 0.0
            for offset in range(self.batches):
                record = consumer.poll(timing.HANG_S)
                assert record and record.offset() == offset and len(record) == BATCH_BYTES
                began = began or time.monotonic()
            return self.batches / (time.monotonic() - began)

    def read(self, consumer: str) -> float:
        """Returns the batches per second. The queue can be read only once."""
        if consumer == "kafka":
            return self.read_with_kafka()
        stream = ("--queue", "stream", "--offset", "first")
        stream_port = self.cluster.stream_address(1)[1]
        acks = ("--prefetch", 250, "--ack-every", 25)
        flags = {
            "stream": (*stream, "--protocol", "stream", "--port", stream_port),
            "amqp": (*stream, "--queue-type", "stream", *acks),
            "queue": ("--queue", "queue", "--queue-type", "quorum", *acks),
        }[consumer]
        return float(self.perf("--producers", 0, "--messages", self.batches,
                               *flags)["consumed_per_second"])

    def replay(self, consumer: str) -> Replay:
        self.disk[READS] = self.disk[MOST_AT_ONCE] = 0
        self.disk[IS_SLOW] = 1
        rate = self.read(consumer)
        self.disk[IS_SLOW] = 0
        return Replay(rate * BATCH_BYTES / 1e6, self.disk[READS], self.disk[MOST_AT_ONCE])


@contextlib.contextmanager
def filled_node(folder: pathlib.Path, batches: int,
                settings: Sequence[str] = ()) -> Iterator[RemoteDiskNode]:
    compile_into(folder, pathlib.Path(__file__).with_name("remote_disk.c"))
    with (folder / "remote_disk").open("w+b") as file:
        file.truncate(mmap.PAGESIZE)
        disk = memoryview(mmap.mmap(file.fileno(), 0)).cast("i")
    with contextlib.ExitStack() as stack:
        with mock.patch.dict(os.environ, LD_PRELOAD=str(folder / "remote_disk.so")):
            cluster = stack.enter_context(KafkaCluster(1, settings=settings))
            node = RemoteDiskNode(cluster, disk, batches)
            node.fill()
        yield node
