"""Accidents do not fail a scenario, and a difference does however often it is played."""

from trial import TRIES_ALONE, Play, Trial, hold_trial

EMPTY, GOT = "a1 basic.get-empty", "a1 basic.get-ok"
IN_VAIN = "a1 (waited in vain for basic.deliver)"


def trial_of(*plays: Play, wanted: tuple[str, ...] = ()) -> Trial:
    """The last play repeats."""
    later = iter(plays[1:])
    return hold_trial(plays[0], lambda: next(later, plays[-1]), list(wanted))


def test_what_agrees_is_played_once() -> None:
    assert trial_of((GOT, GOT)) == Trial([(GOT, GOT)], agreed=True)


def test_a_difference_stays_one() -> None:
    trial = trial_of((GOT, EMPTY))
    assert not trial.agreed and len(trial.plays) == 1 + TRIES_ALONE


def test_a_listed_difference_must_be_there() -> None:
    listed = (f"- {GOT}", f"+ {EMPTY}")
    assert trial_of((GOT, EMPTY), wanted=listed).agreed
    assert not trial_of((GOT, GOT), wanted=listed).agreed


def test_an_accident_of_rabbitmqs_is_not_held_against_warren() -> None:
    trial = trial_of((IN_VAIN, GOT), (EMPTY, GOT), (GOT, GOT))
    assert trial.agreed and not trial.warren_wavered


def test_an_accident_of_warrens_is_noted() -> None:
    trial = trial_of((GOT, EMPTY), (GOT, GOT))
    assert trial.agreed and trial.warren_wavered


def test_a_warren_that_is_right_every_other_time_is_wrong() -> None:
    assert not trial_of(*[(GOT, EMPTY), (GOT, GOT)] * TRIES_ALONE).agreed


def test_a_scenario_that_neither_broker_answers_is_wrong() -> None:
    assert not trial_of((IN_VAIN, IN_VAIN)).agreed
