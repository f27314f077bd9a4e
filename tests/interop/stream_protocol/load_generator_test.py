"""warren-perf over the stream protocol."""

import json
import subprocess

import pytest
import timing
from warren_cluster import BUILD


def perf(cluster, *arguments):
    command = (BUILD / "broker/warren-perf", "--uri", f"amqp://127.0.0.1:{cluster.port(1)}/",
               "--protocol", "stream", "--port", cluster.stream_address(1)[1], "--json", *arguments)
    return subprocess.run(list(map(str, command)), capture_output=True, text=True, check=False,
                          timeout=timing.HANG_S)


def test_it_writes_in_frames_and_replays(cluster, name):
    written = perf(cluster, "--queue", name, "--keep", "--confirm", 500, "--messages", 2050)
    assert written.returncode == 0, written.stderr
    result = json.loads(written.stdout)
    assert (result["published"], result["consumed"], result["nacked"]) == (2050, 2050, 0)
    assert result["delivery"]["count"] > 0
    read = perf(cluster, "--queue", name, "--producers", 0, "--offset", "first", "--messages", 2050)
    assert json.loads(read.stdout)["consumed"] == 2050


@pytest.mark.parametrize("flags", [("--queue-type", "quorum"), ("--transient",), ("--delay", 5)])
def test_options_that_need_another_protocol_are_refused(cluster, flags):
    refused = perf(cluster, *flags)
    assert refused.returncode == 64
    assert "--protocol stream excludes" in refused.stderr
