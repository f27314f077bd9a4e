"""The short form of survival.py: each fault once, on two clusters at the same time.

A round mostly waits, so two cores can carry both loads. Timed runs and sanitized builds use one
cluster.
"""

import contextlib
import signal
import subprocess
import sys

import import_paths
import survival
import timing
from faults import Fault
from warren_cluster import SANITIZED


def shares() -> list[list[str]]:
    """Half of the faults can share one cluster. The others are ordered so that few are started."""
    kinds = {name: survival.kind_of(one) for name, one in survival.FAULTS.items() if one.brief}
    plain = [name for name, kind in kinds.items() if kind == survival.kind_of(Fault)]
    others = sorted((name for name in kinds if name not in plain), key=kinds.get)
    return [plain + others] if timing.ENABLED or SANITIZED else [plain, others]


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("survival_short.py: ended by SIGTERM"))
    with contextlib.ExitStack() as stack:
        runs = []
        for names in shares():
            run = stack.enter_context(subprocess.Popen(
                [sys.executable, survival.__file__, *(f"--fault={name}" for name in names)]))
            stack.callback(run.terminate)
            runs.append(run)
        statuses = [run.wait() for run in runs]
    return int(any(statuses))


if __name__ == "__main__":
    sys.exit(main())
