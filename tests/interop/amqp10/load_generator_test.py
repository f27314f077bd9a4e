"""warren-perf --protocol amqp10."""

import json
import subprocess

import pytest
from warren_cluster import BUILD, Cluster


@pytest.mark.parametrize(("count", "flags"), [
    (3000, "--confirm 500 --prefetch 100 --ack-every 100"),
    (3000, "--transient --auto-ack --size 16 --exchange amq.direct"),
    (10, "--confirm 5 --prefetch 1 --size 300000"),
    (100, "--confirm 50 --prefetch 10 --queue-type stream --offset first"),
])
def test_every_message_is_consumed_and_timed(cluster: Cluster, count: int, flags: str) -> None:
    result = json.loads(subprocess.check_output(
        [BUILD / "broker/warren-perf", "--uri", f"amqp://127.0.0.1:{cluster.port(1)}/", "--json",
         "--protocol", "amqp10", "--queue", "load a/b", "--messages", str(count), *flags.split()],
        timeout=30))
    assert result["published"] == result["consumed"] == result["delivery"]["count"] == count
    assert result["nacked"] == 0
