"""The development container, as a contributor and the hosted workflows run it."""

import os
import re
import shutil
import subprocess

import base_image
import pytest
import toolchains
from tools import ROOT, Unavailable

LIMITS = ("WARREN_BUILD_JOBS", "WARREN_TEST_JOBS")
# Checks the toolchains that only the release shards need. The C++ program includes <print>, which
# Debian's libstdc++ lacks, to show that GCC uses its own library.
OTHER_TOOLS = r"""
PYTHONPATH=tests/support build/venv/bin/python -Bc '
import toolchains
for language in toolchains.REQUIRED: toolchains.need(language)'
cd /tmp
printf '#include <print>\nint main() { std::println("{}", __GNUC__); }' | g++ -std=c++23 -x c++ -
test "$(./a.out)" -ge 16
"""


def copy_micromamba(root):
    if not (program := shutil.which("micromamba")):
        raise Unavailable("micromamba's image cannot be pulled, and the program is missing")
    (root / "bin").mkdir()
    shutil.copy(program, root / "bin")


def copy_rust(root):
    toolchains.need("Rust")
    own = subprocess.check_output(["rustc", "--print", "sysroot"], text=True).strip()
    for part in ("bin", "lib"):
        shutil.copytree(f"{own}/{part}", root / "usr/local/rustup/toolchains/own" / part)


def provide(argument, copy_files, folder):
    """Without a registry, an image with only this machine's programs takes the place of one that
    the Dockerfile names."""
    dockerfile = (ROOT / ".devcontainer/Dockerfile").read_text()
    [name] = re.findall(rf"ARG {argument}=(\S+)", dockerfile)
    if base_image.docker("image", "inspect", name) or base_image.docker("pull", name):
        return
    (folder / "root").mkdir(parents=True)
    copy_files(folder / "root")
    (folder / "Dockerfile").write_text("FROM scratch\nCOPY root /\n")
    assert base_image.docker("build", "--tag", name, folder)


@pytest.mark.usefixtures("engine")
def test_the_quick_tests_pass_and_none_lacks_a_prerequisite(tmp_path):
    try:
        base_image.provide()
        provide("MICROMAMBA", copy_micromamba, tmp_path / "micromamba")
        provide("RUST", copy_rust, tmp_path / "rust")
    except Unavailable as reason:
        pytest.skip(str(reason))
    # The script passes these variables on, but this run's paths do not exist in the container.
    environment = {name: value for name, value in os.environ.items()
                   if not name.startswith("WARREN_") or name in LIMITS}
    results = ROOT / "build/devcontainer/results/quick/quick.xml"
    earlier = results.stat().st_mtime_ns if results.exists() else None
    subprocess.run([ROOT / ".devcontainer/run", "tests/run", "quick"], check=True,
                   env=environment | {"CI": "true"}, stdin=subprocess.DEVNULL)
    assert results.stat().st_mtime_ns != earlier
    subprocess.run([ROOT / ".devcontainer/run", "bash", "-ec", OTHER_TOOLS], check=True,
                   env=environment, stdin=subprocess.DEVNULL)
