"""A queue's switch meets slow consumers and frozen nodes. Each node has one reactor, which all its
clients share, and each queue group has one replica."""

import contextlib
import os
import signal
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pytest
import timing
from move_clients import Mover, publishing, take_all
from warren_cluster import Cluster, freeze, wait_until

SETTINGS = ["warren.reactors=1", "warren.replicas=1", "test.placement=true"]


@contextlib.contextmanager
def frozen(pid: int) -> Iterator[None]:
    freeze(pid)
    try:
        yield
    finally:
        os.kill(pid, signal.SIGCONT)


def run_briefly(pid: int) -> None:
    os.kill(pid, signal.SIGCONT)
    time.sleep(0.001)
    os.kill(pid, signal.SIGSTOP)
    time.sleep(0.01)


class Scene:
    """Clients use the catalog's leader, `near`. The node `far` is the one that freezes."""

    def __init__(self, cluster: Cluster) -> None:
        cluster.wait_for_leaders(1)
        cluster.wait_for_preferred_leaders()
        self.cluster = cluster
        self.leaders = {row["group"]: cluster.number_of(row["leader"])
                        for row in cluster.groups(1).values()}
        self.near = self.leaders.pop(0)
        self.far = self.near % 3 + 1
        self.far_pid = cluster.node(self.far)["pid"]
        self.mover = Mover(cluster, self.near)

    def groups_on(self, node: int) -> list[int]:
        return [group for group, leader in self.leaders.items() if leader == node]

    def declare(self, queue: str, group: int) -> None:
        with self.cluster.connect(self.near) as connection:
            connection.channel().queue_declare(queue, durable=True,
                                               arguments={"x-warren-group": group})

    def publish(self, queue: str, bodies: list[bytes], confirms: bool = True) -> None:
        with self.cluster.connect(self.near) as connection:
            channel = connection.channel()
            if confirms:
                channel.confirm_delivery()
            for body in bodies:
                channel.basic_publish("", queue, body)

    def take_all(self, queue: str) -> list[bytes]:
        with self.cluster.connect(self.near) as connection:
            return take_all(connection.channel(), queue)


def test_a_slow_consumer_gets_the_large_body_that_two_moved_queues_shared() -> None:
    body = bytes(range(256)) * 60_000  # more than the sockets hold
    with Cluster(nodes=1, settings=SETTINGS) as cluster, cluster.connect(1) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        consumers = {queue: cluster.connect(1).channel() for queue in ("slow", "fast")}
        received: dict[str, bytes] = {}
        for queue, consumer in consumers.items():
            channel.queue_declare(queue, durable=True, arguments={"x-warren-group": 1})
            channel.queue_bind(queue, "amq.fanout")
            consumer.basic_consume(queue, consumer_tag=queue, on_message_callback=(
                lambda _, method, __, got: received.update({method.consumer_tag: got})))
        channel.basic_publish("amq.fanout", "", body)
        wait_until(lambda: not any(channel.queue_declare(queue, passive=True).method.message_count
                                   for queue in consumers), what="both deliveries to begin")
        Mover(cluster).move("slow", 2)
        Mover(cluster).move("fast", 3)
        time.sleep(1)  # the source keeps its parts for half a second
        for queue, consumer in reversed(consumers.items()):
            wait_until(lambda one=consumer, name=queue: one.connection.process_data_events(0.1)
                       or name in received, interval=0, what="the body")
            assert received[queue] == body
            consumer.basic_ack(1)
            consumer.connection.close()
            assert take_all(channel, queue) == []


@pytest.mark.slow
def test_a_queue_moves_on_after_a_frozen_node_has_missed_two_switches() -> None:
    """A late pause also needs a leader with an old catalog: see leader_moves_test.cpp."""
    with Cluster(nodes=3, settings=[*SETTINGS, "node.dead_timeout_silent_ms=8000"]) as cluster:
        scene = Scene(cluster)
        mover = scene.mover
        home, away = scene.groups_on(scene.near)[:2]
        scene.declare("returns", home)
        with publishing(cluster, scene.near, "returns") as confirmed, ThreadPoolExecutor() as pool:
            with frozen(scene.far_pid):
                begun = pool.submit(mover.begin, "returns", away)
                wait_until(lambda: mover.status("returns")["state"] == "switching", interval=0.01,
                           what="a switch that waits for the frozen node")
                mover.await_end("returns", begun.result())
                mover.move("returns", home)
            wait_until(lambda: all(row["state"] == "running"
                                   for row in mover.api.get("warren/members")), what="the node")
            mover.move("returns", away)  # it needs that node to have finished the earlier ones
        assert scene.take_all("returns") == confirmed


def switch_in_steps(scene: Scene, queue: str, target: int, pool: ThreadPoolExecutor) -> int:
    """Lets the frozen target run until the catalog names it. Each switch has to hold more than
    2 MiB of publishes, whose number is returned."""
    flood, count, previous = [bytes(100_000)] * 25, 0, ""
    deadline = time.monotonic() + 3 * timing.HANG_S
    pool.submit(scene.mover.begin, queue, target)
    while (status := scene.mover.status(queue))["group"] != target:
        assert time.monotonic() < deadline, status
        if status["state"] == "switching" != previous:
            pool.submit(scene.publish, queue, flood, confirms=False)
            count += len(flood)
            time.sleep(0.2)
        previous = status["state"]
        run_briefly(scene.far_pid)
    return count


@pytest.mark.slow
def test_a_target_without_a_leader_holds_up_no_other_queue_of_the_source() -> None:
    with Cluster(nodes=3, settings=SETTINGS) as cluster:
        scene = Scene(cluster)
        source, target = scene.groups_on(scene.near)[0], scene.groups_on(scene.far)[0]
        scene.declare("stays", source)
        bodies = [b"%d" % number for number in range(10)]
        # The target may install the queue in its last step, so one round could miss the moment.
        for queue in ("first", "second", "third"):
            scene.declare(queue, source)
            with ThreadPoolExecutor(16) as pool, frozen(scene.far_pid):
                count = switch_in_steps(scene, queue, target, pool)
                pool.submit(scene.publish, "stays", bodies).result(timing.HANG_S)
            assert scene.take_all("stays") == bodies
            assert len(scene.take_all(queue)) == count
