"""Loses a whole cluster under the clients of loss_clients.py, restores it, and counts."""

import collections
import contextlib
import functools
import pathlib
import subprocess
import sys
import time
from random import Random

import archiving
import mqtt_peer
import timing
from archiving import address
from fleet import Fleet, Node
from kafka_client import OFFSET_FETCH, KafkaClient, succeeded
from kafka_transactions import retried, visible_values
from loss_check import (
    CHAIN,
    GROUP,
    PARTITIONS,
    Found,
    number_of,
    read_journal,
    violations,
)
from stream_peer import Code, StreamPeer
from warren_cluster import wait_until

# The queues that a transaction or a dead letter connects are in different groups.
QUEUES = [*CHAIN, "first", "second", "inbox", "outbox", "expiring", "dead", "amqp10", "stomp"]
TOPICS = {"kafka-transactions": PARTITIONS, "kafka-offsets": range(1)}
EXPIRING = {"x-message-ttl": 20, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"}
END = b"end"


def mqtt_session(node: Node) -> mqtt_peer.Peer:
    peer = mqtt_peer.Peer(address(node, "mqtt"))
    assert peer.connect("reader", clean=False, session_expiry=3600).reason == 0
    return peer


def declare(node: Node) -> None:
    with node.connect() as connection:
        channel = connection.channel()
        for index, queue in enumerate(QUEUES):
            channel.queue_declare(queue, durable=True, arguments={
                "x-warren-group": index % 8 + 1, **(EXPIRING if queue == "expiring" else {})})
        for queue in "amqp10", "stomp":
            channel.queue_bind(queue, "amq.topic", queue)
    with StreamPeer(address(node, "stream")).log_in() as streams:
        assert streams.create("stream") == Code.OK
    with KafkaClient(address(node, "kafka")) as kafka:
        for topic, partitions in TOPICS.items():
            kafka.create_topic(topic, len(partitions))
    session = mqtt_session(node)
    assert session.subscribe("mqtt") == [1]
    session.disconnect()


def read_once(node: Node, found: Found) -> None:
    """No transaction or dead letter reaches these."""
    session = mqtt_session(node)
    assert session.connack.session_present and session.publish("mqtt", END) == 0
    found["mqtt"] += map(number_of, iter(lambda: session.receive().payload, END))
    session.disconnect()
    with StreamPeer(address(node, "stream")).log_in() as streams:
        assert streams.declare_publisher("stream") == streams.subscribe("stream") == Code.OK
        streams.publish([END])
        bodies: list[bytes] = []
        while END not in bodies[-1:]:
            bodies += [body for _, body in streams.receive(1)]
        found["stream"] += map(number_of, bodies[:-1])


def read_more(node: Node, found: Found) -> None:
    with node.connect() as connection, KafkaClient(address(node, "kafka")) as kafka:
        channel = connection.channel()
        for queue in set(QUEUES) - {"expiring"}:
            count = channel.queue_declare(queue, passive=True).method.message_count
            found[queue] += [number_of(channel.basic_get(queue, True)[2]) for _ in range(count)]
        for topic, partitions in TOPICS.items():
            for index in partitions:
                found[f"{topic}-{index}"] = list(
                    map(number_of, visible_values(kafka, topic, index)))
            committed = retried(functools.partial(kafka.call, OFFSET_FETCH, 1, group=GROUP,
                                                  topics=[{"name": topic, "partitions": [0]}]))
            found[f"{topic} offset"] = [max(0, succeeded(committed).offset)]


def check(node: Node, journal: str, moment_ms: int) -> int:
    """Returns the number of confirmed operations. The node finishes the transactions and dead
    letters of the moment while it serves, so two readings in a row must be right."""
    flows = read_journal(journal, moment_ms)
    assert all(flow.confirmed for flow in flows.values()), flows
    found: Found = collections.defaultdict(list)
    read_once(node, found)
    end, right_readings = time.monotonic() + timing.HANG_S, 0
    while right_readings < 2:
        time.sleep(0.3 if right_readings else 0.05)
        read_more(node, found)
        problems = violations(flows, found)
        assert not problems or time.monotonic() < end, "; ".join(problems)
        right_readings = 0 if problems else right_readings + 1
    return sum(flow.confirmed for flow in flows.values())


class Clients(contextlib.AbstractContextManager):
    """Their process loads its libraries while the cluster starts."""

    def __init__(self, nodes: list[Node]) -> None:
        self.journal = nodes[0].data.with_name("journal")
        self.journal.touch()
        self.errors = self.journal.with_name("clients.log")
        with self.errors.open("w") as errors:
            self.process = subprocess.Popen(
                [sys.executable, pathlib.Path(__file__).with_name("loss_clients.py"), self.journal,
                 *(str(node.port) for node in nodes)], stdin=subprocess.PIPE, stderr=errors,
                bufsize=0)

    def __exit__(self, *_: object) -> None:
        with self.process:
            self.process.kill()

    def assert_alive(self) -> None:
        assert self.process.poll() is None, self.errors.read_text()

    def start(self, seed: int) -> None:
        def all_work() -> bool:
            self.assert_alive()
            flows = read_journal(self.journal.read_text(), archiving.now_ms())
            return all(flow.confirmed for flow in flows.values())

        self.process.stdin.write(b"%d\n" % seed)
        wait_until(all_work, interval=0.1, what="a confirm for each client")


def lose_and_restore(fleet: Fleet, url: str, seed: int) -> None:
    random = Random(seed)
    interval, starts_early = random.choice(["100ms", "300ms", "1s"]), random.random() < 0.5
    with Clients(fleet.nodes[:3]) as clients:
        nodes = fleet.start(3)
        declare(nodes[0])
        if starts_early:
            nodes[0].ctl("start_archive", "--interval", interval, url)
        clients.start(seed)
        if not starts_early:
            nodes[0].ctl("start_archive", "--interval", interval, url)
        first_ms = archiving.await_moment(nodes[0])
        for _ in range(random.randrange(3)):
            time.sleep(random.uniform(0, 0.5))
            nodes[0].ctl("transfer_leadership", random.choice(CHAIN), random.choice(nodes).name)
        time.sleep(random.uniform(0.2, 1.5))
        reported_ms = archiving.status(random.choice(nodes))["newest_ms"]
        clients.assert_alive()
        lost_ms = archiving.now_ms()
        archiving.lose(nodes)

    journal, node = clients.journal.read_text(), fleet.nodes[3]
    moment_ms = archiving.restore(node, url)
    assert moment_ms >= max(first_ms, reported_ms or 0)
    print(f"loss {seed}, with an interval of {interval}: all {check(node, journal, moment_ms)} "
          f"confirmed operations are restored, and the last {lost_ms - moment_ms} ms are lost")
    if seed % 5 == 0:
        until_ms = random.randint(first_ms, moment_ms)
        for gap in node.rows("verify_archive", url)["gaps"]:  # a stall of 5 s leaves one
            if gap["from_ms"] < until_ms < gap["to_ms"]:
                until_ms = gap["to_ms"]
        earlier_ms = archiving.restore(node.wipe(), url, until_ms)
        assert first_ms <= earlier_ms <= until_ms
        check(node, journal, earlier_ms)
