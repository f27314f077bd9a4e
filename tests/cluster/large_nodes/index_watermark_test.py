"""An index that alone exceeds 384 MiB raises no memory alarm: not while it grows, not after a
restart, and not on an empty node that receives it."""

import pytest
from catching_up import await_sync, lead, publish
from filled_stores import GROUP, SCALE, START_S, start
from large_index import (
    MIB,
    QUEUES,
    gauge,
    grow_index,
    index_bytes,
    metrics_setting,
    watermark,
)
from warren_cluster import wait_until

INDEX = int(400 * MIB * SCALE)
BASE = 384 * MIB


@pytest.fixture(scope="module")
def nodes(stores):
    with stores.cluster("index") as nodes:
        for node in nodes:
            node.common.append(metrics_setting(node))
        start(nodes)
        nodes[2].kill()
        grow_index(nodes[0], INDEX, GROUP)
        yield nodes


def assert_has_room(node):
    wait_until(lambda: index_bytes(node) > INDEX * 0.9, START_S, what="the whole index")
    wait_until(lambda: watermark(node) > BASE + INDEX * 0.7, what="a higher watermark")
    publish(node, "beside", "classic", 1000, 100, timeout=START_S)
    index, resident = index_bytes(node), gauge(node, "rabbitmq_process_resident_memory_bytes")
    print(f"{node.name}: index {index // MIB} MiB, resident {resident // MIB} MiB, "
          f"watermark {watermark(node) // MIB} MiB")
    assert index < resident
    assert "memory alarm" not in node.log()


def test_a_growing_index_blocks_no_publisher(nodes):
    for node in nodes[:2]:
        assert_has_room(node)


def test_a_restart_raises_no_alarm(nodes):
    nodes[1].kill().start().ready(START_S)
    assert_has_room(nodes[1])


def test_an_empty_node_receives_the_index_without_an_alarm(nodes):
    lead(nodes[0], QUEUES[0])
    nodes[2].wipe().start()
    await_sync(nodes[2], nodes[0], START_S)
    assert_has_room(nodes[2])
