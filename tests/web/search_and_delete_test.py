"""Delayed messages, the search of a queue, and changes of the selected messages."""

import pika
from nodes import take_all
from playwright.sync_api import expect
from ui import button, fill


def test_delayed_messages_are_listed_delivered_and_cancelled(ui, channel):
    channel.queue_declare("reminders", durable=True)
    for n in range(27):
        channel.basic_publish("", "reminders", f"call {n:02}",
                              pika.BasicProperties(headers={"x-delay": 3_600_000 + n}))
    ui.open("/queues/%2F/reminders?tab=messages")
    expect(ui.figure("Size")).to_have_text("189 B")
    card = ui.card("Delayed messages")
    expect(card.locator(".message")).to_have_count(25)
    button(card, "Next").click()
    expect(card.locator(".message")).to_contain_text(["call 25", "call 26"])
    card.get_by_label("Select message 2").check()
    ui.check_accessibility()
    ui.act("Deliver now", warning="1 selected message")
    assert take_all(channel, "reminders") == [b"call 26"]
    button(card, "First").click()
    expect(card.locator(".message")).to_have_count(25)
    card.get_by_label("Select page").check()
    ui.act("Cancel delivery", warning="permanently deletes 25 selected messages")
    expect(ui.figure("Delayed")).to_have_text("1")
    channel.queue_delete("reminders")


def test_a_search_can_be_stopped_and_its_results_deleted(ui, channel):
    channel.queue_declare("refunds", durable=True)
    for body in "bad 1", "good", "bad 2":
        channel.basic_publish("", "refunds", body, pika.BasicProperties(headers={"shop": 7}))
    channel.basic_get("refunds")
    ui.open("/queues/%2F/refunds?tab=search")
    ui.page.route("**/refunds/search*", lambda route: None, times=1)
    fill(ui.main, {"Text in the body": "bad", "Header": "shop", "Header value": "7"})
    with ui.page.expect_request("**/refunds/search*"):
        button(ui.main, "Search").click()
    with ui.page.expect_event("requestfailed"):
        button(ui.main, "Stop").click()
    button(ui.main, "Continue").click()
    expect(ui.main).to_contain_text("Searched 3 messages, 2 found")

    ui.main.get_by_label("Select page").check()
    ui.begin("Delete selected")
    expect(ui.dialog).to_contain_text("permanently deletes 2 selected messages")
    ui.submit()
    expect(ui.dialog).to_contain_text("1 message deleted. Not changed: 1 held by a consumer.")
    button(ui.dialog, "Cancel").click()
    expect(ui.main.locator(".message")).to_contain_text(["held by a consumer", "deleted"])
    assert take_all(channel, "refunds") == [b"good"]
    channel.queue_delete("refunds")
