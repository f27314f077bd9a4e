import time

import pytest
import timing


@pytest.mark.parametrize("enabled", [False, True])
def test_limits_apply_only_in_a_timed_run(monkeypatch, enabled):
    monkeypatch.setattr(timing, "ENABLED", enabled)
    monkeypatch.setattr(timing, "lacks_marker", False)
    monkeypatch.setattr(timing, "excused", [])
    assert timing.at_most(1, 1) and timing.at_least(1, 1)
    assert timing.at_most(2, 1) == timing.at_least(1, 2) == (not enabled)
    assert (timing.deadline(2) == 2) == enabled
    assert timing.may_have_passed(1, time.monotonic() - 2) == (not enabled)
    assert not timing.may_have_passed(3600, time.monotonic())
    assert len(timing.excused) == (0 if enabled else 1)


@pytest.mark.parametrize("enabled", [False, True])
def test_a_limit_fails_in_a_case_without_the_marker(monkeypatch, enabled):
    monkeypatch.setattr(timing, "ENABLED", enabled)
    for limit in (lambda: timing.at_most(1, 1), lambda: timing.at_least(1, 1),
                  lambda: timing.deadline(1)):
        with pytest.raises(AssertionError, match="the marker `timing`"):
            limit()


@pytest.mark.parametrize("enabled", [False, True])
def test_only_a_spoilt_attempt_is_repeated_and_not_for_ever(monkeypatch, enabled):
    def is_odd(number):
        return number % 2

    monkeypatch.setattr(timing, "ENABLED", enabled)
    monkeypatch.setattr(timing, "excused", [])
    assert timing.repeat_after_stall(iter([2]).__next__, is_odd) == 2 and not timing.excused
    assert timing.repeat_after_stall(iter([1, 3, 4]).__next__, is_odd) == (1 if enabled else 4)
    assert len(timing.excused) == (0 if enabled else 1)
    monkeypatch.setattr(timing, "HANG_S", 0.05)
    assert timing.repeat_after_stall(lambda: 1, is_odd) == 1


def test_an_action_that_is_always_slow_fails(monkeypatch):
    timing.await_quick_run(lambda: None, 1, "nothing")
    monkeypatch.setattr(timing, "HANG_S", 0.05)
    with pytest.raises(AssertionError, match="a sleep always took more"):
        timing.await_quick_run(lambda: time.sleep(0.02), 0.01, "a sleep")
