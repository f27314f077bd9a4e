#!/usr/bin/env python3
"""A follower that lost its disk, or was away, catches up beside clients: what that costs them,
and how much memory the follower takes.

    catch_up.py [--mib N] [--seconds N] [--away]

A backlog that nobody consumes waits in four queues; a publisher and a consumer go on meanwhile. It
fails when the follower needs more than 64 MiB above what it had in sync, as the same messages came
and under the same load, when a node raises its memory alarm, or when clients get nothing meanwhile.

With WARREN_TEST_TIMING=1 the backlog is 2 GiB and the clients run at full speed. It then also fails
when the follower fetches less than 20 MiB a second, or when clients keep less than four fifths of
their throughput.
"""

import argparse
import json
import pathlib
import shutil
import signal
import statistics
import subprocess
import sys
import threading
import time

import import_paths
import timing
from warren_cluster import BUILD, SANITIZED, Cluster, wait_until

PERF = BUILD / "broker" / "warren-perf"
FOLLOWER = 3
BACKLOG = "backlog"
GROUPS = (1, 2, 3, 4)
SIZE = 10240  # bytes of a message that waits
MEMORY_MIB = 64  # above the usual
LEAST_RATE = 20  # MiB a second,
START = 5  # s after its process and its groups have begun
LEAST_SHARE = 0.8  # of the clients' throughput
SKIPPED = 77  # as ctest is told
SLACK = 256  # entries that one in sync may lack under load


def perf(cluster, queue, *arguments, nodes=(1, 2)):
    uris = ",".join(f"amqp://guest:guest@127.0.0.1:{cluster.port(node)}/" for node in nodes)
    command = [PERF, "--uri", uris, "--queue", queue, "--durable", "--json", *arguments]
    return subprocess.Popen([str(one) for one in command], stdout=subprocess.PIPE, text=True)


def result(running):
    output = running.communicate(timeout=600)[0]
    assert running.returncode == 0, output
    return json.loads(output)


class Memory(threading.Thread):
    """The greatest resident memory of a process, in MiB, since it was last asked for."""

    def __init__(self, pid):
        super().__init__(daemon=True)
        self.status = pathlib.Path(f"/proc/{pid}/status")
        self.most, self.over = 0, threading.Event()
        self.start()

    def resident(self):
        line = next(one for one in self.status.read_text().splitlines() if "VmRSS" in one)
        return int(line.split()[1]) / 1024

    def run(self):
        while not self.over.wait(0.05):
            self.most = max(self.most, self.resident())

    def finish(self):
        self.over.set()
        self.join()
        return self.most


class Load:
    """Windows of a publisher and a consumer at full speed, one after the other: so many, or until
    told to end."""

    def __init__(self, cluster, options, windows=float("inf")):
        self.cluster, self.options, self.windows = cluster, options, windows
        self.rates, self.over = [], False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        while not self.over and len(self.rates) < self.windows:
            window = perf(self.cluster, "busy", "--producers", 1, "--consumers", 1, "--size", 1024,
                          "--confirm", 1000, "--prefetch", 500, "--ack-every", 50, "--keep",
                          "--warmup", 0.5, "--time", self.options.seconds,
                          "--rate", self.options.rate)
            self.rates.append(result(window)["consumed_per_second"])

    def wait(self):
        self.thread.join()
        return self.rates

    def finish(self):
        self.over = True
        return self.wait()


def fill(cluster, mib):
    with cluster.connect(1) as connection:
        for group in GROUPS:
            connection.channel().queue_declare(f"{BACKLOG}-{group}", durable=True,
                                               arguments={"x-warren-group": group})
    for group in GROUPS:
        result(perf(cluster, f"{BACKLOG}-{group}", "--producers", 2, "--consumers", 0, "--keep",
                    "--confirm", 200, "--size", SIZE,
                    "--messages", mib * (1 << 20) // SIZE // len(GROUPS)))


def lag(cluster, name):
    """Entries that the node lacks, over all groups; no end of them while it is not a voter."""
    lacking = 0
    for row in cluster.groups(1).values():
        member = next((one for one in row["members"] if one["node"] == name and one["voter"]), None)
        if not row["leader"] or member is None:
            return float("inf")
        lacking += max(0, row["last_entry"] - member["match"])
    return lacking


def measure(cluster, options):
    memory = Memory(cluster.status()[FOLLOWER - 1]["pid"])
    if not options.away:
        fill(cluster, options.mib)
    usual_rates = Load(cluster, options, options.windows).wait()
    usual = memory.finish()
    said = catch_up(cluster, options)
    if timing.ENABLED:  # the machine's speed may have changed meanwhile
        usual_rates += Load(cluster, options, options.windows).wait()
    return said | {"rate": statistics.median(usual_rates), "usual": usual}


def catch_up(cluster, options):
    name = cluster.node(FOLLOWER)["name"]
    cluster.kill(FOLLOWER)
    if options.away:
        fill(cluster, options.mib)
    else:
        shutil.rmtree(cluster.node(FOLLOWER)["data_directory"])
    load = Load(cluster, options)
    begin = time.monotonic()
    # That one waits until the node is ready, and that is once it is in sync: for a minute at most.
    starter = threading.Thread(target=cluster.quickstart, args=("resume", FOLLOWER),
                               kwargs={"check": False})
    starter.start()
    memory = Memory(wait_until(lambda: cluster.status()[FOLLOWER - 1]["pid"], 30, 0.01,
                               "the follower's process"))
    wait_until(lambda: cluster.status()[FOLLOWER - 1]["state"] == "serving"
               and lag(cluster, name) <= SLACK, timing.deadline(60 + options.mib / 5),
               0.25, "the follower to be in sync")
    took = time.monotonic() - begin
    beside, most = load.finish(), memory.finish()
    starter.join()
    return {"beside": statistics.median(beside), "served": any(beside), "most": most,
            "took": took, "speed": options.mib / took}


def judge(cluster, said, mib):
    broken = []
    if said["most"] > said["usual"] + MEMORY_MIB:
        broken.append(f"the follower took {said['most'] - said['usual']:.0f} MiB above its usual")
    if not timing.at_most(said["took"], START + mib / LEAST_RATE):
        broken.append(f"it fetched {said['speed']:.0f} MiB a second")
    if not said["served"] or not timing.at_least(said["beside"], LEAST_SHARE * said["rate"]):
        broken.append(f"clients consumed {said['beside']:.0f}/s, not {said['rate']:.0f}/s")
    broken += [f"node {node} raised its memory alarm" for node in range(1, cluster.nodes + 1)
               if "memory alarm:" in cluster.log(node)]
    return broken


def check(cluster, options):
    said = measure(cluster, options)
    print(f"{options.mib} MiB fetched in {said['took']:.1f} s ({said['speed']:.0f} MiB/s); "
          f"{said['most']:.0f} MiB resident at most, {said['usual']:.0f} in sync; clients "
          f"consumed {said['beside']:.0f}/s beside it, {said['rate']:.0f}/s otherwise", flush=True)
    return judge(cluster, said, options.mib)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    mib, seconds, windows, rate = (2048, 8, 3, 0) if timing.ENABLED else (200, 2, 2, 5000)
    parser.add_argument("--mib", type=int, default=mib, help="messages that wait")
    parser.add_argument("--seconds", type=float, default=seconds, help="of each window of load")
    parser.add_argument("--windows", type=int, default=windows, help="of them before, and after")
    parser.add_argument("--rate", type=int, default=rate, help="messages a second; 0: full speed")
    parser.add_argument("--away", action="store_true",
                        help="its disk is not lost: the messages come while it is away")
    options = parser.parse_args()
    if SANITIZED:
        print("catch_up.py: SKIPPED: not applicable to a sanitizer's memory and speed", flush=True)
        return SKIPPED
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("catch_up.py: ended by SIGTERM"))
    with Cluster(nodes=3, settings=["test.placement=true"]) as cluster:
        broken = check(cluster, options)
        if broken:
            print(cluster.logs())
        for sentence in broken:
            print(f"BROKEN: {sentence}", flush=True)
        return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
