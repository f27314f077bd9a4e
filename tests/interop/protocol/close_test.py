"""A clean close means that the acks before it are committed."""

import pika
import pytest
from warren_cluster import Cluster


def test_a_close_without_a_quorum_is_an_error():
    with Cluster(nodes=3, settings=["channel_operation_timeout=3000"]) as cluster:
        cluster.wait_for_leaders(1)
        channels = [cluster.connect(1).channel() for _ in range(2)]
        channels[0].queue_declare("acked", durable=True)
        for channel in channels:
            channel.confirm_delivery()
            channel.basic_publish("", "acked", b"x")
            assert channel.basic_get("acked")[0].delivery_tag == 1
        cluster.kill(2)
        cluster.kill(3)
        for channel, closed in zip(channels, (channels[0], channels[1].connection), strict=True):
            channel.basic_ack(1)
            with pytest.raises(pika.exceptions.ConnectionClosedByBroker) as error:
                closed.close()
            assert error.value.reply_code == 541
            assert "may not be committed" in error.value.reply_text
