"""Runs Warren's programs."""

import os
import pathlib
import subprocess

from management import Management
from one_node import Node
from port_blocks import reserve_ports
from warren_cluster import BUILD, HTTP_OFFSET, Cluster

PORT = reserve_ports()  # of a test's own node


def run(program: str, *arguments: object, code: int | None = 0, **environment: object) -> str:
    """Returns both outputs. With the code None, any exit code is accepted."""
    done = subprocess.run(
        [BUILD / "broker" / program, *map(str, arguments)], stdin=subprocess.DEVNULL,
        env=os.environ | {name: str(value) for name, value in environment.items()},
        capture_output=True, text=True, errors="replace", timeout=60, check=False)
    assert code in (None, done.returncode), f"{arguments}: {done}"
    return done.stdout + done.stderr


def ctl(node: Node, *arguments: object, tool: str = "warrenctl", code: int | None = 0) -> str:
    """Through the node's socket."""
    return run(tool, "--data-dir", node.data / "data", *arguments, code=code)


def api_of(cluster: Cluster, node: int, login: str = "guest:guest") -> Management:
    return Management(cluster.port(node) + HTTP_OFFSET, login)


def written(path: pathlib.Path, text: str) -> pathlib.Path:
    path.write_text(text, errors="surrogateescape")
    path.chmod(0o600)
    return path
