"""What a restored copy has, what it may not do, and how it undoes a mistake in production."""

import contextlib
import datetime
import functools
import operator
import pathlib
import signal
import time
from typing import Any

import archiving
import pika
import pytest
import timing
from archiving import (
    REFUSED,
    address,
    api,
    await_moment,
    files_in,
    refusal,
    restore,
    status,
)
from catching_up import MIB, Writer, lead
from catching_up import publish as publish_many
from confluent_kafka import Consumer, TopicCollection
from confluent_kafka.admin import AdminClient
from federation import Site
from fleet import Fleet, Node
from injected_bug import publish
from kafka_client import KafkaClient
from kafka_transactions import RETRIABLE, visible_values
from remedies import following
from warren_cluster import wait_until
from wrong_clock import WrongClocks

HOUR_MS = 3_600_000


def kafka_settings(node: Node) -> dict[str, Any]:
    return {"bootstrap.servers": "{}:{}".format(*address(node, "kafka")), "log_level": 0}


@pytest.mark.timing
def test_a_purge_and_a_deleted_topic_are_undone_while_production_runs(
        fleet: Fleet, url: str, tmp_path: pathlib.Path) -> None:
    production, spare = fleet.start(3)[0], fleet.nodes[3]
    production.fill(1)
    archiving.start(production, url)
    with (Writer(production, "busy", "quorum", 200) as writer,
          KafkaClient(address(production, "kafka")) as kafka):
        kafka.create_topic("orders", 2)
        for partition in 0, 1:
            kafka.produce("orders", partition, [b"a", b"b", b"c"])
        kafka.commit("billing", "orders", 1, 2)
        publish(production, "q1", "3")
        before_ms = await_moment(production)
        production.ctl("purge_queue", "q1")
        admin = AdminClient(kafka_settings(production))
        admin.delete_topics(["orders"])["orders"].result(timing.HANG_S)
        await_moment(production)

        assert restore(spare, url, before_ms) == before_ms
        spare.ctl("backup", tmp_path / "saved")
        assert production.bodies("q1") == "" and kafka.committed("billing", "orders", 1)[0] == -1
        production.ctl("restore", "--queue", "q1", tmp_path / "saved")
        production.ctl("restore", "--topic", "orders", tmp_path / "saved")

        assert production.bodies("q1") == "0123"
        assert [visible_values(kafka, "orders", one) for one in (0, 1)] == [[b"a", b"b", b"c"]] * 2
        assert kafka.committed("billing", "orders", 1)[0] == 2
        writer.await_windows(1)
    await_moment(production)
    assert timing.at_most(len(status(production)["gaps"]), 0)  # a stall of 5 s leaves one
    restore(spare.wipe(), url)
    assert spare.bodies("q1") == "0123"
    assert spare.queues()["busy"]["messages_ready"] == writer.confirmed()


def test_kafkas_ids_stay_also_in_a_copy_of_the_copy(fleet: Fleet, url: str) -> None:
    def ids(node: Node) -> list[str]:
        admin = AdminClient(kafka_settings(node))
        topics = admin.describe_topics(TopicCollection(["plain", "topic"])).values()
        return [admin.list_topics(timeout=timing.HANG_S).cluster_id,
                *(str(topic.result(timing.HANG_S).topic_id) for topic in topics)]

    def create(node: Node) -> None:
        with node.connect() as connection, KafkaClient(address(node, "kafka")) as kafka:
            connection.channel().queue_declare("plain", durable=True,
                                               arguments={"x-queue-type": "stream"})
            kafka.create_topic("topic")

    source, copy, unrelated = fleet.nodes[:3]
    for node in source, unrelated:
        create(node.start().ready())
    before = ids(source)
    assert not set(before) & set(ids(unrelated))
    archiving.start(source, f"{url}/first")
    restore(copy, f"{url}/first")
    assert ids(copy) == before
    archiving.start(copy, f"{url}/second")
    restore(copy.wipe(), f"{url}/second")
    assert ids(copy) == before


def values_from(consumer: Consumer, last: bytes) -> list[Any]:
    values: list[Any] = []

    def has_last() -> bool:
        values.extend(one.value() for one in consumer.consume(100, 0.1) if not one.error())
        return last in values

    wait_until(has_last, what=f"the record {last!r}")
    return values


def produce_when_recovered(kafka: KafkaClient, records: list[bytes]) -> int:
    """A partition refuses records with a retriable error until its epoch has risen."""
    def final_answer() -> tuple[int, int] | None:
        answer = kafka.offer("events", 0, records)
        return None if answer[0] in RETRIABLE else answer

    error, offset = wait_until(final_answer, what="the partition's new epoch")
    assert error == 0, error
    return offset


def test_kafkas_consumers_with_default_settings_skip_nothing(fleet: Fleet, url: str) -> None:
    """They have read records that are lost, and new records have taken those offsets."""
    def member(group: str) -> contextlib.closing[Consumer]:
        consumer = Consumer(kafka_settings(node) | {"group.id": group})
        consumer.subscribe(["events"])
        return contextlib.closing(consumer)

    saved, lost, new = ([b"%s %d" % (word, number) for number in range(count)]
                        for word, count in ((b"saved", 10), (b"lost", 5), (b"new", 20)))
    [node] = fleet.start(1, founders=1)
    archiving.start(node, url)
    with KafkaClient(address(node, "kafka")) as kafka, member("running") as running:
        kafka.create_topic("events")
        kafka.produce("events", 0, saved)
        for group in "running", "stopped":
            kafka.commit(group, "events", 0, 0)
        assert values_from(running, saved[-1]) == saved
        moment_ms = await_moment(node)
        kafka.produce("events", 0, lost)
        assert values_from(running, lost[-1]) == lost
        with member("stopped") as stopped:
            assert values_from(stopped, lost[-1]) == saved + lost
        running.pause(partitions := running.assignment())

        restore(node.wipe(), url, moment_ms)
        with KafkaClient(address(node, "kafka")) as again:
            assert produce_when_recovered(again, new) == len(saved)
        running.resume(partitions)
        read = values_from(running, new[-1])
        assert [value for value in read if value not in saved] == new
        with member("stopped") as stopped:
            assert values_from(stopped, new[-1]) == saved + new


def test_time_resumes_at_the_moment_also_on_nodes_that_join(
        fleet: Fleet, url: str, tmp_path: pathlib.Path) -> None:
    source, restored, *joining = fleet.nodes[:4]
    archiving.start(source.start().ready(), url)
    limits = {"ttl": {"x-message-ttl": HOUR_MS}, "expires": {"x-expires": HOUR_MS},
              "expiration": {}, "short": {"x-message-ttl": 3000}}
    with source.connect() as connection, KafkaClient(address(source, "kafka")) as kafka:
        kafka.create_topic("events", settings={"retention.ms": str(HOUR_MS)})
        kafka.produce("events", 0, [b"old"])
        channel = connection.channel()
        channel.confirm_delivery()
        for name, arguments in limits.items():
            channel.queue_declare(name, durable=True, arguments=arguments)
            channel.basic_publish("", name, "old", pika.BasicProperties(
                expiration=str(HOUR_MS) if name == "expiration" else None))
    await_moment(source)
    source.kill()
    clocks = WrongClocks(tmp_path)
    clocks.set(24 * 3600)
    for node in restored, *joining:
        node.within = ["env", f"LD_PRELOAD={clocks.library}"]

    def check(node: Node, records: list[bytes]) -> None:
        with KafkaClient(address(node, "kafka")) as kafka:
            produce_when_recovered(kafka, records[-1:])
            assert visible_values(kafka, "events") == records
        assert [node.bodies(name) for name in limits] == ["old", "old", "old", ""]

    restore(restored, url)
    wait_until(lambda: not restored.queues()["short"]["messages_ready"], what="the short TTL")
    check(restored, [b"old", b"new"])
    for node in joining:
        node.start(f"cluster.join = {restored.address}")
    joining[0].ready().at_rest(3)
    for name in limits:
        lead(joining[0], name)
    restored.kill()
    check(joining[1].ready(), [b"old", b"new", b"newer"])


def test_a_backup_keeps_its_timestamps_in_a_compacted_stream_of_a_restored_cluster(
        fleet: Fleet, url: str, tmp_path: pathlib.Path) -> None:
    def send(channel: Any, key: str) -> None:
        channel.confirm_delivery()
        channel.basic_publish("", "keyed", key, pika.BasicProperties(headers={"key": key}))

    def first_since(hours: int) -> Any:
        with restored.connect() as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=1)
            return next(channel.consume("keyed", inactivity_timeout=timing.HANG_S, arguments={
                "x-stream-offset": sent + datetime.timedelta(hours=hours)}))[2]

    source, restored = fleet.nodes[:2]
    archiving.start(source.start().ready(), url)
    with source.connect() as connection:
        channel = connection.channel()
        channel.queue_declare("keyed", durable=True,
                              arguments={"x-queue-type": "stream", "x-compaction-key": "key"})
        send(channel, "old")
        sent = datetime.datetime.now(datetime.UTC)
        source.ctl("backup", tmp_path / "saved")
        channel.queue_delete("keyed")
    await_moment(source)
    source.kill()
    clocks = WrongClocks(tmp_path)
    clocks.set(24 * 3600)
    restored.within = ["env", f"LD_PRELOAD={clocks.library}"]
    restore(restored, url)
    restored.ctl("restore", "--queue", "keyed", tmp_path / "saved")
    with restored.connect() as connection:
        send(connection.channel(), "new")
    assert (first_since(-1), first_since(1)) == (b"old", b"new")


def test_an_interrupted_restore_serves_nobody_and_can_be_repeated(fleet: Fleet, url: str) -> None:
    def interrupt(interruption: signal.Signals) -> bool:
        """Returns false if the restore was complete before that."""
        archiving.begin_restore(node, url)
        wait_until(lambda: "restoring cluster" in node.log(), interval=0.001, what="the restore")
        node.process.send_signal(interruption)
        node.process.wait(timing.HANG_S)
        if (node.data / "store.restoring").exists():
            return True
        node.wipe()
        return False

    source, node = fleet.nodes[:2]
    archiving.start(source.start().ready(), url)
    publish_many(source, "backlog", "quorum", 128, MIB)
    await_moment(source)
    source.kill()
    for interruption, code in (signal.SIGKILL, -signal.SIGKILL), (signal.SIGTERM, 0):
        assert timing.repeat_after_stall(functools.partial(interrupt, interruption), operator.not_)
        assert node.process.returncode == code and not archiving.RESTORED.search(node.log())
        assert "store.restoring" in refusal(node.start())
    restore(node, url)
    assert node.queues()["backlog"]["messages_ready"] == 128


def test_a_restore_never_replaces_data(fleet: Fleet, url: str) -> None:
    source, node = fleet.nodes[:2]
    source.start().ready().fill(1)
    moment_ms = archiving.start(source, url)
    before = files_in(source.kill().data)
    assert str(source.data) in refusal(archiving.begin_restore(source, url))
    assert files_in(source.data) == before

    restore(node, url)
    publish(node, "q1", "3")
    assert archiving.begin_restore(node, url).ready().bodies("q1") == "0123"
    assert str(node.data) in refusal(archiving.begin_restore(node, url, moment_ms))
    assert node.start().ready().bodies("q1") == "0123"


def test_a_service_that_keeps_the_variable_restores_no_second_cluster(
        fleet: Fleet, url: str) -> None:
    source, one, two, three = fleet.nodes[:4]
    source.start().ready().fill(1)
    archiving.start(source, url)
    source.kill()
    one.within = ["env", f"WARREN_RESTORE_ARCHIVE={url}"]
    founders = [f"cluster_formation.classic_config.nodes.{node.number} = {node.name}:"
                f"{node.port + 20000}" for node in (one, two, three)]
    one.start(*founders).says("which may already have the restored cluster")
    for node in two, three:
        node.start(*founders)
    publish(one.ready(), "q1", "3")
    one.at_rest(3)

    for node in one, two, three:
        node.kill()
    one.wipe().starts_and_says("which may already have the restored cluster")
    for node in two, three:
        node.start()
    # A member that is still loading its store makes the node refuse, and its service restarts it.
    def has_joined() -> bool:
        if one.process.poll() is not None:
            one.start()
        return "It joins that cluster again" in one.log()

    wait_until(has_joined, what="the node to find its cluster")
    assert one.ready().bodies("q1") == "0123" and len(archiving.RESTORED.findall(one.log())) == 1


def test_a_time_before_the_archive_and_an_empty_folder_are_refused(fleet: Fleet, url: str) -> None:
    source, node = fleet.nodes[:2]
    assert f"{url}: there is no archive" in refusal(archiving.begin_restore(node, url))
    early_ms = archiving.now_ms() - 1000
    archiving.start(source.start().ready(), url)
    oldest = archiving.time_text(status(source)["oldest_ms"])
    assert oldest in refusal(archiving.begin_restore(node, url, early_ms))
    assert oldest in source.ctl("verify_archive", "--until", archiving.time_text(early_ms),
                                code=REFUSED)


@pytest.mark.parametrize("wrong", ["s3://hidden:hidden@backups/orders", "s3:hidden@backups",
                                   "s3://backups/orders?X-Amz-Signature=hidden"])
def test_a_refused_url_is_not_logged(fleet: Fleet, wrong: str) -> None:
    node = fleet.nodes[0]
    assert "the archive's URL must" in refusal(archiving.begin_restore(node, wrong))
    assert "hidden" not in node.log()


@pytest.mark.parametrize("is_copy", [False, True], ids=["second cluster", "restored copy"])
def test_another_cluster_writes_nothing(fleet: Fleet, url: str, folder: pathlib.Path,
                                        is_copy: bool) -> None:
    source, other = fleet.nodes[:2]
    source.start().ready().fill(1)
    archiving.start(source, url)
    source.kill()
    before = files_in(folder)
    if is_copy:
        restore(other, url)
    else:
        other.start().ready()
    other.fill(1)
    assert "another cluster" in other.ctl("start_archive", url, code=REFUSED)
    # Its own archive shows that it has had the time to write.
    assert status(other)["state"] == "off"
    (own := folder.with_name("own")).mkdir()
    archiving.start(other, f"file:{own}")
    assert files_in(folder) == before
    publish(source.start().ready(), "q1", "3")
    await_moment(source)
    restore(other.wipe(), url)
    assert other.bodies("q1") == "0123"


def test_shovels_and_links_of_the_copy_stay_paused(fleet: Fleet, url: str) -> None:
    source, partner, node = fleet.nodes[:3]
    source.start().ready()
    partner.start().ready().ctl("set_cluster_name", "partner")
    remote, production, copy = (Site(one.port, "/") for one in (partner, source, node))
    remote.channel.queue_declare("jobs", durable=True)
    remote.channel.exchange_declare("news", "topic", durable=True)
    production.set_shovel("jobs", src_uri=remote.uri, src_queue="jobs", dest_queue="jobs")
    production.bound_queue("news", "news")
    production.set_upstream("partner", remote)
    production.set_policy("federated", "^news$", "exchanges")
    production.wait_for_shovel()
    remote.wait_for_binding("news", "#")
    archiving.start(source, url)
    source.kill()
    wait_until(lambda: len(remote.api.get("connections")) == 1, what="only the test's connection")
    remote.publish("", "jobs", b"job")
    remote.publish("news", "key", b"news")

    def check_paused() -> None:
        assert "resume_links" in str(copy.wait_for_shovel("paused"))
        assert "resume_links" in str(copy.wait_for_links(status="paused"))
        time.sleep(1.5)  # longer than their reconnect delays
        assert len(remote.api.get("connections")) == 1 and remote.depth("jobs") == 1
        assert status(node)["links_paused"] and node.bodies("news") == ""

    moment_ms = restore(node, url)
    assert status(node)["restored_ms"] == moment_ms
    check_paused()
    node.kill().start().ready()
    check_paused()
    with following(api(node), "links_paused"):
        node.ctl("resume_links")
    assert [copy.receive(name, 1)[0].body for name in ("jobs", "news")] == [b"job", b"news"]
    assert not status(node)["links_paused"]
    node.ctl("resume_links", code=REFUSED)
