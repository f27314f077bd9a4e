"""`warrenctl move_from kafka://`, with another Warren as the source. kafka_move_long.py has what
needs Apache Kafka."""

import pathlib
import random

import pytest
from house import Place
from kafka_client import FETCH, KafkaClient, one_partition
from kafka_cluster import KafkaCluster
from kafka_moves import (
    CREATE_PARTITIONS,
    DELETE_RECORDS,
    DELETE_TOPICS,
    FAILED,
    INCOMPLETE,
    NOT_ENOUGH_REPLICAS,
    STOPPED,
    Side,
    copy_and_kill,
    move,
    start_move,
)
from kafka_peer import Record, parse_batches
from kafka_transactions import CONTROL, TransactionalProducer
from management import Management
from management_proxy import proxy_to
from warren_cluster import HTTP_OFFSET, wait_until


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
    move(old, new, "--allow-loss")
    assert [one.offset for one in new.client.read("t", 0, 4)] == [0, 1, 4]
    assert new.client.committed("g", "t", 0) == (1, "")


def test_a_run_that_does_not_wait_is_not_the_cutover(old: Side, new: Side) -> None:
    old.client.commit("rewound", "t", 0, 2)
    assert "not the cutover" in move(old, new, "--no-wait")
    assert new.contents("t") == old.contents("t")
    assert new.client.offer("t", 0, [b"early"])[0] == NOT_ENOUGH_REPLICAS
    assert new.client.committed("rewound", "t", 0)[0] == -1
    old.client.commit("rewound", "t", 0, 1)
    old.change(DELETE_RECORDS, topics=one_partition("t", 0, offset=1))
    move(old, new)
    assert (new.bounds("t"), new.client.committed("rewound", "t", 0)) == ([(1, 2)], (1, ""))


def test_the_cutover_finds_unread_records_that_an_earlier_run_copied(old: Side, new: Side) -> None:
    old.client.commit("g", "t", 0, 0)
    move(old, new, "--no-wait")
    new.api.do("PUT", f"operator-policies/{new.vhost}/short",
               {"pattern": ".*", "definition": {"max-length-bytes": 100}})
    old.client.produce("t", 0, [bytes(1000)])
    assert "group 'g' is at offset 0 of partition 0" in move(old, new, status=INCOMPLETE)


def test_a_transaction_that_is_open_at_the_cutover_is_reported(old: Side, new: Side) -> None:
    old.client.create_topic("out")
    old.client.commit("g", "t", 0, 1)
    producer = TransactionalProducer(old.client, "job")
    producer.send("out", 0, [b"saved"])
    producer.send_offset("g", "t", 0, 2)
    assert "not the cutover" in move(old, new, "--no-wait")
    output = move(old, new, status=INCOMPLETE)
    assert "'out' is not migrated: partition 0 has an open transaction at offset 0" in output
    assert "Group 'g' has newer offsets in an open transaction" in output
    assert new.client.committed("g", "t", 0) == (1, "")
    producer.commit()
    wait_until(lambda: old.bounds("out") == [(0, 2)] and old.client.committed("g", "t", 0)[0] == 2)
    move(old, new)
    assert new.client.read("out", 0, 0)[0].value == b"saved"
    assert new.client.committed("g", "t", 0) == (2, "")


def test_the_plan_names_the_transactional_ids(old: Side, new: Side) -> None:
    assert "Transactional" not in move(old, new, "--dry-run")
    for number in range(102):
        TransactionalProducer(old.client, f"idle-{number}")
    TransactionalProducer(old.client, "job").send("t", 0, [b"open"])
    plan = move(old, new, "--dry-run")
    for text in ("id 'idle-0'\n", "id 'job' (open)", "  2 more without"):
        assert text in plan


def test_a_copy_ends_with_a_marker_where_its_source_does(old: Side, new: Side) -> None:
    producer = TransactionalProducer(old.client, "job")
    producer.send("t", 0, [b"2"])
    producer.commit()
    wait_until(lambda: old.bounds("t") == [(0, 4)], what="the marker")
    move(old, new)
    for isolation in (0, 1):
        reply = new.client.call(FETCH, 4, isolation=isolation,
                                topics=one_partition("t", 0, offset=3))
        [batch] = parse_batches(reply.topics[0].partitions[0].records)
        assert (batch.base_offset, bool(batch.attributes & CONTROL), batch.count) == (3, True, 1)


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
                                           "min.cleanable.dirty.ratio": "0", "segment.ms": "1"})
        old.client.produce(topic, 0, [Record(b"old", b"key"), Record(b"old", b"kept")])
    copy_and_kill(old, new)
    for topic, value in changes.items():
        old.client.produce(topic, 0, [Record(value, b"key")])
        old.client.produce(topic, 0, [Record(b"", b"last")])
    wait_until(lambda: [len(old.contents(topic)[0][2]) for topic in changes] == [2, 3])
    output = move(old, new, status=INCOMPLETE)
    assert "'deleted' is not migrated: Kafka has removed 1 key of" in output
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
    output = move(old, new, "--allow-degraded", status=INCOMPLETE)
    assert "limits are lower than Kafka's. --allow-loss" in output
    assert "group 'g' is at offset 1 of partition 0" in output
    assert new.client.committed("g", "t", 0)[0] == -1
    assert new.client.offer("t", 0, [b"early"])[0] == NOT_ENOUGH_REPLICAS
    move(old, new, "--allow-loss")
    assert new.client.committed("g", "t", 0) == (2, "")


@pytest.mark.parametrize("limit", ["max-stored-bytes", "max-queues"])
def test_it_does_not_start_without_space(old: Side, new: Side, limit: str) -> None:
    old.client.create_topic("second")
    new.api.do("PUT", f"vhost-limits/{new.vhost}/{limit}", {"value": 1})
    assert f"but {limit} leaves 1." in move(old, new, status=FAILED)
    assert new.bounds("t") == []


@pytest.mark.slow
def test_compaction_does_not_hide_a_truncation(old: Side, new: Side,
                                               tmp_path: pathlib.Path) -> None:
    def write(topic: str, *values: bytes) -> None:
        for value in values:
            old.client.produce(topic, 0, [Record(value, value[:1])])

    topics = ("truncated", "intact")
    for topic in topics:
        old.client.create_topic(topic, 1, {"cleanup.policy": "compact", "segment.ms": "1",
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
