"""What tools read back after they have set it, and what they see behind one load balancer."""

from kafka_client import KafkaClient
from kafka_cluster import KafkaCluster
from kafka_group_peer import LIST
from kafka_peer import Closed
from kafka_topic_requests import (
    ALTER_CONFIGS,
    CREATE_PARTITIONS,
    DESCRIBE_CONFIGS,
    METADATA,
    create,
    describe,
)
from kafka_topics_test import EVERYTHING, FROM_TOPIC, STREAM, settings_of
from warren_cluster import IMPATIENT, wait_until


def replicas_of(client, topic):
    partitions = describe(client, topic).partitions
    assert all({part.leader, *part.in_sync} <= set(part.replicas) for part in partitions)
    return [part.replicas for part in partitions]


def extend(client, topic, count, *assigned):
    assignments = [{"brokers": brokers} for brokers in assigned] or None
    return client.call(CREATE_PARTITIONS, 3, topics=[
        {"name": topic, "count": count, "assignments": assignments}]).topics[0].error


def test_requested_replicas_survive_changes_and_an_export(api, peer, name):
    def enter(vhost):
        api.do("PUT", f"vhosts/{vhost}")
        api.do("PUT", f"permissions/{vhost}/guest", EVERYTHING)
        return peer(user=f"{vhost}:guest")

    def check(client):
        assert list(map(len, replicas_of(client, "single"))) == [1] * 4
        assert settings_of(client, "single")["min.insync.replicas"][0] == "1"
        first, second, unassigned, last = replicas_of(client, "assigned")
        assert (first, second, len(unassigned), last) == ([1, 3], [1, 2], 2, [3, 2])

    client = enter(name)
    assert create(client, "single", partitions=3, replicas=1).replicas == 1
    assert create(client, "assigned", assignments=[
        {"partition": 0, "brokers": [1, 3]}, {"partition": 1, "brokers": [1, 2]}]).replicas == 2
    assert [extend(client, "single", 4), extend(client, "assigned", 3),
            extend(client, "assigned", 4, [3]), extend(client, "assigned", 4, [3, 2])] == [
                0, 0, 39, 0]
    altered = client.call(ALTER_CONFIGS, 2, resources=[
        {"name": "single"},
        {"name": "assigned", "configs": [{"name": "warren.replication.factor", "value": "3"}]}])
    assert [one.error for one in altered.resources] == [0, 40]
    check(client)

    exported, imported = api.get(f"definitions/{name}"), enter(f"{name}.imported")
    row = exported["warren_topics"][0]
    assert (row["settings"], row["replication_factor"]) == ({}, 2)
    api.do("POST", f"definitions/{name}.imported", exported)
    check(imported)
    for invalid in ({"replication_factor": 0}, {"replica_assignment": [1]},
                    {"replica_assignment": [[1, 1]]}):
        assert api.ask("POST", f"definitions/{name}",
                       {"warren_topics": [row | invalid]}).status == 400
    for suffix in ("", ".imported"):
        api.do("DELETE", f"vhosts/{name}{suffix}")


def test_the_settings_of_kafka_4_4_are_remembered(peer, create_topic):
    given = {"errors.deadletterqueue.group.enable": "true", "remote.copy.lag.bytes": "-1",
             "max.decompressed.message.bytes": "5000", "remote.copy.lag.ms": "0"}
    described = settings_of(peer(), create_topic(1, given))
    assert {key: one[0] for key, one in described.items() if one[1] == FROM_TOPIC} == given


def test_an_internal_name_is_refused_unless_its_stream_exists(cluster, channel):
    with KafkaClient(cluster.kafka_address(1)) as client:
        for name in ("__consumer_offsets", "__transaction_state", "__share_group_state",
                     "__cluster_metadata"):
            assert create(client, name).error == 17
            assert client.call(METADATA, 1, topics=[{"name": name}]).topics[0].error == 17
            channel.queue_declare(name, durable=True, arguments=STREAM)
            assert client.produce(name, 0, [b"value"]) == 0
            channel.queue_delete(name)


def test_the_nodes_behind_one_address_are_one_broker():
    def metadata():
        with KafkaClient(cluster.kafka_address(3)) as fresh:
            return fresh.call(METADATA, 12, topics=[{"name": "orders"}])

    def is_one_broker():
        answer = metadata()
        return [one.id for one in answer.brokers] == [answer.controller] == [1] and all(
            part.leader == 1 and 1 in part.in_sync and len(set(part.in_sync)) == 2
            for part in answer.topics[0].partitions)

    def is_closed(client):
        try:
            client.brokers()
        except Closed:
            return True
        return False

    shared = "kafka.advertised_listeners.tcp.default=balancer.invalid:9092"
    with KafkaCluster(nodes=3, settings=[IMPATIENT, shared]) as cluster:
        cluster.wait_for_preferred_leaders()
        with KafkaClient(cluster.kafka_address(3)) as client:
            assert create(client, "orders", partitions=6, replicas=2).error == 0
            wait_until(is_one_broker)
            for group in "abcdef":
                client.commit(group, "orders", 0, 0)
            wait_until(lambda: len(client.call(LIST, 0).groups) == 6)
            own, other = client.call(DESCRIBE_CONFIGS, 4, resources=[
                {"type": 4, "name": broker, "keys": ["node.id", "inter.broker.protocol.version"]}
                for broker in "19"]).resources
            assert ([one.value for one in own.configs], other.error) == (["3.9-IV0", "1"], 42)
            assert create(client, "all").error == extend(client, "all", 2, [1]) == 0
            assert list(map(len, replicas_of(client, "all"))) == [3, 3]
            create(client, "pair", assignments=[{"partition": 0, "brokers": [2, 3]}])
            assert len(replicas_of(client, "pair")[0]) == 2
            cluster.kill(1)
            wait_until(lambda: describe(client, "all").partitions[0].offline)
            wait_until(is_one_broker)
            cluster.kill(2)
            wait_until(lambda: is_closed(client))
            wait_until(lambda: "through its load balancer" in cluster.log(3))
