"""Replicas of different groups move to different nodes at the same time."""

from fleet import Fleet, wait_until
from management import Management


def test_new_nodes_receive_replicas_together(fleet: Fleet) -> None:
    first, *_ = fleet.start(3)
    first.fill()
    api = Management(first.port + 10000)
    new = fleet.nodes[3:]
    for node in new:
        node.start(*fleet.founders(3))

    def moving() -> list[dict]:
        return [row for row in api.get("warren/copies")
                if 1 <= row["group"] <= 8 and not row["settled"]]

    wait_until(lambda: len(moving()) >= 2, interval=0.02, what="two moves at once")
    first.at_rest(6)
    assert new[0].ready().has_all()
