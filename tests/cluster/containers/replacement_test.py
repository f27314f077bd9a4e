"""The image in place of RabbitMQ's: the commonest patterns. replacement_long.py has the others."""

import os

import pytest
from compose import NONROOT_IMAGE
from single_containers import NO_PRIVILEGES, docker, owners_and_contents, try_docker, variables
from stream_peer import StreamPeer


def test_a_volume_that_rabbitmq_used_is_refused_and_never_changed(workshop):
    folder = workshop.files({".erlang.cookie": "cookie", "mnesia/rabbit@old/msg_stores/0.rdq": "x"})
    (folder / ".erlang.cookie").chmod(0o400)
    if os.geteuid() == 0:
        for path in (folder, *folder.rglob("*")):
            os.chown(path, 999, 999)
    before = owners_and_contents(folder)
    volume = f"--volume={folder}:/var/lib/rabbitmq"

    refusal = workshop.launch(volume).refusal()
    assert "move_from" in refusal and "WARREN_IGNORE_RABBITMQ_DATA=true" in refusal
    assert not (folder / "warren").exists()

    first = workshop.start(volume, *variables(WARREN_IGNORE_RABBITMQ_DATA="true"))
    first.put()
    first.remove()
    second = workshop.start(volume)
    assert second.count() == 1
    second.shell("rm -r /var/lib/rabbitmq/warren/*")  # a test that is not root could not
    assert owners_and_contents(folder) == before


def test_bitnamis_user_and_volume_work_for_any_uid_without_privileges(workshop):
    node = workshop.replace_after_publishing(
        f"--volume={workshop.volume()}:/bitnami/rabbitmq/mnesia", "--user=1001:0", *NO_PRIVILEGES,
        *variables(RABBITMQ_USERNAME="shop", RABBITMQ_PASSWORD="secret", RABBITMQ_VHOST="till"),
        login=(("shop", "secret"), "till"))
    node.assert_refuses()
    assert node.exec("rabbitmqadmin", "-q", "-f", "tsv", "list", "queues") == "kept\t1"


def test_a_dockerfile_builds_as_root_and_its_broker_runs_as_warren(workshop):
    image = workshop.build(
        "COPY rabbitmq.conf /etc/rabbitmq\n"
        "RUN chown rabbitmq:rabbitmq /etc/rabbitmq/rabbitmq.conf && chmod 400 /etc/rabbitmq/*.conf"
        " && rabbitmq-plugins enable --offline rabbitmq_management rabbitmq_mqtt",
        {"rabbitmq.conf": "default_user = shop\ndefault_pass = secret\n"})
    node = workshop.start(image=image)
    node.put(("shop", "secret"))
    node.assert_refuses()
    node.exec("rabbitmq-plugins", "is_enabled", "rabbitmq_mqtt")
    assert node.exec("stat", "--format=%u", "/proc/1") == "5672"


def test_the_stream_plugin_is_enabled_and_advertised_as_in_rabbitmqs_image(workshop):
    node = workshop.start("--publish", "127.0.0.1::5552", *variables(
        RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS="-rabbitmq_stream advertised_host localhost"))
    assert "5552" not in node.exec("rabbitmq-diagnostics", "listeners")
    node.exec("rabbitmq-plugins", "enable", "rabbitmq_stream", "rabbitmq_stream_management")
    port = int(docker("port", node.name, "5552/tcp").rpartition(":")[2])
    with StreamPeer(("127.0.0.1", port)) as client:
        assert client.log_in().advertised == ("localhost", 5552)


def test_a_derived_image_opens_its_store_without_capabilities(workshop):
    volume = f"--volume={workshop.volume()}:/var/lib/warren"
    first = workshop.start(volume)
    first.put()
    first.remove()
    image = workshop.build("COPY extra.conf /etc/warren/conf.d/",
                           {"extra.conf": "heartbeat = 5\n"})
    assert "USER 5672:5672" in workshop.launch(volume, *NO_PRIVILEGES, image=image).refusal()
    node = workshop.start(volume, "--cap-drop=ALL", image=image)
    assert node.count() == 1
    assert node.shell("grep ^Uid: /proc/1/status").split()[1:] == ["5672"] * 4


def test_an_image_from_the_nonroot_tag_needs_no_privileges_and_no_user(workshop):
    image = workshop.build("COPY extra.conf /etc/warren/conf.d/",
                           {"extra.conf": "heartbeat = 5\n"}, base=NONROOT_IMAGE)
    assert docker("inspect", "--format", "{{.Config.User}}", image) == "5672:5672"
    workshop.start(*NO_PRIVILEGES, image=image).put()


def test_a_mounted_configuration_folder_keeps_guest_local_and_enables_streams(workshop):
    folder = workshop.files({"enabled_plugins": "[rabbitmq_stream]."})
    (folder / "rabbitmq.conf").mkdir()
    node = workshop.start(f"--volume={folder}:/etc/rabbitmq")
    node.assert_refuses()
    node.exec("rabbitmq-plugins", "is_enabled", "rabbitmq_stream")
    node.await_line("rabbitmq.conf is ignored: it is an empty folder")


def test_bitnamis_volume_alone_creates_no_guest(workshop):
    node = workshop.start("--volume=/bitnami/rabbitmq/mnesia")
    assert node.exec("rabbitmqctl", "-s", "list_users").split() == ["user", "[administrator]"]
    node.assert_refuses(("user", "bitnami"))


def test_scripts_find_their_tools_and_log_line(workshop):
    node = workshop.start()
    assert "completed with" in node.logs()
    node.shell("nc -z 127.0.0.1 5672; wget -q -O /dev/null http://127.0.0.1:15692/metrics")
    show = ("sh", "-c", "echo $(id -u) $(id -G) $HOME")
    for caller, tool, user, expected in [
            ("root", "gosu", "rabbitmq", "5672 5672 /var/lib/rabbitmq"),
            ("root", "su-exec", "1234:rabbitmq", "1234 5672 /"),
            ("5672", "gosu", "rabbitmq:rabbitmq", "5672 5672 /var/lib/rabbitmq")]:
        assert docker("exec", "--user", caller, node.name, tool, user, *show) == expected
    for caller, user in ("root", "misspelt"), ("5672", "root"):
        assert try_docker("exec", "--user", caller, node.name, "gosu", user, "true").returncode != 0
    node.exec("rabbitmqctl", "stop")
    assert docker("wait", node.name) == "0"


@pytest.mark.parametrize("path", ["/var/lib/kafka/data", "/bitnami/kafka"])
def test_a_volume_at_kafkas_path_is_refused(workshop, path):
    refusal = workshop.launch(f"--volume={workshop.volume()}:{path}").refusal()
    assert "Mount the volume at /var/lib/warren" in refusal and "WARREN_KAFKA_ENABLED" in refusal


def test_a_volume_that_kafka_used_is_refused_and_never_changed(workshop):
    folder = workshop.files({"meta.properties": "version=1"})
    before = owners_and_contents(folder)
    volume = f"--volume={folder}:/var/lib/warren"
    assert "contains Kafka's data" in workshop.launch(volume).refusal()
    docker("run", "--rm", volume, NONROOT_IMAGE, "warren-own-folder")
    assert owners_and_contents(folder) == before
