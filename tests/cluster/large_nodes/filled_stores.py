"""Clusters of three nodes with very many rows. Each is filled once, and the cases run on copies.

WARREN_TEST_LARGE_SCALE=0.1 reduces the sizes to a tenth. WARREN_TEST_LARGE_STORES=FOLDER keeps the
filled stores there for later runs.
"""

import concurrent.futures
import contextlib
import dataclasses
import os
import pathlib
import shutil

from catching_up import FIXED_LEADERS, declare, lead, publish
from fleet import Node
from port_blocks import reserve_ports, try_to_reserve

SCALE = float(os.environ.get("WARREN_TEST_LARGE_SCALE", "1"))
BODY_SIZES = (17, 29, 44, 61)  # each has a publisher of its own
GROUP = 1
START_S = 300


@dataclasses.dataclass(frozen=True)
class Rows:
    """Queues of one group that all have the same messages. A fanout exchange makes rows with
    half the CPU and little disk, and reading one of the queues reads every stored body."""

    kind: str
    queues: int
    millions: int  # of messages in each queue, before scaling

    @property
    def messages(self):
        return int(self.millions * 1_000_000 * SCALE) // len(BODY_SIZES) * len(BODY_SIZES)

    @property
    def names(self):
        return ["large"] if self.queues == 1 else [f"large-{n}" for n in range(self.queues)]

    def __str__(self):
        return f"{self.kind}-{self.queues}x{self.messages}"


def fill(node, rows):
    for name in rows.names:
        declare(node, name, rows.kind, GROUP)
    lead(node, rows.names[0])
    fanout = ("--queues", rows.queues, "--exchange", "amq.fanout") if rows.queues > 1 else ()
    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(lambda size: publish(node, "large", rows.kind,
                                           rows.messages // len(BODY_SIZES), size, *fanout),
                      BODY_SIZES))


def link_or_copy(source, target):
    """RocksDB never changes a table or a blob file."""
    if {".sst", ".blob"} & set(pathlib.Path(source).suffixes):
        os.link(source, target)
    else:
        shutil.copy2(source, target)


def start(nodes):
    for node in nodes:
        node.start()
    for node in nodes:
        node.ready(START_S)


def stop(nodes):
    for node in nodes:
        node.process.terminate()
    assert [node.process.wait(START_S) for node in nodes] == [0] * len(nodes)


class Stores:
    """All clusters have the same ports, which the stores remember, so only one can run."""

    def __init__(self, folder):
        self.folder = folder
        folder.mkdir(parents=True, exist_ok=True)
        port = folder / "port"
        if port.exists():
            try_to_reserve(int(port.read_text()))  # a node says so if one of its own is taken
        else:
            port.write_text(str(reserve_ports()))
        self.base_port = int(port.read_text())

    @contextlib.contextmanager
    def nodes_in(self, folder):
        nodes = [Node(folder, number, self.base_port) for number in (1, 2, 3)]
        for node in nodes:
            node.common = [FIXED_LEADERS, *(
                f"cluster_formation.classic_config.nodes.{one.number} = "
                f"{one.name}:{one.port + 20000}" for one in nodes)]
        try:
            yield nodes
        except BaseException:
            print(*(f"--- {node.name}\n{node.log()[-6000:]}" for node in nodes if node.process),
                  sep="\n")
            raise
        finally:
            for node in nodes:
                node.kill()

    def filled(self, rows):
        folder, partial = self.folder / str(rows), self.folder / "partial"
        if not folder.exists():
            shutil.rmtree(partial, ignore_errors=True)
            partial.mkdir()
            with self.nodes_in(partial) as nodes:
                start(nodes)
                fill(nodes[0], rows)
                stop(nodes)
            partial.rename(folder)
        return folder

    @contextlib.contextmanager
    def cluster(self, name, rows=None):
        """Yields three nodes that are not started, and are empty or have a copy of these rows.
        Their logs are kept in the subfolder `name`."""
        folder = self.folder / name
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir()
        with self.nodes_in(folder) as nodes:
            try:
                for node in nodes if rows else ():
                    # With a copy of warren-synced, a node would assume that it has lost writes.
                    shutil.copytree(
                        self.filled(rows) / node.data.name, node.data, copy_function=link_or_copy,
                        ignore=shutil.ignore_patterns("*.socket", "warren-reserve",
                                                      "warren-synced"))
                yield nodes
            finally:
                for node in nodes:
                    shutil.rmtree(node.kill().data, ignore_errors=True)
