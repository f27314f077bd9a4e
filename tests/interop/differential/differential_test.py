"""Every scenario is played against RabbitMQ and against Warren; they must send the same frames,
but for what docs/wire-differences.md lists and pending.txt waits for. Those with queues are played
once more with durable ones, which three nodes of Warren replicate."""

import pathlib

import pytest

from comparer import differences, report
from replicated import replicated
from scenario import read_folder
from verdicts import Verdicts

SCENARIOS = read_folder(pathlib.Path(__file__).resolve().parent / "scenarios")
REPLICATED = replicated(SCENARIOS)
LEAST = 300
TRIES_ALONE = 2
MOST_PLAYED_AGAIN = 5  # more than these are no accident


def test_there_are_enough_scenarios():
    assert len(SCENARIOS) >= LEAST
    assert len(REPLICATED) >= LEAST


def test_the_lists_name_scenarios_that_exist():
    faults = list(Verdicts().faults({scenario.name for scenario in SCENARIOS}))
    assert not faults, "\n".join(faults)


def check_rabbitmq(contest):
    wrong = [f"{name}\n{transcript}" for name, transcript in contest.theirs.items()
             if "(waited in vain" in transcript or "(could not be played" in transcript]
    assert not wrong, "\n\n".join(wrong)


@pytest.fixture(scope="session")
def played_again():
    """The scenarios that `compare` had to play again."""
    return set()


def compare(contest, scenario, played_again):
    verdicts = contest.verdicts
    theirs, ours = contest.theirs[scenario.name], contest.ours[scenario.name]
    found = differences(theirs, ours)
    if scenario.name in verdicts.pending:
        assert found, "works now: take it out of pending.txt"
        pytest.xfail(f"waits for {verdicts.pending[scenario.name]}")
    wanted = verdicts.differences.get(scenario.name, [])
    # Eight scenarios at a time make either broker late now and then: what differs only then is no
    # difference between the two.
    for _ in range(TRIES_ALONE):
        if found == wanted:
            break
        print(f"{scenario.name} is played again by itself, for there differed:", *found, sep="\n")
        played_again.add(scenario.name)
        theirs, ours = contest.play_alone(scenario)
        found = differences(theirs, ours)
    assert found == wanted, report(scenario, theirs, ours)


def test_rabbitmq_sends_what_every_scenario_waits_for(contest):
    check_rabbitmq(contest)


@pytest.mark.parametrize("scenario", SCENARIOS, ids=lambda scenario: scenario.name)
def test_both_send_the_same_frames(contest, scenario, played_again):
    compare(contest, scenario, played_again)


def test_rabbitmq_sends_it_with_durable_queues_as_well(replicated_contest):
    check_rabbitmq(replicated_contest)


@pytest.mark.parametrize("scenario", REPLICATED, ids=lambda scenario: scenario.name)
def test_replicated_queues_send_the_same_frames(replicated_contest, scenario, played_again):
    compare(replicated_contest, scenario, played_again)


def test_hardly_any_scenario_had_to_be_played_again(played_again):
    assert len(played_again) <= MOST_PLAYED_AGAIN, "\n".join(sorted(played_again))
