"""Kafka's clients, with the HTTP back end as their authorizer."""

import pytest
from http_backend_test import PASSWORD, PORT, answer, service, urls
from kafka_client import FETCH, METADATA, KafkaClient, one_partition
from kafka_group_peer import CONSUMER_HEARTBEAT, NOT_AVAILABLE, ConsumerMember, await_shares
from kafka_peer import Closed
from logins import connect, may, running
from warren_cluster import wait_until

ADDRESS = "127.0.0.1", PORT + 5000
NOT_ENOUGH_REPLICAS, TOPIC_DENIED = 19, 29


def test_it_decides_about_each_stream_and_group_and_its_outage_is_no_denial() -> None:
    def decide(path: str, fields: dict[str, str]) -> tuple[int, str]:
        name = fields.get("name", "")
        if fields["username"] == "anna" and name.startswith(("secret", "broken")):
            return (200, "deny") if name.startswith("secret") else (500, "")
        return answer(path, fields)

    settings = {**urls(), "auth_backends.1": "http", "kafka.enabled": "true",
                "kafka.listeners.tcp.default": f"{ADDRESS[0]}:{ADDRESS[1]}",
                "kafka.group_initial_rebalance_delay": 0}
    with (service(decide=decide) as requests, running(settings),
          KafkaClient(ADDRESS).log_in("owner", PASSWORD) as owner,
          KafkaClient(ADDRESS).log_in("anna", PASSWORD) as anna):
        for topic in ("open", "secret"):
            owner.create_topic(topic, 2)
        requests.clear()
        for offset in range(3):
            assert anna.produce("open", 1, [b"value"]) == offset
        assert len(anna.read("open", 1, 2)) == 3
        anna.commit("group", "open", 1, 3)
        assert [(fields["permission"], fields["name"]) for _, fields in requests] == [
            ("write", "open-1"), ("read", "open-1"), ("read", "group:kafka-group")]

        assert [one.name for one in anna.call(METADATA, 1, topics=None).topics] == ["open"]
        member = ConsumerMember(anna, "group", "", "m")
        assert member.beat(topics=[], pattern=".*").error == 0
        await_shares([member], [2])
        owner.create_topic("broken")
        assert anna.call(CONSUMER_HEARTBEAT, 1, **member.identity()).error == NOT_AVAILABLE
        assert [anna.offer(topic, 0, [b"value"])[0] for topic in ("secret", "secret.no", "broken")
                ] == [TOPIC_DENIED, TOPIC_DENIED, NOT_ENOUGH_REPLICAS]
        assert anna.produce("open", 1, [b"value"]) == 3


def test_a_repeated_fetch_and_the_use_of_the_exchange_end_with_their_permission() -> None:
    denied: set[str] = set()

    def decide(path: str, fields: dict[str, str]) -> tuple[int, str]:
        return (200, "deny") if fields.get("name") in denied else answer(path, fields)

    settings = {**urls(), "auth_backends.1": "http", "kafka.enabled": "true",
                "kafka.listeners.tcp.default": f"{ADDRESS[0]}:{ADDRESS[1]}",
                "warren.permission_cache.ttl_ms": 1000}
    with (service(decide=decide), running(settings) as node,
          connect(node, "anna", PASSWORD) as amqp,
          KafkaClient(ADDRESS).log_in("anna", PASSWORD) as anna):
        def error() -> int:
            response = anna.call(FETCH, 4, wait_ms=1, topics=one_partition("t", 0))
            return response.topics[0].partitions[0].error

        anna.create_topic("t", 20)
        wait_until(lambda: error() == 0)
        assert may(amqp, "basic_publish", "t", "1", b"")
        member = ConsumerMember(anna, "group", "", "m")
        assert member.beat(topics=[], pattern=".*").error == 0
        await_shares([member], [20])
        denied.add("t-0")
        wait_until(lambda: not may(amqp, "basic_publish", "t", "1", b""))
        wait_until(lambda: error() == TOPIC_DENIED)
        await_shares([member], [0])


def test_a_monitoring_user_sees_topics_only_while_it_has_the_vhost() -> None:
    denied: set[str] = set()

    def decide(path: str, _: dict[str, str]) -> tuple[int, str]:
        kind = path.rpartition("/")[2]
        return 200, "deny" if kind in denied else "allow monitoring" if kind == "user" else "allow"

    settings = {**urls(), "auth_backends.1": "http", "kafka.enabled": "true",
                "kafka.listeners.tcp.default": f"{ADDRESS[0]}:{ADDRESS[1]}",
                "warren.permission_cache.ttl_ms": 1000}
    with service(decide=decide), running(settings):
        with KafkaClient(ADDRESS).log_in("owner", PASSWORD) as owner:
            owner.create_topic("t")
        denied.add("resource")
        with KafkaClient(ADDRESS).log_in("anna", PASSWORD) as anna:
            assert anna.call(METADATA, 1, topics=None).topics
            denied.add("vhost")
            with pytest.raises(Closed):
                wait_until(lambda: anna.call(METADATA, 1, topics=None) is None)
