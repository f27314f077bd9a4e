"""Compares two observations, and describes their differences. It knows no broker."""

import dataclasses
import re
from collections.abc import Collection, Iterable, Iterator
from typing import Any

# Nested dictionaries, by feature, kind and subject. Any other value is compared as a whole.
Observation = dict[str, Any]
ABSENT = "(absent)"
FAILURE = "failure"  # the kind under which an observer's exception is recorded
SHOWN_FOR_A_FEATURE = 12


@dataclasses.dataclass(frozen=True)
class Loss:
    """Something that the manual says these transitions do not keep."""

    transitions: Collection[str]
    page: str  # below docs/, with the anchor of the section
    reason: str
    # A regular expression, which is searched in "KIND > SUBJECT > ...". Without one, the whole
    # feature is lost, and is not observed.
    path: str = ""
    becomes: str | None = None  # the only value that may be found there, if the manual names one


@dataclasses.dataclass(frozen=True)
class Difference:
    feature: str
    keys: tuple[Any, ...]
    expected: Any
    found: Any

    @property
    def path(self) -> str:
        return " > ".join(map(str, self.keys))

    def is_also_found_in(self, observation: Observation) -> bool:
        value: Any = observation
        for key in (self.feature, *self.keys):
            value = value.get(key, ABSENT) if isinstance(value, dict) else ABSENT
        return not any(unequal_values(value, self.found))

    def is_covered_by(self, losses: Iterable[Loss]) -> bool:
        return self.path != FAILURE and any(
            re.search(loss.path, self.path) and loss.becomes in (None, self.found)
            for loss in losses)


def unequal_values(expected: Any, found: Any, keys: tuple[Any, ...] = (),
                   ) -> Iterator[tuple[tuple[Any, ...], Any, Any]]:
    if isinstance(expected, dict) and isinstance(found, dict):
        for key in expected | found:
            yield from unequal_values(expected.get(key, ABSENT), found.get(key, ABSENT),
                                      (*keys, key))
    elif repr(expected) != repr(found):  # 1, 1.0 and True differ
        yield keys, expected, found


def compare(expected: Observation, found: Observation) -> list[Difference]:
    """What a failed observer did not reach is not listed beside its failure."""
    return [Difference(feature, *one) for feature in expected | found
            for one in unequal_values(expected.get(feature, {}), found.get(feature, {}))
            if one[2] is not ABSENT or FAILURE not in found.get(feature, {})]


def abbreviate(value: Any) -> str:
    text = value if isinstance(value, str) else repr(value)
    return text if len(text) <= 600 else f"{text[:400]} ... {text[-200:]}"


def describe(differences: list[Difference]) -> str:
    lines = []
    for feature in dict.fromkeys(one.feature for one in differences):
        own = [one for one in differences if one.feature == feature]
        lines.append(f"{feature} ({len(own)}):")
        for one in own[:SHOWN_FOR_A_FEATURE]:
            lines += [f"  {one.path}", f"    expected: {abbreviate(one.expected)}",
                      f"    found:    {abbreviate(one.found)}"]
    return "\n".join(lines)
