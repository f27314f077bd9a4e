"""The backlog of an exclusive queue goes to files in the data directory, and comes back."""

import pathlib
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from one_node import Node
from port_blocks import module_ports
from warren_cluster import SANITIZED, wait_until

PORT = module_ports()
WATERMARK = 4 << 30 if SANITIZED else 200 << 20


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Node(PORT, settings={"vm_memory_high_watermark.absolute": WATERMARK}) as started:
        yield started.wait(60)


@pytest.fixture
def channel(node: Node) -> Iterator[Any]:
    parameters = pika.ConnectionParameters(port=PORT, host="127.0.0.1", heartbeat=0,
                                           blocked_connection_timeout=5)
    with pika.BlockingConnection(parameters) as connection:
        opened = connection.channel()
        opened.confirm_delivery()
        yield opened
    wait_until(lambda: not pages(node), what="the pages to go with their queue")


def pages(node: Node) -> list[pathlib.Path]:
    return sorted((node.data / "data" / "transient").glob("*.page"))


def body(number: int, size: int) -> bytes:
    return b"%08d" % number * (size // 8)


def fill(channel: Any, count: int, size: int) -> str:
    queue: str = channel.queue_declare("", exclusive=True).method.queue
    for number in range(count):
        channel.basic_publish("", queue, body(number, size))
    return queue


def drain(channel: Any, queue: str, size: int, last: int) -> list[int]:
    """The numbers of the messages, each of which is checked."""
    channel.basic_qos(prefetch_count=10)
    numbers = []
    for method, _, got in channel.consume(queue, inactivity_timeout=30):
        assert method, f"no delivery after {numbers[-1:]}"
        numbers.append(int(got[:8]))
        assert got == body(numbers[-1], size)
        channel.basic_ack(method.delivery_tag)
        if numbers[-1] == last:
            break
    return numbers


@pytest.mark.parametrize(("count", "size"), ((2500, 100_000), (20, 3 << 20)))
def test_a_backlog_is_paged_out_delivered_in_order_and_gives_its_space_back(
        node: Node, channel: Any, count: int, size: int) -> None:
    queue = fill(channel, count, size)
    assert pages(node)
    assert node.resident() < WATERMARK
    assert drain(channel, queue, size, count - 1) == list(range(count))
    wait_until(lambda: not pages(node), what="the pages to go")


def test_a_damaged_record_costs_its_messages_and_is_logged(node: Node, channel: Any) -> None:
    queue = fill(channel, 800, 100_000)
    with pages(node)[0].open("r+b") as page:
        page.seek(50_000)
        page.write(b"!")
    assert drain(channel, queue, 100_000, 799) == list(range(1, 800))
    wait_until(lambda: ".page at byte 0: the checksum does not match" in node.last_words())
    wait_until(lambda: not pages(node), what="the pages to go")


def test_pages_of_an_earlier_process_are_deleted_at_start(tmp_path: pathlib.Path) -> None:
    left = tmp_path / "transient" / "00000001.page"
    left.parent.mkdir()
    left.write_bytes(b"x")
    with Node(PORT + 3, settings={"data_dir": tmp_path}) as restarted:
        restarted.wait(60)
        assert not left.exists()
