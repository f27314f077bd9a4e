"""Disks that lose writes or go back in time, beside a second fault."""

import json
import os
import shutil
import subprocess
import time

from fleet import CTL, SECRET, wait_until

GROUPS = "warren.queue_groups = 1"
# Nodes tell each other their positions once a second, and nothing shows when they have.
POSITIONS_ARE_TOLD_S = 2.5
PADDING = b"\xa5"  # follows the last record of the newest log


def publish(node, *bodies):
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True)
        for body in bodies:
            channel.basic_publish("", "q", body, mandatory=True)


def newest_log(node):
    return max((node.data / "store").glob("*.log"))


def copy_folder(node):
    shutil.copytree(node.data, node.data.with_suffix(".copy"),
                    ignore=shutil.ignore_patterns("*.socket", "warren-reserve"))


def alarms(node):
    """Through the node's socket: without a quorum it may not know its users yet."""
    status = subprocess.check_output(
        [CTL, "--data-dir", node.data, "-q", "status", "--formatter", "json"], timeout=60)
    return " ".join(json.loads(status)["alarms"])


def waits_without_a_quorum(node, abstaining):
    node.says("have no majority")
    wait_until(lambda: f"Replicas on {abstaining.name} do not vote" in alarms(node))


def test_a_write_that_kill_cut_short_costs_no_vote_beside_a_lost_disk(fleet):
    one, two, three = fleet.start(3, SECRET, GROUPS)
    publish(one, "a", "b")
    three.wipe()
    with newest_log(two.kill()).open("ab") as log:
        log.write(b"the first half of a record")
    two.start().says("It was never acknowledged")
    three.start().ready()
    assert three.bodies("q") == "ab"


def test_a_log_cut_inside_synced_data_waits_and_says_for_what(fleet):
    one, two, three = fleet.start(3, SECRET, GROUPS)
    three.kill()
    publish(one, "a", "b")
    log = newest_log(two.kill())
    one.kill()
    os.truncate(log, len(log.read_bytes().rstrip(PADDING)) // 2)
    two.start().says("has lost writes that were synced")
    waits_without_a_quorum(three.start(), two)
    assert f"Start {one.name} with the original disk" in alarms(three)
    assert one.start().ready().bodies("q") == "ab"
    wait_until(lambda: not alarms(three))


def test_a_copied_folder_does_not_elect_a_node_that_lacks_confirmed_messages(fleet):
    one, two, three = fleet.start(3, SECRET, GROUPS)
    publish(one, "a")
    two.kill()
    copy_folder(three.kill())
    three.start().ready()
    publish(one, "b")
    one.kill()
    three.restore().start().says("the store is a copy")
    waits_without_a_quorum(two.start(), three)
    assert one.start().ready().bodies("q") == "ab"


def test_a_node_with_older_definitions_reports_the_missing_quorum(fleet):
    one, two, three = fleet.start(3, SECRET, GROUPS)
    two.kill()
    one.ctl("add_vhost", "newer")
    one.kill()
    copy_folder(three.kill())
    three.restore().start()
    waits_without_a_quorum(two.start(), three)


def test_a_peer_that_remembers_a_later_run_stops_a_restored_node_from_voting(fleet):
    one, two, three = fleet.start(3, SECRET, GROUPS)
    publish(one, "a")
    three.snapshot().kill().start().ready()
    time.sleep(POSITIONS_ARE_TOLD_S)
    two.kill()
    publish(one, "b")
    one.kill()
    three.restore().start()
    waits_without_a_quorum(two.start(), three)
    assert "has gone back in time" in three.log()
    assert one.start().ready().bodies("q") == "ab"


def test_a_restored_node_among_running_peers_catches_up(fleet):
    one, two, three = fleet.start(3, SECRET, GROUPS)
    publish(one, "a")
    one.ctl("transfer_leadership", "q", one.name)
    three.snapshot()
    publish(one, "b", "c")
    three.restore().start().ready()
    one.kill()
    publish(three, "d")
    assert two.bodies("q") == "abcd"
    assert not alarms(three)


def make_a_second_history(fleet, lost):
    """Node 1 is down and holds "a" and `lost`. The other two run, and hold "a" and "b"."""
    one, two, three = fleet.start(3, SECRET, GROUPS)
    publish(one, "a")
    one.ctl("transfer_leadership", "q", one.name)
    two.kill()
    three.snapshot()
    publish(one, *lost)
    time.sleep(POSITIONS_ARE_TOLD_S)
    one.kill()
    # Only node 1 could tell, so the other two go on without its messages.
    three.restore().start()
    publish(two.start().ready(), "b")
    return one, two, three


def rejoins_with_its_data_kept(node):
    wait_until(lambda: list(node.data.glob("store.kept-*/CURRENT")),
               what=f"{node.name} to move its data aside")
    assert node.ready().bodies("q") == "ab"


def test_a_second_history_raises_an_alarm_and_is_kept_aside(fleet):
    one, two, three = make_a_second_history(fleet, "x" * 40)
    # Without an election after its restart, node 3 abstains when node 1 returns. It must get its
    # vote back although node 1 has stopped its replica.
    two.ctl("transfer_leadership", "q", two.name)
    three.kill().start().ready()  # a restart must not make it forget that it has voted
    one.start().says("has committed other entries")
    wait_until(lambda: "helped to elect a leader" in alarms(three), what="the alarm of node 3")
    rejoins_with_its_data_kept(one)
    assert "Possible data loss" in alarms(one.kill().start().ready())
    assert list(one.data.glob("store.kept-*/CURRENT"))
    (one.data / "data-loss-alarm").unlink()
    wait_until(lambda: not alarms(one), what="the alarm of node 1 to end")


def test_one_lost_message_is_noticed_while_the_restored_node_is_down(fleet):
    """After its restart, node 1 does not know that its last entry was committed."""
    one, _, three = make_a_second_history(fleet, "x")
    three.kill()
    one.start().says("Possible data loss")
    one.kill().start()  # a restart must not make it forget either
    three.start()
    rejoins_with_its_data_kept(one)
