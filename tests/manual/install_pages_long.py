"""Runs the commands of the installation pages: on a clean Debian 12, and in a container engine.

It needs root, and is not part of tests/run: python -m pytest tests/manual/install_pages_long.py
"""

import shlex
import shutil
import subprocess
import sys

from machines import TESTS
from steps import Run, Skip, check, paired

sys.path += [str(TESTS / "packages"), str(TESTS / "cluster/containers")]

import machine
from compose import IMAGE, Compose
from engine import Engine
from install_test import packages  # noqa: F401 (a fixture)

NEEDS_ARCHIVE = "only deploy/build-packages makes the archive; tests/packages runs it"
PACKAGE_STEPS = [
    Run(1, "apt install"), Run(1, "status"),
    Skip("tar", NEEDS_ARCHIVE), Skip("warren-server", NEEDS_ARCHIVE), Skip("status", NEEDS_ARCHIVE)]
CONTAINER_STEPS = [
    Run(1, "docker run"), Run(1, "await_startup"), Run(1, "status"), Run(1, "docker stop"),
    Run(1, "up --detach"), Run(1, " ps"), Run(1, "list_members", eventually=True), Run(1, "down"),
    Run(1, "--check")]


class OneHost:
    """Takes the place of Machines. `shell` runs a command after the `replacements` are made."""

    def __init__(self, shell, replacements):
        self.shell, self.replacements = shell, replacements

    def __getitem__(self, _number):
        return self

    def to_local(self, command):
        for shown, local in self.replacements.items():
            command = command.replace(shown, local)
        return command

    def to_manual(self, output):
        return output

    def run(self, command, _typed, _watch):
        done = self.shell(command)
        return done.returncode, done.stdout

    def follow(self, page, steps):
        for step, command in paired(page, steps):
            if isinstance(step, Run):
                check(self, step, command, page)


def test_the_packages_page(packages, tmp_path):  # noqa: F811
    with machine.booted("bookworm", tmp_path) as host:
        for package in packages.glob("*.deb"):
            shutil.copy(package, host.root / "root")
        OneHost(host.run, {"sudo ": ""}).follow("install/packages.md", PACKAGE_STEPS)


def test_the_containers_page(tmp_path, request):
    engine = Engine()
    request.addfinalizer(engine.stop)
    engine.start()
    name = "warren-manual-test"
    compose = Compose(name)
    compose.build()

    def shell(command):
        return subprocess.run(command, shell=True, env=compose.environment, text=True, timeout=120,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)

    request.addfinalizer(lambda: compose.down(volumes=True))
    request.addfinalizer(lambda: shell(f"docker rm --force {name}"))
    (tmp_path / "rabbitmq.conf").write_text("heartbeat = 30\n")
    # Names, ports and folders of the test's own, so that it cannot touch a real installation.
    OneHost(shell, {
        "--name warren -p 5672:5672 -v /srv": f"--name {name} -p 127.0.0.1::5672 -v {tmp_path}",
        "PASSWORD warren": f"PASSWORD {IMAGE}", "warren --check": f"{IMAGE} --check",
        "exec warren ": f"exec {name} ",
        "warren && docker rm warren": f"{name} && docker rm {name}",
        "./rabbitmq.conf": str(tmp_path / "rabbitmq.conf"),
        "exec warren-1": "exec -T warren-1",
        "docker compose -f deploy/compose/compose.yaml": shlex.join(compose.command),
    }).follow("install/containers.md", CONTAINER_STEPS)
