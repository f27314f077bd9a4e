"""One loss of a cluster under load, with a folder, and whether its count notices what it must."""

import collections

import pytest
from cluster_loss import lose_and_restore
from fleet import Fleet
from loss_check import CHAIN, FLOWS, Found, read_journal, violations

MOMENT_MS = 25
# Each flow has two numbers that were confirmed before the moment, and a third that was later.
JOURNAL = "".join(f"{name} sent {ms}\n{name} confirmed {ms + 1}\n"
                  for ms in (10, 20, 30) for name in FLOWS)


def complete() -> Found:
    names = ("first", "second", "outbox", "dead", "amqp10", "stomp", "mqtt", "stream",
             "kafka-offsets-0", *(f"kafka-transactions-{index}" for index in range(3)))
    return collections.defaultdict(list, {name: [1, 2] for name in names} | {
        CHAIN[0]: [1], CHAIN[1]: [2], "inbox": [3], "kafka-transactions offset": [2],
        "kafka-offsets offset": [2]})


def test_a_consistent_cut_passes() -> None:
    assert violations(read_journal(JOURNAL, MOMENT_MS), complete()) == []


@pytest.mark.parametrize(("name", "numbers", "words"), [
    ("mqtt", [1], "mqtt ends at 1"), ("stream", [1, 2, 3, 4], "3 were sent"),
    ("stomp", [1, 2, 2], "2 in place of 3"), ("amqp10", [2, 1], "2 in place of 1"),
    (CHAIN[3], [4], "4 in place of 3"), ("dead", [2, 3], "2 in place of 1"),
    ("second", [1, 2, 3], "AMQP transaction is torn"), ("inbox", [2, 3], "2 in place of 3"),
    ("kafka-transactions-2", [1, 2, 3], "Kafka transaction is torn"),
    ("kafka-transactions offset", [3], "Kafka transaction is torn"),
    ("kafka-offsets offset", [1], "offset is 1"), ("kafka-offsets offset", [3], "offset is 3")])
def test_a_violation_is_noticed(name: str, numbers: list[int], words: str) -> None:
    found = complete()
    found[name] = numbers
    [problem] = violations(read_journal(JOURNAL, MOMENT_MS), found)
    assert words in problem


def test_a_cluster_is_lost_under_load(fleet: Fleet, url: str) -> None:
    lose_and_restore(fleet, url, 5)
