"""The metadata leader does not count its own pause as the silence of other nodes."""

import signal
import time
from pathlib import Path

import fleet
import pytest

DEAD_AFTER_S = 15


@pytest.mark.slow
def test_no_node_is_declared_dead_after_all_were_paused(tmp_path: Path) -> None:
    with fleet.Fleet(tmp_path) as cluster:
        nodes = cluster.start(3, f"node.dead_timeout_silent_ms = {DEAD_AFTER_S * 1000}")
        for how, seconds in ((signal.SIGSTOP, DEAD_AFTER_S + 1), (signal.SIGCONT, 3)):
            for node in nodes:
                node.process.send_signal(how)
            time.sleep(seconds)
        lines = [line for node in nodes for line in node.ready().log().splitlines()]
        assert not [line for line in lines if "is declared dead" in line]
