"""Clients keep running while a restore or a forced recovery takes a topic's newest records away."""

import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
import timing
from confluent_kafka import TopicPartition
from confluent_kafka.admin import AdminClient
from kafka_client import ERROR, NEVER, OFFSET_FETCH, THROTTLE, KafkaClient, by_topic, one_partition
from kafka_cluster import KafkaCluster
from kafka_group_peer import ILLEGAL_GENERATION, UNKNOWN_MEMBER, ConsumerMember, Member
from kafka_peer import INT32, INT64, STRING, Api, Record
from management import Management
from warren_cluster import CTL, HTTP_OFFSET, wait_until

EPOCH_END = Api(23, NEVER, [by_topic(("current", INT32, "0+", -1), ("epoch", INT32))],
                [THROTTLE, ("topics", [("name", STRING), ("partitions", [
                    ERROR, ("index", INT32), ("epoch", INT32), ("end", INT64)])])])
UNKNOWN_TOPIC, NOT_LEADER, LOADING, FENCED = 3, 6, 14, 74
SETTINGS = ["kafka.advertised_host=127.0.0.1", "kafka.group_initial_rebalance_delay=0"]


@pytest.fixture(scope="module")
def cluster():
    with KafkaCluster(nodes=1, settings=SETTINGS) as one:
        yield one


@pytest.fixture
def client(cluster):
    with KafkaClient(cluster.kafka_address(1)) as one:
        yield one


def epoch_end(client, topic, epoch=2**31 - 1, **values):
    asked = one_partition(topic, 0, epoch=epoch, **values)
    return client.call(EPOCH_END, 2, topics=asked).topics[0].partitions[0]


def delete(cluster, topic):
    admin = AdminClient({"bootstrap.servers": cluster.bootstrap_servers()})
    admin.delete_topics([topic])[topic].result(timing.HANG_S)


def back_up(cluster, folder):
    cluster.ctl(1, "backup", "--share", "100", str(folder))


def restore(cluster, topic, folder, *options, code=0):
    done = subprocess.run([CTL, "--node", cluster.http_address(1), "restore", "--topic", topic,
                           *options, folder], text=True, capture_output=True, check=False,
                          timeout=2 * timing.HANG_S)
    assert done.returncode == code, done
    return done.stdout + done.stderr


def send(producer, topic, value, count):
    errors = []
    for _ in range(count):
        producer.produce(topic, value, on_delivery=lambda error, _: errors.append(error))
    producer.flush(timing.HANG_S)
    assert errors == [None] * count


def values_from(consumer, count):
    values = []

    def has_all():
        values.extend(one.value() for one in consumer.consume(count, 0.1) if not one.error())
        return len(values) >= count

    wait_until(has_all, what=f"{count} records")
    return values


def test_running_clients_continue_at_the_end_of_the_backup(cluster, client, name, producer,
                                                           consumer, tmp_path):
    client.create_topic(name)
    writer = producer({"enable.idempotence": True})
    reader = consumer({"auto.offset.reset": "latest"})
    reader.assign([TopicPartition(name, 0, 0)])
    send(writer, name, b"saved", 10)
    back_up(cluster, tmp_path)
    send(writer, name, b"lost", 5)
    values_from(reader, 15)
    epochs = [0]
    for value in (b"new", b"newer"):
        reader.pause(reader.assignment())
        delete(cluster, name)
        restore(cluster, name, tmp_path)
        send(writer, name, value, 20)
        reader.resume(reader.assignment())
        assert values_from(reader, 20) == [value] * 20
        assert epoch_end(client, name, current=epochs[-1]).error == FENCED
        epochs.append(epoch_end(client, name).epoch)
    assert epochs == sorted(set(epochs))


@pytest.mark.parametrize("settings", [
    pytest.param({"heartbeat.interval.ms": 100}, id="classic"),
    pytest.param({"group.protocol": "consumer"}, id="consumer", marks=pytest.mark.slow)])
def test_a_running_group_continues_at_its_restored_offset(cluster, client, name, consumer,
                                                          tmp_path, settings):
    saved = [b"%d" % number for number in range(10)]
    client.create_topic(name)
    client.produce(name, 0, saved)
    client.commit(name, name, 0, 2)
    client.commit(f"{name}-ahead", name, 0, 15)
    back_up(cluster, tmp_path)
    delete(cluster, name)
    client.create_topic(name)
    client.produce(name, 0, [b"newer"] * 7)
    reader = consumer(settings)
    reader.subscribe([name])
    values_from(reader, 7)
    with ThreadPoolExecutor() as pool:
        restored = pool.submit(restore, cluster, name, tmp_path)
        assert values_from(reader, 8) == saved[2:]
        restored.result()
    assert client.committed(f"{name}-ahead", name, 0)[0] == 10


def test_a_recreated_topic_makes_way_and_keeps_its_records(cluster, client, name, tmp_path):
    client.create_topic(name, 3, {"cleanup.policy": "compact"})
    client.produce(name, 2, [Record(key=b"a", value=b"1"), Record(key=b"b", value=b"2")])
    client.commit(name, name, 2, 1)
    with cluster.connect(1) as connection:
        connection.channel().exchange_bind("amq.fanout", name, "0")
    back_up(cluster, tmp_path)
    delete(cluster, name)
    client.create_topic(name, 4)
    newer = [b"small", bytes(3 << 20)]
    for value in newer:
        client.produce(name, 3, [value])
    client.commit(name, name, 2, 0)

    copy = re.search("now in topic '(.*?)'", restore(cluster, name, tmp_path))[1]
    assert [one.value for one in client.read(copy, 3, 1)] == newer
    assert [one.value for one in client.read(name, 2, 1)] == [b"1", b"2"]
    assert client.committed(name, name, 2)[0] == 1
    assert client.settings_of(name, "cleanup.policy") == {"cleanup.policy": "compact"}
    assert len(cluster.http(1, f"/api/exchanges/%2F/{name}/bindings/source")) == 4
    assert "delete the topic first" in restore(cluster, name, tmp_path, code=65)
    delete(cluster, copy)


def test_an_unfinished_restore_keeps_clients_away(cluster, client, name, tmp_path):
    client.create_topic(name)
    client.produce(name, 0, [b"saved"])
    client.commit(name, name, 0, 1)
    back_up(cluster, tmp_path)
    delete(cluster, name)
    client.create_topic(name)
    client.produce(name, 0, [b"newer"])
    cluster.ctl(1, "set_vhost_limits", json.dumps({"max-queues": 0}))
    try:
        assert "--abandon" in restore(cluster, name, tmp_path, code=65)
        restore(cluster, name, tmp_path, "--abandon")
        assert client.produce(name, 0, [b"newest"]) == 1
        restore(cluster, name, tmp_path, code=65)
    finally:
        cluster.ctl(1, "clear_vhost_limits")
    assert client.offer(name, 0, [b"refused"])[0] == epoch_end(client, name).error == NOT_LEADER
    offsets = client.call(OFFSET_FETCH, 1, group=name, topics=[{"name": name, "partitions": [0]}])
    assert offsets.topics[0].partitions[0].error == LOADING
    classic, member = Member(client, f"{name}-a", name), ConsumerMember(client, name, name, "m")
    classic.join_alone()
    member.poll()
    assert (classic.commit(1), member.commit(1)) == (ILLEGAL_GENERATION, UNKNOWN_MEMBER)
    assert f"unfinished restore, such as '{name}'" in str(cluster.http(1, "/api/warren/problems"))
    assert "Resuming" in restore(cluster, name, tmp_path)
    assert [one.value for one in client.read(name, 0, 0)] == [b"saved"]


def test_messages_that_arrive_during_a_restore_belong_to_the_new_epoch(cluster, client, name):
    """These are the requests of release 0.5, which gives no permits."""
    client.create_topic(name)
    first = epoch_end(client, name).epoch
    for _ in range(5):
        client.produce(name, 0, [b"saved"] * 3)
    api, journal = Management(cluster.port(1) + HTTP_OFFSET), "warren/backup/restore/journals/test"
    names = [{"vhost": "/", "name": f"{name}-0"}]
    api.do("PUT", journal, {})
    api.do("POST", f"{journal}/locks", {"names": names, "saved_epoch": 0})
    with cluster.connect(1) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for _ in range(7):
            channel.basic_publish(name, "0", b"new")
    api.do("POST", "warren/backup/restore/epochs", {"names": names, "started_ms": 1})
    api.do("DELETE", journal)
    assert [epoch_end(client, name, first).end, epoch_end(client, name).end] == [15, 22]


def test_the_epochs_rise_in_a_new_cluster_and_in_a_forced_recovery(cluster, client, name, tmp_path):
    client.create_topic(name)
    first = epoch_end(client, name).epoch
    for _ in range(2):
        client.produce(name, 0, [b"saved"] * 2)
        back_up(cluster, tmp_path)
        delete(cluster, name)
        restore(cluster, name, tmp_path)
    old = epoch_end(client, name).epoch
    producer = {"producer_id": 7, "producer_epoch": 0}
    with KafkaCluster(nodes=3, settings=[*SETTINGS, "cluster_name=second"]) as second:
        restore(second, name, tmp_path)
        with KafkaClient(second.kafka_address(1)) as other:
            restored = epoch_end(other, name).epoch
            assert restored > old
            other.commit(name, name, 0, 9)  # as if it had read records that are lost
            assert [epoch_end(other, name, epoch).end for epoch in (first, old)] == [2, 4]
        second.kill(3)  # so that node 1 has the next record
        second.wait_for_leaders(1)
        with KafkaClient(second.kafka_address(1)) as other:
            wait_until(lambda: other.offer(name, 0, [b"kept"], base_sequence=0, **producer)[0] == 0,
                       what="a stored record")
        second.kill(2)
        second.ctl(1, "force_recovery", "second")
        with KafkaClient(second.kafka_address(1)) as other:
            wait_until(lambda: other.offer(name, 0, [b"new"], base_sequence=9, **producer)[0] == 0,
                       what="the producer to resume after the batches that it has lost")
            assert epoch_end(other, name).epoch > restored
            assert [epoch_end(other, name, epoch).end for epoch in (first, restored)] == [2, 5]
            assert other.committed(name, name, 0)[0] == 5


def test_a_running_consumer_reads_a_recreated_topic_from_its_start(cluster, client, name, consumer):
    client.create_topic(name)
    client.produce(name, 0, [b"old"] * 5)
    old_epoch = epoch_end(client, name).epoch
    reader = consumer({"enable.auto.commit": False})
    reader.assign([TopicPartition(name, 0, 0)])
    values_from(reader, 5)
    reader.pause(reader.assignment())
    delete(cluster, name)
    for topic in (name, f"{name}.other"):
        client.create_topic(topic)
    new = [b"%d" % number for number in range(9)]
    client.produce(name, 0, new)
    reader.resume(reader.assignment())
    assert values_from(reader, 1)[0] == new[0]
    assert epoch_end(client, f"{name}.other").epoch == old_epoch

    member = Member(client, name, name)
    member.join_alone()
    assert member.commit(5, epoch=old_epoch) == UNKNOWN_TOPIC
    assert member.commit(5, epoch=epoch_end(client, name).epoch) == 0
