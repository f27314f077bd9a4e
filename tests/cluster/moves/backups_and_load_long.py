"""Moves beside backups, under a flood of publishes, and the disk space that they leave behind."""

import contextlib
import itertools
import os
import pathlib
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from move_clients import Mover, publish_frames, publishing
from pika.adapters.blocking_connection import BlockingChannel
from warren_cluster import Cluster, wait_until

MIB = 1 << 20


@contextlib.contextmanager
def running(nodes: int, *settings: str) -> Iterator[Cluster]:
    with Cluster(nodes=nodes, settings=settings) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster
        print(cluster.logs())


def read_all(channel: BlockingChannel, queue: str) -> list[bytes]:
    count = channel.queue_declare(queue, passive=True).method.message_count
    deliveries = channel.consume(queue, auto_ack=True, inactivity_timeout=60)
    bodies = [body for _, _, body in itertools.islice(deliveries, count)]
    channel.cancel()
    return bodies


def test_a_backup_during_moves_has_every_confirmed_message_once(tmp_path: pathlib.Path) -> None:
    queues = ["first", "second", "third"]
    backlog = [os.urandom(100_000) for _ in range(40)]
    rounds = []  # the confirms before the backup, and all confirmed messages
    with running(3) as cluster, cluster.connect(1, heartbeat=0) as connection:
        mover = Mover(cluster)
        channel = connection.channel()
        channel.confirm_delivery()
        for queue in queues:
            channel.queue_declare(queue, durable=True)
            for body in backlog:
                channel.basic_publish("", queue, body)
        # The backup begins during the copies, at a switch, and before a source's removal.
        for number, states in enumerate([("waiting", "copying"), ("switching",), ()]):
            with publishing(cluster, 2, queues[number]) as confirmed:
                targets = {queue: mover.begin(queue) for queue in queues}
                wait_until(lambda queue=queues[number], wanted=(*states, "none"):
                           mover.status(queue)["state"] in wanted, interval=0.002, what="the move")
                rounds.append((len(confirmed), confirmed))
                cluster.ctl(3, "backup", "--share", "100", str(tmp_path / str(number)))
            for queue, target in targets.items():
                mover.await_end(queue, target)

    for number, (least, confirmed) in enumerate(rounds):
        with running(1) as restored, restored.connect(1, heartbeat=0) as connection:
            restored.ctl(1, "restore", str(tmp_path / str(number)))
            for index, queue in enumerate(queues):
                bodies = read_all(connection.channel(), queue)
                assert bodies[:len(backlog)] == backlog
                later = bodies[len(backlog):]
                if index == number:
                    assert len(later) >= least and later == confirmed[:len(later)]
                else:
                    assert later == (rounds[index][1] if index < number else [])


def test_a_move_ends_although_the_publisher_is_faster_than_the_copy() -> None:
    length, padding = 1000, bytes(100_000)
    numbers, stop = itertools.count(), threading.Event()
    with running(1) as node, node.connect(1, heartbeat=0) as connection:
        channel = connection.channel(1)
        channel.queue_declare("flooded", durable=True, arguments={"x-max-length": length})
        channel.exchange_declare("flood", "fanout")
        channel.queue_bind("flooded", "flood")
        raw = connection._impl._transport._sock

        def publish() -> None:
            raw.sendall(publish_frames("flood", b"%08d" % next(numbers) + padding))

        def flood() -> None:
            while not stop.is_set():
                publish()

        raw.setblocking(True)
        for _ in range(length):
            publish()
        with ThreadPoolExecutor() as pool:
            flooding = pool.submit(flood)
            try:
                Mover(node).move("flooded")
            finally:
                stop.set()
            flooding.result()
        raw.setblocking(False)
        sent = next(numbers)
        print(f"{sent - length} messages were published during the move")
        assert sent > 2 * length, "the publisher was too slow for this test"
        assert [int(body[:8]) for body in read_all(channel, "flooded")] == list(
            range(sent - length, sent))


def disk_mib(node: Cluster) -> int:
    sizes = {}
    for file in node.data.rglob("*"):
        with contextlib.suppress(FileNotFoundError):
            status = file.stat()
            sizes[status.st_ino] = status.st_blocks * 512
    return sum(sizes.values()) // MIB


def test_the_source_returns_its_disk_space() -> None:
    queue_mib, body = 400, os.urandom(MIB // 2)
    with running(1, "warren.snapshot_interval_ms=1000") as node:
        with node.connect(1) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.queue_declare("long", durable=True)
            for _ in range(queue_mib * 2):
                channel.basic_publish("", "long", body)
        filled = disk_mib(node)
        Mover(node).move("long")
        print(f"{filled} MiB before the move, and {disk_mib(node)} MiB after it")
        wait_until(lambda: disk_mib(node) < filled + queue_mib / 2, interval=0.5,
                   what="the source's space")
        print(f"{disk_mib(node)} MiB in the end")
        with node.connect(1) as connection:
            assert read_all(connection.channel(), "long") == [body] * (queue_mib * 2)
