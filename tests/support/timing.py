"""Limits on times and rates, which hold only on an idle machine.

They apply with WARREN_TEST_TIMING=1, which the timing shard sets. Other runs have only deadlines
for hangs. That shard selects pytest's cases by the marker `timing`, so a case that reaches a limit
without the marker fails in every run.

That something does not happen too early holds on any machine, so such a check does not go through
this module.
"""

import os
import time
from collections.abc import Callable

ENABLED = os.environ.get("WARREN_TEST_TIMING") == "1"  # for scripts; a case calls limits_apply()
HANG_S = 60
lacks_marker = False  # set by tests/conftest.py
excused: list[str] = []  # the cases, once for each check; tests/conftest.py prints them


def limits_apply() -> bool:
    assert not lacks_marker, "no run applies this limit: use it in a case with the marker `timing`"
    return ENABLED


def at_most(measured: float, limit: float) -> bool:
    """For a time."""
    return not limits_apply() or measured <= limit


def at_least(measured: float, limit: float) -> bool:
    """For a rate."""
    return not limits_apply() or measured >= limit


def deadline(limit_s: float) -> float:
    """How long to wait for something that an idle machine must do within the limit."""
    return limit_s if limits_apply() else limit_s + HANG_S


def note_excuse() -> None:
    excused.append(os.environ.get("PYTEST_CURRENT_TEST", "").rpartition(" ")[0])


def may_have_passed(seconds: float, since: float) -> bool:
    """Excuses a test that looked too late for a state that lasts only so long, such as a message
    before its TTL ends. `since` is a time.monotonic() from before the state began. Such a
    check applies in every run that looks in time, so the marker is not enforced. Call it only
    after the check has failed, because the run's summary counts each excuse."""
    if ENABLED or time.monotonic() - since < seconds:
        return False
    note_excuse()
    return True


def repeat_after_stall[T](attempt: Callable[[], T], is_spoilt: Callable[[T], object]) -> T:
    """Repeats an attempt whose result a stalled process may have spoilt. A fault spoils every
    attempt, so the caller must check the last result, which this returns. A timed run repeats
    nothing."""
    result = attempt()
    if ENABLED or not is_spoilt(result):
        return result
    note_excuse()
    end = time.monotonic() + HANG_S
    while is_spoilt(result := attempt()) and time.monotonic() < end:
        time.sleep(0.1)
    return result


def await_quick_run(action: Callable[[], object], limit_s: float, what: str) -> None:
    """Repeats the action until one run is within the limit. A busy machine delays some runs, but
    an action that waits for a timeout is slow every time."""
    end = time.monotonic() + HANG_S
    while (began := time.monotonic()) < end:
        action()
        if time.monotonic() - began < limit_s:
            return
    raise AssertionError(f"for {HANG_S} s, {what} always took more than {limit_s} s")
