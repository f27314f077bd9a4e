"""Limits on times and rates, which hold only on an idle machine.

They apply with WARREN_TEST_TIMING=1, which `tests/run full` sets for the suites with the ctest
label `timing`. Other runs have only deadlines for hangs. That something does not happen too early
holds on any machine, so such a check does not go through this module.
"""

import os

ENABLED = os.environ.get("WARREN_TEST_TIMING") == "1"
HANG_S = 60


def at_most(measured: float, limit: float) -> bool:
    """For a time."""
    return not ENABLED or measured <= limit


def at_least(measured: float, limit: float) -> bool:
    """For a rate."""
    return not ENABLED or measured >= limit


def deadline(limit_s: float) -> float:
    """How long to wait for something that an idle machine must do within the limit."""
    return limit_s if ENABLED else limit_s + HANG_S
