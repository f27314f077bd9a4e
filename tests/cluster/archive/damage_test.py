"""A missing, damaged or foreign object fails the verification and the restore, which name it."""

import dataclasses
import pathlib
import shutil
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import archiving
import pytest
import timing
from archiving import REFUSED, refusal
from catching_up import MIB, publish
from fleet import Fleet, Node

# Each damage, and what the error calls the object.
DAMAGES = {"missing": "missing", "flipped": "damaged", "truncated": "truncated",
           "empty": "truncated", "swapped": "damaged", "foreign": "damaged"}
# Without its newest record, an archive is a valid older one.
CASES = [(kind, damage) for kind in ("bases", "states", "log", "records") for damage in DAMAGES
         if (kind, damage) != ("records", "missing")]


@dataclasses.dataclass
class Archives:
    own: pathlib.Path
    foreign: pathlib.Path  # another cluster has written it in the same way
    node: Node  # it runs


@pytest.fixture(scope="module")
def archives(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Archives]:
    root = tmp_path_factory.mktemp("archives")

    def write(node: Node, name: str) -> list[pathlib.Path]:
        """Returns the states and bases beyond the first of their groups. A stall of 10 s causes
        them, and the largest object may then not be needed."""
        for earlier in node.data, root / name:
            shutil.rmtree(earlier, ignore_errors=True)
        publish(node.start().ready(), "early", "quorum", 1, MIB)
        archiving.start_with_bases(node, root / name)
        publish(node, "late", "quorum", 1, 2 * MIB)  # the log before the bases is not needed
        archiving.await_moment(node)
        node.kill()
        return [later for kind in ("bases", "states") for group in root.glob(f"{name}/*/{kind}/*")
                for later in sorted(group.iterdir())[1:]]

    def write_once(node: Node, name: str) -> None:
        assert timing.repeat_after_stall(lambda: write(node, name), bool) == []

    with Fleet(root) as fleet:
        with ThreadPoolExecutor() as pool:
            list(pool.map(write_once, fleet.nodes, ("own", "foreign")))
        yield Archives(root / "own", root / "foreign", fleet.nodes[2].start().ready())
    shutil.rmtree(root)


def needed_object(archive: pathlib.Path, kind: str) -> pathlib.Path:
    """The newest record that has a moment, or else the largest object of that kind."""
    files = [path for path in archive.glob(f"*/{kind}/**/*") if path.is_file()]
    if kind == "records":
        return min(path for path in files if "-0-" not in path.name)
    return max(files, key=lambda path: path.stat().st_size)


def test_the_undamaged_archive_is_restored(archives: Archives, fleet: Fleet) -> None:
    verified = archives.node.rows("verify_archive", f"file:{archives.own}")
    assert verified["bytes"] == verified["total_bytes"] > 3 * MIB
    assert archiving.restore(node := fleet.nodes[0], verified["url"]) == verified["moment_ms"]
    assert [row["messages_ready"] for row in node.queues().values()] == [1, 1]


@pytest.mark.parametrize(("kind", "damage"), CASES)
def test_the_error_names_the_object(archives: Archives, fleet: Fleet, folder: pathlib.Path,
                                    url: str, kind: str, damage: str) -> None:
    shutil.copytree(archives.own, folder, dirs_exist_ok=True)
    victim = needed_object(folder, kind)
    content, middle = victim.read_bytes(), victim.stat().st_size // 2
    others = [path for path in folder.glob(f"*/{kind}/**/*") if path.is_file() and path != victim]
    victim.unlink()
    if damage != "missing":
        victim.write_bytes({
            "flipped": content[:middle] + bytes([content[middle] ^ 1]) + content[middle + 1:],
            "truncated": content[:-1], "empty": b"",
            "swapped": (others[0] if others else needed_object(folder, "log")).read_bytes(),
            "foreign": needed_object(archives.foreign, kind).read_bytes()}[damage])

    name, node = str(victim.relative_to(folder)), fleet.nodes[0]
    if damage == "missing":  # only the folder of an object with entries is known
        name = name[:name.index(kind) + len(kind)]
    for error in (archives.node.ctl("verify_archive", url, code=REFUSED),
                  refusal(archiving.begin_restore(node, url))):
        assert name in error and f"is {DAMAGES[damage]}" in error
    if kind == "records":  # the restore has not begun
        assert not list(node.data.rglob("CURRENT"))
    else:
        assert "unfinished restore" in refusal(node.start())
