"""The ages of queues and the rows of consumers, on a laptop's screen."""

import re

import pika
from playwright.sync_api import expect
from ui import WIDE, button

LAPTOP = {"width": 1366, "height": 768}

# The widest values that a large incident puts into a row of the queue list.
INCIDENT = {"Virtual host": "payments-production-eu-central", "Ready": "1,250,000",
            "Unacked": "25,000", "Total": "1,275,000", "Oldest ready": "23 h 59 min",
            "Oldest unacked": "23 h 59 min", "Incoming": "12,500/s", "Deliver": "12,500/s",
            "Ack": "12,500/s"}
OVERFLOW_WITH = """(table, values) => {
    const row = table.querySelector("tbody tr"), copy = row.cloneNode(true);
    for (const [label, text] of Object.entries(values))
        copy.querySelector(`[data-label="${label}"] .cell`).textContent = text;
    row.after(copy);
    const overflow = table.scrollWidth - table.clientWidth;
    copy.remove();
    return overflow;
}"""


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


def test_a_paused_queue_with_large_numbers_fits_and_so_does_a_preview(ui, api, channel):
    queue = "backlog.of.the.order.service.in.eu_central_and_eu_west"
    channel.queue_declare(queue, durable=True)
    for _ in range(3):
        channel.basic_publish("", queue, b"")
    api.do("PUT", f"queues/%2F/{queue}/pause")
    ui.page.set_viewport_size(LAPTOP)
    ui.open("/queues?filter=backlog.of&sort=messages&reverse=true")
    expect(ui.row(queue)).to_contain_text("paused")
    assert ui.main.locator(".table").evaluate(OVERFLOW_WITH, INCIDENT) == 0

    ui.open("/policies")
    ui.begin("Add policy", {"Name": "cap", "Virtual host": "/", "Pattern": "^backlog.of",
                            "Definition": {"max-length": 1}})
    ui.submit()
    expect(ui.dialog).to_contain_text("2 dropped")
    widest = {"Policy": "Replaces dead-letters", "Messages": "1,250,000",
              "Loss": "about 1,249,999 dead-lettered"}
    assert ui.dialog.locator(".table").evaluate(OVERFLOW_WITH, widest) == 0
    button(ui.dialog, "Cancel").click()
    ui.page.set_viewport_size(WIDE)
    channel.queue_delete(queue)
