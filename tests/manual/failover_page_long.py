"""Runs the recipes of the page on failover testing, each for one round.

    WARREN_TEST_KUBERNETES_IMAGE=NAME:TAG WARREN_TEST_NFT_IMAGE=NAME:TAG \\
        python -m pytest -rs tests/manual/failover_page_long.py

It needs root. The Kubernetes recipes run only with these variables, in a new namespace of the
cluster that kubectl points at. The second image must have nft.
"""

import concurrent.futures
import json
import multiprocessing
import os
import re
import secrets
import shlex
import shutil
import time

import network
import pytest
from compose import Compose
from engine import Engine
from machines import TESTS
from network_cluster import NetworkCluster
from one_host import OneHost, local_shell
from port_blocks import reserve_ports
from steps import DOCS, Run, check, on, paired
from warren_cluster import BUILD, QUICKSTART, wait_until

PAGE = "operate/failover-test.md"
LIMIT_S = 600
NODES = (1, 2, 3)
ONE_ROUND = {"warrenctl failover_test --": "warrenctl failover_test --rounds 1 --"}
WITH_WARRENCTL = {"PATH": f"{BUILD / 'broker'}:{os.environ['PATH']}"}

SECTIONS = {
    "quickstart": [Run(1, "quickstart")],
    "packages": [Run(1, "--drain"), Run(1, "KILL"), Run(1, "STOP"), Run(1, "nft"),
                 Run(1, "purge_queue", code=69)],
    "compose": [Run(1, "--drain"), Run(1, "kill"), Run(1, "disconnect")],
    "kubernetes": [Run(1, "--drain"), Run(1, "--duration"), Run(1, "delete pod"),
                   Run(1, "rollout"), Run(1, "root.json"), Run(1, "debug")],
}


def recipes(section):
    pairs = paired(PAGE, [step for steps in SECTIONS.values() for step in steps])
    return [pair for pair in pairs if any(pair[0] is step for step in SECTIONS[section])]


def follow(host, pairs):
    for step, command in pairs:
        check(host, step, command, PAGE)


def recording(shell, outputs):
    def run(command):
        done = shell(command)
        outputs.append(done.stdout)
        print(f"$ {command}\n{done.stdout}")
        return done
    return run


def partition_rules():
    return re.search(r"(?ms)^table inet .*?^\}\n", (DOCS / PAGE).read_text())[0]


def longest_confirm_pause(output):
    return float(re.search(r"Longest confirm pause +([\d.]+) s", output)[1])


def test_the_quickstart_recipe(tmp_path):
    shell = local_shell(LIMIT_S, cwd=TESTS.parent)
    options = f"--data {tmp_path} --base-port {reserve_ports()} --build-dir {BUILD}"
    try:
        follow(OneHost(recording(shell, []), {"failover-test": f"failover-test {options}"}),
               recipes("quickstart"))
    finally:
        shell(f"{QUICKSTART} stop {options}")


def imitate_ssh(cluster, folder):
    """It runs a command in the host's network namespace, and imitates systemctl."""
    lines = ["#!/bin/sh", 'host=$1; shift 2  # and sudo', 'case "$host $*" in']
    for node in NODES:
        host, within = cluster.network.name(node), shlex.join(cluster.network.within(node))
        for action, verb in (("kill --signal=KILL", "kill"), ("kill --signal=STOP", "hang"),
                             ("kill --signal=CONT", "unhang"), ("start", "resume")):
            lines.append(f'"{host} systemctl {action} warren") exec {within} {QUICKSTART} {verb} '
                         f"{node} --data {cluster.data} --build-dir {BUILD} --keep-config ;;")
        lines.append(f'"{host} nft "*) exec {within} "$@" ;;')
    (folder / "ssh").write_text("\n".join([*lines, "*) exit 255 ;;", "esac", ""]))
    (folder / "ssh").chmod(0o755)


def follow_package_recipes(folder):
    network.enter()
    cluster = NetworkCluster(base_port=5672)
    outputs = []
    try:
        cluster.start()
        imitate_ssh(cluster, folder)
        (folder / "partition.nft").write_text(partition_rules().replace("25672", "25672-25674"))
        environment = os.environ | {"PATH": f"{folder}:{WITH_WARRENCTL['PATH']}",
                                    "WARREN_NODE": cluster.http_address(1)}
        shell = recording(local_shell(LIMIT_S, cwd=folder, env=environment), outputs)
        follow(OneHost(shell, ONE_ROUND), recipes("packages"))
    finally:
        cluster.destroy()
    assert "lost its clients" in outputs[1]
    assert min(map(longest_confirm_pause, outputs[2:4])) > 0.5, "a fault had no effect"


def test_the_recipes_for_packages(tmp_path):
    if why := network.missing():
        pytest.skip(why)
    # A process cannot leave the test's network again.
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("fork")) as pool:
        pool.submit(follow_package_recipes, tmp_path).result()


def test_the_recipes_for_compose(request):
    engine = Engine()
    request.addfinalizer(engine.stop)
    engine.start()
    compose = Compose("warren-failover-test")
    compose.build()
    request.addfinalizer(lambda: compose.down(volumes=True))
    compose.up(*NODES)
    compose.await_serving()
    outputs = []
    shell = local_shell(LIMIT_S, env=compose.environment | WITH_WARRENCTL)
    follow(OneHost(recording(shell, outputs), {
        "failover_test ": "failover_test --rounds 1 ", "exec warren-1": "exec -T warren-1",
        "-n localhost": f"-n 127.0.0.1:{compose.http[1]}",
        **{f"localhost:{5671 + node} ": f"127.0.0.1:{compose.amqp[node]} " for node in NODES},
        "docker compose": shlex.join(compose.command),
        "compose_cluster": f"{compose.project}_cluster"}), recipes("compose"))
    assert all("lost its clients" in output for output in outputs)


def test_the_recipes_for_kubernetes(tmp_path):
    if "WARREN_TEST_KUBERNETES_IMAGE" not in os.environ:
        pytest.skip("WARREN_TEST_KUBERNETES_IMAGE is not set")
    name, tag = os.environ["WARREN_TEST_KUBERNETES_IMAGE"].rsplit(":", 1)
    namespace = f"warren-manual-{secrets.token_hex(3)}"
    outputs = []
    shell = local_shell(LIMIT_S, cwd=tmp_path)
    host = OneHost(recording(shell, outputs),
                   {"messaging": namespace, "IMAGE": os.environ["WARREN_TEST_NFT_IMAGE"]})
    shutil.copytree(TESTS.parent / "deploy/kubernetes", tmp_path / "base")
    (tmp_path / "kustomization.yaml").write_text(json.dumps({
        "namespace": namespace, "resources": ["base"],
        "images": [{"name": "warren", "newName": name, "newTag": tag}]}))
    (tmp_path / "partition.nft").write_text(partition_rules())
    drain, watch, *faults = recipes("kubernetes")
    try:
        on(1, "kubectl create namespace messaging",
           "kubectl -n messaging create secret generic warren-default-user "
           f"--from-literal=username=admin --from-literal=password={secrets.token_hex(8)}",
           "kubectl apply -k .", "kubectl -n messaging rollout status statefulset/warren")(host)
        follow(host, [drain])
        with concurrent.futures.ThreadPoolExecutor() as pool:
            watching = pool.submit(follow, host, [watch])
            listing = f"kubectl -n {namespace} exec warren-0 -- warrenctl list_consumers"
            wait_until(lambda: shell(listing).stdout.count("failover-test.") == 9, LIMIT_S, 1)
            time.sleep(5)  # until it has found the cluster healthy
            follow(host, faults)
            watching.result()
    finally:
        shell(f"kubectl delete namespace {namespace}")
    assert "warren-1.warren-nodes lost its clients" in outputs[-1]
    slowest = re.search(r"Slowest single client +([\d.]+) s", outputs[-1])
    assert float(slowest[1]) > 8, "the partition had no effect"
