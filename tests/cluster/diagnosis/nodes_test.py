"""The findings about nodes, disks and replicas."""

import contextlib
import pathlib
import resource

import network
import pytest
from diagnosing import api, await_finding, await_health, findings, perf, untolerated
from fleet import SECRET, Fleet


@pytest.mark.timing
def test_resources_are_reported_before_and_after_they_run_out(fleet: Fleet) -> None:
    node = fleet.nodes[0].start("warren.max_connections = 100").ready()

    def current(field: str) -> int:
        return api(node).get("nodes")[0][field]

    with contextlib.ExitStack() as connections:
        for _ in range(90):
            connections.enter_context(node.connect())
        assert untolerated(findings(node)) == {("connections_high", node.name)}
        limits = resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE,
                         (current("fd_used") + 8, limits[1]))
        await_finding(node, "descriptors_high", node.name)
        resource.prlimit(node.process.pid, resource.RLIMIT_NOFILE, limits)
    for memory, disk, kinds in ((1.07, 0.7, ("memory_high", "disk_low")),
                                (0.5, 2, ("memory_alarm", "disk_alarm"))):
        node.ctl("set_vm_memory_high_watermark", "absolute", int(current("mem_used") * memory))
        node.ctl("set_disk_free_limit", int(current("disk_free") * disk))
        for kind in kinds:
            await_finding(node, kind, node.name)


def test_a_store_outside_the_volume_is_reported(fleet: Fleet, tmp_path: pathlib.Path) -> None:
    if tmp_path.stat().st_dev != pathlib.Path("/").stat().st_dev:
        pytest.skip("not applicable: /tmp is a mounted file system, which counts as a volume")
    node = fleet.nodes[0]
    node.within += ["WARREN_IN_IMAGE=true", "RABBITMQ_MNESIA_BASE=/dev/shm/mnesia"]
    node.start().ready()
    await_finding(node, "store_outside_volume", node.name)


def test_a_failed_shovel_and_a_drained_node_are_reported(fleet: Fleet) -> None:
    node = fleet.nodes[0].start().ready()
    uri = f"amqp://guest:guest@{node.host}:{node.port}"
    api(node).do("PUT", "parameters/shovel/%2F/broken", {"value": {
        "src-uri": uri, "src-queue": "a", "dest-uri": f"{uri}/missing", "dest-queue": "b"}})
    await_finding(node, "shovel_failed", "/")
    node.ctl("drain")
    await_finding(node, "node_drained", node.name)


def test_a_slow_disk_is_reported(fleet: Fleet, sync_delays: pathlib.Path) -> None:
    node = fleet.nodes[0].start().ready()
    (sync_delays / str(node.process.pid)).symlink_to("60")
    assert perf(node, "--confirm 1 --messages 20 --consumers 0").wait() == 0
    await_finding(node, "slow_fsync", node.name)


def test_a_lagging_replica_and_a_lost_quorum_are_reported(fleet: Fleet,
                                                          sync_delays: pathlib.Path) -> None:
    one, two, three = fleet.start(3)
    await_health(one)
    with one.connect() as connection:
        connection.channel().queue_declare("warren-perf", durable=True)
    (sync_delays / str(three.process.pid)).symlink_to("600000")
    assert perf(one, "--confirm 1 --messages 10100 --consumers 0 --keep").wait() == 0
    await_finding(one, "replica_lag", three.name)
    two.kill()
    three.kill()
    await_finding(one, "node_down", two.name)
    await_finding(one, "no_leader")
    await_finding(one, "not_serving")
    await_finding(one, "node_alarm", one.name)


def test_replicas_on_one_host_are_reported_if_the_addresses_are_not_loopback(fleet: Fleet) -> None:
    if reason := network.missing():
        pytest.skip(reason)
    network.enter()
    for node in fleet.nodes[:3]:
        host = f"{network.CLUSTER}{node.number}"
        network.run("ip", "address", "add", host, "dev", "lo")
        node.name = node.name.replace(node.host, host)
        node.listener = node.listener.replace(node.host, host)
        node.common = [SECRET]  # a test certificate would not cover the address
    one, _, _ = fleet.start(3)
    await_finding(one, "replicas_share_host")
