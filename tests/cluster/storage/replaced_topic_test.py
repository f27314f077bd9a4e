"""`restore --topic` loses no write to the topic that it replaces."""

import re

import pika
import pytest
import timing
from injected_bug import SUSPENDED, restart_until, start


@pytest.mark.slow
def test_a_prepared_transaction_reaches_the_copy(fleet, tmp_path):
    (node,) = start(fleet, 1)
    stream = {"x-queue-type": "stream", "x-warren-group": 2}
    channel = node.connect().channel()
    channel.queue_declare("orders", durable=True, arguments=stream)
    node.ctl("backup", tmp_path / "saved")
    channel.queue_delete("orders")
    channel.queue_declare("orders", durable=True, arguments=stream)
    channel.tx_select()
    channel.basic_publish("", "q1", "inject-bug")  # its group decides the transaction
    channel.basic_publish("", "orders", "prepared")
    with pytest.raises(pika.exceptions.AMQPError):
        channel.tx_commit()
    restart_until([node], SUSPENDED)

    restore = "restore", "--topic", "orders", tmp_path / "saved"
    assert "still being committed" in node.ready().ctl("--timeout", 10, *restore, code=69)
    copy = re.search("now in topic '(.*?)'", node.kill().start().ready().ctl(*restore))[1]
    with node.connect() as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=1)
        records = channel.consume(f"{copy}-0", arguments={"x-stream-offset": "first"},
                                  inactivity_timeout=timing.HANG_S)
        assert next(records)[2] == b"prepared"
