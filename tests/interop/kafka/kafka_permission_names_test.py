"""A permission for one of Kafka's objects opens no queue or exchange."""

from typing import Any

import pika
import pytest
from kafka_client import KafkaClient
from kafka_cluster import KafkaCluster
from kafka_transactions import TransactionalProducer
from management import Management


def add_user(api: Management, name: str, pattern: str) -> Management:
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": "management", "permissions": {
        "/": dict.fromkeys(("configure", "write", "read"), pattern)}})
    return Management(api.port, f"{name}:secret")


def assert_refused(cluster: KafkaCluster, user: str, method: str, *arguments: Any) -> None:
    with cluster.connect(1, credentials=pika.PlainCredentials(user, "secret")) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="ACCESS_REFUSED"):
            getattr(channel, method)(*arguments)


def test_a_group_and_a_transactional_id_have_names_of_their_own(
        cluster: KafkaCluster, api: Management, topic: str, name: str) -> None:
    user = add_user(api, name, rf"^({topic}-\d+|{name}:kafka-(group|transaction))$")
    with KafkaClient(cluster.kafka_address(1)).log_in(name, "secret") as client:
        producer = TransactionalProducer(client, name)
        producer.send(topic, 0, [b"record"])
        producer.send_offset(name, topic, 0, 1)
        producer.commit()
    assert user.get(f"warren/access/%2F/kafka-group/{name}")["read"]

    for other in (name, f"{name}:kafka-group", f"{name}:kafka-transaction"):
        api.do("PUT", f"queues/%2F/{other}", {"durable": True})
        api.do("PUT", f"exchanges/%2F/{other}", {"type": "fanout"})
        assert_refused(cluster, name, "queue_purge", other)
        assert_refused(cluster, name, "basic_publish", other, "", b"")
        assert user.ask("GET", f"queues/%2F/{other}/messages").status == 401
        for kind in ("queues", "exchanges"):
            api.do("DELETE", f"{kind}/%2F/{other}")
    api.do("DELETE", f"users/{name}")


def test_a_topic_from_before_level_5_is_protected(cluster: KafkaCluster, api: Management,
                                                  name: str) -> None:
    """These are the definitions of such a topic. Its exchange has no x-kafka-topic."""
    old = f"{name}-2024"
    api.do("POST", "definitions/%2F", {
        "exchanges": [{"name": old, "type": "direct", "durable": True,
                       "arguments": {"x-super-stream": True}}],
        "queues": [{"name": f"{old}-0", "durable": True, "arguments": {"x-queue-type": "stream"}}],
        "bindings": [{"source": old, "destination": f"{old}-0", "destination_type": "queue",
                      "routing_key": "0", "arguments": {"x-stream-partition-order": 0}}],
        "warren_topics": [{"name": old, "partitions": [f"{old}-0"], "settings": {},
                           "default_retention_ms": 604_800_000}]})
    add_user(api, name, rf"^{name}(-\d+)?$")
    assert_refused(cluster, name, "basic_publish", old, "0", b"")
    assert_refused(cluster, name, "exchange_delete", old)
    api.do("DELETE", f"users/{name}")
    api.do("DELETE", f"warren/kafka/topics/%2F/{old}")
