"""The default memory watermark follows the index of stored messages, and a finding warns early."""

import pytest
from diagnosing import api
from fleet import Fleet
from large_index import MIB, QUEUES, grow_index, index_bytes, metrics_setting, watermark
from remedies import following, matching
from warren_cluster import SANITIZED, wait_until

BASE = 384 * MIB


@pytest.mark.skipif(SANITIZED, reason="not applicable: a sanitizer needs a fixed watermark")
def test_the_watermark_follows_the_index_unless_it_is_set(fleet: Fleet) -> None:
    node = fleet.nodes[0]
    node.common.append(metrics_setting(node))

    def restart(memory: str, *settings: str) -> None:
        node.kill().start(f"total_memory_available_override_value = {memory}", *settings).ready()

    restart("8GiB")
    assert watermark(node) == BASE
    grow_index(node, 28 * MIB)
    wait_until(lambda: watermark(node) == BASE + 32 * MIB, what="a higher watermark")
    assert api(node).get("nodes")[0]["mem_limit"] == BASE + 32 * MIB
    assert not matching(api(node), "index_large")

    restart("670MiB")
    wait_until(lambda: watermark(node) == 402 * MIB, what="the cap of 60%")

    node.ctl("set_vm_memory_high_watermark", "absolute", "100MiB")
    with following(api(node), "index_large", "is set to 100 MiB"):
        assert watermark(node) == 100 * MIB
        node.ctl("set_vm_memory_high_watermark", "absolute", "300MiB")

    restart("8GiB", f"vm_memory_high_watermark.absolute = {BASE}")
    wait_until(lambda: index_bytes(node) > 24 * MIB, what="the index to be loaded")
    node.ctl("set_disk_free_limit", "60MB")  # the node checks its memory before it answers
    assert watermark(node) == BASE

    restart("160MiB")
    with following(api(node), "index_large", "cannot grow beyond 96 MiB"), \
            node.connect() as connection:
        channel = connection.channel()
        for queue in QUEUES:
            channel.queue_purge(queue)
    wait_until(lambda: index_bytes(node) < 4 * MIB, what="the index to shrink")
