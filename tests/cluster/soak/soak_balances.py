"""Checks that the queues' ledgers balance, and that they agree with the clients' counts.

The ledgers open under load. The comparison therefore covers the time between two readings, at which
the publishers pause and the consumers have received everything.
"""

import collections
import re
import time
from collections.abc import Mapping
from typing import NamedTuple

from ledgers import counts_of
from management import Management
from soak_load import STALL_S, Load
from warren_cluster import wait_until

CONSUMED, RETAINED = ("acknowledged",), ("present", "retention")
# The broker counts its own retries here too, which clients do not see.
UNCHECKED = ("duplicates", "refused")


class Rule(NamedTuple):
    queues: str  # a regular expression for the names in the vhost "/", whose counts are added
    flows: tuple[str, ...]  # each message that their consumers got was stored in these queues
    outcomes: tuple[str, ...] = CONSUMED  # the only counts that may change besides `received`
    # Otherwise a queue may store a message twice, or a consumer may lose one.
    is_exact: bool = True


RULES = [
    *(Rule(name, (name,)) for name in ("quorum", "priorities", "transactions", "amqp10", "stomp",
                                       "http", "aio-pika", "pika", "kombu", "proton")),
    *(Rule(name, (name,), is_exact=False)
      for name in ("dead-letters", "shovel", "federation", "stomp.py")),
    *(Rule(name, (name,), RETAINED) for name in ("amqp-stream", "stream", "rstream")),
    Rule("mqtt-subscription-readerqos1", ("mqtt",)),
    Rule("shovel-source", ("shovel",)),
    Rule("expiring", ("dead-letters",), ("dead_lettered",)),
    Rule("bounded", ("quorum", "transactions"), ("present", "max_length")),
    Rule(r"kafka-\d", ("kafka",), RETAINED),
    Rule(r"kafka-source-\d", ("kafka-transactions",), RETAINED),
    Rule(r"kafka-transactions-\d", ("kafka-transactions",), (*RETAINED, "rolled_back")),
    Rule(r"librdkafka-\d", ("librdkafka",), RETAINED, is_exact=False)]

Ledgers = dict[tuple[str, str], dict[str, int]]  # by vhost and queue


class Reading(NamedTuple):
    ledgers: Ledgers
    messages: Mapping[str, int]  # by flow, without repeated deliveries

    def counts(self, rule: Rule) -> collections.Counter[str]:
        return sum((collections.Counter(counts) for (vhost, name), counts in self.ledgers.items()
                    if vhost == "/" and re.fullmatch(rule.queues, name)), collections.Counter())


def read_ledgers(api: Management) -> Ledgers:
    """Every queue must have one, and it must balance."""
    def rows_with_ledgers() -> list[dict] | None:
        rows = api.get("queues?columns=vhost,name,ledger")
        return rows if all(row["ledger"] for row in rows) else None

    return {(row["vhost"], row["name"]): counts_of(row["ledger"])
            for row in wait_until(rows_with_ledgers, STALL_S, 1, "a ledger of every queue")}


def disagreement(rule: Rule, first: Reading, last: Reading) -> str | None:
    changes = last.counts(rule)
    changes.subtract(first.counts(rule))
    changed = {name: count for name, count in changes.items() if count and name not in UNCHECKED}
    stored = changes["received"] - changes["rolled_back"]
    messages = sum(last.messages[flow] - first.messages[flow] for flow in rule.flows)
    if (changed.keys() <= {"received", *rule.outcomes}
            and (stored == messages if rule.is_exact else stored >= messages)):
        return None
    return f"the ledger of {rule.queues} has changed by {changed} for {messages} messages"


def read(api: Management, load: Load) -> Reading:
    return Reading(read_ledgers(api), {flow.name: len(flow.received) for flow in load.ledgers})


def read_at_rest(api: Management, load: Load) -> Reading:
    """REQUIRES: the publishers are paused. Their unconfirmed messages may still be on their way."""
    def settled_reading() -> Reading | None:
        first = read(api, load)
        time.sleep(2)
        last = read(api, load)
        is_settled = first.messages == last.messages and all(
            first.counts(rule)["received"] == last.counts(rule)["received"]
            and ("present" in rule.outcomes or not last.counts(rule)["present"]) for rule in RULES)
        return last if is_settled else None

    return wait_until(settled_reading, STALL_S, what="the consumers to empty their queues")


def check(api: Management, load: Load, first: Reading) -> Reading:
    """REQUIRES: the publishers are paused. Returns the reading that agrees."""
    deadline = time.monotonic() + STALL_S
    while True:
        last = read(api, load)
        problems = [text for rule in RULES if (text := disagreement(rule, first, last))]
        if not problems:
            return last
        assert time.monotonic() < deadline, "; ".join(problems)
        time.sleep(1)
