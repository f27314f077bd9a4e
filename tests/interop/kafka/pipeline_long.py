"""Consume-transform-produce pipelines through twenty kills, freezes and network partitions.

WARREN_TEST_FAULTS sets another number. It needs root, and a process of its own, because it enters
a network namespace.
"""

import itertools
import os
import time

import network
import pytest
from kafka_cluster import KAFKA_OFFSET, KafkaCluster
from network_cluster import NetworkCluster
from pipeline_load import checked_pipelines
from warren_cluster import IMPATIENT

SILENCE_S = 5  # long enough for an election, and for clients to repeat their requests elsewhere
SETTINGS = [IMPATIENT, "warren.reactors=4", "kafka.group_initial_rebalance_delay=0",
            "kafka.consumer_heartbeat_interval=500", "kafka.consumer_session_timeout=10000"]


class KafkaNetworkCluster(KafkaCluster, NetworkCluster):
    def settings_of(self, node):
        return [*super().settings_of(node), f"kafka.advertised_host={self.host(node)}",
                f"kafka.listeners.tcp.default=0.0.0.0:{self.port(node) + KAFKA_OFFSET}"]


def kill(cluster, node, await_results):
    cluster.kill(node)
    await_results()
    cluster.resume(node)


def freeze(cluster, node, _await_results):
    cluster.hang(node)
    time.sleep(SILENCE_S)
    cluster.unhang(node)


def isolate(cluster, node, _await_results):
    """Clients still reach the node."""
    cluster.network.cut_off(node)
    time.sleep(SILENCE_S)
    cluster.network.heal()


def test_no_result_is_lost_doubled_aborted_or_torn():
    if why := network.missing():
        pytest.skip(why)
    network.enter()
    faults = itertools.cycle(itertools.product((1, 2, 3), (kill, freeze, isolate)))
    with KafkaNetworkCluster(settings=SETTINGS) as cluster:
        cluster.wait_for_leaders(1)
        with checked_pipelines(cluster, has_churn=True) as await_results:
            for node, fault in itertools.islice(faults, int(os.getenv("WARREN_TEST_FAULTS", "20"))):
                began = time.monotonic()
                fault(cluster, node, await_results)
                cluster.wait_for_preferred_leaders()
                await_results()
                print(f"{fault.__name__} node {node}: {time.monotonic() - began:.1f} s", flush=True)
        assert all(map(cluster.lives, (1, 2, 3))), cluster.logs()
