"""Twenty kills of a partition's leader under an idempotent producer and a consumer group.

WARREN_TEST_KILLS sets another number.
"""

import os
import statistics

import pytest
import timing
from kafka_leader_kills import PARTITIONS, check_leader_kills


@pytest.mark.timing
def test_leader_kills_lose_double_and_reorder_nothing(cluster, create_topic):
    kills = int(os.environ.get("WARREN_TEST_KILLS", "20"))
    pauses = check_leader_kills(cluster, create_topic(PARTITIONS), kills)
    print("the producer's pauses in seconds:", *(f"{pause:.2f}" for pause in pauses))
    print(f"median {statistics.median(pauses):.2f}, longest {max(pauses):.2f}")
    assert timing.at_most(max(pauses), 1)
