"""A suite is skipped only after it has passed with the same inputs."""

import subprocess

import pass_cache
import pytest

TESTS = ["slow_a", "slow_b", "quick"]


class Checkout:
    def __init__(self, root):
        self.root, self.build = root, root / "build"
        self.write("tests/runner/inputs.txt", "*: common\nslow_.*: source\nslow_b: page\n")
        self.write("page", "1")
        self.write("common", "1")
        self.write("source/file", "1")
        self.write("build/CMakeCache.txt", "CMAKE_CXX_COMPILER:STRING=git\n"
                   f"WARREN_PYTHON:FILEPATH={root}/build/venv/bin/python3\n")
        subprocess.run(["git", "init", "-q"], cwd=root, check=True)

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def skipped(self):
        return pass_cache.begin(self.root, self.build, TESTS)

    def finish(self, **statuses):
        cases = "".join(f'<testcase name="{name}" status="{status}"/>'
                        for name, status in statuses.items())
        self.write("build/results.xml", f"<testsuite>{cases}</testsuite>")
        pass_cache.record(self.root, self.build)

    def run(self, **statuses):
        self.skipped()
        self.finish(**statuses)


@pytest.fixture
def checkout(tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    return Checkout(tmp_path / "one")


def test_a_pass_counts_in_another_checkout_of_the_same_inputs(checkout, tmp_path):
    assert checkout.skipped() == []
    checkout.run(slow_a="run", slow_b="run", quick="run")
    other = Checkout(tmp_path / "two")
    other.write("unrelated", "1")
    assert other.skipped() == ["slow_a", "slow_b"]


@pytest.mark.parametrize("name, text", [
    ("source/file", "2"), ("source/new", ""), ("common", "2"),
    ("build/CMakeCache.txt", "CMAKE_CXX_COMPILER:STRING=git\nWARREN_SANITIZE:BOOL=thread\n")])
def test_a_changed_input_runs_the_suite_again(checkout, name, text):
    checkout.run(slow_a="run", slow_b="run")
    checkout.write(name, text)
    assert checkout.skipped() == []


def test_a_variable_of_the_tests_is_an_input(checkout, monkeypatch):
    checkout.run(slow_a="run", slow_b="run")
    monkeypatch.setenv("WARREN_TEST_RELEASED_LEVEL", "changed")
    assert checkout.skipped() == []


@pytest.mark.parametrize("second", [{}, {"slow_b": "notrun"}, {"slow_b": "fail"}])
def test_only_a_suite_that_passed_is_skipped(checkout, second):
    checkout.run(slow_a="run", **second)
    assert checkout.skipped() == ["slow_a"]


def test_a_failure_deletes_an_earlier_pass(checkout):
    checkout.run(slow_a="run", slow_b="run")
    checkout.run(slow_a="fail")
    assert checkout.skipped() == ["slow_b"]


def test_a_suite_has_the_inputs_of_all_lines_that_match_it(checkout):
    checkout.run(slow_a="run", slow_b="run")
    checkout.write("page", "2")
    assert checkout.skipped() == ["slow_a"]


def test_the_temporary_file_of_the_time_report_is_no_input(checkout, monkeypatch):
    monkeypatch.setenv("WARREN_TEST_PHASES", "first")
    checkout.run(slow_a="run")
    monkeypatch.setenv("WARREN_TEST_PHASES", "second")
    assert checkout.skipped() == ["slow_a"]


def test_a_run_during_which_an_input_changed_is_not_recorded(checkout):
    checkout.skipped()
    checkout.write("source/file", "2")
    checkout.finish(slow_a="run", slow_b="run")
    assert checkout.skipped() == []
    checkout.write("source/file", "1")
    assert checkout.skipped() == []


def test_an_input_that_does_not_exist_is_an_error(checkout):
    (checkout.root / "common").unlink()
    with pytest.raises(SystemExit, match="common, which does not exist"):
        checkout.skipped()
