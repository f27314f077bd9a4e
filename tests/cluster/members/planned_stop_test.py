"""A rollout or a package upgrade reaches a node while another one is down."""

import os
import re
import subprocess

from fleet import Fleet, Node
from warren_cluster import CTL, ROOT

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


def may_restart(node: Node, seconds: int) -> subprocess.CompletedProcess[str]:
    """Runs that function of the server package's postinst."""
    script = (ROOT / "deploy/package/debian/server/postinst").read_text()
    [function] = re.findall(r"^may_restart\(\) {.*?^}$", script, re.MULTILINE | re.DOTALL)
    return subprocess.run(
        ["sh", "-ec", f"{function}\nmay_restart {seconds} || exit 1"], text=True, timeout=120,
        capture_output=True, check=False,
        env={"PATH": f"{CTL.parent}:{os.environ['PATH']}", "WARREN_PORT": str(node.port + 10000)})


def test_the_package_restarts_a_node_only_if_that_costs_no_quorum(fleet: Fleet) -> None:
    first, _, last = fleet.start(3)
    assert may_restart(last, 60).returncode == 0
    terminate(first)
    await_exit(first)
    assert may_restart(first, 1).returncode == 0
    refused = may_restart(last, 1)
    assert refused.returncode == 1 and first.name in refused.stderr
    first.start()
    assert may_restart(last, 60).returncode == 0


def test_the_package_restarts_a_node_of_two(fleet: Fleet) -> None:
    first, _ = fleet.start(2, founders=2)
    assert may_restart(first, 1).returncode == 0
