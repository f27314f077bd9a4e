"""Names, headers, payloads and client properties stay text."""

import csv

import pika
import pytest
from nodes import length
from playwright.sync_api import expect
from ui import quote

MARKUP = "<script>alert(1)</script><img src=x onerror=alert(1)>"


@pytest.mark.parametrize("name", [MARKUP, "abc\u202egpj.exe", "W" * 255, "a/b?c#d%2F&e+ \"'", ".."],
                         ids=["markup", "right-to-left", "long", "url", "dots"])
def test_a_queue_with_a_hostile_name_is_shown_and_purged(ui, channel, name):
    shown = name.replace("\u202e", "\\u202e")
    channel.queue_declare(name, durable=True)
    channel.basic_publish("", name, b"")
    ui.open(f"/queues?filter={quote(name)}")
    ui.main.get_by_role("link", name=shown, exact=True).click()
    expect(ui.main.get_by_role("heading", level=1)).to_have_text(shown)
    ui.main.get_by_role("link", name="Bindings").click()
    expect(ui.row(shown)).to_be_visible()
    ui.check_that_nothing_is_cut()
    expect(ui.main.locator("script, img")).to_have_count(0)
    ui.act("Purge", warning=shown)
    assert length(channel, name) == 0


def test_names_that_are_not_utf8_stay_distinct(ui, api):
    for byte in ("%FE", "%FF"):
        api.do("PUT", f"vhosts/raw%C3%A9{byte}")
    ui.open("/policies?vhost=raw%C3%A9%FF")
    ui.save_policy("Add policy",
                   {"Name": "inside", "Pattern": "x", "Definition": {"max-length": 1}})
    assert api.get("policies/raw%C3%A9%FF/inside")["pattern"] == "x"
    ui.open("/vhosts?filter=raw")
    expect(ui.names()).to_have_text(["rawé\\xfe", "rawé\\xff"])
    assert "rawé\\xff" in ui.download("CSV")
    ui.names().last.get_by_role("link").click()
    ui.act("Delete", warning="rawé\\xff")
    assert api.get("vhosts?name=raw&columns=name") == [{"name": "rawé\ufffd"}]
    api.do("DELETE", "vhosts/raw%C3%A9%FE")


def test_hostile_messages(ui, channel):
    channel.queue_declare("hostile", durable=True)
    headers = {MARKUP: b"\xff\xfe", "__proto__": "kept",
               "element": {"type": "img", "props": {"src": "x"}, "constructor": None},
               "x-death": [None, {"queue": MARKUP, "reason": "constructor", "time": 2**62}]}
    for body in (MARKUP + "\u202e", b"\xff\x00"):
        channel.basic_publish("", "hostile", body,
                              pika.BasicProperties(headers=headers, message_id=b"\xc3("))
    ui.open("/queues/%2F/hostile?tab=messages")
    for number in range(2):
        ui.main.locator("summary").nth(number).click()
    expect(ui.main.locator("pre")).to_have_text([MARKUP + "\\u202e", "/wA="])
    expect(ui.main).to_contain_text(f"constructor in {MARKUP}")
    expect(ui.main).to_contain_text("__proto__kept")
    expect(ui.main.locator("script, img")).to_have_count(0)
    ui.check_that_nothing_is_cut()


def test_hostile_client_properties(ui, node):
    properties = {"connection_name": MARKUP, "platform": b"\xff",
                  "product": {"type": "img", "props": {"src": "x"}, "constructor": None}}
    with node.connect(1, client_properties=properties):
        ui.open("/connections")
        ui.act("Columns", {"Library": True})
        expect(ui.row(MARKUP)).to_contain_text('"type": "img"')
        ui.row(MARKUP).get_by_role("link").click()
        expect(ui.card("Client properties")).to_contain_text(MARKUP)
        expect(ui.main.locator("script, img")).to_have_count(0)


def test_csv_contains_no_formulas(ui, channel):
    cells = {"=sheet()": "'=sheet()", " +sheet": "' +sheet", "\t@sheet": "\\u0009@sheet",
             'sheet",x;-1': "sheet\",x;'-1"}
    for name in cells:
        channel.queue_declare(name, durable=True)
    ui.open("/queues?filter=sheet")
    expect(ui.names()).to_have_count(len(cells))
    rows = csv.DictReader(ui.download("CSV").splitlines())
    assert {row["Name"] for row in rows} == set(cells.values())
