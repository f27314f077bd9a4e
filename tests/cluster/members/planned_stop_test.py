"""A rollout or a package upgrade reaches a node while another one is down."""

import os
import re
import subprocess

import pytest
from fleet import Fleet, Node
from warren_cluster import CTL, ROOT, wait_until

[TIMEOUT] = re.findall(r"^warren.shutdown_timeout_ms = .*",
                       (ROOT / "deploy/kubernetes/warren.conf").read_text(), re.MULTILINE)


def terminate(*nodes: Node) -> None:
    for node in nodes:
        assert node.process
        node.process.terminate()


def await_exit(*nodes: Node) -> None:
    for node in nodes:
        assert node.process and node.process.wait(120) == 0


def test_a_pod_serves_until_the_missing_one_is_back(fleet: Fleet) -> None:
    first, second, last = fleet.start(3, TIMEOUT)
    terminate(first)
    await_exit(first)
    terminate(last)
    last.says(f"Waiting for: {first.name}\n")
    assert int(re.findall(r"delayed for up to (\d+) s", last.log())[0]) > 1700
    second.fill()
    first.start()
    await_exit(last)
    assert second.has_all() and "stopping although" not in last.log()


def test_nodes_that_stop_together_pass_no_leadership_in_circles(fleet: Fleet) -> None:
    """Of two nodes, neither waits for the other. With few groups, an election is quick enough
    for a group to be back before its node has noticed that it leads nothing."""
    nodes = fleet.start(2, "warren.queue_groups = 1", founders=2)
    nodes[0].fill(1)
    before = max(group["term"] for group in nodes[0].rows("list_groups", "term"))
    terminate(*nodes)
    await_exit(*nodes)
    for node in nodes:
        node.start()
    for node in nodes:
        node.ready()
    # Each node hands a group over twice. The rest is for the elections of a busy machine.
    assert max(group["term"] for group in nodes[0].rows("list_groups", "term")) <= before + 20
    assert nodes[0].bodies("q1") == "012"


def test_a_pod_keeps_waiting_when_the_missing_node_is_forgotten(fleet: Fleet) -> None:
    first, second, last = fleet.start(3, TIMEOUT)
    first.wipe()
    terminate(last)
    last.says("shutdown is delayed")
    wait_until(lambda: second.rows("list_members")[0]["state"] == "away", what="the node's death")
    second.ctl("forget_cluster_node", first.name)
    last.says("Waiting for: another node to join")
    second.fill()
    first.start()
    await_exit(last)
    assert second.has_all() and "stopping although" not in last.log()


def test_a_pod_keeps_waiting_while_its_last_peer_restarts(fleet: Fleet) -> None:
    first, second, last = fleet.start(3, TIMEOUT)
    first.kill()
    terminate(last)
    last.says(f"Waiting for: {first.name}\n")
    second.kill()
    last.says(f"Waiting for: {first.name}, {second.name}\n")
    second.start().ready().fill()
    terminate(second)
    await_exit(second, last)


def test_deleting_all_pods_ends_the_wait(fleet: Fleet) -> None:
    first, second, last = fleet.start(3, TIMEOUT)
    first.kill()
    terminate(last)
    last.says("shutdown is delayed")
    terminate(second)
    await_exit(second, last)


def test_five_pods_can_be_deleted_together(fleet: Fleet) -> None:
    nodes = fleet.start(5, TIMEOUT)
    terminate(*nodes)
    await_exit(*nodes)


def test_pods_whose_nodes_have_left_do_not_wait(fleet: Fleet) -> None:
    first, *surplus = fleet.start(3, TIMEOUT, "warren.wait_after_leave = true")
    first.fill()
    first.ctl("leave", *(node.name for node in surplus))
    terminate(*surplus)
    await_exit(*surplus)
    assert first.has_all()


def upgrade(node: Node, seconds: int = 1, action: str = "configure") -> tuple[int, bool, str]:
    """Runs the server package's postinst as dpkg does in an upgrade, with stubs for the system's
    tools. Returns its exit code, whether it has restarted the service, and its messages."""
    stubs = node.data.with_suffix(".stubs")
    stubs.mkdir(exist_ok=True)
    for name in ("getent", "deb-systemd-helper", "update-rc.d", "invoke-rc.d"):
        (stubs / name).write_text(f'#!/bin/sh\necho {name} "$@"\n')
        (stubs / name).chmod(0o755)
    script = (ROOT / "deploy/package/debian/server/postinst").read_text()
    for old, new in {"/usr/share/debconf/confmodule": "/dev/null",
                     "/run/systemd/system": f"{stubs}/missing",
                     "may_restart 60": f"may_restart {seconds}"}.items():
        assert old in script
        script = script.replace(old, new)
    done = subprocess.run(
        ["sh", "-c", script, "postinst", action, "0.1.0"], text=True, timeout=120,
        capture_output=True, check=False,
        env={"PATH": f"{stubs}:{CTL.parent}:{os.environ['PATH']}",
             "WARREN_PORT": str(node.port + 10000)})
    return done.returncode, "invoke-rc.d warren restart" in done.stdout, done.stderr


@pytest.mark.parametrize("replicas", [3, 2])
def test_the_package_restarts_a_node_unless_another_is_down(fleet: Fleet, replicas: int) -> None:
    first, _, last = fleet.start(3, f"warren.replicas = {replicas}")
    assert upgrade(last, 20)[:2] == (0, True)
    terminate(first)
    await_exit(first)
    assert upgrade(first) == (0, True, "")
    code, has_restarted, messages = upgrade(last)
    assert (code, has_restarted) == (1, False)
    assert f"{first.name}\taway" in messages and "dpkg --configure -a" in messages
    assert upgrade(last, action="abort-upgrade")[:2] == (0, False)
    first.start()
    assert upgrade(last, 60)[:2] == (0, True)


def test_the_package_restarts_a_node_of_two(fleet: Fleet) -> None:
    first, _ = fleet.start(2, founders=2)
    assert upgrade(first, 20)[:2] == (0, True)
