"""The table of faults in docs/internals/benchmarks.md, which the long test runs update."""

import pathlib
import re

DOC = pathlib.Path(__file__).resolve().parents[2] / "docs/internals/benchmarks.md"


def put(row: str) -> None:
    """Replaces the row of the same fault, or appends the row to the table of faults."""
    fault = row.split(" | ")[0]
    text, found = re.subn(rf"^{re.escape(fault)} \|.*$", lambda _: row, DOC.read_text(), flags=re.M)
    if not found:
        table = re.search(r"^\| Fault \|.*(\n\|.*)*", text, flags=re.M)
        assert table, f"{DOC} has no table of faults"
        text = f"{text[:table.end()]}\n{row}{text[table.end():]}"
    DOC.write_text(text)


def put_untimed(fault: str, rounds: int, confirmed: int, broken: int) -> None:
    """For a fault that spares no client, or costs none any time."""
    put(f"| {fault} | {rounds} | – | – | {confirmed or '–'} | {broken} |")
