"""Every scenario is played against RabbitMQ and against Warren; they must send the same frames,
but for what tolerated.txt lists and pending.txt waits for. Those with queues are played
once more with durable ones, which three nodes of Warren replicate."""

import pathlib

import pytest
import timing
from comparer import differences, report
from contest import AT_A_TIME
from replicated import replicated
from scenario import read_folder
from verdicts import Verdicts

SCENARIOS = read_folder(pathlib.Path(__file__).resolve().parent / "scenarios")
REPLICATED = replicated(SCENARIOS)
LEAST = 300
MOST_LATE = AT_A_TIME  # one stall of the machine hits so many; more are no accident

pytestmark = pytest.mark.timing  # the limit of the last case counts the results of the others


def test_there_are_enough_scenarios():
    assert len(SCENARIOS) >= LEAST
    assert len(REPLICATED) >= LEAST


def test_the_lists_name_scenarios_that_exist():
    faults = list(Verdicts().faults({scenario.name for scenario in SCENARIOS}))
    assert not faults, "\n".join(faults)


@pytest.fixture(scope="session")
def late():
    """The scenarios whose first answer from Warren differed because it was late."""
    return set()


def compare(contest, scenario, late):
    verdicts = contest.verdicts
    first = contest.transcripts(scenario.name)
    if scenario.name in verdicts.pending:
        assert differences(*first), "works now: take it out of pending.txt"
        pytest.xfail(f"waits for {verdicts.pending[scenario.name]}")
    trial = contest.hold_trial(scenario)
    if len(trial.theirs) > 1:
        print(f"{scenario.name} is played again by itself, after:", report(scenario, *first),
              sep="\n")
    wrong = trial.wrong_answers()
    assert not wrong, report(scenario, trial.theirs[-1].transcript, wrong[0].transcript)
    if not trial.is_right(trial.ours[0]):
        late.add(scenario.name)


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)
def test_both_send_the_same_frames(contest, scenario, late):
    compare(contest, scenario, late)


@pytest.mark.parametrize("scenario", REPLICATED, ids=lambda scenario: scenario.name)
def test_replicated_queues_send_the_same_frames(replicated_contest, scenario, late):
    compare(replicated_contest, scenario, late)


def test_warren_was_hardly_ever_late(late):
    """A scenario waits for fixed times, so a node that is late answers differently."""
    assert timing.at_most(len(late), MOST_LATE), "\n".join(sorted(late))
