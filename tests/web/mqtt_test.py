"""The pages of MQTT sessions and retained messages."""

from nodes import device
from playwright.sync_api import expect
from ui import button


def test_a_session_is_found_disconnected_and_deleted(ui, node):
    client = device(node, "<b>lamp/1", session_expiry=600)
    client.subscribe("lamps/#")
    ui.open("/definitions")
    ui.page.keyboard.type("/<b>lamp")
    ui.page.get_by_role("option", name="MQTT session").click()
    expect(ui.row("lamps/#")).to_be_visible()
    ui.act("Disconnect", warning="stays until it expires")
    client.wait_closed()
    expect(button(ui.main, "Disconnect")).to_have_count(0)
    ui.act("Delete", warning="1 subscription and 0 queued messages")
    expect(ui.names()).to_have_text(["till-3"])
    assert not device(node, "<b>lamp/1", clean=False).connack.session_present


def test_retained_messages_are_filtered_paged_and_deleted(ui, node, api):
    client, topics = device(node, "lamps"), [f"lamps/{number:02}" for number in range(52)]
    for topic in topics:
        client.publish(topic, b"<i>on", retain=True)
    client.disconnect()
    ui.open("/retained?vhost=shop")
    ui.main.get_by_label("Topic filter").fill("lamps/+")
    expect(ui.names()).to_have_text(topics[:50])
    button(ui.main, "Next").click()
    expect(ui.names()).to_have_text(topics[50:])
    ui.main.get_by_role("link", name="lamps/51").click()
    expect(ui.main.locator("pre")).to_have_text("<i>on")
    ui.act("Delete", warning="lamps/51")
    assert len(api.get("warren/retained/shop?filter=lamps/%23")["messages"]) == 51
    ui.open("/retained?vhost=shop&filter=lamps/%23")
    ui.act("Delete matching", warning="also on other pages")
    expect(ui.main).to_contain_text("No retained messages")
    [kept] = api.get("warren/retained/shop")["messages"]
    assert kept["topic"] == "tills/3/state"
