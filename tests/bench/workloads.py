"""The workloads that `compare` measures, and Warren's targets for each."""

import concurrent.futures
import dataclasses
import functools
import json
import subprocess
import sys
import time
from collections.abc import Callable

import log_workloads
import pika
from brokers import Nodes
from costs import cpu_us
from figures import Figures, Target
from log_workloads import FLUSH_S, REPLAYED_BYTES, scaled
from warren_cluster import BUILD

REPLICATED = "--queue-type quorum --confirm 1000"
BATCHED_ACKS = "--prefetch 500 --ack-every 50"
FULL_SPEED = f"{REPLICATED} {BATCHED_ACKS}"
WAITING = "--queue-type quorum --confirm 1 --prefetch 500"
PACED = f"{REPLICATED} --prefetch 500"
PAIRS = "--queues 100 --producers 100 --consumers 100 --size 256"
DECLARES = 100
IN_FRAMES = "--consumers 0 --confirm 10000 --batch 100"
BUSY_PAIRS = 500

Measure = Callable[[Nodes, float], Figures]  # measures for so many seconds


@dataclasses.dataclass
class Workload:
    title: str
    measure: Measure
    targets: list[Target] = dataclasses.field(default_factory=list)
    plugin: str = ""  # "mqtt", "stomp", "stream" or "kafka"
    has_floor: bool = True  # whether the minimal broker in floor/ can run it
    is_usual: bool = True  # if not, or with a plugin, it runs only if it is named


def load(flags: str, client_nodes: int = 1, queue: str = "") -> Measure:
    """Runs warren-perf with these flags, and with its clients on so many of the nodes."""
    def measure(nodes: Nodes, seconds: float) -> Figures:
        result = json.loads(subprocess.check_output(
            [BUILD / "broker/warren-perf", "--json", "--random-bodies",
             "--warmup", str(min(1, 2 * seconds)),
             "--time", str(seconds), "--uri", ",".join(nodes.uris[:client_nodes]),
             "--queue", queue or f"compare-{time.monotonic_ns()}",
             "--pids", ",".join(map(str, nodes.pids)), *flags.split()], timeout=seconds + 120))
        if result["nacked"]:
            print(f"compare: {result['nacked']} publishes were nacked", file=sys.stderr)
        latencies = [result[kind][percentile] if result[kind]["count"] else None
                     for kind in ("delivery", "confirm") for percentile in ("p50_ms", "p99_ms")]
        counted = "published" if "--consumers 0" in flags else "consumed"
        return Figures(result["cpu_us_per_message"] if result[counted] else None,
                       result[f"{counted}_per_second"], *latencies)
    return measure


def beside_flood(nodes: Nodes, seconds: float) -> Figures:
    """The flood has its own process, so the light load never waits for it in the client."""
    with concurrent.futures.ThreadPoolExecutor() as pool:
        flood = pool.submit(load(f"{FULL_SPEED} --size 16384"), nodes, seconds + 1)
        light = load(f"{PACED} --rate 100")(nodes, seconds)
        return dataclasses.replace(light, rate=flood.result().rate, cpu_us=flood.result().cpu_us)


def against_classic(nodes: Nodes, seconds: float) -> Figures:
    queue_type = "classic" if nodes.is_rabbitmq else "quorum"
    return load(f"--queue-type {queue_type} --confirm 1000 {BATCHED_ACKS}")(nodes, seconds)


def declare(nodes: Nodes, _seconds: float) -> Figures:
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", nodes.ports[0])) as client:
        channel = client.channel()
        begin, used = time.monotonic(), cpu_us(nodes.pids)
        for number in range(DECLARES):
            channel.queue_declare(f"declared-{number}", durable=True,
                                  arguments={"x-queue-type": "quorum"})
        return Figures((cpu_us(nodes.pids) - used) / DECLARES,
                       DECLARES / (time.monotonic() - begin))


def idle(nodes: Nodes, seconds: float) -> Figures:
    time.sleep(2)  # for the work that follows a start
    used = cpu_us(nodes.pids)
    time.sleep(seconds)
    return Figures((cpu_us(nodes.pids) - used) / seconds / len(nodes.pids))


def ratios(**bounds: float) -> list[Target]:
    return [Target(field, bound) for field, bound in bounds.items()]


def over_plugin(protocol: str, title: str, flags: str, **bounds: float) -> Workload:
    def measure(nodes: Nodes, seconds: float) -> Figures:
        port = nodes.plugin_ports[protocol]
        return load(f"{flags} --protocol {protocol} --port {port}")(nodes, seconds)
    return Workload(title, measure, ratios(**bounds), protocol, has_floor=False)


def stream_replay(title: str, size: int, cpu_us_ratio: float) -> Workload:
    def measure(nodes: Nodes, seconds: float) -> Figures:
        queue = f"compare-{time.monotonic_ns()}"
        flags = (f"--protocol stream --port {nodes.plugin_ports['stream']} --size {size} "
                 f"--messages {scaled(REPLAYED_BYTES // size, seconds)}")
        load(f"{flags} {IN_FRAMES} --keep", queue=queue)(nodes, seconds)
        time.sleep(FLUSH_S)
        read = load(f"{flags} --producers 0 --offset first", queue=queue)(nodes, seconds)
        return Figures(read.cpu_us, read.rate)
    return Workload(title, measure, ratios(cpu_us=cpu_us_ratio), "stream", has_floor=False)


def over_kafka(title: str, measure: Measure) -> Workload:
    return Workload(f"Kafka, {title}", measure, plugin="kafka", has_floor=False)


def busy_connections(window: int) -> Workload:
    def measure(nodes: Nodes, seconds: float) -> Figures:
        pairs = scaled(BUSY_PAIRS, seconds)
        return load(f"--queues {pairs} --producers {pairs} --consumers {pairs} --confirm {window} "
                    f"--prefetch 500 --ack-every {window} --queue-type quorum")(nodes, seconds)
    return Workload(f"{2 * BUSY_PAIRS:,} busy connections, {window} unconfirmed messages each",
                    measure, has_floor=False, is_usual=False)


# In the order in which they run: those that leave work behind come last.
WORKLOADS = {
    "idle": Workload("Idle node (CPU per second)", idle, ratios(cpu_us=1)),
    "rpc": Workload("Direct reply-to round trip on one node", load("--rpc --transient"),
                    [Target("p50_ms", 0.15, relative=False), Target("p50_ms", 1 / 3)]),
    "rate100": Workload("Fixed rate of 100 messages/s", load(f"{PACED} --rate 100"),
                        ratios(p50_ms=0.6, cpu_us=0.5)),
    "steady": Workload("Fixed rate of 1,000 messages/s", load(f"{PACED} --rate 1000"),
                       ratios(p50_ms=0.7, p99_ms=0.5, cpu_us=0.6)),
    "amqp10-steady": Workload("AMQP 1.0, fixed rate of 1,000 messages/s",
                              load(f"{PACED} --rate 1000 --protocol amqp10"), has_floor=False),
    "rate5000": Workload("Fixed rate of 5,000 messages/s", load(f"{PACED} --rate 5000"),
                         ratios(p50_ms=0.5, p99_ms=0.5)),
    "waiting": Workload("1 publisher that waits for each confirm", load(WAITING), ratios(rate=3)),
    "waiting32": Workload("32 publishers that wait for each confirm, 4 queues",
                          load(f"{WAITING} --producers 32 --queues 4 --consumers 4"),
                          ratios(rate=5)),
    "1KiB": Workload("1 queue, 1 KiB", load(FULL_SPEED), ratios(rate=12)),
    "amqp10": Workload("AMQP 1.0, 1 queue, 1 KiB", load(f"{FULL_SPEED} --protocol amqp10"),
                       ratios(rate=4), has_floor=False),
    "stomp": over_plugin("stomp", "STOMP, 1 queue, 1 KiB", FULL_SPEED, rate=4),
    "mqtt-qos1": over_plugin("mqtt", "MQTT, 100 pairs, QoS 1, persistent sessions, 256 B",
                             f"{PAIRS} --confirm 10 --prefetch 10", rate=5),
    "mqtt-qos0": over_plugin("mqtt", "MQTT, 100 pairs, QoS 0, clean sessions, 256 B",
                             f"{PAIRS} --transient --auto-ack --in-flight 100", rate=2),
    "stream-write": over_plugin("stream", "Stream protocol, writing 100 B in frames of 100",
                                f"{IN_FRAMES} --size 100", cpu_us=0.25),
    "stream-write-1KiB": over_plugin("stream", "Stream protocol, writing 1 KiB in frames of 100",
                                     IN_FRAMES, cpu_us=0.5),
    "stream-read": stream_replay("Stream protocol, replaying 100 B", 100, 0.5),
    "stream-read-1KiB": stream_replay("Stream protocol, replaying 1 KiB", 1024, 1),
    "kafka-write": over_kafka("writing 1 KiB in batches of 1,000", log_workloads.kafka_write),
    "kafka-read": over_kafka("replaying 1 KiB", log_workloads.kafka_replay),
    "kafka-follow": over_kafka("4 consumers of 1 partition",
                               functools.partial(log_workloads.kafka_follow, partitions=1)),
    "kafka-idle": over_kafka("4 consumers of 1 busy and 999 idle partitions",
                             functools.partial(log_workloads.kafka_follow, partitions=1000)),
    "kafka-interleaved": over_kafka("replaying 1 KiB from 64 partitions with small batches",
                                    log_workloads.kafka_interleaved),
    "interleaved": Workload("Replaying 1 KiB from 256 streams of one publisher",
                            log_workloads.amqp_interleaved, has_floor=False, is_usual=False),
    "16B": Workload("1 queue, 16 B", load(f"{FULL_SPEED} --size 16"), ratios(rate=25)),
    "classic": Workload("Quorum queue against RabbitMQ's unreplicated classic queue",
                        against_classic, ratios(rate=6)),
    "fanout": Workload("Fanout to 10 queues (counts deliveries)",
                       load(f"{FULL_SPEED} --exchange amq.fanout --queues 10 --consumers 10"),
                       ratios(rate=25)),
    "queues": Workload("10 queues, with clients on all 3 nodes",
                       load(f"{FULL_SPEED} --queues 10 --producers 10 --consumers 10",
                            client_nodes=3), ratios(rate=12)),
    "prefetch": Workload("Prefetch 1, one ack per message, 256 B",
                         load(f"{REPLICATED} --prefetch 1 --size 256"), has_floor=False),
    "16KiB": Workload("1 queue, 16 KiB", load(f"{FULL_SPEED} --size 16384"), ratios(rate=4)),
    "flood": Workload("100 messages/s beside a flood of 16 KiB (rate and CPU of the flood)",
                      beside_flood, ratios(p50_ms=0.25, p99_ms=0.25)),
    "connections": busy_connections(2),
    "connections20": busy_connections(20),
    "transient": Workload("Transient queue, automatic acks, 16 B",
                          load("--transient --auto-ack --size 16"), ratios(rate=10)),
    "declare": Workload("Declaring quorum queues one at a time", declare, has_floor=False),
}
COST_WORKLOADS = ("idle", "rate100", "steady", "waiting32", "1KiB", "stream-write-1KiB",
                  "stream-read-1KiB", "kafka-write", "kafka-read", "16B", "16KiB", "flood",
                  "connections")
CLOUD_WORKLOADS = ("rate100", "steady", "waiting", "waiting32")
