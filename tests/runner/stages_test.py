"""stages.sh on a small CMake project: every test runs once, and every failure fails the run."""

import pathlib
import subprocess

import pytest

STAGES = pathlib.Path(__file__).with_name("stages.sh").resolve()
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(stages NONE)
enable_testing()
add_subdirectory(tests)
"""
TESTS = """
set(step sh ${CMAKE_SOURCE_DIR}/step)
add_custom_target(programs ALL COMMAND ${step} build)
foreach(name cluster interop unit simulation lint release upgrade unlabelled)
  add_test(NAME ${name} COMMAND ${step} ${name})
endforeach()
foreach(name cluster interop unit simulation)
  set_tests_properties(${name} PROPERTIES LABELS ${name})
endforeach()
set_tests_properties(lint PROPERTIES LABELS "tidy;clang-tidy")
set_tests_properties(release PROPERTIES LABELS cluster FIXTURES_SETUP released)
set_tests_properties(upgrade PROPERTIES LABELS cluster FIXTURES_REQUIRED released)
"""
# The build ends only after the early tests have run.
STEP = """
cd "$(dirname "$0")"
while [ $1 = build ] && ! grep -qsx interop steps; do sleep 0.05; done
echo $1 >> steps
[ ! -e $1.fails ]
"""
LATE = ["lint", "release", "simulation", "unit", "unlabelled", "upgrade"]


def run(root: pathlib.Path, skipped: str = "", has_release: bool = False) -> tuple[int, list[str]]:
    (root / "tests/cluster").mkdir(parents=True)
    for name, text in {"CMakeLists.txt": PROJECT, "tests/CMakeLists.txt": TESTS, "step": STEP,
                       "tests/cluster/released.py": f"exit({not has_release})"}.items():
        (root / name).write_text(text)
    subprocess.run(["cmake", "-G", "Ninja", "-B", "build"], cwd=root, check=True)
    # At the lowest priority, the background would take long on a busy machine.
    script = ('set -eu; source "$0"; phase() { :; }; at_low_priority=(setsid); '
              'trap stop_background EXIT; run_stages "$@" || exit')
    done = subprocess.run(["bash", "-c", script, STAGES, root / "build", skipped, "ctest"],
                          cwd=root, check=False, timeout=120)
    return done.returncode, (root / "steps").read_text().split()


def test_every_test_runs_once_and_only_early_tests_run_before_the_build_ends(tmp_path):
    status, steps = run(tmp_path)
    assert status == 0
    assert steps[:3] == ["cluster", "interop", "build"]
    assert sorted(steps[3:]) == LATE


def test_a_cached_release_lets_its_tests_run_early(tmp_path):
    status, steps = run(tmp_path, has_release=True)
    assert status == 0
    assert sorted(steps) == sorted(["build", "cluster", "interop", *LATE])
    early = (tmp_path / "build/results.xml").read_text()
    assert 'name="upgrade"' in early
    assert 'name="release"' not in early


def test_each_stage_leaves_out_skipped_tests(tmp_path):
    status, steps = run(tmp_path, "cluster|upgrade|simulation")
    assert status == 0
    assert sorted(steps) == ["build", "interop", "lint", "release", "unit", "unlabelled"]


@pytest.mark.parametrize("step", ["cluster", "build", "unit", "simulation"])
def test_a_failure_in_any_stage_fails_the_run(tmp_path, step):
    (tmp_path / f"{step}.fails").touch()
    status, steps = run(tmp_path)
    assert status != 0
    assert sorted(steps[3:]) == ([] if step == "build" else LATE)
