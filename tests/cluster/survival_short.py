"""The short form of survival.py: each fault once, on two clusters at the same time.

A round mostly waits, so two cores can carry both loads. Sanitized builds use one cluster.
"""

import contextlib
import signal
import subprocess
import sys

import import_paths
import survival
from warren_cluster import SANITIZED

CLUSTERS = 1 if SANITIZED else 2


def main() -> int:
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("survival_short.py: ended by SIGTERM"))
    faults = [f"--fault={name}" for name, fault in survival.FAULTS.items() if fault.brief]
    with contextlib.ExitStack() as stack:
        runs = []
        for index in range(CLUSTERS):
            run = stack.enter_context(subprocess.Popen(
                [sys.executable, survival.__file__, *faults[index::CLUSTERS]]))
            stack.callback(run.terminate)
            runs.append(run)
        statuses = [run.wait() for run in runs]
    return int(any(statuses))


if __name__ == "__main__":
    sys.exit(main())
