import os
import pathlib
import shutil

import pytest
from filled_stores import Stores


@pytest.fixture(scope="session")
def stores(tmp_path_factory):
    kept = os.environ.get("WARREN_TEST_LARGE_STORES")
    folder = pathlib.Path(kept) if kept else tmp_path_factory.mktemp("stores")
    yield Stores(folder)
    if not kept:
        shutil.rmtree(folder)
