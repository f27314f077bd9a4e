"""Importing this makes tests/support, tests/cluster and the web UI's build scripts importable."""

import pathlib
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]

sys.path += [str(ROOT / folder) for folder in ("tests/support", "tests/cluster", "broker/web")]
