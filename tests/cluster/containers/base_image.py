"""Provides the base image of deploy/Dockerfile, from the registry or with deploy/base-image.

That script takes more than a minute, so its result is kept in ~/.cache/warren for all checkouts.
"""

import hashlib
import os
import pathlib
import subprocess

from tools import ROOT, Unavailable, need

NAME = "debian:bookworm-slim"
SCRIPT = ROOT / "deploy/base-image"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "warren"


def docker(*arguments: str | pathlib.Path) -> bool:
    return subprocess.run(["docker", *arguments], capture_output=True, check=False).returncode == 0


def archive_path() -> pathlib.Path:
    """The image contains this machine's package sources and certificate authorities."""
    etc = pathlib.Path("/etc")
    inputs = [SCRIPT, etc / "ssl/certs/ca-certificates.crt", etc / "apt/sources.list",
              *sorted(etc.glob("apt/sources.list.d/*"))]
    digest = hashlib.sha256(b"\0".join(path.read_bytes() for path in inputs if path.is_file()))
    return CACHE / f"base-image-{digest.hexdigest()[:16]}.tar"


def provide() -> None:
    archive = archive_path()
    if docker("image", "inspect", NAME) or docker("load", "-i", archive) or docker("pull", NAME):
        return
    need("debootstrap")
    done = subprocess.run([SCRIPT], text=True, check=False,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    if done.returncode != 0:
        raise Unavailable(f"neither a registry nor a package mirror:\n{done.stdout}")
    CACHE.mkdir(parents=True, exist_ok=True)
    for outdated in CACHE.glob("base-image-*.tar"):
        outdated.unlink(missing_ok=True)
    docker("save", "-o", archive, NAME)  # after a failure, the next run builds it again
