"""Lines of people's scripts, under the names of RabbitMQ's tools, against real nodes."""

import json
import re
import shlex
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import pika
import pytest
import rabbitmq42
import timing
from management import Management
from one_node import Node
from pika.adapters.blocking_connection import BlockingChannel
from port_blocks import module_ports
from warren_cluster import BUILD, ROOT, freeze, wait_until

PORT = module_ports()
NAME = "warren@127.0.0.1"


def run(node: Node, line: str, code: int = 0, given: str = "") -> str:
    """As root does on the node's machine. Returns the output, and of a failure the error too."""
    program, *words = shlex.split(line)
    done = subprocess.run(
        [BUILD / "broker" / program, "--port", str(node.port + 1), "--data-dir", node.data / "data",
         *words], input=given, capture_output=True, text=True, timeout=90, check=False)
    assert done.returncode == code, f"{line}\n{done.stdout}{done.stderr}"
    return done.stdout + (done.stderr if code else "")


def as_json(node: Node, line: str) -> Any:
    return json.loads(run(node, line + " --formatter json"))


def connect(node: Node, vhost: str = "/", user: str = "guest") -> BlockingChannel:
    channel = pika.BlockingConnection(pika.ConnectionParameters(
        "127.0.0.1", node.port, vhost, pika.PlainCredentials(user, user))).channel()
    channel.confirm_delivery()
    return channel


def fill(channel: BlockingChannel, queue: str, count: int, kind: str = "quorum") -> None:
    channel.queue_declare(queue, durable=True, arguments={"x-queue-type": kind})
    for number in range(count):
        channel.basic_publish("", queue, f"m{number}".encode())


def is_open(channel: BlockingChannel) -> bool:
    try:
        channel.exchange_declare("amq.direct", passive=True)
    except pika.exceptions.AMQPError:
        return False
    return True


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Node(PORT, settings={"cluster.secret": "not for any report to show"}) as started:
        run(started, "rabbitmqctl await_startup")
        yield started


def test_users_as_provisioning_makes_them(node: Node) -> None:
    run(node, "rabbitmqctl add_user app", given="first\n")
    assert run(node, "rabbitmqctl -q authenticate_user app first") == "Success\n"
    assert "invalid credentials" in run(node, "rabbitmqctl authenticate_user app other", 65)
    hashed = run(node, "rabbitmqctl hash_password second").splitlines()[1]
    run(node, f"rabbitmqctl add_user --pre-hashed-password hashed {hashed}")
    run(node, "rabbitmqctl authenticate_user hashed second")
    check = ("""rabbitmqctl eval 'rabbit_access_control:check_user_pass_login("""
             """list_to_binary("hashed"), list_to_binary("{}")).'""")
    assert "refused" not in run(node, check.format("second"))
    assert "refused" in run(node, check.format(r'sec\"ond'))
    run(node, "rabbitmqctl clear_password hashed")
    run(node, "rabbitmqctl authenticate_user hashed second", 65)
    assert as_json(node, "rabbitmqctl -n rabbit set_user_tags app management") == {
        "result": "ok", "node": NAME}
    run(node, "rabbitmqctl set_permissions_globally app [a-z] '' .*")
    assert {"vhost": "/", "configure": "[a-z]", "write": "", "read": ".*"} in as_json(
        node, "rabbitmqctl list_user_permissions app")
    for line in ("delete_user nobody", "list_user_permissions nobody", "set_user_tags nobody",
                 "set_permissions nobody a b c", "change_password nobody x"):
        run(node, "rabbitmqctl " + line, 67)
    run(node, "warrenctl delete_user nobody", 65)


def test_a_vhost_keeps_what_is_not_changed(node: Node) -> None:
    run(node, "rabbitmqctl add_vhost meta -d shop --tags a,b --default-queue-type classic")
    assert run(node, "rabbitmqctl -s list_permissions -p meta") == ""
    run(node, "rabbitmqctl update_vhost_metadata meta --default-queue-type quorum")
    run(node, "rabbitmqctl add_vhost meta")
    run(node, "rabbitmqctl trace_on -p meta")
    listed = "rabbitmqctl -s list_vhosts name description tags default_queue_type"
    assert "meta\tshop\t[a, b]\tquorum\n" in run(node, listed)
    run(node, "rabbitmqctl set_vhost_tags meta c")
    assert "meta\tshop\t[c]\tquorum\n" in run(node, listed)
    run(node, "rabbitmqctl enable_vhost_deletion_protection meta")
    assert "protected" in run(node, "rabbitmqctl delete_vhost meta", 65)
    run(node, "rabbitmqctl update_vhost_metadata meta --no-protected-from-deletion")
    run(node, "rabbitmqctl delete_vhost meta")
    run(node, "rabbitmqctl update_vhost_metadata meta -d x", 65)


def test_parameters_and_policies(node: Node) -> None:
    run(node, """rabbitmqctl set_global_parameter owners '["a","b"]'""")
    assert 'owners\t["a","b"]\n' in run(node, "rabbitmqctl list_global_parameters")
    run(node, "rabbitmqctl clear_global_parameter owners")
    run(node, "rabbitmqctl clear_global_parameter owners", 69)
    run(node, """rabbitmqctl set_parameter federation-upstream up '{"uri":"amqp://127.0.0.1"}'""")
    assert [row["name"] for row in as_json(node, "rabbitmqctl list_parameters")] == ["up"]
    run(node, "rabbitmqctl clear_parameter federation-upstream up")
    run(node, "rabbitmqctl list_parameters -p nowhere", 65)
    fill(connect(node), "ruled", 0)
    for name, options in (("low", ""), ("high", "--priority 2"), ("other", "--apply-to streams")):
        run(node, f"""rabbitmqctl set_policy {options} {name} ^ruled '{{"max-length-bytes":9}}'""")
    matching = as_json(node, "rabbitmq-diagnostics list_policies_that_match ruled")["policies"]
    assert [policy["name"] for policy in matching] == ["high", "low"]


def test_an_import_names_what_it_leaves_out(node: Node) -> None:
    policy = {"vhost": "/", "name": "ha", "pattern": "^ha", "definition": {"ha-mode": "all"}}
    done = subprocess.run(
        [BUILD / "broker/rabbitmqctl", "--port", str(node.port + 1), "import_definitions"],
        input=json.dumps({"policies": [policy]}), capture_output=True, text=True, check=True)
    assert done.stderr.startswith("Warning: ") and "'ha'" in done.stderr


def test_each_error_of_an_import_has_its_own_line(node: Node) -> None:
    file = node.data / "refused.json"
    file.write_text(json.dumps({"queues": [
        {"vhost": "/", "name": name, "durable": True, "arguments": {"x-max-length": -1}}
        for name in ("bad-1", "bad-2\x1b")]}))
    output = run(node, f"warrenctl import_definitions {file}", 65)
    assert sum("bad-" in line for line in output.splitlines()) == 2, output
    assert "\\012" not in output and "\x1b" not in output
    assert "Validation failed\n" in run(node, "warrenctl set_parameter shovel s {}", 65)


def test_each_error_of_a_restore_has_its_own_line(node: Node) -> None:
    folder = node.data / "refused-backup"
    run(node, "warrenctl import_definitions", given=json.dumps({
        "vhosts": [{"name": "two"}, {"name": "full"}],
        "queues": [{"vhost": "two", "name": name, "durable": True} for name in ("q-1", "q-2")]}))
    run(node, f"warrenctl backup {folder}")
    run(node, """warrenctl set_vhost_limits -p full '{"max-queues": 0}'""")
    restore = f"warrenctl restore --vhost two --to-vhost full {folder}"
    output = run(node, restore, 65)
    assert sum("'q-" in line for line in output.splitlines()) == 2, output
    for line in (restore + " --abandon", "warrenctl delete_vhost two",
                 "warrenctl delete_vhost full"):
        run(node, line)


def test_definitions_go_to_a_file_and_come_from_it(node: Node) -> None:
    file = node.data / "definitions.json"
    for line in ("add_vhost saved", f"export_definitions {file}", "delete_vhost saved",
                 f"import_definitions {file}", "list_queues -p saved"):
        run(node, "rabbitmqctl " + line)
    assert "must be an array" in run(node, "warrenctl import_definitions -", 65, '{"queues": 5}')
    file.write_text("\n")
    assert f"{file} is empty" in run(node, f"warrenctl import_definitions {file}", 65)


def test_queues_of_a_vhost_where_nobody_has_a_permission(node: Node) -> None:
    for line in ("add_vhost shop", "add_user clerk clerk",
                 "set_permissions -p shop clerk .* .* .*"):
        run(node, "rabbitmqctl " + line)
    channel = connect(node, "shop", "clerk")
    fill(channel, "orders", 3)
    run(node, "rabbitmqctl clear_permissions -p shop clerk")
    seen = as_json(node, "rabbitmq-queues peek -p shop orders 2")["message"]
    assert seen["payload (max 64 bytes)"] == "m1"
    run(node, "rabbitmq-queues peek -p shop orders 4", 69)
    (member,) = as_json(node, "rabbitmq-queues quorum_status -p shop orders")
    assert (member["Node Name"], member["Raft State"]) == (NAME, "leader")
    assert as_json(node, "rabbitmqctl list_queues -p shop --local name arguments") == [
        {"name": "orders", "arguments": [["x-queue-type", "longstr", "quorum"]]}]
    assert run(node, "rabbitmqctl -s list_queues -p shop --offline") == ""
    assert "not empty" in run(node, "rabbitmqctl delete_queue -p shop orders --if-empty", 69)
    run(node, "rabbitmqctl purge_queue -p shop orders")
    run(node, "rabbitmqctl set_permissions -p shop clerk .* .* .*")
    assert channel.queue_declare("orders", passive=True).method.message_count == 0
    fill(channel, "orders", 2)
    assert "with 2 ready messages" in run(node, "rabbitmqctl delete_queue -p shop orders")
    run(node, "rabbitmqctl delete_queue -p shop orders", 64)
    run(node, "rabbitmqctl purge_queue -p shop orders", 65)


def test_streams(node: Node) -> None:
    fill(connect(node), "log", 3, "stream")
    (writer,) = as_json(node, "rabbitmq-streams stream_status log")
    assert (writer["role"], writer["first_offset"], writer["offset"]) == ("writer", 0, 2)
    run(node, "rabbitmq-streams add_super_stream sales --binding-keys eu,us --max-length-bytes 1GB")
    assert "sales-us" in run(node, "rabbitmqctl list_queues")
    run(node, "rabbitmq-streams delete_super_stream amq.direct", 69)
    run(node, "rabbitmq-streams delete_super_stream sales")
    for listing in ("list_queues", "list_exchanges"):
        assert "sales" not in run(node, "rabbitmqctl " + listing)


def test_verbs_of_streams_refuse_other_queues(node: Node) -> None:
    fill(connect(node), "flowing", 0, "stream")
    fill(connect(node), "plain", 0)
    assert as_json(node, "rabbitmq-streams restart_stream flowing")["leader"] == NAME
    run(node, f"rabbitmq-streams add_replica flowing {NAME}")
    for line in ("restart_stream plain", f"add_replica plain {NAME}",
                 f"delete_replica plain {NAME}"):
        assert "is not a stream" in run(node, "rabbitmq-streams " + line, 70)


def test_shovels(node: Node) -> None:
    def running() -> list[dict[str, Any]]:
        return [row for row in as_json(node, "rabbitmqctl shovel_status")
                if row["state"] == "running"]

    ends = {"src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}
    run(node, f"rabbitmqctl set_parameter shovel s '{json.dumps(ends)}'")
    row = wait_until(running, what="the shovel")[0]
    assert (row["source_queue"], row["destination_queue"], row["source_protocol"]) == (
        "from", "to", "amqp091")
    run(node, "rabbitmqctl restart_shovel s")
    run(node, "rabbitmqctl delete_shovel s")
    assert as_json(node, "rabbitmqctl shovel_status") == []


def test_federation_is_built_in(node: Node) -> None:
    run(node, "rabbitmq-plugins enable rabbitmq_federation rabbitmq_federation_management")
    assert "[E*] rabbitmq_queue_federation " in run(node, "rabbitmq-plugins list -e")
    assert as_json(node, "rabbitmq-diagnostics federation_status --only-down") == []


def test_only_the_named_connections_are_closed(node: Node) -> None:
    for line in ("add_vhost a", "add_user u u", "set_permissions_globally u .* .* .*"):
        run(node, "rabbitmqctl " + line)
    in_a, of_u, other = connect(node, "a", "u"), connect(node, "/", "u"), connect(node)
    assert "Closed 1 connections" in run(node, "rabbitmqctl close_all_connections -p a why")
    assert [is_open(each) for each in (in_a, of_u, other)] == [False, True, True]
    run(node, "rabbitmqctl close_all_user_connections u why")
    assert [is_open(each) for each in (of_u, other)] == [False, True]
    run(node, "rabbitmqctl close_all_connections --global why")
    assert not is_open(other)


@pytest.mark.parametrize(("resource", "short", "enough"), [
    ("memory", "set_vm_memory_high_watermark 0", "set_vm_memory_high_watermark absolute 1GB"),
    ("disk", "set_disk_free_limit 900000GB", "set_disk_free_limit mem_relative 0.0001")])
def test_limits_raise_and_end_alarms(node: Node, resource: str, short: str, enough: str) -> None:
    run(node, "rabbitmqctl " + short)
    assert as_json(node, "rabbitmqctl cluster_status")["alarms"] == [
        {"type": "resource_limit", "resource": resource, "node": NAME}]
    assert NAME in run(node, "rabbitmq-diagnostics -q check_local_alarms", 69)
    assert run(node, "rabbitmq-diagnostics -s check_alarms", 69) == ""
    assert NAME in run(node, "rabbitmq-diagnostics -q alarms")
    run(node, "rabbitmqctl " + enough)
    run(node, "rabbitmq-diagnostics check_alarms")
    assert as_json(node, "rabbitmqctl status")["vm_memory_high_watermark_limit"] == 10**9
    run(node, "rabbitmqctl set_vm_memory_high_watermark 1.5", 65)


def test_suspended_listeners_keep_their_clients(node: Node) -> None:
    channel = connect(node)
    run(node, "rabbitmqctl suspend_listeners")
    assert is_open(channel) and not node.serves()
    run(node, f"rabbitmq-diagnostics check_port_listener {PORT}", 69)
    for _ in range(2):
        run(node, "rabbitmqctl resume_listeners")
    assert node.serves()
    run(node, f"rabbitmq-diagnostics check_port_listener {PORT}")


def test_the_log(node: Node) -> None:
    def logs_a_client() -> bool:
        before = node.log.stat().st_size
        assert node.serves()
        return node.log.stat().st_size > before

    run(node, "rabbitmqctl set_log_level none")
    assert not logs_a_client()
    run(node, "rabbitmqctl set_log_level debug")
    assert logs_a_client()
    run(node, "rabbitmqctl set_log_level loud", 69)
    run(node, "rabbitmqctl set_log_level info")
    last = run(node, "rabbitmq-diagnostics -q log_tail -N 3").splitlines()
    assert len(last) == 3 and all(line in node.log.read_text() for line in last)


def test_the_nodes_machine_and_tags() -> None:
    with Node(PORT + 12, settings={"node_tags.rack": "7", "cluster_tags.region": "north"},
              environment={"RABBITMQ_DEFAULT_PASS": "guest", "WARREN_ZONE": "a"}) as node:
        run(node, "rabbitmqctl await_startup")
        shown = run(node, "rabbitmq-diagnostics -q os_env").splitlines()
        assert {"RABBITMQ_DEFAULT_PASS=********", "WARREN_ZONE=a"} <= set(shown)
        assert {"name": "lo", "addr": "127.0.0.1", "netmask": "255.0.0.0"} in as_json(
            node, "rabbitmq-diagnostics list_network_interfaces")
        assert run(node, "rabbitmq-diagnostics -q resolve_hostname localhost") == "127.0.0.1\n"
        run(node, "rabbitmq-diagnostics resolve_hostname 127.0.0.1 --address-family IPv6", 69)
        assert "Alarms\n\n(none)" in run(node, "rabbitmqctl status")
        assert as_json(node, "rabbitmqctl status")["tags"] == {"rack": "7"}
        assert as_json(node, "rabbitmqctl cluster_status")["cluster_tags"] == {"region": "north"}


def test_status_has_rabbitmqs_keys_and_reports_no_secret(node: Node) -> None:
    cluster = as_json(node, "rabbitmqctl cluster_status")
    assert cluster["running_nodes"] == cluster["disk_nodes"] == list(cluster["listeners"]) == [NAME]
    assert cluster["maintenance_status"] == {NAME: "not under maintenance"}
    status = as_json(node, "rabbitmqctl status")
    assert status["pid"] == node.process.pid and status["alarms"] == []
    assert status["rabbitmq_version"] == run(node, "rabbitmqctl version").strip()
    plugins = "".join(f" * {name}\n" for name in status["active_plugins"])
    assert " * rabbitmq_management\n" in plugins
    assert f"\nPlugins\n\nEnabled plugins:\n\n{plugins}\n" in run(node, "rabbitmqctl status")
    report = run(node, "rabbitmqctl report")
    assert "cluster.secret = ********" in report and "default_pass = ********" in report
    assert "Listing queues for vhost / ..." in report and "not for any report" not in report


def test_probes_and_the_kubernetes_operator(node: Node) -> None:
    for line in ("rabbitmq-diagnostics -q ping", "rabbitmq-diagnostics -q check_running",
                 "rabbitmq-diagnostics check_port_connectivity", "rabbitmqctl node_health_check",
                 "rabbitmq-diagnostics check_protocol_listener AMQP091",
                 "rabbitmq-diagnostics memory_breakdown --unit MB",
                 "rabbitmq-diagnostics check_for_quorum_queues_without_an_elected_leader .*",
                 "rabbitmq-diagnostics check_if_any_deprecated_features_are_used",
                 "rabbitmq-diagnostics list_node_auth_attempt_stats",
                 "rabbitmqctl enable_feature_flag all", "rabbitmq-queues rebalance all",
                 "rabbitmq-plugins set rabbitmq_peer_discovery_k8s rabbitmq_management",
                 "rabbitmq-queues check_if_node_is_quorum_critical",
                 "rabbitmq-upgrade has_reached_target_cluster_size",
                 "rabbitmq-upgrade await_online_quorum_plus_one -t 604800",
                 "rabbitmq-upgrade await_online_synchronized_mirror -t 604800",
                 "rabbitmq-upgrade drain -t 604800", "rabbitmq-diagnostics check_running",
                 "rabbitmq-upgrade revive", "rabbitmqctl await_online_nodes 1"):
        run(node, line)
    run(node, "rabbitmqctl await_online_nodes 2 -t 3", 70)
    run(node, "rabbitmq-diagnostics check_protocol_listener mqtt", 69)


def test_scripts_read_what_rabbitmqs_tools_print(node: Node, rabbit: rabbitmq42.RabbitMQ) -> None:
    for flag in Management(rabbit.port + 10000).get("feature-flags"):
        run(node, f"rabbitmqctl enable_feature_flag {flag['name']}")
    run(node, "rabbitmqctl enable_feature_flag nope", 64)
    run(node, "rabbitmqctl add_vhost wrong --default-queue-type bad", 65)
    assert as_json(node, "rabbitmqctl add_user scripted secret")["status"] == "ok"
    assert as_json(node, "rabbitmqctl authenticate_user scripted secret")["message"] == "Success"
    run(node, "rabbitmqctl delete_user scripted")
    with connect(node).connection:
        assert "{0,9,1}" in run(node, "rabbitmqctl -s list_connections protocol")
        assert "AMQP 0-9-1" in run(node, "warrenctl -s list_connections protocol")
    attempts = "rabbitmq-diagnostics list_node_auth_attempt_stats"
    assert as_json(node, attempts)["attempts"][0]["auth_attempts"] > 0
    assert as_json(node, attempts + " --by-source")["attempts"] == []


def test_what_is_not_here_says_so(node: Node) -> None:
    assert "not use Erlang" in run(node, "rabbitmqctl eval 'node().'", 69)
    assert "force_recovery" in run(node, "rabbitmqctl force_boot", 69)
    assert "rabbitmq_top" in run(node, "rabbitmq-plugins enable --offline rabbitmq_top", 69)
    assert "stays open" in run(node, "rabbitmq-plugins disable rabbitmq_management", 69)
    assert "[E*] rabbitmq_management " in run(node, "rabbitmq-plugins list -e")
    assert "Did you mean 'list_queues'?" in run(node, "rabbitmqctl list_queus", 64)
    assert NAME in run(node, "rabbitmqctl -n hare@127.0.0.1 stop_app", 69)
    run(node, "rabbitmqctl --dry-run stop_app")
    assert node.serves()


def test_only_administrators_steer_the_node(node: Node) -> None:
    run(node, "rabbitmqctl add_user watcher watcher")
    run(node, "rabbitmqctl set_user_tags watcher monitoring")
    program = [str(BUILD / "broker/rabbitmqctl"), "--port", str(PORT + 1), "-u", "watcher",
               "--password", "watcher"]
    subprocess.run([*program, "check_running"], check=True, capture_output=True)
    for line in ("stop", "stop_app", "environment", "log_tail", "set_log_level none",
                 "set_disk_free_limit 1GB", "authenticate_user guest guest", "purge_queue q",
                 "delete_queue q", "peek q 1", "delete_super_stream s", "reset_stats_db",
                 "reset_node_auth_attempt_metrics", "consume_event_stream -d 1"):
        done = subprocess.run([*program, *line.split()], capture_output=True, text=True,
                              check=False)
        assert "Not administrator user" in done.stderr, line


def test_a_node_that_hangs_times_out(node: Node) -> None:
    freeze(node.process.pid)
    try:
        assert "timed out" in run(node, "rabbitmqctl list_queues -t 0.2", 75)
        assert "timed out" in run(node, "warrenctl list_queues -t 0.2", 69)
    finally:
        node.process.send_signal(signal.SIGCONT)


def test_reset_and_join() -> None:
    shared = {"cluster.secret": "what the two nodes share",
              "warren.shutdown_timeout_ms": 1000}  # each would wait for the other to be back
    with (Node(PORT + 3, settings={"node.name": "one@127.0.0.1", **shared}) as one,
          Node(PORT + 6, settings={"node.name": "two@127.0.0.1", **shared}) as two):
        for each, queue in ((one, "kept"), (two, "lost")):
            run(each, "rabbitmqctl wait --pid 1 -t 60")
            fill(connect(each), queue, 1)
        assert "stop_app" in run(two, "rabbitmqctl reset", 64)
        run(two, "rabbitmqctl stop_app")
        assert not two.serves()
        run(two, "rabbitmq-diagnostics check_running", 69)
        run(two, "rabbitmqctl start_app")
        assert run(two, "rabbitmqctl -s list_queues") == "lost\t1\n"
        for verb in ("stop_app", "reset", "start_app"):
            run(two, "rabbitmqctl " + verb)
        assert run(two, "rabbitmqctl -s list_queues") == ""

        fill(connect(two), "lost", 1)
        join = f"join_cluster one@127.0.0.1:{one.port + 2}"
        assert "queues of its own" in run(two, "rabbitmqctl " + join, 69)
        for verb in ("stop_app", "reset", join, "start_app", "await_online_nodes 2"):
            run(two, "rabbitmqctl " + verb)
        assert run(two, "rabbitmqctl -s list_queues name") == "kept\n"

        # The same script at the next start of its container.
        run(two, "rabbitmqctl stop_app")
        assert "nothing was deleted" in run(two, "rabbitmqctl reset", 69)
        for verb in (join, "start_app"):
            run(two, "rabbitmqctl " + verb)
        assert connect(two).basic_get("kept")[2] == b"m0"


@pytest.mark.timing
def test_shutdown_returns_when_the_process_has_ended() -> None:
    with Node(PORT + 9) as ending:
        run(ending, "rabbitmqctl await_startup")
        run(ending, "rabbitmqctl shutdown")
        wait_until(lambda: not ending.lives(), timing.deadline(5))
        assert ending.process.returncode == 0
        run(ending, "rabbitmqctl stop", 69)
        run(ending, "rabbitmqctl stop --idempotent")


def test_the_store_is_free_when_stop_returns() -> None:
    with Node(PORT + 9) as ending:
        run(ending.wait(), "rabbitmqctl stop")
        assert ending.last_words().endswith("stopped\n")


def test_completion_follows_the_help() -> None:
    def complete(*words: str) -> list[str]:
        script = (f". {ROOT}/deploy/package/warrenctl.bash; COMP_WORDS=(\"$@\"); "
                  "COMP_CWORD=$(($# - 1)); _warrenctl; echo \"${COMPREPLY[@]}\"")
        return subprocess.run(["bash", "-c", script, "-", BUILD / "broker/warrenctl", *words],
                              capture_output=True, text=True, check=True).stdout.split()

    assert complete("-q", "purg") == ["purge_queue"]
    assert complete("delete_queue", "--if") == ["--if-empty", "--if-unused"]
    assert complete("list_queues", "name", "dur") == ["durable"]


@pytest.mark.parametrize(("verb", "of_erlang"), [
    ("cluster_status", ""),
    ("status", "processes run_queue net_ticktime erlang_version crypto_lib_version "
               "enabled_plugin_file")])
def test_json_has_the_keys_and_types_of_rabbitmqctl(node: Node, rabbit: rabbitmq42.RabbitMQ,
                                                    verb: str, of_erlang: str) -> None:
    theirs = json.loads(subprocess.run(
        [rabbitmq42.PROGRAMS / "rabbitmqctl", verb, "--formatter", "json"],
        env=rabbit.environment(), capture_output=True, check=True).stdout)
    ours = as_json(node, "rabbitmqctl " + verb)
    differ = {key for key, value in theirs.items() if type(ours.get(key)) is not type(value)}
    assert differ == set(of_erlang.split())


@pytest.mark.usefixtures("rabbit")
def test_every_verb_of_rabbitmqs_tools_is_known() -> None:
    names = (rabbitmq42.PROGRAMS.parent / "escript/rabbitmqctl").read_bytes().decode("latin-1")
    found = re.findall(r"RabbitMQ\.CLI\.\w+\.Commands\.(\w+)Command\.beam", names)
    theirs = {re.sub(r"(?<=[a-z])(?=[A-Z])", "_", name).lower() for name in found}
    ours = subprocess.run([BUILD / "broker/warrenctl", "autocomplete"], capture_output=True,
                          text=True, check=True).stdout.split()
    assert len(theirs) > 150 and theirs - set(ours) == set()
