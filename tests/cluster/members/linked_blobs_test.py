"""A backlog of large messages is written once: its blob files link to the write-ahead logs."""

import random
import re
from pathlib import Path

from fleet import Fleet, Node, wait_until

COUNT, SIZE = 600, 500_000  # more than the logs that a store keeps for recovery
SETTINGS = ("warren.snapshot_after_bytes = 1048576", "warren.snapshot_interval_ms = 1000",
            "warren.entry_cache_bytes = 1048576")


def body(number: int) -> bytes:
    return random.Random(number).randbytes(SIZE)


def publish(node: Node) -> None:
    with node.connect() as connection:
        channel = connection.channel()
        channel.queue_declare("q", durable=True)
        channel.confirm_delivery()
        for number in range(COUNT):
            channel.basic_publish("", "q", body(number))


def consume(node: Node) -> None:
    """Acknowledges all messages at once. A snapshot shortly before the last acknowledgement would
    leave a file that is too small to be worth reclaiming."""
    with node.connect() as connection:
        channel = connection.channel()
        channel.basic_qos(prefetch_count=COUNT)
        deliveries = channel.consume("q", inactivity_timeout=60)
        for number in range(COUNT):
            method, _, received = next(deliveries)
            assert received == body(number), f"message {number}"
        channel.basic_ack(method.delivery_tag, multiple=True)


def written_bytes(node: Node) -> int:
    found = re.search(r"wchar: (\d+)", Path(f"/proc/{node.process.pid}/io").read_text())
    assert found
    return int(found[1])


def links(node: Node) -> list[Path]:
    return sorted((node.data / "store").glob("*.blob.*"))


def test_a_backlog_is_written_once_repaired_and_deleted(fleet: Fleet) -> None:
    one, two, three = fleet.start(3, *SETTINGS)
    publish(one)
    for node in (one, two, three):
        wait_until(lambda node=node: len(links(node)) >= 4, what="the flushes")
        assert written_bytes(node) < 1.15 * COUNT * SIZE

    three.kill().start().ready()  # a start deletes the logs, so only their links remain
    flipped, missing = links(three)[:2]
    with flipped.open("r+b") as opened:
        place = opened.seek(flipped.stat().st_size // 2)
        byte = opened.read(1)[0]
        opened.seek(place)
        opened.write(bytes([byte ^ 1]))
    missing.unlink()
    three.ctl("transfer_leadership", "q", three.name)
    wait_until(lambda: three.queue("q")["leader"] == three.name, what="the new leader")
    consume(two)
    three.says("repaired")
    assert flipped.stem in three.log() and missing.name in three.log()
    wait_until(lambda: not links(one) and not links(two), 60, what="the links to be deleted")
