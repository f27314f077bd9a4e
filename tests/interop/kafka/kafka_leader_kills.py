"""Kills leaders under librdkafka's idempotent producer and a consumer group that commits."""

import concurrent.futures
import itertools
import threading
import time
from typing import Any

import timing
from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from kafka_cluster import KafkaCluster
from warren_cluster import wait_until

PARTITIONS = 3
PROGRESS = 30  # records of each partition, before and after each kill


class Load:
    """Each record's value is its number within its partition, which must also be its offset."""

    def __init__(self, cluster: KafkaCluster, topic: str) -> None:
        # Each node is killed again before librdkafka resets its backoff, which would reach 10 s.
        self.servers = {"bootstrap.servers": cluster.bootstrap_servers(),
                        "reconnect.backoff.max.ms": 500}
        self.topic = topic
        self.stop = threading.Event()
        self.sent = 0  # to each partition
        self.acknowledged: list[list[float]] = [[] for _ in range(PARTITIONS)]  # the times
        self.read = [0] * PARTITIONS
        self.committed = [0] * PARTITIONS

    def on_delivery(self, error: Any, record: Any) -> None:
        assert error is None, error
        times = self.acknowledged[record.partition()]
        assert int(record.value()) == len(times)
        # librdkafka has no offset for a batch that only a later one has shown to be stored.
        assert record.offset() in (len(times), None) or record.offset() < 0
        times.append(time.monotonic())

    def produce(self) -> None:
        producer = Producer(self.servers | {"enable.idempotence": True})
        while not self.stop.wait(0.01):
            for partition in range(PARTITIONS):
                producer.produce(self.topic, b"%d" % self.sent, partition=partition,
                                 on_delivery=self.on_delivery)
            self.sent += 1
            producer.poll(0)
        assert producer.flush(timing.HANG_S) == 0

    def commit(self, consumer: Consumer) -> None:
        """A commit that fails may have been stored, so the next offset may be higher."""
        offsets = [TopicPartition(self.topic, *item) for item in enumerate(self.read)]
        try:
            for stored in consumer.committed(offsets, timing.HANG_S):
                assert stored.error or max(stored.offset, 0) >= self.committed[stored.partition], (
                    f"{stored} went back from {self.committed}")
            for stored in consumer.commit(offsets=offsets, asynchronous=False):
                if not stored.error:
                    self.committed[stored.partition] = stored.offset
        except KafkaException as error:
            print("a commit has failed:", error)

    def consume(self, producing: concurrent.futures.Future[None]) -> None:
        consumer = Consumer(self.servers | {
            "group.id": self.topic, "auto.offset.reset": "earliest", "enable.auto.commit": False})
        consumer.subscribe([self.topic])
        end = float("inf")
        try:
            while not producing.done() or min(self.committed) < self.sent:
                if producing.done():
                    end = min(end, time.monotonic() + timing.HANG_S)
                assert time.monotonic() < end, f"{self.committed} of {self.sent} are committed"
                for record in consumer.consume(1000, 0.1):
                    assert not record.error(), record.error()
                    assert int(record.value()) == record.offset() == self.read[record.partition()]
                    self.read[record.partition()] += 1
                if self.read != self.committed:
                    self.commit(consumer)
            for partition in range(PARTITIONS):
                assert consumer.get_watermark_offsets(TopicPartition(self.topic, partition),
                                                      timing.HANG_S) == (0, self.sent)
        finally:
            consumer.close()

    def longest_pause(self, begin: float, end: float) -> float:
        return max(later - earlier for times in self.acknowledged
                   for earlier, later in itertools.pairwise(times) if begin <= later <= end)


def check_leader_kills(cluster: KafkaCluster, topic: str, kills: int) -> list[float]:
    """Returns the producer's longest pause at each kill. The topic has PARTITIONS partitions."""
    load, pauses = Load(cluster, topic), []
    with concurrent.futures.ThreadPoolExecutor(2) as pool:
        producing = pool.submit(load.produce)
        consuming = pool.submit(load.consume, producing)

        def await_progress() -> None:
            goal = load.sent + PROGRESS

            def is_reached() -> bool:
                for ended in filter(concurrent.futures.Future.done, (producing, consuming)):
                    ended.result()
                return min(*load.committed, *map(len, load.acknowledged)) >= goal

            wait_until(is_reached, what="further acknowledgements and commits")

        try:
            for kill in range(kills):
                stream = f"{topic}-{kill % PARTITIONS}"
                await_progress()
                leader = wait_until(lambda stream=stream: cluster.leader_of(stream),
                                    what="a leader")
                began = time.monotonic()
                cluster.kill(leader)
                try:
                    await_progress()
                    pauses.append(load.longest_pause(began, time.monotonic()))
                finally:
                    cluster.resume(leader)
                cluster.wait_for_leaders(leader)
        finally:
            load.stop.set()
        producing.result()
        consuming.result()
    assert load.read == [len(times) for times in load.acknowledged] == [load.sent] * PARTITIONS
    return pauses
