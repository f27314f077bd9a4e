"""Measures the rate and the peak memory of `warrenctl move_from` from one broker of Apache Kafka.

    build/venv/bin/python tests/bench/move_kafka.py [--mib 1024] [--partitions 12] [--nodes 3]

The records have 1 KiB of random bytes. The time includes the plan and the comparison. It fails
below 50 MiB/s, or above 128 MiB of memory.
"""

import argparse
import contextlib
import os
import time

import import_paths
import timing
from apache_kafka import ApacheKafka
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from house import MoveCommand
from kafka_cluster import KafkaCluster

MIN_MIB_PER_S, MAX_MEMORY_MIB = 50, 128


def fill(kafka: ApacheKafka, mib: int, partitions: int) -> None:
    broker = {"bootstrap.servers": kafka.bootstrap_servers(), "log_level": "0"}
    admin = AdminClient({**broker})
    admin.create_topics([NewTopic("bench", partitions)],
                        request_timeout=4 * timing.HANG_S)["bench"].result()
    producer = Producer({**broker, "acks": 1, "batch.size": 16384, "linger.ms": 100})  # as in Java
    for number in range(mib * 1024):
        producer.produce("bench", os.urandom(1024), partition=number % partitions)
        if number % 50_000 == 0:
            producer.flush()
    producer.flush()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=1024)
    parser.add_argument("--partitions", type=int, default=12)
    parser.add_argument("--nodes", type=int, default=3, help="of Warren")
    options = parser.parse_args()
    with contextlib.ExitStack() as stack:
        kafka = ApacheKafka(nodes=(1,))
        stack.callback(kafka.destroy)
        fill(kafka.start(), options.mib, options.partitions)
        warren = stack.enter_context(KafkaCluster(nodes=options.nodes))
        warren.wait_for_leaders(1)
        began = time.monotonic()
        command = stack.enter_context(
            MoveCommand(warren.http_address(1), f"kafka://{kafka.address(1)}", "--no-wait"))
        memory_mib = command.peak_memory_mib()
        rate = options.mib / (time.monotonic() - began)
        command.succeeds()
        assert warren.http(1, "/api/warren/kafka/topics/%2F/bench")["records"] == options.mib * 1024
    print(f"{rate:.0f} MiB/s, with at most {memory_mib:.0f} MiB of memory")
    raise SystemExit(rate < MIN_MIB_PER_S or memory_mib > MAX_MEMORY_MIB)


if __name__ == "__main__":
    main()
