"""The ages of queues and the rows of consumers, on a laptop's screen."""

import re

import pika
from playwright.sync_api import expect
from ui import WIDE

LAPTOP = {"width": 1366, "height": 768}


def is_scrolled(ui) -> bool:
    return ui.main.locator(".table").evaluate("table => table.scrollWidth > table.clientWidth")


def test_ages_and_consumers_with_long_names_fit(ui, node):
    queue, tag, client = (f"{word}.{'eu_central_' * 20}" for word in ("aged", "tag", "billing"))
    ui.page.set_viewport_size(LAPTOP)
    with node.connect(1, heartbeat=0, client_properties={"connection_name": client}) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare(queue, exclusive=True, arguments={"x-single-active-consumer": True})
        for _ in range(12):
            channel.basic_publish("", queue, b"", pika.BasicProperties(timestamp=1_700_000_000))
        channel.basic_qos(prefetch_count=10)
        channel.basic_consume(queue, lambda *_: None, consumer_tag=tag)

        for view in ("/consumers?filter=billing.eu", f"/queues/%2F/{queue}?tab=consumers"):
            ui.open(view)
            for label, text in (("Client", client), ("Unacked", "10"), ("Capacity", "0%"),
                                ("Held for", re.compile(r"\d+ (s|min)")),
                                ("Deliver", re.compile(r"[\d.]+/s"))):
                expect(ui.row(tag).locator(f'[data-label="{label}"]')).to_have_text(text)
            assert not is_scrolled(ui), view

        ui.open(f"/queues/%2F/{queue}")
        expect(ui.figure("Longest wait")).to_have_text(re.compile(r"\d+ (s|min)"))
        expect(ui.card("Details")).to_contain_text(re.compile(r"Head timestampNov 1\d, 2023"))
        ui.open("/queues?filter=aged.eu")
        for label in ("Oldest ready", "Oldest unacked"):
            expect(ui.row(queue).locator(f'[data-label="{label}"]')).to_have_text(
                re.compile(r"\d+ (s|min)"))
        assert not is_scrolled(ui)
    ui.page.set_viewport_size(WIDE)
