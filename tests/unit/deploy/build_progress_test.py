"""The quickstart's output about a build, on a small CMake project."""

import subprocess

import pytest
from build_progress import build

PRESETS = """{"version": 6, "configurePresets": [{"name": "release", "generator": "Ninja",
  "binaryDir": "build/release", "cacheVariables": {"CMAKE_CXX_COMPILER": "clang++-19"}}]}"""
PROJECT = """cmake_minimum_required(VERSION 3.25)
project(small CXX)
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
add_library(small ${sources})
"""


def test_a_build_shows_its_estimate_progress_and_errors_and_otherwise_nothing(tmp_path, capfd):
    for name, text in {"CMakePresets.json": PRESETS, "CMakeLists.txt": PROJECT,
                       "a.cpp": "int a;", "b.cpp": "int b;"}.items():
        (tmp_path / name).write_text(text)
    build("release", ["small"], tmp_path)
    lines = capfd.readouterr().out.splitlines()
    assert lines[1].startswith("Compiling 2 files") and "will probably take" in lines[1]
    assert lines[-1].startswith("  2 of 2 after ")

    build("release", ["small"], tmp_path)
    assert capfd.readouterr() == ("", "")

    (tmp_path / "c.cpp").write_text("int c = missing;")
    with pytest.raises(subprocess.CalledProcessError):
        build("release", ["small"], tmp_path)
    output = capfd.readouterr().out
    assert "Compiling 1 file," in output and "undeclared identifier 'missing'" in output
