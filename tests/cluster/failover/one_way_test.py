"""A node's peer finds its connections refused, although the node has connected to that peer. The
same happens for a moment after the node's start."""

import contextlib
import subprocess

import pika
from consumers_test import running
from network_cluster import CLUSTER_OFFSET
from warren_cluster import CTL, wait_until

SETTINGS = ["node.dead_timeout_refused_ms=3600000"]  # nobody waits for a node that is declared dead


def test_its_clients_are_never_left_out_without_a_warning():
    def ctl(*arguments):
        return subprocess.run([CTL, "--node", cluster.http_address(1), *arguments],
                              capture_output=True, text=True, timeout=60)

    with running(SETTINGS) as cluster:
        client = cluster.connect(3, heartbeat=0)
        wait_until(lambda: cluster.http(1, "/api/connections"))
        cluster.network.reject(1, 3, cluster.port(3) + CLUSTER_OFFSET)
        wait_until(lambda: not cluster.http(1, "/api/connections"))
        for _ in range(50):
            assert f"{cluster.name_of(3)} did not answer" in ctl("list_connections").stderr
        assert ctl("close_all_user_connections", "guest", "a leaked password").returncode == 69
        # The request can reach node 3 through the catalog at any time now.
        with contextlib.suppress(pika.exceptions.ConnectionClosedByBroker):
            client.close()
