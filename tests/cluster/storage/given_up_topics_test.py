"""Kafka's consumers skip no records of a stream whose Raft group is given up."""

from injected_bug import start, suspend
from kafka_client import ERROR, THROTTLE, KafkaClient, by_topic, one_partition, succeeded
from kafka_cluster import KAFKA_OFFSET
from kafka_peer import INT32, INT64, STRING, Api

EPOCH_END = Api(23, 4, [by_topic(("current", INT32, "0+", -1), ("epoch", INT32))], [
    THROTTLE, ("topics", [("name", STRING), ("partitions", [
        ERROR, ("index", INT32), ("epoch", INT32), ("end", INT64)])])])
GROUPS = "abcdef"


def test_groups_go_back_to_the_start_until_the_stream_is_restored(fleet, tmp_path):
    address = host, port = fleet.nodes[0].host, fleet.nodes[0].port + KAFKA_OFFSET
    (node,) = start(fleet, 1, "kafka.enabled = true", f"kafka.advertised_host = {host}",
                    f"kafka.listeners.tcp.default = {host}:{port}")
    with node.connect() as connection, KafkaClient(address) as kafka:
        for topic, number in ("lost", 1), ("saved", 1), ("other", 2):
            connection.channel().queue_declare(topic, durable=True, arguments={
                "x-queue-type": "stream", "x-warren-group": number})
            kafka.produce(topic, 0, [b"old"] * 5)
            for group in GROUPS:
                kafka.commit(group, topic, 0, 3)
    connection = suspend([node], node)
    node.ctl("save_group", 1, tmp_path / "saved")
    node.ctl("give_up_group", 1, "fleet")
    del connection
    node.kill().start().ready()
    with KafkaClient(address) as kafka:
        def offsets(topic):
            return {kafka.committed(group, topic, 0)[0] for group in GROUPS}

        def end_of_first_epoch(topic):
            [found] = kafka.call(EPOCH_END, 2, topics=one_partition(topic, 0, epoch=0)).topics
            return succeeded(found.partitions[0]).end

        assert [max(offsets(topic)) for topic in ("lost", "saved", "other")] == [0, 0, 3]
        for topic, end in ("lost", 0), ("other", 14):
            kafka.produce(topic, 0, [b"new"] * 9)
            assert end_of_first_epoch(topic) == end
        node.ctl("restore", "--queue", "saved", tmp_path / "saved")
        assert (offsets("saved"), end_of_first_epoch("saved")) == ({3}, 5)
        assert max(offsets("lost")) == 0
