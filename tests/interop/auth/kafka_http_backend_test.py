"""Kafka's clients, with the HTTP back end as their authorizer."""

from http_backend_test import PASSWORD, PORT, answer, service, urls
from kafka_client import METADATA, KafkaClient
from logins import running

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
            ("write", "open-1"), ("read", "open-1"), ("read", "group")]

        assert [one.name for one in anna.call(METADATA, 1, topics=None).topics] == ["open"]
        owner.create_topic("broken")
        assert [anna.offer(topic, 0, [b"value"])[0] for topic in ("secret", "secret.no", "broken")
                ] == [TOPIC_DENIED, TOPIC_DENIED, NOT_ENOUGH_REPLICAS]
        assert anna.produce("open", 1, [b"value"]) == 3
