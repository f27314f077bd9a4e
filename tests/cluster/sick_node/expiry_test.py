"""A queue expires while its leader cannot commit, and is then declared at the next leader."""

import signal
import time

from sick_node_test import cannot_write
from warren_cluster import freeze

EXPIRES_S = 6


def test_the_former_leaders_deletion_does_not_take_a_later_message(nodes, flags):
    """Nothing shows that the deletion has begun, so a starved run can miss the race. The unit tests
    in link_expiry_test.cpp cannot."""
    def declare(node):
        channel = node.connect().channel()
        channel.queue_declare("brief", durable=True, arguments={"x-expires": EXPIRES_S * 1000})
        return channel

    declare(nodes[0])
    name = nodes[0].queue("brief")["leader"]
    one, two, leader = sorted(nodes, key=lambda node: node.name == name)
    channel = declare(leader)
    time.sleep(EXPIRES_S - 0.3)
    with cannot_write(one, flags), cannot_write(two, flags):
        # The followers hang in the sync of this message, so they never write the deletion.
        channel.basic_publish("", "brief", b"early, ")
        time.sleep(0.6)
        freeze(leader.process.pid)
        one.kill()
        two.kill()
    for node in (one, two):  # the next leader waits this long before it deletes the queue itself
        node.start(*node.settings, "attach.grace_ms = 20000")
    channel = declare(one.ready())
    channel.confirm_delivery()
    channel.basic_publish("", "brief", b"kept", mandatory=True)

    leader.process.send_signal(signal.SIGCONT)
    # The former leader's node sends its deletion to the new leader before this get.
    assert leader.ready().bodies("brief").endswith("kept")
