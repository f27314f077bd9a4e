"""Measures Warren and Apache Kafka, one after the other, with Kafka's own performance tools.

  build/venv/bin/python tests/bench/beside_kafka.py [warren] [kafka]

Each has three nodes, replication 3 and acks=all. Warren syncs every write, and Kafka does not.
Each figure for CPU is the median of --rounds measurements, without the CPU of the idle nodes.
Before them, both brokers write and read many small batches, so that Java has compiled Kafka's code.
"""

import argparse
import itertools
import pathlib
import statistics
import time
from collections.abc import Callable

import import_paths
import timing
from apache_kafka import ApacheKafka, run_tool
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from kafka_cluster import KafkaCluster
from warren_cluster import wait_until

RECORDS = {100: 2_000_000, 1024: 300_000}  # by their size
BATCH_RECORDS = 1000
WARM_UP_BATCHES = 30_000
WARM_UP_BATCH_RECORDS = 100
SETTLE_S = 1
IDLE_SAMPLES = 10
RECORD_OVERHEAD = 10
MAX_BATCH_BYTES = 2 << 20
MANY_PARTITIONS = 10_000
Cluster = KafkaCluster | ApacheKafka


class Subject:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.servers = cluster.bootstrap_servers()
        self.pids = ([node["pid"] for node in cluster.status()] if isinstance(cluster, KafkaCluster)
                     else [process.pid for process in cluster.processes.values()])
        self.admin = AdminClient({"bootstrap.servers": self.servers, "log_level": 0})
        wait_until(lambda: len(self.admin.list_topics(timeout=timing.HANG_S).brokers) == 3)

    def create(self, name: str, partitions: int = 1) -> None:
        topic = NewTopic(name, partitions, 3, config={"max.message.bytes": str(MAX_BATCH_BYTES)})
        self.admin.create_topics([topic])[name].result()

    def cpu_ns(self) -> int:
        # A process's CPU clock includes the threads that have ended.
        return sum(time.clock_gettime_ns((~pid << 3) | 2) for pid in self.pids)

    def peak_mib(self) -> int:
        lines = (line for pid in self.pids
                 for line in pathlib.Path(f"/proc/{pid}/status").read_text("ascii").splitlines())
        return max(int(line.split()[1]) for line in lines if line.startswith("VmHWM")) >> 10

    def idle_ns_per_second(self) -> float:
        """The lowest sample counts, because Java may still be compiling."""
        samples = []
        for _ in range(IDLE_SAMPLES):
            before = self.cpu_ns()
            time.sleep(1)
            samples.append(self.cpu_ns() - before)
        return min(samples)

    def microseconds_each(self, records: int, idle: float, work: Callable[[], object]) -> float:
        """Includes what the nodes do just after the work, such as flushing."""
        began, before = time.monotonic(), self.cpu_ns()
        work()
        time.sleep(SETTLE_S)
        return (self.cpu_ns() - before - idle * (time.monotonic() - began)) / 1000 / records

    def write(self, topic: str, records: int, size: int, batch: int = BATCH_RECORDS) -> None:
        report = run_tool(
            "ProducerPerformance", "--bootstrap-server", self.servers, "--topic", topic,
            "--num-records", records, "--record-size", size, "--throughput", -1,
            "--command-property", "acks=all", "linger.ms=1000",
            f"batch.size={batch * (size + RECORD_OVERHEAD)}",
            f"max.request.size={MAX_BATCH_BYTES}")
        assert f"{records} records sent" in report, report

    def read(self, topic: str, records: int, *options: object) -> None:
        report = run_tool("ConsumerPerformance", "--bootstrap-server", self.servers, "--topic",
                          topic, "--num-records", records, "--hide-header", "--timeout", 60_000,
                          *options)
        assert int(report.splitlines()[-1].split(",")[4]) >= records, report


def warm_up(subject: Subject) -> None:
    records = WARM_UP_BATCHES * WARM_UP_BATCH_RECORDS
    subject.create("warm-up")
    subject.write("warm-up", records, 100, WARM_UP_BATCH_RECORDS)
    subject.read("warm-up", records, "--fetch-size", 100 * WARM_UP_BATCH_RECORDS)
    subject.admin.delete_topics(["warm-up"])["warm-up"].result()


def measure_cpu(subject: Subject, size: int, records: int, rounds: int) -> None:
    writes, reads = [], []
    idle = subject.idle_ns_per_second()
    for attempt in range(1 + rounds):
        topic = f"cpu-{size}-{attempt}"
        subject.create(topic)
        writes.append(subject.microseconds_each(
            records, idle, lambda: subject.write(topic, records, size)))  # noqa: B023
        reads.append(subject.microseconds_each(
            records, idle, lambda: subject.read(topic, records)))  # noqa: B023
        subject.admin.delete_topics([topic])[topic].result()
    print(f"  {size} B: {statistics.median(writes[1:]):.2f} µs to write a record, "
          f"{statistics.median(reads[1:]):.2f} µs to read it", flush=True)


def measure_many_partitions(subject: Subject) -> None:
    subject.create("wide", MANY_PARTITIONS)
    producer = Producer({"bootstrap.servers": subject.servers, "enable.idempotence": True})
    for partition in range(MANY_PARTITIONS):
        producer.produce("wide", bytes(1024), partition=partition)
    assert producer.flush(timing.HANG_S) == 0
    subject.read("wide", MANY_PARTITIONS)
    print(f"  Peak memory with {MANY_PARTITIONS} partitions: {subject.peak_mib()} MiB", flush=True)
    subject.admin.delete_topics(["wide"])["wide"].result()


def measure_pause(subject: Subject) -> None:
    """An idempotent producer sends a record every 10 ms, and its partition's leader is killed."""
    subject.create("pause")
    producer = Producer({"bootstrap.servers": subject.servers, "enable.idempotence": True,
                         "log_level": 0})
    confirmed: list[float] = []

    def send(count: int) -> None:
        for _ in range(count):
            producer.produce("pause", b"record")
            assert producer.flush(timing.HANG_S) == 0
            confirmed.append(time.monotonic())
            time.sleep(0.01)

    send(200)
    del confirmed[:-1]
    subject.cluster.kill(producer.list_topics("pause").topics["pause"].partitions[0].leader)
    confirmed[0] = time.monotonic()
    send(200)
    pause = max(later - earlier for earlier, later in itertools.pairwise(confirmed))
    print(f"  A producer's pause after the leader's kill: {pause:.2f} s", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("brokers", nargs="*", default=["warren", "kafka"], metavar="BROKER")
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if unknown := set(options.brokers) - {"warren", "kafka"}:
        parser.error(f"no broker is called {min(unknown)}; there are warren and kafka")
    for name in options.brokers:
        print(name, flush=True)
        cluster: Cluster = (ApacheKafka() if name == "kafka" else
                            KafkaCluster(settings=["kafka.advertised_host=127.0.0.1"]))
        try:
            subject = Subject(cluster.start())
            warm_up(subject)
            for size, records in RECORDS.items():
                measure_cpu(subject, size, records, options.rounds)
            print(f"  Peak memory of a node: {subject.peak_mib()} MiB", flush=True)
            if name == "warren":
                measure_many_partitions(subject)
            measure_pause(subject)
        finally:
            cluster.destroy()


if __name__ == "__main__":
    main()
