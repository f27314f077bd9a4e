"""With WARREN_TEST_TLS=1, the nodes of test clusters use TLS between each other."""

import os
import subprocess
from collections.abc import Iterable
from pathlib import Path


def node_settings(warrenctl: Path, folder: Path, hosts: Iterable[str]) -> list[str]:
    """The settings for one certificate that covers all `hosts`, or none if the switch is off."""
    if os.environ.get("WARREN_TEST_TLS") != "1":
        return []
    subprocess.run([warrenctl, "-q", "create_certificates", "--directory", folder,
                    ",".join(["localhost", *hosts])], check=True)
    lines = (folder / "localhost/tls.conf").read_text().splitlines()
    return [line for line in lines if line.startswith("cluster.tls")]
