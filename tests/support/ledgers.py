"""Reads the ledgers of queues, and compares them with what clients have counted."""

import contextlib
import urllib.parse

from management import Management
from warren_cluster import wait_until


def counts_of(ledger: dict) -> dict[str, int]:
    """The counts above 0, by name. The ledger must balance."""
    removed = ledger["removed"]
    assert (ledger["opening"] + ledger["received"]
            == ledger["present"] + ledger["acknowledged"] + sum(removed.values())), ledger
    assert removed["dead_lettered"] == sum(ledger["dead_lettered"].values()), ledger
    totals = {name: count for name, count in ledger.items() if isinstance(count, int)}
    return {name: count for name, count in (totals | removed).items() if count}


def read_ledger(api: Management, queue: str, vhost: str = "/") -> dict[str, int] | None:
    """None while the queue does not exist, or its leader does not report one."""
    path = "/".join(urllib.parse.quote(word, safe="") for word in ("queues", vhost, queue))
    answer = api.ask("GET", path)
    assert answer.status in (200, 404), answer
    ledger = answer.body.get("ledger")
    return counts_of(ledger) if ledger else None


def expect_ledger(api: Management, queue: str, **counts: int) -> None:
    """Waits for these counts, because an ack has no reply. All others must be 0."""
    expected = {name: count for name, count in counts.items() if count}
    with contextlib.suppress(AssertionError):
        wait_until(lambda: read_ledger(api, queue) == expected, what=f"the ledger of {queue}")
    found = read_ledger(api, queue)
    assert found == expected, f"{queue}: {found} instead of {expected}"
