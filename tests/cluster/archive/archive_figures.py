"""Load from warren-perf, and what is sampled beside it."""

import concurrent.futures
import contextlib
import json
import math
import os
import pathlib
import re
import subprocess
import threading
from collections.abc import Callable, Iterator, Sequence
from typing import Any

import timing
from catching_up import MIB
from fleet import Node
from metrics_page import Page, scrape
from warren_cluster import BUILD, HTTP_OFFSET


def load(nodes: Sequence[Node], seconds: float, rate: int = 0, queues: int = 6) -> dict[str, Any]:
    """Confirmed messages of 1 KiB, with consumers. Without a rate, as many as possible."""
    command = [BUILD / "broker/warren-perf", "--json", "--queue", "load", "--queues", queues,
               "--producers", queues, "--consumers", queues, "--confirm", 500, "--prefetch", 1000,
               "--ack-every", 1 if rate else 100, "--rate", rate, "--time", seconds,
               *(f"--uri=amqp://{node.host}:{node.port}" for node in nodes)]
    report = json.loads(subprocess.check_output(list(map(str, command)),
                                                timeout=seconds + timing.HANG_S))
    assert report["confirmed"] and not report["nacked"], report
    return dict(report)


@contextlib.contextmanager
def sampling(measure: Callable[[], float], period_s: float = 0.1) -> Iterator[list[float]]:
    samples: list[float] = []
    stopping = threading.Event()

    def run() -> None:
        samples.append(measure())
        while not stopping.wait(period_s):
            samples.append(measure())

    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(run)
        try:
            yield samples
        finally:
            stopping.set()
    running.result()


def percentile(values: Sequence[float], share: float) -> float:
    return sorted(values)[math.ceil(share * len(values)) - 1]


def metrics(node: Node) -> Page:
    return scrape(node.port + HTTP_OFFSET + 20)


def memory_mib(node: Node) -> float:
    """Resident, without the program's files."""
    status = pathlib.Path(f"/proc/{node.process.pid}/status").read_text()
    return int(re.findall(r"RssAnon:\s*(\d+)", status)[0]) / 1024


def disk_mib(node: Node) -> float:
    blocks = 0
    for folder, _, names in os.walk(node.data):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                blocks += os.stat(os.path.join(folder, name)).st_blocks
    return blocks * 512 / MIB
