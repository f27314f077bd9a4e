"""Clients of every protocol that send numbered messages until they are killed.

    loss_clients.py JOURNAL PORT...

They start at the first line on standard input, and each uses one of the AMQP ports' nodes. A flow
sends its next number when the last one is confirmed. JOURNAL gets a line before and after each.
"""

import contextlib
import functools
import itertools
import os
import random
import sys
import threading
import time
import traceback
from collections.abc import Iterator
from typing import Any

import import_paths  # noqa: F401
import pika
import soak_kafka
import soak_mqtt
import soak_queues
import soak_streams
import timing
from archiving import OFFSETS, now_ms
from confluent_kafka import Consumer, Producer, TopicPartition
from loss_check import CHAIN, GROUP, PARTITIONS, body_of
from soak_load import Steps


class Endpoint:
    def __init__(self, port: int) -> None:
        self.host, self.port = "127.0.0.1", port

    def address(self, protocol: str) -> tuple[str, int]:
        return self.host, self.port + OFFSETS[protocol]

    def listener(self, protocol: str) -> str:
        return "{}:{}".format(*self.address(protocol))

    def channel(self) -> Any:
        return pika.BlockingConnection(pika.ConnectionParameters(self.host, self.port)).channel()


class Journal:
    def __init__(self, name: str, file: int) -> None:
        self.name, self.file, self.number = name, file, 0

    @contextlib.contextmanager
    def sending(self) -> Iterator[bytes]:
        self.number += 1
        os.write(self.file, f"{self.name} sent {now_ms()}\n".encode())
        yield body_of(self.number)
        os.write(self.file, f"{self.name} confirmed {now_ms()}\n".encode())


def publish(queues: list[str], node: Endpoint, journal: Journal) -> Steps:
    channel = node.channel()
    channel.confirm_delivery()
    for queue in itertools.cycle(queues):
        with journal.sending() as body:
            channel.basic_publish("", queue, body, mandatory=True)
        yield True


def publish_twice(node: Endpoint, journal: Journal) -> Steps:
    channel = node.channel()
    channel.tx_select()
    while True:
        with journal.sending() as body:
            for queue in "first", "second":
                channel.basic_publish("", queue, body)
            channel.tx_commit()
        yield True


def move(node: Endpoint, journal: Journal) -> Steps:
    channel = node.channel()
    channel.tx_select()
    channel.basic_qos(prefetch_count=5)
    for method, _, body in channel.consume("inbox"):
        with journal.sending():
            channel.basic_publish("", "outbox", body)
            channel.basic_ack(method.delivery_tag)
            channel.tx_commit()
        yield True


def transact(node: Endpoint, journal: Journal) -> Steps:
    """Each transaction writes to all partitions, and commits its number as an offset."""
    def write(value: bytes, offset: int) -> None:
        producer.begin_transaction()
        for partition in PARTITIONS:
            producer.produce(journal.name, value, partition=partition)
        producer.send_offsets_to_transaction([TopicPartition(journal.name, 0, offset)], group)
        assert producer.flush(timing.HANG_S) == 0

    producer = Producer(soak_kafka.settings(node) | {"transactional.id": "t", "linger.ms": 0})
    producer.init_transactions()
    producer.list_topics(journal.name)
    consumer = Consumer(soak_kafka.settings(node) | {"group.id": GROUP})
    group = consumer.consumer_group_metadata()
    while True:
        if journal.number % 4 == 3:
            write(b"aborted", 0)
            producer.abort_transaction()
        with journal.sending() as body:
            write(body, journal.number)
            producer.commit_transaction()
        yield True


def commit_offsets(node: Endpoint, journal: Journal) -> Steps:
    """It commits the offset behind each record that it has written."""
    producer = Producer(soak_kafka.settings(node) | {"enable.idempotence": True, "linger.ms": 0})
    consumer = Consumer(soak_kafka.settings(node) | {"group.id": GROUP})
    outcomes: list[object] = []
    while True:
        with journal.sending() as body:
            producer.produce(journal.name, body, on_delivery=lambda *got: outcomes.append(got[0]))
            assert producer.flush(timing.HANG_S) == 0 and outcomes.pop() is None
            consumer.commit(offsets=[TopicPartition(journal.name, 0, journal.number)],
                            asynchronous=False)
        yield True


CLIENTS = {
    "chain": functools.partial(publish, CHAIN), "transactions": publish_twice,
    "jobs": functools.partial(publish, ["inbox"]), "moves": move,
    "dead-letters": functools.partial(publish, ["expiring"]),
    "amqp10": soak_queues.publish_amqp10, "stomp": soak_queues.publish_stomp,
    "mqtt": soak_mqtt.publish, "stream": soak_streams.publish,
    "kafka-transactions": transact, "kafka-offsets": commit_offsets}


def run(steps: Steps) -> None:
    """No client may fail while the cluster lives, and the test sees that by the process's end."""
    try:
        for _ in steps:
            time.sleep(0.002)
    finally:
        traceback.print_exc()
        os._exit(1)


def main(journal: str, *ports: str) -> None:
    file = os.open(journal, os.O_WRONLY | os.O_APPEND)
    random.seed(sys.stdin.readline())
    for name, client in CLIENTS.items():
        steps = client(Endpoint(int(random.choice(ports))), Journal(name, file))
        threading.Thread(target=run, args=(steps,), daemon=True).start()
    sys.stdin.read()


if __name__ == "__main__":
    main(*sys.argv[1:])
