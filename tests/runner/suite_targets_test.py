"""suite_targets.py on a small CMake project: a suite finds its programs in a new build folder."""

import pathlib
import subprocess
import sys

import pytest

SCRIPT = pathlib.Path(__file__).with_name("suite_targets.py").resolve()
PROJECT = """
cmake_minimum_required(VERSION 3.25)
project(small NONE)
enable_testing()
function(program name)
  add_custom_target(${name} ALL COMMAND touch ${name}.built)
endfunction()
add_subdirectory(broker)
add_subdirectory(tests)
"""
TESTS = """
program(unit_queue)
program(helper)
foreach(folder bench simulation added_later)
  add_subdirectory(${folder})
endforeach()
add_test(NAME unit COMMAND ${CMAKE_BINARY_DIR}/tests/unit_queue)
set_tests_properties(unit PROPERTIES LABELS unit)
"""
FOR_SUITES = {"server", "helper", "bench_floor", "tool"}


def built(root, suite="true", properties="", script=""):
    for name, text in {
        "CMakeLists.txt": PROJECT,
        "broker/CMakeLists.txt": "program(server)",
        "tests/CMakeLists.txt": TESTS,
        "tests/bench/CMakeLists.txt": "program(bench_floor)",
        "tests/simulation/CMakeLists.txt": "program(simulator)",
        "tests/added_later/suite.py": script,
        "tests/added_later/CMakeLists.txt": f"""
            program(tool)
            add_test(NAME suite COMMAND {suite})
            set_tests_properties(suite PROPERTIES LABELS cluster {properties})""",
    }.items():
        (root / name).parent.mkdir(parents=True, exist_ok=True)
        (root / name).write_text(text + "\n")
    subprocess.run(["cmake", "-G", "Ninja", "-B", "build"], cwd=root, check=True)
    targets = subprocess.check_output([sys.executable, SCRIPT, "build"], cwd=root, text=True)
    subprocess.run(["ninja", "-C", "build", *targets.split()], cwd=root, check=True)
    return {path.stem for path in root.rglob("*.built")}


def test_only_the_programs_of_the_compiled_layers_are_left_out(tmp_path):
    assert built(tmp_path) == FOR_SUITES


@pytest.mark.parametrize("use", [
    {"suite": "${CMAKE_BINARY_DIR}/tests/simulation/simulator"},
    {"suite": "true ${CMAKE_BINARY_DIR}/tests/unit_queue"},
    {"properties": "ENVIRONMENT PROGRAM=${CMAKE_BINARY_DIR}/tests/unit_queue"},
    {"script": 'PROGRAM = BUILD / "tests" / "simulation" / "simulator"'},
])
def test_they_are_built_if_a_suite_uses_one(tmp_path, use):
    assert built(tmp_path, **use) == FOR_SUITES | {"unit_queue", "simulator"}
