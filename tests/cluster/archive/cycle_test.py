"""A cluster is archived into a folder, lost and restored, with its messages, acknowledgements,
MQTT sessions, Kafka's offsets and definitions."""

import archiving
import store_contents
from fleet import Fleet

LEVEL = 6


def test_a_lost_cluster_is_restored(fleet: Fleet, url: str) -> None:
    nodes = one, two, three = fleet.start(3)
    store_contents.define(one, LEVEL)
    store_contents.write(one, LEVEL, "early")
    archiving.start(two, url)
    store_contents.write(one, LEVEL, "late")
    moment_ms = archiving.await_moment(three)
    verified = three.rows("verify_archive")
    assert verified["state"] == "passed" and verified["moment_ms"] >= moment_ms
    old_id = one.rows("status")["cluster_id"]
    archiving.lose(nodes)

    assert moment_ms <= archiving.restore(one, url) <= archiving.now_ms()
    assert one.rows("status")["cluster_id"] != old_id
    assert [member["name"] for member in archiving.api(one).get("nodes")] == [one.name]
    store_contents.check(one, LEVEL)
