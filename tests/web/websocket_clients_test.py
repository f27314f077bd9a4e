"""A web page uses MQTT and STOMP through the browser's WebSocket, and appears in the UI."""

from collections.abc import Iterator

import pytest
from mqtt_peer import CONNECT, PUBLISH, SUBSCRIBE, packet, string
from nodes import OWN_PORT, running
from playwright.sync_api import Browser, Page, expect
from ui import Ui
from warren_cluster import Cluster

MQTT_PORT, STOMP_PORT = OWN_PORT + 5500, OWN_PORT + 15500
OPEN = """async ([port, protocol]) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/ws`, protocol);
    const received = [];
    socket.binaryType = "arraybuffer";
    socket.onmessage = ({data}) =>
        received.push(typeof data === "string" ? data : [...new Uint8Array(data)]);
    socket.onclose = ({code, wasClean}) => received.push({code, wasClean});
    await new Promise((onopen, onerror) => Object.assign(socket, {onopen, onerror}));
    return {socket, received};
}"""


class BrowserSocket:
    def __init__(self, page: Page, port: int, protocol: str) -> None:
        self.page = page
        self.handle = page.evaluate_handle(OPEN, [port, protocol])

    def send(self, data: str | bytes) -> None:
        self.handle.evaluate(
            "({socket}, data) => socket.send(Array.isArray(data) ? new Uint8Array(data) : data)",
            data if isinstance(data, str) else list(data))

    def receive(self) -> str | bytes | dict[str, object]:
        self.page.wait_for_function("({received}) => received.length", arg=self.handle, polling=10)
        event = self.handle.evaluate("({received}) => received.shift()")
        return bytes(event) if isinstance(event, list) else event

    def close(self) -> None:
        self.handle.evaluate("({socket}) => socket.close(1000)")
        assert self.receive() == {"code": 1000, "wasClean": True}


@pytest.fixture
def broker() -> Iterator[Cluster]:
    with running(1, settings=["web_mqtt.enabled=true", "web_stomp.enabled=true"]) as cluster:
        yield cluster


@pytest.fixture
def page(browser: Browser, broker: Cluster) -> Iterator[Page]:
    with browser.new_context(bypass_csp=True) as context:
        tab = context.new_page()
        tab.goto(f"http://{broker.http_address(1)}/api/warren/ready")
        yield tab


def test_a_page_uses_mqtt_and_stomp(browser: Browser, broker: Cluster, page: Page) -> None:
    mqtt = BrowserSocket(page, MQTT_PORT, "mqtt")
    mqtt.send(packet(CONNECT, string("MQTT") + b"\4\2\0\0" + string("kitchen")))
    assert mqtt.receive() == b"\x20\2\0\0"
    mqtt.send(packet(SUBSCRIBE, b"\0\1" + string("to/mqtt") + b"\0", 2))
    assert mqtt.receive() == b"\x90\3\0\1\0"
    stomp = BrowserSocket(page, STOMP_PORT, "v12.stomp")
    stomp.send("CONNECT\naccept-version:1.2\n\n\0")
    assert stomp.receive().startswith("CONNECTED")
    stomp.send("SUBSCRIBE\nid:1\ndestination:/topic/to.stomp\nreceipt:1\n\n\0")
    assert stomp.receive().startswith("RECEIPT")

    stomp.send("SEND\ndestination:/topic/to.mqtt\n\n21 °C\0")
    assert mqtt.receive() == packet(PUBLISH, string("to/mqtt") + "21 °C".encode())
    mqtt.send(packet(PUBLISH, string("to/stomp") + b"\xff"))
    assert stomp.receive().endswith(b"\n\n\xff\0\n")
    fragmented = "€" * 100_000
    stomp.send(f"SEND\ndestination:/topic/to.stomp\n\n{fragmented}\0")
    assert stomp.receive().endswith(f"\n\n{fragmented}\0\n")

    with Ui(browser, broker.http_address(1)) as ui:
        ui.sign_in().open("/connections")
        expect(ui.row("Web STOMP 1.2")).to_be_visible()
        ui.row("Web MQTT 3-1-1").get_by_role("link").first.click()
        expect(ui.card("Client properties")).to_contain_text("kitchen")
    mqtt.close()
    stomp.close()
