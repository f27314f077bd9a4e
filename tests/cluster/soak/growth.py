"""Measures what a node uses, and decides whether that grows.

Memory and disk use rise and fall with every flush, and fall with every restart. The level of a
period is therefore its 90th percentile. The first quarter of a run fills the caches, so the last
quarter is compared with the second.
"""

import contextlib
import os
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

MIB = 1 << 20


class Usage(NamedTuple):
    memory_mib: int
    descriptors: int
    disk_mib: int


# Half a memory table, the clients of the other nodes, and one table file.
TOLERANCE = Usage(memory_mib=32, descriptors=16, disk_mib=64)


def measure(pid: int, data: Path) -> Usage:
    pages = int(Path(f"/proc/{pid}/statm").read_text().split()[1])
    disk = 0
    for folder, _, names in os.walk(data):
        for name in names:
            with contextlib.suppress(FileNotFoundError):  # deleted by a compaction
                disk += Path(folder, name).stat().st_size
    return Usage(pages * os.sysconf("SC_PAGESIZE") // MIB, len(os.listdir(f"/proc/{pid}/fd")),
                 disk // MIB)


def quarter_levels(samples: Sequence[Usage]) -> dict[str, list[int]]:
    size = len(samples) // 4
    assert size, f"{len(samples)} samples are too few"
    return {name: [sorted(values[at:at + size])[size * 9 // 10] for at in range(0, 4 * size, size)]
            for name, values in zip(Usage._fields, zip(*samples, strict=True), strict=True)}


def findings(samples: Sequence[Usage]) -> list[str]:
    return [f"{name} grew from {second} to {last}"
            for name, (_, second, _, last) in quarter_levels(samples).items()
            if last - second > getattr(TOLERANCE, name)]
