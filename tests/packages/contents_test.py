"""What deploy/build-packages made, looked at as files: WARREN_TEST_PACKAGES names their folder."""

import os
import pathlib
import statistics
import subprocess
import time

import machine
import pytest
from install_test import depth, install, store_a_message
from one_node import Node
from packages import need
from port_blocks import module_ports

MADE = pathlib.Path(os.environ.get("WARREN_TEST_PACKAGES", "")).resolve()
pytestmark = pytest.mark.skipif(not (MADE / "SHA256SUMS").exists(),
                                reason="WARREN_TEST_PACKAGES names no output of build-packages")
needs_machine = pytest.mark.skipif(bool(machine.missing()), reason=machine.missing())


def unpack_archive(into):
    into.mkdir(parents=True, exist_ok=True)
    subprocess.run(["tar", "-C", into, "--strip-components=1", "-xf", *MADE.glob("*.tar.xz")],
                   check=True)


def test_lintian_finds_no_error():
    need({"lintian": "lintian"})
    subprocess.run(["lintian", "--fail-on", "error", *MADE.glob("*.deb")], check=True)


def test_all_is_at_most_70_mb_unpacked(tmp_path):
    """The server, with streams, Kafka and federation, takes 24 MB, and its libraries as much."""
    for package in MADE.glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, tmp_path], check=True)
    size = sum(file.lstat().st_size for file in tmp_path.rglob("*") if file.is_file())
    print(f"unpacked: {size / 1e6:.1f} MB")
    assert (tmp_path / "usr/bin/warren-server").exists() and size <= 70e6


def test_a_single_node_serves_a_second_after_its_start(tmp_path):
    unpack_archive(tmp_path)
    took = []
    for _ in range(3):
        begin = time.monotonic()
        with Node(module_ports(), tmp_path / "bin/warren-server") as node:
            node.wait()
            took.append(time.monotonic() - begin)
    print(f"serves after {statistics.median(took):.2f} s")
    assert statistics.median(took) <= 1


@needs_machine
def test_the_archive_runs_from_any_folder_of_a_clean_machine(tmp_path):
    with machine.booted("bookworm", tmp_path) as host:
        unpack_archive(host.root / "opt/any folder")
        store_a_message(host, "'/opt/any folder/bin/warren-server'")


@needs_machine
def test_a_store_that_debian_13s_rocksdb_wrote_opens(tmp_path):
    subprocess.run(["mmdebstrap", "--quiet", "--variant=extract", "--include=librocksdb9.10",
                    "trixie", tmp_path / "debian"], check=True)
    libraries = next((tmp_path / "debian/usr/lib").glob("*-linux-gnu"))
    with machine.booted("trixie", tmp_path) as host:
        unpack_archive(host.root / "opt")
        own = host.root / "opt/lib/warren"
        next(own.glob("librocksdb.so*")).write_bytes(
            next(libraries.glob("librocksdb.so*")).read_bytes())
        for older in (*own.glob("libstdc++*"), *own.glob("libgcc*")):
            older.unlink()
        store_a_message(host, "/opt/bin/warren-server")
        install(host, MADE)
        assert depth(host, "kept") == "2"
