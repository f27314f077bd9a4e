"""The image, as people run RabbitMQ's: one container by hand."""

import contextlib
import json
import subprocess
import time
import uuid
import zlib

import pika
import pytest
from compose import IMAGE
from single_containers import docker

pytestmark = pytest.mark.usefixtures("image")


@contextlib.contextmanager
def container(*options, image=IMAGE, command=()):
    """docker run -p 5672:5672 warren, at a port that is free."""
    said = docker("run", "--pull=never", "--detach", "--publish", "127.0.0.1::5672",
                  *options, image, *command)
    name = said.splitlines()[-1]  # a warning comes first for another processor's image
    try:
        docker("exec", name, "warrenctl", "--timeout", "60", "await_startup")
        yield name
    finally:
        docker("rm", "--force", name)


def channel_to(name):
    port = int(docker("port", name, "5672/tcp").rpartition(":")[2])
    return pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port)).channel()


def put(name):
    channel = channel_to(name)
    channel.queue_declare("kept", durable=True)
    channel.confirm_delivery()
    channel.basic_publish("", "kept", b"kept", pika.BasicProperties(delivery_mode=2))


def test_it_runs_the_programs_that_are_named():
    assert docker("run", "--rm", IMAGE, "warrenctl", "version")
    assert "--help-config" in docker("run", "--rm", IMAGE, "--help")


def test_a_container_made_anew_over_its_volume_keeps_everything():
    volume = f"warren-{uuid.uuid4().hex[:8]}"
    try:
        with container("--volume", f"{volume}:/var/lib/warren") as first:
            put(first)
        # Another container has another host name.
        with container("--volume", f"{volume}:/var/lib/warren", "--read-only") as second:
            assert channel_to(second).basic_get("kept", auto_ack=True)[2] == b"kept"
    finally:
        docker("volume", "rm", "--force", volume)


def test_a_folder_of_the_host_may_be_roots(tmp_path):
    for _ in range(2):
        with container("--volume", f"{tmp_path}:/var/lib/warren") as name:
            put(name)
            assert docker("exec", name, "id", "-u") == "5672"
    assert (tmp_path / "store").stat().st_uid == 5672


@pytest.mark.parametrize("command", [("warren-server",), ("--heartbeat", "30")])
def test_arguments_do_not_cost_it_its_configuration(command):
    with container(command=command) as name:
        put(name)  # as guest, whom only that file lets in from outside


def test_it_takes_the_files_variables_and_commands_of_rabbitmqs_image(tmp_path):
    (tmp_path / "rabbitmq.conf").write_text(
        "loopback_users.guest = false\nload_definitions = /etc/rabbitmq/definitions.json\n")
    (tmp_path / "enabled_plugins").write_text("[rabbitmq_management,rabbitmq_prometheus].")
    everything = {"configure": ".*", "write": ".*", "read": ".*"}
    (tmp_path / "definitions.json").write_text(json.dumps({
        "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
        "permissions": [{"user": "guest", "vhost": "/", **everything}],
        "queues": [{"name": "defined", "vhost": "/"}]}))
    tmp_path.chmod(0o755)
    with container("--volume", f"{tmp_path}:/etc/rabbitmq:ro",
                   "--env", "RABBITMQ_NODENAME=rabbit@localhost") as name:
        put(name)
        docker("exec", name, "rabbitmq-diagnostics", "-q", "check_port_connectivity")
        assert docker("exec", name, "rabbitmqctl", "-s", "list_queues").split() == [
            "defined", "0", "kept", "1"]
        assert "Node name: rabbit@localhost" in docker("exec", name, "rabbitmqctl", "status")


def test_sigterm_ends_it_in_good_order():
    with container() as name:
        begun = time.monotonic()
        docker("stop", "--time", "30", name)
        assert time.monotonic() - begun < 20
        assert docker("inspect", "--format", "{{.State.ExitCode}}", name) == "0"


def test_it_is_at_most_63_mb_packed():
    packer, size = zlib.compressobj(6), 0
    with subprocess.Popen(["docker", "save", IMAGE], stdout=subprocess.PIPE) as saved:
        while part := saved.stdout.read(1 << 20):
            size += len(packer.compress(part))
    size += len(packer.flush())
    print(f"packed: {size / 1e6:.1f} MB")
    assert size <= 63e6
