"""Measures Warren and Apache Kafka, one after the other, with the same clients.

  build/venv/bin/python tests/bench/beside_kafka.py [warren] [kafka]

Each has three nodes, replication 3 and acks=all. Warren syncs every write, and Kafka does not.
Each figure for CPU is the median of --rounds measurements, without the CPU of the idle nodes and of
Java's compilers. Before them, small batches are written and read until those compilers are nearly
idle. The command fails if that takes too long, or if a figure is lost in the idle nodes' CPU.

--transactions measures only small transactions, after a warm-up of the same kind. If that reaches
its limit, the compilers' share of the CPU shows how much Kafka's rate may still rise.
"""

import argparse
import concurrent.futures
import contextlib
import functools
import itertools
import pathlib
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import NamedTuple

import import_paths
import costs
import kafka_load
import timing
from apache_kafka import ApacheKafka, java
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from kafka_cluster import KafkaCluster
from warren_cluster import wait_until

RECORDS = {100: 1_920_000, 1024: 320_000}  # by their size
PARTITIONS = (1, 64)
BATCH_RECORDS = 1000
WARM_UP_BATCHES = 5000  # in each pass
WARM_UP_BATCH_RECORDS = 20
WARM_COMPILER_SHARE = 0.1
MAX_IDLE_SHARE = 2 / 3
START_S = 300
SETTLE_S = 1
IDLE_SAMPLES = 3
FOLLOWED_RECORDS = 500
FOLLOWED_PARTITIONS = 1000
MANY_PARTITIONS = 10_000
TRANSACTION_PRODUCERS = (1, 16)
TRANSACTION_PARTITIONS = 2
TRANSACTION_ROUND_S = 4
TRANSACTION_WARM_UP_S = 90
WARM_UP_S = 600
Cluster = KafkaCluster | ApacheKafka
Cost = tuple[float, float]  # µs of CPU in all, and what idle nodes would have taken


class TransactionRound(NamedTuple):
    rate: float
    transactions: int
    latency_ms: float
    cpu_us: float  # of one transaction
    compiler_share: float


class Subject:
    def __init__(self, cluster: Cluster, scale: float) -> None:
        self.scale = scale
        self.faults: list[str] = []  # why its figures are invalid
        self.cluster = cluster
        self.servers = cluster.bootstrap_servers()
        self.pids = ([node["pid"] for node in cluster.status()] if isinstance(cluster, KafkaCluster)
                     else [process.pid for process in cluster.processes.values()])
        self.admin = AdminClient({"bootstrap.servers": self.servers, "log_level": 0})
        wait_until(lambda: len(self.admin.list_topics(timeout=START_S).brokers) == 3, START_S)

    def scaled(self, amount: int) -> int:
        return max(1, int(amount * self.scale))

    def compiler_us(self) -> float:
        nanoseconds = 0
        for pid in self.pids:
            for thread in pathlib.Path(f"/proc/{pid}/task").iterdir():
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # it has ended
                    if "CompilerThre" in (thread / "comm").read_text():
                        nanoseconds += int((thread / "schedstat").read_text().split()[0])
        return nanoseconds / 1000

    def cpu_us(self) -> float:
        return -self.compiler_us() + costs.cpu_us(self.pids)

    def peak_mib(self) -> int:
        lines = (line for pid in self.pids
                 for line in pathlib.Path(f"/proc/{pid}/status").read_text("ascii").splitlines())
        return max(int(line.split()[1]) for line in lines if line.startswith("VmHWM")) >> 10

    def idle_us_per_second(self) -> float:
        """The lowest sample counts, because the work on a new or deleted topic may continue."""
        samples = []
        for _ in range(IDLE_SAMPLES):
            began, before = time.monotonic(), self.cpu_us()
            time.sleep(1)
            samples.append((self.cpu_us() - before) / (time.monotonic() - began))
        return min(samples)

    def cost(self, idle: float, work: Callable[[], object], settle_s: float = 0) -> Cost:
        began, before = time.monotonic(), self.cpu_us()
        work()
        time.sleep(settle_s)
        return self.cpu_us() - before, idle * (time.monotonic() - began)

    def figure(self, what: str, records: int, rounds: list[Cost]) -> None:
        each = sorted((total - idle) / records for total, idle in rounds)
        idle_share = statistics.median(idle / total for total, idle in rounds)
        if idle_share > MAX_IDLE_SHARE:
            self.faults.append(f"{what}: idle nodes take {idle_share:.0%} of the measured CPU")
        print(f"  {what}: {statistics.median(each):.2f} µs a record "
              f"({each[0]:.2f} to {each[-1]:.2f})", flush=True)


def warm_up(subject: Subject, limit_s: float) -> None:
    """Java optimises a method after thousands of calls, which large batches would not reach."""
    records = subject.scaled(WARM_UP_BATCHES) * WARM_UP_BATCH_RECORDS
    began, share = time.monotonic(), 1.0
    while share > WARM_COMPILER_SHARE and time.monotonic() < began + limit_s:
        compiling, total = subject.compiler_us(), costs.cpu_us(subject.pids)
        for partitions, size in zip(PARTITIONS, RECORDS, strict=True):
            with kafka_load.topic(subject.servers, partitions) as topic:
                topic.write(records, size, kafka_load.in_batches(WARM_UP_BATCH_RECORDS))
                topic.read(records, {"max.partition.fetch.bytes": size * WARM_UP_BATCH_RECORDS})
        share = (subject.compiler_us() - compiling) / (costs.cpu_us(subject.pids) - total)
        print(f"  After {time.monotonic() - began:.0f} s, compilers take {share:.0%} of the CPU",
              flush=True)
    if share > WARM_COMPILER_SHARE:
        subject.faults.append("It has not warmed up: raise --warm-up")


def measure_cpu(subject: Subject, partitions: int, size: int, rounds: int) -> None:
    """The first round does not count. A write includes the flushes just after it."""
    records, batches = subject.scaled(RECORDS[size]), kafka_load.in_batches(BATCH_RECORDS)
    writes, reads = [], []
    for _ in range(1 + rounds):
        with kafka_load.topic(subject.servers, partitions) as topic:
            idle = subject.idle_us_per_second()
            writes.append(subject.cost(
                idle, functools.partial(topic.write, records, size, batches), SETTLE_S))
            reads.append(subject.cost(idle, functools.partial(topic.read, records)))
    subject.figure(f"Writing {size} B to {partitions} partition(s)", records, writes[1:])
    subject.figure(f"Reading {size} B from {partitions} partition(s)", records, reads[1:])


def measure_following(subject: Subject, partitions: int) -> None:
    """Java's consumer, which uses fetch sessions, follows all partitions. Only one gets records."""
    records = subject.scaled(FOLLOWED_RECORDS)
    with kafka_load.topic(subject.servers, partitions) as topic:
        producer = topic.producer()
        command = java("org.apache.kafka.tools.consumer.ConsoleConsumer", "--bootstrap-server",
                       subject.servers, "--topic", topic.name, "--from-beginning", "--timeout-ms",
                       300_000, options=["-XX:TieredStopAtLevel=1"])
        with subprocess.Popen(command, stdout=subprocess.PIPE) as consumer:
            def deliver() -> None:
                topic.trickle(producer, records)
                assert consumer.stdout
                assert all(consumer.stdout.readline() for _ in range(records)), "a record is lost"

            try:
                deliver()
                cost = subject.cost(subject.idle_us_per_second(), deliver)
            finally:
                consumer.terminate()
    subject.figure(f"Delivering beside {partitions - 1} idle partitions", records, [cost])


def measure_many_partitions(subject: Subject) -> None:
    partitions = subject.scaled(MANY_PARTITIONS)
    with kafka_load.topic(subject.servers, partitions) as topic:
        topic.write(partitions, 1024, {"enable.idempotence": True})
        topic.read(partitions)
    print(f"  Peak memory with {partitions} partitions: {subject.peak_mib()} MiB", flush=True)


def measure_pause(subject: Subject) -> None:
    """An idempotent producer sends a record every 10 ms, and its partition's leader is killed."""
    subject.admin.create_topics([NewTopic("pause", 1, 3)])["pause"].result()
    producer = Producer({"bootstrap.servers": subject.servers, "enable.idempotence": True,
                         "log_level": 0})
    confirmed: list[float] = []

    def send(count: int) -> None:
        for _ in range(count):
            producer.produce("pause", b"record")
            assert producer.flush(timing.HANG_S) == 0
            confirmed.append(time.monotonic())
            time.sleep(0.01)

    send(subject.scaled(200))
    del confirmed[:-1]
    subject.cluster.kill(producer.list_topics("pause").topics["pause"].partitions[0].leader)
    confirmed[0] = time.monotonic()
    send(subject.scaled(200))
    pause = max(later - earlier for earlier, later in itertools.pairwise(confirmed))
    print(f"  A producer's pause after the leader's kill: {pause:.2f} s", flush=True)


def transaction_round(subject: Subject, topic: kafka_load.Topic,
                      producers: list[Producer]) -> TransactionRound:
    began, cpu, compiling = time.monotonic(), subject.cpu_us(), subject.compiler_us()
    transact = functools.partial(topic.transact, seconds=TRANSACTION_ROUND_S * subject.scale)
    with concurrent.futures.ThreadPoolExecutor(len(producers)) as pool:
        durations = list(itertools.chain.from_iterable(pool.map(transact, producers)))
    rate = len(durations) / (time.monotonic() - began)
    cpu, compiling = subject.cpu_us() - cpu, subject.compiler_us() - compiling
    return TransactionRound(rate, len(durations), statistics.median(durations) * 1000,
                            cpu / len(durations), compiling / (cpu + compiling))


def measure_transactions(subject: Subject, rounds: int, warm_up_s: float) -> None:
    """Each producer commits one transaction after another. The CPU includes that of idle nodes."""
    with kafka_load.topic(subject.servers, TRANSACTION_PARTITIONS) as topic:
        producers = [topic.producer({"transactional.id": f"bench-{number}"})
                     for number in range(max(TRANSACTION_PRODUCERS))]
        for producer in producers:
            producer.init_transactions(START_S)
        end = time.monotonic() + warm_up_s
        done = [transaction_round(subject, topic, producers)]
        while done[-1].compiler_share > WARM_COMPILER_SHARE and time.monotonic() < end:
            done.append(transaction_round(subject, topic, producers))
        for count in TRANSACTION_PRODUCERS:
            each = sorted(transaction_round(subject, topic, producers[:count])
                          for _ in range(rounds))
            median = each[rounds // 2]
            print(f"  {count} producer(s): {median.rate:.0f} transactions a second "
                  f"({each[0].rate:.0f} to {each[-1].rate:.0f}), each {median.latency_ms:.1f} ms "
                  f"and {median.cpu_us:.0f} µs of CPU; compilers take {median.compiler_share:.0%}",
                  flush=True)
            done += each
        topic.read(sum(one.transactions for one in done) * TRANSACTION_PARTITIONS)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("brokers", nargs="*", default=["warren", "kafka"], metavar="BROKER")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--warm-up", type=float, help=f"its limit in seconds: {WARM_UP_S}, or "
                        f"{TRANSACTION_WARM_UP_S} for transactions")
    parser.add_argument("--transactions", action="store_true", help="only small transactions")
    parser.add_argument("--sizes", type=int, nargs="+", choices=RECORDS, default=list(RECORDS))
    parser.add_argument("--cpu-only", action="store_true", help="only write and read batches")
    parser.add_argument("--scale", type=float, default=1, help="of all amounts, for a trial")
    options = parser.parse_args()
    if unknown := set(options.brokers) - {"warren", "kafka"}:
        parser.error(f"no broker is called {min(unknown)}; there are warren and kafka")
    faults = []
    for name in options.brokers:
        print(name, flush=True)
        cluster: Cluster = (ApacheKafka() if name == "kafka" else
                            KafkaCluster(settings=["kafka.advertised_host=127.0.0.1"]))
        try:
            subject = Subject(cluster.start(), options.scale)
            if options.transactions:
                measure_transactions(subject, options.rounds,
                                     options.warm_up or TRANSACTION_WARM_UP_S)
                continue
            warm_up(subject, options.warm_up or WARM_UP_S)
            for partitions, size in itertools.product(PARTITIONS, options.sizes):
                measure_cpu(subject, partitions, size, options.rounds)
            print(f"  Peak memory of a node: {subject.peak_mib()} MiB", flush=True)
            if not options.cpu_only:
                measure_following(subject, 1)
                measure_following(subject, subject.scaled(FOLLOWED_PARTITIONS))
                if name == "warren":
                    measure_many_partitions(subject)
                measure_pause(subject)
            faults += [f"The figures of {name} are invalid. {fault}" for fault in subject.faults]
        finally:
            cluster.destroy()
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main()
