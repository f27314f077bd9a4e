"""Kafka's topics and groups, their lag, and resetting a group, on a laptop's screen."""

from consumer_rows_test import LAPTOP, is_scrolled
from kafka_client import KafkaClient
from kafka_cluster import KAFKA_OFFSET
from kafka_transactions import TransactionalProducer, visible_values
from nodes import api_of, running
from playwright.sync_api import expect
from stream_pages_test import expect_cells
from ui import WIDE, Ui, button, fill
from warren_cluster import wait_until


def test_a_group_that_is_behind_is_found_from_its_stream_and_reset(ui, node, api):
    with KafkaClient((node.host(1), node.port(1) + KAFKA_OFFSET), client_id="ranker-1") as client:
        client.create_topic("visits", 2)
        client.produce("visits", 1, [b""] * 11_000, attributes=1)
        client.commit("ranking", "visits", 1, 500)
        joined = client.join("ranking", "visits")
        client.assign("ranking", joined, "visits", [0, 1])

        ui.page.set_viewport_size(LAPTOP)
        ui.open("/queues/%2F/visits-1")
        expect(ui.main).to_contain_text("partition 1 of the Kafka topic")
        ui.main.get_by_role("link", name="visits", exact=True).click()
        expect_cells(ui.row("visits-1"), {"End offset": "11,000"})
        ui.main.get_by_role("link", name="Groups").click()
        expect_cells(ui.row("ranking"), {"State": "Stable", "Lag": "10,500"})
        ui.main.get_by_role("link", name="ranking").click()
        expect_cells(ui.row("11,000"), {"Client": "ranker-1", "Lag": "10,500"})
        expect_cells(ui.row("visits").first, {"Partition": "0", "Lag": "0"})
        assert not is_scrolled(ui)
        ui.main.get_by_role("link", name="Members").click()
        expect_cells(ui.row("visits"), {"Partitions": "visits: 0, 1"})

        ui.begin("Reset offsets", {"Topic": "visits", "Partition": "1", "Reset to": "The end"})
        ui.submit()
        button(ui.dialog, "Reset offsets").click()
        expect(ui.dialog.get_by_role("alert")).to_contain_text("stop its consumers")
        client.leave("ranking", joined)
        fill(ui.dialog, {"Reset to": "An offset", "Offset": "10900"})
        button(ui.dialog, "Preview").click()
        expect_cells(ui.dialog.locator("tbody tr"), {"Offset": "500", "New lag": "100"})
        assert client.committed("ranking", "visits", 1)[0] == 500
        button(ui.dialog, "Reset offsets").click()
        expect(ui.figure("Lag")).to_have_text("100")

        ui.act("Delete", warning="loses its offsets")
        expect(ui.main.get_by_role("heading", level=1)).to_have_text("Kafka groups")
        assert client.committed("ranking", "visits", 1)[0] == -1
    api.do("DELETE", "stream/super-streams/%2F/visits")
    ui.page.set_viewport_size(WIDE)


def test_an_open_transaction_is_aborted(ui, node, api):
    with KafkaClient((node.host(1), node.port(1) + KAFKA_OFFSET)) as client:
        client.create_topic("ledger")
        TransactionalProducer(client, "booking/1").send("ledger", 0, [b"undecided"])
        client.produce("ledger", 0, [b"held back"])
        ui.open("/kafka-transactions")
        expect_cells(ui.row("booking/1"), {"State": "Ongoing", "Partitions": "ledger-0"})
        ui.act("Abort", within=ui.row("booking/1"), warning="discarded in all partitions")
        expect(ui.row("booking/1")).to_have_count(0)
        assert wait_until(lambda: visible_values(client, "ledger")) == [b"held back"]
    api.do("DELETE", "stream/super-streams/%2F/ledger")


def test_the_pages_are_offered_only_with_kafka_or_its_data(browser):
    with running(1) as cluster, Ui(browser, cluster.http_address(1)) as ui:
        api = api_of(cluster)
        api.do("PUT", "queues/%2F/log", {"durable": True, "arguments": {"x-queue-type": "stream"}})
        with ui.page.expect_response("**/api/warren/kafka?*"):
            ui.sign_in()
        ui.open("/queues/%2F/log")
        expect(ui.figure("Total")).to_be_visible()
        expect(ui.body).not_to_contain_text("Kafka")
        api.do("POST", "warren/kafka/groups/%2F/reader/reset", {"to": "earliest", "topic": "log"})
        ui.page.reload()
        expect(ui.body.get_by_role("link", name="Kafka groups")).to_be_visible()
