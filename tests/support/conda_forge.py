"""Installs programs from conda-forge that the distribution lacks, once for each machine."""

import fcntl
import os
import pathlib
import shutil
import subprocess
import sys

from packages import Unavailable

CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "warren"


def fetch(package: str, folder: str, installed_path: str) -> pathlib.Path:
    """Installs the package unless its folder has `installed_path`, and returns the folder. Suites
    may call this in parallel."""
    home = CACHE / folder
    CACHE.mkdir(parents=True, exist_ok=True)
    with (CACHE / f"{folder}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if (home / installed_path).exists():
            return home
        if not shutil.which("micromamba"):
            raise Unavailable(f"micromamba is missing, which fetches {package} from conda-forge")
        subprocess.run(["micromamba", "create", "--yes", "--quiet", "--prefix", home, "--channel",
                        "conda-forge", package], check=True, stdout=sys.stderr)
    return home


def helm() -> pathlib.Path:
    return fetch("kubernetes-helm=4.2", "helm-4.2", "bin/helm") / "bin/helm"


def seaweedfs() -> pathlib.Path:
    return fetch("seaweedfs=4.18", "seaweedfs-4.18", "bin/weed") / "bin/weed"


def garage() -> pathlib.Path:
    return fetch("garage=2.2", "garage-2.2", "bin/garage") / "bin/garage"
