"""Remembers which slow suites have passed, by a hash of their inputs (inputs.txt).

    pass_cache.py begin BUILD     notes the hashes; prints a pattern of the tests to skip
    pass_cache.py record BUILD    records the suites that passed in BUILD/results*.xml

Passes are kept in ${XDG_CACHE_HOME:-~/.cache}/warren/passes, so all checkouts share them.
"""

import hashlib
import json
import os
import pathlib
import re
import subprocess
import sys
from xml.etree import ElementTree

ROOT = pathlib.Path(__file__).resolve().parents[2]
# They name paths and the number of jobs, not what is tested.
IGNORED_VARIABLES = {"WARREN_TEST_PYTHON", "WARREN_TEST_JOBS", "WARREN_TEST_PHASES"}


def passes() -> pathlib.Path:
    home = os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache"
    return pathlib.Path(home) / "warren" / "passes"


def read_inputs(table: str, tests: list[str]) -> dict[str, tuple[str, ...]]:
    """Returns the input paths of each test that the table lists."""
    lines = [line.split(": ") for line in table.splitlines() if line and not line.startswith("#")]
    common = " ".join(paths for pattern, paths in lines if pattern == "*").split()
    inputs = {}
    for test in tests:
        own = [paths for pattern, paths in lines if pattern != "*" and re.fullmatch(pattern, test)]
        if own:
            inputs[test] = (*common, *" ".join(own).split())
    return inputs


def output_of(*command: str, cwd: pathlib.Path) -> str:
    return subprocess.run(command, cwd=cwd, capture_output=True, text=True, check=True).stdout


def hash_files(root: pathlib.Path, paths: tuple[str, ...]) -> str:
    """Covers names, contents and executable bits, of uncommitted files too."""
    for path in paths:
        if not (root / path).exists():
            sys.exit(f"tests/runner/inputs.txt names {path}, which does not exist")
    listed = output_of("git", "ls-files", "-zco", "--exclude-standard", "--", *paths, cwd=root)
    digest = hashlib.sha256()
    for name in sorted(set(listed.split("\0"))):
        file = root / name
        if file.is_file():
            digest.update(f"{name}\0{os.access(file, os.X_OK)}\0".encode())
            digest.update(hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()


def describe_build(build: pathlib.Path) -> str:
    """The compiler, its options, and the variables that change what tests do."""
    cache = (build / "CMakeCache.txt").read_text(encoding="utf-8")
    options = re.findall(r"^(?:CMAKE_BUILD_TYPE|CMAKE_CXX_FLAGS\w*|WARREN_\w+):(?!\w*PATH).*",
                         cache, re.MULTILINE)
    compiler = re.findall(r"^CMAKE_CXX_COMPILER:\w+=(.*)", cache, re.MULTILINE)[0]
    variables = sorted(f"{name}={value}" for name, value in os.environ.items()
                       if name.startswith("WARREN_TEST_") and name not in IGNORED_VARIABLES)
    return "\n".join([output_of(compiler, "--version", cwd=build), *options, *variables])


def hash_suites(root: pathlib.Path, build: pathlib.Path, tests: list[str]) -> dict[str, str]:
    if not (root / ".git").exists():
        return {}  # without git the files cannot be listed, so everything runs
    inputs = read_inputs((root / "tests/runner/inputs.txt").read_text(encoding="utf-8"), tests)
    files = {paths: hash_files(root, paths) for paths in set(inputs.values())}
    described = describe_build(build)
    return {test: hashlib.sha256(f"{test}\0{described}\0{files[paths]}".encode()).hexdigest()
            for test, paths in inputs.items()}


def begin(root: pathlib.Path, build: pathlib.Path, tests: list[str]) -> list[str]:
    hashes = hash_suites(root, build, tests)
    (build / "input-hashes.json").write_text(json.dumps(hashes), encoding="utf-8")
    return [test for test, key in hashes.items() if (passes() / key).exists()]


def record(root: pathlib.Path, build: pathlib.Path) -> None:
    """A pass counts only if the suite's inputs did not change during the run. A failure deletes an
    earlier pass."""
    before = json.loads((build / "input-hashes.json").read_text(encoding="utf-8"))
    after = hash_suites(root, build, list(before))
    status = {case.get("name"): case.get("status") for results in build.glob("results*.xml")
              for case in ElementTree.parse(results).iter("testcase")}
    skipped = build / "skipped-clients.txt"
    if status.get("interop_clients") == "run" and skipped.exists() and skipped.stat().st_size:
        del status["interop_clients"]
    passes().mkdir(parents=True, exist_ok=True)
    for test, key in before.items():
        if status.get(test) == "fail":
            (passes() / key).unlink(missing_ok=True)
        elif status.get(test) == "run" and after.get(test) == key:
            (passes() / key).write_text(test + "\n", encoding="utf-8")


def main() -> None:
    if len(sys.argv) != 3 or sys.argv[1] not in ("begin", "record"):
        sys.exit(__doc__)
    build = pathlib.Path(sys.argv[2])
    if sys.argv[1] == "begin":
        listing = json.loads(output_of("ctest", "--show-only=json-v1", cwd=build))
        print("|".join(begin(ROOT, build, [test["name"] for test in listing["tests"]])))
    else:
        record(ROOT, build)


if __name__ == "__main__":
    main()
