"""Who can read the files of a node that is started with the usual umask."""

import pathlib
import stat

from one_node import Node
from programs import PORT
from warren_cluster import wait_until


def mode_of(path: pathlib.Path) -> int:
    return stat.S_IMODE(path.lstat().st_mode)


def test_new_and_older_stores_are_closed_to_other_users(tmp_path: pathlib.Path) -> None:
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

    # As older releases left them, and with what Kubernetes' fsGroup adds.
    (data / "store.kept-1").mkdir()
    (data / "store.kept-1" / "000001.log").touch()
    for store in data.glob("store*"):
        store.chmod(0o2775)
        for file in store.iterdir():
            file.chmod(0o664)
    with Node(PORT, settings={"data_dir": data}, umask=0o022) as node:
        node.wait()
    assert open_to_all() == set()
    assert (mode_of(data / "store"), mode_of(data / "store" / "warren-lock")) == (0o2770, 0o660)
