"""Both brokers with every scenario played against them, once a run: as it is written,
and with replicated queues."""

import contextlib
import os

import pytest
from contest import Contest
from rabbitmq import why_not_pinned
from replicated import replicated


@contextlib.contextmanager
def brokers(nodes):
    if reason := why_not_pinned():
        pytest.skip(reason)
    os.sync()  # what earlier tests wrote would slow Warren's commits
    with Contest(nodes) as contest:
        yield contest


@pytest.fixture(scope="session")
def contest():
    with brokers(nodes=1) as contest:
        contest.play_all()
        yield contest


@pytest.fixture(scope="session")
def replicated_contest():
    with brokers(nodes=3) as contest:
        contest.scenarios = replicated(contest.scenarios)
        contest.play_all()
        yield contest
