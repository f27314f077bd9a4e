"""One consumer of old messages keeps many reads under way on a slow disk."""

import os

import pytest
from lagging_consumers import CONSUMERS, filled_node
from warren_cluster import wait_until

BATCHES, THREADS = 2000, 10


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    settings = [f"warren.reader_threads={THREADS}", "warren.entry_cache_bytes=8388608"]
    with filled_node(tmp_path_factory.mktemp("faults"), BATCHES, settings) as filled:
        yield filled


@pytest.mark.parametrize("consumer", CONSUMERS)
def test_a_lagging_consumer_reads_in_parallel(node, consumer):
    replay = node.replay(consumer)
    # The store's own threads may read too.
    assert THREADS / 2 < replay.most_reads_at_once <= THREADS + 2
    assert replay.reads > 0.8 * BATCHES, "the batches did not come from the disk"


def test_the_additional_threads_end(node):
    def threads():
        return len(os.listdir(f"/proc/{pid}/task"))

    pid = node.cluster.status()[0]["pid"]
    node.replay("stream")
    busy = threads()
    wait_until(lambda: threads() <= busy - (THREADS - 4), what="the end of the reader threads")
