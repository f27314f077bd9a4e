"""forget_cluster_node advises a forced recovery only if a group's lack of a quorum lasts."""

import pytest
from fleet import SECRET
from management import Management
from warren_cluster import HTTP_OFFSET, wait_until


@pytest.mark.slow
def test_a_node_is_forgotten_while_a_join_adds_groups(fleet):
    one, two, three = fleet.start(3, SECRET)
    one.fill()
    one.at_rest(3)
    api = Management(one.port + HTTP_OFFSET)
    groups = api.get("warren/groups")
    gone = three if groups[0]["leader"] == two.name else two
    fleet.nodes[3].start(*one.settings)
    wait_until(lambda: len(api.get("warren/copies")) > len(groups), interval=0, what="a new group")
    gone.kill()

    def is_accepted():
        answer = api.ask("POST", "warren/members/forget", {"nodes": [gone.name]})
        assert "force_recovery" not in str(answer.body)
        return answer.status < 300

    wait_until(is_accepted, interval=0, what="the node to count as stopped")
    wait_until(lambda: gone.name not in [row["name"] for row in api.get("warren/members")],
               what="the removal")
    assert one.has_all()
