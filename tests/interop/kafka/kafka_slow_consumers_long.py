"""A thousand consumers that stop reading stay within the node's memory, and others go on."""

import contextlib
import pathlib
import random
import re
import resource

from kafka_client import PRODUCE, one_partition
from kafka_cluster import KafkaCluster
from kafka_fetch_test import LONG_MS, Reader
from kafka_peer import record_batch
from warren_cluster import wait_until

BATCHES = 200


def test_a_thousand_stalled_consumers_fit_into_the_default_memory():
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    cluster = KafkaCluster(nodes=1, settings=["kafka.advertised_host=127.0.0.1"])
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.destroy)
        cluster.start()
        client = stack.enter_context(Reader(address := cluster.kafka_address(1)))
        client.create_topic("t")
        batch = record_batch([random.randbytes(900_000)])
        for _ in range(BATCHES):
            client.call(PRODUCE, 3, topics=one_partition("t", 0, records=batch))
        for _ in range(1000):
            stack.enter_context(Reader(address)).stall("t", random.sample(range(BATCHES), 8))
        wait_until(lambda: "has not read its socket" in cluster.logs(5000), what="an eviction")
        assert len(client.fetch("t", [0], wait_ms=LONG_MS)[0].records) == len(batch)
        status = pathlib.Path(f"/proc/{cluster.node(1)['pid']}/status").read_text()
        assert int(re.search(r"VmHWM:\s+(\d+) kB", status)[1]) < 512 << 10
