"""Consume-transform-produce pipelines through a node's kill, and their history checker."""

import pytest
from pipeline_history import Result, Transaction, violations
from pipeline_load import checked_pipelines

ABORTED = Transaction(0, [0], "aborted")
COMMITTED = Transaction(1, [0], "committed")
UNKNOWN = Transaction(2, [1], "unknown")
REPEATED = Transaction(3, [1], "unknown")
GOOD = COMMITTED.results() + UNKNOWN.results()


@pytest.mark.parametrize(("results", "expected"), [
    (GOOD, {}),
    (COMMITTED.results() + REPEATED.results(), {}),
    (COMMITTED.results(), {"lost": ["input 1"]}),
    (GOOD + GOOD[:1], {"doubled": ["input 0"]}),
    (GOOD + REPEATED.results(), {"doubled": ["input 1"]}),
    (ABORTED.results() + UNKNOWN.results(), {"aborted": [ABORTED], "lost": [COMMITTED]}),
    (GOOD[1:], {"torn": [COMMITTED]}),
    (GOOD[:-1] + REPEATED.results()[-1:], {"torn": [UNKNOWN, REPEATED]}),
    ([*GOOD, Result(1, 2, 0)], {"never written": [Result(1, 2, 0)]})])
def test_the_checker_finds_exactly_the_violations(results, expected):
    assert violations(2, [ABORTED, COMMITTED, UNKNOWN, REPEATED], results) == expected


def test_each_input_has_its_results_once_after_a_kill(cluster):
    with checked_pipelines(cluster) as await_results:
        cluster.kill(2)
        try:
            await_results()
        finally:
            cluster.resume(2)
