"""The soak notices lost, changed and doubled messages, wrong ledgers, stalled clients and nodes
that end."""

import contextlib
import functools
import itertools
import math
import signal
import subprocess
import time
from random import Random
from types import SimpleNamespace
from typing import Any

import pytest
from soak_balances import Reading, Rule, disagreement
from soak_cluster import FAULTS, random_faults, stop
from soak_kept import check_bodies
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
    ledger.new_body()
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


def test_senders_rest_during_a_pause_and_continue_after_it() -> None:
    def client(_node: str) -> Steps:
        yield True

    load = Load([])
    load.add_sender("sender", client, ["node"], 0.001)
    with load.paused(wait):
        assert not any(thread.is_alive() for thread in load.senders)
    before = load.progress["sender"]
    load.check(wait)
    assert load.progress["sender"] > before
    load.finish(wait)


@pytest.mark.parametrize(("found", "problem"), [
    (b"ac", None), (b"acbd", None), (b"abd", "has 1 of the 2 messages"), (b"ca", "the order"),
    (b"abbc", "twice"), (b"acx", "a wrong message")])
def test_a_restore_needs_what_was_confirmed_before_its_time(found: bytes, problem: str) -> None:
    confirmed_ms = {b"a": 10, b"b": math.inf, b"c": 19, b"d": 20}
    with pytest.raises(AssertionError, match=problem) if problem else contextlib.nullcontext():
        check_bodies("kept", [bytes([one]) for one in found], confirmed_ms, 20)


@pytest.mark.parametrize(("counts", "is_exact", "agrees"), [
    ({"received": 8, "acknowledged": 9, "duplicates": 1}, True, True),
    ({"received": 9, "acknowledged": 10}, False, True),
    ({"received": 9, "acknowledged": 10}, True, False),
    ({"received": 7, "acknowledged": 8}, False, False),
    ({"received": 8, "acknowledged": 8, "expired": 1}, True, False),
    ({"received": 8, "acknowledged": 8, "present": 1}, True, False)])
def test_a_ledger_must_change_as_the_clients_have_counted(counts: dict[str, int], is_exact: bool,
                                                          agrees: bool) -> None:
    first = Reading({("/", "jobs"): {"opening": 1, "received": 3, "acknowledged": 4}}, {"flow": 20})
    last = Reading({("/", "jobs"): {"opening": 1, **counts}, ("other", "jobs"): {"received": 1}},
                   {"flow": 25})
    assert (disagreement(Rule("jobs", ("flow",), is_exact=is_exact), first, last) is None) == agrees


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
    assert {fault.kind for fault in first if 1 in fault.nodes} == {
        "freeze", "drain", "cut", "cut one way"}
