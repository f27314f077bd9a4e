"""The pages of topics and groups say what is unknown or held back, and break no topic."""

import pytest
from kafka_client import KafkaClient
from kafka_cluster import KAFKA_OFFSET
from kafka_transactions import TransactionalProducer
from lockout_test import warnings_of
from nodes import api_of, running
from playwright.sync_api import expect
from stream_pages_test import expect_cells
from ui import Ui, button, fill
from warren_cluster import wait_until

TOPIC, PAGE = "warren/kafka/topics/%2F/bills", "/kafka-topics/%2F/bills"
GROUP, GROUP_PAGE = "warren/kafka/groups/%2F/payer", "/kafka-groups/%2F/payer"


@pytest.fixture
def client(ui, node, api):
    """The topic `bills` has three partitions, and `payer` has read the 100 records of the first."""
    with KafkaClient((node.host(1), node.port(1) + KAFKA_OFFSET)) as opened:
        opened.create_topic("bills", 3)
        opened.produce("bills", 0, [b""] * 100)
        opened.commit("payer", "bills", 0, 100)
        yield opened
    ui.open("/")
    for path in (GROUP, TOPIC):
        api.ask("DELETE", path)


def test_only_the_previewed_offsets_are_applied(ui, api, client):
    def edit_and_continue(route):
        fill(ui.dialog, {"Offset": "90"})
        route.continue_()

    ui.open(GROUP_PAGE)
    ui.begin("Reset offsets",
             {"Topic": "bills", "Partition": "0", "Reset to": "An offset", "Offset": "9"})
    ui.page.route("**/payer/reset", edit_and_continue, times=1)
    with ui.page.expect_response("**/payer/reset"):
        ui.submit()
    expect(ui.dialog.locator("form")).not_to_have_attribute("aria-busy", "true")
    button(ui.dialog, "Preview").click()
    expect_cells(ui.dialog.locator("tbody tr"), {"New offset": "90"})

    fill(ui.dialog, {"Partition": "", "Reset to": "The end"})
    button(ui.dialog, "Preview").click()
    expect_cells(ui.dialog.locator("tbody tr").last, {"Partition": "2", "New offset": "0"})
    client.produce("bills", 2, [b"unseen"])
    button(ui.dialog, "Reset offsets").click()
    expect(ui.dialog).to_have_text([])
    assert [client.committed("payer", "bills", number)[0] for number in range(3)] == [100, 0, 0]

    row = {"topic": "bills", "partition": 0, "offset": 1}
    for body in ({"to": []}, {"to": [row, row]}, {"to": [row], "topic": "bills"}, {"to": [7]},
                 {"to": [row, row | {"partition": 3}]}, {"to": [row | {"offset": -1}]}):
        assert api.ask("POST", f"{GROUP}/reset", body).status == 400, body
    assert client.committed("payer", "bills", 0)[0] == 100


def test_the_lag_counts_partitions_without_a_commit(ui, client):
    client.produce("bills", 1, [b""] * 7)
    ui.open(GROUP_PAGE)
    expect(ui.figure("Lag")).to_have_text("7")
    expect(ui.main.locator('td[data-label="Lag"]')).to_have_text(["0", "7", "0"])


def test_an_open_transaction_is_named_where_it_hides_records(ui, node, client):
    producer = TransactionalProducer(client, "till/1")
    producer.send("bills", 0, [b"undecided"])
    client.produce("bills", 0, [b"wanted"])
    notice = ui.main.locator(".notice")
    ui.open(f"{PAGE}?tab=records&text=wanted")
    expect(notice).to_contain_text("holds back 2 offsets")
    expect(ui.main).to_contain_text("The result is unknown")
    assert "open transaction" in warnings_of(node, "show_kafka_group", "payer")
    ui.open(GROUP_PAGE)
    expect(ui.figure("Lag")).to_have_text("0")
    expect(notice.get_by_role("link", name="till/1")).to_be_visible()
    ui.check_accessibility()
    notice.get_by_role("link", name="till/1").click()
    expect_cells(ui.row("till/1"), {"State": "Ongoing"})
    producer.commit()
    ui.open(GROUP_PAGE)
    expect(ui.figure("Lag")).to_have_text("2")
    expect(notice).to_have_count(0)


@pytest.mark.usefixtures("client")
def test_a_super_stream_does_not_extend_a_topic(ui, node, api):
    ui.open("/streams?vhost=%2F")
    ui.begin("Add super stream", {"Name": "bills", "Partitions": "5"})
    ui.submit()
    expect(ui.dialog.get_by_role("alert")).to_contain_text("already exists")
    for body in ({"partitions": 5}, {"partitions": 2}, {"binding-keys": "a,b,c"}):
        refused = api.ask("PUT", "stream/super-streams/%2F/bills", body)
        assert "already exists, with 3 partitions" in refused.body["reason"]
    assert len(api.get("exchanges/%2F/bills/bindings/source")) == api.get(TOPIC)["partitions"] == 3

    assert not warnings_of(node, "add_super_stream", "plain", "--partitions", "1")
    assert "further partitions" in warnings_of(node, "add_super_stream", "plain")
    api.do("DELETE", "stream/super-streams/%2F/plain")


@pytest.mark.usefixtures("client")
def test_the_parts_of_a_topic_lead_to_it(ui, node, api):
    for view, action in [("/queues/%2F/bills-1", "Delete"), ("/exchanges/%2F/bills", "Delete"),
                         ("/queues/%2F/bills-1?tab=bindings", "Unbind")]:
        ui.open(view)
        ui.act(action, warning="part of the Kafka topic bills")
        expect(ui.figure("Partitions")).to_have_text("3")
    assert len(api.get("exchanges/%2F/bills/bindings/source")) == 3

    assert "Kafka topic 'bills'" in warnings_of(node, "delete_queue", "bills-1")
    expect(ui.main.get_by_role("alert")).to_contain_text("has lost 1 partition")
    assert "Kafka topic 'bills'" in api.ask("DELETE", "queues/%2F/bills-2").warnings[0]
    assert "topic of its own" in api.ask("DELETE", "exchanges/%2F/bills").warnings[0]
    ui.open("/queues/%2F/bills-0")
    ui.act("Delete", warning="permanently deletes")


@pytest.mark.usefixtures("client")
def test_an_empty_cleanup_policy_is_not_shown_as_delete(ui, api):
    ui.open(f"{PAGE}?tab=settings")
    row = ui.row("cleanup.policy", "Settings")
    ui.act("Edit", {"cleanup.policy": ""}, row, warning="no record is ever removed")
    expect(ui.main).to_contain_text("cleanup: none")
    expect(ui.main.locator(".notice")).to_contain_text("no record expires")
    assert api.get(TOPIC)["cleanup_policy"] == "none"


@pytest.mark.slow
def test_a_search_without_a_quorum_has_an_unknown_result(browser):
    """First some partitions lose their quorum, and then the catalog does."""
    with (running(3, settings=["kafka.enabled=true", "warren.replicas=1"]) as cluster,
          Ui(browser, cluster.http_address(1)) as ui):
        cluster.wait_for_leaders(1)
        api_of(cluster).do("PUT", TOPIC, {"partitions": 6})
        lost = sum(cluster.leader_of(f"bills-{number}") == 3 for number in range(6))
        assert lost > 0
        ui.sign_in().open(f"{PAGE}?tab=records&text=wanted")
        expect(ui.main).to_contain_text("No matching records")
        cluster.kill(3)
        expect(ui.main).to_contain_text(f"No leader responds for {lost} partition")
        button(ui.main, "Search").click()
        expect(ui.main).to_contain_text("The result is unknown")
        expect(ui.main).not_to_contain_text("No matching records")

        cluster.kill(2)
        wait_until(lambda: api_of(cluster).ask("POST", f"{TOPIC}/search").status == 503,
                   what="the end of the routing lease")
        button(ui.main, "Search").click()
        expect(ui.main).to_contain_text("no messages can be read")
        expect(ui.main).not_to_contain_text("No matching records")
