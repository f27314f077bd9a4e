"""Prints the Ninja targets that the suites of real nodes need.

    suite_targets.py BUILD

They are everything but the programs of the unit, scenario, simulation and fuzz layers, so a new
program is built without being listed. If a suite uses one of those programs, nothing is left out.
Run it in the root of the source tree.
"""

import json
import pathlib
import re
import subprocess
import sys
from typing import Any

from listing import listed_tests

COMPILED_LAYERS = {"unit", "scenario", "codecs", "simulation", "fuzz"}
LEFT_OUT = r"tests\W+(unit_|(scenario|simulation|fuzz)\b)"


def inputs_of(build: pathlib.Path, target: str) -> list[str]:
    answer = subprocess.check_output(["ninja", "-C", build, "-t", "query", target], text=True)
    return re.findall(r"^    (?:\|+ )?(\S+)$", answer.partition("\n  outputs:")[0], re.MULTILINE)


def is_suite(test: dict[str, Any]) -> bool:
    labels = {label for one in test.get("properties", []) if one["name"] == "LABELS"
              for label in one["value"]}
    return bool(labels) and not labels & COMPILED_LAYERS


def users_of_left_out_programs(build: pathlib.Path) -> list[str]:
    in_build = re.compile(re.escape(str(build.resolve())) + "/" + LEFT_OUT)
    tests = [test["name"] for test in listed_tests(build, "Full")
             if is_suite(test) and ("command" not in test or in_build.search(json.dumps(test)))]
    scripts = [str(path) for path in pathlib.Path("tests").rglob("*.py")
               if path.parent.name != "runner"
               and re.search(r"BUILD\W+" + LEFT_OUT, path.read_text())]
    return tests + scripts


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    build = pathlib.Path(sys.argv[1])
    if users := users_of_left_out_programs(build):
        print(f"Building all programs, for {', '.join(users)}", file=sys.stderr)
        print("all")
        return
    for target in inputs_of(build, "all") + inputs_of(build, "tests/all"):
        if target != "tests/all" and not re.match(LEFT_OUT, target):
            print(target)


if __name__ == "__main__":
    main()
