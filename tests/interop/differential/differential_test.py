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
from trial import hold_trial
from verdicts import Verdicts

SCENARIOS = read_folder(pathlib.Path(__file__).resolve().parent / "scenarios")
REPLICATED = replicated(SCENARIOS)
LEAST = 300
MOST_WAVERED = AT_A_TIME  # one stall of the machine hits so many; more are no accident


def test_there_are_enough_scenarios():
    assert len(SCENARIOS) >= LEAST
    assert len(REPLICATED) >= LEAST


def test_the_lists_name_scenarios_that_exist():
    faults = list(Verdicts().faults({scenario.name for scenario in SCENARIOS}))
    assert not faults, "\n".join(faults)


@pytest.fixture(scope="session")
def wavered():
    """The scenarios to which Warren gave more than one answer."""
    return set()


def compare(contest, scenario, wavered):
    verdicts = contest.verdicts
    first = contest.theirs[scenario.name], contest.ours[scenario.name]
    if scenario.name in verdicts.pending:
        assert differences(*first), "works now: take it out of pending.txt"
        pytest.xfail(f"waits for {verdicts.pending[scenario.name]}")
    trial = hold_trial(first, lambda: contest.play_alone(scenario),
                       verdicts.differences.get(scenario.name, []))
    if len(trial.plays) > 1:
        print(f"{scenario.name} is played again by itself, after:", report(scenario, *first),
              sep="\n")
    if trial.warren_wavered:
        wavered.add(scenario.name)
    assert trial.agreed, report(scenario, *trial.plays[-1])


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)
def test_both_send_the_same_frames(contest, scenario, wavered):
    compare(contest, scenario, wavered)


@pytest.mark.parametrize("scenario", REPLICATED, ids=lambda scenario: scenario.name)
def test_replicated_queues_send_the_same_frames(replicated_contest, scenario, wavered):
    compare(replicated_contest, scenario, wavered)


def test_warren_hardly_ever_wavered(wavered):
    """A scenario waits for fixed times, so a node that is late answers differently."""
    assert timing.at_most(len(wavered), MOST_WAVERED), "\n".join(sorted(wavered))
