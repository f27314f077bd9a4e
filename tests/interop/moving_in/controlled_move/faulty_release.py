"""The programs of a release whose `move_from` loses the jobs of ordinary applications. They show
that the check can fail. `released.py` builds only a server, so this module adds `warrenctl`."""

import os
import pathlib
import tempfile

import released

LEVEL = 5


def warrenctl() -> pathlib.Path:
    """The program is built from the history once, and then kept beside the server's folder."""
    program = released.cache().with_name(f"{released.COMMIT}-warrenctl")
    if program.exists():
        return program
    program.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=program.parent) as scratch:
        source = pathlib.Path(scratch)
        released.run("git", "archive", "--output", source / "tar", released.COMMIT,
                     cwd=released.ROOT)
        released.run("tar", "-xf", "tar", cwd=source)
        with (source / "broker/quick_build.cmake").open("a") as rules:
            rules.write('list(APPEND unoptimised_sources ".*")\n')
        released.configure(source)
        jobs = os.environ.get("WARREN_BUILD_JOBS") or len(os.sched_getaffinity(0))
        released.run("ninja", "-C", "build/release", "-j", jobs, "warrenctl", cwd=source)
        (source / "build/release/broker/warrenctl").rename(program)
    return program


def programs() -> tuple[pathlib.Path, pathlib.Path]:
    """Returns the server and `warrenctl`."""
    assert released.LEVEL == LEVEL, f"only the release of level {LEVEL} has these faults"
    return released.server(), warrenctl()
