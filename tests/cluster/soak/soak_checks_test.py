"""The soak notices lost, changed and doubled messages, stalled clients and nodes that end."""

import contextlib
import functools
import itertools
import signal
import subprocess
import time
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
from soak_cluster import FAULTS, random_faults, stop
from soak_ledger import Ledger
from soak_load import Load, Steps

wait = functools.partial(time.sleep, 0.01)


def check(ledger: Ledger) -> None:
    load = Load([])
    load.ledgers.append(ledger)
    load.finish(wait, limit_s=0)


def send(ledger: Ledger) -> bytes:
    with ledger.sending() as body:
        return body


def test_early_and_repeated_deliveries_and_unconfirmed_messages_are_accepted() -> None:
    ledger = Ledger("flow")
    with ledger.sending() as body:
        ledger.receive(body, 7)
    ledger.receive(body, 7)
    with contextlib.suppress(ConnectionError), ledger.sending():
        raise ConnectionError
    check(ledger)


def test_a_lost_message_is_named() -> None:
    ledger = Ledger("flow")
    for body in [send(ledger) for _ in range(3)][::2]:
        ledger.receive(body)
    with pytest.raises(AssertionError, match="flow has lost 1 messages, such as 1"):
        check(ledger)


@pytest.mark.parametrize("body", [send(Ledger("flow"))[:-1], send(Ledger("other")), b"aborted"],
                         ids=["cut", "misrouted", "aborted"])
def test_a_wrong_message_is_noticed(body: bytes) -> None:
    ledger = Ledger("flow")
    ledger.receive(body)
    with pytest.raises(AssertionError, match="flow delivered a wrong message"):
        check(ledger)


def test_a_message_at_two_offsets_is_noticed() -> None:
    ledger = Ledger("flow")
    body = send(ledger)
    for offset in (0, 1):
        ledger.receive(body, offset)
    with pytest.raises(AssertionError, match="flow has message 0 twice"):
        check(ledger)


@pytest.mark.parametrize("state", ["idle", "failing"])
def test_a_client_that_does_no_work_has_stalled(state: str) -> None:
    def client(node: str) -> Steps:
        assert node != "failing"
        yield node == "working"

    load = Load([])
    load.add_sender("working", client, ["working"], 0.01)
    load.check(wait)
    load.add_sender(state, client, [state], 0.01)
    with pytest.raises(AssertionError, match=f"{state} has stalled"):
        load.check(wait, limit_s=0.1)
    load.finish(wait)


def test_neither_a_stop_nor_a_kill_hides_a_crash() -> None:
    node: Any = SimpleNamespace(name="node", process=subprocess.Popen(["sleep", "60"]))
    with pytest.raises(AssertionError, match="node has stopped with -15"):
        stop(node, signal.SIGTERM)
    with pytest.raises(AssertionError, match="node has ended by itself"):
        stop(node, signal.SIGKILL)


def test_a_seed_repeats_its_faults_which_never_restart_the_first_node() -> None:
    first, again, other = (list(itertools.islice(random_faults(Random(seed)), len(FAULTS)))
                           for seed in (1, 1, 2))
    assert first == again != other
    assert {fault.kind for fault in first if 1 in fault.nodes} == {"freeze", "drain"}
