"""Faults of a disk that strike under load, on the build of the server whose disk obeys."""

import pathlib
import time

import timing
from faults import GROUPS, Fault


class StillDisk(Fault):
    """fsync stalls for {fault.still:g} s on a queue's leader: leadership moves to another node"""

    power_cut = True
    target_ms = 3000  # as of a host that falls silent
    still = 30.0  # s
    HANDED_OVER = 4.0  # 2 s, and what an election takes

    def strike(self):
        victim = self.leader_of(GROUPS[1])
        self.sign = pathlib.Path(self.cluster.node(victim)["data_directory"]) / "still"
        begin = time.monotonic()
        self.sign.touch()
        limit = timing.deadline(self.HANDED_OVER)
        while (led := self.led_by(victim)) and time.monotonic() - begin < limit:
            time.sleep(0.1)
        self.led = {f"after {limit:.0f} s": led}
        self.settle = max(0, self.still - (time.monotonic() - begin))
        return [victim]

    def led_by(self, victim):
        name, other = self.cluster.node(victim)["name"], victim % 3 + 1
        # A group in which nobody writes, as that of definitions, needs no disk.
        return [group for group, row in self.cluster.groups(other).items()
                if row["leader"] == name and group in GROUPS]

    def heal(self, victims):
        self.led["at the end"] = self.led_by(victims[0])
        self.sign.unlink()

    def further_checks(self, published, consumed, struck, end):
        return [f"{when} the node whose disk stands still leads the groups {groups}"
                for when, groups in self.led.items() if groups]


FAULTS = {"still_disk": StillDisk}
