import pathlib
import shutil
from collections.abc import Iterator

import pytest
from fleet import SECRET, Fleet
from preload import compile_into

HERE = pathlib.Path(__file__).resolve().parent


@pytest.fixture(scope="session")
def sync_delays(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The FOLDER of sync_delay.c."""
    return compile_into(tmp_path_factory.mktemp("syncs"), HERE / "sync_delay.c")


@pytest.fixture
def fleet(tmp_path: pathlib.Path, sync_delays: pathlib.Path) -> Iterator[Fleet]:
    with Fleet(tmp_path) as started:
        for node in started.nodes:
            node.within = ["env", f"LD_PRELOAD={sync_delays}/sync_delay.so"]
            node.common += [SECRET, "disk_free_limit.absolute = 50MB"]
        yield started
    print(started.logs())
    shutil.rmtree(tmp_path)
