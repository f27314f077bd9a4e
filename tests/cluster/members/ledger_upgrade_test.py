"""A queue of the last release gets its ledger when the upgrade is finalized."""

from fleet import Fleet
from ledgers import expect_ledger, read_ledger
from management import Management
from secret_test import released_server
from warren_cluster import HTTP_OFFSET


def test_a_ledger_opens_with_the_content_of_its_queue(fleet: Fleet) -> None:
    nodes = fleet.start(3, server=released_server())
    api = Management(nodes[0].port + HTTP_OFFSET)
    nodes[0].fill()
    for node in nodes:
        node.kill().start().ready()
        assert node.has_all()
        assert read_ledger(api, "q1") is None
    with nodes[1].connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("transient")
        channel.basic_publish("", "transient", b"kept")
        nodes[0].ctl("enable_feature_flag", "all")
        expect_ledger(api, "transient", opening=1, present=1)
        for queue in (f"q{group}" for group in range(1, 9)):
            expect_ledger(api, queue, opening=3, present=3)
        channel.basic_get("q1", auto_ack=True)
        expect_ledger(api, "q1", opening=3, present=2, acknowledged=1)
