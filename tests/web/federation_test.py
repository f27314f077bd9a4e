"""The page of federation links and upstreams."""

from collections.abc import Iterator

import pytest
from federation import Site
from management import Management
from playwright.sync_api import expect
from ui import Ui, button
from warren_cluster import Cluster, wait_until

Sites = tuple[Site, Site]


@pytest.fixture
def sites(node: Cluster) -> Iterator[Sites]:
    up, down = Site(node.port(1), "up").create(), Site(node.port(1), "down").create()
    yield up, down
    down.delete()
    up.delete()


def test_an_upstream_is_added_paused_updated_and_deleted(ui: Ui, sites: Sites) -> None:
    def consumers() -> list[str]:
        return [f"{row['channel_details']['name']} {row['consumer_tag']}"
                for row in up.api.get("consumers/up")]

    up, down = sites
    down.bound_queue("inbox", "events")
    ui.open("/federation?vhost=down")
    ui.act("Add upstream", {"Name": "london", "URI": up.uri, "Options": {"max-hops": 2}})
    ui.open("/policies?vhost=down")
    ui.begin("Add policy", {"Name": "federate", "Pattern": "^events$"})
    button(ui.dialog, "federation-upstream").click()
    ui.page.keyboard.type("london")
    ui.submit()
    button(ui.dialog, "Save policy").click()
    up.wait_for_binding("events", "#")

    ui.open("/federation?vhost=down")
    link, upstream = ui.row("events", "Links"), ui.row("london", "Upstreams")
    expect(link).to_contain_text("running")
    expect(upstream).to_contain_text("guest:[redacted]@")
    before = wait_until(consumers)
    button(link, "Restart").click()
    wait_until(lambda: consumers() not in ([], before))

    ui.act("Pause", within=upstream)
    expect(link).to_contain_text("paused")
    ui.act("Update", {"Options": {"prefetch-count": 7}}, within=upstream)
    assert down.upstream("london") == {"uri": up.uri, "max-hops": 2, "prefetch-count": 7,
                                       "paused": True}
    up.publish("events", "key", b"waited")
    ui.act("Resume", within=link)
    assert down.receive("inbox", 1)[0].body == b"waited"
    ui.act("Delete", within=upstream, warning="are lost")
    expect(ui.card("Links")).to_contain_text("No links")


def test_a_failed_link_is_found_among_many_without_its_password(ui: Ui, api: Management,
                                                                sites: Sites) -> None:
    up, down = sites
    down.set_upstream("idle", up, paused=True)
    down.set_upstream("wrong", up.uri.replace("guest:guest", "nobody:PLANTED"), reconnect_delay=60)
    api.do("POST", "definitions/down", {"exchanges": [
        {"name": f"region-{number:02}", "type": "topic", "durable": True} for number in range(60)]})
    down.set_policy("idle", "^region", federation_upstream="idle")
    down.set_policy("wrong", "^region-57", priority=1, federation_upstream="wrong")
    ui.open("/")
    show_all = ui.card("Problems").get_by_role("button", name="Show all")
    ui.page.add_locator_handler(show_all, lambda found: found.click(), times=1)
    problem = ui.card("Problems").locator(".notice").filter(has_text="region-57")
    expect(ui.card("Problems")).to_contain_text("resume_federation_upstream -p down idle")
    problem.get_by_role("link", name="Open the links").click()
    expect(ui.card("Links")).to_contain_text("60 rows")
    expect(ui.row("region", "Links")).to_have_count(50)
    ui.main.get_by_label("Only links that are down").check()
    ui.main.get_by_label("Filter links").fill("error")
    expect(ui.row("region", "Links")).to_contain_text(["ACCESS_REFUSED"])
    expect(ui.row("region", "Links")).to_have_count(1)
    ui.check_accessibility()
    ui.check_that_nothing_is_cut()

    with ui.page.expect_download() as started:
        button(ui.card("Upstreams"), "CSV").click()
    exported = started.value.path().read_text()
    assert "nobody" in exported and "PLANTED" not in exported
    ui.begin("Update", within=ui.row("wrong", "Upstreams"))
    assert "PLANTED" not in ui.page.content()
    button(ui.dialog, "Cancel").click()


def test_passwords_that_are_not_escaped_are_hidden(ui: Ui, sites: Sites) -> None:
    _, down = sites
    down.set_upstream("odd", ["amqp://ann@corp:PLANTED@127.0.0.1", 'amqp://ann:a"PLANTED@127.0.0.1',
                              "amqp://bob:PLANTED?password=a://PLANTED@127.0.0.1",
                              'amqps://127.0.0.1:1?password=a"@PLANTED&verify=verify_none'])
    ui.open("/federation?vhost=down")
    expect(ui.row("odd", "Upstreams")).to_contain_text(
        "amqp://ann@corp:[redacted]@127.0.0.1 amqp://ann:[redacted]@127.0.0.1 "
        "amqp://bob:[redacted]@127.0.0.1 "
        "amqps://127.0.0.1:1?password=[redacted]&verify=verify_none")


def test_an_upstream_is_resumed_after_an_interrupted_import(ui: Ui, sites: Sites) -> None:
    up, down = sites
    down.set_upstream("london", up, paused={"except": [], "imports": 1})
    ui.open("/federation?vhost=down")
    upstream = ui.row("london", "Upstreams")
    expect(upstream).to_contain_text("partly paused")
    ui.act("Resume", within=upstream)
    expect(upstream).to_contain_text("enabled")


def test_several_uris_leave_room_for_the_buttons(ui: Ui, sites: Sites) -> None:
    up, down = sites
    down.set_upstream("london-production", [up.uri] * 3, queue_type="quorum")
    ui.open("/federation?vhost=down")
    expect(button(ui.row("london", "Upstreams"), "Delete")).to_be_in_viewport(ratio=1)


def test_long_names_leave_room_for_the_buttons(ui: Ui, sites: Sites) -> None:
    up, down = sites
    queue, upstream = "orders" * 30, "london" * 30
    up.channel.queue_declare(queue, exclusive=True)  # the link's error repeats the name
    down.channel.queue_declare(queue, durable=True)
    down.set_upstream(upstream, up, reconnect_delay=60)
    down.set_policy("federate", "^orders")
    ui.open("/federation?vhost=down")
    expect(ui.row(queue, "Links")).to_contain_text("RESOURCE_LOCKED")
    assert ui.page.evaluate("""[...document.querySelectorAll(".table")]
        .map(box => box.scrollWidth - box.clientWidth)""") == [0, 0]
    ui.check_that_nothing_is_cut()
