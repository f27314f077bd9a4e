"""Pages show values as they are, and forms change only what the user changed."""

import pika
from nodes import api_of, running
from playwright.sync_api import expect
from ui import Ui

LARGE = 2**60 + 1


def test_large_integers_in_headers_are_not_rounded(ui, channel):
    channel.queue_declare("exact", durable=True)
    channel.basic_publish("", "exact", b"", pika.BasicProperties(headers={"ids": [-LARGE]}))
    ui.open("/queues/%2F/exact?tab=messages")
    expect(ui.main).to_contain_text(str(-LARGE))
    channel.queue_purge("exact")
    ui.begin("Publish message", {"Payload": "a\nb", "Headers": {"id": LARGE}})
    ui.submit()
    expect(ui.dialog).to_contain_text("Message published.")
    _, properties, body = channel.basic_get("exact", auto_ack=True)
    assert (properties.headers, body) == ({"id": LARGE}, b"a\nb")


def test_updating_a_policy_keeps_its_other_values(ui, api):
    path = "policies/%2F/50%25%2Fexact"
    api.do("PUT", path, {"pattern": "^none$", "apply-to": "quorum_queues", "definition": {
        "max-length-bytes": LARGE, "dead-letter-exchange": "", "dead-letter-routing-key": "7"}})
    before = api.get(path)
    ui.open(f"/{path}")
    ui.save_policy("Update policy", {"Priority": "3"})
    assert api.get(path) == before | {"priority": 3}
    api.do("DELETE", path)


def test_a_vhost_follows_the_configured_queue_type_until_one_is_chosen(browser):
    settings = ["default_queue_type=quorum"]
    with running(1, settings=settings) as node, Ui(browser, node.http_address(1)) as ui:
        ui.sign_in().open("/vhosts")
        ui.act("Add virtual host", {"Name": "new"})
        assert api_of(node).get("vhosts/new")["default_queue_type"] == "quorum"
        ui.open("/vhosts/new")
        with ui.page.expect_request(lambda request: request.method == "PUT") as sent:
            ui.act("Update virtual host", {"Description": "changed"})
        assert "default_queue_type" not in sent.value.post_data_json
        ui.act("Update virtual host", {"Default queue type": "classic"})
        assert api_of(node).get("vhosts/new")["default_queue_type"] == "classic"
