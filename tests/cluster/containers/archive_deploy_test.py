"""The chart's archive and restore without Kubernetes. archive_containers_long.py runs them."""

import json
import os
import re
import shutil
import socket
import subprocess

import archiving
import pytest
import timing
import tools
from fleet import Fleet
from helm_test import PRODUCTION, effective_settings, helm, variables_of
from helm_test import render as render
from manifests_test import config_of
from manifests_test import decode as decode
from warren_cluster import wait_until

URL = "s3://shop/orders"
UNTIL = "2027-01-05T09:30:00Z"
LOGGED_TIME = "2027-01-05 11:30:00.123456+02:00"
ARCHIVE = {"archive": {"url": URL}}
RESTORE = {"restore": {"url": URL, "until": UNTIL}}
S3 = {"s3": {"endpoint": "https://s3.example.com", "region": "west-1", "secretName": "keys",
             "caSecretName": "authority"}}
CONFIG = ["--config", "/etc/warren/warren.conf"]


@pytest.fixture
def node(tmp_path):
    with Fleet(tmp_path, size=1) as fleet:
        yield fleet.nodes[0]


def pod_of(objects):
    return objects["StatefulSet/warren"]["spec"]["template"]["spec"]


def archive_job(objects):
    [job] = (one for name, one in objects.items() if name.startswith("Job/warren-archive-"))
    return job


def start(container, folder, program, **variables):
    """Runs the container's command. `program` is replaced by one that prints its arguments."""
    (folder / program).write_text('#!/bin/sh\necho "$@"\n')
    (folder / program).chmod(0o755)
    return run(container, folder, variables)


def run(container, programs, variables):
    given = {name: value or "" for name, value in variables_of(container).items()
             if not isinstance(value, dict)}
    return subprocess.Popen([*container["command"], *container.get("args", [])], text=True,
                            env=given | variables | {"PATH": f"{programs}:{os.environ['PATH']}"},
                            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def lines_of(process):
    output, _ = process.communicate(timeout=timing.HANG_S)
    assert process.returncode == 0
    return [line.split() for line in output.splitlines()]


def test_lint_finds_nothing():
    done = helm(PRODUCTION | RESTORE | S3 | {"archive": {"url": "file:/new"}}, "lint", "--strict")
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize(("values", "named"), [
    ({"archive": {"url": "https://shop/orders"}}, "/archive/url"),
    ({"archive": {"url": "s3://key:secret@shop"}}, "/archive/url"),
    ({"archive": {"keep": "7 days"}}, "/archive/keep"),
    ({"archive": {"interval": 1}}, "/archive/interval"),
    ({"restore": {"url": URL, "until": "2027-01-05 09:30"}}, "/restore/until"),
    ({"restore": {"until": UNTIL}}, "needs restore.url"),
    ({"s3": {"endpoint": "s3.example.com"}}, "/s3/endpoint"),
    ({"settings": {"s3.secret_access_key": "x"}}, "/settings/s3.secret_access_key"),
    (ARCHIVE | RESTORE, "cannot write into the archive that it comes from"),
    (RESTORE | {"archive": {"url": URL + "/"}}, "set archive.url to another place"),
    ({"restore": {"url": "file:/a"}, "archive": {"url": "file:///a"}}, "another place"),
    (RESTORE | {"settings": {"cluster_formation.dns.hostname": "a"}}, "an empty cluster"),
])
def test_a_wrong_value_is_refused_by_name(values, named):
    done = helm(values, "template")
    assert done.returncode != 0 and named in done.stderr


def test_the_nodes_read_the_mounted_secrets(render, tmp_path):  # noqa: F811
    objects = render(S3, "warren", "--kube-version", "1.35.0")
    pod = pod_of(objects)
    # Kubernetes does not update a file that is mounted with subPath.
    mounts = {one["name"]: one["mountPath"] for one in pod["containers"][0]["volumeMounts"]
              if "subPath" not in one}
    files = {volume["secret"]["secretName"]: f"{mounts[volume['name']]}/{item['path']}"
             for volume in pod["volumes"] for item in volume.get("secret", {}).get("items", [])}
    wanted = {"s3.endpoint": "https://s3.example.com", "s3.region": "west-1",
              "s3.credentials_file": files["keys"], "s3.cacertfile": files["authority"]}
    assert config_of(objects)[1].items() >= wanted.items()
    settings = effective_settings(objects, tmp_path, KUBERNETES_ZONE="")
    assert all(f"\n{key} = {value}\n" in settings for key, value in wanted.items())


@pytest.mark.parametrize("values", [{}, PRODUCTION])
def test_warrenctl_accepts_the_commands_of_the_job(render, tmp_path, values):  # noqa: F811
    objects = render(values | {"archive": {"url": URL, "keep": "36h", "interval": "500ms"}})
    [container] = archive_job(objects)["spec"]["template"]["spec"]["containers"]
    waiting, starting = lines_of(start(container, tmp_path, "warrenctl"))
    assert waiting[-1] == "await_startup"
    assert starting[-6:] == ["start_archive", URL, "--keep", "36h", "--interval", "500ms"]
    assert ("--server-name" in waiting) == ("--server-name" in starting) == ("tls" in values)
    done = subprocess.run([tools.BUILD / "broker/warrenctl", "--port", "1", *starting],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 69, done.stderr  # only the node is missing


def test_the_job_never_restarts_a_halted_archive(render, tmp_path, node):  # noqa: F811
    def begin_job(**values):
        objects = render({"archive": {"url": url, "interval": "100ms"} | values})
        [container] = archive_job(objects)["spec"]["template"]["spec"]["containers"]
        return run(container, tools.BUILD / "broker",
                   {"WARREN_NODE": f"{node.host}:{node.port + archiving.HTTP_OFFSET}"})

    def job(code=0, **values):
        process = begin_job(**values)
        output, _ = process.communicate(timeout=timing.HANG_S)
        assert process.returncode == code, output
        return output

    url = f"file:{tmp_path}/archive"
    node.start().ready()
    assert "Archiving to" in job(keep="1d") and "Archiving to" in job()
    assert "needs no change" in job()
    archiving.await_moment(node)
    node.snapshot().fill(1)
    archiving.await_moment(node)
    node.restore()
    away = (tmp_path / "archive").rename(tmp_path / "away")
    node.start().ready()
    early = begin_job(keep="2d")
    assert any("Waiting until the cluster has read" in line for line in early.stdout)
    away.rename(tmp_path / "archive")
    assert "it is halted" in early.stdout.read() and early.wait() == 1
    for values in {}, {"keep": "1d"}:
        assert "it is halted" in job(1, **values)
    assert archiving.status(node)["state"] == "halted"
    archiving.start(node, url)
    assert "needs no change" in job()


def test_an_alert_misses_the_metrics_of_a_configured_archive():
    monitoring = {"serviceMonitor": {"enabled": True}, "prometheusRule": {"enabled": True}}
    assert "WarrenArchiveOff" not in helm(monitoring, "template").stdout
    own_scraping = helm({"prometheusRule": {"enabled": True}} | ARCHIVE, "template").stdout
    assert "WarrenArchiveFailing" in own_scraping and "WarrenArchiveOff" not in own_scraping
    text = helm(monitoring | ARCHIVE, "template").stdout
    [job] = re.findall(r"replacement: (warren/\S+)", text)
    assert f'expr: absent(warren_archive_state{{job="{job}"}})' in text


def test_the_job_may_reach_the_first_pod(render):  # noqa: F811
    objects = render(PRODUCTION | ARCHIVE)
    pod = archive_job(objects)["spec"]["template"]
    variables = variables_of(pod["spec"]["containers"][0])
    assert variables["WARREN_NODE"] == "https://warren-0.warren-nodes:15671"
    assert variables["WARREN_USER"] == {"secretKeyRef": {"name": "admin", "key": "username"}}
    _, clients, _ = objects["NetworkPolicy/warren"]["spec"]["ingress"]
    assert {"podSelector": {"matchLabels": pod["metadata"]["labels"]}} in clients["from"]


def test_new_options_replace_the_job_and_restart_no_pod(render):  # noqa: F811
    off, week, day = (render(values) for values in (
        {}, ARCHIVE, {"archive": {"url": URL, "keep": "1d"}}))
    assert off["StatefulSet/warren"] == week["StatefulSet/warren"] == day["StatefulSet/warren"]
    assert archive_job(week)["metadata"]["name"] != archive_job(day)["metadata"]["name"]
    assert "warren-archive" not in json.dumps(off)


@pytest.mark.parametrize("replicas", [1, 3, 5])
def test_a_restore_has_time_and_no_pod_bootstraps_meanwhile(render, replicas):  # noqa: F811
    objects = render(RESTORE | {"replicas": replicas})
    assert {key: value for key, value in config_of(objects)[1].items()
            if key.startswith(("cluster.", "cluster_formation."))} == {
        "cluster.join": "warren-nodes"}
    [container] = pod_of(objects)["containers"]
    probe = container["startupProbe"]
    assert probe["periodSeconds"] * probe["failureThreshold"] > 30 * 86400
    assert (variables_of(container)["OTHER_NODES"] or "").split() == [
        f"warren-{i}.warren-nodes:25672" for i in range(1, min(replicas, 3))]


@pytest.mark.parametrize(("pod", "until", "flags"), [
    ("warren-0", UNTIL, ["--restore-archive", URL, "--until", UNTIL]),
    ("warren-0", LOGGED_TIME, ["--restore-archive", URL, "--until", *LOGGED_TIME.split()]),
    ("warren-0", "", ["--restore-archive", URL]),
    ("warren-1", UNTIL, []),
    ("warren-10", UNTIL, []),
])
def test_only_the_first_pod_restores(render, tmp_path, pod, until, flags):  # noqa: F811
    [container] = pod_of(render({"restore": {"url": URL, "until": until}}))["containers"]
    process = start(container, tmp_path, "docker-entrypoint.sh", POD_NAME=pod, OTHER_NODES="",
                    DATA_DIR=str(tmp_path))
    assert lines_of(process) == [CONFIG + flags]


def test_only_an_empty_first_pod_waits_for_the_others(render, tmp_path, node):  # noqa: F811
    def first_pod():
        return start(container, tmp_path, "docker-entrypoint.sh", POD_NAME="warren-0",
                     OTHER_NODES=address, DATA_DIR=str(node.data))

    tools.need("nc")
    [container] = pod_of(render(RESTORE))["containers"]
    with socket.socket() as other:
        other.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{other.getsockname()[1]}"
        node.start().ready().kill()
        (node.data / "restored").write_text(URL)
        assert "--restore-archive" in lines_of(first_pod())[0]

        shutil.rmtree(node.data / "store")
        stopped = first_pod()
        assert f"Waiting for {address}" in stopped.stdout.readline()
        node.start(f"cluster.join = {address}")  # its store belongs to no cluster
        wait_until((node.data / "store/CURRENT").exists, what="a new store")
        node.kill()
        waiting = first_pod()
        assert f"Waiting for {address}" in waiting.stdout.readline()
        stopped.terminate()
        assert stopped.wait(timing.HANG_S) == 143
        other.listen()
        assert "--restore-archive" in lines_of(waiting)[-1]
