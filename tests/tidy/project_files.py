"""Lists the project's files, in a checkout as well as in a source tarball or a shallow clone.

Files of the first release are exempt from the linters, also after a move. The history says which
they are. Where it is missing, exempt_files.txt does, which project_files_test.py keeps current.
"""

import os
import pathlib
import subprocess

FIRST_RELEASE = "395b6eb640f1"
EXEMPT_LIST = "tests/tidy/exempt_files.txt"
# What .gitignore names, and what the tools leave behind.
NOT_SOURCES = {"build", ".git", ".cache", ".venv", "__pycache__", "node_modules"}


def git(root: pathlib.Path, *arguments: str) -> list[str] | None:
    """Returns None if git is missing or fails. A repository above `root` is another project's."""
    try:
        done = subprocess.run(["git", "--git-dir=.git", "--work-tree=.", *arguments], cwd=root,
                              capture_output=True, text=True, check=False)
    except FileNotFoundError:
        return None
    return done.stdout.splitlines() if done.returncode == 0 else None


def walk(root: pathlib.Path) -> list[str]:
    found = []
    for folder, folders, files in os.walk(root):
        folders[:] = [name for name in folders if name not in NOT_SOURCES
                      and not os.path.exists(os.path.join(folder, name, "CACHEDIR.TAG"))]
        found += [os.path.relpath(os.path.join(folder, name), root) for name in files
                  if name not in NOT_SOURCES]
    return found


def all_files(root: pathlib.Path) -> list[str]:
    """Includes those that git does not track yet."""
    listed = git(root, "ls-files", "-co", "--exclude-standard") or walk(root)
    return sorted(path for path in set(listed) if (root / path).is_file())


def may_be_linted(path: str) -> bool:
    suffix = pathlib.PurePath(path).suffix
    return suffix in (".h", ".cpp", ".py", ".sh", "") and not path.startswith("tests/fuzz/corpus/")


def exempt_by_history(root: pathlib.Path, release: str = FIRST_RELEASE) -> set[str] | None:
    added = git(root, "diff", "--name-only", "--diff-filter=A", "--find-renames", "-l0", release,
                "--")
    if added is None:
        return None
    tracked = set(git(root, "ls-files") or ())
    return {path for path in tracked - set(added)
            if may_be_linted(path) and (root / path).is_file()}


def exempt_by_list(root: pathlib.Path) -> set[str]:
    lines = (root / EXEMPT_LIST).read_text(encoding="utf-8").splitlines()
    return {path for path in lines if not path.startswith("#") and (root / path).is_file()}


def files_to_lint(root: pathlib.Path, release: str = FIRST_RELEASE) -> list[str]:
    exempt = exempt_by_history(root, release)
    if exempt is None:
        exempt = exempt_by_list(root)
    return [path for path in all_files(root) if may_be_linted(path) and path not in exempt]


def changed_files(root: pathlib.Path) -> set[str] | None:
    """Those that are not yet in the upstream branch, or without one, not yet committed. Returns
    None outside a checkout."""
    base = git(root, "merge-base", "HEAD", "@{upstream}") or ["HEAD"]
    changed = git(root, "diff", "--name-only", base[0], "--")
    if changed is None:
        return None
    return {*changed, *(git(root, "ls-files", "--others", "--exclude-standard") or ())}


def recently_committed(root: pathlib.Path, hours: int) -> set[str]:
    """The files of HEAD and of the commits within so many hours before it. A merge counts whole,
    and the first commit of a shallow clone does not count."""
    last = int((git(root, "log", "-1", "--format=%ct") or ["0"])[0])
    return set(git(root, "log", "--first-parent", "--min-parents=1", "--name-only", "--format=",
                   f"--max-age={last - 3600 * hours}") or ())
