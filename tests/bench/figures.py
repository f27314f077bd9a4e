"""The figures that `compare` measures, their targets, and the Markdown tables that show both."""

import dataclasses
import statistics
from collections.abc import Sequence

from cloud import ADDED_ROUND_TRIP_MS, ADDED_SYNC_MS, Delays

CLOUD_FACTOR = 1.3  # a confirm may take this many times one sync plus one round trip
COLUMNS = {"rate": "Per second", "cpu_us": "CPU per message, µs",
           "p50_ms": "Latency p50, ms", "p99_ms": "Latency p99, ms",
           "confirm_p50_ms": "Confirm p50, ms", "confirm_p99_ms": "Confirm p99, ms",
           "read_bytes": "Bytes read from files per message"}
TARGET_NAMES = {"rate": "rate", "cpu_us": "CPU", "p50_ms": "p50", "p99_ms": "p99"}


@dataclasses.dataclass
class Figures:
    cpu_us: float | None = None  # of all nodes, for each message
    rate: float | None = None
    p50_ms: float | None = None
    p99_ms: float | None = None
    confirm_p50_ms: float | None = None
    confirm_p99_ms: float | None = None
    read_bytes: float | None = None


@dataclasses.dataclass
class Target:
    field: str
    bound: float  # the minimum of a rate, or the maximum of any other figure
    relative: bool = True  # a multiple of RabbitMQ's figure, or else milliseconds

    def verdict(self, ours: Figures, theirs: Figures, floor: Figures) -> str:
        is_minimum = self.field == "rate"
        goal = (f"{TARGET_NAMES[self.field]} {'≥' if is_minimum else '≤'} {show(self.bound)}"
                f"{'×' if self.relative else ' ms'}")
        figure = getattr(ours, self.field)
        unit = getattr(theirs, self.field) if self.relative else 1
        if figure is None or not unit:
            return f"{goal}: not measured"
        value = figure / unit
        met = value >= self.bound if is_minimum else value <= self.bound
        return f"{goal}: {outcome(met, figure, getattr(floor, self.field), unit)}"


def cloud_verdict(ours: Figures, floor: Figures, delays: Delays) -> str:
    sum_ms = delays.sync_ms + delays.round_trip_ms
    goal = f"confirm p50 ≤ {CLOUD_FACTOR} × ({delays.sync_ms:.3f} + {delays.round_trip_ms:.3f}) ms"
    if ours.confirm_p50_ms is None:
        return f"{goal}: not measured"
    if ours.confirm_p50_ms < ADDED_SYNC_MS + ADDED_ROUND_TRIP_MS:
        return f"{goal}: **invalid**, faster than the added delays"
    met = ours.confirm_p50_ms <= CLOUD_FACTOR * sum_ms
    return f"{goal}: {outcome(met, ours.confirm_p50_ms, floor.confirm_p50_ms, sum_ms)}"


def cloud_ratio(ours: Figures, floor: Figures, delays: Delays) -> str:
    if ours.confirm_p50_ms is None:
        return ""
    sum_ms = delays.sync_ms + delays.round_trip_ms
    ratio = show(ours.confirm_p50_ms / sum_ms)
    if floor.confirm_p50_ms is None:
        return ratio
    return f"{ratio} (floor {show(floor.confirm_p50_ms / sum_ms)})"


def outcome(met: bool, ours: float, floor: float | None, unit: float) -> str:
    of_floor = "" if floor is None else f", floor {show(floor / unit)}"
    return f"{'met' if met else '**missed**'} ({show(ours / unit)}{of_floor})"


def medians(runs: Sequence[Figures]) -> Figures:
    """A figure that one of the runs lacks has no median."""
    return Figures(*(None if None in values else statistics.median(values)
                     for values in zip(*map(dataclasses.astuple, runs), strict=True)))


def show(value: float | None) -> str:
    if value is None:
        return "–"
    return f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def cell(field: str, sides: Sequence[Figures]) -> str:
    values = [getattr(side, field) for side in sides]
    if all(value is None for value in values):
        return "–"
    text = " / ".join(map(show, values))
    if field in ("rate", "cpu_us") and len(values) == 2 and all(values):
        text += f" = **{show(values[0] / values[1])}**"
    return text


def summary(sides: Sequence[Figures]) -> str:
    """One line, with the first side's ratios to the second."""
    parts = []
    for field, name in TARGET_NAMES.items():
        values = [getattr(side, field) for side in sides[:2]]
        if all(values):
            ratio = f" = {show(values[0] / values[1])}" if len(values) == 2 else ""
            parts.append(f"{name} {' / '.join(map(show, values))}{ratio}")
    return "; ".join(parts)


def table(heading: str, rows: dict[str, list[Figures]], verdicts: dict[str, str],
          fields: Sequence[str] = tuple(COLUMNS), verdict_heading: str = "Target") -> str:
    """Both dictionaries are keyed by title. Empty columns are left out."""
    fields = [field for field in fields if any(cell(field, row) != "–" for row in rows.values())]
    lines = [[heading, *(COLUMNS[field] for field in fields),
              *([verdict_heading] if verdicts else [])]]
    lines.append(["---"] * len(lines[0]))
    for title, sides in rows.items():
        lines.append([title, *(cell(field, sides) for field in fields),
                      *([verdicts[title] or "–"] if verdicts else [])])
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)
