"""warren-perf --protocol mqtt and --protocol stomp."""

import json
import subprocess

import pytest
from mqtt_cluster import MqttCluster
from warren_cluster import BUILD, wait_until


def perf(cluster: MqttCluster, protocol: str, flags: str,
         password: str = "guest") -> subprocess.CompletedProcess[str]:
    _, port = cluster.mqtt_address(1) if protocol == "mqtt" else cluster.stomp_address(1)
    return subprocess.run(
        [BUILD / "broker/warren-perf", "--json", "--protocol", protocol, "--port", str(port),
         "--uri", f"amqp://guest:{password}@127.0.0.1:{cluster.port(1)}/", *flags.split()],
        capture_output=True, text=True, timeout=60)


@pytest.mark.parametrize(("protocol", "count", "flags"), [
    ("mqtt", 600, "--confirm 50 --queues 2 --producers 2 --consumers 2"),
    ("mqtt", 5000, "--transient --auto-ack --size 16 --in-flight 100"),
    ("mqtt", 50, "--confirm 20 --qos2"),
    ("mqtt", 10, "--confirm 5 --prefetch 1 --consumers 2 --size 300000"),
    ("stomp", 3000, "--confirm 500 --prefetch 100 --ack-every 100"),
    ("stomp", 10, "--transient --auto-ack --size 300000 --exchange amq.direct"),
    ("stomp", 100, "--confirm 50 --prefetch 10 --queue-type stream --offset first"),
])
def test_every_message_is_consumed_and_timed(
        cluster: MqttCluster, name: str, protocol: str, count: int, flags: str) -> None:
    done = perf(cluster, protocol, f"--queue {name}/a --messages {count} {flags}")
    assert done.returncode == 0, done.stderr
    result = json.loads(done.stdout)
    assert result["published"] == result["consumed"] == result["delivery"]["count"] == count
    assert result["nacked"] == 0
    wait_until(lambda: not any(name in queue for queue in cluster.queues(1)),
               what="the run's queues to be deleted")


def test_confirms_are_matched_after_the_packet_ids_wrap(cluster: MqttCluster, name: str) -> None:
    done = perf(cluster, "mqtt",
                f"--queue {name} --messages 70000 --size 0 --confirm 5000 --consumers 0")
    assert json.loads(done.stdout)["confirmed"] == 70000


def test_a_refused_login_is_reported(cluster: MqttCluster) -> None:
    done = perf(cluster, "mqtt", "", password="wrong")
    assert done.returncode == 69 and "CONNACK with reason code 0x86" in done.stderr
