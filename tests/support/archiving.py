"""What an operator does with the continuous archive, on the nodes of a Fleet."""

import datetime
import pathlib
import re
import time
from collections.abc import Callable, Iterable
from typing import Any

import timing
from fleet import SERVER, Node
from management import Management
from warren_cluster import HTTP_OFFSET, wait_until

OFFSETS = {"mqtt": 5000, "stream": 5020, "stomp": 15000, "kafka": 15020}
RESTORED = re.compile(r"restored cluster '.*' to (\S+Z):")
# A node that starts without settings gets those of its last start, which name other nodes.
ALONE = "log.console = true"
REFUSED = 65  # warrenctl's exit code


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def time_text(ms: int) -> str:
    seconds = datetime.datetime.fromtimestamp(ms // 1000, datetime.UTC)
    return f"{seconds:%Y-%m-%dT%H:%M:%S}.{ms % 1000:03}Z"


def api(node: Node, login: str = "guest:guest") -> Management:
    return Management(node.port + HTTP_OFFSET, login, node.host)


def address(node: Node, protocol: str) -> tuple[str, int]:
    return node.host, node.port + OFFSETS[protocol]


def enable_protocols(nodes: Iterable[Node]) -> None:
    for node in nodes:
        node.common.append("kafka.group_initial_rebalance_delay = 0")
        for name, offset in OFFSETS.items():
            node.common += [f"{name}.enabled = true",
                            f"{name}.listeners.tcp.default = {node.host}:{node.port + offset}"]


def status(node: Node) -> dict[str, Any]:
    return dict(api(node).get("warren/archive"))


def await_status(node: Node, condition: Callable[[dict[str, Any]], object],
                 seconds: float = timing.HANG_S, changing: bool = False) -> dict[str, Any]:
    """With `changing`, it keeps the catalog busy, because an idle cluster has few moments."""
    found: dict[str, Any] = {}

    def holds() -> object:
        if changing:
            api(node).do("PUT", "permissions/%2F/guest",
                         dict.fromkeys(("configure", "write", "read"), ".*"))
        found.update(status(node))
        return condition(found)

    try:
        wait_until(holds, seconds, 0.1, "the archive's status")
    except AssertionError as error:
        raise AssertionError(f"{error}; it is {found}") from None
    return found


def await_moment(node: Node, seconds: float = timing.HANG_S) -> int:
    """Returns the time of an archived moment that has everything which is confirmed now."""
    now = now_ms()
    return int(await_status(node, lambda found: (found["newest_ms"] or 0) > now, seconds,
                            changing=True)["newest_ms"])


def start(node: Node, url: str, *options: object, interval: str = "100ms") -> int:
    node.ctl("start_archive", "--interval", interval, *options, url)
    return await_moment(node)


def start_with_bases(node: Node, folder: pathlib.Path) -> int:
    """A young cluster's archive has only log. After this, a restore needs a base and a state of
    each group instead, because the retention has passed once."""
    start(node, f"file:{folder}", "--keep", "10s")
    groups = len(api(node).get("warren/groups"))
    await_status(node, lambda _: len(list(folder.glob("*/states/*"))) == groups,
                 10 + timing.HANG_S, changing=True)
    return start(node, f"file:{folder}", "--keep", "7d")


def lose(nodes: list[Node]) -> None:
    """All are killed at once, and their disks are deleted."""
    for node in nodes:
        node.process.kill()
    for node in nodes:
        node.wipe()


def begin_restore(node: Node, url: str, until_ms: int | None = None,
                  server: pathlib.Path = SERVER) -> Node:
    """The node's log begins again, and the earlier one is kept beside it."""
    log = node.kill().data.with_suffix(".log")
    if log.exists():
        log.rename(log.with_suffix(f".{time.time_ns()}.log"))
    until = ["--until", time_text(until_ms)] if until_ms else []
    return node.start(ALONE, server=server, arguments=["--restore-archive", url, *until])


def restore(node: Node, url: str, until_ms: int | None = None, server: pathlib.Path = SERVER,
            seconds: float = timing.HANG_S) -> int:
    """Returns the printed time, when the node serves."""
    begin_restore(node, url, until_ms, server)
    wait_until(lambda: RESTORED.search(node.log()) or node.process.poll() is not None, seconds,
               0.02, "the restore")
    printed = RESTORED.search(node.log())
    assert printed, node.log()
    node.ready()
    return round(datetime.datetime.fromisoformat(printed[1]).timestamp() * 1000)


def refusal(node: Node) -> str:
    """Why the node's last start has failed."""
    assert node.process.wait(timing.HANG_S) == 1, node.log()
    _, found, reason = node.log().rpartition("cannot start: ")
    assert found, node.log()
    return reason


def files_in(folder: pathlib.Path) -> dict[str, tuple[int, int]]:
    """The size and the time of each. Nothing may delete files meanwhile."""
    return {str(path.relative_to(folder)): (path.stat().st_size, path.stat().st_mtime_ns)
            for path in folder.rglob("*") if path.is_file()}
