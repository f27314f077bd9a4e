"""The archive in real S3 servers, whose every request takes 50 ms."""

import json
import pathlib
import time

import archiving
import pytest
import store_contents
import timing
from archive_figures import disk_mib, load, memory_mib, metrics, sampling
from archiving import (
    REFUSED,
    api,
    await_moment,
    await_status,
    refusal,
    restore,
    status,
    time_text,
)
from catching_up import MIB, perf
from certificates import Authority
from fleet import Fleet, Node
from injected_bug import publish
from queue_helpers import fresh
from s3_proxy import Fault, S3Proxy
from s3_servers import BUCKET, REGION, AccessKey, S3Server
from warren_cluster import wait_until

LEVEL = 6
KEPT_LOG_MIB = 1024  # of one group
# The status text that each fault must produce.
PROBLEMS = {Fault.HANG: "s3.endpoint", Fault.REFUSE: "s3.endpoint", Fault.THROTTLE: "SlowDown",
            Fault.FULL: "QuotaExceeded"}


@pytest.fixture
def prefix() -> str:
    return fresh("site") + "/orders"


@pytest.fixture
def url(prefix: str) -> str:
    return f"s3://{BUCKET}/{prefix}"


def await_recovery(node: Node) -> None:
    await_status(node, lambda found: found["state"] == "current" and not found["problem"],
                 3 * timing.HANG_S, changing=True)
    await_moment(node)


def test_a_lost_cluster_is_restored(fleet: Fleet, proxy: S3Proxy, server: S3Server, url: str,
                                    prefix: str) -> None:
    nodes = one, two, _ = fleet.start(3)
    assert "create the bucket" in one.ctl("start_archive", "s3://absent/orders", code=REFUSED)
    store_contents.define(one, LEVEL)
    store_contents.write(one, LEVEL, "early")
    archiving.start(one, url)
    store_contents.write(one, LEVEL, "late")
    await_moment(one)
    assert two.rows("verify_archive")["state"] == "passed"
    archiving.lose(nodes)
    before, requests = server.sizes(prefix), len(proxy.requests)
    assert "another cluster" in two.start(archiving.ALONE).ready().ctl("start_archive", url,
                                                                       code=REFUSED)
    restore(one, url)
    store_contents.check(one, LEVEL)
    assert server.sizes(prefix) == before
    assert {request.method for request in proxy.requests[requests:]} == {"GET"}

    name = max(before, key=before.__getitem__)
    server.remove(name)
    assert "is missing" in refusal(archiving.begin_restore(one.wipe(), url))


def test_listings_have_several_pages(fleet: Fleet, proxy: S3Proxy, server: S3Server, url: str,
                                     prefix: str) -> None:
    """Strangers come before the claim and the records, and amid the objects of the log."""
    proxy.delay_s = 0
    server.put(f"{prefix}/timelines/0-[0001-1100]", "not Warren's")
    nodes = fleet.start(3)
    nodes[0].fill()
    first_ms = archiving.start(nodes[0], url)
    timeline = max(server.sizes(f"{prefix}/timelines/")).rpartition("/")[2]
    server.put(f"{prefix}/{timeline}/records/0-[0001-1100]", "not Warren's")
    for body in "3456":
        publish(nodes[0], "q1", body)
        await_moment(nodes[0])
    log = sorted(server.sizes(f"{prefix}/{timeline}/log/"))
    objects = nodes[1].rows("verify_archive")["objects"]
    server.put(f"{log[len(log) // 2]}-[0001-1100]", "not Warren's")
    assert nodes[1].rows("verify_archive")["objects"] >= objects
    archiving.lose(nodes)
    restore(nodes[0], url)
    assert nodes[0].bodies("q1") == "0123456"
    assert restore(nodes[0].wipe(), url, first_ms) == first_ms and nodes[0].has_all()


def test_pruning_leaves_other_objects(fleet: Fleet, proxy: S3Proxy, server: S3Server, url: str,
                                      prefix: str) -> None:
    source, node = fleet.nodes[:2]
    source.start().ready().fill()
    archiving.start(source, url, "--keep", "10s")
    early = {name for name in server.sizes(prefix) if "/records/" in name}
    strangers = {f"{prefix}/README", f"{prefix}-2/timelines/x", *(f"{one}.copy" for one in early)}
    for name in strangers:
        server.put(name, "not Warren's")
    wait_until(lambda: await_moment(source) and not early & server.sizes(prefix).keys(), 120, 1,
               "the first records to be pruned")
    assert strangers <= server.sizes(prefix).keys()
    source.ctl("stop_archive")
    restore(node, url, archiving.now_ms() - 9000)
    assert node.has_all()


def test_the_servers_certificate_is_verified(fleet: Fleet, server: S3Server, url: str,
                                             tmp_path: pathlib.Path) -> None:
    right, wrong = Authority(tmp_path, "right"), Authority(tmp_path, "wrong")
    source, node = fleet.nodes[:2]

    def configure(proxy: S3Proxy, *trusted: Authority) -> None:
        source.common = node.common = [
            f"s3.endpoint = {proxy.endpoint}", f"s3.region = {REGION}", *server.keys[0].settings(),
            *(f"s3.cacertfile = {ca.cacertfile}" for ca in trusted)]
        source.kill().start().ready()

    with (S3Proxy(server.address, right.issue("s3")) as proxy,
          S3Proxy(server.address, right.issue("other", ["other.test"])) as misnamed):
        for settings in (proxy,), (proxy, wrong), (misnamed, right):
            configure(*settings)
            assert "s3.cacertfile" in source.ctl("start_archive", url, code=REFUSED)
        assert "s3.cacertfile" in refusal(archiving.begin_restore(node, url))
        assert not proxy.requests and not misnamed.requests
        configure(proxy, right)
        source.fill()
        archiving.start(source, url)
        restore(node, url)
        assert node.has_all()


def test_credentials_are_read_again_and_never_shown(fleet: Fleet, server: S3Server, url: str,
                                                    prefix: str, tmp_path: pathlib.Path) -> None:
    (old, new), file = server.keys, tmp_path / "credentials"
    wrong, unknown = AccessKey(old.id), AccessKey()
    source, node = fleet.nodes[:2]
    with S3Proxy(server.address) as proxy:
        source.common += [f"s3.endpoint = {proxy.endpoint}", f"s3.region = {REGION}",
                          f"s3.credentials_file = {file}", "log.console.level = debug"]
        wrong.write(file)
        shown = [source.start().ready().ctl("start_archive", url, code=REFUSED)]
        assert "403" in shown[0] and not server.sizes(prefix)
        old.write(file)
        source.fill(1)
        archiving.start(source, url)
        unknown.write(file)
        publish(source, "q1", "3")
        assert "403" in await_status(source, lambda found: found["problem"])["problem"]
        shown += [source.ctl(command) for command in ("archive_status", "environment")]
        shown += [metrics(source).text, source.ctl("verify_archive", code=REFUSED),
                  *(json.dumps(api(source).get(path))
                    for path in ("warren/archive", "warren/problems", "definitions"))]
        new.write(file)
        await_recovery(source)
        assert proxy.requests[-1].key_id == new.id
        source.kill()

        node.within = ["env", f"AWS_REGION={REGION}", f"AWS_ACCESS_KEY_ID={old.id}",
                       f"AWS_SECRET_ACCESS_KEY={old.secret}"]
        node.common.append(f"s3.endpoint = {proxy.endpoint}")
        restore(node, url)
        assert node.bodies("q1") == "0123"
        shown += [source.log(), node.log(), node.ctl("environment")]
    everything = b"".join(["".join(shown).encode(), *map(server.get, server.sizes(prefix))])
    for key in old, new, wrong, unknown:
        assert key.secret.encode() not in everything and key.id.encode() not in everything


@pytest.mark.timing
def test_clients_never_wait_for_the_bucket(fleet: Fleet, proxy: S3Proxy, url: str) -> None:
    nodes = fleet.start(3)
    nodes[0].fill(1)
    archiving.start(nodes[0], url, interval="1s")
    usual = load(nodes, 7, 2000)
    print(f"healthy: {usual['confirm']}")
    for fault in (None, *Fault):
        proxy.fault, proxy.bytes_per_second = fault, 0 if fault else 32 << 10
        publish(nodes[1], "q1", "+")
        report = load(nodes, 7, 2000)
        print(f"{fault.name if fault else 'SLOW'}: {report['confirm']}")
        assert timing.at_least(report["consumed_per_second"], 0.9 * usual["consumed_per_second"])
        assert timing.at_most(report["confirm"]["p99_ms"], 2 * usual["confirm"]["p99_ms"] + 2)
        await_status(nodes[2], lambda found, fault=fault: found["state"] == "behind" and (
            not fault or PROBLEMS[fault] in (found["problem"] or "")), changing=True)
        assert metrics(nodes[2]).sum("warren_archive_state", state="behind") == 1
        proxy.fault, proxy.bytes_per_second = None, 0
        await_recovery(nodes[2])
    archiving.lose(nodes)
    restore(nodes[0], url)
    assert nodes[0].bodies("q1") == "012+++++"


@pytest.mark.timing
def test_a_long_outage_fills_neither_disk_nor_memory(fleet: Fleet, proxy: S3Proxy,
                                                     url: str) -> None:
    def pass_through(mib: int) -> tuple[float, float]:
        """Returns the messages a second, and the highest memory."""
        with sampling(lambda: memory_mib(source)) as memory:
            began = time.monotonic()
            perf(source, "flood", "quorum", "--size", MIB // 16, "--messages", 16 * mib,
                 "--confirm", 50, "--prefetch", 200, "--ack-every", 10)
        return 16 * mib / (time.monotonic() - began), max(memory)

    source, node = fleet.nodes[:2]
    source.start().ready().fill(1)
    empty_mib = disk_mib(source)
    usual_rate, usual_memory = pass_through(KEPT_LOG_MIB)
    before_ms = archiving.start(source, url, interval="1s")
    proxy.fault = Fault.HANG
    publish(source, "q1", "3")
    rate, memory = pass_through(4 * KEPT_LOG_MIB)
    wait_until(lambda: disk_mib(source) - empty_mib < 2 * KEPT_LOG_MIB, 2 * timing.HANG_S, 1,
               "the log to be deleted")
    print(f"4 GiB without a bucket: {rate / usual_rate:.0%} of the rate, "
          f"{memory - usual_memory:.0f} MiB more memory, "
          f"{disk_mib(source) - empty_mib:.0f} MiB more disk")
    assert memory - usual_memory < 128 and timing.at_least(rate, 0.8 * usual_rate)
    assert status(source)["state"] == "behind"

    proxy.fault = None
    await_recovery(source)
    [gap] = status(source)["gaps"]
    source.kill()
    inside_ms = (gap["from_ms"] + gap["to_ms"]) // 2
    assert time_text(gap["to_ms"]) in refusal(archiving.begin_restore(node, url, inside_ms))
    restore(node, url)
    assert node.bodies("q1") == "0123" and node.queues()["flood"]["messages_ready"] == 0
    restore(node.wipe(), url, before_ms)
    assert node.bodies("q1") == "012"
