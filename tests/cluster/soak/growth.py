"""Measures what a node and the archive use, and decides whether that grows.

Memory and disk use rise and fall with every flush. The level of a period is therefore its 90th
percentile. For CPU it is the median, because compactions come in bursts. The first quarter of a run
fills the caches, so the last quarter is compared with the second.
"""

import contextlib
import os
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import NamedTuple

MIB = 1 << 20


class Usage(NamedTuple):
    memory_mib: int
    descriptors: int
    disk_mib: int
    cpu_per_message_us: int
    archive_mib: int
    archive_files: int


PERCENTILES = Usage(90, 90, 90, 50, 90, 90)


def file_sizes(top: Path) -> list[int]:
    sizes = []
    for folder, _, names in os.walk(top):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # deleted by a compaction, or pruned
                sizes.append(Path(folder, name).stat().st_size)
    return sizes


class Meter:
    def __init__(self, pid: int, data: Path, archive: Path,
                 count_messages: Callable[[], int]) -> None:
        self.process, self.count_messages = Path(f"/proc/{pid}"), count_messages
        self.data, self.archive = data, archive
        self.last = self.counters()

    def counters(self) -> tuple[int, int]:
        user, system = (self.process / "stat").read_text().rpartition(")")[2].split()[11:13]
        return (int(user) + int(system)) * 10**6 // os.sysconf("SC_CLK_TCK"), self.count_messages()

    def measure(self) -> Usage:
        """The CPU time is that since the previous call."""
        pages = int((self.process / "statm").read_text().split()[1])
        disk, archived = sum(file_sizes(self.data)), file_sizes(self.archive)
        before, self.last = self.last, self.counters()
        cpu_us, messages = (now - then for now, then in zip(self.last, before, strict=True))
        return Usage(pages * os.sysconf("SC_PAGESIZE") // MIB, len(os.listdir(self.process / "fd")),
                     disk // MIB, cpu_us // max(1, messages), sum(archived) // MIB,
                     len(archived))


def level(samples: Sequence[Usage]) -> Usage:
    return Usage(*(sorted(values)[len(values) * percentile // 100] for values, percentile
                   in zip(zip(*samples, strict=True), PERCENTILES, strict=True)))


def quarter_levels(samples: Sequence[Usage]) -> list[Usage]:
    size = len(samples) // 4
    assert size, f"{len(samples)} samples are too few"
    return [level(samples[at:at + size]) for at in range(0, 4 * size, size)]


def findings(samples: Sequence[Usage]) -> list[str]:
    _, second, _, last = quarter_levels(samples)
    # Half a memory table, the clients that change nodes, one table file, and one more leadership.
    # The archive holds between one and two periods of changes.
    tolerance = Usage(32, 16, 64, second.cpu_per_message_us // 4, second.archive_mib // 2,
                      second.archive_files // 2)
    return [f"{name} grew from {before} to {after}" for name, before, after, allowed
            in zip(Usage._fields, second, last, tolerance, strict=True) if after - before > allowed]
