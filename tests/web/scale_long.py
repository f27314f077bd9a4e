"""The long form: 100,000 queues, a tab that stays open, and nodes that hang or are lost."""

import time

import many_queues
from nodes import running
from playwright.sync_api import expect
from ui import Ui, button
from views import VIEWS, show
from warren_cluster import wait_until


def test_100000_queues_respond_within_a_second(browser):
    def timed(step, action, shown):
        began = time.monotonic()
        action()
        wait_until(lambda: shown in ui.body.inner_text(), what=step)
        seconds[step] = round(time.monotonic() - began, 2)

    seconds = {}
    with running(1, settings=["vm_memory_high_watermark.absolute=2GB"]) as node, \
            Ui(browser, node.http_address(1)) as ui:
        many_queues.declare(node.parameters(1), (f"q{number:05}" for number in range(100_000)))
        with node.connect(1) as connection:
            connection.channel().basic_publish("", "q54321", b"")
        ui.sign_in()
        timed("list", lambda: ui.open("/queues"), "1–50 of 100,000")
        timed("last page", button(ui.main, "Last").click, "q99999")
        timed("sort", button(ui.main, "Ready").click, "q54321")
        timed("filter", lambda: ui.main.get_by_label("Filter queues").fill("7777"), "q77770")
        timed("search", lambda: ui.page.get_by_label("Search").fill("31415"), "q31415")
        timed("queue", lambda: ui.page.keyboard.press("Enter"), "Effective policy")
        timed("overview", lambda: ui.open("/"), "100,000")
    print(seconds)
    assert max(seconds.values()) < 1


def test_memory_does_not_grow(visitor, api):
    tools = visitor.sign_in().page.context.new_cdp_session(visitor.page)

    def usage_after(rounds, idle_seconds):
        for name in [*VIEWS] * rounds + ["overview"]:
            show(visitor, api, name)
        visitor.page.wait_for_timeout(idle_seconds * 1000)
        visitor.page.request_gc()
        return tools.send("Memory.getDOMCounters") | tools.send("Runtime.getHeapUsage")

    # The heap includes compiled JavaScript, which keeps growing for about twelve rounds.
    before, after = usage_after(12, 30), usage_after(4, 180)
    print(before, after)
    for measure in ("usedSize", "nodes", "jsEventListeners"):
        assert after[measure] < before[measure] * 1.1, measure


def test_a_node_that_hangs_is_noticed_by_its_own_and_by_other_pages(browser):
    with running(3) as cluster, Ui(browser, cluster.http_address(1)) as own, \
            Ui(browser, cluster.http_address(2)) as other:
        own.sign_in()
        row = other.sign_in().row(cluster.node(1)["name"], "Nodes")
        expect(row).to_contain_text("running")
        cluster.hang(1)
        wait_until(lambda: "down" in row.inner_text(), timeout=2)
        expect(own.main).to_contain_text("Connection lost")
        cluster.unhang(1)
        expect(own.main).not_to_contain_text("Connection lost")
        expect(row).to_contain_text("running")


def test_a_node_that_is_down_is_removed(browser):
    with running(3) as cluster, Ui(browser, cluster.http_address(1)) as ui:
        ui.sign_in().open("/cluster")
        row = ui.row(cluster.node(3)["name"], "Nodes")
        cluster.kill(3)
        expect(row).to_contain_text("down")
        ui.act("Remove", within=row, warning="is down")
        wait_until(lambda: len(cluster.http(1, "/api/warren/members")) == 2)
        expect(row).to_have_count(0)


def test_a_user_signs_in_and_sees_what_is_wrong_without_a_quorum(browser):
    with running(3) as cluster, Ui(browser, cluster.http_address(1)) as ui:
        with cluster.connect(1) as connection:
            connection.channel().queue_declare("orders", durable=True)
        cluster.kill(2)
        cluster.kill(3)
        expect(ui.sign_in().card("Problems")).to_contain_text("quorum")
        ui.open("/cluster")
        expect(ui.row("Catalog", "Raft groups")).to_contain_text("no leader")
        ui.open("/queues/%2F/orders")
        expect(ui.main).to_contain_text("its counts are unknown")
