#!/usr/bin/env python3
"""Records broker/pgo/server.profdata: builds an instrumented server in build/pgo, and runs the
workloads of `compare` and some others on three nodes."""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

import import_paths
import brokers
import federation_rate
from confluent_kafka import Consumer, Producer
from port_blocks import reserve_ports
from warren_cluster import BUILD
from workloads import FULL_SPEED, PACED, WAITING, WORKLOADS, load

ROOT = pathlib.Path(__file__).resolve().parents[2]
INSTRUMENTED = ROOT / "build/pgo"
PROFILE = ROOT / "broker/pgo/server.profdata"
PROFDATA = "llvm-profdata-19"
BASE_PORT = reserve_ports()
# Functions that ran less often are left out, so they are optimised as usual instead of for size.
MIN_COUNT = 300

Training = Callable[[brokers.Nodes, float], object]  # runs for about so many seconds


def kafka(size: int, batch: int, records: int) -> Training:
    """An idempotent producer writes the records, and then a member of a group reads them."""
    def run(nodes: brokers.Nodes, _seconds: float) -> None:
        topic = f"profile-{time.monotonic_ns()}"
        settings = {"bootstrap.servers": f"127.0.0.1:{nodes.plugin_ports['kafka']}"}
        producer = Producer({**settings, "enable.idempotence": True, "batch.num.messages": batch})
        for _ in range(records):
            producer.produce(topic, os.urandom(size))
        producer.flush(120)
        consumer = Consumer({**settings, "group.id": topic, "auto.offset.reset": "earliest"})
        consumer.subscribe([topic])
        received = sum(not record.error() for record in consumer.consume(records, 120))
        consumer.close()
        assert received == records, f"{received} of {records} Kafka records have arrived"
    return run


TRAINING: dict[str, Training] = {name: workload.measure for name, workload in WORKLOADS.items()} | {
    "kafka": kafka(size=1024, batch=100, records=90_000),
    "kafka-single": kafka(size=100, batch=1, records=10_000),
    "federation": lambda nodes, _seconds: federation_rate.measure(nodes, 0, 50_000, 1024),
    "json": load(f"{FULL_SPEED} --json-bodies"),
    "topic": load(f"{FULL_SPEED} --exchange amq.topic --queues 4 --producers 4 --consumers 4"),
    "stream": load("--queue-type stream --confirm 1000 --prefetch 500 --ack-every 50"),
    "large": load(f"{PACED} --size 2097152 --rate 20"),
    "remote": load(f"{WAITING} --producers 3 --queues 3 --consumers 3", client_nodes=3),
}
# Slow workloads run longer, or the floods would make their code look cold.
SECONDS = {"rpc": 4, "waiting": 4, "remote": 3}


def build() -> None:
    subprocess.run(["cmake", "--preset", "optimised", "-B", INSTRUMENTED, "-DWARREN_PGO=generate"],
                   cwd=ROOT, check=True)
    subprocess.run(["cmake", "--build", INSTRUMENTED, "--target", "warren-server"], check=True)
    shutil.copy(BUILD / "broker/warrenctl", INSTRUMENTED / "broker")


def train(folder: pathlib.Path, reactors: int) -> None:
    """The nodes write their counts into `folder` when they stop."""
    environment = {"LLVM_PROFILE_FILE": str(folder / "%p.profraw")}
    with brokers.warren(INSTRUMENTED, BASE_PORT, environment=environment, plugins=True,
                        reactors=reactors) as nodes:
        for name, measure in TRAINING.items():
            print(f"Running {name} with {reactors} reactor(s) ...", flush=True)
            measure(nodes, SECONDS.get(name, 0.5))
    if not all((folder / f"{pid}.profraw").stat().st_size for pid in nodes.pids):
        sys.exit("update_profile.py: a node did not stop cleanly, so its counts are missing")


def highest_count(record: str) -> int:
    counters = record.partition("# Counter Values:")[2].partition("#")[0]
    return max(map(int, counters.split()))


def merge(folder: pathlib.Path) -> None:
    text = subprocess.check_output([PROFDATA, "merge", "--text", *folder.glob("*.profraw")],
                                   text=True)
    header, marker, rest = text.partition(":ir\n")
    kept = [record for record in rest.strip().split("\n\n") if highest_count(record) >= MIN_COUNT]
    trimmed = folder / "trimmed.proftext"
    trimmed.write_text(header + marker + "\n\n".join(kept) + "\n")
    subprocess.run([PROFDATA, "merge", "-o", PROFILE, trimmed], check=True)
    print(f"Wrote {PROFILE.relative_to(ROOT)}, with {len(kept)} functions.")


def main() -> None:
    if not shutil.which(PROFDATA):
        sys.exit(f"update_profile.py: {PROFDATA} is missing. Install the package llvm-19.")
    build()
    with tempfile.TemporaryDirectory(prefix="warren-profile-") as name:
        folder = pathlib.Path(name)
        for reactors in (1, 3):
            train(folder, reactors)
        merge(folder)


if __name__ == "__main__":
    main()
