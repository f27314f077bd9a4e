"""Pausing a queue, and a vhost's storage limit, on a laptop's screen."""

import re

import pytest
from pika.exceptions import NackError
from playwright.sync_api import expect
from ui import WIDE

LAPTOP = {"width": 1366, "height": 768}


def test_pause_and_resume(ui, channel):
    channel.queue_declare("halted", durable=True)
    channel.basic_publish("", "halted", b"m")
    ui.page.set_viewport_size(LAPTOP)
    ui.open("/queues/%2F/halted")
    ui.act("Pause", warning="Messages still expire")
    assert channel.basic_get("halted")[0] is None
    expect(ui.main.locator(".notice")).to_contain_text("guest paused the deliveries on")
    ui.open("/queues?filter=halted")
    expect(ui.row("halted").locator('[data-label="State"]')).to_have_text(
        re.compile(r"pausedby guest, \w+ \d+, \d{4}"))
    ui.check_accessibility()
    ui.open("/queues/%2F/halted")
    ui.act("Resume")
    assert channel.basic_get("halted", auto_ack=True)[2] == b"m"
    ui.page.set_viewport_size(WIDE)


def test_a_storage_limit_and_its_usage(ui, node, api):
    api.do("PUT", "vhosts/tenant")
    ui.open("/limits/vhost/tenant")
    card = ui.card("max-stored-bytes")
    ui.act("Set limit", {"Value": "2048"}, card)
    expect(card.locator("dd")).to_have_text(["2 KiB", "0 B (0%)", "2 KiB"])
    with node.connect(1, virtual_host="tenant") as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True)
        channel.basic_publish("", "q", bytes(2048))
        with pytest.raises(NackError):
            channel.basic_publish("", "q", b"")
    expect(card).to_contain_text("limit reached")
    ui.open("/vhosts/tenant")
    expect(ui.card("Stored bytes")).to_contain_text("publishes are refused")
    api.do("DELETE", "vhosts/tenant")
