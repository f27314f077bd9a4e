"""The hosted workflows pass actionlint, and only call the project's scripts."""

import os
import pathlib
import re
import subprocess

import conda_forge
import pytest
from packages import Unavailable

ROOT = pathlib.Path(__file__).resolve().parents[2]
WORKFLOWS = sorted(ROOT.glob(".github/workflows/*.yml"))


def test_actionlint_finds_nothing():
    try:
        folder = conda_forge.fetch("actionlint=1.7", "actionlint-1.7", "bin/actionlint")
    except Unavailable as reason:
        pytest.skip(str(reason))
    assert WORKFLOWS
    done = subprocess.run([folder / "bin/actionlint", *WORKFLOWS], cwd=ROOT, text=True,
                          capture_output=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def test_each_step_is_one_call_of_a_script():
    commands = [command for path in WORKFLOWS
                for command in re.findall(r"^[ -]+run:(.*)", path.read_text(), re.MULTILINE)]
    assert commands
    for command in commands:
        assert not re.search(r"[;&|>`]|\$\(", command), command
        script = re.sub(r"\.devcontainer/run( --privileged)?", "", command).split()[0]
        assert (ROOT / script).is_file() and os.access(ROOT / script, os.X_OK), command


def test_each_shard_is_a_job_of_the_full_run():
    table = (ROOT / "tests/runner/shards.txt").read_text()
    shards = re.findall(r"(?m)^([\w-]+) +(?:ci|full) ", table)
    [jobs] = re.findall(r"shard: \[([^]]+)]", (ROOT / ".github/workflows/full.yml").read_text())
    assert jobs.replace(",", " ").split() == shards
