"""Kills a stream's leader under a named publisher, and checks what the stream then has."""

import concurrent.futures
import random
import threading

import timing
from stream_cluster import StreamCluster
from stream_peer import Closed, Code, StreamPeer, message, sized, sub_entry
from warren_cluster import wait_until

WINDOW = 200  # unconfirmed publishing ids
NAME = "orders"


def bodies_of(number: int) -> list[bytes]:
    return [b"%d.%d" % (number, part) for part in range(3 if number % 10 == 0 else 1)]


def entry_of(number: int) -> bytes:
    records = [message(body) for body in bodies_of(number)]
    return sized(records[0]) if len(records) == 1 else sub_entry(records, number % 20 == 0)


class Publisher:
    """Each connection first repeats some confirmed ids and all others, in other frames."""

    def __init__(self, cluster: StreamCluster, stream: str) -> None:
        self.cluster, self.stream = cluster, stream
        self.random = random.Random(1)
        self.sent = self.confirmed = 0  # the highest ids

    def publish(self, node: int, stop: threading.Event) -> None:
        """Returns once it is stopped and all ids are confirmed. Any error fails the test."""
        with StreamPeer(self.cluster.stream_address(node)) as peer:
            assert peer.log_in().declare_publisher(self.stream, NAME) == Code.OK
            assert self.confirmed <= peer.sequence(self.stream, NAME) <= self.sent
            sent = answered = max(0, self.confirmed - self.random.randint(0, 15))
            while not stop.is_set() or answered < self.sent:
                if sent - answered < WINDOW and (sent < self.sent or not stop.is_set()):
                    ids = range(sent + 1, sent + self.random.randint(2, 40))
                    sent, self.sent = ids[-1], max(self.sent, ids[-1])
                    peer.send_entries((number, entry_of(number)) for number in ids)
                    continue
                for outcome in peer.outcomes(1):
                    answered += 1
                    assert outcome == (answered, Code.OK)
                self.confirmed = max(self.confirmed, answered)

    def publish_with_fallback(self, node: int, fallback: int, stop: threading.Event) -> None:
        try:
            self.publish(node, stop)
        except (Closed, ConnectionError):
            if node == fallback:
                raise
            self.publish(fallback, stop)


def kill_leader(publisher: Publisher, uses_leader: bool) -> None:
    cluster = publisher.cluster
    leader = wait_until(lambda: cluster.leader_of(publisher.stream), timing.HANG_S, what="a leader")
    survivor = leader % 3 + 1
    stop = threading.Event()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(publisher.publish_with_fallback,
                              leader if uses_leader else survivor, survivor, stop)

        def await_progress() -> None:
            goal = publisher.sent + WINDOW
            wait_until(lambda: running.done() or publisher.confirmed > goal, timing.HANG_S,
                       interval=0.01, what="further confirms")

        try:
            await_progress()
            cluster.kill(leader)
            await_progress()
        finally:
            stop.set()
            cluster.resume(leader)
        running.result()
    cluster.wait_for_leaders(leader)


def check_leader_kills(cluster: StreamCluster, stream: str, kills: int) -> None:
    """Every other kill also takes the publisher's node."""
    publisher = Publisher(cluster, stream)
    for kill in range(kills):
        kill_leader(publisher, uses_leader=kill % 2 == 1)
    expected = [body for number in range(1, publisher.sent + 1) for body in bodies_of(number)]
    for node in (1, 2, 3):
        with StreamPeer(cluster.stream_address(node)) as reader:
            assert reader.log_in().sequence(stream, NAME) == publisher.sent
            assert reader.subscribe(stream) == Code.OK
            assert reader.receive(len(expected)) == list(enumerate(expected))
