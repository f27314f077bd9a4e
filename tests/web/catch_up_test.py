"""A node with an empty disk copies a backlog beside a client, at the rate that an operator sets."""

import json
import re
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from management import Management
from metrics_page import scrape
from nodes import api_of, running
from playwright.sync_api import expect
from ui import Ui
from warren_cluster import BUILD, HTTP_OFFSET, wait_until

MIB = 1 << 20
BACKLOG = 128 * MIB
PARAMETER = "global-parameters/warren_catch_up_rate"
METRICS_OFFSET = HTTP_OFFSET + 20


@pytest.fixture(scope="module")
def cluster():
    with running(3, settings=["warren.queue_groups=2"]) as started:
        yield started


def perf(cluster, *arguments):
    return [BUILD / "broker" / "warren-perf", "--confirm", "20",
            "--uri", f"amqp://{cluster.host(1)}:{cluster.port(1)}/", *map(str, arguments)]


def members(cluster):
    return json.loads(cluster.ctl(1, "-q", "list_members", "--formatter", "json"))


def third(cluster):
    return next(row for row in members(cluster) if row["name"] == cluster.node(3)["name"])


def await_estimate(read):
    """Returns the remaining bytes. There is no estimate while a leader answers late, and the first
    ones may include a burst. At the default rate, the whole copy takes less than five seconds."""
    def remaining_bytes():
        count, seconds = read()
        return (seconds or 0) > 15 and count

    return wait_until(remaining_bytes, what="an estimate of more than 15 s")


def listed_estimate(cluster):
    row = third(cluster)
    return row["remaining_bytes"], row["remaining_seconds"]


def scraped_estimate(cluster):
    page = scrape(cluster.port(3) + METRICS_OFFSET)
    return [page.sum(f"warren_catch_up_remaining_{unit}") for unit in ("bytes", "seconds")]


def await_rate(cluster, rate):
    wait_until(lambda: cluster.ctl(1, "-s", "list_members", "catch_up_rate").split()
               == [str(rate)] * 3, what=f"all nodes to have the rate {rate}")


def test_only_an_administrator_sets_the_rate_and_only_a_valid_one(cluster):
    api = api_of(cluster)
    for value in (0, MIB - 1, -MIB, "200MiB", 2.5e6 + 0.5, None, 1 << 41):
        assert api.ask("PUT", PARAMETER, {"value": value}).status == 400, value
    api.do("PUT", "users/tenant", {"password": "secret", "tags": "policymaker"})
    tenant = Management(cluster.port(1) + HTTP_OFFSET, "tenant:secret")
    assert tenant.ask("PUT", PARAMETER, {"value": MIB}).status == 401
    assert tenant.ask("DELETE", PARAMETER).status == 401
    with pytest.raises(AssertionError, match="such as 200MiB"):
        cluster.ctl(1, "set_catch_up_rate", "200")
    cluster.ctl(1, "set_catch_up_rate", "default")
    await_rate(cluster, 30 * MIB)


def test_the_remaining_bytes_and_time_are_shown_and_follow_the_rate(browser, cluster):
    subprocess.run(perf(cluster, "--queue", "backlog", "--keep", "--consumers", 0, "--size",
                        MIB // 16, "--messages", BACKLOG // MIB * 16), check=True, timeout=120)
    cluster.ctl(1, "set_catch_up_rate", "1MiB")
    cluster.kill(3)
    shutil.rmtree(cluster.node(3)["data_directory"])
    wait_until(lambda: third(cluster)["remaining_bytes"] is None, what="no estimate for node 3")
    cluster.wait_for_leaders(1)
    client = subprocess.Popen(perf(cluster, "--queues", 2, "--size", 16, "--rate", 500,
                                   "--time", 300))
    try:
        with Ui(browser, cluster.http_address(1)) as ui, ThreadPoolExecutor() as background:
            ui.sign_in().open("/cluster")
            # Without an active client, the rate does not apply.
            wait_until(lambda: any(one["consumers"] for one in cluster.queues(1).values()),
                       what="the client")
            ready = background.submit(cluster.resume, 3)
            assert BACKLOG * 0.7 < await_estimate(lambda: listed_estimate(cluster)) < BACKLOG * 1.1
            row = ui.row(cluster.node(3)["name"], "Nodes")
            expect(row).to_contain_text(re.compile(r"MiB to copy, about \d+ (s|min)"))
            wait_until(lambda: re.search(r"about \d+ MiB and \d+ s remain", cluster.log(3)))
            remaining = await_estimate(lambda: scraped_estimate(cluster))
            assert remaining > BACKLOG / 2

            cluster.ctl(1, "set_catch_up_rate", "200MiB")
            wait_until(lambda: all(one["remaining_bytes"] == 0 for one in members(cluster)),
                       0.7 * remaining / MIB, what="the copy to end sooner than at the former rate")
            ready.result()
            expect(row).not_to_contain_text("to copy")
            assert client.poll() is None
    finally:
        client.kill()
        client.wait()
    cluster.ctl(1, "set_catch_up_rate", "default")
    await_rate(cluster, 30 * MIB)
