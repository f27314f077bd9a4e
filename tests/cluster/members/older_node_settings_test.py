"""Settings that the released program lacks, in a cluster with one node of that release."""

import pytest
import released
from fleet import wait_until
from secret_test import released_server

NEWER = (
    "default_permissions.configure = ^(from|to)$",
    "message_interceptors.incoming.set_header_routing_node.overwrite = true",
    'rabbitmq_shovel.shovels.move = [{source, [{uris, ["amqp://"]}, {queue, <<"from">>}]}, '
    '{destination, [{uris, ["amqp://"]}, {publish_fields, [{routing_key, <<"to">>}]}]}, '
    "{reconnect_delay, 0.1}]")
# The first metadata leader's settings create the default user, so this node must not be it.
SLOW_TO_LEAD = ("raft.election_timeout_min_ms = 20000", "raft.election_timeout_max_ms = 20000",
                "routing.lease_ms = 21000")


@pytest.mark.skipif(released.LEVEL >= 4, reason="not applicable: the release has these settings")
def test_they_work_without_a_format_that_it_cannot_read(fleet):
    one, two, old = fleet.nodes[:3]
    old.start(*fleet.founders(3), *SLOW_TO_LEAD, server=released_server())
    fleet.start(2, *NEWER)
    old.ready()
    assert old.rows("list_permissions")[0]["configure"] == "^(from|to)$"
    with old.connect() as connection:
        channel = connection.channel()
        for name in ("from", "to"):
            channel.queue_declare(name, durable=True)
        channel.basic_publish("", "from", b"moved")
        properties = wait_until(lambda: channel.basic_get("to", auto_ack=True)[1], 60)
    assert properties.headers["x-routed-by"] in (one.name, two.name)
    assert one.rows("shovel_status") == []
