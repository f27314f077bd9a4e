#!/usr/bin/env python3
"""Writes level_N.tar.xz with the programs of that level's release, once for each release.

    make_archive.py LEVEL SERVER [WARRENCTL]

It has the data directories of three nodes and of a single node, all left by kill -9, and from
level 3 on a backup. The programs were built from these commits: level 1 from 395b6eb, 2 from
0d92d3d, 3 from 7f3cdb92, 4 from 76601ea7, and 5 from 1f622170. From level 6 on, the commit of
each archive names them.
"""

import contextlib
import pathlib
import shutil
import subprocess
import sys
import tarfile
import tempfile
import time

import import_paths
import level_6_contents
import pika
import store_contents
from fleet import Fleet
from warren_cluster import HTTP_OFFSET

# With warren-synced, a node would notice that its store is a copy.
LEFT_OUT = shutil.ignore_patterns("*.socket", "*.pid", "warren-reserve", "warren-synced", "LOG*",
                                  "history")
SNAPSHOTS_SOON = "warren.snapshot_interval_ms = 1000"
NO_SNAPSHOTS = "warren.snapshot_interval_ms = 600000"


def make_stores(into: pathlib.Path, count: int, level: int, server: str, ctl: str | None) -> None:
    with tempfile.TemporaryDirectory() as scratch, Fleet(pathlib.Path(scratch)) as fleet:
        nodes = fleet.nodes[:count]
        store_contents.configure(nodes, level)
        if level >= 6:
            for node in nodes:
                node.common += level_6_contents.settings(node)
        for half, setting in zip(store_contents.HALVES, (SNAPSHOTS_SOON, NO_SNAPSHOTS),
                                 strict=True):
            for node in nodes:
                node.secret = node.secret if level >= 2 else ""
                node.kill().start(setting, server=server)
            for node in nodes:
                node.ready()
            if setting == SNAPSHOTS_SOON:
                store_contents.define(nodes[0], level)
                if level >= 6:
                    level_6_contents.define(nodes[0])
            store_contents.write(nodes[0], level, half)
            if level >= 6:
                level_6_contents.write(nodes, half)
            time.sleep(5)  # No release reports its snapshots, or what its followers have stored.
        if ctl:
            subprocess.run([ctl, "--node", f"{nodes[0].host}:{nodes[0].port + HTTP_OFFSET}",
                            "backup", "--share", "100", into.with_name("backup")], check=True)
        with contextlib.suppress(pika.exceptions.AMQPError), \
                store_contents.connect(nodes[0]) as connection:
            connection.channel().basic_get("quorum")  # It is unacknowledged at the kill.
            for node in nodes:
                node.kill()
            for node in nodes:
                shutil.copytree(node.data, into / node.data.name, ignore=LEFT_OUT)


def main(level: str, server: str, ctl: str | None = None) -> None:
    assert (ctl is not None) == (int(level) >= store_contents.FIRST_WITH_BACKUPS)
    with tempfile.TemporaryDirectory() as scratch, store_contents.cluster_ports():
        folder = pathlib.Path(scratch)
        make_stores(folder / "three", 3, int(level), server, ctl)
        make_stores(folder / "single", 1, int(level), server, None)
        with tarfile.open(store_contents.archive_of(int(level)), "w:xz") as archive:
            for part in sorted(folder.iterdir()):
                archive.add(part, part.name)


if __name__ == "__main__":
    main(*sys.argv[1:])
