"""Runs three nodes with clients of every protocol, churn, backups, moves and random faults.

The nodes begin on the last release, are upgraded under load, and then keep an archive. The run
fails if a confirmed message is lost, a client stalls, a ledger is wrong, a node ends by itself, or
the archive keeps growing. It also fails if the first node keeps using more memory, descriptors,
disk space or CPU per message. That node is not restarted after the upgrade.
"""

import argparse
import contextlib
import logging
import random
import shutil
import signal
import sys
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import import_paths
import archiving
import fleet
import growth
import network
import released
import soak_backups
import soak_balances
import soak_churn
import soak_defaults
import soak_kafka
import soak_kept
import soak_mqtt
import soak_queues
import soak_streams
from certificates import Authority
from soak_cluster import SoakCluster, random_faults
from soak_load import STALL_S, Load, report
from warren_cluster import wait_until

UPGRADE = [("upgrade", 2), ("upgrade", 3), ("upgrade", 1), ("roll back", 2), ("upgrade", 2)]
UPGRADE_LIMIT_S = 15 * 60
# In a shorter run, the caches and the streams are still filling.
GROWTH_FROM_MINUTES = 60
FAULTS_PER_BACKUP = 4
SAMPLE_S = 5
GROUPS = 8
MOVABLE = [soak_kept.QUEUE, *(name for name, _, _ in soak_queues.QUEUES), *soak_defaults.QUEUES]
SKIPPED = 77


class Soak:
    def __init__(self, nodes: fleet.Fleet, hosts: network.Network, folder: Path, seed: int,
                 rest_s: float) -> None:
        self.random, self.rest_s = random.Random(seed), rest_s
        self.cluster = SoakCluster(nodes, hosts, Authority(folder / "ca"), released.server())
        self.first = self.cluster.nodes[0]
        self.load = Load(self.cluster.endpoints)
        self.kept = soak_kept.KeptMessages()
        self.backups = soak_backups.Backups(self.first, nodes.nodes[3], self.kept, folder)
        self.began = time.monotonic()

    def observe(self) -> list[growth.Usage]:
        """Checks the clients, and then samples the first node while nothing disturbs it."""
        self.load.check(self.cluster.wait)
        report("All clients work")
        meter = growth.Meter(self.first.process.pid, self.first.data, self.backups.archive,
                             self.load.messages)
        samples = []
        for _ in range(max(1, int(self.rest_s / SAMPLE_S))):
            self.cluster.wait(SAMPLE_S)
            samples.append(meter.measure())
        # The next fault could release a client that has stalled meanwhile.
        self.load.check(self.cluster.wait)
        report(f"{self.load.messages()} messages, {growth.level(samples)}")
        return samples

    @contextlib.contextmanager
    def moving_queues(self) -> Iterator[None]:
        api, targets = self.cluster.endpoints[0].api, {}
        for name in self.random.sample(MOVABLE, 2):
            path = f"queues/%2F/{name}/move"
            group = (api.get(path)["group"] + self.random.randrange(GROUPS - 1)) % GROUPS + 1
            report(f"Move {name} to group {group}")
            wait_until(lambda path=path, group=group:
                       api.ask("PUT", path, {"group": group}).status != 503,
                       STALL_S, 1, "a quorum")
            targets[path] = group
        time.sleep(self.random.random() / 2)
        yield

        def has_moved(path: str) -> bool:
            answer = api.ask("GET", path)
            return (answer.status == 200
                    and (answer.body["state"], answer.body["group"]) == ("none", targets[path]))

        wait_until(lambda: all(map(has_moved, targets)), STALL_S, 0.5, f"the moves {targets}")

    def upgrade(self) -> None:
        for action, number in UPGRADE:
            with self.moving_queues():
                report(f"{action.capitalize()} node {number}")
                self.cluster.install(number, is_released=action == "roll back")
            self.observe()
            if action == "roll back":
                self.backups.back_up()
        assert self.cluster.disabled_levels(), "there is no feature level to finalize"
        self.first.ctl("enable_feature_flag", "all")
        assert not self.cluster.disabled_levels()
        elapsed = time.monotonic() - self.began
        report(f"Finalized after {elapsed:.0f} s")
        assert elapsed < UPGRADE_LIMIT_S, "the upgrade was too slow"

    def cause_faults(self, until: float) -> list[growth.Usage]:
        samples = self.observe()
        for number, fault in enumerate(random_faults(self.random)):
            with ThreadPoolExecutor(1) as pool:
                backup = None
                if number % FAULTS_PER_BACKUP == 0:
                    backup = pool.submit(self.backups.back_up)
                with self.moving_queues():
                    report(str(fault))
                    self.cluster.cause(fault)
                if backup:
                    backup.result()
                    self.backups.restore_archive()
            archiving.await_moment(self.first, STALL_S)
            samples += self.observe()
            if time.monotonic() >= until:
                break
        return samples

    def run(self, minutes: float) -> None:
        api = self.cluster.endpoints[0].api
        report(f"The nodes begin on {self.first.rows('status')['product_version']}")
        for clients in (self.kept, soak_queues, soak_mqtt, soak_streams, soak_kafka, soak_defaults,
                        soak_churn):
            clients.start(self.load)
        self.observe()
        self.upgrade()
        self.backups.start_archive()
        self.load.check(self.cluster.wait)
        with self.load.paused(self.cluster.wait):
            first_reading = soak_balances.read_at_rest(api, self.load)
        samples = self.cause_faults(self.began + minutes * 60)
        self.load.finish_sending(self.cluster.wait)
        last_reading = soak_balances.check(api, self.load, first_reading)
        report(f"All {len(last_reading.ledgers)} ledgers balance, and agree with the clients")
        self.load.finish(self.cluster.wait)
        self.backups.restore_archive()
        self.backups.check_pruning()
        self.kept.check(self.first, archiving.now_ms())
        self.cluster.wait()
        counts = {ledger.name: len(ledger.received) for ledger in self.load.ledgers}
        report(f"No message was lost: {counts}")
        if minutes < GROWTH_FROM_MINUTES:
            report(f"Growth is not checked in a run of under {GROWTH_FROM_MINUTES} minutes")
            return
        report(f"{self.first.name}, by quarter: {growth.quarter_levels(samples)}")
        assert not (findings := growth.findings(samples)), "; ".join(findings)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=float, default=90, help="the duration (default: 90)")
    parser.add_argument("--fault-interval", type=float, default=60, metavar="SECONDS",
                        help="the time from a recovery to the next fault (default: 60)")
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30),
                        help="chooses the faults and the moves (default: a new one)")
    parser.add_argument("--keep", action="store_true",
                        help="keep the nodes' logs and data, as after a failure")
    options = parser.parse_args()
    if reason := network.missing():
        print(f"SKIPPED: {reason}")
        return SKIPPED
    try:
        released.server()
    except released.HistoryIsMissing as missing:
        print(f"SKIPPED: {missing}")
        return SKIPPED
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("soak.py: ended by SIGTERM"))
    logging.disable()  # The client libraries would log each lost connection at length.
    folder = Path(tempfile.mkdtemp(prefix="warren-soak-"))
    report(f"Running with --seed {options.seed} in {folder}")
    network.enter()
    with contextlib.closing(network.Network(4)) as hosts, fleet.Fleet(folder, hosts, 4) as nodes:
        try:
            Soak(nodes, hosts, folder, options.seed, options.fault_interval).run(options.minutes)
        except Exception as failure:
            print(nodes.logs())
            report(f"FAILED with --seed {options.seed} in {folder}: {failure}")
            raise
    if not options.keep:
        shutil.rmtree(folder)
    report("Passed")
    return 0


if __name__ == "__main__":
    sys.exit(main())
