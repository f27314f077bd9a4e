"""Only nodes that belong come in; and what a cluster of the released program can do."""

import datetime

import pytest
import released
from fleet import SECRET, wait_until


def released_server():
    try:
        return released.server()
    except released.HistoryIsMissing as missing:
        return pytest.skip(str(missing))


def alarms(node):
    return " ".join(node.rows("status")["alarms"])


def last_logged(node, words):
    node.says(words)
    line = [line for line in node.log().splitlines() if words in line][-1]
    return datetime.datetime.fromisoformat(line.partition(" [")[0]).timestamp()


def test_a_running_cluster_gets_its_secret_and_refuses_strangers(fleet, tmp_path):
    one, two, three = fleet.start(3)
    one.fill()
    one.says("No cluster.secret is set")
    assert "No cluster.secret is set" in one.ctl("status")
    saved = tmp_path / "secret"
    saved.write_bytes(b"\xef\xbb\xbf" + SECRET.partition("= ")[2].encode() + b"\r\n")
    one.kill().start(SECRET).ready()
    # In a normal start the others connect within moments, so the log warns later than the alarm.
    assert last_logged(one, "accepts unauthenticated") - last_logged(one, "starts; data in") >= 2
    two.kill().start(f"cluster.secret_file = {saved}").ready()
    wait_until(lambda: alarms(one).endswith(f": {three.name}"), what="the last node to be named")
    three.kill().start(SECRET).ready()
    for node in (one, two, three):
        node.says("nodes without it are refused")
    three.kill()
    assert not alarms(one.kill().start().ready())  # it remembers, though a member is away

    seed = f"cluster.join = {one.address}"
    for node in (fleet.nodes[3].start(seed), fleet.nodes[4].start(seed, SECRET + " not"),
                 three.start(seed)):
        node.says("Give all nodes the same cluster.secret")
        node.ctl("-t", 0.3, "await_startup", code=69)
    assert len(one.rows("list_members")) == 3 and one.has_all()


@pytest.mark.parametrize("setting, words", [
    ("cluster.secret = short", "fewer than 16"),
    ("cluster.secret_file = /dev/null", "fewer than 16"),
    ("cluster.secret_file = /no/such/file", "cannot read")])
def test_a_bad_secret_stops_the_start(fleet, setting, words):
    node = fleet.nodes[0].start(setting)
    assert node.process.wait(20) == 1 and words in node.log()


def test_the_released_program_is_told_that_it_is_too_old_to_join(fleet):
    fleet.start(1, founders=1)
    old = fleet.nodes[1].start(*fleet.founders(2), server=released_server())
    old.says(f"supports only level {released.LEVEL}: install the version")


def test_nodes_that_a_released_cluster_has_lost_are_forgotten_after_the_upgrade(fleet):
    one, two, three, four = fleet.start(4, founders=4, server=released_server())
    one.fill()
    four.kill()
    refusal = one.kill().start(SECRET).ready().ctl("force_recovery", "fleet", code=65)
    assert ("upgrade it" if released.LEVEL == 1 else "every group has a quorum") in refusal
    for node in (two, three):
        node.kill().start(SECRET)
    two.ready(), three.ready()
    assert four.name in one.ready().ctl("enable_feature_flag", "all", code=65)
    if released.LEVEL == 1:  # replicas move from level 2 on
        assert "enable_feature_flag" in one.ctl("leave", three.name, code=65)
    wait_until(lambda: one.rows("list_members")[3]["state"] == "away", what="node 4 to be away")
    one.ctl("forget_cluster_node", four.name)
    one.ctl("enable_feature_flag", "all")
    four.start(SECRET)
    one.at_rest(4)
    assert four.ready().has_all()
