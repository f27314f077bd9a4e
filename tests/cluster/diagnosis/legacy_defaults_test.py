"""The defaults that changed after release 0.4.0 follow the cluster, not the node or its disk."""

import pytest
import released
from management import Management
from warren_cluster import wait_until

IMAGE_LINE = next(line for line in
                  (released.ROOT / "deploy/warren-container.conf").read_text().splitlines()
                  if line.startswith("loopback_users"))
CURRENT, LEGACY = ("guest", True), ("none", False)
RESTART = "starting again with the default settings"


def as_with_mounted_files(node):
    node.within += ["WARREN_IN_IMAGE=true", "RABBITMQ_ENABLED_PLUGINS=rabbitmq_stream"]
    node.common += [IMAGE_LINE, "warren.queue_groups = 1",
                    f"stream.listeners.tcp.default = 127.0.0.1:{node.port + 8}"]
    return node


def behaviour(node):
    """Returns the loopback users, and whether the stream protocol listens."""
    settings = Management(node.ready().port + 10000).get("warren/node/settings")
    return settings["loopback_users"], "stream" in node.ctl("-q", "listeners")


def findings(node):
    return [row for row in Management(node.port + 10000).get("warren/problems")
            if row["kind"] == "legacy_default" and node.name in row["summary"]]


def test_a_new_cluster_has_the_current_defaults_on_all_nodes(fleet):
    first, second = map(as_with_mounted_files, fleet.nodes[:2])
    assert behaviour(first.start()) == CURRENT
    assert behaviour(first.kill().start()) == CURRENT
    assert behaviour(second.start(f"cluster.join = {first.address}")) == CURRENT
    assert not findings(first)
    assert RESTART not in first.log() + second.log()


def test_an_upgraded_cluster_keeps_its_defaults_until_they_are_set(fleet):
    try:
        old_server = released.server()
    except released.HistoryIsMissing as missing:
        pytest.skip(str(missing))
    first, second = map(as_with_mounted_files, fleet.nodes[:2])
    first.start(server=old_server).ready().kill()
    assert behaviour(first.start()) == LEGACY
    assert RESTART not in first.log()
    first.ctl("enable_feature_flag", "all")

    assert behaviour(second.start(f"cluster.join = {first.address}")) == LEGACY
    wait_until(lambda: len(findings(second)) == 2)

    first.kill().start("loopback_users.guest = true", "stream.enabled = true")
    assert behaviour(first) == CURRENT
    assert not findings(first)
