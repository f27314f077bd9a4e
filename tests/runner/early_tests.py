"""Prints a pattern of the tests that can run before the background build has finished.

    early_tests.py BUILD

They are the scripts that need no C++ test program. Those that need the released server are included
only if it has been built before. Run it in the root of the source tree.
"""

import json
import re
import subprocess
import sys
from typing import Any

SCRIPT_LAYERS = {"cluster", "interop", "manual", "web", "tidy"}


def is_early(test: dict[str, Any], has_release: bool) -> bool:
    properties = {one["name"]: one["value"] for one in test.get("properties", [])}
    labels = set(properties.get("LABELS", []))
    if not labels or not labels <= SCRIPT_LAYERS or "FIXTURES_SETUP" in properties:
        return False
    return has_release or "released" not in properties.get("FIXTURES_REQUIRED", [])


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    listing = json.loads(subprocess.check_output(["ctest", "--show-only=json-v1"], cwd=sys.argv[1]))
    has_release = subprocess.call([sys.executable, "tests/cluster/released.py", "--exists"]) == 0
    early = [test["name"] for test in listing["tests"] if is_early(test, has_release)]
    print("|".join(map(re.escape, early)))


if __name__ == "__main__":
    main()
