"""Fails if a test file is in no shard and is not among the manual checks of the page on tests.

    forgotten_tests.py ROOT BUILD

A Python test belongs to a run if a ctest test names it, or gives its folder to pytest. A C++ test
does if the build compiles it. BUILD need only be configured.
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
from typing import Any

PAGE = "docs/internals/tests.md"
PATTERNS = ("*_test.py", "*_long.py", "*_test.cpp", "*_fuzz.cpp")


def listed_tests(build: pathlib.Path) -> list[dict[str, Any]]:
    """Returns ctest's description of each test. It has no command if the program does not exist."""
    # In the build directory itself, this would overwrite the log of a ctest that is running.
    with tempfile.TemporaryDirectory() as scratch:
        pathlib.Path(scratch, "CTestTestfile.cmake").write_text(f'subdirs("{build.resolve()}")\n')
        listing = subprocess.check_output(["ctest", "-C", "Full", "--show-only=json-v1"],
                                          cwd=scratch)
    return list(json.loads(listing)["tests"])


def files_run_by(command: list[str]) -> set[pathlib.Path]:
    named: set[pathlib.Path] = set()
    ignored: set[pathlib.Path] = set()
    for previous, word in zip(["", *command], command, strict=False):
        if word.startswith("/") and "::" not in word:  # one case does not count as its file
            path = pathlib.Path(word).resolve()
            is_collected = "pytest" in command and path.is_dir()
            files = set(path.rglob("*_test.py")) if is_collected else {path}
            (ignored if previous == "--ignore" else named).update(files)
    return named - ignored


def compiled_files(root: pathlib.Path, build: pathlib.Path) -> set[pathlib.Path]:
    commands = json.loads((build / "compile_commands.json").read_text(encoding="utf-8"))
    sources = {pathlib.Path(command["file"]).resolve() for command in commands}
    return sources | {root / name for unit in sources if unit.parent.name == "unity"
                      for name in re.findall(r'#include "(.+)"', unit.read_text(encoding="utf-8"))}


def manual_checks(root: pathlib.Path) -> set[pathlib.Path]:
    section = (root / PAGE).read_text(encoding="utf-8").partition("\n## Manual checks\n")[2]
    return {root / name for name in re.findall(r"tests/[\w/]+\.py", section.partition("\n## ")[0])}


def main() -> int:
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    root, build = (pathlib.Path(argument).resolve() for argument in sys.argv[1:])
    known = compiled_files(root, build) | manual_checks(root)
    for test in listed_tests(build):
        known |= files_run_by(test.get("command", []))
    forgotten = {path for pattern in PATTERNS for path in (root / "tests").rglob(pattern)} - known
    for path in sorted(forgotten):
        print(f"{path.relative_to(root)}: no run has this test. Add it to a CMakeLists.txt, or to "
              f"the manual checks in {PAGE}.")
    return 1 if forgotten else 0


if __name__ == "__main__":
    sys.exit(main())
