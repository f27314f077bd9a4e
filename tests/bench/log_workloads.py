"""The workloads of Kafka's clients and of many streams, which warren-perf cannot generate."""

import contextlib
import os
import time

import costs
import kafka_load
import pika
import timing
from brokers import Nodes
from figures import Figures

SIZE = 1024
REPLAYED_BYTES = 300 << 20  # several times what a node caches
FLUSH_S = 2  # for the flushes that follow the writes
BACKGROUND_S = 120  # for all other work that follows them
LARGE_BATCHES = kafka_load.in_batches(1000)
FOLLOWERS = 4


def scaled(amount: int, seconds: float) -> int:
    """A run of less than a second only tries a workload out, so fixed amounts shrink with it."""
    return max(1, int(amount * min(1, seconds)))


def topic_on(nodes: Nodes, partitions: int = 1,
             ) -> contextlib.AbstractContextManager[kafka_load.Topic]:
    return kafka_load.topic(f"127.0.0.1:{nodes.plugin_ports['kafka']}", partitions)


def kafka_write(nodes: Nodes, seconds: float) -> Figures:
    records = scaled(REPLAYED_BYTES // SIZE, seconds)
    with topic_on(nodes) as topic:
        return costs.of_work(nodes.pids, records, lambda: topic.write(records, SIZE, LARGE_BATCHES))


def kafka_replay(nodes: Nodes, seconds: float) -> Figures:
    records = scaled(REPLAYED_BYTES // SIZE, seconds)
    with topic_on(nodes) as topic:
        topic.write(records, SIZE, LARGE_BATCHES)
        time.sleep(FLUSH_S)
        return costs.of_work(nodes.pids, records, lambda: topic.read(records))


def kafka_follow(nodes: Nodes, seconds: float, partitions: int) -> Figures:
    """Consumers follow all partitions, and only one gets records."""
    records = 1 + int(seconds / kafka_load.TRICKLE_INTERVAL_S)
    with topic_on(nodes, partitions) as topic, contextlib.ExitStack() as stack:
        producer = topic.producer()
        consumers = [stack.enter_context(topic.consumer()) for _ in range(FOLLOWERS)]

        def deliver(count: int) -> None:
            topic.trickle(producer, count)
            for consumer in consumers:
                kafka_load.receive(consumer, count)

        deliver(scaled(100, seconds))
        return Figures(costs.of_work(nodes.pids, records, lambda: deliver(records)).cpu_us)


def kafka_interleaved(nodes: Nodes, seconds: float, pause_s: int = BACKGROUND_S) -> Figures:
    """The producer sends four records to each partition at a time."""
    records = scaled(REPLAYED_BYTES // SIZE, seconds)
    with topic_on(nodes, 64) as topic:
        topic.write(records, SIZE, window=4 * topic.partitions)
        time.sleep(scaled(pause_s, seconds))
        return costs.of_work(nodes.pids, records, lambda: topic.read(records))


def amqp_interleaved(nodes: Nodes, seconds: float, pause_s: int = BACKGROUND_S) -> Figures:
    """One publisher writes to the streams in turn. Some of them are replayed, one at a time."""
    streams = [f"interleaved-{number}" for number in range(256)]
    each, replayed = scaled(REPLAYED_BYTES // SIZE // len(streams), seconds), streams[::17]
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", nodes.ports[0])) as client:
        channel = client.channel()
        channel.basic_qos(prefetch_count=each)

        def replay() -> None:
            for stream in replayed:
                deliveries = channel.consume(stream, arguments={"x-stream-offset": "first"},
                                             inactivity_timeout=timing.HANG_S)
                assert all(next(deliveries)[0] for _ in range(each)), f"{stream} lacks messages"
                channel.basic_ack(multiple=True)
                channel.cancel()

        for stream in streams:
            channel.queue_declare(stream, durable=True, arguments={"x-queue-type": "stream"})
        for stream in streams * each:
            channel.basic_publish("", stream, os.urandom(SIZE))
        client.sleep(scaled(pause_s, seconds))
        result = costs.of_work(nodes.pids, each * len(replayed), replay)
        for stream in streams:
            channel.queue_delete(stream)
        return result
