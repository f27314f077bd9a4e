"""The floor is a fair comparison only if it delivers every message, and waits for a quorum."""

import json
import os
import signal
import subprocess

import brokers
import cloud
import pytest
from port_blocks import reserve_ports
from warren_cluster import BUILD

BASE_PORT = reserve_ports()


@pytest.fixture
def nodes():
    with brokers.floor(BASE_PORT) as started:
        yield started


def perf(nodes, flags):
    return json.loads(subprocess.check_output(
        [BUILD / "broker/warren-perf", "--json", "--uri", nodes.uris[0], *flags.split()],
        timeout=60))


@pytest.mark.parametrize("flags", [
    "--confirm 1",
    "--confirm 1000 --size 16384",
    "--confirm 1000 --size 200000 --producers 4 --queues 4 --consumers 4",
    "--transient --auto-ack --size 16",
])
def test_every_message_is_delivered(nodes, flags):
    result = perf(nodes, f"--messages 400 {flags}")
    assert result["published"] == result["consumed"] == 400


def test_a_fanout_reaches_every_queue(nodes):
    flags = "--exchange amq.fanout --queues 3 --consumers 3 --confirm 1 --warmup 0 --time 1"
    result = perf(nodes, flags)
    assert result["consumed"] > 2 * result["published"] > 0


def test_a_confirm_needs_a_quorum(nodes):
    def confirmed():
        return perf(nodes, "--confirm 1 --warmup 0 --time 1")["confirmed"]

    first, second, _leader = nodes.pids
    os.kill(first, signal.SIGSTOP)
    assert confirmed() > 0
    os.kill(second, signal.SIGSTOP)
    assert confirmed() == 0


def test_a_confirm_waits_for_a_sync_and_a_round_trip():
    with cloud.delays(BASE_PORT) as delays, brokers.floor(BASE_PORT, delays.environment) as nodes:
        result = perf(nodes, "--confirm 1 --messages 50")
    assert result["confirm"]["p50_ms"] >= cloud.ADDED_SYNC_MS + cloud.ADDED_ROUND_TRIP_MS
