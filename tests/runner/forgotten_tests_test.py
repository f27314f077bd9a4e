"""forgotten_tests.py names exactly the test files that nothing runs."""

import json
import pathlib
import subprocess
import sys

CHECK = pathlib.Path(__file__).with_name("forgotten_tests.py")
USED = ["suite/a_test.py", "suite/deep/b_test.py", "suite/listed_long.py", "named_test.py",
        "unit/alone_test.cpp", "unit/united_test.cpp"]
FORGOTTEN = ["mentioned_test.py", "one_case_test.py", "suite/ignored_test.py",
             "suite/unlisted_long.py", "unit/other_test.cpp"]


def test_files_that_no_run_has_are_named(tmp_path):
    tests = tmp_path / "tests"
    for name, text in {
        **{f"tests/{name}": "" for name in USED + FORGOTTEN},
        "docs/internals/tests.md": "tests/mentioned_test.py\n## Manual checks\n"
                                   "`tests/suite/listed_long.py`\n## Next\ntests/mentioned_test.py",
        "build/unity/unit.cpp": '#include "tests/unit/united_test.cpp"\n',
        "build/compile_commands.json": json.dumps([{"file": f"{tmp_path}/build/unity/unit.cpp"},
                                                   {"file": f"{tests}/unit/alone_test.cpp"}]),
        "build/CTestTestfile.cmake": f"""
            add_test(folder true -m pytest {tests}/suite --ignore {tests}/suite/ignored_test.py)
            add_test(files true -m pytest {tests}/named_test.py {tests}/one_case_test.py::test_a)
            add_test(linter true {tmp_path})
            """,
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    done = subprocess.run([sys.executable, CHECK, tmp_path, tmp_path / "build"],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 1
    assert [line.partition(":")[0] for line in done.stdout.splitlines()] == [
        f"tests/{name}" for name in FORGOTTEN]
