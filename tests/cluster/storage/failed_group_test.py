"""A bug crashes each node that applies one entry. The ordinary server is the corrected build."""

import contextlib
import json

import pika
import pytest
import timing
from warren_cluster import BUILD, wait_until

BUGGY = BUILD / "tests" / "cluster" / "line_protocol" / "warren-server-line"
SUSPENDED = "The replica of group 1 is suspended"
CRASHED = "Warren has crashed"
LARGE = "x" * 3_000_000


def start(fleet, count):
    nodes = fleet.nodes[:count]
    for node in nodes:
        node.start(*fleet.founders(count), "warren.snapshot_after_bytes = 1048576",
                   server=BUGGY)
    for node in nodes:
        node.ready()
    nodes[0].fill(2)
    return nodes


def publish(node, queue, *bodies):
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for body in bodies:
            channel.basic_publish("", queue, body, mandatory=True)


def poison(node, body="inject-bug"):
    """Returns the connection, whose close would wait for the message."""
    connection = node.connect()
    with contextlib.suppress(pika.exceptions.AMQPError):
        connection.channel().basic_publish("", "q1", body)
    return connection


def restart_until(nodes, words, times=1):
    """As a service manager does."""
    def all_say_it():
        for node in nodes:
            if node.process.poll() is not None:
                node.start(server=BUGGY)
        return all(node.log().count(words) >= times for node in nodes)

    wait_until(all_say_it, 3 * timing.HANG_S, what=words)


def refusal(node, queue):
    try:
        node.bodies(queue)
    except pika.exceptions.AMQPError as error:
        return str(error)
    return ""


def suspend(members, client):
    connection = poison(client)
    restart_until(members, SUSPENDED)
    for node in members:
        assert node.ready().log().count(CRASHED) == 2
    wait_until(lambda: any("group 1: marking it" in node.log() for node in members))
    wait_until(lambda: "group 1 cannot apply its log" in refusal(client, "q1"))
    return connection


def test_the_other_groups_serve_and_one_corrected_node_repairs_the_rest(fleet):
    nodes = one, two, three = start(fleet, 3)
    suspend(nodes, one)
    assert "inject-bug" not in one.log().replace('contains("inject-bug")', "")
    with pytest.raises(pika.exceptions.NackError):
        publish(one, "q1", "refused")
    with one.connect() as connection:
        for number in range(16):
            connection.channel().queue_declare(f"new{number}", durable=True, arguments={
                "x-queue-leader-locator": "balanced" if number % 2 else "client-local"})
            publish(one, f"new{number}", "accepted")
    assert two.bodies("q2") == "012"
    diagnosis = " ".join(two.ctl("diagnose", code=69).split())
    assert SUSPENDED in diagnosis and "queue 'q1'" in diagnosis and "save_group 1" in diagnosis

    three.kill().start().ready()
    for node in (one, two):
        node.says("group 1: the replica is no longer suspended")
    wait_until(lambda: not refusal(one, "q1"))
    publish(one, "q1", "3")
    assert "none of its replicas" in one.ctl("give_up_group", 1, "fleet", code=65)
    three.kill()
    one.kill().start(server=BUGGY).ready()
    assert one.bodies("q1") == "012inject-bug3"
    assert one.log().count(CRASHED) == 2


def test_a_group_is_saved_given_up_and_restored(fleet, tmp_path):
    nodes = start(fleet, 4)
    names = nodes[0].queue("q1")["members"]
    members = one, two, three = [node for node in nodes if node.name in names]
    (outsider,) = set(nodes) - set(members)
    publish(outsider, "q1", LARGE, "3")  # the old state has a snapshot
    connection = suspend(members, outsider)
    saved = outsider.ctl("save_group", 1, tmp_path / "saved")
    assert "Saved 5 messages" in saved and "nothing confirmed is missing" in saved
    assert "already has a backup" in one.ctl("save_group", 1, tmp_path / "saved", code=65)

    three.kill()
    wait_until(lambda: f"{three.name} does not answer" in one.ctl("give_up_group", 1, "fleet",
                                                                  code=65))
    restart_until([three], SUSPENDED, times=2)
    assert "nothing was changed" in one.ctl("give_up_group", 1, typed="no\n", code=65)
    assert "'q1' in vhost '/'" in one.ctl("give_up_group", 1, typed="fleet\n")
    outsider.says("it is registering again")  # it would otherwise resend the failing message
    del connection
    assert "Restored 5 messages" in one.ctl("restore", "--vhost", "/", tmp_path / "saved")
    publish(outsider.ready(), "q1", "4")

    for node in members:
        node.kill()
    one.start()
    two.start(server=BUGGY)
    three.start(server=BUGGY)
    assert two.ready().bodies("q1").replace(LARGE, "L") == "012L34"
    assert two.bodies("q2") == "012"


def test_a_failure_just_after_giving_up_suspends_the_group_again(fleet):
    (node,) = start(fleet, 1)
    connections = [suspend([node], node), poison(node)]
    connections[1].channel()  # the node has read the message
    with contextlib.suppress(AssertionError):  # the node may crash before the command ends
        node.ctl("--timeout", 3, "give_up_group", 1, "fleet")
    restart_until([node], SUSPENDED, times=2)
    assert node.log().count(CRASHED) == 4
    assert node.kill().start().ready().bodies("q1") == "inject-bug"


def test_a_node_without_its_catalog_exports_it_and_a_corrected_build_resumes(fleet, tmp_path):
    (node,) = start(fleet, 1)
    with pytest.raises(pika.exceptions.AMQPError):
        node.connect().channel().queue_declare("inject-bug", durable=True)
    restart_until([node], "The replica of group 0 is suspended")
    with pytest.raises(pika.exceptions.AMQPConnectionError):
        node.connect()
    assert "export_definitions" in node.ctl("diagnose", code=69)
    node.ctl("export_definitions", tmp_path / "saved.json")
    queues = json.loads((tmp_path / "saved.json").read_text())["queues"]
    assert {queue["name"] for queue in queues} == {"q1", "q2"}
    assert set(node.kill().start().ready().queues()) == {"q1", "q2", "inject-bug"}


@pytest.mark.parametrize("body", ["inject-kill", "inject-no-memory"])
def test_a_kill_or_a_lack_of_memory_suspends_nothing(fleet, body):
    (node,) = start(fleet, 1)
    connection = poison(node, body)
    restart_until([node], "starts; data in", times=5)
    del connection
    assert SUSPENDED not in node.log()
