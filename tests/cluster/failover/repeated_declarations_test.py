"""A declaration that changes nothing needs no entry of the catalog, and survives no deletion."""

import threading
import time

import pytest
from warren_cluster import Cluster, wait_until


@pytest.fixture(scope="module")
def cluster():
    with Cluster() as nodes:
        yield nodes


def channel_on(cluster, node):
    channel = cluster.connect(node, heartbeat=0).channel()
    channel.confirm_delivery()
    return channel


def declare(channel, name, **arguments):
    """Returns the number of messages in the queue."""
    channel.exchange_declare(name, "topic", durable=True)
    answer = channel.queue_declare(name, durable=True, arguments=arguments)
    channel.queue_bind(name, name, "#")
    channel.exchange_bind(name, "amq.topic", name)
    return answer.method.message_count


def entries_of(cluster, node, work):
    """How many entries the catalog commits meanwhile. A slow machine can add some, with an
    election or an expired lease, so the tests repeat their attempts."""
    def committed():
        return wait_until(lambda: cluster.groups(node)[0].get("commit"), what="a catalog leader")

    before = committed()
    work()
    return committed() - before


def test_a_node_learns_what_all_nodes_have_without_an_entry_of_its_own(cluster):
    first, second = channel_on(cluster, 1), channel_on(cluster, 2)

    def is_free():
        name = f"learned-{time.monotonic_ns()}"
        assert entries_of(cluster, 1, lambda: declare(first, name)) >= 4
        time.sleep(1.5)  # three renewals of the leases
        return entries_of(cluster, 2, lambda: declare(second, name)) == 0

    wait_until(is_free, what="declarations without an entry")


@pytest.mark.parametrize("leads", [False, True], ids=["follower", "leader"])
def test_declarations_need_no_entry_after_a_kill(cluster, leads):
    leader = cluster.number_of(cluster.wait_for_leaders(1)[0]["leader"])
    victim = leader if leads else leader % 3 + 1
    survivor, name = victim % 3 + 1, f"killed-{leads}"
    channel = channel_on(cluster, survivor)
    declare(channel, name)
    cluster.kill(victim)
    try:
        wait_until(lambda: entries_of(cluster, survivor, lambda: declare(channel, name)) == 0,
                   what="declarations without an entry")
        channel.basic_publish("amq.topic", name, b"", mandatory=True)
    finally:
        cluster.resume(victim)


def test_a_declaration_without_an_entry_renews_x_expires(cluster):
    channel, expiry = channel_on(cluster, 1), {"x-expires": 5000}
    declare(channel, "expiring", **expiry)
    channel.basic_publish("expiring", "", b"")
    end, rounds = time.monotonic() + 8, []

    def keep_declaring():
        while time.monotonic() < end:
            rounds.append(declare(channel, "expiring", **expiry))
            time.sleep(0.05)

    assert entries_of(cluster, 1, keep_declaring) < len(rounds)
    assert rounds[-1] == 1


def delete_queue(channel, name):
    channel.queue_delete(name)


def delete_exchange(channel, name):
    channel.exchange_delete(name)


def unbind(channel, name):
    channel.queue_unbind(name, name, "#")


REMOVALS = [delete_queue, delete_exchange, unbind]


@pytest.mark.parametrize("remove", REMOVALS)
def test_a_declaration_after_a_removal_through_another_node_creates_again(cluster, remove):
    first, second = channel_on(cluster, 1), channel_on(cluster, 2)
    name = remove.__name__
    for _ in range(20):
        declare(second, name)
        first.basic_publish("amq.topic", name, b"", mandatory=True)
        remove(first, name)


def test_a_node_that_missed_a_removal_does_not_answer_from_its_old_catalog(cluster):
    first, late = channel_on(cluster, 1), channel_on(cluster, 3)
    declare(late, "missed")
    cluster.hang(3)
    wake = threading.Timer(0.2, cluster.unhang, [3])
    try:
        unbind(first, "missed")
    finally:
        wake.start()
    late.queue_bind("missed", "missed", "#")  # It is in the socket when the node wakes.
    wake.join()
    first.basic_publish("missed", "", b"", mandatory=True)


def test_a_declaration_does_not_find_a_queue_that_is_being_deleted_automatically(cluster):
    consumer, declarer = channel_on(cluster, 1), channel_on(cluster, 2)
    for _ in range(20):
        declarer.queue_declare("temporary", durable=True, auto_delete=True)
        declarer.basic_publish("", "temporary", b"", mandatory=True)
        consumer.basic_cancel(consumer.basic_consume("temporary", lambda *_: None, auto_ack=True))
