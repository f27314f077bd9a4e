"""A consumer catches up at 200 MB/s on a disk that needs 0.7 ms for each read."""

import pytest
from lagging_consumers import CONSUMERS, filled_node

pytestmark = pytest.mark.timing

BATCHES = 20_000


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    with filled_node(tmp_path_factory.mktemp("faults"), BATCHES) as filled:
        yield filled


@pytest.mark.parametrize("consumer", CONSUMERS)
def test_a_lagging_consumer_gets_200_megabytes_per_second(node, consumer):
    replay = node.replay(consumer)
    print(consumer, replay)
    assert replay.reads > 0.8 * BATCHES, "the batches did not come from the disk"
    assert replay.megabytes_per_second >= 200
