"""A machine to install packages on: a clean Debian root with systemd as process 1, in namespaces of
its own. Its network is its own loopback, unless it is given another.

Needs root, and the packages of tests/runner/packages. A root is made once for each suite (half a
minute) and kept in ~/.cache/warren/roots; a machine writes to a layer over it.
"""

from __future__ import annotations

import contextlib
import os
import shlex
import shutil
import signal
import subprocess
import time
import zlib
from collections.abc import Iterator
from pathlib import Path

ROOTS = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "warren" / "roots"
# What a Debian server has; pika for the programs that are run against the broker.
INCLUDED = ("systemd-sysv", "dbus", "libssl3", "libgnutls30", "libcurl4", "logrotate",
            "python3-pika")


def missing() -> str:
    """Why there can be no such machine here; empty: there can."""
    if os.geteuid() != 0:
        return "machines in namespaces need root"
    programs = [name for name in ("mmdebstrap", "systemd-nspawn") if not shutil.which(name)]
    return f"{', '.join(programs)} missing (tests/runner/packages)" if programs else ""


def clean_root(suite: str) -> Path:
    root = ROOTS / f"{suite}-{zlib.crc32(' '.join(INCLUDED).encode()):08x}"
    if root.exists():
        return root
    ROOTS.mkdir(parents=True, exist_ok=True)
    unfinished = ROOTS / f"{suite}.{os.getpid()}"
    try:
        subprocess.run(["mmdebstrap", "--quiet", "--variant=minbase", "--dpkgopt=force-unsafe-io",
                        f"--include={','.join(INCLUDED)}", suite, unfinished], check=True)
        (unfinished / "etc" / "hostname").unlink(missing_ok=True)
        unfinished.rename(root)
    finally:
        shutil.rmtree(unfinished, ignore_errors=True)
    return root


class Machine:
    def __init__(self, suite: str, folder: Path, name: str = "machine",
                 namespace: str | None = None) -> None:
        """`namespace`: the path of a network's, instead of a loopback alone."""
        self.name, self.folder, self.namespace = name, folder / name, namespace
        self.root = self.folder / "root"
        for part in ("root", "upper", "work"):
            (self.folder / part).mkdir(parents=True)
        subprocess.run(["mount", "-t", "overlay", "overlay", "-o",
                        f"lowerdir={clean_root(suite)},upperdir={self.folder / 'upper'},"
                        f"workdir={self.folder / 'work'}", self.root], check=True)
        (self.root / "etc" / "hostname").write_text(name + "\n")
        (self.root / "etc" / "hosts").write_text(f"127.0.0.1 localhost\n127.0.1.1 {name}\n")
        self.container: subprocess.Popen[bytes] | None = None
        self.stop_signal: int = signal.SIGRTMIN + 4  # tells systemd to power off

    def boot(self) -> None:
        """Returns when systemd has started what it is to start, or given up on some of it."""
        network = (f"--network-namespace-path={self.namespace}" if self.namespace
                   else "--private-network")
        with (self.folder / "console.log").open("ab") as log:
            self.container = subprocess.Popen(
                ["systemd-nspawn", "--quiet", "--directory", self.root, "--machine", self.name,
                 "--register=no", "--keep-unit", "--boot", "--console=pipe", network],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.wait_for("systemctl is-system-running --wait || systemctl is-system-running | "
                      "grep -q degraded", 60)

    def start_without_init(self) -> None:
        """As a container runs: its first process neither starts services nor reaps processes."""
        with (self.folder / "console.log").open("ab") as log:
            self.container = subprocess.Popen(
                ["systemd-nspawn", "--quiet", "--directory", self.root, "--machine", self.name,
                 "--register=no", "--keep-unit", "--console=pipe", "--private-network",
                 "sleep", "infinity"],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.stop_signal = signal.SIGKILL
        self.wait_for("grep -qx sleep /proc/1/comm", 60)

    def _first_process(self) -> int:
        assert self.container, "the machine is off"
        children = Path(f"/proc/{self.container.pid}/task/{self.container.pid}/children")
        found = children.read_text().split()
        if not found:
            raise ChildProcessError(f"{self.name} has no process 1 yet")
        return int(found[0])

    def run(self, command: str, timeout: float = 60) -> subprocess.CompletedProcess[str]:
        """As root in a shell of the machine; what it prints is in stdout."""
        clean = ["env", "-i", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LANG=C.UTF-8",
                 "DEBIAN_FRONTEND=noninteractive"]
        return subprocess.run(
            ["nsenter", f"--target={self._first_process()}", "--mount", "--uts", "--ipc", "--net",
             "--pid", "--root", "--wdns=/root", *clean, "/bin/sh", "-c", command],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=timeout,
            check=False)

    def do(self, command: str, timeout: float = 60) -> str:
        done = self.run(command, timeout)
        assert done.returncode == 0, f"{self.name}: {command}\n{done.stdout}"
        return done.stdout

    def wait_for(self, command: str, seconds: float) -> None:
        end = time.monotonic() + seconds
        said = ""
        while time.monotonic() < end:
            with contextlib.suppress(ChildProcessError, OSError):
                done = self.run(command, seconds)
                if done.returncode == 0:
                    return
                said = done.stdout
            time.sleep(0.1)
        raise TimeoutError(f"{self.name}: not within {seconds} s: {command}\n{said}")

    def write(self, path: str, text: str) -> None:
        self.do(f"mkdir -p {shlex.quote(str(Path(path).parent))}")
        (self.root / path.lstrip("/")).write_text(text)

    def power_off(self) -> None:
        if not self.container:
            return
        with contextlib.suppress(ChildProcessError, ProcessLookupError):
            os.kill(self._first_process(), self.stop_signal)
        try:
            self.container.wait(60)
        except subprocess.TimeoutExpired:
            self.container.kill()
            self.container.wait()
        self.container = None

    def close(self) -> None:
        self.power_off()
        subprocess.run(["umount", self.root], check=True)
        shutil.rmtree(self.folder)


@contextlib.contextmanager
def booted(suite: str, folder: Path, name: str = "machine",
           namespace: str | None = None) -> Iterator[Machine]:
    machine = Machine(suite, folder, name, namespace)
    try:
        machine.boot()
        yield machine
    finally:
        machine.close()
