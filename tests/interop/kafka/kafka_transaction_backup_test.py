"""Backups, restores, migrations and forced recoveries respect Kafka's transactions."""

import contextlib
import itertools
import re
import shutil
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import pika
import pytest
import timing
from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from house import Place
from kafka_client import KafkaClient, one_partition
from kafka_cluster import KafkaCluster
from kafka_moves import DELETE_RECORDS, DELETE_TOPICS, new_vhost, start_move
from kafka_peer import Record
from kafka_transactions import TransactionalProducer, visible_values
from management_proxy import proxy_to
from warren_cluster import CTL, HTTP_OFFSET, wait_until

SETTINGS = ["kafka.advertised_host=127.0.0.1", "kafka.group_initial_rebalance_delay=0",
            "warren.cleaner_interval_ms=50", "warren.cleaner_min_age_ms=0"]
COMPACTED = {"cleanup.policy": "compact", "delete.retention.ms": "0",
             "min.cleanable.dirty.ratio": "0", "segment.ms": "1"}
TIMED_OUT, UNKNOWN_PRODUCER, FENCED, INCOMPLETE, UNAVAILABLE = 7, 49, 90, 65, 69


# A backup of the shared cluster would copy the topics of all other tests, and pause their cleaner.
@pytest.fixture(scope="module")
def cluster():
    with KafkaCluster(nodes=1, settings=SETTINGS) as one:
        yield one


@pytest.fixture(scope="module")
def second():
    with KafkaCluster(nodes=1, settings=[*SETTINGS, "cluster_name=second"]) as one:
        yield one


@pytest.fixture
def old(cluster):
    with new_vhost(cluster) as side:
        side.client.create_topic("in", settings={"retention.ms": "-1"})
        side.client.create_topic("out", 2, {"retention.ms": "-1"})
        yield side


@pytest.fixture
def new(second):
    with new_vhost(second) as side:
        yield side


def ctl(node, *arguments, code=0):
    done = subprocess.run([CTL, "--node", node, *arguments], text=True, capture_output=True,
                          check=False, timeout=3 * timing.HANG_S)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout + done.stderr


def back_up(side, folder, before=None):
    """`before` maps a part of a path to what runs before the first such request."""
    actions = dict(before or {})

    def admits(path):
        for part in [one for one in list(actions) if one in path]:
            actions.pop(part)()
        return True

    with proxy_to(side.cluster.http_address(1), admits) as node:
        output = ctl(node, "backup", "--share", "100", folder)
    assert not actions
    return output


def restore(source, target, folder, *options):
    renaming = [] if source is target else ["--to-vhost", target.vhost]
    return ctl(target.cluster.http_address(1), "restore", "--vhost", source.vhost,
               *renaming, *options, folder)


def write(producer, value, offset=None):
    for partition in (0, 1):
        producer.send("out", partition, [value])
    if offset is not None:
        producer.send_offset("group", "in", 0, offset)
    return producer


def expect(side, *values, topic="out"):
    def read():
        return [visible_values(side.client, topic, partition) for partition in (0, 1)]

    wait_until(lambda: min(map(len, read())) >= len(values), what="the markers")
    assert read() == [list(values)] * 2


def try_trim(side, offset=0):
    reply = side.client.call(DELETE_RECORDS, 1, topics=one_partition("in", 0, offset=offset))
    return reply.topics[0].partitions[0].error


def settings_of(side):
    return {"bootstrap.servers": side.cluster.bootstrap_servers(), "sasl.mechanism": "PLAIN",
            "security.protocol": "SASL_PLAINTEXT", "sasl.username": f"{side.vhost}:guest",
            "sasl.password": "guest"}


def read_to_end(side, topic, start):
    """librdkafka's committed records of the first partition."""
    with contextlib.closing(Consumer({**settings_of(side), "group.id": "reader",
                                      "fetch.wait.max.ms": 10,
                                      "enable.partition.eof": True})) as consumer:
        consumer.assign([TopicPartition(topic, 0, start)])
        while not (record := consumer.poll(timing.HANG_S)).error():
            yield record
        assert record.error().code() == KafkaError._PARTITION_EOF


def test_what_commits_after_the_cut_is_aborted_until_the_next_backup(old, new, tmp_path):
    old.client.produce("in", 0, [b"input"] * 3)
    one, other = (TransactionalProducer(old.client, name) for name in ("one", "other"))
    write(one, b"aborted").abort()
    write(one, b"open")
    write(other, b"behind", 1).commit()
    one.send_offset("group", "in", 0, 2)
    trims = []

    def continue_after_cut():
        one.commit()
        write(other, b"late", 3).commit()
        write(one, b"last")
        trims.append(try_trim(old, 3))

    assert "complete: 5 messages" in back_up(old, tmp_path, {"/pause/": continue_after_cut})
    assert [*trims, try_trim(old, 3)] == [TIMED_OUT, 0]
    assert "intact" in ctl(old.cluster.http_address(1), "verify_backup", tmp_path)
    assert "Restored 5 messages" in restore(old, new, tmp_path)
    expect(new, b"behind")
    assert [record.value() for record in read_to_end(new, "out", 0)] == [b"behind"]
    assert len(visible_values(new.client, "out", committed=False)) == 5
    assert new.client.committed("group", "in", 0)[0] == 1

    one.peer = new.client
    assert one.offer("out", 0, [b"fenced"]).error != 0
    assert one.end(True).error == UNKNOWN_PRODUCER
    write(TransactionalProducer(new.client, "one"), b"again").commit()
    expect(new, b"behind", b"again")

    back_up(old, tmp_path)
    with new_vhost(new.cluster) as newer:
        assert "incomplete" not in restore(old, newer, tmp_path)
        expect(newer, b"open", b"behind", b"late")
        assert newer.client.committed("group", "in", 0)[0] == 3


def test_a_hold_ends_by_itself_and_the_backup_notices(old, new, tmp_path):
    producer = TransactionalProducer(old.client, "one")
    write(producer, b"first").commit()
    write(producer, b"held")
    # The request for the trims is the first within the hold.
    assert "did not pause" in back_up(old, tmp_path, {"/trims": producer.commit})
    restore(old, new, tmp_path)
    expect(new, b"first", b"held")
    for body in ({}, {"hold_ms": -1}, {"hold_ms": 2**32}):
        assert old.api.ask("PUT", "warren/backup/commits/1", body).status == 400


def test_a_backup_does_not_end_the_pause_of_another(old, tmp_path):
    write(TransactionalProducer(old.client, "one"), b"first").commit()
    trims = []

    def overtake():
        back_up(old, tmp_path / "second")
        trims.append(try_trim(old))

    back_up(old, tmp_path / "first", {"/pause/": overtake})
    assert [*trims, try_trim(old)] == [TIMED_OUT, 0]


def test_a_restored_compacted_topic_is_cleaned_and_saved_again(old, new, tmp_path):
    old.client.create_topic("keys", 1, COMPACTED)
    one, other = (TransactionalProducer(old.client, name) for name in ("one", "other"))
    old.client.produce("keys", 0, [Record(b"kept", b"a"), Record(b"replaced", b"b")])
    one.send("keys", 0, [Record(None, b"a")])
    other.send("keys", 0, [Record(b"new", b"b")])
    other.commit()
    back_up(old, tmp_path / "first", {"/pause/": one.commit})
    restore(old, new, tmp_path / "first")
    wait_until(lambda: visible_values(new.client, "keys") == [b"kept", b"new"])
    back_up(new, tmp_path / "second")
    with new_vhost(old.cluster) as last:
        restore(new, last, tmp_path / "second")
        assert [(record.offset(), record.value()) for record in read_to_end(last, "keys", -2)] == [
            (0, b"kept"), (3, b"new")]


def test_an_application_resumes_with_exact_results(old, new, tmp_path):
    stop = threading.Event()

    def run_load():
        producer = TransactionalProducer(old.client, "application", version=2)
        old.client.produce("in", 0, [b"0"])
        for number in itertools.takewhile(lambda _: not stop.is_set(), range(5000)):
            old.client.produce("in", 0, [b"%d" % (number + 1)])
            write(producer, b"%d" % number, number + 1).commit()

    with ThreadPoolExecutor() as pool:
        load = pool.submit(run_load)
        try:
            wait_until(lambda: load.done() or (old.bounds("in")[0][1] or 0) > 3)
            back_up(old, tmp_path)
        finally:
            stop.set()
        load.result()
    restore(old, new, tmp_path)
    producer = Producer({**settings_of(new), "transactional.id": "application"})
    producer.init_transactions(timing.HANG_S)
    producer.begin_transaction()
    for record in read_to_end(new, "in", new.client.committed("group", "in", 0)[0]):
        for partition in (0, 1):
            producer.produce("out", record.value(), partition=partition)
    producer.commit_transaction(timing.HANG_S)
    expect(new, *visible_values(new.client, "in"))


def test_a_resumed_restore_appends_beside_a_live_transaction(old, tmp_path):
    producer = TransactionalProducer(old.client, "one")
    large = bytes(3 << 20)  # so that the restore takes several requests
    write(producer, b"saved").commit()
    for _ in range(2):
        producer.send("out", 0, [large])
    producer.abort()
    write(producer, b"open")
    back_up(old, tmp_path)
    requests, options = itertools.count(), ["--queue", "out-0", "--append"]
    with (proxy_to(old.cluster.http_address(1),
                   lambda path: "/restore?" not in path or next(requests) == 0) as node,
          subprocess.Popen([CTL, "--node", node, "restore", "--vhost", old.vhost, *options,
                            tmp_path]) as command):
        try:
            wait_until(lambda: (old.bounds("out")[0][1] or 0) > 6, what="the first rows")
        finally:
            command.kill()
    assert "Resuming" in restore(old, old, tmp_path, *options)
    expect(old, b"saved")
    write(producer, b"more").commit()
    wait_until(lambda: visible_values(old.client, "out") == [b"saved", b"open", b"saved", b"more"])


def test_a_replaced_topic_aborts_its_writers_and_keeps_what_is_committed(old, tmp_path):
    one, other, reader = (TransactionalProducer(old.client, name) for name in "abc")
    write(one, b"saved").commit()
    old.client.commit("group", "out", 0, 1)
    back_up(old, tmp_path)
    old.change(DELETE_TOPICS, names=["out"])
    old.client.create_topic("out", 2)
    one = TransactionalProducer(old.client, "a")
    write(one, b"open").send("in", 0, [b"open"])
    write(other, b"aborted").abort()
    write(other, b"newer").commit()
    reader.send_offset("group", "out", 0, 0)

    output = restore(old, old, tmp_path, "--topic", "out")
    assert "may now be incomplete" in output
    copy = re.search("now in topic '(.*?)'", output)[1]
    assert one.end(True).error == FENCED
    reader.commit()
    assert old.client.committed("group", "out", 0)[0] == 1
    assert [record.value() for record in read_to_end(old, copy, -2)] == [b"newer"]
    old.client.produce("in", 0, [b"plain"])
    assert visible_values(old.client, "in") == [b"plain"]
    write(TransactionalProducer(old.client, "a"), b"again").commit()
    expect(old, b"saved", b"again")


def test_a_replaced_topic_confirms_only_what_its_copy_gets(old, tmp_path):
    back_up(old, tmp_path)
    old.change(DELETE_TOPICS, names=["in"])
    old.client.create_topic("in")
    confirmed = []

    def publish(path):
        if "/restore/topics/" in path:
            with contextlib.suppress(pika.exceptions.NackError):
                channel.basic_publish("in", "0", path)
                confirmed.append(path.encode())
        return True

    with (old.cluster.connect(1, virtual_host=old.vhost) as connection,
          proxy_to(old.cluster.http_address(1), publish) as node):
        channel = connection.channel()
        channel.confirm_delivery()
        output = ctl(node, "restore", "--vhost", old.vhost, "--topic", "in", tmp_path)
        assert visible_values(old.client, re.search("now in topic '(.*?)'", output)[1]) == confirmed
        channel.basic_publish("in", "0", b"", pika.BasicProperties(headers={"x-delay": 10**7}))
    assert "1 delayed or" in ctl(old.cluster.http_address(1), "restore", "--vhost", old.vhost,
                                 "--topic", "in", tmp_path, code=INCOMPLETE)


def test_a_restored_consumer_skips_nothing_whose_result_is_missing(old, new, tmp_path):
    def store(consumer, offset):
        old.api.do("PUT", f"queues/{old.vhost}/in-0/offsets",
                   {"consumer": consumer, "offset": offset})

    def process_more(path):
        if "queue_ids" in path:  # the pause has begun, so other groups may be copied already
            old.client.produce("in", 0, [b"late"])
            for consumer in "known", "new":
                store(consumer, 4)
        return True

    old.client.produce("in", 0, [b"input"] * 3)
    store("known", 1)
    with proxy_to(old.cluster.http_address(1), process_more) as node:
        ctl(node, "backup", "--share", "100", tmp_path)
    restore(old, new, tmp_path)
    rows = new.api.get(f"queues/{new.vhost}/in-0/offsets")
    assert {row["consumer"]: row["offset"] for row in rows} == {"known": 1}


@pytest.mark.parametrize(("scheme", "tries_early"), [
    ("kafka", True), ("amqp", False), pytest.param("amqp", True, marks=pytest.mark.slow)])
def test_a_migration_copies_only_committed_records(old, second, scheme, tries_early):
    one, other = (TransactionalProducer(old.client, name) for name in ("one", "other"))
    write(one, b"first").commit()
    write(one, b"open")
    write(other, b"behind").commit()
    port = old.cluster.port(1)
    Place(second.port(1), second.port(1) + HTTP_OFFSET, old.vhost).make()
    amqp_uri = Place(port, port + HTTP_OFFSET, old.vhost).uri
    source = [amqp_uri, "--no-wait"] if scheme == "amqp" else [
        f"kafka://{old.vhost}%3Aguest:guest@{old.cluster.bootstrap_servers()}",
        "--vhost", old.vhost, "--grace", "0"]
    command = [second.http_address(1), "move_from", *source]
    if tries_early:
        assert "open transaction at offset 2" in ctl(*command, code=INCOMPLETE)
    one.abort()
    expect(old, b"first", b"behind")
    ctl(*command)
    with KafkaClient(second.kafka_address(1)).log_in(f"{old.vhost}:guest") as client:
        assert client.produce("out", 0, [b"new"]) == 6
        assert [(record.offset, record.value) for record in client.read("out", 0, 6)] == [
            (0, b"first"), (3, b"behind"), (6, b"new")]


@pytest.mark.slow
def test_a_migration_tells_aborted_tombstones_from_missed_ones(old, new):
    for topic in ("aborted", "missed"):
        old.client.create_topic(topic, 1, COMPACTED)
        old.client.produce(topic, 0, [Record(b"value", b"key")])
    producer = TransactionalProducer(old.client, "one")
    # A second run would compare the keys even without a gap.
    with start_move(old, new, "--grace", "3600") as command:
        command.says("caught up")
        command.process.send_signal(signal.SIGSTOP)
        producer.send("aborted", 0, [Record(None, b"key")])
        producer.abort()
        old.client.produce("missed", 0, [Record(None, b"key")])
        producer.send("missed", 0, [Record(b"open", b"other")])
        wait_until(lambda: visible_values(old.client, "missed") == [])
        command.process.send_signal(signal.SIGCONT)
        command.says("'missed' is not migrated: Kafka has removed 1 key of", timing.HANG_S)
    assert "'aborted' is not migrated" not in command.output


def test_a_forced_recovery_leaves_no_transaction_open():
    """Each group has one replica, so some transactions lose their coordinator."""
    names, partitions = [f"id-{number}" for number in range(8)], range(4)
    with KafkaCluster(nodes=3, settings=[*SETTINGS, "cluster_name=lost",
                                         "warren.replicas=1"]) as cluster:
        cluster.wait_for_leaders(1)
        with KafkaClient(cluster.kafka_address(1)) as client:
            client.create_topic("t", len(partitions))
            producers = [TransactionalProducer(client, name) for name in names]
            for producer, partition in itertools.product(producers, partitions):
                producer.send("t", partition, [b"undecided"])
                producer.send_offset(f"group-{partition}", "t", 0, 1)
        cluster.kill(3)
        cluster.ctl(1, "force_recovery", "lost")
        with KafkaClient(cluster.kafka_address(1)) as client:
            for producer in producers:
                producer.peer = client
            assert {producer.end(True).error for producer in producers} == {FENCED,
                                                                            UNKNOWN_PRODUCER}
            for name in names:
                producer = TransactionalProducer(client, name)
                for partition in partitions:
                    producer.send("t", partition, [b"new"])
                producer.commit()
            assert any(b"undecided" in visible_values(client, "t", one, False)
                       for one in partitions)
            wait_until(lambda: all(visible_values(client, "t", one) == [b"new"] * len(names)
                                   for one in partitions), what="the end of the orphans")
        for partition in partitions:  # librdkafka waits for pending offsets
            with contextlib.closing(Consumer({"bootstrap.servers": cluster.bootstrap_servers(1),
                                              "group.id": f"group-{partition}"})) as consumer:
                [stored] = consumer.committed([TopicPartition("t", 0)], timing.HANG_S)
                assert stored.error is None and stored.offset < 0


@pytest.mark.slow
def test_a_lost_commit_marker_is_written_again(tmp_path):
    """The disk of node 2 goes back to a moment at which all transactions were open."""
    with KafkaCluster(nodes=3, settings=[*SETTINGS, "cluster_name=lost",
                                         "warren.replicas=1"]) as cluster:
        cluster.wait_for_leaders(1)
        with KafkaClient(cluster.kafka_address(1)) as client:
            client.create_topic("t", 8)
            partition = next(one for one in range(8) if cluster.leader_of(f"t-{one}") == 2)
            producers = [TransactionalProducer(client, f"id-{number}") for number in range(8)]
            for producer in producers:
                producer.send("t", partition, [b"decided"])
            client.produce("t", partition, [b"last"])
            cluster.kill(2)
            [store] = (cluster.data / "node2").glob("**/store")
            before = shutil.copytree(store, tmp_path / "before")
            cluster.resume(2)
            for producer in producers:
                producer.commit()
        cluster.kill(2)
        shutil.rmtree(store)
        shutil.move(before, store)
        cluster.resume(2)
        cluster.kill(3)
        cluster.ctl(1, "force_recovery", "lost")
        with KafkaClient(cluster.kafka_address(1)) as client:
            wait_until(lambda: b"last" in visible_values(client, "t", partition))
            # Only the coordinators on node 1 have kept their decisions.
            assert 0 < visible_values(client, "t", partition).count(b"decided") < len(producers)


@pytest.mark.slow
def test_a_backup_fails_if_its_pause_of_trims_expires(old, tmp_path):
    write(TransactionalProducer(old.client, "one"), b"first").commit()
    requests, expired = itertools.count(), threading.Event()

    def admits(path):
        if "/pause/" in path and not expired.is_set():
            wait_until(lambda: try_trim(old) == 0)
            expired.set()
        return "/trims" not in path or next(requests) == 0 or expired.is_set()

    with proxy_to(old.cluster.http_address(1), admits) as node:
        assert "DeleteRecords has expired" in ctl(node, "backup", tmp_path, code=UNAVAILABLE)


@pytest.mark.slow
def test_a_cut_survives_the_loss_of_a_leader(new, tmp_path):
    with KafkaCluster(nodes=3, settings=SETTINGS) as three, new_vhost(three) as old:
        old.client.create_topic("out", 2)
        producers = [TransactionalProducer(old.client, f"id-{number}") for number in range(6)]
        write(producers[0], b"first").commit()
        for producer in producers:
            write(producer, b"late")
        three.wait_for_preferred_leaders()
        back_up(old, tmp_path, {"/trims": lambda: three.kill(2),
                                "/pause/": lambda: [one.commit() for one in producers]})
        expect(old, b"first", *[b"late"] * len(producers))
    restore(old, new, tmp_path)
    expect(new, b"first")


@pytest.mark.slow
def test_a_hold_that_expires_beside_an_unavailable_group_is_repeated(old, new, tmp_path):
    producers = [TransactionalProducer(old.client, f"id-{number}") for number in range(4)]
    write(producers[0], b"first").commit()
    for producer in producers:
        write(producer, b"held")
    used = {str(row["group"]) for row in old.api.get("definitions?queue_ids=true")["queues"]}
    lost = max(set(old.api.get("warren/backup")["groups"]) - used)

    def admits(path):
        while "/trims" in path and producers:
            producers.pop().commit()
        return bool(producers) or not re.search(rf"/(groups|commits)/{lost}\b", path)

    with proxy_to(old.cluster.http_address(1), admits) as node:
        output = ctl(node, "--timeout", "10", "backup", tmp_path, code=INCOMPLETE)
    assert f"without group {lost}" in output and "did not pause" in output
    restore(old, new, tmp_path, "--topic", "out")
    expect(new, b"first", *[b"held"] * 4)
