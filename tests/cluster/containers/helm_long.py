"""The chart in new namespaces of the cluster that kubectl points at. Its machines must be in three
zones. tests/manual/helm_page_long.py covers the manual's procedures.

    WARREN_TEST_KUBERNETES_IMAGE=NAME:TAG WARREN_TEST_RELEASED_IMAGE=NAME:TAG \\
        python -m pytest tests/cluster/containers/helm_long.py
"""

import json
import os
import shutil
import subprocess

import conda_forge
import pytest
import tools
from namespace import LIMIT_S, Namespace
from stream_peer import Code, StreamPeer
from warren_cluster import wait_until

CHART = tools.ROOT / "deploy/helm/warren"
FIRST_CHART = "7f3cdb92"  # the last commit whose chart had no hook
ZONE = "topology.kubernetes.io/zone"


def image(variable="WARREN_TEST_KUBERNETES_IMAGE"):
    repository, tag = os.environ[variable].rsplit(":", 1)
    return {"image": {"repository": repository, "tag": tag},
            "resources": {"requests": {"cpu": "50m"}}}


def helm(space, *arguments, values=None, code=0):
    given = [] if values is None else ["--values", "-"]
    done = subprocess.run([conda_forge.helm(), "--namespace", space.name, *arguments, *given],
                          input=json.dumps(values), text=True, capture_output=True, timeout=LIMIT_S)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stderr if code else done.stdout


def await_nodes(space, name, count):
    space.kubectl("rollout", "status", f"statefulset/{name}", limit_s=LIMIT_S)
    wait_until(lambda: space.members(f"{name}-0") == ["running"] * count
               and space.get("statefulset", name)["status"]["replicas"] == count, LIMIT_S, 2)


def create_login(space, name):
    space.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": f"{name}-default-user"},
                 "stringData": dict(zip(("username", "password"), space.login, strict=True))})


def parent_of(chart, folder):
    shutil.copytree(chart, folder / "charts/warren")
    (folder / "Chart.yaml").write_text(json.dumps({
        "apiVersion": "v2", "name": "shop", "version": "1.0.0",
        "dependencies": [{"name": "warren", "version": "*", "condition": "warren.enabled"}]}))
    return folder


@pytest.fixture(scope="module")
def first_chart(tmp_path_factory):
    folder = tmp_path_factory.mktemp("released")
    files = subprocess.check_output(["git", "archive", FIRST_CHART, "deploy/helm"], cwd=tools.ROOT)
    subprocess.run(["tar", "-x", "-C", folder], input=files, check=True)
    return folder / "deploy/helm/warren"


class TestAReleasedInstallation:
    """The tests share it, and run in order."""

    @pytest.fixture(scope="class")
    def space(self, first_chart):
        with Namespace() as space:
            create_login(space, "mq")
            helm(space, "install", "mq", first_chart, values=image("WARREN_TEST_RELEASED_IMAGE"))
            await_nodes(space, "mq", 3)
            space.fill("mq-0")
            yield space

    def scale(self, space, replicas, code=0, **values):
        return helm(space, "upgrade", "mq", CHART, "--reuse-values",
                    values={"replicas": replicas, **values}, code=code)

    def test_it_upgrades_in_place(self, space):
        before = space.get("statefulset", "mq")["metadata"]["uid"]
        self.scale(space, 3, **image())
        await_nodes(space, "mq", 3)
        assert space.get("statefulset", "mq")["metadata"]["uid"] == before
        space.check_messages("mq-0")

    def test_no_group_has_two_replicas_in_one_zone(self, space):
        self.scale(space, 5)
        await_nodes(space, "mq", 5)
        machines = [space.get("pod", f"mq-{i}")["spec"]["nodeName"] for i in range(5)]
        zones = {f"warren@mq-{i}.mq-nodes": space.get("node", machine)["metadata"]["labels"][ZONE]
                 for i, machine in enumerate(machines)}

        def is_spread():
            members, groups = space.rows("mq-0", "list_members"), space.rows("mq-0", "list_groups")
            return ({row["name"]: row["zone"] for row in members} == zones and len(groups) > 12
                    and all(row["copies"] > 4 and not row["moving"] for row in members)
                    and all(len({zones.get(name) for name in group["members"]}) == 3
                            for group in groups[1:]))

        wait_until(is_spread, LIMIT_S, 3)

    def test_scaling_without_the_hook_is_reported_and_can_be_undone(self, space):
        space.kubectl("scale", "statefulset/mq", "--replicas=3")
        # One of the two would keep its groups' quorum for half an hour.
        space.kubectl("delete", "pod", "mq-3", "mq-4", "--grace-period=1", "--ignore-not-found")
        advice = "kubectl scale statefulset/mq --replicas=5"
        wait_until(lambda: all(words in space.kubectl(
            "exec", "mq-0", "--", "sh", "-c", "warrenctl diagnose | tr -s '\n ' ' '")
            for words in (advice, "leave warren@mq-3.mq-nodes warren@mq-4.mq-nodes")), LIMIT_S, 3)
        space.kubectl(*advice.split()[1:])
        await_nodes(space, "mq", 5)
        space.check_messages("mq-0")

    def test_a_failed_leave_stops_the_change(self, space):
        refusal = self.scale(space, 3, code=1, scaleDown={"secretName": "missing"})
        assert "warrenctl leave warren@mq-3.mq-nodes warren@mq-4.mq-nodes" in refusal
        assert space.get("statefulset", "mq")["spec"]["replicas"] == 5
        assert space.members("mq-0") == ["running"] * 5

    def test_a_rollback_removes_the_nodes_first(self, space):
        helm(space, "rollback", "mq", "2", "--force-conflicts")
        assert space.members("mq-0") == ["running"] * 3
        await_nodes(space, "mq", 3)
        space.check_messages("mq-0")


def test_stream_clients_are_sent_to_pods_that_they_can_reach():
    with Namespace() as space:
        create_login(space, "mq")
        helm(space, "install", "mq", CHART, values=image() | {"protocols": ["stream"]})
        await_nodes(space, "mq", 3)
        with space.forward("service/mq", 5552) as port, StreamPeer(("127.0.0.1", port)) as client:
            assert client.log_in(*space.login).create("events") == Code.OK
            placement = client.metadata("events")["events"]
            assert client.declare_publisher("events") == client.subscribe("events") == Code.OK
            client.publish([b"hello"])
            assert client.receive(1) == [(0, b"hello")]
        addresses = {placement.leader, *placement.replicas}
        assert addresses == {(f"mq-{i}.mq-nodes.{space.name}.svc", 5552) for i in range(3)}
        for host, port in addresses:
            space.kubectl("exec", "mq-0", "--", "bash", "-c", f"exec 3<>/dev/tcp/{host}/{port}")


def test_a_dependency_with_one_pod_and_another_uid_grows_and_shrinks(tmp_path):
    parent = parent_of(CHART, tmp_path)
    uid = 1000680000  # OpenShift would assign such a number, and the group 0
    values = image() | {"enabled": True, "assignedUid": True, "service": {"management": False},
                        "podSecurityContext": {"runAsUser": uid, "fsGroup": uid}}
    with Namespace() as space:
        create_login(space, "shop-warren")
        for step, replicas in enumerate((1, 3, 1)):
            helm(space, "upgrade", "--install", "shop", parent,
                 values={"warren": values | {"replicas": replicas}})
            await_nodes(space, "shop-warren", replicas)
            if step == 0:
                space.fill("shop-warren-0")
            space.check_messages("shop-warren-0")
        assert space.kubectl("exec", "shop-warren-0", "--", "id", "-u") == f"{uid}\n"


def test_a_released_dependency_keeps_its_name(first_chart, tmp_path):
    with Namespace() as space:
        # Its pods are not needed.
        values = image() | {"nodeSelector": {"no-machine": "has-this"},
                            "scaleDown": {"enabled": False}}
        released = {key: value for key, value in values.items() if key != "scaleDown"}
        helm(space, "install", "shop", parent_of(first_chart, tmp_path / "old"),
             values={"warren": released})
        parent = parent_of(CHART, tmp_path / "new")
        helm(space, "upgrade", "shop", parent, values={"warren": values})
        assert [one["metadata"]["name"] for one in space.get("statefulsets")["items"]] == ["shop"]
        wait_until(lambda: space.get("persistentvolumeclaims")["items"], what="the volume claims")
        helm(space, "uninstall", "shop")
        helm(space, "install", "shop", parent, values={"warren": values})
        assert [one["metadata"]["name"] for one in space.get("statefulsets")["items"]] == ["shop"]
