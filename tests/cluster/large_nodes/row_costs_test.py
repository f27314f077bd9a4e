"""Ten times the rows cost no more CPU or latency. Only a restart grows, and at most tenfold."""

import statistics
import time

import pytest
import timing
from catching_up import MIB, Writer, assert_states_agree, lead
from filled_stores import Rows, start
from metrics_page import scrape
from warren_cluster import wait_until

FEW, MANY = Rows("stream", 1, 10), Rows("stream", 1, 100)
RATE = 20_000  # messages a second
IDLE_S = 10
MOST_GROWTH = {"restart, s": 10, "idle CPU, ms/s": 1.2, "CPU, ms/MiB": 1.2, "confirm p99, ms": 1.2}


def cpu_ms(nodes):
    """The clocks are those of clock_getcpuclockid(3). /proc counts only in steps of 10 ms."""
    return sum(time.clock_gettime(~node.process.pid << 3 | 2) for node in nodes) * 1000


def await_scrub(nodes):
    """A pass of the smaller store lasts longer than the measurements, so both stores are compared
    while they are being scrubbed."""
    wait_until(lambda: all(scrape(node.port + 10020).sum("warren_store_scrubbed_bytes_total")
                           for node in nodes), interval=0.5, what="the scrub to begin")


def measure(stores, rows):
    queue = rows.names[0]
    with stores.cluster("costs", rows) as nodes:
        began = time.monotonic()
        start(nodes)
        restart_s = time.monotonic() - began
        lead(nodes[0], queue)
        await_scrub(nodes)

        before_idle = cpu_ms(nodes)
        time.sleep(IDLE_S)
        before_writing = cpu_ms(nodes)
        with Writer(nodes[0], queue, rows.kind, RATE) as writer:
            writer.await_windows(6)
        writing_ms = cpu_ms(nodes) - before_writing

        assert_states_agree(nodes[0])
        assert nodes[0].queues()[queue]["messages_ready"] == rows.messages + writer.confirmed()
    figures = {"restart, s": restart_s, "idle CPU, ms/s": (before_writing - before_idle) / IDLE_S,
               "CPU, ms/MiB": writing_ms / (writer.confirmed() * Writer.SIZE / MIB),
               "confirm p99, ms": writer.latency_ms("p99", 0, time.monotonic())}
    print(f"{rows}:", "; ".join(f"{name}: {value:.2f}" for name, value in figures.items()),
          flush=True)
    return figures


@pytest.mark.timing
def test_ten_times_the_rows_cost_little_more(stores):
    # The machine's speed drifts, so the smaller cluster is measured before and afterwards.
    before, many, after = (measure(stores, rows) for rows in (FEW, MANY, FEW))
    growth = {name: many[name] / statistics.mean((before[name], after[name])) for name in many}
    print("growth:", "; ".join(f"{name}: {value:.2f} times" for name, value in growth.items()))
    assert not [name for name in growth if not timing.at_most(growth[name], MOST_GROWTH[name])]
