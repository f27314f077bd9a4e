"""Policy previews and MQTT's sessions while nodes of the released version run."""

import json

import released
from fleet import Fleet
from secret_test import released_server

DRY_RUN = ("set_policy", "--dry-run", "cap", "^q$", '{"max-length": 0}')


def test_a_dry_run_changes_nothing_and_does_not_guess(fleet: Fleet) -> None:
    old, _, new = fleet.start(3, "warren.queue_groups = 1", server=released_server())
    new.kill().start().ready()
    with old.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", exclusive=True)
        channel.basic_publish("", "q", b"kept")
        [row] = json.loads(new.ctl(*DRY_RUN, "--formatter", "json"))["queues"]
        if released.LEVEL < 4:
            assert (row["accuracy"], row["dropped"]) == ("unknown", None)
            assert "too old" in old.ctl(*DRY_RUN, code=69)
        else:
            assert (row["accuracy"], row["dropped"]) == ("exact", 1)
            assert old.rows(*DRY_RUN)["queues"] == [row]
        assert old.rows("list_policies") == []
        assert channel.basic_get("q")[2] == b"kept"
    if released.LEVEL < 4:
        assert "needs feature level 4" in new.ctl("list_mqtt_sessions", code=65)
    else:
        assert new.rows("list_mqtt_sessions") == []
