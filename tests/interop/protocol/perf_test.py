"""warren-perf's pacing and round trips, against real nodes."""

import json
import subprocess
from typing import Any

import pytest
from warren_cluster import BUILD, Cluster


def perf(cluster: Cluster, flags: str) -> dict[str, Any]:
    return json.loads(subprocess.check_output(
        [BUILD / "broker/warren-perf", "--uri", f"amqp://127.0.0.1:{cluster.port(1)}/", "--json",
         *flags.split()], timeout=60))


@pytest.mark.parametrize("size", [0, 200_000])  # no body frame, and two
def test_each_rpc_client_has_one_request_in_flight(cluster: Cluster, size: int) -> None:
    result = perf(cluster, f"--rpc --transient --producers 2 --size {size} --warmup 0 --time 1")
    assert result["published"] == result["consumed"] == result["delivery"]["count"] > 2


def test_producers_share_the_rate(cluster: Cluster) -> None:
    result = perf(cluster, "--rate 200 --producers 4 --messages 100 --confirm 100")
    assert result["consumed"] == 100
    assert result["seconds"] > 0.4


def test_latency_includes_the_wait_for_a_full_confirm_window(cluster: Cluster) -> None:
    result = perf(cluster, "--rate 1000000 --messages 50 --confirm 1 --consumers 0")
    assert result["confirm"]["p99_ms"] > result["seconds"] * 1000 / 4


def test_json_bodies_are_distinct_documents_after_the_timestamp(cluster: Cluster) -> None:
    perf(cluster, "--json-bodies --queue perf-json --messages 20 --confirm 20 --consumers 0 --keep")
    with cluster.connect(1) as connection:
        channel = connection.channel()
        bodies = [channel.basic_get("perf-json", auto_ack=True)[2] for _ in range(20)]
        channel.queue_delete("perf-json")
    assert {len(body) for body in bodies} == {1024}
    assert len({json.loads(body[8:])[0]["order_id"] for body in bodies}) == 20
