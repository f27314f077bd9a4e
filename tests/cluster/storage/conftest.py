import pathlib
import shutil
import subprocess
from collections.abc import Iterator

import pytest
from fleet import SECRET, Fleet

HERE = pathlib.Path(__file__).resolve().parent


@pytest.fixture(scope="session")
def faults(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The FOLDER of faulty_disk.c."""
    folder = tmp_path_factory.mktemp("faults")
    subprocess.run([shutil.which("clang-19") or "cc", "-shared", "-fPIC", f'-DFOLDER="{folder}"',
                    HERE / "faulty_disk.c", "-o", folder / "faulty_disk.so"], check=True)
    return folder


@pytest.fixture
def fleet(tmp_path: pathlib.Path, faults: pathlib.Path) -> Iterator[Fleet]:
    with Fleet(tmp_path) as started:
        for node in started.nodes:
            node.within = ["env", f"LD_PRELOAD={faults}/faulty_disk.so"]
            node.common += [SECRET, "disk_free_limit.absolute = 50MB"]
        yield started
    print(started.logs())
    shutil.rmtree(tmp_path)
