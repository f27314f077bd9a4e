"""Fetch sessions (KIP-227), and the surveys that last from one Fetch to the next."""

import contextlib
import itertools
import random

import pytest
import timing
from confluent_kafka import TopicPartition
from kafka_cluster import KafkaCluster
from kafka_fetch_test import (
    FETCH,
    LONG_MS,
    OUT_OF_RANGE,
    REFUSED,
    UNAVAILABLE,
    UNKNOWN,
    Reader,
    offsets_in,
)
from warren_cluster import wait_until

NOT_FOUND, WRONG_EPOCH = 70, 71


def naming(topic, offsets):
    return [{"name": topic, "partitions": [{"index": index, "offset": offset}
                                           for index, offset in offsets.items()]}]


class Session:
    """Follows a topic as a consumer does. `known` has the last report of each partition."""

    def __init__(self, client, topic, partitions, version=12):
        self.client, self.topic, self.version = client, topic, version
        self.id, self.epochs = 0, itertools.count()
        self.moved, self.known = dict.fromkeys(range(partitions), 0), {}

    def ask(self, wait_ms=1, **fields):
        self.client.send(FETCH, self.version, session=self.id, session_epoch=next(self.epochs),
                         topics=naming(self.topic, self.moved), wait_ms=wait_ms, **fields)

    def answer(self):
        response = self.client.receive()
        assert response.error == 0 and response.session > 0 and self.id in (0, response.session)
        reports = {one.index: one for topic in response.topics for one in topic.partitions}
        self.id = response.session
        self.known |= reports
        self.moved = {index: offsets_in(one)[-1] + 1
                      for index, one in reports.items() if one.records}
        return reports

    def fetch(self, **fields):
        self.ask(**fields)
        return self.answer()

    def until(self, condition):
        wait_until(lambda: self.fetch() and condition(self.known), interval=0.01)

    def settle(self):
        """Fetches until a response names no partition, and the session keeps its surveys."""
        for _ in range(8):
            self.fetch()
        wait_until(lambda: not self.fetch(), interval=0.01, what="an empty response")
        return self

    def records(self, **fields):
        """The offsets in the next response that has any, by partition."""
        return wait_until(lambda: {index: offsets_in(one) for index, one in self.fetch(
            wait_ms=LONG_MS, **fields).items() if one.records}, what="records")


@pytest.fixture
def connect(cluster):
    with contextlib.ExitStack() as stack:
        yield lambda node=1: stack.enter_context(Reader(cluster.kafka_address(node)))


def test_a_record_in_any_partition_of_any_leader_arrives_once(connect, create_topic):
    topic, writer, choose = create_topic(300), connect(), random.Random(1).choice
    sessions = [Session(connect(version % 3 + 1), topic, 300, version).settle()
                for version in (7, 11, 12)]
    assert all(len(session.known) == 300 for session in sessions)
    for _ in range(30):
        partition = choose([0, choose(range(300))])
        offset = writer.produce(topic, partition, [b"x"])
        for session in sessions:
            assert session.records() == {partition: [offset]}
            if choose([True, False]):
                session.settle()


def test_partitions_are_added_moved_and_forgotten(connect, admin, create_topic):
    topic, writer = create_topic(4), connect()
    session = Session(connect(2), topic, 3).settle()
    session.fetch(forgotten=[{"name": topic, "partitions": [0, 0, 9]}, {"name": "absent"}])
    for partition in (0, 3, 2):
        writer.produce(topic, partition, [b"x"])
    assert session.records() == {2: [0]}
    for partition in (3, 0, 2):
        session.settle().moved = {partition: 0}
        assert session.records() == {partition: [0]}
    for offset in (-1, 5):
        session.settle().moved = {1: offset}
        session.until(lambda known: known[1].error == OUT_OF_RANGE)
        session.moved = {1: 0}
        assert session.settle().known[1].error == 0
    for deleted in admin.delete_records([TopicPartition(topic, 2, 1)]).values():
        deleted.result(timing.HANG_S)
    session.until(lambda known: known[2].start == 1)
    session.ask(forgotten=[{"name": topic, "partitions": range(4)}], wait_ms=LONG_MS)
    assert session.client.receive() == {"throttle": 0, "error": 0, "session": 0, "topics": []}


def test_a_session_needs_its_connection_and_its_epoch(connect, topic):
    sessions = [Session(connect(node), topic, 1) for node in (1, 1, 2)]
    for session in sessions:
        session.fetch()
    own, *others = sessions
    for other in others:
        assert other.client.call(FETCH, 12, session=own.id, session_epoch=1).error == NOT_FOUND
        other.client.call(FETCH, 12, session=own.id, session_epoch=-1)
    for epoch in (2, -2):
        assert own.client.call(FETCH, 12, session=own.id, session_epoch=epoch).error == WRONG_EPOCH
    for session, epoch in zip(sessions, (-1, 0, -1), strict=True):
        client = session.settle().client
        full = client.call(FETCH, 12, session=session.id, session_epoch=epoch,
                           topics=naming(topic, {0: 0}))
        assert (bool(full.session), len(full.topics)) == (epoch == 0, 1)
        for closed in (session.id, 0):
            assert client.call(FETCH, 12, session=closed, session_epoch=1).error == NOT_FOUND


def test_a_connection_keeps_its_last_sixteen_sessions(connect, topic):
    client = connect()
    oldest, *others = [Session(client, topic, 1).settle() for _ in range(17)]
    client.produce(topic, 0, [b"x"])
    assert [session.records() for session in others] == [{0: [0]}] * 16
    oldest.ask()
    assert client.receive().error == NOT_FOUND


def test_sessions_beyond_the_memory_of_a_connection_or_a_node_are_declined():
    """The node has 16 MB for sessions."""
    def ask(client, megabytes, **fields):
        topics = [{"name": f"{number:025000}", "partitions": [{}]}
                  for number in range(40 * megabytes)]
        response = client.call(FETCH, 12, topics=topics, **{"session_epoch": 0, **fields})
        assert response.error or len(response.topics) == len(topics)
        return response

    with (KafkaCluster(1, settings=["vm_memory_high_watermark.absolute=384MB"]) as node,
          contextlib.ExitStack() as stack):
        *clients, last = [stack.enter_context(Reader(node.kafka_address(1))) for _ in range(6)]
        assert ask(last, 5).session == 0
        assert ask(last, 5, session=ask(last, 1).session, session_epoch=1).error == NOT_FOUND
        assert all(ask(client, 3).session for client in clients)
        assert ask(last, 3).session == 0
        clients[0].close()
        wait_until(lambda: ask(last, 3).session, what="the memory of the closed connection")


def test_partitions_take_turns_although_no_request_names_them(connect, create_topic):
    topic, client = create_topic(3), connect()
    for number in range(9):
        client.produce(topic, number % 3, [bytes(1000)])

    def turns():
        """A slow group would lose its turn."""
        session = Session(connect(), topic, 3)
        reports = [one for _ in range(9) for one in session.fetch(max_bytes=1500).values()]
        return all(one.error != UNAVAILABLE for one in reports) and reports

    assert [one.index for one in wait_until(turns) if one.records] == [0, 1, 2] * 3


def test_a_session_follows_permissions_pauses_and_a_recreated_stream(connect, api, name):
    rights = {"configure": ".*", "write": ".*", "read": ".*"}
    stream = {"durable": True, "arguments": {"x-queue-type": "stream"}}
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", rights)
    api.do("PUT", f"queues/{name}/t", stream)
    client = connect().log_in(f"{name}:guest")
    session = Session(client, "t", 1).settle()
    api.do("DELETE", f"queues/{name}/t")
    api.do("PUT", f"queues/{name}/t", stream)
    client.produce("t", 0, [b"new"])
    assert session.records() == {0: [0]}

    session.settle()
    api.do("PUT", f"permissions/{name}/guest", rights | {"read": "^other$"})
    client.produce("t", 0, [b"secret"])
    for _ in range(2):
        refused = session.fetch()[0]
        assert (refused.error, refused.end, refused.records) == (REFUSED, -1, b"")
    api.do("PUT", f"queues/{name}/t/pause", {})
    api.do("PUT", f"permissions/{name}/guest", rights)
    assert session.settle().known[0].end == 2
    api.do("DELETE", f"queues/{name}/t/pause")
    assert session.records() == {0: [1]}

    session.settle().ask(wait_ms=LONG_MS)
    api.do("DELETE", f"queues/{name}/t")
    assert session.answer()[0].error == UNKNOWN
    api.do("DELETE", f"vhosts/{name}")


def test_without_a_session_each_response_has_the_order_of_its_request(connect, create_topic):
    topic, client = create_topic(3), connect()
    ends = [0, 0, 0]
    for order in ([0, 1, 2], [1, 2, 0], [2, 0, 1], [0, 1, 2], [2, 1, 0], [2, 1], [2, 1, 1]):
        asked = [{"name": topic, "partitions": [{"index": index, "offset": ends[index]}]}
                 for index in order]
        offset = client.produce(topic, order[0], [b"x"])
        ends[order[0]] += 1

        def fetch(topics=asked):
            response = client.call(FETCH, 12, topics=topics, wait_ms=LONG_MS)
            found = [one.partitions[0] for one in response.topics]
            return response.session == 0 and found[0].records and found

        assert [(one.index, offsets_in(one)) for one in wait_until(fetch)] == [
            (order[0], [offset]), *((index, []) for index in order[1:])]


def test_a_session_outlasts_the_leader_of_an_idle_partition(cluster, connect, topic):
    leader = cluster.leader_of(f"{topic}-0")
    client = connect(leader % 3 + 1)
    session = Session(client, topic, 1).settle()
    try:
        cluster.kill(leader)
        wait_until(lambda: client.offer(topic, 0, [b"x"])[0] == 0, what="a new leader")
        assert session.records()[0][0] == 0
    finally:
        cluster.resume(leader)
    cluster.wait_for_leaders(1)
