"""Transactions over two groups, with the leader of one, and the client's node, killed within."""

import collections
import random
import threading
import time

import pika
import pytest

from queue_helpers import fresh
from warren_cluster import wait_until

PERSISTENT = pika.BasicProperties(delivery_mode=2)


def declare(channel, group):
    queue = fresh(f"tx{group}")
    channel.queue_declare(queue, durable=True, arguments={"x-warren-group": group})
    return queue


def depth(channel, queue):
    return channel.queue_declare(queue, passive=True).method.message_count


def drain(channel, queue):
    bodies = []
    while True:
        method, _, body = channel.basic_get(queue, auto_ack=True)
        if method is None:
            return bodies
        bodies.append(body.decode())


@pytest.fixture
def queues(connect):
    channel = connect(1).channel()
    return [declare(channel, group) for group in (1, 2, 3)]


def test_commit_publishes_and_settles_and_rollback_does_neither(connect, queues):
    source, first, second = queues
    channel, other = connect(2).channel(), connect(3).channel()
    for body in ("a", "b"):
        other.basic_publish("", source, body, PERSISTENT)
    channel.tx_select()
    wait_until(lambda: depth(other, source) == 2)
    one, _, _ = channel.basic_get(source)
    two, _, _ = channel.basic_get(source)
    channel.basic_publish("", first, "x", PERSISTENT)
    channel.basic_publish("", second, "y", PERSISTENT)
    channel.basic_ack(one.delivery_tag)
    channel.tx_rollback()
    assert (depth(other, first), depth(other, second)) == (0, 0)
    channel.basic_ack(one.delivery_tag)
    channel.basic_nack(two.delivery_tag, requeue=True)
    channel.basic_publish("", first, "x", PERSISTENT)
    channel.basic_publish("", second, "y", PERSISTENT)
    assert (depth(other, first), depth(other, second), depth(other, source)) == (0, 0, 0)
    channel.tx_commit()
    assert drain(other, first) == ["x"]
    assert drain(other, second) == ["y"]
    assert drain(other, source) == ["b"]


def test_large_bodies_are_committed_with_the_rest(connect, queues):
    channel, other = connect(2).channel(), connect(3).channel()
    bodies = [bytes([n]) * (3 << 20) for n in (1, 2)]
    channel.tx_select()
    for body in bodies:
        channel.basic_publish("", queues[0], body, PERSISTENT)
    assert depth(other, queues[0]) == 0
    channel.tx_rollback()
    for body in bodies:
        channel.basic_publish("", queues[0], body, PERSISTENT)
    channel.basic_publish("", queues[0], b"small", PERSISTENT)
    channel.tx_commit()
    for body in (*bodies, b"small"):
        assert other.basic_get(queues[0], auto_ack=True)[2] == body


def consume_all(channel, queue, count):
    """The bodies, in order, each acknowledged."""
    bodies = []
    channel.basic_qos(prefetch_count=500)
    for method, _, body in channel.consume(queue, inactivity_timeout=30):
        assert method is not None, f"{len(bodies)} of {count} came"
        bodies.append(body)
        if len(bodies) == count:
            channel.basic_ack(method.delivery_tag, multiple=True)
            channel.cancel()
            return bodies
        if len(bodies) % 250 == 0:
            channel.basic_ack(method.delivery_tag, multiple=True)


@pytest.mark.parametrize("count, size", [(20_000, 1 << 10), (100, 1 << 20)])
def test_a_transaction_is_as_large_as_it_comes(connect, queues, count, size):
    channel = connect(2).channel()
    bodies = [b"%0*d" % (size, number) for number in range(count)]
    channel.tx_select()
    for body in bodies:
        channel.basic_publish("", queues[0], body, PERSISTENT)
    other = connect(3).channel()
    assert depth(other, queues[0]) == 0
    channel.tx_commit()
    assert depth(other, queues[0]) == count
    assert consume_all(other, queues[0], count) == bodies


def test_a_large_transaction_that_is_not_committed_leaves_nothing(connect, queues):
    connection, other = connect(2), connect(3).channel()
    channel = connection.channel()
    channel.tx_select()
    for end in (channel.tx_rollback, connection.close):
        for number in range(20):
            channel.basic_publish("", queues[0], bytes([number]) * (1 << 20), PERSISTENT)
        end()
        assert depth(other, queues[0]) == 0


def refused_commit(channel):
    with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
        channel.tx_commit()
    assert closed.value.reply_code == 406
    return closed.value.reply_text


def take_job(connection, queue):
    """Returns a channel whose open transaction acknowledges a new message of that queue."""
    channel = connection.channel()
    channel.basic_publish("", queue, "job", PERSISTENT)
    method, _, _ = channel.basic_get(queue)
    channel.tx_select()
    channel.basic_ack(method.delivery_tag)
    return channel


@pytest.mark.parametrize("group", [1, 2], ids=["with the job", "in another group"])
def test_a_full_queue_refuses_single_messages_and_the_acks(connect, queues, group):
    source, dead, roomy = queues
    other, limited = connect(3).channel(), fresh("limited")
    other.queue_declare(limited, durable=True, arguments={
        "x-warren-group": group, "x-max-length": 1, "x-overflow": "reject-publish-dlx",
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead})
    channel = take_job(connect(2), source)
    for body in ("fits", "too many"):
        for queue in (limited, roomy):
            channel.basic_publish("", queue, body, PERSISTENT)
    assert "partial tx completion" in refused_commit(channel)
    assert drain(other, limited) == ["fits"]
    assert drain(other, roomy) == ["fits", "too many"]
    assert drain(other, source) == ["job"]
    assert wait_until(lambda: drain(other, dead)) == ["too many"]


def test_a_duplicate_for_a_full_queue_fails_no_transaction(connect, queues):
    other, limited = connect(3).channel(), fresh("limited")
    other.queue_declare(limited, durable=True, arguments={
        "x-warren-group": 2, "x-max-length": 1, "x-overflow": "reject-publish",
        "x-message-deduplication": True})
    for _ in range(2):
        channel = take_job(connect(2), queues[0])
        channel.basic_publish("", limited, "once",
                              pika.BasicProperties(headers={"x-deduplication-header": "key"}))
        channel.tx_commit()
        channel.close()
    assert (drain(other, limited), drain(other, queues[0])) == (["once"], [])


def test_a_prepared_message_is_committed_together_with_an_ack(connect, queues):
    source, results, _ = queues
    other = connect(3).channel()
    for header, count in (("x-prepare-id", 0), ("x-commit-id", 1)):
        channel = take_job(connect(2), source)
        channel.basic_publish("", results, "x", pika.BasicProperties(headers={header: "known"}))
        channel.tx_commit()
        assert depth(other, results) == count
    channel = take_job(connect(2), source)
    channel.basic_publish("", results, "", pika.BasicProperties(headers={"x-commit-id": "unknown"}))
    assert "partial tx completion" in refused_commit(channel)
    assert drain(other, source) == ["job"]


def test_an_ack_for_a_deleted_queue_fails_no_transaction(connect, queues):
    source, results, _ = queues
    channel, other = take_job(connect(2), source), connect(3).channel()
    channel.basic_publish("", results, "result", PERSISTENT)
    other.queue_delete(source)
    channel.tx_commit()
    assert drain(other, results) == ["result"]


def test_an_ack_after_the_consumer_timeout_rolls_back_even_a_direct_reply(connect, queues):
    source, results, _ = queues
    caller, replies = connect(3).channel(), []
    caller.basic_consume("amq.rabbitmq.reply-to", lambda *reply: replies.append(reply[3]),
                         auto_ack=True)
    caller.basic_publish("", source, "job", pika.BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    worker = connect(2)
    for expires in (True, False):
        channel = worker.channel()
        channel.tx_select()
        method, properties, _ = next(channel.consume(
            source, arguments={"x-consumer-timeout": 200} if expires else {}))
        if expires:
            wait_until(lambda: depth(caller, source) == 1, what="the consumer timeout")
        for queue in (results, properties.reply_to):
            channel.basic_publish("", queue, "late" if expires else "in time")
        channel.basic_ack(method.delivery_tag)
        if expires:
            assert "nothing was published" in refused_commit(channel)
        else:
            channel.tx_commit()
    wait_until(lambda: caller.connection.process_data_events(0.05) or replies)
    assert (replies, drain(caller, results)) == ([b"in time"], ["in time"])


def test_large_transactions_across_groups_wait_for_each_other(cluster, connect, queues):
    """Together they are larger than a group's table of unfinished transactions."""
    count, errors, ready = 101_000, [], threading.Barrier(3)
    exchange, channel = fresh("wide"), connect(1).channel()
    channel.exchange_declare(exchange, "fanout")
    for queue in queues[:2]:
        channel.queue_bind(queue, exchange)

    def commit(node, messages):
        try:
            with cluster.connect(node) as connection:
                own = connection.channel()
                own.tx_select()
                for _ in range(messages):
                    own.basic_publish(exchange, "", b"")
                own.basic_qos()
                ready.wait(120)
                for _ in range(1 if messages > 1 else 50):
                    own.tx_commit()
                    own.basic_publish(exchange, "", b"")
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=commit, args=work) for work in ((1, count), (1, 1), (2, 1))]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(180)
    assert not errors
    assert [channel.queue_delete(queue).method.message_count for queue in queues[:2]] == (
        [count + 100] * 2)


def test_a_commit_does_not_wait_for_a_frozen_transient_queue(cluster, connect, queues):
    leaders = {cluster.number_of(cluster.groups(1)[group]["leader"]) for group in (1, 2)}
    frozen = min({1, 2, 3} - leaders)
    listener = connect(frozen).channel()
    transient = listener.queue_declare("", exclusive=True).method.queue
    connection = connect(frozen % 3 + 1)
    channels = [take_job(connection, queues[0]) for _ in range(2)]
    cluster.hang(frozen)
    try:
        for channel in channels:
            for queue in (transient, queues[1]):
                channel.basic_publish("", queue, "result")
            channel.tx_commit()
    finally:
        cluster.unhang(frozen)
    assert drain(connection.channel(), queues[1]) == ["result"] * 2
    wait_until(lambda: depth(listener, transient) == 2, what="the messages that were held")


def test_misuse_is_refused_as_rabbitmq_does(connect):
    connection = connect(1)
    for use, text in (
            (lambda channel: channel.tx_commit(), "channel is not transactional"),
            (lambda channel: channel.tx_rollback(), "channel is not transactional"),
            (lambda channel: (channel.confirm_delivery(), channel.tx_select()),
             "cannot switch from confirm to tx mode"),
            (lambda channel: (channel.tx_select(), channel.confirm_delivery()),
             "cannot switch from tx to confirm mode")):
        with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
            use(connection.channel())
        assert closed.value.reply_code == 406
        assert text in closed.value.reply_text


class Mover(threading.Thread):
    """Moves messages from one queue to two others, two copies each, a transaction a message."""

    def __init__(self, cluster, node, queues):
        super().__init__()
        self.cluster, self.node, self.queues = cluster, node, queues
        self.committed, self.failed = [], []
        self.stopping = False

    def run(self):
        source, first, second = self.queues
        while not self.stopping:
            body = None
            try:
                with self.cluster.connect(self.node) as connection:
                    channel = connection.channel()
                    channel.tx_select()
                    while not self.stopping:
                        body = None
                        method, _, body = channel.basic_get(source)
                        if method is None:
                            time.sleep(0.01)
                            continue
                        for queue in (first, second, first, second):
                            channel.basic_publish("", queue, body, PERSISTENT)
                        channel.basic_ack(method.delivery_tag)
                        channel.tx_commit()
                        self.committed.append(body.decode())
            except (pika.exceptions.AMQPError, OSError):
                if body is not None:
                    self.failed.append(body.decode())
                time.sleep(0.2)


def check(cluster, queues, total, mover):
    """What docs/internals/decisions/0006-transactions.md promises of whatever befell."""
    source, first, second = queues
    channel = cluster.connect(1).channel()
    counts = [collections.Counter(drain(channel, queue)) for queue in (first, second)]
    left = drain(channel, source)
    assert len(set(mover.committed)) == len(mover.committed), "a committed ack came undone"
    for body in (str(number) for number in range(total)):
        copies = [count[body] for count in counts]
        assert copies == ([0, 0] if body in left else [2, 2]), f"{body}: {copies}"
        if body in mover.committed or body not in mover.failed:
            assert (body in left) != (body in mover.committed), body


@pytest.mark.parametrize("victim", ["leader", "client's node"])
def test_a_node_killed_within_commits_tears_no_transaction(cluster, connect, queues, victim):
    source, first, second = queues
    total = 800
    filler = connect(1).channel()
    filler.confirm_delivery()
    for number in range(total):
        filler.basic_publish("", source, str(number), PERSISTENT)
    killed = cluster.number_of(cluster.groups(1)[3]["leader"])
    node = killed if victim == "client's node" else killed % 3 + 1
    mover = Mover(cluster, node, queues)
    mover.start()
    try:
        wait_until(lambda: len(mover.committed) > 20, what="the first commits")
        time.sleep(random.uniform(0, 0.2))
        cluster.kill(killed)
        before = len(mover.committed)
        if victim == "leader":
            wait_until(lambda: len(mover.committed) > before + 20, what="commits without it")
        else:
            time.sleep(1.5)
        cluster.resume(killed)
        wait_until(lambda: len(mover.committed) + len(mover.failed) > before + 40 or
                   len(mover.committed) + len(mover.failed) >= total, what="commits with it")
    finally:
        mover.stopping = True
        mover.join(60)
        if not cluster.lives(killed):
            cluster.resume(killed)
    cluster.wait_for_leaders(1)
    # What the mover held comes back once its node's session is ended, or has attached again.
    wait_until(lambda: cluster.queues(1)[source]["messages_unacknowledged"] == 0, timeout=60,
               interval=0.5, what="what was held")
    check(cluster, queues, total, mover)
