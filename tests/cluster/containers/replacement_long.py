"""More patterns of Compose files, Dockerfiles and CI services for RabbitMQ's images. Needs root.

    python -m pytest tests/cluster/containers/replacement_long.py
"""

import json
import os

import pytest
from compose import IMAGE
from single_containers import NO_PRIVILEGES, docker, owners_and_contents, try_docker, variables

SHOP = ("shop", "secret")
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}


@pytest.mark.parametrize("kind", ["named", "directory"])
@pytest.mark.parametrize("path, more", [
    ("/var/lib/rabbitmq", {}),
    ("/var/lib/rabbitmq/mnesia", {}),
    ("/var/lib/rabbitmq/mnesia/rabbit@broker", {}),
    ("/bitnami", {}),
    ("/bitnami/rabbitmq/mnesia", {}),
    ("/data", {"RABBITMQ_MNESIA_BASE": "/data"}),
    ("/srv/mq", {"RABBITMQ_MNESIA_DIR": "/srv/mq/one/node"}),
    ("/quorum", {"RABBITMQ_QUORUM_DIR": "/quorum"}),
    ("/var/lib/rabbitmq", {"RABBITMQ_MNESIA_DIR": "/var/lib/rabbitmq/mnesia/fixed"}),
])
def test_messages_stay_in_the_mounted_volume(workshop, kind, path, more):
    source = workshop.volume() if kind == "named" else workshop.files({})
    node = workshop.replace_after_publishing(
        f"--volume={source}:{path}",
        *variables(RABBITMQ_DEFAULT_USER="shop", RABBITMQ_DEFAULT_PASS="secret", **more),
        login=(SHOP,))
    # Without guest, this works only if the tool finds the node's directory too.
    assert "store_outside_volume" not in node.exec("warrenctl", "diagnose", "--formatter", "json")


@pytest.mark.parametrize("user", ["999:0", "1000650000:0", "rabbitmq", "0"])
@pytest.mark.parametrize("path", ["/var/lib/warren", "/var/lib/rabbitmq"])
def test_any_user_needs_no_privileges(workshop, user, path):
    workshop.replace_after_publishing(f"--volume={workshop.volume()}:{path}", f"--user={user}",
                                      "--read-only", *NO_PRIVILEGES)


@pytest.mark.parametrize("path", ["/var/lib/warren", "/var/lib/rabbitmq"])
def test_a_store_follows_a_change_of_user(workshop, path):
    volume = f"--volume={workshop.volume()}:{path}"
    first = workshop.start(volume)
    first.put()
    first.remove()
    assert "chown -R 999:999" in workshop.launch(volume, "--user=999:999", *NO_PRIVILEGES).refusal()
    assert workshop.start(volume, "--user=999:999").count() == 1


def test_a_second_container_on_one_volume_is_refused_and_harms_nothing(workshop):
    volume = f"--volume={workshop.volume()}:/var/lib/rabbitmq"
    first = workshop.start(volume, "--hostname=one")
    first.put()
    assert "mount a separate volume" in workshop.launch(volume, "--hostname=two").refusal()
    assert first.count() == 1


def test_a_data_dir_is_created_in_a_volume_that_belongs_to_root(workshop):
    workshop.replace_after_publishing(f"--volume={workshop.files({})}:/var/lib/warren",
                                      *variables(WARREN_DATA_DIR="/var/lib/warren/node"))


def test_a_store_outside_the_volume_is_kept_reported_and_can_be_moved(workshop):
    first = workshop.start()
    first.put()
    docker("stop", first.name)
    folder = workshop.files({})
    volume = f"--volume={folder}:/var/lib/rabbitmq"
    second = workshop.start(f"--volumes-from={first.name}", volume)
    assert second.count() == 1
    assert "outside the volume that is mounted at /var/lib/rabbitmq" in try_docker(
        "exec", second.name, "warrenctl", "diagnose").stdout
    docker("stop", second.name)
    saved = workshop.folder / "saved"
    docker("cp", f"{second.name}:/var/lib/warren/.", saved)
    docker("cp", f"{saved}/.", f"{second.name}:/var/lib/rabbitmq/warren")
    assert workshop.start(volume).count() == 1


def test_the_helper_changes_only_warrens_folder(workshop):
    data = workshop.files({"mnesia/rabbit@a/msg_stores/0.rdq": "x", "warren/store/CURRENT": "x"})
    (data / "warren/link").symlink_to("../mnesia")
    os.link(data / "mnesia/rabbit@a/msg_stores/0.rdq", data / "warren/store/linked")
    other = workshop.files({"notes": "x"})
    before = owners_and_contents(data), owners_and_contents(other)
    run = ("run", "--rm", f"--volume={data}:/var/lib/rabbitmq", f"--volume={other}:/other",
           *variables(RABBITMQ_MNESIA_BASE="/other", WARREN_DATA_DIR="/other"), IMAGE)
    assert "takes no arguments" in try_docker(*run, "warren-own-folder", "/other").stdout
    docker(*run, "warren-own-folder")
    assert (data / "warren/store/CURRENT").stat().st_uid == 5672
    assert (owners_and_contents(data), owners_and_contents(other)) == before
    assert not (other / "warren").exists()


def test_rabbitmqs_volume_at_warrens_path_keeps_its_owner(workshop):
    folder = workshop.files({"mnesia/rabbit@a/msg_stores/0.rdq": "x"})
    before = owners_and_contents(folder)
    volume = f"--volume={folder}:/var/lib/warren"
    assert "move_from" in workshop.launch(volume).refusal()
    workshop.replace_after_publishing(volume, *variables(WARREN_IGNORE_RABBITMQ_DATA="true"))
    assert owners_and_contents(folder) == before


def test_a_command_writes_the_configuration_and_calls_the_entrypoint(workshop):
    script = ("printf 'default_user = shop\\ndefault_pass = $(WORD)\\n'"
              " >>/etc/rabbitmq/rabbitmq.conf"
              "; rabbitmq-plugins enable rabbitmq_stomp"
              "; WORD=secret exec docker-entrypoint.sh rabbitmq-server")
    node = workshop.replace_after_publishing(f"--volume={workshop.volume()}:/var/lib/rabbitmq",
                                             command=("sh", "-ec", script), login=(SHOP,))
    node.assert_refuses()
    node.exec("rabbitmq-plugins", "is_enabled", "rabbitmq_stomp")


def test_a_script_adds_a_user_and_a_topology_beside_the_starting_broker(workshop):
    image = workshop.build(
        "ENV RABBITMQ_USER=shop RABBITMQ_PASSWORD=secret\n"
        "ENV RABBITMQ_PID_FILE=/var/lib/rabbitmq/mnesia/pid\n"
        'COPY setup /setup\nRUN chmod +x setup\nCMD ["/setup"]',
        {"setup": """#!/bin/sh -e
rabbitmq-server &
rabbitmqctl wait --timeout 60 $RABBITMQ_PID_FILE
rabbitmqctl add_user $RABBITMQ_USER $RABBITMQ_PASSWORD
rabbitmqctl set_permissions $RABBITMQ_USER '.*' '.*' '.*'
rabbitmqadmin -u guest -p guest declare queue name=kept
rabbitmqadmin publish routing_key=kept payload=hello
rabbitmqctl delete_user guest
echo setup is done
wait
"""})
    node = workshop.launch(image=image).await_line("setup is done")
    assert node.count(SHOP) == 1
    node.assert_refuses()


def test_a_dockerfile_may_replace_the_entry_script(workshop):
    image = workshop.build(
        "COPY docker-entrypoint.sh /usr/local/bin/\nRUN chmod +x /usr/local/bin/*.sh",
        {"docker-entrypoint.sh":
         '#!/bin/sh\nRABBITMQ_DEFAULT_USER=shop RABBITMQ_DEFAULT_PASS=secret exec "$@"\n'})
    workshop.start(image=image).put(SHOP)


def test_a_build_skips_missing_plugins_unless_they_control_access(workshop):
    enable = ("run", "--rm", IMAGE, "rabbitmq-plugins", "enable", "--offline")
    assert "rabbitmq_top is ignored" in docker(*enable, "rabbitmq_top", "rabbitmq_shovel")
    refused = try_docker(*enable, "rabbitmq_auth_backend_amqp")
    assert refused.returncode != 0 and "rabbitmq_auth_backend_amqp" in refused.stdout


def test_a_detached_node_joins_another_and_is_started_again(workshop):
    common = (f"--network={workshop.network()}", *variables(RABBITMQ_ERLANG_COOKIE="shared"))
    first = workshop.start("--hostname=one", "--network-alias=one", *common)
    first.put()
    script = ("docker-entrypoint.sh rabbitmq-server -detached; rabbitmqctl stop_app; "
              "rabbitmqctl join_cluster rabbit@one; rabbitmqctl stop; echo again; "
              "exec rabbitmq-server")
    second = workshop.launch("--hostname=two", "--network-alias=two", *common,
                             command=("sh", "-ec", script)).await_line("again\n")
    second.exec("rabbitmqctl", "await_startup")
    assert second.count() == 1


def test_a_detached_start_that_fails_returns_an_error(workshop):
    assert try_docker("run", "--rm", *variables(WARREN_HEARTBEAT="often"), IMAGE, "rabbitmq-server",
                      "-detached").returncode != 0


def test_a_cluster_does_not_start_with_a_cookie_that_it_cannot_read(workshop):
    cookie = workshop.files({"cookie": "shared"}) / "cookie"
    cookie.chmod(0o400)
    node = workshop.launch(f"--volume={cookie}:/var/lib/rabbitmq/.erlang.cookie",
                           *variables(WARREN_CLUSTER_JOIN="127.0.0.2"))
    assert "cannot read /var/lib/rabbitmq/.erlang.cookie" in node.refusal()


def test_bitnamis_variables_form_a_cluster(workshop):
    network = workshop.network()

    def start(host, **more):
        return workshop.start(
            f"--network={network}", f"--network-alias={host}",
            *variables(RABBITMQ_NODE_NAME=f"rabbit@{host}", RABBITMQ_ERL_COOKIE="shared",
                       RABBITMQ_MANAGEMENT_ALLOW_WEB_ACCESS="true", **more))

    start("one", RABBITMQ_NODE_TYPE="stats").put(("user", "bitnami"))
    second = start("two", RABBITMQ_NODE_TYPE="queue-disc", RABBITMQ_CLUSTER_NODE_NAME="rabbit@one")
    assert second.count(("user", "bitnami")) == 1
    second.assert_refuses()


@pytest.mark.parametrize("path", ["/bitnami/rabbitmq/conf/custom.conf",
                                  "/opt/bitnami/rabbitmq/etc/rabbitmq/rabbitmq.conf"])
def test_bitnamis_configuration_files_are_read(workshop, path):
    folder = workshop.files({"conf": "default_user = shop\ndefault_pass = secret\n"})
    node = workshop.start(f"--volume={folder}/conf:{path}:ro")
    node.put(SHOP)
    node.assert_refuses()


def test_bitnamis_definitions_without_users_keep_its_user(workshop):
    folder = workshop.files({"load_definition.json": json.dumps({
        "permissions": [{"user": "shop", "vhost": "/", **EVERYTHING}],
        "queues": [{"name": "defined", "vhost": "/", "durable": True}]})})
    node = workshop.start(f"--volume={folder}:/app:ro", *variables(
        RABBITMQ_LOAD_DEFINITIONS="yes", RABBITMQ_USERNAME="shop", RABBITMQ_PASSWORD="secret"))
    with node.connect(SHOP) as connection:
        connection.channel().queue_declare("defined", passive=True)
    node.assert_refuses()


def test_bitnamis_setup_scripts_stop_the_start(workshop):
    folder = workshop.files({"users.sh": "rabbitmqctl delete_user guest\n"})
    node = workshop.launch(f"--volume={folder}:/docker-entrypoint-initdb.d")
    assert "/docker-entrypoint-initdb.d/users.sh" in node.refusal()


@pytest.mark.parametrize("check", [
    "rabbitmqctl status", "rabbitmqctl node_health_check", "rabbitmq-diagnostics -q ping",
    "rabbitmq-diagnostics -q check_running && rabbitmq-diagnostics -q check_local_alarms",
    "/opt/rabbitmq/sbin/rabbitmq-diagnostics check_port_connectivity"])
def test_health_commands_of_ci_services_pass(workshop, check):
    workshop.start("--tmpfs=/var/lib/rabbitmq",
                   *variables(RABBITMQ_DEFAULT_USER="ci", RABBITMQ_DEFAULT_PASS="ci")).shell(check)


def test_the_reactors_follow_the_cpu_limit(workshop):
    if len(os.sched_getaffinity(0)) < 3:
        pytest.skip("not applicable: with two cores, a node has one reactor anyway")
    threads = workshop.start("--cpus=1.5").shell("cat /proc/1/task/*/comm").split()
    assert sum(name.startswith("reactor") for name in threads) == 1
