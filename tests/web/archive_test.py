"""The archive's page, and the pages of a restored cluster."""

import datetime
import json
import re
import urllib.parse

import pytest
from federation import Site
from management import Management
from nodes import api_of, running
from one_node import Node
from playwright.sync_api import expect
from port_blocks import reserve_ports
from ui import Ui, button
from warren_cluster import wait_until

ARCHIVE = "warren/archive"
MOMENT = re.compile(r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z$")
VERIFICATION = "Latest verification on this node"


@pytest.fixture
def cluster():
    with running(1) as started:
        yield started


@pytest.fixture
def ui(browser, cluster):
    with Ui(browser, cluster.http_address(1)) as tab:
        yield tab.sign_in()


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "archive").mkdir()
    return tmp_path / "archive"


def fact(ui, card, label):
    rows = ui.card(card).locator(".facts > div")
    return rows.filter(has=ui.page.get_by_text(label, exact=True)).locator("dd")


def text_of(ms):
    time = datetime.datetime.fromtimestamp(0, datetime.UTC) + datetime.timedelta(milliseconds=ms)
    return time.isoformat(timespec="milliseconds").replace("+00:00", "Z")


def start(api, folder):
    api.do("PUT", ARCHIVE, {"url": f"file:{folder}"})
    wait_until(lambda: api.get(ARCHIVE)["state"] == "current", what="the first moment")


def check_looks(ui):
    for theme in ("dark", "light"):
        ui.use_theme(theme)
        ui.check_accessibility()
    ui.check_that_nothing_is_cut()


def test_an_archive_is_started_changed_and_stopped(ui, cluster, folder):
    def settings():
        archive = api_of(cluster).get(ARCHIVE)
        return archive["url"], archive["keep_ms"], archive["interval_ms"]

    url = f"file:{folder}"
    ui.open("/archive")
    ui.begin("Start archive", {"URL": url, "Keep": "7 days"})
    ui.submit()
    expect(ui.dialog.get_by_role("alert")).to_contain_text("7 days is not a duration")
    button(ui.dialog, "Cancel").click()
    ui.act("Start archive", {"URL": url, "Interval": "500ms"})
    expect(fact(ui, "Status", "State")).to_have_text("current")
    expect(fact(ui, "Status", "Newest moment")).to_have_text(MOMENT)
    assert settings() == (url, 7 * 86_400_000, 500)
    check_looks(ui)

    ui.act("Change archive", {"Keep": "1h30m"})
    expect(fact(ui, "Status", "Keep")).to_have_text("90m")
    assert settings() == (url, 5_400_000, 500)
    ui.act("Stop archive", warning="Later changes cannot be restored")
    expect(ui.card("Status")).to_contain_text("The archive is off")
    assert settings()[0] is None


def test_a_verification_shows_its_moment_or_its_error(ui, cluster, folder):
    api = api_of(cluster)
    start(api, folder)
    oldest = text_of(api.get(ARCHIVE)["oldest_ms"])
    ui.open("/archive")
    for wrong in ("2027-01-05T09:30:00", "2027-02-30T09:30:00Z"):
        ui.begin("Verify", {"Until": wrong})
        ui.submit()
        expect(ui.dialog.get_by_role("alert")).to_contain_text("is not a time in UTC")
        button(ui.dialog, "Cancel").click()
    ui.act("Verify", {"Until": oldest})
    expect(fact(ui, VERIFICATION, "Result")).to_have_text("passed")
    expect(fact(ui, VERIFICATION, "Moment")).to_have_text(oldest)

    ui.act("Verify", {"Until": "2001-01-01T00:00:00Z"})
    expect(fact(ui, VERIFICATION, "Result")).to_have_text("failed")
    expect(fact(ui, VERIFICATION, "Error")).to_have_text(
        api.get(f"{ARCHIVE}/verification")["error"])
    check_looks(ui)


def test_a_lost_folder_is_reported(ui, cluster, folder):
    api = api_of(cluster)
    start(api, folder)
    folder.rename(folder.with_name("away"))
    folder.touch()
    api.do("PUT", "queues/%2F/unarchived", {"durable": True})
    ui.open("/")
    ui.card("Problems").get_by_role("link", name="Open the archive").first.click()
    expect(fact(ui, "Status", "State")).to_have_text(re.compile("behind|halted"))
    expect(ui.main.locator(".notice")).to_contain_text(str(folder))
    check_looks(ui)


def test_gaps_are_listed_with_the_newest_first(ui, cluster):
    """A real gap needs the loss of a quorum, so the event stream is replaced."""
    gaps = [{"from_ms": 1_800_000_000_000, "to_ms": 1_800_000_007_250},
            {"from_ms": 1_800_003_600_000, "to_ms": 1_800_003_900_000}]
    archive = api_of(cluster).get(ARCHIVE) | {"state": "current", "url": "s3://b/p", "gaps": gaps}

    def answer(route):
        watches = urllib.parse.parse_qsl(urllib.parse.urlsplit(route.request.url).query)
        events = (json.dumps({"id": key, "status": 200, "body": archive})
                  for key, path in watches if path.partition("?")[0] == ARCHIVE)
        route.fulfill(content_type="text/event-stream",
                      body="".join(f"event: update\ndata: {event}\n\n" for event in events))

    ui.page.route(re.compile("/api/warren/updates"), answer)
    ui.open("/archive")
    expect(ui.card("Gaps").locator("tbody td")).to_have_text([
        "2027-01-15T09:00:00.000Z", "2027-01-15T09:05:00.000Z", "5 min",
        "2027-01-15T08:00:00.000Z", "2027-01-15T08:00:07.250Z", "7 s"])
    check_looks(ui)


def test_a_restored_cluster_offers_to_resume_its_shovels_and_links(browser, cluster, folder):
    api = api_of(cluster)
    source = Site(cluster.port(1), "/")
    api.do("PUT", "parameters/shovel/%2F/mover", {"value": {
        "src-uri": "amqp://", "src-queue": "a", "dest-uri": "amqp://", "dest-queue": "b"}})
    source.set_upstream("london", Site(cluster.port(1), "up").create())
    source.set_policy("federate", "^amq.topic$", federation_upstream="london")
    api.do("PUT", "users/watcher", {"password": "secret", "tags": "monitoring"})
    start(api, folder)

    with_flag = ("sh", "-c", 'exec "$@" --restore-archive "$0"', f"file:{folder}")
    port = reserve_ports()
    address = f"127.0.0.1:{port + 1}"
    with (Node(port, before=with_flag) as node, Ui(browser, address) as ui,
          Ui(browser, address) as watcher):
        node.wait()
        watcher.sign_in("watcher", "secret").open("/archive")
        expect(watcher.main).to_contain_text("Only an administrator can resume them")
        moment = text_of(Management(port + 1).get(ARCHIVE)["restored_ms"])
        ui.sign_in()
        rows = {"/federation": ui.row("london", "Links"), "/shovels": ui.row("mover")}
        for page, row in rows.items():
            ui.open(page)
            expect(ui.main.locator(".notice")).to_contain_text(moment)
            expect(row.locator(".state")).to_have_text("paused")
            expect(button(row, "Resume")).to_have_count(0)
            check_looks(ui)

        ui.act("Resume shovels and links", warning="the same brokers")
        for page, row in rows.items():
            ui.open(page)
            expect(row.locator(".state")).to_have_text("running")
        expect(watcher.main.locator(".notice")).to_have_count(0)
