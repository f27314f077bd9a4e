"""A node that has reached its limit of threads keeps running."""

import json
import pathlib

import pytest
from fleet import wait_until
from preload import compile_into
from warren_cluster import SANITIZED

pytestmark = pytest.mark.skipif(SANITIZED, reason="the sanitizers replace pthread_create too")


@pytest.fixture
def limit(fleet, tmp_path):
    """The file whose existence is the first node's limit."""
    compile_into(tmp_path, pathlib.Path(__file__).with_name("thread_limit.c"))
    fleet.nodes[0].within = ["env", f"LD_PRELOAD={tmp_path}/thread_limit.so"]
    return tmp_path / "at-limit"


def test_shovels_and_the_cleaner_need_no_new_thread(fleet, limit):
    [node] = fleet.start(1, founders=1)
    node.fill(1)
    limit.touch()
    uri = f"amqp://guest:guest@{node.host}:{node.port}"
    node.ctl("set_parameter", "shovel", "moves", json.dumps(
        {"src-uri": uri, "src-queue": "q1", "dest-uri": uri, "dest-queue": "moved"}))
    wait_until(lambda: node.queues().get("moved", {}).get("messages_ready") == 3,
               what="the shovel to move the messages")
    assert "cleaner\n" in [name.read_text() for name in
                           pathlib.Path(f"/proc/{node.process.pid}/task").glob("*/comm")]
