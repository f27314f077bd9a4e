"""Each change is one line in the log of the node that took the request."""

import json
import pathlib
import re

import pika
from event_scene import connect, play
from one_node import Node
from programs import PORT, api_of, ctl, written
from warren_cluster import Cluster, wait_until

ADDRESS = r"127\.0\.0\.1:\d+"
DEFINITIONS = {
    "users": [{"name": "imported", "password": "p", "tags": ""}],
    "queues": [{"name": "imported", "vhost": "/", "durable": True}],
    "bindings": [{"vhost": "/", "source": "amq.direct", "destination": "imported",
                  "destination_type": "queue", "routing_key": "k"}]}
IMPORTED = [
    "set user 'imported', tags []: created",
    "create queue 'imported' in vhost '/': created",
    "create binding from exchange 'amq.direct' to queue 'imported' in vhost '/' with key 'k': "
    "created"]


def actions(log: str, user: str, address: str = ADDRESS) -> list[str]:
    return re.findall(rf"(?m)^\S+ \S+ \[info\] <\S+> audit: user '{user}' from {address}: (.*)",
                      log)


def test_changes_over_http_and_amqp_name_their_user_and_address(cluster: Cluster) -> None:
    before = [len(cluster.log(node)) for node in (1, 2, 3)]
    play(cluster.port(2), api_of(cluster, 2))
    first, log, third = (cluster.log(node)[before[node - 1]:] for node in (1, 2, 3))
    assert "audit:" not in first + third
    log = log.replace(" in vhost 'scene'", "")
    binding = "binding from exchange 'x' to queue 'q' with key 'k'"
    address = re.findall(rf"connection ({ADDRESS}) .* user 'ann' authenticated", log)[0]
    assert actions(log, "ann", address) == [
        "create exchange 'x': created", "create queue 'q': created", f"create {binding}: created",
        "purge queue 'q': requested", "purge queue 'q': done, 0 messages",
        f"delete {binding}: done", "delete queue 'q': done, 0 messages",
        "delete exchange 'x': done", "create queue 'mine': created"]
    assert actions(log, "rmq-internal", "this node") == ["delete queue 'mine': done, 0 messages"]
    policy = "pattern '^none$', priority 0, definition ['max-length=5']: created"
    for action in (
            "set vhost 'scene': created", "set user 'ann', tags ['management']: created",
            "set user 'ann', tags ['monitoring'], new password: done",
            "set permissions of user 'ann', configure '.*', write '.*', read '.*'",
            "set topic permissions of user 'ann', exchange 'amq.topic'",
            f"set policy 'p', {policy}", f"set operator policy 'o', {policy}",
            "set global parameter 'g'", "set limit 'max-queues' of vhost 'scene' to 9",
            "set limit 'max-channels' of user 'ann' to 9", "create queue 'governed'",
            "delete permissions of user 'ann'", "delete topic permissions of user 'ann'",
            "delete policy 'p'", "delete operator policy 'o'", "delete global parameter 'g'",
            "delete limit 'max-queues'", "delete vhost 'scene'", "delete user 'ann'"):
        assert any(line.startswith(action) for line in actions(log, "guest")), action


def test_imports_and_warrenctl_name_the_user_who_logged_in(cluster: Cluster) -> None:
    before, api = len(cluster.log(1)), api_of(cluster, 1)
    api.do("POST", "definitions", DEFINITIONS)
    for command in ("purge_queue", "delete_queue"):
        api.do("POST", "exchanges/%2F/amq.direct/publish",
               {"routing_key": "k", "properties": {}, "payload": "", "payload_encoding": "string"})
        cluster.ctl(1, "-u", "guest", command, "imported")
    assert api.ask("DELETE", "users/nobody").status == 404
    api.do("DELETE", "connections/username/imported")
    assert actions(cluster.log(1)[before:], "guest") == [
        *IMPORTED, "purge queue 'imported' in vhost '/': requested",
        "purge queue 'imported' in vhost '/': done, 1 messages",
        "delete queue 'imported' in vhost '/': done, 1 messages",
        "DELETE /api/connections/username/imported: requested"]


def test_the_socket_and_the_import_at_the_start_blame_no_account(tmp_path: pathlib.Path) -> None:
    file = written(tmp_path / "definitions.json", json.dumps(DEFINITIONS))
    with Node(PORT, settings={"load_definitions": file}) as node:
        wait_until(lambda: "serves clients" in node.last_words())
        ctl(node, "set_user_tags", "imported", "administrator")
        ctl(node, "add_user", "a': done\nb", "p")
        ctl(node, "set_log_level", "none")
        log = node.log.read_text()
    assert actions(log, "rmq-internal", "this node") == IMPORTED
    assert actions(log, "rmq-cli", "the local socket") == [
        "set user 'imported', tags ['administrator']: done",
        r"set user 'a\': done\012b', tags []: created",
        "POST /api/warren/node/log-level: requested"]


def test_a_client_cannot_avoid_the_line_by_disconnecting(cluster: Cluster) -> None:
    connection = connect(cluster.port(1))
    connection.channel().queue_declare("hasty", durable=True)
    with connection._impl._transport._sock as raw:
        raw.sendall(pika.frame.Method(1, pika.spec.Queue.Delete(queue="hasty")).marshal())
    wait_until(lambda: "delete queue 'hasty' in vhost '/': done, 0 messages"
               in actions(cluster.log(1), "guest"))


def test_the_expiry_of_a_queue_is_logged(cluster: Cluster) -> None:
    api_of(cluster, 1).do("PUT", "queues/%2F/brief", {"arguments": {"x-expires": 200}})
    wait_until(lambda: "'rmq-internal' from this node: delete queue 'brief'" in cluster.logs())
