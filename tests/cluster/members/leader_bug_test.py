"""A bug crashes each leader of a group, although every replica can apply the log."""

import contextlib

import pika
import pytest
from injected_bug import BUGGY, CRASHED, SUSPENDED, publish, refusal, restart_until, start
from warren_cluster import wait_until


def suspend_leaders(nodes):
    channel = nodes[0].connect().channel()
    channel.queue_declare("inject-leader-bug", durable=True, arguments={
        "x-warren-group": 1, "x-message-ttl": 0, "x-dead-letter-exchange": "",
        "x-dead-letter-routing-key": "q1"})
    with contextlib.suppress(pika.exceptions.AMQPError):
        channel.basic_publish("", "inject-leader-bug", "3")
    restart_until(nodes, f"{SUSPENDED}, because leading the group keeps crashing")
    for node in nodes:
        assert node.ready().log().count(CRASHED) == 2
    wait_until(lambda: any("group 1: marking it" in node.log() for node in nodes))
    assert nodes[0].bodies("q2") == "012"


@pytest.mark.slow
def test_the_crashes_end_and_a_corrected_node_has_every_message(fleet):
    nodes = one, _, three = start(fleet, 3)
    suspend_leaders(nodes)
    three.kill().start().ready()
    wait_until(lambda: not refusal(one, "q1") and one.bodies("q1") == "0123")


def test_a_restart_tries_again_and_the_group_can_be_given_up(fleet):
    (node,) = start(fleet, 1)
    suspend_leaders([node])
    node.process.terminate()
    node.process.wait()
    restart_until([node.start(server=BUGGY)], CRASHED, times=4)
    restart_until([node], SUSPENDED, times=2)
    node.ready().ctl("give_up_group", 1, "fleet")
    wait_until(lambda: not refusal(node, "q1"))
    publish(node, "q1", "new")
    assert node.bodies("q1") == "new"
