"""Lists the ctest tests of a configured build directory."""

import json
import pathlib
import subprocess
import tempfile
from typing import Any


def listed_tests(build: pathlib.Path, configuration: str) -> list[dict[str, Any]]:
    """Returns ctest's description of each test. It has no command if the program does not exist."""
    # In the build directory itself, this would overwrite the log of a ctest that is running.
    with tempfile.TemporaryDirectory() as scratch:
        pathlib.Path(scratch, "CTestTestfile.cmake").write_text(f'subdirs("{build.resolve()}")\n')
        listing = subprocess.check_output(["ctest", "-C", configuration, "--show-only=json-v1"],
                                          cwd=scratch)
    return list(json.loads(listing)["tests"])
