"""The probes and the hook of RabbitMQ's Cluster Operator, on nodes that it could have configured.
tests/manual/operators_page_long.py runs the real operator."""

import subprocess
import urllib.error
import urllib.request

import pytest
from certificates import Authority
from pods import Pod
from warren_cluster import CTL, wait_until

SETTINGS = ["cluster_formation.peer_discovery_backend = rabbit_peer_discovery_k8s",
            "cluster_formation.target_cluster_size_hint = 3"]
UNAVAILABLE = 69


@pytest.fixture
def pods(dns, tmp_path):
    pods = [Pod(dns, tmp_path, "rabbit@mq-server-{}.mq-nodes.shop", i) for i in range(3)]
    yield pods
    for pod in pods:
        pod.delete()


def probe(pod):
    """Returns the status of the startup probe, which sends no login."""
    url = f"http://{pod.host}:15672/api/health/checks/reached-target-cluster-size"
    try:
        with urllib.request.urlopen(url, timeout=30) as reply:
            return reply.status
    except urllib.error.HTTPError as refusal:
        return refusal.code
    except OSError:
        return None


def older_probe(pod):
    return pod.ctl("eval", "rabbit_nodes:reached_target_cluster_size().")


def test_the_startup_probe_waits_for_all_members_but_not_for_one_that_is_down(pods):
    first, second, third = pods
    for pod in (first, second):
        pod.create(*SETTINGS)
    second.says(f"no answer from {third.name}")
    assert (probe(first), probe(second), older_probe(second)) == (503, 503, "false\n")
    third.create(*SETTINGS).ready()
    wait_until(lambda: all(probe(pod) == 200 for pod in pods), 60)
    first.at_rest(3)
    third.delete()
    second.kill().start()
    wait_until(lambda: probe(second) == 200, 90)
    wait_until(lambda: older_probe(second) == "true\n", 60)
    second.ready()
    said = second.ctl("has_reached_target_cluster_size", code=UNAVAILABLE)
    assert "2 of 3 nodes are running" in said


def test_a_first_pod_on_a_new_volume_waits_for_the_others_and_joins_them(pods):
    first, second, third = (pod.create(*SETTINGS) for pod in pods)
    first.ready().fill()
    first.at_rest(3)
    for pod in pods:
        pod.delete()
    first.wipe().data.with_suffix(".log").unlink()
    first.create().says(f"no answer from {second.name}")
    assert probe(first) == 503
    second.create()
    third.create()
    assert first.ready().has_all() and "bootstrapping cluster" not in first.log()


def test_the_pre_stop_hook_does_not_wait_on_a_node_that_cannot_join(pods, tmp_path):
    pod = pods[1].create(*SETTINGS)
    wait_until(lambda: probe(pod) == 503 and (pod.data / "warrenctl.socket").exists(), 60)
    (tmp_path / "rabbitmq-upgrade").symlink_to(CTL)
    done = subprocess.run([tmp_path / "rabbitmq-upgrade", "--data-dir", pod.data,
                           "await_online_quorum_plus_one", "-t", "604800"],
                          capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == UNAVAILABLE and "has not finished starting" in done.stderr


@pytest.mark.parametrize("plain_port", ["", "15692"])
def test_metrics_over_tls_close_the_plain_port_unless_it_is_named(tmp_path, plain_port):
    settings = Authority(tmp_path).issue("mq").settings("prometheus.ssl") | {
        "prometheus.ssl.port": 15691, "prometheus.tcp.port": plain_port}
    config = tmp_path / "rabbitmq.conf"
    config.write_text("".join(f"{key} = {value}\n" for key, value in settings.items() if value))
    shown = subprocess.check_output([CTL.parent / "warren-server", "--check", "--config", config],
                                    text=True)
    assert f"\nprometheus.tcp.port = {plain_port or 'none'}\n" in shown
