"""Who can read the files of a node that is started with the usual umask."""

import pathlib
import stat

from one_node import Node
from programs import PORT
from warren_cluster import wait_until


def mode_of(path: pathlib.Path) -> int:
    return stat.S_IMODE(path.lstat().st_mode)


def test_a_new_store_is_private_and_an_open_one_stays_open(tmp_path: pathlib.Path) -> None:
    data = tmp_path / "shared" / "data"

    def open_to_all() -> set[pathlib.Path]:
        return {path for path in (data, *data.rglob("*")) if mode_of(path) & stat.S_IRWXO}

    for _ in ("the first start", "a restart"):
        with Node(PORT, settings={"data_dir": data}, umask=0o022) as node:
            node.wait().log.unlink()  # as logrotate does
            wait_until(lambda: node.serves() and node.log.exists(), interval=0.3)
            wait_until(lambda: mode_of(node.log) == 0o644)
        assert open_to_all() == set()
    assert (mode_of(data.parent), mode_of(data / "store")) == (0o755, 0o750)

    (data / "store").chmod(0o755)
    with Node(PORT, settings={"data_dir": data}, umask=0o022) as node:
        node.wait()
    assert {data / "store", data / "store" / "CURRENT"} <= open_to_all()
