"""Both brokers with every scenario played against them, once a run: as it is written,
and with replicated queues."""

import contextlib
import os

import pytest
from contest import Contest
from replicated import replicated

IMITATED = "3.10."  # Debian 12's; another version differs by itself
OTHERS_ALLOWED = os.environ.get("WARREN_TEST_OTHER_RABBITMQ") == "1"  # README.md tells what it does


def check_version(version):
    if version.startswith(IMITATED):
        return
    if OTHERS_ALLOWED:
        pytest.skip(f"RabbitMQ here is {version}; {IMITATED}x is imitated")
    pytest.exit(f"RabbitMQ here is {version}; {IMITATED}x is imitated, so nothing can be compared. "
                "WARREN_TEST_OTHER_RABBITMQ=1 skips it.", returncode=1)


@contextlib.contextmanager
def brokers(nodes):
    os.sync()  # what earlier tests wrote would slow Warren's commits
    with Contest(nodes) as contest:
        check_version(contest.version())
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
