"""A late answer does not fail a scenario, and a wrong one does even if it comes only once."""

from collections.abc import Callable

from trial import Answer, Trial

GOT, EMPTY = Answer("a1 basic.get-ok", [0.01, 0.1]), Answer("a1 basic.get-empty", [0.02, 0.1])
LATE = Answer(EMPTY.transcript, [0.3, 0.1])
IN_VAIN = Answer("a1 (waited in vain for basic.deliver)", [0.01])


def later_ones(answers: list[Answer]) -> Callable[[], Answer]:
    """The last answer repeats."""
    later = iter(answers[1:])
    return lambda: next(later, answers[-1])


def trial_of(theirs: list[Answer], ours: list[Answer], wanted: tuple[str, ...] = (),
             depends_on_time: bool = True) -> Trial:
    trial = Trial(theirs[:1], ours[:1], list(wanted))
    trial.hold(later_ones(theirs), later_ones(ours), depends_on_time)
    return trial


def test_what_agrees_is_played_once() -> None:
    assert trial_of([GOT], [GOT]) == Trial([GOT], [GOT], [])


def test_a_late_answer_is_played_again() -> None:
    assert not trial_of([GOT], [LATE, LATE, GOT]).wrong_answers()


def test_an_answer_that_is_always_late_is_wrong() -> None:
    assert trial_of([GOT], [LATE]).wrong_answers()


def test_one_wrong_answer_in_time_fails_although_right_ones_follow() -> None:
    assert trial_of([GOT], [EMPTY, GOT]).wrong_answers() == [EMPTY]
    assert trial_of([GOT], [LATE, EMPTY, GOT]).wrong_answers() == [EMPTY]


def test_a_missing_frame_is_not_late() -> None:
    assert trial_of([GOT], [IN_VAIN, GOT]).wrong_answers() == [IN_VAIN]


def test_a_delay_excuses_nothing_in_a_scenario_without_times() -> None:
    trial = trial_of([GOT], [LATE, GOT], depends_on_time=False)
    assert trial.wrong_answers() == trial.ours == [LATE]


def test_a_listed_difference_must_be_there() -> None:
    listed = (f"- {GOT.transcript}", f"+ {EMPTY.transcript}")
    assert not trial_of([GOT], [EMPTY], listed).wrong_answers()
    assert trial_of([GOT], [GOT], listed).wrong_answers()


def test_an_accident_of_rabbitmqs_is_not_held_against_warren() -> None:
    assert not trial_of([IN_VAIN, EMPTY, GOT], [GOT], depends_on_time=False).wrong_answers()


def test_a_scenario_that_neither_broker_answers_is_wrong() -> None:
    assert trial_of([IN_VAIN], [IN_VAIN]).wrong_answers()
