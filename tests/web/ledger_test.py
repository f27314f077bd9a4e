"""The ledger of a queue, and what ended with a vhost's queues."""

from playwright.sync_api import expect


def test_a_queue_shows_what_became_of_its_messages(ui, channel):
    channel.queue_declare("counted", durable=True,
                          arguments={"x-max-length": 3, "x-dead-letter-exchange": "mistyped"})
    for _ in range(9):
        channel.basic_publish("", "counted", b"m")
    ui.open("/queues/%2F/counted?tab=ledger")
    channel.basic_get("counted", auto_ack=True)
    expect(ui.card("Balance").locator("dl > div")).to_have_text(
        ["Received9", "Present2", "Acknowledged1", "Removed6"])
    expect(ui.card("Removed, by reason").locator("dl > div")).to_have_text(["Dead-lettered6"])
    expect(ui.card("Dead-lettered, by cause").locator("dl > div")).to_have_text(["Length limit6"])
    expect(ui.card("Outside the balance")).to_contain_text("Dead letters lost6")
    ui.check_accessibility()
    ui.check_that_nothing_is_cut()
    channel.queue_delete("counted")


def test_a_vhost_shows_what_ended_with_its_queues(ui, node, api):
    api.do("PUT", "vhosts/ending")
    ui.open("/vhosts/ending")
    count = ui.card("Deleted queues").locator("dd")
    expect(count).to_have_text("0")
    with node.connect(1, virtual_host="ending") as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", exclusive=True)
        channel.basic_publish("", "q", b"m")
    expect(count).to_have_text("1")
    api.do("DELETE", "vhosts/ending")
