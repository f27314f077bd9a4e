"""The weights of consistent-hash bindings may take half of a node's memory, and no more."""

import contextlib

import memory_budget_test as budget
import pytest
from amqp_codec import method
from memory_cap import MemoryCap

LIMIT = 384 << 20  # enough for seven exchanges with the largest weight

pytestmark = budget.pytestmark


def bind(client, number):
    client.send(method(1, "queue.bind", queue="q", exchange=f"x{number}", routing_key="100000"))


@pytest.mark.slow
def test_concurrent_binds_are_accepted_only_while_they_fit(monkeypatch):
    monkeypatch.setattr(budget, "LIMIT", LIMIT)
    with MemoryCap(LIMIT) as cap:
        if not cap.before:
            pytest.skip("not applicable: this machine allows no memory limit")
    with budget.capped_node(LIMIT), contextlib.ExitStack() as stack:
        clients = [stack.enter_context(budget.connect()) for _ in range(20)]
        for number, client in enumerate(clients):
            client.send(method(1, "exchange.declare", exchange=f"x{number}",
                               type="x-consistent-hash"))
            client.expect(40, 11)
        for number in range(6):
            bind(clients[0], number)
            clients[0].expect(50, 21)
        for number in range(6, 20):
            bind(clients[number], number)
        refused = {}
        for number in range(6, 20):
            try:
                clients[number].expect(50, 21)
            except AssertionError as error:
                refused[number] = str(error)
        assert len(refused) == 13
        assert all("memory for x-consistent-hash" in text for text in refused.values()), refused
        bind(clients[0], 0)  # A repeated binding adds nothing.
        clients[0].expect(50, 21)
        clients[0].send(method(1, "exchange.delete", exchange="x0"))
        clients[0].expect(40, 21)
        bind(clients[0], min(refused))
        clients[0].expect(50, 21)
