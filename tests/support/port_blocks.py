"""Gives out ports, so that any suites of any checkouts can run at the same time.

A block is named by its base port P. It holds P - 4 to P + 45, and the same range at each offset
that nodes and deploy/quickstart use. The ports below P are for quickstart's TLS listeners. A node
also opens its metrics port, 20 above its HTTP port.

A block is locked by an abstract Unix socket. Like a port, that belongs to the network namespace,
and is freed when the process ends.
"""

import functools
import pathlib
import random
import socket

OFFSETS = (0, 5000, 5500, 10000, 15000, 15500, 20000)
BELOW, WIDTH = 4, 50
# Only the lower half of each thousand is used, so no two blocks meet at any offset, and none holds
# a default port of the broker.
BASES = [thousand + start + BELOW
         for thousand in range(5000, 10000, 1000) for start in range(0, 500, WIDTH)]
EPHEMERAL_RANGE = pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range")

locks: dict[int, socket.socket] = {}


def ports_of(base: int) -> list[int]:
    return [base + offset + step for offset in OFFSETS for step in range(-BELOW, WIDTH - BELOW)]


def is_free(port: int) -> bool:
    with socket.socket() as probe:
        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        try:
            probe.bind(("", port))
        except OSError:
            return False
    return True


def try_to_reserve(base: int) -> bool:
    """Fails also if another program, or a node that outlived its test, has one of the ports."""
    lock = socket.socket(socket.AF_UNIX)
    try:
        lock.bind(f"\0warren-test-ports-{base}")
    except OSError:
        lock.close()
        return False
    if not all(map(is_free, ports_of(base))):
        lock.close()
        return False
    locks[base] = lock
    return True


def reserve_ports() -> int:
    """The base port of a new block, which is held until release_ports() or the process's end."""
    low, high = map(int, EPHEMERAL_RANGE.read_text().split())
    # In random order, so that a late client of one test rarely reaches a node of the next. Outgoing
    # connections can take ephemeral ports, so a block with such ports is the last resort.
    bases = random.SystemRandom().sample(BASES, len(BASES))
    bases.sort(key=lambda base: base - BELOW <= high and base + OFFSETS[-1] + WIDTH > low)
    for base in bases:
        if base not in locks and try_to_reserve(base):
            return base
    raise RuntimeError(f"all {len(BASES)} blocks of test ports are in use: end the nodes that "
                       "earlier tests left running, or lower WARREN_TEST_JOBS")


def release_ports(base: int) -> None:
    locks.pop(base).close()


@functools.cache
def module_ports() -> int:
    """The same block for all test modules of a process. They run one after another, so this is
    only for servers that end with their module."""
    return reserve_ports()
