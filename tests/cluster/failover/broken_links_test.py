"""A link between two nodes fails and is not repaired, while other nodes reach both."""

import contextlib
import os
import signal
import threading
import time
import urllib.error
from concurrent.futures import ThreadPoolExecutor

import network
import pika
import pytest
import timing
from confluent_kafka import Producer
from confluent_kafka.admin import AdminClient, NewTopic
from consumers_test import QUORUM, is_running, publish
from management import Management
from network_cluster import CLUSTER_OFFSET, NetworkCluster
from remedies import following
from warren_cluster import HTTP_OFFSET, wait_until

LONGEST_PAUSE_S = 3
KAFKA_PORT = 9092


@contextlib.contextmanager
def running(nodes=3, settings=()):
    if why := network.missing():
        pytest.skip(why)
    network.enter()
    settings = [*settings, "warren.lead_patience_ms=1000", "kafka.enabled=true",
                f"kafka.listeners.tcp.default=0.0.0.0:{KAFKA_PORT}"]
    with NetworkCluster(nodes, settings=settings) as cluster:
        for node in range(1, nodes + 1):
            cluster.ctl(node, "await_startup")
        cluster.wait_for_leaders(1)
        yield cluster


def leaders(cluster, node):
    return [row["leader"] for row in cluster.groups(node).values()]


def terms(cluster, node):
    return [row["term"] for row in cluster.groups(node).values()]


def broken_links(cluster, node):
    return [row["summary"] for row in cluster.http(node, "/api/warren/problems")
            if row["kind"] == "broken_link"]


def passes(cluster, node, check):
    try:
        cluster.http(node, check)
    except urllib.error.HTTPError:
        return False
    return True


def is_ready(cluster, node):
    return passes(cluster, node, "/api/warren/ready")


def is_quorum_critical(cluster, node):
    return not passes(cluster, node, "/api/health/checks/node-is-quorum-critical")


def roles(cluster):
    """The catalog's leader, the other end of its broken link, and the third node."""
    first = cluster.number_of(cluster.groups(1)[0]["leader"])
    return first, first % 3 + 1, (first + 1) % 3 + 1


def declare_one_queue_at_each_node(cluster):
    for node in (1, 2, 3):
        with cluster.connect(node) as connection:
            connection.channel().queue_declare(
                f"at{node}", durable=True,
                arguments=QUORUM | {"x-queue-leader-locator": "client-local"})


def use_every_node(cluster):
    """Each node confirms for each queue, delivers from each, and declares."""
    for node in (1, 2, 3):
        with cluster.connect(node) as connection:
            channel = connection.channel()
            for queue in ("at1", "at2", "at3"):
                publish(cluster, node, queue, [node])
                assert channel.basic_get(queue, auto_ack=True)[2] == str(node).encode()
            channel.queue_declare("", exclusive=True)


def cut(cluster, a, b):
    cluster.network.cut_between([a], [b])


def cut_one_way(cluster, a, b):
    cluster.network.cut(b, a)


def reject_one_way(cluster, a, b):
    cluster.network.reject(a, b, cluster.port(b) + CLUSTER_OFFSET)


@pytest.mark.timing
@pytest.mark.parametrize("fault", [cut, pytest.param(reject_one_way, marks=pytest.mark.slow),
                                   pytest.param(cut_one_way, marks=pytest.mark.slow)])
def test_the_third_node_takes_over_and_every_node_serves(fault):
    with running() as cluster:
        declare_one_queue_at_each_node(cluster)
        a, b, c = roles(cluster)
        with cluster.connect(b, heartbeat=0) as connection:
            channel = connection.channel()
            channel.queue_declare("private", exclusive=True)
            fault(cluster, a, b)
            began = time.monotonic()
            use_every_node(cluster)
            assert timing.at_most(time.monotonic() - began, LONGEST_PAUSE_S)
            wait_until(lambda: set(leaders(cluster, c)) == {cluster.name_of(c)})
            before = terms(cluster, c)
            for _ in range(4):
                use_every_node(cluster)
                time.sleep(0.7)  # in all, longer than a preferred leader must wait
            assert terms(cluster, c) == before
            assert all(is_ready(cluster, node) for node in (a, b, c))
            channel.queue_declare("private", passive=True)
        for node in (a, b, c):
            found = wait_until(lambda node=node: broken_links(cluster, node))
            assert all(cluster.name_of(a) in text and cluster.name_of(b) in text for text in found)


def kafka_at(cluster, node):
    return {"bootstrap.servers": f"{cluster.host(node)}:{KAFKA_PORT}"}


def transaction_committer(cluster, node):
    """Each transaction writes to partitions that all nodes lead."""
    admin = AdminClient(kafka_at(cluster, node))
    admin.create_topics([NewTopic("orders", 6, 3)])["orders"].result(timing.HANG_S)
    producer = Producer(kafka_at(cluster, node) | {
        "transactional.id": "orders", "transaction.timeout.ms": 300_000,
        "socket.timeout.ms": 300_000, "request.timeout.ms": 300_000})
    producer.init_transactions(timing.HANG_S)

    def commit():
        producer.begin_transaction()
        for partition in range(6):
            producer.produce("orders", b"order", partition=partition)
        producer.commit_transaction(timing.HANG_S)

    return commit


def test_transactions_do_not_wait_for_a_node_that_nobody_hears():
    with running() as cluster:
        a, b, c = roles(cluster)
        cluster.wait_for_preferred_leaders()
        commit = transaction_committer(cluster, c)
        commit()
        cluster.network.cut(a, b)
        cluster.network.cut(a, c)
        commit()
        commit()
        wait_until(lambda: not is_ready(cluster, a))


@pytest.mark.slow
@pytest.mark.timing
def test_transactions_go_on_and_the_repair_clears_the_finding():
    with running() as cluster:
        a, b, c = roles(cluster)
        commit = transaction_committer(cluster, c)
        commit()
        cut(cluster, a, b)
        began = time.monotonic()
        commit()
        assert timing.at_most(time.monotonic() - began, LONGEST_PAUSE_S)
        api = Management(cluster.port(c) + HTTP_OFFSET, host=cluster.host(c))
        with following(api, "broken_link"):
            cluster.network.heal()
        cluster.wait_for_preferred_leaders()


def test_the_third_node_does_not_stop_before_the_link_is_repaired():
    with running(settings=["warren.shutdown_timeout_ms=600000"]) as cluster:
        declare_one_queue_at_each_node(cluster)
        a, b, c = roles(cluster)
        cut(cluster, a, b)
        wait_until(lambda: len(broken_links(cluster, c)) == 2)
        # The findings come from the two ends, which tell the third node in their next reports.
        wait_until(lambda: is_quorum_critical(cluster, c), what="the third node to know")
        with pytest.raises(AssertionError, match="would lose their quorum"):
            cluster.ctl(c, "check_if_node_is_quorum_critical")
        pid = cluster.status()[c - 1]["pid"]
        os.kill(pid, signal.SIGTERM)
        wait_until(lambda: "Repair the broken link" in cluster.log(c))
        publish(cluster, a, "at1", [a])
        cluster.network.heal()
        wait_until(lambda: not is_running(pid))
        publish(cluster, b, "at1", [b])


def test_a_node_leaves_while_two_others_have_a_broken_link():
    """Its heirs at that link must not hand its groups back for ever."""
    with running(4) as cluster:
        def replicas():
            return [row["copies"] for row in cluster.http(4, "/api/warren/members")
                    if not row["moving"]]

        wait_until(lambda: len(replicas()) == 4 and min(replicas()) > 0, what="even replicas")
        cut(cluster, 1, 3)
        wait_until(lambda: set(leaders(cluster, 4)) <= {cluster.name_of(2), cluster.name_of(4)})
        cluster.ctl(4, "leave", cluster.name_of(2))
        wait_until(lambda: set(leaders(cluster, 4)) == {cluster.name_of(4)})
        for node in (1, 3, 4):
            with cluster.connect(node) as connection:
                connection.channel().queue_declare("jobs", durable=True, arguments=QUORUM)
            publish(cluster, node, "jobs", [node])


def flap(cluster, a, b, done):
    while not done.is_set():
        cut(cluster, a, b)
        done.wait(1)
        cluster.network.heal()
        done.wait(1)


def lose_packets(cluster, a, b, _done):
    cluster.network.lose(a, b, 40)
    cluster.network.lose(b, a, 40)


@pytest.mark.slow
@pytest.mark.parametrize("fault", [flap, lose_packets])
def test_leadership_stays_away_from_an_unreliable_link(fault):
    with running() as cluster:
        declare_one_queue_at_each_node(cluster)
        a, b, c = roles(cluster)
        done = threading.Event()
        faults = threading.Thread(target=fault, args=(cluster, a, b, done))
        faults.start()
        try:
            wait_until(lambda: set(leaders(cluster, c)) == {cluster.name_of(c)})
            before, end = terms(cluster, c), time.monotonic() + 30
            while time.monotonic() < end:
                use_every_node(cluster)
            assert terms(cluster, c) == before
        finally:
            done.set()
            faults.join()


def test_a_node_that_is_short_of_cpu_has_no_broken_link():
    """Each stall is too short to silence its busy link, but delays a keepalive on its idle link."""
    with running() as cluster, ThreadPoolExecutor() as pool:
        declare_one_queue_at_each_node(cluster)
        for node in (1, 3):
            cluster.ctl(node, "drain")
        wait_until(lambda: set(leaders(cluster, 2)) == {cluster.name_of(2)})
        pid, end = cluster.status()[0]["pid"], time.monotonic() + 10

        def keep_busy():
            while time.monotonic() < end:
                publish(cluster, 2, "at2", range(20))

        load = pool.submit(keep_busy)
        while not load.done():
            os.kill(pid, signal.SIGSTOP)
            time.sleep(0.4)
            os.kill(pid, signal.SIGCONT)
            time.sleep(0.02)
        load.result()
        assert [node for node in (1, 2, 3) if "is broken" in cluster.log(node)] == []


def brokers_named_by(cluster, node):
    """None if another node has answered."""
    answer = AdminClient(kafka_at(cluster, node)).list_topics(timeout=timing.HANG_S)
    sources = (cluster.host(node), cluster.network.name(node))
    return len(answer.brokers) if answer.orig_broker_name.startswith(sources) else None


def test_a_node_that_no_replica_reaches_releases_its_clients():
    with running(5) as cluster:
        cluster.wait_for_preferred_leaders()
        with cluster.connect(1) as connection:
            connection.channel().queue_declare("jobs", durable=True, arguments=QUORUM)
        members = cluster.http(1, "/api/queues/%2F/jobs")["members"]
        replicas = [cluster.number_of(name) for name in members]
        stranded, other = (node for node in range(1, 6) if node not in replicas)
        connection = cluster.connect(stranded, heartbeat=0)
        cluster.network.cut_between([stranded], replicas)

        with pytest.raises(pika.exceptions.ConnectionClosedByBroker) as closed:
            connection.sleep(timing.HANG_S)
        assert closed.value.reply_code == 320
        assert not is_ready(cluster, stranded)
        with pytest.raises(pika.exceptions.AMQPConnectionError):
            cluster.connect(stranded)
        assert any("closed its client connections" in text for text in broken_links(cluster, other))
        wait_until(lambda: brokers_named_by(cluster, other) == 4)
        for node in (*replicas, other):
            assert is_ready(cluster, node)
            publish(cluster, node, "jobs", [node])

        cluster.network.heal()
        wait_until(lambda: is_ready(cluster, stranded))
        wait_until(lambda: cluster.http(stranded, "/api/warren/node")["listens"])
        publish(cluster, stranded, "jobs", [stranded])
