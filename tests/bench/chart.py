"""Draws the README's chart from the table that `compare` writes into the performance page.

    python3 tests/bench/chart.py

It measures nothing.
"""

import pathlib
import re

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOC = ROOT / "docs/reference/performance.md"
CHART = ROOT / "docs/images/comparison.svg"

BROKERS = (("Warren", "#1f6fb5"), ("RabbitMQ 4.2", "#e8a15a"))
RATE, CPU, P50, P99 = range(4)  # the table's columns after the workload

# Each row is a label, the start of the workload's name in the table, and a column.
PANELS = {
    "Throughput: messages per second (longer is better)": (
        ("Fanout to 10 queues, 1 KiB (deliveries)", "Fanout", RATE),
        ("1 queue, prefetch 1, 256 B", "Prefetch 1", RATE),
        ("1 queue, 16 B", "1 queue, 16 B", RATE),
        ("10 queues, 1 KiB", "10 queues", RATE),
        ("1 queue, 1 KiB", "1 queue, 1 KiB", RATE),
        ("Transient queue, 16 B", "Transient", RATE),
        ("1 queue, 16 KiB", "1 queue, 16 KiB", RATE)),
    "Latency and idle cost (shorter is better)": (
        ("Median latency at 1,000 messages/s, ms", "Fixed rate of 1,000", P50),
        ("p99 latency at 1,000 messages/s, ms", "Fixed rate of 1,000", P99),
        ("Median latency at full speed, 1 KiB, ms", "1 queue, 1 KiB", P50),
        ("p99 latency at full speed, 1 KiB, ms", "1 queue, 1 KiB", P99),
        ("CPU of an idle node, µs per second", "Idle node", CPU)),
}

WIDTH, MARGIN = 760, 16
BARS_LEFT, LONGEST_BAR, BAR_HEIGHT, ROW_HEIGHT = 300, 380, 13, 36


def figures(page: str, workload: str, column: int) -> tuple[str, str]:
    """Warren's and RabbitMQ's figure, as the table prints them."""
    (row,) = re.findall(rf"^\| {re.escape(workload)}[^|]* \| (.* / .*) \|$",
                        page.partition("| Warren / RabbitMQ")[2].partition("\n\n")[0], re.M)
    ours, theirs = row.split(" | ")[column].partition(" = ")[0].split(" / ")
    return ours, theirs


def text(x: float, y: float, content: str, style: str = "") -> str:
    return f'<text x="{x:.0f}" y="{y:.0f}"{style and " " + style}>{content}</text>'


def bar(x: float, y: float, width: float, colour: str) -> str:
    return f'<rect x="{x}" y="{y}" width="{width:.1f}" height="{BAR_HEIGHT}" fill="{colour}"/>'


def draw_row(top: int, label: str, printed: tuple[str, str]) -> list[str]:
    values = [float(figure.replace(",", "")) for figure in printed]
    shapes = [text(BARS_LEFT - 10, top + BAR_HEIGHT + 4, label, 'text-anchor="end"')]
    for index, (_, colour) in enumerate(BROKERS):
        y, width = top + index * (BAR_HEIGHT + 1), LONGEST_BAR * values[index] / max(values)
        shapes += [bar(BARS_LEFT, y, width, colour),
                   text(BARS_LEFT + width + 6, y + BAR_HEIGHT - 2, printed[index])]
    return shapes


def draw(page: str) -> str:
    shapes = []
    for index, (name, colour) in enumerate(BROKERS):
        x = BARS_LEFT + index * 100
        shapes += [bar(x, MARGIN, BAR_HEIGHT, colour), text(x + 19, MARGIN + 11, name)]
    y = MARGIN + BAR_HEIGHT
    for title, rows in PANELS.items():
        shapes.append(text(MARGIN, y + 24, title, 'font-size="14" font-weight="bold"'))
        y += 38
        for label, workload, column in rows:
            shapes += draw_row(y, label, figures(page, workload, column))
            y += ROW_HEIGHT
    shapes.append(text(MARGIN, y + 14, "Three nodes and the load generator share two cores and "
                       "one disk. Each pair of bars has its own scale.", 'fill="#59636e"'))
    height = y + 14 + MARGIN
    return "\n".join([
        f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" '
        f'viewBox="0 0 {WIDTH} {height}" font-family="sans-serif" font-size="12" fill="#1f2328">',
        "<title>Warren compared with RabbitMQ 4.2</title>",
        f'<rect width="{WIDTH}" height="{height}" fill="#ffffff"/>', *shapes, "</svg>\n"])


def rewrite() -> None:
    CHART.write_text(draw(DOC.read_text()))


if __name__ == "__main__":
    rewrite()
