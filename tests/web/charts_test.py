"""Charts show the time that is not known as a gap."""

import re
import time

from nodes import api_of, running
from playwright.sync_api import expect
from ui import Ui, button
from warren_cluster import wait_until

# For each column of the canvas, whether it has the colour of the first line.
LINE_COLUMNS = """canvas => {
    const {data, width} = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    const probe = document.createElement("canvas").getContext("2d");
    probe.fillStyle = getComputedStyle(canvas).getPropertyValue("--series-1");
    probe.fillRect(0, 0, 1, 1);
    const line = probe.getImageData(0, 0, 1, 1).data;
    const columns = Array(width).fill(".");
    for (let at = 0; at < data.length; at += 4)
        if (line.every((part, i) => Math.abs(part - data[at + i]) < 40))
            columns[at / 4 % width] = "#";
    return columns.join("");
}"""


def await_sample(cluster):
    after = time.time() * 1000

    def new_samples():
        row = api_of(cluster).get("queues/%2F/orders?lengths_age=600&lengths_incr=10")
        times = [one["timestamp"] for one in row["messages_details"]["samples"]]
        return [at for at in times if at > after and at % 10_000 == 0]

    wait_until(new_samples, interval=0.5)


def test_an_outage_is_drawn_as_a_gap(browser, tmp_path):
    with running(1) as cluster:
        with cluster.connect(1) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.queue_declare("orders", durable=True)
            for _ in range(125):
                channel.basic_publish("", "orders", b"")
        await_sample(cluster)
        cluster.kill(1)
        missed = (time.time() // 10 + 1) * 10
        wait_until(lambda: time.time() > missed + 1, interval=0.5)
        cluster.resume(1)
        await_sample(cluster)
        with Ui(browser, cluster.http_address(1)) as ui:
            ui.page.set_viewport_size({"width": 1366, "height": 768})
            ui.sign_in().open("/queues/%2F/orders?range=600")
            chart = ui.card("Queued messages").get_by_role("img")
            expect(chart).to_have_accessible_name(re.compile(r"Ready 125(.*No data from){2}"))
            wait_until(lambda: re.fullmatch(r"\.+(#+\.+)+#+\.*",
                                            chart.locator("canvas").evaluate(LINE_COLUMNS)),
                       interval=0.5, what="two lines with a gap between them")
            expect(ui.card("Message rates").get_by_role("img")).to_have_accessible_name(
                re.compile("Deliver 0.*No data from"))
            ui.page.screenshot(path=tmp_path / "queue.png")
            expect(button(ui.main, "24 h")).to_be_visible()
            expect(button(ui.main, "7 d")).to_have_count(0)

            ui.open("/")
            button(ui.main, "7 d").click()
            expect(chart).to_have_accessible_name(re.compile(r"No data from \w{3} \d+ \d\d:00"))
            ui.page.screenshot(path=tmp_path / "week.png")
