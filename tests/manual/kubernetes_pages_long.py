"""Runs the manual's kubectl commands, in a new namespace of the cluster that kubectl points at.

    WARREN_TEST_KUBERNETES_IMAGE=NAME:TAG python -m pytest tests/manual/kubernetes_pages_long.py
"""

import json
import os
import re
import secrets
import shutil
import time

from console_blocks import commands_of
from machines import TESTS
from one_host import OneHost, local_shell
from steps import DOCS, Run, Skip, block, check, on

PAGE = "install/kubernetes.md"
LIMIT_S = 600


def await_members(host, count):
    deadline = time.monotonic() + LIMIT_S
    while True:
        listed = host.shell(host.to_local(
            "kubectl -n messaging exec warren-0 -- warrenctl -q list_members --formatter json"))
        if listed.returncode == 0:
            rows = json.loads(listed.stdout)
            if ["running" in row.values() for row in rows] == [True] * count:
                return
        assert time.monotonic() < deadline, listed.stdout
        time.sleep(2)


def change_members(host):
    for page, count in (("add-node", 5), ("remove-node", 3), ("replace-node", 3)):
        for command in commands_of((DOCS / f"operate/{page}.md").read_text()):
            if command.text.startswith("kubectl"):
                check(host, Run(1, "kubectl"), command, page)
        await_members(host, count)


STEPS = [
    Run(1, "create namespace"), Run(1, "create secret"), Run(1, "apply"), Run(1, "rollout"),
    Run(1, "list_members"), lambda host: await_members(host, 3), Run(1, "get secret"),
    change_members, Run(1, "delete"),
    # The volumes were kept, so the same cluster comes back.
    on(1, "kubectl -n messaging wait --for=delete pod --all --timeout=300s",
       "kubectl apply -k my-warren", "kubectl -n messaging rollout status statefulset/warren"),
    Run(1, "add_user"), Run(1, "set_user_tags"), Run(1, "set_permissions"),
    Skip("cert-manager", "it needs cert-manager; manifests_test.py checks the overlay"),
    Run(1, "apply"), Run(1, "rollout")]


def test_the_kubernetes_pages(tmp_path):
    name, tag = os.environ["WARREN_TEST_KUBERNETES_IMAGE"].rsplit(":", 1)
    namespace = f"warren-manual-{secrets.token_hex(3)}"
    host = OneHost(local_shell(LIMIT_S, cwd=tmp_path), {"messaging": namespace})
    shutil.copytree(TESTS.parent / "deploy/kubernetes", tmp_path / "deploy/kubernetes")
    overlay = re.sub(r"newName: .*\}", f'newName: {name}, newTag: "{tag}"}}', block(PAGE, "yaml"))
    (tmp_path / "my-warren").mkdir()
    (tmp_path / "my-warren/kustomization.yaml").write_text(host.to_local(overlay))
    try:
        host.follow(PAGE, STEPS)
    finally:
        host.shell(f"kubectl delete namespace {namespace}")
