"""Reads the findings of a node, and puts load on it."""

import concurrent.futures
import contextlib
import subprocess
import threading
from collections.abc import Callable, Iterable, Iterator
from typing import Any

import timing
from fleet import Node
from management import Management
from warren_cluster import BUILD, HTTP_OFFSET, wait_until

Finding = tuple[str, str | None]  # the kind, and the queue, node or vhost that it concerns


def api(node: Node, login: str = "guest:guest") -> Management:
    return Management(node.port + HTTP_OFFSET, login)


def finding_of(row: dict[str, Any]) -> Finding:
    return row["kind"], row.get("queue") or row.get("node") or row.get("vhost")


def findings(node: Node, login: str = "guest:guest") -> set[Finding]:
    return set(map(finding_of, api(node, login).get("warren/problems")))


def tolerated() -> tuple[str, ...]:
    """A busy machine can rightly cause these findings, so only a timed run expects none of them."""
    return () if timing.limits_apply() else (
        "slow_fsync", "disk_stalled", "replica_lag", "node_down", "no_leader", "not_serving")


def untolerated(found: Iterable[Finding]) -> set[Finding]:
    kinds = tolerated()
    return {finding for finding in found if finding[0] not in kinds}


def await_finding(node: Node, kind: str, subject: str | None = None) -> None:
    wait_until(lambda: (kind, subject) in findings(node), interval=0.1, what=kind)


def await_health(node: Node) -> None:
    """A slow disk is reported for as long as the machine is busy."""
    wait_until(lambda: all(kind == "slow_fsync" for kind, _ in findings(node)), interval=0.1,
               what="the findings to end")


@contextlib.contextmanager
def repeating(*actions: Callable[[], None]) -> Iterator[None]:
    """Runs each action up to ten times a second on its own thread, so none slows the others."""
    stopping = threading.Event()

    def repeat(action: Callable[[], None]) -> None:
        while not stopping.wait(0.1):
            action()

    with concurrent.futures.ThreadPoolExecutor(len(actions)) as pool:
        runs = [pool.submit(repeat, action) for action in actions]
        try:
            yield
        finally:
            stopping.set()
    for run in runs:
        run.result()


def perf(node: Node, options: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen([BUILD / "broker/warren-perf", "--size", "16", "--warmup", "0",
                             "--uri", f"amqp://guest:guest@{node.host}:{node.port}",
                             *options.split()])
