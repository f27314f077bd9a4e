"""The stores and backups of every release open with all their contents. make_archive.py wrote them
with the releases' own programs."""

import pathlib
import shutil
import subprocess
import time
from collections.abc import Iterator

import level_6_contents
import older_peer
import pytest
import store_contents
import timing
from fleet import Fleet, Node
from store_contents import FIRST_WITH_BACKUPS, LEVELS
from warren_cluster import wait_until
from wrong_clock import WrongClocks

MARKED = "the store now requires a version"


@pytest.fixture
def fleet(tmp_path: pathlib.Path, level: int) -> Iterator[Fleet]:
    """The nodes' clocks continue shortly after the archive was written. Otherwise its sessions,
    offsets and records would expire some days later."""
    subprocess.run(["tar", "-xf", store_contents.archive_of(level), "--no-same-owner"],
                   cwd=tmp_path, check=True)
    written_at = max(file.stat().st_mtime for file in tmp_path.rglob("*") if file.is_file())
    clocks = WrongClocks(tmp_path)
    with store_contents.cluster_ports(), Fleet(tmp_path) as nodes:
        clocks.set(int(written_at + 60 - time.time()))
        for node in nodes.nodes:
            node.within = ["env", f"LD_PRELOAD={clocks.library}"]
        yield nodes
    print(nodes.logs())
    for node in nodes.nodes:
        shutil.rmtree(node.data, ignore_errors=True)


def with_old_stores(fleet: Fleet, part: str, level: int) -> list[Node]:
    nodes = fleet.nodes[:{"single": 1, "three": 3}[part]]
    store_contents.configure(nodes, level)
    for node in nodes:
        (node.data.parent / part / node.data.name).rename(node.data)
    return nodes


def start(nodes: list[Node]) -> None:
    for node in nodes:
        node.start()
    for node in nodes:
        node.ready()


def check_store(node: Node, level: int) -> None:
    if level >= 6:
        level_6_contents.check_store(node)
    store_contents.check(node, level)


@pytest.mark.parametrize("level", LEVELS)
@pytest.mark.parametrize("part", ["single", "three"])
def test_a_store_opens_after_a_full_stop(fleet: Fleet, part: str, level: int) -> None:
    nodes = with_old_stores(fleet, part, level)
    start(nodes)
    check_store(nodes[-1], level)


@pytest.mark.parametrize("level", LEVELS)
def test_two_of_three_nodes_suffice(fleet: Fleet, level: int) -> None:
    nodes = with_old_stores(fleet, "three", level)
    nodes.pop(level % 3)
    start(nodes)
    check_store(nodes[0], level)


@pytest.mark.parametrize("level", [2])
def test_the_missing_node_joins_after_the_raise(fleet: Fleet, level: int) -> None:
    first, second, late = with_old_stores(fleet, "three", level)
    start([first, second])
    start([late])
    first.kill()
    store_contents.check(late, level)


@pytest.mark.parametrize("level", [3])
def test_a_crash_during_the_raise_loses_nothing(fleet: Fleet, level: int) -> None:
    nodes = with_old_stores(fleet, "three", level)
    for node in nodes:
        node.start()
    wait_until(lambda: any(MARKED in node.log() for node in nodes), interval=0.002, what="a mark")
    for node in nodes:
        node.kill()
    start(nodes)
    store_contents.check(nodes[0], level)


@pytest.mark.parametrize("level", [4])
def test_a_rolling_upgrade_stops_at_its_first_node(fleet: Fleet, level: int) -> None:
    nodes = upgraded, older, _ = with_old_stores(fleet, "three", level)
    with older_peer.announcing(older, level):
        older.start()
        assert upgraded.start().process.wait(timing.HANG_S) != 0
    assert "too old for a rolling upgrade to this one. Stop all nodes" in upgraded.log()
    assert MARKED not in upgraded.log()
    start(nodes)
    store_contents.check(upgraded, level)


@pytest.mark.parametrize("level", [one for one in LEVELS if one >= FIRST_WITH_BACKUPS])
def test_a_backup_is_restored(fleet: Fleet, tmp_path: pathlib.Path, level: int) -> None:
    node = fleet.nodes[0]
    store_contents.configure([node], level)
    node.start().ready().ctl("restore", tmp_path / "backup")
    if level >= 6:
        level_6_contents.check_backup(node)
    store_contents.check(node, level)
