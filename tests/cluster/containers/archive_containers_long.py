"""An archive in a real bucket, and its restore, in Compose and in Kubernetes.

    python -m pytest tests/cluster/containers/archive_containers_long.py -k compose
    WARREN_TEST_KUBERNETES_IMAGE=NAME:TAG \\
        python -m pytest tests/cluster/containers/archive_containers_long.py -k kubernetes

The test for Kubernetes uses a new namespace of the cluster that kubectl points at. Its machines
must have this machine's architecture, because they run this machine's SeaweedFS.
"""

import json
import os
import re
import shlex
import shutil
import subprocess
import time

import base_image
import conda_forge
import pytest
import tools
from compose import Compose, free_ports
from helm_long import CHART, await_nodes, create_login, helm
from helm_long import image as image_values
from namespace import LIMIT_S, Namespace
from warren_cluster import wait_until

OVERLAY = tools.ROOT / "deploy/compose/archive.yaml"


def await_moment(status):
    """Returns a moment that has everything up to now, once the archive has a later one."""
    def moment_after(time_ms):
        archive = status()
        return archive if (archive["newest_ms"] or 0) > time_ms else None

    first = wait_until(lambda: moment_after(time.time() * 1000), LIMIT_S, 1, "a new moment")
    wait_until(lambda: moment_after(first["newest_ms"]), LIMIT_S, 1, "another moment")
    return first["newest"]


def bucket_image(folder):
    """The example's image, or without a registry, one with conda-forge's build of its program."""
    [name] = re.findall(r"BUCKET_IMAGE:-(\S+)}", OVERLAY.read_text())
    if tools.runs(["docker", "image", "inspect", name]) or tools.runs(["docker", "pull", name]):
        return name
    shutil.copy(conda_forge.seaweedfs(), folder / "weed")
    # The program needs a dynamic loader.
    (folder / "Dockerfile").write_text(f'FROM {base_image.NAME}\nCOPY weed /\nENTRYPOINT ["/weed"]')
    subprocess.run(["docker", "build", "--quiet", "--tag", "warren-test-s3", folder], check=True)
    return "warren-test-s3"


@pytest.fixture
def example(image, tmp_path):
    compose = Compose("warren-test-archive")
    compose.add_overlays([OVERLAY.name], [])
    amqp, http = map(str, free_ports(2))
    compose.environment |= {"BUCKET_IMAGE": bucket_image(tmp_path), "AMQP_PORT_SPARE": amqp,
                            "HTTP_PORT_SPARE": http}
    try:
        yield compose
    finally:
        print(compose.logs())
        compose.run("--profile", "spare", "down", "--volumes", "--remove-orphans")


def test_the_compose_example_undoes_a_purge(example):
    def follow(commands):
        for command in commands:
            arguments = shlex.split(command)
            example.run(arguments[0], *["-T"] * (arguments[0] == "exec"), *arguments[1:])

    def status():
        return json.loads(example.ctl(1, "archive_status", "--formatter", "json"))

    starting, undoing = (re.findall(r"^#   .*docker compose (.*)", part, re.MULTILINE)
                         for part in OVERLAY.read_text().split("# To undo a purge"))
    follow(starting)
    example.await_serving()
    with example.connect(2) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("orders", durable=True)
        for body in (b"first", b"second"):
            channel.basic_publish("", "orders", body)
    example.environment["UNTIL"] = await_moment(status)
    example.ctl(1, "purge_queue", "orders")
    await_moment(status)

    follow(undoing)
    with example.connect(3) as connection:
        channel = connection.channel()
        assert [channel.basic_get("orders")[2] for _ in range(3)] == [b"first", b"second", None]
    assert status()["state"] == "current"


def start_bucket(space):
    """Returns the chart's values for it. The pod has Warren's image, and the program is copied."""
    key, secret = space.login
    script = ("until [ -e /tmp/copied ]; do sleep 1; done; mkdir /tmp/data; "
              "exec /tmp/weed mini -dir=/tmp/data -ip=127.0.0.1 -webdav=false -admin.ui=false")
    space.kubectl("run", "bucket", "--image", os.environ["WARREN_TEST_KUBERNETES_IMAGE"],
                  "--image-pull-policy=IfNotPresent", "--port=8333", "--expose",
                  f"--env=AWS_ACCESS_KEY_ID={key}", f"--env=AWS_SECRET_ACCESS_KEY={secret}",
                  "--command", "--", "sh", "-c", script)
    space.kubectl("wait", "--for=condition=Ready", "pod/bucket", "--timeout=120s")
    space.kubectl("exec", "--stdin", "bucket", "--", "sh", "-c",
                  "cat >/tmp/weed && chmod +x /tmp/weed && touch /tmp/copied",
                  given=conda_forge.seaweedfs().read_bytes())
    space.kubectl("exec", "bucket", "--", "curl", "--fail", "--retry", "60", "--retry-delay", "1",
                  "--retry-all-errors", "--aws-sigv4", "aws:amz:us-east-1:s3",
                  "--user", f"{key}:{secret}", "--header", "x-amz-content-sha256:UNSIGNED-PAYLOAD",
                  "--request", "PUT", "http://127.0.0.1:8333/warren")
    credentials = f"[default]\naws_access_key_id = {key}\naws_secret_access_key = {secret}\n"
    space.apply({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "keys"},
                 "stringData": {"credentials": credentials}})
    return {"s3": {"endpoint": "http://bucket:8333", "region": "us-east-1", "secretName": "keys"}}


def test_the_chart_archives_and_restores_in_kubernetes():
    def status(pod="mq-0"):
        return space.rows(pod, "archive_status")

    def apply(**values):
        helm(space, "upgrade", "--install", "mq", CHART, values=common | values)
        await_nodes(space, "mq", 3)
        space.kubectl("wait", "--for=condition=Complete", "job", f"--timeout={LIMIT_S}s",
                      "--selector=app.kubernetes.io/component=archive", limit_s=LIMIT_S)

    def check_copy():
        await_nodes(space, "mq", 3)
        for number in range(3):
            archive = status(f"mq-{number}")
            assert (archive["url"], archive["restored"]) == ("s3://warren/copy", moment)
        space.check_messages("mq-0")

    with Namespace() as space:
        create_login(space, "mq")
        common = image_values() | start_bucket(space) | {"networkPolicy": {"enabled": True}}
        apply(archive={"url": "s3://warren/source"})
        space.fill("mq-0")
        apply(archive={"url": "s3://warren/source", "keep": "1d"})
        assert status()["keep_ms"] == 86_400_000
        moment = await_moment(status)
        space.kubectl("exec", "mq-0", "--", "warrenctl", "purge_queue", "q0")
        await_moment(status)
        helm(space, "uninstall", "mq")
        space.kubectl("delete", "pod,pvc", "--selector=app.kubernetes.io/name=mq",
                      "--grace-period=1", limit_s=LIMIT_S)

        copy = {"archive": {"url": "s3://warren/copy"}}
        apply(**copy, restore={"url": "s3://warren/source", "until": moment})
        check_copy()
        assert "restored cluster 'mq'" in space.kubectl("logs", "mq-0")
        for lost in ([], ["pvc/data-mq-0"]):
            space.kubectl("delete", *lost, "pod/mq-0", limit_s=LIMIT_S)
            check_copy()
            assert "restored cluster 'mq'" not in space.kubectl("logs", "mq-0")
        apply(**copy)
        check_copy()
