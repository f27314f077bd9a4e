"""Compaction of ten million keys in one partition, on three nodes with the default settings.

WARREN_TEST_KEYS sets another number. The cleaner's map shrinks with it, so the passes are the same.
"""

import hashlib
import os
import pathlib
import time

import timing
from kafka_cluster import KafkaCluster
from kafka_compaction import EAGER, Partition, metric
from warren_cluster import wait_until

KEYS = int(os.environ.get("WARREN_TEST_KEYS", "10000000"))
LIMIT_S = timing.HANG_S + KEYS / 5000
MIB = 1 << 20


def value_of(key, version):
    """100 bytes that cannot be compressed. Every eighth key is deleted by its second version."""
    if version == 2 and key % 8 == 1:
        return None
    return hashlib.shake_128(b"%d.%d" % (key, version)).digest(100)


def records(version):
    """Every fourth key has no second version, so each of the first batches must be rewritten."""
    return ((b"%010d" % key, value_of(key, version)) for key in range(KEYS)
            if version == 1 or key % 4 != 0)


def peak_mib(cluster, node):
    pid = cluster.status()[node - 1]["pid"]
    return int(pathlib.Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) >> 10


def stored_bytes(cluster, node):
    """Of the blob files and their links. RocksDB may delete one at any time."""
    sizes = {}
    for file in (cluster.data / f"node{node}").rglob("*.blob*"):
        try:
            status = file.stat()
        except FileNotFoundError:
            continue
        sizes[status.st_ino] = status.st_blocks * 512
    return sum(sizes.values())


def test_many_keys_are_compacted_in_bounded_memory_and_free_their_space():
    cluster = KafkaCluster(nodes=3, settings=[
        "kafka.advertised_host=127.0.0.1",
        f"warren.cleaner_memory_bytes={64 * MIB * min(KEYS, 10_000_000) // 10_000_000}"])
    nodes = (1, 2, 3)
    try:
        cluster.start().wait_for_leaders(1)
        partition = Partition(cluster, "many").create()
        partition.write(records(1))
        partition.write(records(2))
        partition.write([(b"last", b"")])
        print("stored before:", *(stored_bytes(cluster, node) // MIB for node in nodes), "MiB")
        live = sum(key % 8 != 1 for key in range(KEYS))
        began = time.monotonic()
        partition.alter(EAGER | {"delete.retention.ms": "1"})
        wait_until(lambda: partition.listed()[0] == live + 1, LIMIT_S, 1, "the cleaner")
        passes, read, written, failed = (
            metric(cluster, f"{name}_total")
            for name in ("passes", "read_bytes", "written_bytes", "failed_passes"))
        print(f"{passes:.0f} passes in {time.monotonic() - began:.0f} s have read "
              f"{read / MIB:.0f} MiB and written {written / MIB:.0f} MiB")
        assert failed == 0

        seen = bytearray(KEYS)
        for _, text, value in partition.read():
            if text != b"last":
                key = int(text)
                assert value and value == value_of(key, 2 if key % 4 else 1) and not seen[key], key
                seen[key] = 1
        assert seen.count(1) == live

        live_bytes = partition.listed()[1]
        wait_until(lambda: max(stored_bytes(cluster, node) for node in nodes)
                   <= 1.5 * live_bytes + 64 * MIB, LIMIT_S + 360, 1, "the disk space")
        print("stored after:", *(stored_bytes(cluster, node) // MIB for node in nodes),
              f"MiB, for {live_bytes // MIB} MiB of records")
        peaks = [peak_mib(cluster, node) for node in nodes]
        print("peak memory:", *peaks, "MiB")
        assert max(peaks) <= 512
    finally:
        cluster.destroy()
