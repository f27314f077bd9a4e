"""What consumers notice when a node is killed, frozen, drained or put behind a firewall.

The grace period is so long here that no test can wait for it by accident: a message that returns
within the tests' deadline has not waited for the grace.
"""

import contextlib
import itertools
import os
import pathlib
import signal
import time

import network
import pika
import pytest
from network_cluster import NetworkCluster
from warren_cluster import wait_until

DEADLINE = 30
SETTINGS = ["attach.grace_ms=60000", "node.dead_timeout_refused_ms=50000"]
QUORUM = {"x-queue-type": "quorum"}
queue_numbers = itertools.count()


class Worker:
    """A consumer on its own connection. It acknowledges only when it is told to."""

    def __init__(self, cluster, node, queue, prefetch, **options):
        self.connection = cluster.connect(node, heartbeat=0)
        self.channel = self.connection.channel()
        self.channel.basic_qos(prefetch_count=prefetch)
        self.received = []  # (number, redelivered)
        self.tags = []
        self.channel.basic_consume(queue, self.on_delivery, **options)

    def on_delivery(self, _channel, method, _properties, body):
        self.received.append((int(body), method.redelivered))
        self.tags.append(method.delivery_tag)

    def poll(self, seconds=0.02, acknowledge=False):
        self.connection.process_data_events(seconds)
        while acknowledge and self.tags:
            self.channel.basic_ack(self.tags.pop(0))

    def receive(self, count, acknowledge=False):
        wait_until(lambda: self.poll(acknowledge=acknowledge) or len(self.received) >= count,
                   DEADLINE, 0, f"{count} deliveries")
        return self.received

    def flagged(self):
        return [number for number, redelivered in self.received if redelivered]

    def close(self):
        with contextlib.suppress(pika.exceptions.AMQPError):
            self.connection.close()


@contextlib.contextmanager
def running(settings):
    if why := network.missing():
        pytest.skip(why)
    network.enter()
    with NetworkCluster(settings=settings) as cluster:
        yield cluster


def publish(cluster, node, queue, numbers):
    with cluster.connect(node) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for number in numbers:
            channel.basic_publish("", queue, str(number).encode(),
                                  pika.BasicProperties(headers={"n": number}))


def new_queue(cluster, messages, arguments=QUORUM, **options):
    """Returns its name, its leader and another node."""
    for node in (1, 2, 3):
        cluster.ctl(node, "await_startup")
    queue = f"jobs{next(queue_numbers)}"
    with cluster.connect(1) as connection:
        connection.channel().queue_declare(queue, durable=True, arguments=arguments, **options)
    publish(cluster, 1, queue, range(messages))
    leader = wait_until(lambda: cluster.leader_of(queue))
    return queue, leader, leader % 3 + 1


def is_running(pid):
    with contextlib.suppress(OSError):
        return bool(pathlib.Path(f"/proc/{pid}/cmdline").read_bytes())
    return False


def let_marks_settle():
    """A dispatch mark falls within a few review periods, and nothing outside shows it."""
    time.sleep(1.5)


class TestWithALongGrace:
    @pytest.fixture(scope="class")
    def cluster(self):
        with running(SETTINGS) as started:
            yield started

    def test_a_planned_handover_flags_nothing(self, cluster):
        queue, leader, other = new_queue(cluster, 300)
        worker = Worker(cluster, 6 - leader - other, queue, 5)
        worker.receive(50, acknowledge=True)
        cluster.ctl(leader, "transfer_leadership", queue, cluster.name_of(other))
        worker.receive(150, acknowledge=True)
        cluster.ctl(other, "drain")
        try:
            assert worker.receive(300, acknowledge=True) == [(n, False) for n in range(300)]
        finally:
            cluster.ctl(other, "revive")
        worker.close()

    def test_a_shutdown_flags_nothing_although_the_node_is_the_preferred_leader(self, cluster):
        queue, preferred, other = new_queue(cluster, 300)
        silent = cluster.connect(preferred, heartbeat=0)  # it delays the shutdown
        worker = Worker(cluster, other, queue, 10)
        worker.receive(20, acknowledge=True)
        pid = cluster.status()[preferred - 1]["pid"]
        cluster.ctl(other, "transfer_leadership", queue, cluster.name_of(preferred))
        os.kill(pid, signal.SIGTERM)
        wait_until(lambda: worker.poll(acknowledge=True) or not is_running(pid), 60, 0.2)
        wait_until(lambda: cluster.status()[preferred - 1]["state"] == "down")
        assert worker.receive(300, acknowledge=True) == [(n, False) for n in range(300)]
        worker.close()
        with contextlib.suppress(pika.exceptions.AMQPError):
            silent.close()
        cluster.resume(preferred)

    def test_a_killed_leaders_messages_return_at_once_with_few_false_flags(self, cluster):
        idle, _, _ = new_queue(cluster, 1)
        queue, leader, other = new_queue(cluster, 100)
        former = Worker(cluster, leader, idle, 50)
        former.receive(1, acknowledge=True)
        former.close()
        Worker(cluster, leader, queue, 2).receive(2)
        let_marks_settle()
        publish(cluster, other, idle, range(1, 21))
        cluster.kill(leader)
        survivor, latecomer = Worker(cluster, other, queue, 1), Worker(cluster, other, idle, 1)
        assert [number for number, _ in survivor.receive(100, True)] == list(range(100))
        assert {0, 1} <= set(survivor.flagged()) <= {0, 1, 2, 3}
        assert latecomer.receive(20, True) == [(n, False) for n in range(1, 21)]
        survivor.close()
        latecomer.close()
        cluster.resume(leader)

    def test_a_killed_followers_messages_return_at_once(self, cluster):
        queue, leader, other = new_queue(cluster, 2)
        Worker(cluster, other, queue, 2).receive(2)
        survivor = Worker(cluster, leader, queue, 2)
        cluster.kill(other)
        assert survivor.receive(2) == [(0, True), (1, True)]
        survivor.close()
        cluster.resume(other)

    def test_a_node_that_another_voter_hears_keeps_its_messages(self, cluster):
        queue, leader, other = new_queue(cluster, 2)
        holder = Worker(cluster, other, queue, 2)
        holder.receive(2)
        survivor = Worker(cluster, leader, queue, 2)
        cluster.network.reject_between([leader], [other])
        survivor.connection.sleep(3)
        cluster.network.heal()
        holder.poll(acknowledge=True)
        holder.channel.close()
        survivor.connection.sleep(0.3)
        assert survivor.received == []
        holder.close()
        survivor.close()

    def test_a_rejecting_firewall_repeats_no_message_without_the_flag(self, cluster):
        queue, leader, other = new_queue(cluster, 200)
        isolated = Worker(cluster, leader, queue, 1)
        isolated.channel.queue_declare("private", exclusive=True)
        isolated.receive(20, acknowledge=True)
        survivor = Worker(cluster, other, queue, 1)
        cluster.network.reject_between([leader], [n for n in (1, 2, 3) if n != leader])
        seen, repeated_without_flag = set(), []

        def work():
            for worker in (isolated, survivor):
                before = len(worker.received)
                worker.poll(0.002, acknowledge=True)
                repeated_without_flag.extend(
                    n for n, flagged in worker.received[before:] if n in seen and not flagged)
                seen.update(n for n, _ in worker.received)
            return len(seen) == 200

        wait_until(work, DEADLINE, 0, "all messages")
        assert repeated_without_flag == []
        cluster.network.heal()
        isolated.channel.queue_declare("private", passive=True)  # its node was not declared dead
        isolated.close()
        survivor.close()


class TestWithDefaults:
    @pytest.fixture(scope="class")
    def cluster(self):
        with running([]) as started:
            yield started

    def test_a_frozen_followers_messages_return_before_it_is_declared_dead(self, cluster):
        queue, leader, other = new_queue(cluster, 2)
        holder = Worker(cluster, other, queue, 2)
        holder.receive(2)
        survivor = Worker(cluster, leader, queue, 2)
        cluster.hang(other)
        assert survivor.receive(2) == [(0, True), (1, True)]
        cluster.unhang(other)
        holder.close()
        survivor.close()

    def test_the_disconnected_timeout_outlives_the_leader_and_stops_nothing_else(self, cluster):
        queue, leader, other = new_queue(
            cluster, 10, QUORUM | {"x-consumer-disconnected-timeout": 50000})
        holder = Worker(cluster, leader, queue, 2)
        holder.receive(2)
        let_marks_settle()
        cluster.hang(leader)
        survivor = Worker(cluster, other, queue, 1)
        survivor.receive(8, acknowledge=True)
        cluster.unhang(leader)
        holder.poll(acknowledge=True)
        holder.channel.close()
        survivor.connection.sleep(0.3)
        assert [number for number, _ in survivor.received] == list(range(2, 10))
        assert survivor.channel.queue_declare(queue, passive=True).method.message_count == 0
        holder.close()
        survivor.close()

    @pytest.mark.slow
    @pytest.mark.parametrize("kind", ["filtered", "exclusive", "single-active"])
    def test_the_disconnected_timeout_holds_for_every_kind_of_consumer(self, cluster, kind):
        queue, leader, other = new_queue(cluster, 3, {
            "x-consumer-disconnected-timeout": 50000, "x-max-length": 3,
            "x-single-active-consumer": kind == "single-active"})
        holder = Worker(cluster, leader, queue, 3, exclusive=kind == "exclusive",
                        arguments={"x-filter": "n = 1"} if kind == "filtered" else {})
        holder.receive(1)
        let_marks_settle()
        cluster.hang(leader)
        try:
            if kind == "exclusive":
                with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="exclusive use"):
                    Worker(cluster, other, queue, 2)
                return
            survivor = Worker(cluster, other, queue, 2)
            if kind == "filtered":
                assert [number for number, _ in survivor.receive(2)] == [0, 2]
            else:
                publish(cluster, other, queue, range(10))
                wait_until(lambda: survivor.channel.queue_declare(
                    queue, passive=True).method.message_count == 3, 10)
            survivor.close()
        finally:
            cluster.unhang(leader)
            holder.close()

    def test_an_auto_delete_queue_reports_its_lost_consumer_until_it_is_new(self, cluster):
        queue, leader, other = new_queue(cluster, 1, {}, auto_delete=True)
        Worker(cluster, leader, queue, 1).receive(1)
        with cluster.connect(other) as connection:
            channel = connection.channel()

            def without_consumers():
                declared = channel.queue_declare(queue, durable=True, auto_delete=True).method
                return None if declared.consumer_count else declared

            cluster.kill(leader)
            try:
                assert wait_until(without_consumers, DEADLINE).message_count == 0
            finally:
                cluster.resume(leader)

    def test_an_auto_delete_queue_goes_with_the_node_that_led_and_consumed_it(self, cluster):
        queue, leader, other = new_queue(cluster, 1, {}, auto_delete=True)
        Worker(cluster, leader, queue, 1).receive(1)
        cluster.kill(leader)
        wait_until(lambda: queue not in cluster.ctl(other, "-q", "list_queues", "name").split(),
                   DEADLINE, 0.2, "the queue's deletion")
