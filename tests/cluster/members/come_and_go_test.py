"""What docs/operate/add-node.md tells operators to type, on real nodes."""

import collections
import signal
import time

import pika.exceptions
import pytest
import timing
from fleet import SECRET, wait_until

REFUSED, UNAVAILABLE, TIMED_OUT = 65, 69, 75


def leaders(node):
    return collections.Counter(row["leader"] for row in node.rows("list_groups") if row["group"])


def test_three_five_three_five_with_the_old_disks(fleet):
    one, _, _, four, five = fleet.start(5, SECRET)
    one.fill()
    one.at_rest(5)
    output = one.ctl("leave", four.name, five.name)
    assert "replicas to move" in output and "joins again when it is started" in output
    assert [four.process.wait(20), five.process.wait(20)] == [0, 0]
    one.at_rest(3)
    assert all(len(row["members"]) == 3 for row in one.rows("list_groups"))
    usual = four.settings
    assert four.start(*usual, "warren.unattended_start = true").process.wait(20) == 0
    assert "stays stopped" in four.log() and len(one.rows("list_members")) == 3
    for node in (four.start(*usual), five.start()):
        node.says("joining the cluster as a new node")
    one.at_rest(5)
    wait_until(lambda: not list(five.data.glob("store.*")), what="the old data to be deleted")
    assert five.has_all()


def test_nodes_that_only_vanish_lose_nothing_and_are_not_forgotten_while_needed(fleet):
    one, _, _, four, five = fleet.start(5, SECRET, founders=5)
    one.fill()
    one.at_rest(5)
    assert "is running" in one.ctl("forget_cluster_node", five.name, code=REFUSED)
    assert one.name in one.ctl("forget_cluster_node", "nobody@here", code=REFUSED)
    waits = next(f"'q{group}'" for group in range(1, 9)
                 if {four.name, five.name} < set(one.queue(f"q{group}")["members"]))
    four.kill(), five.kill()
    assert waits in one.ctl("forget_cluster_node", five.name, code=REFUSED)
    one.says(waits)
    four.start().ready()
    one.ctl("forget_cluster_node", five.name)
    # It learns of its removal only after its start.
    assert five.start(*five.settings, "warren.unattended_start = true").process.wait(60) == 0
    assert len(one.rows("list_members")) == 4
    assert one.has_all()


def test_a_lone_node_is_joined_and_then_leaves_its_queues_behind(fleet):
    one, two, three = fleet.nodes[:3]
    two.start(SECRET)
    one.start(SECRET, "warren.wait_after_leave = true").ready().fill()
    with one.connect() as connection:
        connection.channel().queue_declare("asks", durable=True, arguments={
            "x-queue-type": "quorum", "x-quorum-initial-group-size": 3})
    one.says("queue 'asks' in vhost '/' asks for 3 replicas")
    assert "but has 1" in one.queue("asks")["notice"]
    assert "must stay" in one.ctl("leave", one.name, code=REFUSED)
    assert "queues of its own" in one.ctl("join_cluster", two.ready().address, code=REFUSED)
    assert "no member" in two.ctl("join_cluster", three.address, code=REFUSED)
    two.ctl("join_cluster", f"w1@{one.address}")
    three.start(SECRET, f"cluster.join = localhost:{two.port + 20000}")
    one.at_rest(3)
    assert len(one.queue("asks")["members"]) == 3 and not one.queue("asks")["notice"]
    one.wipe().start().ready().at_rest(3)  # nothing in its configuration names the others
    one.ctl("leave", one.name)
    two.at_rest(2)
    assert "has left" in one.ctl("-t", 0.1, "await_startup", code=UNAVAILABLE)
    one.ctl("ping")
    two.kill(), three.kill()
    two.start(), three.start()
    assert two.ready().has_all()


def test_drain_revive_and_leaders_that_come_back(fleet):
    one, two, three = fleet.start(3, SECRET, "warren.lead_patience_ms = 500")
    client = one.connect()
    one.ctl("drain")
    with pytest.raises(pika.exceptions.AMQPConnectionError):
        client.channel()
    with pytest.raises(pika.exceptions.AMQPConnectionError):
        one.connect()
    assert two.rows("cluster_status")["nodes"][0]["being_drained"]
    two.ctl("rebalance")
    assert leaders(two)[one.name] == 0
    one.ctl("revive")
    one.connect().close()
    wait_until(lambda: sorted(leaders(two).values()) == [2, 3, 3], what="leaders to spread")
    one.ctl("await_online_quorum_plus_one")
    three.kill()
    one.ctl("-t", 0.5, "await_online_quorum_plus_one", code=TIMED_OUT)


@pytest.mark.timing
def test_copies_follow_zones_and_operators(fleet):
    nodes = one, two, three, four = fleet.nodes[:4]
    for node, zone in zip(nodes, "aabc", strict=True):
        node.start(*fleet.founders(3), f"warren.zone = {zone}")
    one.ready().fill()

    def copies():
        return [row["copies"] for row in one.rows("list_members")]

    wait_until(lambda: copies() == [5, 5, 10, 10], what="a copy of each group in each zone")
    one.ctl("shrink", one.name)
    assert copies() == [0, 10, 10, 10]
    assert "no voting replica" in one.ctl("transfer_leadership", "q1", one.name, code=REFUSED)
    assert "no durable queue" in one.ctl("add_member", "none", one.name, code=REFUSED)
    one.ctl("add_member", "q1", one.name)
    one.ctl("delete_member", "q1", two.name)
    assert set(one.queue("q1")["members"]) == {one.name, three.name, four.name}
    one.ctl("grow", one.name, "all", "--queue-pattern", "^q[23]$")
    assert copies() == [3, 9, 10, 10]
    assert [row["group"] for row in one.rows("grow", two.name, "even")] == [2, 3]
    for leader in (three, four):
        one.ctl("transfer_leadership", "q1", leader.name)
        assert one.queue("q1")["leader"] == leader.name
    assert two.has_all()
    # Node 2 has no replica that would tell it of the next leader.
    four.process.send_signal(signal.SIGSTOP)
    began = time.monotonic()
    assert two.bodies("q1") == "012"
    assert timing.at_most(time.monotonic() - began, 10)
