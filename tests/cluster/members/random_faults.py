#!/usr/bin/env python3
"""Random faults, two at a time, on real nodes under load: kill, freeze, wipe, rollback, partition,
join, leave and drain. At most one disk is harmed at a time.

Every run has each fault once. While only one node is out of service, the others must keep
confirming.

After each pair the cluster must heal by itself. At the end the clients' history and the replicas'
digests are checked. The seed fixes the faults but not the timing. The long form: --runs 100.
"""

import argparse
import collections
import pathlib
import random
import signal
import subprocess
import sys
import tempfile
import time

import import_paths
import checks
import network
import pika
from fleet import SECRET, Fleet, wait_until
from management import request_json
from workload import RotatingConsumer, TransactingConsumer, Workload

SETTINGS = (SECRET, "loopback_users = none", "management.tcp.ip = 0.0.0.0",
            "warren.queue_groups = 3", "warren.snapshot_interval_ms = 1000")
QUEUES = {"q1": RotatingConsumer, "q2": TransactingConsumer, "q3": RotatingConsumer}
DISK_FAULTS = ("wipe", "rollback")
NODE_FAULTS = ("kill", "freeze", "partition")
OUTAGES = DISK_FAULTS + NODE_FAULTS
FAULTS = (*OUTAGES, "join", "leave", "drain")
HEAL_S = 90
# Nodes tell each other their positions once a second: a shorter rollback is not promised to show.
ROLLBACK_S = 2.5
SKIPPED = 77


class Faults:
    """Each fault begins when it is called, and returns the function that ends it."""

    def __init__(self, fleet, net):
        self.fleet, self.net = fleet, net
        self.members = fleet.start(3, *SETTINGS)
        self.founders, self.newcomer = fleet.nodes[:3], fleet.nodes[3]

    def kill(self, node):
        return node.kill().start

    def freeze(self, node):
        node.process.send_signal(signal.SIGSTOP)
        return lambda: node.process.send_signal(signal.SIGCONT)

    def wipe(self, node):
        """Its replacement starts at once, so that the next fault meets it catching up."""
        node.wipe().start()
        return lambda: None

    def rollback(self, node):
        node.snapshot()
        time.sleep(ROLLBACK_S)
        node.restore().start()
        return lambda: None

    def partition(self, node):
        others = [other.number for other in self.fleet.nodes if other is not node]
        self.net.cut_between([node.number], others)
        return self.net.heal

    def join(self, node):
        self.members.append(node.start(*self.fleet.founders(3), *SETTINGS))
        return lambda: None

    def leave(self, node):
        """Only begins the removal, so that the next fault strikes while replicas move."""
        self.members.remove(node)
        api(self.members[0], "members/leave", {"nodes": [node.name]})

        def await_exit():
            assert node.process.wait(HEAL_S) == 0, f"{node.name} did not stop cleanly"

        return await_exit

    def drain(self, node):
        node.ctl("drain")
        return lambda: node.ctl("revive")

    def wait_until_all_serve(self):
        for node in self.members:
            assert node.process.poll() is None, f"{node.name} ended by itself"
            node.ready(HEAL_S)

    def choose_victims(self, names, dice):
        """The founders have the clients, so it is the fourth node that joins and leaves."""
        victims = dice.sample(self.founders if "leave" in names else self.members, 2)
        if names[0] in ("wipe", "join") and names[1] in NODE_FAULTS and dice.random() < 0.5:
            return [self.newcomer if names[0] == "join" else victims[0]] * 2  # the new node fails
        return [self.newcomer if name in ("join", "leave") else victim
                for name, victim in zip(names, victims, strict=True)]

    def combine(self, names, dice):
        """Returns the numbers of the nodes that the two faults struck."""
        victims = self.choose_victims(names, dice)
        ends, out_of_service = [], set()
        for name, victim in zip(names, victims, strict=True):
            print(f"  {name} {victim.name}", flush=True)
            ends.append(getattr(self, name)(victim))
            if name in OUTAGES:
                out_of_service.add(victim)
            time.sleep(dice.uniform(0, 1))
        time.sleep(dice.uniform(0.5, 4))
        if len(out_of_service) <= 1:
            expect_confirm(next(node for node in self.founders if node not in victims))
        for end in reversed(ends):
            end()
        return tuple(victim.number for victim in victims)


def draw_pairs(dice):
    """Pairs all faults. A drain or leave comes first in its pair, because it needs a quorum."""
    while True:
        names = dice.sample(FAULTS, len(FAULTS))
        pairs = [sorted(names[at:at + 2], key=lambda name: name not in ("drain", "leave"))
                 for at in range(0, len(names), 2)]
        pair_of = {name: at // 2 for at, name in enumerate(names)}
        if pair_of["wipe"] != pair_of["rollback"] and pair_of["join"] < pair_of["leave"]:
            return pairs


def api(node, path, body=None):
    return request_json(f"http://{node.host}:{node.port + 10000}/api/warren/{path}", body)


def expect_confirm(node):
    """Publishes to a queue in every group."""
    try:
        with node.connect() as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.basic_publish("probes", "", b"", mandatory=True)
    except pika.exceptions.AMQPError as error:
        raise AssertionError(f"{node.name} has stopped confirming: {error!r}") from error


def prepare(node):
    with node.connect() as connection:
        channel = connection.channel()
        for exchange, queues in (("all", QUEUES), ("probes", ("p1", "p2", "p3"))):
            channel.exchange_declare(exchange, "fanout", durable=True)
            for group, queue in enumerate(queues, 1):
                channel.queue_declare(queue, durable=True, arguments={"x-warren-group": group})
                channel.queue_bind(queue, exchange)


def replicas_agree(node):
    states = collections.defaultdict(set)
    for row in api(node, "digests"):
        states[row["group"]].add((row["applied"], row["digest"]))
    return states and all(len(seen) == 1 for seen in states.values())


def run(fleet, net, load, dice):
    faults = Faults(fleet, net)
    one = faults.members[0]
    prepare(one)
    ring = [(node.host, node.port) for node in faults.members]
    for home, (queue, kind) in enumerate(QUEUES.items(), 1):
        load.consumer(queue, home, ring[home - 1:] + ring[:home - 1], 50, kind)
    load.publisher("p", 1, ring, "all", 200)
    blows = []
    for names in draw_pairs(dice):
        began = time.monotonic()
        victims = faults.combine(names, dice)
        blows.append(checks.Blow(victims, began, time.monotonic()))
        faults.wait_until_all_serve()
        one.at_rest(len(faults.members), HEAL_S)
        before = load.confirms.value
        wait_until(lambda before=before: load.confirms.value > before + 100, HEAL_S,
                   what="confirms after the faults")
    published, consumed = load.finish(one.queues)
    wait_until(lambda: replicas_agree(one), interval=0.5, what="equal digests on all replicas")
    broken = (checks.confirmed_were_consumed(published, consumed)
              + checks.first_deliveries_are_in_order(published, consumed)
              + checks.nothing_settled_came_back(consumed, blows))
    return broken + [f"{node.name} reports possible data loss" for node in faults.members
                     if "Possible data loss" in node.log()]


def run_seed(seed):
    print(f"seed {seed}", flush=True)
    net, load = network.Network(6), Workload()
    with tempfile.TemporaryDirectory() as folder, Fleet(pathlib.Path(folder), net) as fleet:
        try:
            broken = run(fleet, net, load, random.Random(seed))
        except (AssertionError, OSError, subprocess.TimeoutExpired) as error:
            broken = [str(error)]
        finally:
            load.terminate()
            net.close()
        if broken:
            print(fleet.logs(), *(f"BROKEN: {sentence}" for sentence in broken),
                  f"again: {sys.argv[0]} --seed {seed}", sep="\n", flush=True)
    return not broken


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--seed", type=int, default=1, help="of the first run")
    parser.add_argument("--runs", type=int, default=1)
    options = parser.parse_args()
    if reason := network.missing():
        print(f"skipped: {reason}")
        return SKIPPED
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("random_faults.py: ended by SIGTERM"))
    network.enter()
    seeds = range(options.seed, options.seed + options.runs)
    failed = [seed for seed in seeds if not run_seed(seed)]
    print(f"{len(seeds) - len(failed)} runs passed; failed seeds: {failed or 'none'}")
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main())
