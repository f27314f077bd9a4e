import pathlib
import shutil
from collections.abc import Iterator

import pytest
from fleet import SECRET, Fleet
from preload import compile_into

HERE = pathlib.Path(__file__).resolve().parent


@pytest.fixture(scope="session")
def faults(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The FOLDER of faulty_disk.c."""
    return compile_into(tmp_path_factory.mktemp("faults"), HERE / "faulty_disk.c")


@pytest.fixture
def fleet(tmp_path: pathlib.Path, faults: pathlib.Path) -> Iterator[Fleet]:
    with Fleet(tmp_path) as started:
        for node in started.nodes:
            node.within = ["env", f"LD_PRELOAD={faults}/faulty_disk.so"]
            node.common += [SECRET, "disk_free_limit.absolute = 50MB"]
        yield started
    print(started.logs())
    shutil.rmtree(tmp_path)
