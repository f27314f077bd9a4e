"""Twenty kills of a stream's leader under a publisher that deduplicates."""

from leader_kills import check_leader_kills


def test_twenty_leader_kills_lose_double_and_reorder_nothing(cluster, stream):
    check_leader_kills(cluster, stream, 20)
