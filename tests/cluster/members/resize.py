#!/usr/bin/env python3
"""1 -> 3 -> 5 -> 3 -> 1 nodes under load, with a backlog. At 3 and at 5 a node is
killed and its disk wiped.

It fails when anything is lost or nacked, or when a client is not served after a step. With
WARREN_TEST_TIMING=1 the backlog is 1 GiB, and it also fails when a confirm takes longer than
500 ms, or when clients keep less than four fifths of their rate in a step. --wipe-all takes each
node in turn.
"""

import argparse
import collections
import json
import pathlib
import signal
import subprocess
import sys
import tempfile
import time

import import_paths
import checks
import timing
from fleet import BUILD, SECRET, Fleet, wait_until
from workload import Workload

SIZE, GROUPS = 10240, range(1, 9)
RATE = 1000 if timing.ENABLED else 300
LONGEST_WAIT_MS, LEAST_SHARE = 500, 0.8
BUSY = (1, 2, 3, 4)
LIMIT_S = 900


def perf(node, group, *arguments):
    command = [BUILD / "broker" / "warren-perf", "--uri", f"amqp://127.0.0.1:{node.port}/",
               "--queue", f"backlog-{group}", "--durable", "--keep", "--json", *arguments]
    return json.loads(subprocess.check_output(list(map(str, command)), timeout=LIMIT_S))


def prepare(node, count):
    with node.connect() as connection:
        channel = connection.channel()
        channel.exchange_declare("busy", "fanout", durable=True)
        for kind, groups in (("backlog", GROUPS), ("busy", BUSY)):
            for group in groups:
                channel.queue_declare(f"{kind}-{group}", durable=True,
                                      arguments={"x-warren-group": group})
        for group in BUSY:
            channel.queue_bind(f"busy-{group}", "busy")
    for group in GROUPS:
        perf(node, group, "--producers", 1, "--consumers", 0, "--confirm", 200, "--size", SIZE,
             "--messages", count)


def backlog_is_whole(node, count):
    """Every body is read."""
    found = collections.Counter()
    with node.connect() as connection:
        channel = connection.channel()
        for group in GROUPS:
            for _, _, body in channel.consume(f"backlog-{group}", True, inactivity_timeout=60):
                found[group] += len(body or "")
                if body is None or found[group] == count * SIZE:
                    break
            channel.cancel()
    return [f"backlog-{group} has {found[group] // SIZE} of {count} messages"
            for group in GROUPS if found[group] != count * SIZE]


def steps(fleet, wipe_all):
    """Does each step, and then yields its name and the nodes that it struck."""
    one = fleet.nodes[0]
    for size in (3, 5):
        for node in fleet.nodes[size - 2:size]:
            node.start(SECRET, f"cluster.join = {one.address}")
        one.at_rest(size, LIMIT_S)
        yield f"{size - 2} -> {size}", ()
        if wipe_all:
            wait_until(lambda size=size: len({row["leader"] for row in one.rows("list_groups")}
                                             - {""}) == size, 60, 1, "leaders on all nodes")
        for number in range(1, size + 1) if wipe_all else [size - 1]:
            fleet.nodes[number - 1].wipe().start().ready(LIMIT_S)
            one.at_rest(size, LIMIT_S)
            yield f"node {number} of {size} wiped", (number,)
    for size in (3, 1):
        one.ctl("leave", *(node.name for node in fleet.nodes[size:size + 2]), limit=LIMIT_S)
        yield f"{size + 2} -> {size}", ()


def run(fleet, load, options):
    for node in fleet.nodes:  # a publish that is merely late must not be nacked
        node.common.append(f"publish.timeout_ms = {timing.deadline(15) * 1000}")
    one = fleet.nodes[0].start(SECRET).ready()
    count = (options.mib << 20) // SIZE // len(GROUPS)
    prepare(one, count)
    home = [("127.0.0.1", one.port)]
    for group in BUSY:
        load.consumer(f"busy-{group}", 1, home, 100)
    load.publisher("p", 1, home, "busy", RATE)
    wait_until(lambda: load.confirms.value > RATE, what="the load to flow")
    blows, began = {}, time.monotonic()
    for name, victims in steps(fleet, options.wipe_all):
        blows[name] = checks.Blow(victims, began, began := time.monotonic(), began)
        load.await_service()
        print(f"{name}: done", flush=True)
    (published,), consumed = load.finish(one.queues)

    broken = checks.all_checks([published], consumed, list(blows.values()))
    print("| Step | Took, s | Longest time without a confirm, ms | Confirmed a second |")
    for name, blow in blows.items():
        took = blow.end - blow.begin
        gap = checks.longest_gap(published.confirm_times, blow.begin, blow.end)
        rate = sum(blow.begin <= at < blow.end for at in published.confirm_times) / took
        print(f"| {name} | {took:.0f} | {gap:.0f} | {rate:.0f} |")
        if 1 not in blow.victims and not (timing.at_most(gap, LONGEST_WAIT_MS)
                                          and timing.at_least(rate, LEAST_SHARE * RATE)):
            broken.append(f"{name}: clients were held up")
    print(f"The latest confirm came after {published.longest_wait * 1000:.0f} ms.")
    if published.longest_wait > timing.deadline(LONGEST_WAIT_MS / 1000) or published.nacked:
        broken.append("a confirm came late, or a nack instead")
    return broken + backlog_is_whole(one, count)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--mib", type=int, default=1024 if timing.ENABLED else 100,
                        help="messages that wait")
    parser.add_argument("--wipe-all", action="store_true")
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("resize.py: ended by SIGTERM"))
    load, broken = Workload(), ["it did not come to its end"]
    with tempfile.TemporaryDirectory() as folder, Fleet(pathlib.Path(folder)) as fleet:
        try:
            broken = run(fleet, load, options)
        finally:
            load.terminate()
            if broken:
                print(fleet.logs(), *(f"BROKEN: {sentence}" for sentence in broken), sep="\n")
    return bool(broken)


if __name__ == "__main__":
    sys.exit(main())
