"""A node crashes after the cluster has created a server-named queue, and before its answer."""

import signal
from concurrent.futures import ThreadPoolExecutor

import pika
import pytest
from warren_cluster import freeze, wait_until


@pytest.mark.slow
def test_only_the_queue_whose_name_nobody_knows_is_deleted(fleet):
    nodes = fleet.start(3, "routing.lease_ms = 20000")
    name = wait_until(lambda: nodes[0].rows("list_groups")[0]["leader"])
    declaring, frozen, leader = sorted(nodes, key=lambda node: node.name == name)

    def queues():  # unlike list_queues, this does not wait for the frozen node
        return [row["destination_name"] for row in leader.rows("list_bindings")]

    channel = declaring.connect().channel()
    known = channel.queue_declare("", durable=True).method.queue
    freeze(frozen.process.pid)  # the answer waits for the end of its lease
    with ThreadPoolExecutor() as pool:
        declare = pool.submit(channel.queue_declare, "", durable=True)
        wait_until(lambda: len(queues()) == 2)
        declaring.kill()
        assert isinstance(declare.exception(), pika.exceptions.AMQPError)
    frozen.process.send_signal(signal.SIGCONT)
    declaring.start().ready()
    assert list(declaring.queues()) == [known]
