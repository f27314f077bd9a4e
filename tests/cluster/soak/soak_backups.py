"""Takes backups and keeps a continuous archive under load, and restores both into a new node."""

import re
import signal
from pathlib import Path

import archiving
import fleet
import soak_balances
from soak_cluster import stop
from soak_kept import KeptMessages
from soak_load import STALL_S, report

# Each quarter of a run has about ten such periods, so the archive's size can be compared.
ARCHIVE_KEEP_S = 120
# This queue is always full. A backup also has its delayed messages, and those that it was about to
# drop. A restore then reports that the limit has dropped some, as the manual says.
FULL_QUEUE_REPORT = re.compile(
    r"\d+ messages were restored, but queue 'bounded' in virtual host '/' holds only 20\d of its "
    r"2[01]\d messages, because of its length limit[^;\n]*\s*$")


def run(node: fleet.Node, *command: object) -> None:
    report(node.ctl(*command, limit=3 * STALL_S).splitlines()[-1])


class Backups:
    """Only one restore can run at a time, because all use the node `spare`."""

    def __init__(self, node: fleet.Node, spare: fleet.Node, kept: KeptMessages,
                 folder: Path) -> None:
        self.node, self.spare, self.kept = node, spare, kept
        self.backups, self.archive = folder / "backups", folder / "archive"
        self.first_moment_ms = 0

    def back_up(self) -> None:
        began_ms = archiving.now_ms()
        run(self.node, "backup", "--keep", 2, "--share", 50, self.backups)
        run(self.node, "verify_backup", self.backups)
        self.spare.start(archiving.ALONE).ready(STALL_S)
        try:
            run(self.spare, "restore", self.backups)
        except AssertionError as failure:
            if not (expected := FULL_QUEUE_REPORT.search(str(failure))):
                raise
            report(expected[0].strip())
        self.check_spare(began_ms)

    def start_archive(self) -> None:
        run(self.node, "start_archive", "--keep", f"{ARCHIVE_KEEP_S}s", f"file:{self.archive}")
        self.first_moment_ms = archiving.await_moment(self.node, STALL_S)

    def restore_archive(self) -> None:
        archived_ms = archiving.await_moment(self.node, STALL_S)
        run(self.node, "verify_archive")
        printed_ms = archiving.restore(self.spare, f"file:{self.archive}", seconds=STALL_S)
        report(f"Restored the archive to {archiving.time_text(printed_ms)}")
        assert printed_ms >= archived_ms, f"it had the moment {archiving.time_text(archived_ms)}"
        self.check_spare(printed_ms)

    def check_pruning(self) -> None:
        status = archiving.status(self.node)
        report(f"The archive's status: {status}")
        if archiving.now_ms() - self.first_moment_ms > 3 * ARCHIVE_KEEP_S * 1000:
            assert status["oldest_ms"] > self.first_moment_ms, "the archive was never pruned"

    def check_spare(self, before_ms: int) -> None:
        soak_balances.read_ledgers(archiving.api(self.spare))
        self.kept.check(self.spare, before_ms)
        stop(self.spare, signal.SIGTERM)
        self.spare.wipe()
