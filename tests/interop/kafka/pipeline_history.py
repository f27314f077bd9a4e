"""What a consume-transform-produce pipeline has done, and the check of a reader's results.

A transaction writes COPIES results for each of its inputs, each to another partition.
"""

import collections
import dataclasses
from collections.abc import Iterable, Sequence
from typing import Literal, NamedTuple

COPIES = 2


class Result(NamedTuple):
    transaction: int
    input: int
    copy: int


@dataclasses.dataclass
class Transaction:
    number: int
    inputs: Sequence[int]
    # As its client knows it. It is unknown from the request to commit until a definite answer.
    outcome: Literal["aborted", "unknown", "committed"] = "aborted"

    def results(self) -> list[Result]:
        return [Result(self.number, one, copy) for one in self.inputs for copy in range(COPIES)]


def violations(inputs: int, transactions: Iterable[Transaction],
               results: Sequence[Result]) -> dict[str, list[object]]:
    """By kind. The inputs are numbered from 0, and `results` are all that one reader has seen."""
    found: dict[str, list[object]] = collections.defaultdict(list)
    unexplained = set(results)
    for transaction in transactions:
        seen = unexplained.intersection(transaction.results())
        unexplained -= seen
        if seen and transaction.outcome == "aborted":
            found["aborted"].append(transaction)
        if not seen and transaction.outcome == "committed":
            found["lost"].append(transaction)
        if 0 < len(seen) < len(transaction.results()):
            found["torn"].append(transaction)
    if unexplained:
        found["never written"] += sorted(unexplained)
    counts = collections.Counter((result.input, result.copy) for result in results)
    for number in range(inputs):
        most = max(counts[number, copy] for copy in range(COPIES))
        if most != 1:
            found["doubled" if most else "lost"].append(f"input {number}")
    return dict(found)
