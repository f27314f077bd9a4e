"""Prints every skip and every failure of a run, and exits with 1 if the run has failed.

    summary.py RESULTS

RESULTS is a folder with ctest's JUnit files, and perhaps failed-stages.txt. ctest counts a suite as
passed even if it skipped all its cases, so skips are read from each test's output.

A skip means that a prerequisite is missing, unless its reason begins with "not applicable". If the
variable CI is set, a missing prerequisite is a failure.

A check that support/timing.py has excused is listed and counted, but fails no run.

The failed cases come last, one on each line, because CI may keep only the end of a log.
"""

import dataclasses
import os
import pathlib
import re
import sys
from xml.etree import ElementTree

PYTEST_SKIP = re.compile(r"^SKIPPED \[(\d+)\] (\S+): (.*)", re.MULTILINE)
PYTEST_TOTALS = re.compile(r"^(?:=+ )?(\d+ [a-z]+(?:, \d+ [a-z]+)*) in [\d.]+s\b", re.MULTILINE)
GOOGLETEST_SKIP = re.compile(r"^\S+:\d+: Skipped\n(.*)", re.MULTILINE)
SCRIPT_SKIP = re.compile(r"^(?:(\S+): )?SKIPPED[:,] (.*)", re.MULTILINE)
EXCUSED_CHECK = re.compile(r"^EXCUSED: (.*)", re.MULTILINE)
PYTEST_REPORTS = re.compile(r"^=+ (?:FAILURES|ERRORS) =+\n(.*?)(?=^={3,} [^\n]* ={3,}$|\Z)",
                            re.MULTILINE | re.DOTALL)
PYTEST_CASE = re.compile(r"^_+ ([^_ ].*) _+$", re.MULTILINE)
PYTEST_CAPTURE = re.compile(r"^-+ Captured ", re.MULTILINE)
PYTEST_ERROR = re.compile(r"(?:^E(?: .*)?\n)+", re.MULTILINE)
PYTEST_PLACE = re.compile(r"^(?:\S*/)?(\w+\.py:\d+):", re.MULTILINE)
SCRIPT_FAILURE = re.compile(r"^ *FAILED +(.{1,300})", re.MULTILINE)
LAST_LINES = 8
CASES_OF_A_SUITE = 5


@dataclasses.dataclass
class Skip:
    reason: str
    cases: str = ""

    @property
    def lacks_prerequisite(self) -> bool:
        return not self.reason.startswith("not applicable")


@dataclasses.dataclass
class Result:
    name: str
    status: str  # passed, failed or skipped
    skips: list[Skip]
    last_lines: list[str]
    failed_cases: list[str]
    excused: list[str]


def pytest_count(output: str, outcome: str) -> int:
    totals = " ".join(PYTEST_TOTALS.findall(output))
    return sum(map(int, re.findall(rf"(\d+) {outcome}\b", totals)))


def skips_in(output: str) -> list[Skip]:
    listed = PYTEST_SKIP.findall(output)
    skips = [Skip(reason, f"{count} at {place.lstrip('./')}") for count, place, reason in listed]
    unlisted = pytest_count(output, "skipped") - sum(int(count) for count, _, _ in listed)
    if unlisted > 0:
        skips.append(Skip("pytest shows the reason if its option -r includes s", str(unlisted)))
    skips += [Skip(reason) for reason in GOOGLETEST_SKIP.findall(output)]
    return skips + [Skip(reason, part) for part, reason in SCRIPT_SKIP.findall(output)]


def describe_failure(case: str, report: str) -> str:
    """Names the innermost line of a test file, and the last exception."""
    traceback = PYTEST_CAPTURE.split(report)[0]
    places = PYTEST_PLACE.findall(traceback)
    places = [place for place in places if "_test.py:" in place] or places
    errors = PYTEST_ERROR.findall(traceback)
    text = re.sub(r"(?m)^E", "", errors[-1]) if errors else traceback
    return f"{case}{f' ({places[-1]})' if places else ''}: {' '.join(text.split())[:300]}"


def failed_cases_in(output: str) -> list[str]:
    """Reads the tracebacks, because pytest's own summary depends on its option -r."""
    _, *parts = PYTEST_CASE.split("".join(PYTEST_REPORTS.findall(output)))
    cases = (list(map(describe_failure, parts[::2], parts[1::2], strict=True))
             or SCRIPT_FAILURE.findall(output))
    omitted = len(cases) - CASES_OF_A_SUITE
    return cases[:CASES_OF_A_SUITE] + ([f"and {omitted} more"] if omitted > 0 else [])


def result_of(case: ElementTree.Element) -> Result:
    output = case.findtext("system-out") or ""
    last_lines = [line[:300] for line in output.splitlines() if line.strip()][-LAST_LINES:]
    skips = skips_in(output)
    not_run = case.find("skipped")
    if case.get("status") == "run":
        ran_nothing = pytest_count(output, "skipped") and not pytest_count(output, "passed")
        status = "skipped" if ran_nothing else "passed"
    elif case.get("status") == "disabled":
        status, skips = "skipped", [Skip("it is disabled")]
    elif not_run is not None and not_run.get("message", "").startswith("SKIP_"):
        status, skips = "skipped", skips or [Skip(last_lines[-1] if last_lines else "no reason")]
    else:
        status = "failed"  # also if its program is missing, or its fixture has failed
    failed_cases = failed_cases_in(output) if status == "failed" else []
    return Result(case.get("name", ""), status, skips, last_lines, failed_cases,
                  EXCUSED_CHECK.findall(output))


def read_results(folder: pathlib.Path) -> list[Result]:
    files = sorted(folder.glob("*.xml"), key=os.path.getmtime)
    return [result_of(case) for file in files for case in ElementTree.parse(file).iter("testcase")]


def print_section(title: str, lines: list[str]) -> None:
    if lines:
        print(title, *lines, sep="\n  ")


def describe_skips(result: Result) -> list[str]:
    extent = "entirely" if result.status == "skipped" else "in part"
    return [f"{result.name} ({extent}): {skip.reason}" + (f" [{skip.cases}]" if skip.cases else "")
            for skip in result.skips]


def main() -> int:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    folder = pathlib.Path(sys.argv[1])
    results = read_results(folder)
    print_section("Skipped:", [line for result in results for line in describe_skips(result)])
    excused = [f"{result.name}: {case}" for result in results for case in result.excused]
    print_section(f"Checks that were excused because the machine was slow: {len(excused)}", excused)
    for result in results:
        if result.status == "failed":
            print_section(f"The last lines of {result.name}:", result.last_lines)
    if os.environ.get("CI", "") not in ("", "0", "false"):
        lacking = [one for one in results if any(skip.lacks_prerequisite for skip in one.skips)]
        print_section("In CI, a missing prerequisite is a failure:", [one.name for one in lacking])
        for result in lacking:
            result.status = "failed"
    stages = folder / "failed-stages.txt"
    failed_stages = stages.read_text(encoding="utf-8").splitlines() if stages.exists() else []
    failed = [result.name for result in results if result.status == "failed"]
    print_section("Failed stages:", failed_stages)
    print_section("Failed tests:", failed)
    statuses = [result.status for result in results]
    print(", ".join(f"{statuses.count(one)} {one}" for one in ("passed", "failed", "skipped")))
    print_section("Failed cases:", [f"{result.name}: {case}" for result in results
                                    for case in result.failed_cases])
    return 1 if failed or failed_stages else 0


if __name__ == "__main__":
    sys.exit(main())
