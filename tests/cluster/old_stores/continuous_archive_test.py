"""The continuous archive of every release is restored with all its contents. The node's clock is
the real one, or a year later, so nothing may expire with the age of the archive."""

import pathlib
import shutil
import tarfile
from collections.abc import Iterator

import archiving
import pytest
import store_contents
from continuous_archive import LEVELS, check_own_part, file_of
from fleet import Fleet, Node
from store_contents import HALVES
from wrong_clock import WrongClocks

pytestmark = pytest.mark.parametrize("level", LEVELS)


@pytest.fixture
def node(tmp_path: pathlib.Path, level: int) -> Iterator[Node]:
    with tarfile.open(file_of(level)) as archive:
        archive.extractall(tmp_path)
    with Fleet(tmp_path) as fleet:
        archiving.enable_protocols(fleet.nodes)
        yield fleet.nodes[0]
    print(fleet.logs())
    shutil.rmtree(tmp_path)


def test_the_newest_moment_is_restored_a_year_later(node: Node, tmp_path: pathlib.Path,
                                                    level: int) -> None:
    clocks = WrongClocks(tmp_path)
    clocks.set(365 * 24 * 3600)
    node.within = ["env", f"LD_PRELOAD={clocks.library}"]
    archiving.restore(node, f"file:{tmp_path}/archive")
    store_contents.check(node, level)
    check_own_part(node, HALVES)


def test_an_earlier_moment_is_restored(node: Node, tmp_path: pathlib.Path) -> None:
    moment_ms = int((tmp_path / "moment").read_text())
    assert archiving.restore(node, f"file:{tmp_path}/archive", moment_ms) == moment_ms
    check_own_part(node, HALVES[:1])
