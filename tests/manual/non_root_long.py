"""The README's two commands work in a new clone, for a user without root. The system's packages
must be installed, because that user may not use sudo."""

import os
import pathlib
import pwd
import subprocess
import tempfile

from port_blocks import reserve_ports

ROOT = pathlib.Path(__file__).resolve().parents[2]
SYSTEM_PATH = "/usr/local/bin:/usr/bin:/bin"


def test_the_quickstart_and_the_quick_run():
    user = pwd.getpwuid(os.geteuid()) if os.geteuid() else pwd.getpwnam("nobody")
    identity = {} if os.geteuid() else {"user": user.pw_uid, "group": user.pw_gid,
                                        "extra_groups": []}
    inherited = {name: value for name, value in os.environ.items()
                 if not name.startswith(("WARREN_TEST_", "XDG_", "PYTEST_"))}
    with tempfile.TemporaryDirectory() as home:
        subprocess.run(["git", "clone", "--quiet", "--depth=1", ROOT.as_uri(), f"{home}/warren"],
                       check=True)
        subprocess.run(["chown", "-R", f"{user.pw_uid}:{user.pw_gid}", home], check=True)
        variables = inherited | {"HOME": home, "PATH": SYSTEM_PATH, "USER": user.pw_name,
                                 "LOGNAME": user.pw_name}

        def run(*command):
            done = subprocess.run(command, cwd=f"{home}/warren", env=variables, text=True,
                                  stdout=subprocess.PIPE, check=False, **identity)
            print(done.stdout)
            assert done.returncode == 0, command
            return done.stdout

        port = f"--base-port={reserve_ports()}"
        try:
            assert "will probably take" in run("deploy/quickstart", port)
            assert run("deploy/quickstart", port).startswith("node 1 is already running")
            assert len(run("tests/run", "quick").splitlines()) < 300
        finally:
            run("deploy/quickstart", "stop", port)
