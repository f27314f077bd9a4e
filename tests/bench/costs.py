"""What a piece of work costs the processes of a broker."""

import pathlib
import time
from collections.abc import Callable, Sequence

from figures import Figures


def cpu_us(pids: Sequence[int]) -> float:
    """Reads the processes' CPU clocks, whose ids Linux derives from the pids."""
    return sum(time.clock_gettime(~pid << 3 | 2) for pid in pids) * 1e6


def read_bytes(pids: Sequence[int]) -> int:
    """From files, whether or not the page cache has them."""
    return sum(int(pathlib.Path(f"/proc/{pid}/io").read_text().split()[1]) for pid in pids)


def of_work(pids: Sequence[int], messages: int, work: Callable[[], object]) -> Figures:
    began, used, read = time.monotonic(), cpu_us(pids), read_bytes(pids)
    work()
    return Figures((cpu_us(pids) - used) / messages, messages / (time.monotonic() - began),
                   read_bytes=(read_bytes(pids) - read) / messages)
