#!/usr/bin/env python3
"""Faults on clusters of real processes under real clients, and what they saw.

    survival.py [--rounds N] [--fault NAME]... [--silence SECONDS [--light-load]]
                [--markdown]

Publishers send persistent messages through one fanout to four queues in four groups and note every
confirm; two consumers a queue, on different nodes, hold a thousand messages and more. After each
fault: every confirmed message was consumed, nothing came whose ack was known to be settled, first
deliveries in order, nothing of what clients on surviving nodes hold went to others, `redelivered`
never missing, those clients never disturbed, all queues empty, all replicas the same. Faults with
a story of their own are in scenes.py and bit_flips.py, networks that fail in network_faults.py, of
which some strike only when named or in more than one round. Prints for each fault the longest time
without a confirm and without a delivery, seen by clients on surviving nodes. It fails when anything
was broken, or when too few messages were held to show anything. With WARREN_TEST_TIMING=1 it also
fails when the load was too slow, or when the p99 of such a time is over its target.
"""

import argparse
import os
import pathlib
import signal
import statistics
import sys
import tempfile
import traceback

import import_paths
import checks
import network
import network_cluster
import network_faults
import survival_load
import timing
import warren_cluster
from bit_flips import BitFlip, LoneBitFlip
from disk_faults import FAULTS as OF_DISKS
from faults import FAULTS as UNDER_LOAD
from faults import FULL_LOAD_SECONDS, Fault
from founding import SecondFirstStart
from scenes import ExclusiveOwnerKilled, Minority, StaleBindings

LONG_FORM = 10  # rounds

FAULTS = UNDER_LOAD | OF_DISKS | network_faults.FAULTS | {
    "exclusive_owner_killed": ExclusiveOwnerKilled,
    "stale_bindings": StaleBindings,
    "minority": Minority,
    "second_first_start": SecondFirstStart,
    "bit_flip": BitFlip,
    "lone_bit_flip": LoneBitFlip,
}


def power_cut_programs(scratch):
    """A directory of programs whose server forgets with kill -9 what it did not sync."""
    build = warren_cluster.BUILD
    server = pathlib.Path(os.environ.get(
        "WARREN_TEST_POWER_CUT", build / "tests/cluster/power_cut/warren-server-power-cut"))
    if not server.exists():
        raise SystemExit(f"survival.py: {server} is not built")
    directory = pathlib.Path(scratch)
    (directory / "warren-server").symlink_to(server)
    (directory / "warrenctl").symlink_to(build / "broker" / "warrenctl")
    return directory


def kind_of(fault):
    """What it needs of a cluster."""
    return fault.settings, fault.power_cut, getattr(fault, "nodes", 3), fault.network


class Stage:
    """One cluster at a time, kept while the next fault wants the same kind."""

    def __init__(self):
        self.kind, self.cluster = None, None
        self.scratch = tempfile.TemporaryDirectory(prefix="warren-power-cut-")
        self.clusters = 0

    def for_fault(self, fault):
        kind = kind_of(fault)
        if self.kind != kind:
            self.clear()
            programs = (power_cut_programs(tempfile.mkdtemp(dir=self.scratch.name))
                        if fault.power_cut else warren_cluster.BUILD)
            self.kind = kind
            self.clusters += 1
            make = network_cluster.NetworkCluster if fault.network else warren_cluster.Cluster
            self.cluster = make(nodes=kind[2], settings=list(fault.settings), programs=programs)
            self.cluster.start()
        if issubclass(fault, Fault):
            survival_load.declare(self.cluster)
        return self.cluster

    def clear(self):
        if self.cluster:
            self.cluster.destroy()
        self.kind, self.cluster = None, None


def show(value):
    return "–" if value is None else f"{value:.0f} ms"


def run_round(stage, name, keep_logs):
    """One round; what is thrown, too, is something broken, and costs the cluster."""
    fault = FAULTS[name]
    try:
        outcome = fault(stage.for_fault(fault)).run()
        thrown = False
    except Exception:  # noqa: BLE001
        outcome = {"confirm_gap": None, "delivery_gap": None, "confirmed": 0, "delivered": 0,
                   "told": "", "broken": [traceback.format_exc()]}
        thrown = True
    for sentence in outcome["broken"]:
        print(f"BROKEN: {name}: {sentence}", flush=True)
    if outcome["broken"] and stage.cluster:
        if keep_logs:
            log = pathlib.Path(keep_logs) / f"{name}-{os.getpid()}-{stage.clusters}.log"
            log.write_text(stage.cluster.logs(100000))
            print(f"  logs in {log}", flush=True)
        else:
            print(stage.cluster.logs(), flush=True)
    if thrown:
        stage.clear()
    return outcome


def p99(values):
    values = sorted(value for value in values if value is not None)
    return values[min(len(values) - 1, int(len(values) * 0.99))] if values else None


def spread(values):
    values = [value for value in values if value is not None]
    return f"{statistics.median(values):.0f} / {p99(values):.0f}" if values else "–"


def over_targets(rows):
    """Where clients on surviving nodes waited too long, of all that struck."""
    broken = []
    for name, outcomes in rows:
        target = FAULTS[name].target_ms
        for what, more in (("confirm", 0), ("delivery", FAULTS[name].grace_ms)):
            worst = p99([o[f"{what}_gap"] for o in outcomes])
            if target is not None:
                broken += [f"{name}: {sentence}" for sentence in checks.over_target(
                    worst, target + more, what)]
    return broken


def title(fault):
    light = ", with a light load in the middle" if getattr(fault, "light_load", False) else ""
    return fault.__doc__.format(fault=fault) + light


def table(rows):
    lines = ["| Fault | Rounds | Confirm pause, ms | Delivery pause, ms | Messages confirmed "
             "| Failed rounds |", "| --- | --- | --- | --- | --- | --- |"]
    for name, outcomes in rows:
        lines.append(f"| {title(FAULTS[name])} | {len(outcomes)} "
                     f"| {spread(o['confirm_gap'] for o in outcomes)} "
                     f"| {spread(o['delivery_gap'] for o in outcomes)} "
                     f"| {sum(o['confirmed'] for o in outcomes) or '–'} "
                     f"| {sum(bool(o['broken']) for o in outcomes)} |")
    return "\n".join(lines)


def print_lines(rows):
    for name, outcomes in rows:
        print(f"{name}: {len(outcomes)} rounds, longest time (median / p99, ms) without a confirm "
              f"{spread(o['confirm_gap'] for o in outcomes)}, without a delivery "
              f"{spread(o['delivery_gap'] for o in outcomes)}; "
              f"{sum(bool(o['broken']) for o in outcomes)} broken")


def shorten_faults():
    FAULTS["still_disk"].still = 10.0
    if not timing.ENABLED:
        # They still outlast an election, the grace period and the routing lease.
        FAULTS["still_disk"].still = FAULTS["hang_leader"].settle = 6.0
        FAULTS["no_network"].settle = 6.0


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--rounds", type=int, default=1, help="how often each fault strikes")
    parser.add_argument("--fault", action="append", choices=FAULTS, help="only this one")
    parser.add_argument("--silence", type=float, metavar="SECONDS",
                        help="how long networks fail")
    parser.add_argument("--light-load", action="store_true",
                        help="in the faults that --silence applies to, publish slowly except in "
                             f"the first and last {FULL_LOAD_SECONDS:g} s")
    parser.add_argument("--markdown", action="store_true", help="print the results as a table")
    parser.add_argument("--logs", metavar="DIR", help="keep the nodes' logs of broken rounds here")
    options = parser.parse_args()
    if options.light_load and (options.silence or 0) <= 2 * FULL_LOAD_SECONDS:
        parser.error(f"--light-load needs a --silence of more than {2 * FULL_LOAD_SECONDS:g} s")

    chosen = options.fault or [name for name, fault in FAULTS.items()
                               if fault.brief or options.rounds > 1]
    if options.silence:
        network_faults.set_silence(options.silence, options.light_load)
    if options.rounds < LONG_FORM and not options.silence:
        shorten_faults()
    if any(FAULTS[name].network for name in chosen):
        if reason := network.missing():
            chosen = [name for name in chosen if not FAULTS[name].network]
            print(f"SKIPPED, all that strikes a network: {reason}", flush=True)
        else:
            network.enter()

    # So that nodes end with a run that is ended.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("survival.py: ended by SIGTERM"))
    print(survival_load.told(), flush=True)
    stage = Stage()
    rows = []
    try:
        for name in chosen:
            outcomes = []
            rows.append((name, outcomes))
            for number in range(options.rounds):
                outcome = run_round(stage, name, options.logs)
                outcomes.append(outcome)
                print(f"{name} {number + 1}/{options.rounds}, {outcome['told']}: longest time "
                      f"without a confirm {show(outcome['confirm_gap'])}, without a delivery "
                      f"{show(outcome['delivery_gap'])}; {outcome['confirmed']} confirmed, "
                      f"{outcome['delivered']} delivered", flush=True)
    finally:
        stage.clear()
        stage.scratch.cleanup()
        if options.markdown:
            print(table(rows))
        else:
            print_lines(rows)
    slow = over_targets(rows) if timing.ENABLED else []
    for sentence in slow:
        print(f"BROKEN: {sentence}", flush=True)
    sys.exit(1 if slow or any(o["broken"] for _, outcomes in rows for o in outcomes) else 0)


if __name__ == "__main__":
    main()
