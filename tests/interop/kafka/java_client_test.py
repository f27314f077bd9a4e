"""Java's Kafka client: its default, idempotent producer, and a consumer group."""

import subprocess

import packages
import pytest
import timing
from kafka_jvm import CLIENT, java_command

COUNT = 20


def test_a_group_reads_each_record_once_and_resumes_at_its_commit(cluster, create_topic, tmp_path):
    try:
        packages.need({"javac": "default-jdk-headless", "mvn": "maven"})
    except packages.Unavailable as why:
        pytest.skip(str(why))
    printed = subprocess.check_output(
        [*java_command("ProduceAndConsume", CLIENT, tmp_path), cluster.bootstrap_servers(),
         create_topic(2), str(COUNT)], text=True, timeout=3 * timing.HANG_S)
    records = [tuple(map(int, line.split())) for line in printed.splitlines()]
    for partition in (0, 1):
        assert [record for record in records if record[1] == partition] == [
            (number // COUNT, partition, number // 2, number)
            for number in range(partition, 2 * COUNT, 2)]
