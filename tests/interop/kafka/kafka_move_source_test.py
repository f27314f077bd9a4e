"""`warrenctl move_from kafka://` copes with its source's logins, quotas, settings and versions. A
relay makes a Warren answer as other brokers do."""

import pathlib
import re
import struct
import time

import pytest
from certificates import Authority
from kafka_client import FETCH
from kafka_moves import (
    DESCRIBE_LOG_DIRS_KEY,
    FAILED,
    FIRST_TOPIC_AT,
    INCOMPLETE,
    USAGE,
    Side,
    copy_and_kill,
    empty_fetch,
    move,
    move_through,
    replacing,
    start_move,
)
from kafka_relay import relay_to, strings
from management_proxy import proxy_to


def test_redpandas_tombstones_stay_for_ever(old: Side, new: Side) -> None:
    name = "delete.retention.ms"
    old.client.create_topic("own", 1, {"cleanup.policy": "compact", name: "86400000"})
    move_through(replacing(strings(name, "86400000"), strings(name, "-1")), old, new)
    for topic in ("t", "own"):
        assert new.client.settings_of(topic, name) == {name: str(2**63 - 1)}


@pytest.mark.parametrize(("name", "value", "enough", "other"), [
    ("message.timestamp.type", "CreateTime", "--allow-degraded", "--allow-loss"),
    ("cleanup.policy", "delete", "--allow-loss", "--allow-degraded")])
def test_a_refused_setting_needs_its_own_consent(old: Side, new: Side, name: str, value: str,
                                                 enough: str, other: str) -> None:
    edit = replacing(strings(name, value), strings(name, "none"))
    assert enough in move_through(edit, old, new, "--dry-run", other, status=INCOMPLETE)
    move_through(edit, old, new, "--dry-run", enough)


def test_an_old_brokers_limit_for_timestamps_is_kept(old: Side, new: Side) -> None:
    both, before, after = (f"message.timestamp.{word}.max.ms"
                           for word in ("difference", "before", "after"))
    old.client.create_topic("sided", 1, {before: "9000"})
    move_through(replacing(strings("segment.jitter.ms", "0"), strings(both, "5000")), old, new)
    assert new.client.settings_of("t", both) == {both: "5000"}
    assert new.client.settings_of("sided", both, before, after) == {before: "9000", after: "5000"}


@pytest.mark.parametrize("metadata_version", [8, 9])
def test_a_fetch_names_only_a_reliable_epoch(old: Side, new: Side, metadata_version: int) -> None:
    epochs = []

    def edit(key: int, request: bytes, response: bytes) -> bytes:
        if key == FETCH.key:
            epochs.append(struct.unpack_from(">3i", request.partition(strings("t"))[2])[2])
        return response.replace(struct.pack(">3h", 3, 0, 12),
                                struct.pack(">3h", 3, 0, metadata_version))

    move_through(edit, old, new)
    assert {epoch >= 0 for epoch in epochs} == {metadata_version == 9}


def test_each_login_reads_the_password_file(old: Side, new: Side, tmp_path: pathlib.Path) -> None:
    file = tmp_path / "password"

    def set_password(password: str) -> None:
        old.api.do("PUT", f"users/{old.vhost}", {"password": password, "tags": ""})
        file.write_text(password)

    def edit(key: int, _request: bytes, response: bytes) -> bytes | None:
        if key != FETCH.key or file.read_text() == "second":
            return response
        set_password("second")
        return None

    set_password("first")
    old.api.do("PUT", f"permissions/{old.vhost}/{old.vhost}",
               {"configure": ".*", "write": ".*", "read": ".*"})
    with relay_to(old.cluster.kafka_address(1), edit) as relay:
        move(old, new, "--source-password-file", str(file), "--allow-degraded", "--timeout", "30",
             uri=f"kafka://{old.vhost}%3A{old.vhost}@{relay}")
    assert file.read_text() == "second"
    assert new.contents("t") == old.contents("t")


def test_a_tiered_topic_is_estimated_and_read_patiently(old: Side, new: Side) -> None:
    def edit(key: int, request: bytes, response: bytes) -> bytes:
        if key == FETCH.key:
            _, wait_ms = struct.unpack_from(">ii", request.partition(b"warren-move")[2])
            return response if wait_ms >= 10_000 else empty_fetch(request)
        if key == DESCRIBE_LOG_DIRS_KEY:
            return re.sub(rb"(?s)(?<=\x02t\x02\0{4}).{8}", bytes(8), response)
        return response.replace(strings("remote.storage.enable", "false"),
                                strings("remote.storage.enable", "true"))

    for _ in range(10):
        old.client.produce("t", 0, [bytes(5000)] * 100)
    size = re.search(r"1002 offsets, about (\d+) bytes", move_through(edit, old, new))
    assert size
    assert 4_500_000 < int(size[1]) < 5_500_000
    assert new.bounds("t") == [(0, 1002)]


@pytest.mark.parametrize("is_resumed", [False, True])
def test_a_quota_fails_only_the_topic_that_it_stalls(old: Side, new: Side,
                                                     is_resumed: bool) -> None:
    """The relay treats the batch of "t" as Kafka treats one above its quota: it returns nothing if
    that batch is the first, and otherwise cuts it off. A resumed run meets it in a comparison."""
    def edit(key: int, request: bytes, response: bytes) -> bytes:
        if key != FETCH.key:
            return response
        if request.startswith(strings("t"), FIRST_TOPIC_AT):
            return empty_fetch(request, 3_600_000)
        batch_length = rb"(?s)(?<=\x00\x01t\x00\x00\x00\x01.{46}).{4}"
        return re.sub(batch_length, b"\x7f" * 4, response)

    for side, topic, partitions in ((old, "u", 4), (new, "u", 4), (new, "t", 1)):
        side.client.create_topic(topic, partitions)
    for partition in range(4):
        old.client.produce("u", partition, [b"small"])
    if is_resumed:
        copy_and_kill(old, new)
    output = move_through(edit, old, new, "--timeout", "2", status=INCOMPLETE)
    assert "Waiting: Kafka's quota" in output
    assert re.search("'t' is not migrated: .*Kafka's quota lets no batch through", output)
    assert "'u' is not migrated" not in output
    assert new.contents("u") == old.contents("u")


def test_a_quotas_pauses_are_awaited(old: Side, new: Side) -> None:
    throttles_ms = [10] * 5

    def edit(key: int, request: bytes, response: bytes) -> bytes:
        is_throttled = key == FETCH.key and throttles_ms
        return empty_fetch(request, throttles_ms.pop()) if is_throttled else response

    assert "quota lets" not in move_through(edit, old, new)
    assert new.contents("t") == old.contents("t")


def test_progress_restarts_the_timeout(old: Side, new: Side) -> None:
    copy_and_kill(old, new)
    for _ in range(4):
        old.client.produce("t", 0, [bytes(900_000)])
    steps = [(0, False), (3, True), (0, False)]

    def admits(path: str) -> bool:
        delay_s, passes = steps.pop(0) if steps and "/restore" in path else (0, True)
        time.sleep(delay_s)
        return passes

    with (proxy_to(new.cluster.http_address(1), admits) as node,
          start_move(old, new, "--no-wait", "--timeout", "3", node=node) as command):
        command.succeeds()
    assert not steps


def test_tls_and_a_password_file(old: Side, new: Side, authority: Authority, tls_port: int,
                                 tmp_path: pathlib.Path) -> None:
    uri = f"kafkas://{old.vhost}%3Aguest:hidden@127.0.0.1:{tls_port}"
    trusted = f"{uri}?cacertfile={authority.cacertfile}"
    for wrong, status, reason in ((uri, FAILED, "certificate"), (trusted, FAILED, "refuses user"),
                                  (uri.replace("kafkas", "kafka"), FAILED, "kafkas://"),
                                  (uri + "?sasl=gssapi", USAGE, "SCRAM-SHA-512"),
                                  (uri + f",127.0.0.1:{tls_port}", USAGE, "only one of"),
                                  (uri + "/t", USAGE, "--topics")):
        output = move(old, new, uri=wrong, status=status)
        assert reason in output
        assert "hidden" not in output
    (tmp_path / "password").write_text("guest\n")
    move(old, new, "--source-password-file", str(tmp_path / "password"), uri=trusted)
    assert new.contents("t") == old.contents("t")


def test_a_dry_run_shows_its_plan_without_the_groups(old: Side, new: Side) -> None:
    name = "__consumer_offsets"
    old.api.do("PUT", f"stream/super-streams/{old.vhost}/{name}", {"partitions": 2})
    old.api.do("DELETE", f"queues/{old.vhost}/{name}-0")
    output = move(old, new, "--dry-run", "--topics", "^t$", "--timeout", "1", status=INCOMPLETE)
    assert "The plan lacks the groups" in output
    assert "Topic 't': 1 partition," in output
