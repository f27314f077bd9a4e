"""A dialog acts once, on what it shows, and keeps its facts current."""

import datetime
import re

import pika
import pytest
from kafka_client import KafkaClient
from kafka_cluster import KAFKA_OFFSET
from messaging_test import fill_queue
from nodes import length, take_all
from playwright.sync_api import expect
from ui import button, fill
from warren_cluster import wait_until


def test_a_repeated_click_or_key_acts_once(visitor, channel):
    ui = visitor.sign_in()
    fill_queue(channel, "once", "abcdef")
    ui.open("/queues/%2F/once")
    ui.page.clock.set_fixed_time(datetime.datetime.now(datetime.UTC))
    ui.begin("Get messages", {"Ack mode": "Automatic ack", "Messages": "2"})
    field = ui.dialog.get_by_label("Messages", exact=True)
    field.press("Enter")
    expect(ui.dialog).to_contain_text("Got 2 messages")
    field.press("Enter")
    field.fill("1")
    ui.submit()
    expect(ui.dialog).to_contain_text("Got 1 message.")
    # The second half of a double click, which arrives after the result.
    button(ui.dialog, "Get messages").hover()
    ui.page.mouse.down(click_count=2)
    ui.page.mouse.up(click_count=2)
    button(ui.dialog, "Close").click()

    ui.begin("Publish message", {"Payload": "g"})
    button(ui.dialog, "Publish message").dblclick()
    expect(ui.dialog).to_contain_text("Message published.")
    fill(ui.dialog, {"Payload": "h"})
    ui.dialog.locator("form").evaluate("form => { form.requestSubmit(); form.requestSubmit(); }")
    expect(ui.figure("Ready")).to_have_text("5")
    assert take_all(channel, "once") == [b"d", b"e", b"f", b"g", b"h"]
    channel.queue_delete("once")


@pytest.mark.parametrize("action", ["Publish message", "Purge"])
def test_a_dialog_is_readable_while_its_action_runs(visitor, channel, action):
    ui = visitor.sign_in()
    fill_queue(channel, "busy", "a")
    ui.open("/queues/%2F/busy")
    ui.begin(action)
    held = []
    ui.page.route(re.compile("/(publish|contents)"), lambda route: held.append(route))
    ui.submit()
    for theme in ("light", "dark"):
        ui.use_theme(theme)
        ui.check_accessibility("dialog")
    expect(ui.dialog.locator("form")).to_have_attribute("aria-busy", "true")
    # Playwright calls a route's handler only during one of its own calls.
    wait_until(lambda: ui.page.wait_for_timeout(1) or held, what="the request").pop().abort()
    channel.queue_delete("busy")


def test_a_queues_dialogs_follow_it(ui, api, channel):
    fill_queue(channel, "changing", "a")
    ui.open("/queues/%2F/changing")
    ui.begin("Purge")
    fill_queue(channel, "changing", "bc")
    expect(ui.dialog).to_contain_text("currently 3 ready messages")
    button(ui.dialog, "Cancel").click()

    ui.begin("Pause")
    api.do("PUT", "queues/%2F/changing/pause")
    expect(ui.dialog).to_contain_text("has changed since you opened")
    expect(button(ui.dialog, "Pause deliveries")).to_be_disabled()
    button(ui.dialog, "Cancel").click()

    ui.begin("Delete")
    channel.queue_delete("changing")
    expect(ui.dialog).to_contain_text("has been deleted")
    expect(button(ui.dialog, "Delete queue")).to_be_disabled()


def test_the_dialogs_of_a_topic_and_a_group_follow_them(ui, node, api):
    with KafkaClient((node.host(1), node.port(1) + KAFKA_OFFSET)) as client:
        client.create_topic("growing")
        client.commit("follower", "growing", 0, 0)
        ui.open("/kafka-topics/%2F/growing")
        ui.begin("Produce record", {"Value": "v"})
        button(ui.dialog, "Produce record").dblclick()
        expect(ui.dialog).to_contain_text("at offset 0")
        button(ui.dialog, "Close").click()
        ui.begin("Delete")
        client.produce("growing", 0, [b""] * 6)
        expect(ui.dialog).to_contain_text("7 records")

        ui.open("/kafka-groups/%2F/follower")
        ui.begin("Reset offsets")
        joined = client.join("follower", "growing")
        expect(ui.dialog).to_contain_text("The group has 1 member")
        client.leave("follower", joined)
    api.do("DELETE", "warren/kafka/groups/%2F/follower")
    api.do("DELETE", "stream/super-streams/%2F/growing")


def test_a_deleted_virtual_host_is_not_created_again(ui, api):
    def delete_and_continue(route):
        api.do("DELETE", "vhosts/fleeting")
        route.continue_()

    api.do("PUT", "vhosts/fleeting")
    ui.open("/users?filter=guest")
    expect(ui.row("guest")).to_contain_text("fleeting")
    api.do("DELETE", "permissions/fleeting/guest")
    expect(ui.row("guest")).not_to_contain_text("fleeting")
    ui.open("/vhosts/fleeting")
    ui.begin("Update virtual host")
    ui.page.route("**/api/vhosts/fleeting*", delete_and_continue, times=1)
    ui.submit()
    expect(ui.dialog.get_by_role("alert")).to_contain_text("nothing was saved")
    assert api.ask("GET", "vhosts/fleeting").status == 404


@pytest.mark.parametrize(("path", "body", "page", "action"), [
    ("users/fleeting", {"password": "secret", "tags": "administrator"}, "/users/fleeting",
     "Update user"),
    ("parameters/shovel/%2F/fleeting",
     {"value": {"src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b",
                "paused": True}}, "/dynamic-shovels/%2F/fleeting", "Update shovel")])
def test_a_deleted_user_or_shovel_is_not_created_again(ui, api, path, body, page, action):
    def delete_and_continue(route):
        api.do("DELETE", path)
        route.continue_()

    api.do("PUT", path, body)
    ui.open(page)
    ui.begin(action, {"Login": "No password"} if action == "Update user" else {})
    ui.page.route(f"**/api/{path}*", delete_and_continue, times=1)
    ui.submit()
    expect(ui.dialog.get_by_role("alert")).to_contain_text("nothing was saved")
    assert api.ask("GET", path).status == 404


@pytest.mark.parametrize("action", ["Add policy", "Delete"])
def test_a_loss_that_has_grown_needs_new_consent(ui, api, channel, action):
    def submit_after(bodies, loss):
        fill_queue(channel, "swelling", bodies)
        ui.submit()
        expect(ui.dialog).to_contain_text(f"This drops {loss} messages")
        expect(ui.dialog.get_by_role("checkbox")).not_to_be_checked()
        assert length(channel, "swelling") == loss + 2
        fill(ui.dialog, {"I accept": True})

    fill_queue(channel, "swelling", "a")
    if action == "Delete":
        for name, priority, limit in ("loose", 1, 100), ("tight", 0, 2):
            api.do("PUT", f"policies/%2F/{name}", {"pattern": "^swelling$", "priority": priority,
                                                   "definition": {"max-length": limit}})
        ui.open("/policies/%2F/loose")
        ui.begin(action)
    else:
        ui.open("/policies")
        ui.begin(action, {"Name": "tight", "Virtual host": "/", "Pattern": "^swelling$",
                          "Definition": {"max-length": 2}})
        ui.submit()
    expect(ui.dialog).to_contain_text("No existing message is dropped")
    submit_after("bcd", 2)
    submit_after("efg", 5)
    ui.submit()
    expect(ui.dialog).to_have_text([])
    wait_until(lambda: length(channel, "swelling") == 2)
    api.do("DELETE", "policies/%2F/tight")
    channel.queue_delete("swelling")


def test_a_preview_counts_lost_dead_letters_and_returning_messages(ui, channel):
    fill_queue(channel, "spilled.dead", [])
    fill_queue(channel, "spilled", "abcdefgh",
               {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": "spilled.dead"})
    channel.basic_get("spilled")
    ui.open("/policies")
    ui.begin("Add policy", {"Name": "spill", "Virtual host": "/", "Pattern": "^spilled",
                            "Definition": {"max-length": 2}})
    ui.submit()
    expect(ui.dialog.locator("tbody tr").first).to_contain_text(
        "about 3 dropped, about 2 dead-lettered, about 1 when messages return")
    for queue in "spilled", "spilled.dead":
        channel.queue_delete(queue)


def test_a_selection_of_a_queue_that_was_declared_again_is_not_moved(ui, channel):
    fill_queue(channel, "reborn", "a")
    fill_queue(channel, "parked", [])
    ui.open("/queues/%2F/reborn?tab=messages")
    ui.main.get_by_label("Select message 1").check()
    ui.begin("Move selected", {"Destination queue": "parked"})

    def replace_and_continue(route):
        channel.queue_delete("reborn")
        fill_queue(channel, "reborn", "b")
        route.continue_()

    ui.page.route("**/move", replace_and_continue, times=1)
    ui.submit()
    expect(ui.dialog.get_by_role("alert")).to_contain_text("listed before the queue was moved")
    assert (take_all(channel, "reborn"), take_all(channel, "parked")) == ([b"b"], [])


def test_an_unknown_property_is_refused(ui, channel):
    fill_queue(channel, "typed", [])
    ui.open("/queues/%2F/typed")
    ui.begin("Publish message", {"Properties": {"content-type": "text/plain"}})
    ui.submit()
    expect(ui.dialog.get_by_role("alert")).to_contain_text("'content-type' is not a message prop")
    assert length(channel, "typed") == 0


def test_a_paused_queue_is_not_shown_as_empty_or_running(ui, api, channel):
    fill_queue(channel, "resting", "a")
    api.do("PUT", "queues/%2F/resting/pause")
    ui.open("/queues/%2F/resting")
    ui.begin("Get messages")
    ui.submit()
    expect(ui.dialog).to_contain_text("The queue is paused")
    button(ui.dialog, "Close").click()
    button(ui.page.locator(".toast").filter(has_text="the queue is paused"), "Dismiss").click()
    ui.open("/queues?filter=resting")
    assert '"paused"' in ui.download("CSV")
    channel.queue_delete("resting")


@pytest.mark.parametrize("headers", [{}, {"x-delay": 3_600_000}])
def test_an_emptied_last_page_leads_to_the_previous_one(ui, channel, headers):
    fill_queue(channel, "paged", [])
    for number in range(51):
        channel.basic_publish("", "paged", f"m{number:02}", pika.BasicProperties(headers=headers))
    ui.open("/queues/%2F/paged?tab=messages")
    card = ui.card("Delayed messages") if headers else ui.main
    for first in "m25", "m50":
        button(card, "Next").click()
        expect(card.locator(".message").first).to_contain_text(first)
    card.get_by_label("Select page").check()
    ui.act("Cancel delivery" if headers else "Delete selected")
    expect(card.locator(".message").first).to_contain_text("m25")
    channel.queue_delete("paged")
