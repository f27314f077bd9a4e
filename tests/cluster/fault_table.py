"""The table of faults in docs/guarantees.md, which the long forms of the tests keep."""

import pathlib
import re

DOC = pathlib.Path(__file__).resolve().parents[2] / "docs" / "guarantees.md"


def put(row: str) -> None:
    """In the place of the row of the same fault, or last."""
    fault = row.split(" | ")[0]
    text, found = re.subn(rf"^{re.escape(fault)} \|.*$", lambda _: row, DOC.read_text(), flags=re.M)
    if not found:
        last = list(re.finditer(r"^\| .* \|$", text, flags=re.M))[-1]
        text = f"{text[:last.end()]}\n{row}{text[last.end():]}"
    DOC.write_text(text)


def put_untimed(fault: str, rounds: int, confirmed: int, broken: int) -> None:
    """For a fault that spares no client, or costs none any time."""
    put(f"| {fault} | {rounds} | – | – | {confirmed or '–'} | {broken} |")
