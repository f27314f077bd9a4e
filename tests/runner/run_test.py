"""tests/run on a small CMake project, whose programs and tests only record that they ran."""

import os
import pathlib
import shutil
import subprocess
import sys

import pytest

TESTS = pathlib.Path(__file__).resolve().parents[1]
PRESETS = ("release", "codecs-asan", "fuzz", "asan-ubsan", "tsan", "no-unity")
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small NONE)
enable_testing()
add_subdirectory(tests)
"""
LAYERS = """
cmake_path(GET CMAKE_BINARY_DIR FILENAME preset)
set(step sh ${CMAKE_SOURCE_DIR}/step ${preset})
add_custom_target(server ALL COMMAND ${step} build_server)
add_custom_target(unit_queue ALL COMMAND ${step} build_units)
foreach(target proto_sources codec_tests fuzzers)
  add_custom_target(${target} COMMAND ${step} build_${target})
endforeach()
function(test name labels)
  add_test(NAME ${name} ${ARGN} COMMAND ${step} ${name})
  set_tests_properties(${name} PROPERTIES LABELS "${labels}")
endfunction()
test(lint tidy)
test(clang_tidy "tidy;clang-tidy")
test(unit unit)
test(few_seeds "simulation;quick")
test(more_seeds simulation CONFIGURATIONS Full)
test(each_protocol "interop;quick" CONFIGURATIONS Quick)
test(cluster_ready "cluster;timing")
test(upgrade cluster)
test(cluster_released_program cluster)
test(unlabelled "")
test(packages packages CONFIGURATIONS Full)
test(bench bench CONFIGURATIONS Bench)
set_tests_properties(cluster_released_program PROPERTIES FIXTURES_SETUP released)
set_tests_properties(upgrade PROPERTIES FIXTURES_REQUIRED released)
if(preset STREQUAL codecs-asan)
  test(codec codecs)
elseif(preset STREQUAL fuzz)
  test(fuzzer fuzz)
endif()
"""
# A test passes unless there is a script NAME.sh that does something else.
STEP = """
cd "$(dirname "$0")"
[ $1 = release ] || prefix=$1/
echo "${prefix:-}$2${WARREN_TEST_TIMING:+ timed}" >> steps
[ ! -e $2.sh ] || . ./$2.sh
"""
BEGINNING = [{"lint"}, {"build_server", "build_units"}, {"unit"}]
CODECS = [{"codecs-asan/build_codec_tests"}, {"codecs-asan/codec"}]
DEFAULT = [*BEGINNING, *CODECS, {"cluster_released_program"},
           {"cluster_ready", "upgrade", "unlabelled", "few_seeds", "clang_tidy"}]


class Project:
    def __init__(self, root):
        self.root = root
        shutil.copytree(TESTS / "runner", root / "tests/runner")
        shutil.copy(TESTS / "run", root / "tests")
        presets = ", ".join(f'{{"name": "{name}", "generator": "Ninja", '
                            f'"binaryDir": "build/{name}"}}' for name in PRESETS)
        for name, text in {
            "CMakeLists.txt": PROJECT, "tests/CMakeLists.txt": LAYERS, "step": STEP, "steps": "",
            "CMakePresets.json": f'{{"version": 6, "configurePresets": [{presets}]}}',
            "deploy/install-packages": '#!/bin/sh\nbasename -s .txt "$@" > lists',
            "tests/requirements.txt": "", "build/venv/installed.txt": "",
            "build/venv/bin/pip": "#!/bin/sh",
            "build/venv/bin/python3": f'#!/bin/sh\nexec {sys.executable} "$@"',
            # At the lowest priority, the background would take long on a busy machine.
            "tests/runner/background.sh":
                (TESTS / "runner/background.sh").read_text() + "at_low_priority=(setsid)\n",
        }.items():
            self.write(name, text)

    def write(self, name, text):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        path.chmod(0o755)

    def run(self, *arguments, **variables):
        inherited = {name: value for name, value in os.environ.items()
                     if name != "CI" and not name.startswith("WARREN_")}
        return subprocess.run([self.root / "tests/run", *arguments], env=inherited | variables,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              check=False)

    def check_steps(self, groups):
        """Each step ran once, and the groups ran in this order."""
        steps = (self.root / "steps").read_text().splitlines()
        for group in groups:
            assert set(steps[:len(group)]) == group
            del steps[:len(group)]
        assert steps == []

    def package_lists(self):
        return set((self.root / "lists").read_text().split()[2:])


@pytest.fixture
def project(tmp_path):
    return Project(tmp_path)


def test_the_quick_run_has_no_limits_on_times_and_installs_only_linters(project):
    done = project.run("quick", WARREN_TEST_TIMING="1")
    assert done.returncode == 0, done.stdout
    project.check_steps([*BEGINNING, {"few_seeds", "each_protocol"}])
    assert project.package_lists() == {"tidy"}
    assert done.stdout.endswith("\n4 passed, 0 failed, 0 skipped\n")


def test_the_default_run_has_cheap_stages_first_and_each_after_its_build(project):
    done = project.run()
    assert done.returncode == 0, done.stdout
    project.check_steps(DEFAULT)
    assert project.package_lists() == {"tidy", "cluster", "interop", "web", "manual", "network"}


def test_the_full_run_times_the_suites_and_has_the_other_builds(project):
    done = project.run("full")
    assert done.returncode == 0, done.stdout
    project.check_steps([
        *BEGINNING, *CODECS, {"few_seeds", "more_seeds", "clang_tidy"},
        {"cluster_released_program"},
        {"upgrade", "unlabelled", "packages"}, {"cluster_ready timed"},
        {"fuzz/build_fuzzers"}, {"fuzz/fuzzer"},
        {"asan-ubsan/build_server", "asan-ubsan/build_units"},
        {"asan-ubsan/unit", "asan-ubsan/few_seeds", "asan-ubsan/each_protocol"},
        {"tsan/build_server"}, {"tsan/cluster_ready"},
        {"no-unity/build_server", "no-unity/build_units"}])
    assert project.package_lists() >= {"clients", "packages", "tsan"}


@pytest.mark.parametrize("arguments, steps, lists", [
    ("unit scenario", BEGINNING[1:], set()),
    ("tidy", [{"build_proto_sources"}, {"lint", "clang_tidy"}], {"tidy"}),
    ("cluster -- -R upgrade", [{"build_server"}, {"cluster_released_program"}, {"upgrade"}],
     {"cluster", "network"}),
    ("packages", [{"build_server"}, {"packages"}], {"packages", "network"}),
    ("timing", [{"build_server"}, {"cluster_ready timed"}], {"cluster", "interop", "web", "manual",
                                                             "network"}),
    ("full simulation", [BEGINNING[1], {"few_seeds timed", "more_seeds timed"}], set()),
    ("codecs bench", [*CODECS, {"build_server"}, {"bench timed"}], set()),
])
def test_layers_build_and_install_only_what_they_need(project, arguments, steps, lists):
    done = project.run(*arguments.split())
    assert done.returncode == 0, done.stdout
    project.check_steps(steps)
    assert project.package_lists() == lists


def test_failures_in_all_stages_are_reported_by_one_run(project):
    failing = ["lint", "unit", "codec", "upgrade", "few_seeds"]
    for name in failing:
        project.write(f"{name}.sh", f"echo {name} is broken; exit 1")
    done = project.run()
    assert done.returncode == 1
    project.check_steps(DEFAULT)
    for name in failing:
        assert f"The last lines of {name}:\n  {name} is broken\n" in done.stdout
    assert done.stdout.endswith("\n4 passed, 5 failed, 0 skipped\n")


def test_no_test_runs_after_a_failed_build(project):
    project.write("build_units.sh", "exit 1")
    done = project.run(WARREN_BUILD_JOBS="2")
    assert done.returncode == 1
    assert "unit" not in (project.root / "steps").read_text().split()


@pytest.mark.parametrize("name, script, arguments", [
    ("build_codec_tests", "exit 1", ["codecs"]),
    ("unit", 'echo SUMMARY: race > "build/release/results/race.1"', ["unit"]),
    ("unit", "", ["unit", "--", "-R", "no_such_test"]),
])
def test_a_run_can_fail_without_a_failed_test(project, name, script, arguments):
    project.write(f"{name}.sh", script)
    done = project.run(*arguments)
    assert done.returncode == 1
    assert "Failed stages:" in done.stdout


def test_a_skip_in_the_middle_of_long_output_is_listed_and_fails_in_ci(project):
    project.write("unit.sh", "seq 9999; echo SKIPPED: no browser; seq 9999")
    done = project.run("unit")
    assert done.returncode == 0
    assert "Skipped:\n  unit (in part): no browser\n" in done.stdout
    assert project.run("unit", CI="true").returncode == 1


@pytest.mark.parametrize("arguments", ["units", "quick unit", "quick -- -R x", "quick full"])
def test_wrong_arguments_are_refused(project, arguments):
    done = project.run(*arguments.split())
    assert done.returncode == 64
    assert "see tests/run --help" in done.stdout
