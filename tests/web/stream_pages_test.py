"""The lag, offsets, groups and clients of a stream, on a laptop's screen."""

import pytest
from consumer_rows_test import LAPTOP, is_scrolled
from playwright.sync_api import expect
from stream_cluster import STREAM_OFFSET
from stream_peer import Code, StreamPeer, message, sub_entry
from ui import WIDE, quote


@pytest.fixture
def client(node, api):
    """It has published 12,000 records to `clicks`, and its consumer `mailer` reads none."""
    with StreamPeer((node.host(1), node.port(1) + STREAM_OFFSET)) as peer:
        peer.log_in(properties={"connection_name": "click-service"})
        assert peer.create("clicks") == peer.declare_publisher("clicks", "importer") == Code.OK
        peer.send_entries([(41, sub_entry([message(b"x")] * 12_000))])
        assert peer.outcomes(1) == [(41, Code.OK)]
        group = {"single-active-consumer": "true", "name": "mailer"}
        assert peer.subscribe("clicks", credit=0, properties=group) == Code.OK
        peer.answer_update(peer.consumer_update()[0], "first")
        peer.store_offset("clicks", "billing", 999)
        yield peer
    api.do("DELETE", "queues/%2F/clicks")


def expect_cells(row, cells):
    for label, text in cells.items():
        expect(row.locator(f'[data-label="{label}"]')).to_have_text(text)


def test_a_consumer_that_is_behind_shows_on_every_page(ui, api, client):
    [connection] = api.get("stream/connections")
    behind = {"State": "behind", "Lag": "12,000"}
    ui.page.set_viewport_size(LAPTOP)
    ui.open("/streams?filter=clicks")
    expect_cells(ui.row("clicks"), {"Highest lag": "12,000", "Consumers": "1"})
    for view in ("/consumers?filter=click-service", "/queues/%2F/clicks?tab=consumers"):
        ui.open(view)
        expect_cells(ui.row("click-service"), behind)
        assert not is_scrolled(ui), view
    expect(ui.main).to_contain_text("A consumer is 12,000 records behind")
    expect(ui.figure("Last offset")).to_have_text("11,999")

    ui.open(f"/connections/{quote(connection['name'])}")
    expect_cells(ui.row("mailer", "Subscriptions"), behind)
    expect_cells(ui.row("importer", "Publishers"), {"Stream": "clicks"})
    ui.check_accessibility("main")
    ui.open("/queues/%2F/clicks?tab=publishers")
    expect_cells(ui.row("importer", "Publishers"), {"Confirmed": "12,000"})
    expect_cells(ui.row("importer", "Deduplication"), {"Highest publishing ID": "41"})

    ui.open("/queues/%2F/clicks?tab=offsets")
    expect_cells(ui.row("mailer", "Consumer groups"), {"Active consumer": connection["name"]})
    expect_cells(ui.row("billing"), {"Consumer": "behind", "Lag": "11,000"})
    ui.check_accessibility("main")
    ui.act("Delete", within=ui.row("billing"), warning="loses its position")
    assert client.query_offset("clicks", "billing") is None
    ui.page.set_viewport_size(WIDE)
