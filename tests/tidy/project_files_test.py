"""The linters choose the same files with and without the history.

WARREN_REWRITE=1 rewrites exempt_files.txt from the history.
"""

import os
import pathlib
import shutil
import subprocess

import project_files
import pytest
from project_files import EXEMPT_LIST

ROOT = pathlib.Path(__file__).resolve().parents[2]
HEADING = """\
# The files of the first release under their current names, which the linters skip. Generated:
# WARREN_REWRITE=1 build/venv/bin/python -m pytest tests/tidy/project_files_test.py
"""


def test_the_list_of_exempt_files_agrees_with_the_history():
    exempt = project_files.exempt_by_history(ROOT)
    if exempt is None:
        pytest.skip("not applicable without the history")
    if os.environ.get("WARREN_REWRITE") == "1":
        (ROOT / EXEMPT_LIST).write_text(HEADING + "".join(f"{path}\n" for path in sorted(exempt)))
    assert project_files.exempt_by_list(ROOT) == exempt, (
        "A file of the first release was moved, or has changed beyond recognition. "
        f"Rewrite {EXEMPT_LIST}, as its first lines say.")


def git(tree, *arguments):
    return subprocess.check_output(
        ["git", "-c", "user.name=test", "-c", "user.email=test@example.org", *arguments], cwd=tree,
        env=os.environ | {"GIT_CONFIG_GLOBAL": os.devnull}, text=True).strip()


def write(tree, path, text=""):
    (tree / path).parent.mkdir(parents=True, exist_ok=True)
    (tree / path).write_text(text or f"{path}\n" * 10)


def test_a_checkout_a_shallow_clone_and_a_tarball_lint_the_same_files(tmp_path):
    tree = tmp_path / "tree"
    for path in ("old.cpp", "moves.py"):
        write(tree, path)
    git(tree, "init")
    git(tree, "add", ".")
    git(tree, "commit", "-m", "release")
    release = git(tree, "rev-parse", "HEAD")
    git(tree, "mv", "moves.py", "moved.py")
    write(tree, "new.cpp")
    write(tree, EXEMPT_LIST, "# a comment\nold.cpp\nmoved.py\n")
    git(tree, "add", ".")
    git(tree, "commit", "-m", "later")

    git(tmp_path, "clone", "--depth=1", tree.as_uri(), "shallow")
    git(tree, "archive", "--output", tmp_path / "source.tar", "HEAD")
    tarball = tree / "inside another repository"
    shutil.unpack_archive(tmp_path / "source.tar", tarball)
    for path in ("build/made.cpp", "any_cache/CACHEDIR.TAG", "any_cache/entry"):
        write(tarball, path)
    for copy in (tmp_path / "shallow", tarball):
        assert project_files.exempt_by_history(copy, release) is None
        write(copy, "untracked.py")
        assert project_files.files_to_lint(copy, release) == ["new.cpp", "untracked.py"]

    shutil.rmtree(tarball)
    (tree / EXEMPT_LIST).unlink()
    write(tree, "untracked.py")
    assert project_files.files_to_lint(tree, release) == ["new.cpp", "untracked.py"]


def test_changes_are_what_the_upstream_branch_lacks(tmp_path):
    upstream, clone = tmp_path / "upstream", tmp_path / "clone"
    for path in ("same.cpp", "edited.cpp"):
        write(upstream, path)
    assert project_files.changed_files(upstream) is None
    git(upstream, "init")
    git(upstream, "add", ".")
    git(upstream, "commit", "-m", "first")
    git(tmp_path, "clone", upstream, clone)
    write(clone, "committed.cpp")
    git(clone, "add", ".")
    git(clone, "commit", "-m", "second")
    write(clone, "edited.cpp", "other")
    write(clone, "untracked.cpp")
    assert project_files.changed_files(clone) == {"committed.cpp", "edited.cpp", "untracked.cpp"}
    git(clone, "branch", "--unset-upstream")
    assert project_files.changed_files(clone) == {"edited.cpp", "untracked.cpp"}
