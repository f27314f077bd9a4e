"""`warrenctl move_from kafka://`, with another Warren as the source. kafka_move_long.py has what
needs Apache Kafka."""

import contextlib
import dataclasses
import pathlib
import random
import time
import uuid
from collections.abc import Iterator
from typing import Any

import pytest
from certificates import Authority
from house import MoveCommand, Place
from kafka_client import (
    ERROR,
    FETCH,
    NEVER,
    THROTTLE,
    TIMEOUT_MS,
    KafkaClient,
    by_topic,
    one_partition,
    succeeded,
)
from kafka_cluster import KafkaCluster
from kafka_peer import BOOL, INT32, INT64, STRING, Api, Record, parse_records
from management import Management
from management_proxy import proxy_to
from port_blocks import release_ports, reserve_ports
from warren_cluster import HTTP_OFFSET, wait_until

TIMEOUT = ("timeout", INT32, "0+", TIMEOUT_MS)
DELETE_RECORDS = Api(21, NEVER, [by_topic(("offset", INT64)), TIMEOUT],
                     [THROTTLE, by_topic(("start", INT64), ERROR)])
DELETE_TOPICS = Api(20, NEVER, [("names", [STRING]), TIMEOUT],
                    [THROTTLE, ("topics", [("name", STRING), ERROR])])
CREATE_PARTITIONS = Api(37, NEVER, [
    ("topics", [("name", STRING), ("count", INT32), ("assignments", [INT32])]), TIMEOUT,
    ("validate_only", BOOL)],
    [THROTTLE, ("topics", [("name", STRING), ERROR, ("message", STRING)])])
NOT_ENOUGH_REPLICAS = 19
USAGE, INCOMPLETE, FAILED, STOPPED = 64, 65, 69, 75
SOURCE_SETTINGS = ["kafka.advertised_host=127.0.0.1", "kafka.group_initial_rebalance_delay=0",
                   "warren.cleaner_interval_ms=50", "warren.cleaner_min_age_ms=0",
                   "kafka.default_retention=3600000"]


@dataclasses.dataclass
class Side:
    """A vhost."""

    cluster: KafkaCluster
    vhost: str
    api: Management
    client: KafkaClient

    def bounds(self, topic: str) -> list[tuple[int, int]]:
        answer = self.api.ask("GET", f"warren/kafka/topics/{self.vhost}/{topic}/partitions")
        rows = answer.body if answer.status == 200 else []
        return [(one["first_offset"], one["end_offset"]) for one in rows]

    def contents(self, topic: str) -> list[tuple[int, int, list[tuple[int, Record]]]]:
        partitions = []
        for index, (start, end) in enumerate(self.bounds(topic)):
            records: list[tuple[int, Record]] = []
            while (offset := records[-1][0] + 1 if records else start) < end:
                reply = self.client.call(FETCH, 4,
                                         topics=one_partition(topic, index, offset=offset))
                fetched = parse_records(succeeded(reply.topics[0].partitions[0]).records)
                records += [(one.offset, one) for one in fetched if one.offset >= offset]
            partitions.append((start, end, records))
        return partitions

    def change(self, api: Api, **values: Any) -> None:
        [topic] = self.client.call(api, 1, **values).topics
        succeeded(topic.partitions[0] if api is DELETE_RECORDS else topic)


@contextlib.contextmanager
def new_vhost(cluster: KafkaCluster) -> Iterator[Side]:
    api, vhost = Management(cluster.port(1) + HTTP_OFFSET), uuid.uuid4().hex
    api.do("PUT", f"vhosts/{vhost}")
    api.do("PUT", f"permissions/{vhost}/guest", {"configure": ".*", "write": ".*", "read": ".*"})
    with KafkaClient(cluster.kafka_address(1)).log_in(f"{vhost}:guest") as client:
        yield Side(cluster, vhost, api, client)
    api.do("DELETE", f"vhosts/{vhost}")


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def tls_port() -> Iterator[int]:
    port = reserve_ports()
    yield port
    release_ports(port)


@pytest.fixture(scope="module")
def source(authority: Authority, tls_port: int) -> Iterator[KafkaCluster]:
    tls = {**authority.issue("node").settings("ssl_options"), "kafka.listeners.ssl.1": tls_port}
    settings = [*SOURCE_SETTINGS, *(f"{key}={value}" for key, value in tls.items())]
    with KafkaCluster(nodes=1, settings=settings) as node:
        yield node


@pytest.fixture
def old(source: KafkaCluster) -> Iterator[Side]:
    """It has the topic "t" with two records."""
    with new_vhost(source) as side:
        side.client.create_topic("t")
        side.client.produce("t", 0, [b"0", b"1"])
        yield side


@pytest.fixture
def new(cluster: KafkaCluster) -> Iterator[Side]:
    with new_vhost(cluster) as side:
        yield side


def start_move(old: Side, new: Side, *options: str, uri: str = "", node: str = "") -> MoveCommand:
    uri = uri or f"kafka://{old.vhost}%3Aguest:guest@{old.cluster.bootstrap_servers()}"
    return MoveCommand(node or new.cluster.http_address(1), uri, "--vhost", new.vhost, *options)


def move(old: Side, new: Side, *options: str, status: int = 0, uri: str = "") -> str:
    with start_move(old, new, "--no-wait", *options, uri=uri) as command:
        assert command.end() == status, command.output
        return command.output


def copy_and_kill(old: Side, new: Side) -> None:
    with start_move(old, new, "--grace", "3600") as command:
        command.says("caught up")


def test_records_offsets_and_settings_are_kept(old: Side, new: Side) -> None:
    old.client.create_topic("orders", 4, {"retention.bytes": "123456789"})
    old.client.create_topic("orders-0", 1, {"message.timestamp.type": "LogAppendTime"})
    odd = [Record(None, b"k"), Record(b"", None, [("h", None), ("h", b"\xff")]),
           Record(b"v", b"", timestamp=5)]
    for partition in range(3):
        old.client.produce("orders", partition, odd, attributes=partition % 2)
    old.client.produce("orders", 0, [random.Random(1).randbytes(2_200_000)])
    old.client.produce("orders-0", 0, odd)
    old.change(DELETE_RECORDS, topics=one_partition("orders", 1, offset=1))
    old.change(DELETE_RECORDS, topics=one_partition("orders", 2, offset=3))
    old.client.commit("a/b", "orders", 1, 2, "note")

    assert "Topic 'orders': 4 partitions, 6 offsets" in move(old, new, "--dry-run")
    assert new.bounds("orders") == []
    assert "Done: 2 topics" in move(old, new, "--topics", "^orders")
    assert new.bounds("t") == []
    assert new.bounds("orders") == [(0, 4), (1, 3), (3, 3), (0, 0)]
    keys = ("retention.ms", "retention.bytes", "message.timestamp.type")
    for topic in ("orders", "orders-0"):
        assert new.contents(topic) == old.contents(topic)
        assert new.client.settings_of(topic, *keys) == old.client.settings_of(topic, *keys)
    assert new.client.committed("a/b", "orders", 1) == (2, "note")
    assert new.client.produce("orders", 2, [b"next"]) == 3


def test_it_follows_the_source_until_its_consumers_have_left(old: Side, new: Side) -> None:
    old.client.commit("g", "t", 0, 1)
    member, early_member = old.client.join("g", "t"), new.client.join("g", "t")
    with start_move(old, new, "--grace", "0") as command:
        command.says("in Kafka, group 'g' has consumers")
        assert new.client.offer("t", 0, [b"early"])[0] == NOT_ENOUGH_REPLICAS
        old.change(CREATE_PARTITIONS, topics=[{"name": "t", "count": 2, "assignments": None}])
        old.client.create_topic("added")
        for topic, partition in (("t", 0), ("t", 1), ("added", 0)):
            old.client.produce(topic, partition, [b"late"])
        old.client.leave("g", member)
        command.says("at the destination, group 'g' has consumers")
        new.client.leave("g", early_member)
        command.succeeds()
    for topic in ("t", "added"):
        assert new.contents(topic) == old.contents(topic)
    assert new.client.committed("g", "t", 0) == (1, "")


def test_a_stopped_copy_resumes_behind_what_the_source_has_deleted(old: Side, new: Side) -> None:
    with start_move(old, new, "--grace", "3600") as command:
        command.says("caught up")
        command.process.terminate()
        assert command.end() == STOPPED
    old.client.produce("t", 0, [b"2", b"3"])
    old.change(DELETE_RECORDS, topics=one_partition("t", 0, offset=3))
    assert "(resumed)" in move(old, new)
    assert new.contents("t") == [(3, 4, [(3, Record(b"3"))])]


def test_a_further_run_adds_late_records_and_undoes_nothing(old: Side, new: Side) -> None:
    old.client.commit("g", "t", 0, 1)
    move(old, new)
    old.client.produce("t", 0, [b"late"])
    move(old, new)
    assert new.client.produce("t", 0, [b"own"]) == 3
    new.client.commit("g", "t", 0, 4)
    old.change(DELETE_RECORDS, topics=one_partition("t", 0, offset=3))
    move(old, new)
    assert (new.bounds("t"), new.client.committed("g", "t", 0)) == ([(0, 4)], (4, ""))
    old.client.produce("t", 0, [b"too late"])
    assert "a client has written to partition 0" in move(old, new, status=INCOMPLETE)


def test_a_further_run_reports_a_gap_and_deletes_nothing(old: Side, new: Side) -> None:
    old.client.commit("g", "t", 0, 1)
    move(old, new)
    old.client.produce("t", 0, [b"2", b"3", b"4"])
    old.change(DELETE_RECORDS, topics=one_partition("t", 0, offset=4))
    for _ in range(2):
        assert "deleted the offsets 2 to 3" in move(old, new, status=INCOMPLETE)
    move(old, new, "--allow-degraded")
    assert [one.offset for one in new.client.read("t", 0, 4)] == [0, 1, 4]
    assert new.client.committed("g", "t", 0) == (1, "")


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


def test_the_cutover_does_not_define_unchanged_topics(old: Side, new: Side) -> None:
    paths: list[str] = []

    def admits(path: str) -> bool:
        paths.append(path.rpartition("/")[2])
        return True

    member = old.client.join("g", "t")
    with (proxy_to(new.cluster.http_address(1), admits) as node,
          start_move(old, new, "--grace", "0", node=node) as command):
        command.says("caught up")
        paths.clear()
        old.client.leave("g", member)
        command.succeeds()
    assert paths[0] == "positions"


def test_created_and_adopted_topics_are_alike(old: Side, new: Side) -> None:
    old.client.create_topic("adopted")
    new.client.create_topic("adopted", factor=3)
    move(old, new)
    for topic in ("t", "adopted"):
        assert new.client.factor_of(topic) == 1
        assert new.api.get(f"exchanges/{new.vhost}/{topic}")["arguments"]["x-kafka-topic"]


def test_an_unfinished_copy_is_diagnosed(old: Side, new: Side) -> None:
    finding = f"migration from Kafka, such as 't' in vhost '{new.vhost}'"

    def is_reported() -> bool:
        return any(finding in row["summary"] for row in new.api.get("warren/problems"))

    copy_and_kill(old, new)
    wait_until(is_reported)
    move(old, new)
    wait_until(lambda: not is_reported())


def test_only_an_empty_topic_at_the_destination_is_used(old: Side, new: Side) -> None:
    for topic in ("used", "wider", "clash"):
        old.client.create_topic(topic)
    for topic, partitions in (("t", 1), ("used", 1), ("wider", 2)):
        new.client.create_topic(topic, partitions)
    new.client.produce("used", 0, [b"own"])
    new.api.do("PUT", f"queues/{new.vhost}/clash-0", {"durable": True})
    for options in (["--dry-run"], []):
        output = move(old, new, *options, status=INCOMPLETE)
        for reason in ("it has other records", "2 partitions instead of 1", "queue 'clash-0'"):
            assert reason in output
    assert new.contents("t") == old.contents("t")
    assert new.client.produce("used", 0, [b"own"]) == 1


def test_a_deleted_or_recreated_source_topic_is_reported(old: Side, new: Side) -> None:
    copy_and_kill(old, new)
    old.change(DELETE_TOPICS, names=["t"])
    assert "Kafka does not list it" in move(old, new, status=INCOMPLETE)
    old.client.create_topic("t")
    old.client.produce("t", 0, [b"a", b"b", b"c"])
    assert "an earlier topic of that name" in move(old, new, status=INCOMPLETE)
    new.change(DELETE_TOPICS, names=["t"])
    move(old, new)
    assert new.contents("t") == old.contents("t")


def test_a_message_of_another_protocol_fails_the_copy(old: Side, new: Side) -> None:
    copy_and_kill(old, new)
    with new.cluster.connect(1, virtual_host=new.vhost) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("", "t-0", b"early")
    assert "a client has written to partition 0" in move(old, new, status=INCOMPLETE)
    new.api.do("POST", f"warren/kafka/migration/{new.vhost}/topics/t/open")
    assert new.client.produce("t", 0, [b"own"]) == 3


def test_a_tombstone_that_was_missed_is_reported(old: Side, new: Side) -> None:
    changes = {"deleted": None, "replaced": b"new"}
    for topic in changes:
        old.client.create_topic(topic, 1, {"cleanup.policy": "compact", "delete.retention.ms": "0",
                                           "min.cleanable.dirty.ratio": "0"})
        old.client.produce(topic, 0, [Record(b"old", b"key"), Record(b"old", b"kept")])
    copy_and_kill(old, new)
    for topic, value in changes.items():
        old.client.produce(topic, 0, [Record(value, b"key")])
        old.client.produce(topic, 0, [Record(b"", b"last")])
    wait_until(lambda: [len(old.contents(topic)[0][2]) for topic in changes] == [2, 3])
    output = move(old, new, status=INCOMPLETE)
    assert "'deleted' is not migrated: Kafka has removed 1 keys" in output
    assert "'replaced' is not migrated" not in output


def test_records_that_the_destination_drops_are_reported(old: Side, new: Side) -> None:
    new.api.do("PUT", f"operator-policies/{new.vhost}/short",
               {"pattern": ".*", "definition": {"max-length-bytes": 100}})
    old.client.produce("t", 0, [bytes(1000)])
    old.client.commit("g", "t", 0, 1)
    old.client.create_topic("keys", 1, {"cleanup.policy": "compact"})
    old.client.produce("keys", 0, [Record(bytes(1000), b"key")])
    plan = move(old, new, "--dry-run")
    assert "keep only the newest 100." in plan
    assert "refuses its producers from 100 on" in plan
    output = move(old, new, status=INCOMPLETE)
    assert "limits are lower than Kafka's" in output
    assert "group 'g' is at offset 1 of partition 0" in output
    assert new.client.committed("g", "t", 0)[0] == -1
    assert new.client.offer("t", 0, [b"early"])[0] == NOT_ENOUGH_REPLICAS
    move(old, new, "--allow-degraded")
    assert new.client.committed("g", "t", 0) == (2, "")


@pytest.mark.parametrize("limit", ["max-stored-bytes", "max-queues"])
def test_it_does_not_start_without_space(old: Side, new: Side, limit: str) -> None:
    old.client.create_topic("second")
    new.api.do("PUT", f"vhost-limits/{new.vhost}/{limit}", {"value": 1})
    assert f"but {limit} leaves 1." in move(old, new, status=FAILED)
    assert new.bounds("t") == []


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
    assert "Topic 't': 1 partitions" in output


@pytest.mark.slow
def test_compaction_does_not_hide_a_truncation(old: Side, new: Side,
                                               tmp_path: pathlib.Path) -> None:
    def write(topic: str, *values: bytes) -> None:
        for value in values:
            old.client.produce(topic, 0, [Record(value, value[:1])])

    topics = ("truncated", "intact")
    for topic in topics:
        old.client.create_topic(topic, 1, {"cleanup.policy": "compact",
                                           "min.cleanable.dirty.ratio": "0"})
    old.cluster.ctl(1, "backup", "--share", "100", str(tmp_path))
    for topic in topics:
        write(topic, b"a1", b"b1")
    copy_and_kill(old, new)
    old.change(DELETE_TOPICS, names=["truncated"])
    old.cluster.ctl(1, "restore", "--vhost", old.vhost, "--topic", "truncated", str(tmp_path))
    write("truncated", b"a2", b"b2")
    for topic in topics:
        write(topic, b"b3", b"c3")
    wait_until(lambda: [len(old.contents(topic)[0][2]) for topic in topics] == [3, 3])
    output = move(old, new, status=INCOMPLETE)
    assert "'truncated' is not migrated: Kafka has lost or replaced" in output
    assert "'intact' is not migrated" not in output


def test_a_move_between_warrens_keeps_starts_and_groups(old: Side) -> None:
    old.client.create_topic("emptied", 2)
    old.client.produce("emptied", 1, [b"0", b"1", b"2"])
    old.change(DELETE_RECORDS, topics=one_partition("emptied", 1, offset=3))
    old.client.commit("a/b", "emptied", 1, 3, "note")
    port = old.cluster.port(1)
    with KafkaCluster(nodes=1, settings=["cluster_name=second"]) as second:
        api = Management(second.port(1) + HTTP_OFFSET)
        Place(second.port(1), api.port, old.vhost).make()
        with KafkaClient(second.kafka_address(1)).log_in(f"{old.vhost}:guest") as client:

            def offset_after_move(at_source: int) -> int:
                old.client.commit("g", "t", 0, at_source)
                second.ctl(1, "move_from", Place(port, old.api.port, old.vhost).uri, "--no-wait")
                return client.committed("g", "t", 0)[0]

            assert [offset_after_move(2), offset_after_move(1)] == [2, 1]
            assert Side(second, old.vhost, api, client).bounds("emptied") == [(0, 0), (3, 3)]
            assert client.committed("a/b", "emptied", 1) == (3, "note")
            client.commit("g", "t", 0, 2)
            assert offset_after_move(0) == 2
