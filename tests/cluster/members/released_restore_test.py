"""Topics are restored between this version and a released one, unless they have transactions."""

import pathlib

import pytest
import released
from fleet import Fleet
from kafka_client import KafkaClient
from kafka_cluster import KAFKA_OFFSET, KafkaCluster
from kafka_transactions import TransactionalProducer, visible_values
from secret_test import released_server


@pytest.mark.skipif(released.LEVEL != 4, reason="not applicable: the release has another level")
def test_a_released_cluster_takes_only_plain_topics(fleet: Fleet, tmp_path: pathlib.Path) -> None:
    address = fleet.nodes[0].host, fleet.nodes[0].port + KAFKA_OFFSET
    [old] = fleet.start(1, "prometheus.tcp.port = none", "kafka.enabled = true",
                        f"kafka.listeners.tcp.default = {address[0]}:{address[1]}",
                        founders=1, server=released_server())
    with KafkaCluster(nodes=1) as new, KafkaClient(new.kafka_address(1)) as client:
        for topic in ("plain", "open"):
            client.create_topic(topic, settings={"retention.ms": "-1"})
        client.produce("plain", 0, [b"a", b"b"])
        client.commit("group", "plain", 0, 1)
        TransactionalProducer(client, "id").send("open", 0, [b"c"])
        new.ctl(1, "backup", str(tmp_path / "new"))
        assert "has Kafka's transactions" in old.ctl("restore", tmp_path / "new", code=65)
        assert not old.rows("list_queues")
        old.ctl("restore", "--topic", "plain", tmp_path / "new")

        old.ctl("backup", tmp_path / "old")
        new.ctl(1, "restore", "--vhost", "/", "--to-vhost", "back", str(tmp_path / "old"))
        with KafkaClient(new.kafka_address(1)).log_in("back:guest") as other:
            assert visible_values(other, "plain") == [b"a", b"b"]
            assert other.committed("group", "plain", 0)[0] == 1
