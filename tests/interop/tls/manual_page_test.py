"""Follows docs/production/tls.md, which leads to a node with TLS listeners only."""

import os
import re
import subprocess
import textwrap
from pathlib import Path

from certificates import Authority
from console_blocks import commands_of, matches
from tls_node import OWN_PORT, run
from warren_cluster import BUILD, CTL, ROOT, wait_until


def test_the_steps_lead_to_a_ready_node_without_plain_listeners(tmp_path: Path) -> None:
    Authority(tmp_path).issue("server", subject="CN=localhost")
    page = (ROOT / "docs/production/tls.md").read_text()
    for shown, local in (("/etc/warren/tls", tmp_path), ("host1", "localhost"),
                         ("15671", OWN_PORT + 1), ("15691", OWN_PORT + 2), ("5671", OWN_PORT)):
        page = page.replace(shown, str(local))
    settings = "".join(map(textwrap.dedent, re.findall(r"```ini\n(.*?) *```", page, re.S)[:2]))
    config = tmp_path / "warren.conf"
    config.write_text(settings.replace("default = ", "default = localhost:") + (
        f"data_dir = {tmp_path}/data\ncluster.listener = 127.0.0.1:{OWN_PORT + 3}\n"
        "node.name = warren@localhost\ndefault_user = admin\ndefault_pass = PASSWORD\n"
        "management.ssl.ip = localhost\nprometheus.ssl.ip = localhost\n"))
    shell = ["env", f"WARREN_CONFIG={config}", f"PATH={CTL.parent}:{os.environ['PATH']}",
             "sh", "-c"]
    with subprocess.Popen([BUILD / "broker/warren-server", "--config", config]) as node:
        try:
            wait_until(lambda: run(*shell, "warrenctl check_running").returncode == 0, interval=0.1)
            for command in commands_of(page):
                result = run(*shell, command.text.removeprefix("sudo "))
                assert result.returncode == 0, result
                assert matches(command.output, result.stdout), result
            sockets = re.findall(rf":(\d+) .*pid={node.pid},", run("ss", "-ltnp").stdout)
            assert set(map(int, sockets)) == set(range(OWN_PORT, OWN_PORT + 4))
        finally:
            node.terminate()
