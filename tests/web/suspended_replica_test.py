"""The overview explains a Raft group that cannot apply its log."""

from fleet import SECRET, Fleet
from injected_bug import SUSPENDED, start, suspend
from playwright.sync_api import expect
from ui import Ui
from warren_cluster import HTTP_OFFSET


def test_the_group_its_queues_and_the_next_step_are_named(browser, tmp_path):
    with Fleet(tmp_path) as fleet:
        fleet.nodes[0].common += [SECRET, "disk_free_limit.absolute = 50MB"]
        (node,) = start(fleet, 1)
        with node.connect() as connection:
            connection.channel().queue_declare("No. 2", durable=True,
                                               arguments={"x-warren-group": 1})
        suspend([node], node)
        with Ui(browser, f"{node.host}:{node.port + HTTP_OFFSET}") as tab:
            problems = tab.sign_in().page.get_by_role("region", name="Problems")
            summary = problems.locator("strong", has_text=SUSPENDED)
            for queue in "q1", "No. 2":
                expect(summary).to_contain_text(f"queue '{queue}' in vhost '/'")
            expect(summary).not_to_contain_text("q2")
            for step in "install a corrected version", "save_group 1", "give_up_group 1":
                expect(problems).to_contain_text(step)
            expect(problems.locator("a[href$='#group_failed']")).to_be_visible()
            expect(problems).not_to_contain_text("There is no leader")
