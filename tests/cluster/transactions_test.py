"""tx.commit-ok means all of a transaction, once: nodes are killed or frozen.

ctest runs it with WARREN_TEST_REACTORS=4.
"""

import collections
import contextlib
import itertools
import random
import re
import threading
import time
import urllib.request

import pika
import pytest
from warren_cluster import HTTP_OFFSET, Cluster, wait_until

PERSISTENT = pika.BasicProperties(delivery_mode=2)
JOBS = 2000
METRICS_OFFSET = HTTP_OFFSET + 20


@contextlib.contextmanager
def running(nodes):
    with Cluster(nodes, settings=["test.placement=true"]) as cluster:
        cluster.wait_for_leaders(1)
        yield cluster


@pytest.fixture(scope="module")
def three():
    with running(3) as cluster:
        yield cluster


def declare(channel, queue, group, **arguments):
    channel.queue_declare(queue, durable=True, arguments={"x-warren-group": group, **arguments})
    return queue


class Worker(threading.Thread):
    """Publishes each body to two queues. If it takes jobs, it also acknowledges that job."""

    def __init__(self, cluster, takes_jobs):
        super().__init__(daemon=True)
        self.cluster, self.takes_jobs = cluster, takes_jobs
        self.numbers = itertools.count()
        self.committed = []
        self.stopping = False

    def transact(self, channel):
        method, _, body = channel.basic_get("jobs") if self.takes_jobs else (None, None, None)
        body = body or f"{self.name} {next(self.numbers)}".encode()
        for queue in ("first", "second"):
            channel.basic_publish("", queue, body, PERSISTENT)
        if method:
            channel.basic_ack(method.delivery_tag)
        channel.tx_commit()
        self.committed.append(body)

    def run(self):
        while not self.stopping:
            try:
                with self.cluster.connect(1) as connection:
                    channel = connection.channel()
                    channel.tx_select()
                    while not self.stopping:
                        self.transact(channel)
            except (pika.exceptions.AMQPError, OSError):
                time.sleep(0.1)


def kill_the_workers_node(cluster, kills):
    with cluster.connect(1) as connection:
        channel = connection.channel()
        for group, queue in enumerate(("jobs", "first", "second"), 1):
            declare(channel, queue, group)
        jobs = [b"job %d" % number for number in range(JOBS)]
        channel.tx_select()
        for job in jobs:
            channel.basic_publish("", "jobs", job, PERSISTENT)
        channel.tx_commit()

    workers = [Worker(cluster, takes_jobs=number % 2 == 0) for number in range(8)]

    def await_commits():
        before = [len(worker.committed) for worker in workers]
        wait_until(lambda: all(len(worker.committed) > count + 2
                               for worker, count in zip(workers, before, strict=True)),
                   timeout=90, interval=0.01, what="commits of every worker")

    try:
        for worker in workers:
            worker.start()
        for _ in range(kills):
            await_commits()
            time.sleep(random.uniform(0, 0.05))
            cluster.kill(1)
            cluster.resume(1)
        await_commits()
    finally:
        for worker in workers:
            worker.stopping = True
        for worker in workers:
            worker.join(60)

    found = {queue: collections.Counter() for queue in ("jobs", "first", "second")}
    with cluster.connect(1) as connection:
        channel = connection.channel()
        for queue, bodies in found.items():
            channel.basic_consume(queue, lambda *got, into=bodies: into.update([got[3]]),
                                  auto_ack=True)
        committed = [body for worker in workers for body in worker.committed]

        def faults():
            first, second, left = found["first"], found["second"], found["jobs"]
            return ([f"torn: {body}" for body in (first - second) + (second - first)]
                    + [f"lost: {body}" for body in committed if body not in first]
                    + [f"done twice: {body}" for body, count in first.items() if count > 1]
                    + [f"{job}: {first[job]} results, {left[job]} left" for job in jobs
                       if first[job] + left[job] != 1])

        # Interrupted commits are finished by the leaders of their groups.
        deadline = time.monotonic() + 60
        while faults() and time.monotonic() < deadline:
            connection.sleep(0.2)
        connection.sleep(0.5)
        assert not faults()


@pytest.mark.slow
def test_a_kill_tears_no_transaction_on_one_node():
    with running(1) as cluster:
        kill_the_workers_node(cluster, kills=5)


def test_a_kill_tears_no_transaction_on_three_nodes(three):
    kill_the_workers_node(three, kills=2)


def ignored_acks(cluster):
    total = 0
    for node in (1, 2, 3):
        port = cluster.port(node) + METRICS_OFFSET
        with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=30) as page:
            total += int(re.search(rb"^warren_acks_ignored_total (\d+)", page.read(), re.M)[1])
    return total


# How a worker settles its job, and the groups of its results. The job is in group 4.
SHAPES = {"ack only": ("ack", []), "one group": ("ack", [4]), "across groups": ("ack", [5, 6]),
          "reject": ("reject", [5]), "requeue": ("requeue", [4]), "full queue": ("ack", [5])}


def work(channel, name, tag):
    settle, groups = SHAPES[name.removesuffix(" early")]
    for group in groups:
        channel.basic_publish("", f"{name} result {group}", b"result", PERSISTENT)
    if name.startswith("full queue"):
        channel.basic_publish("", "full", b"refused", PERSISTENT)
    if settle == "ack":
        channel.basic_ack(tag)
    else:
        channel.basic_nack(tag, requeue=settle == "requeue")


def test_a_worker_whose_job_went_to_another_commits_nothing(three):
    leader = three.number_of(three.wait_for_leaders(1)[4]["leader"])
    frozen = leader % 3 + 1
    # An early worker has sent everything but tx.commit when it loses its job.
    names = [name + when for name in SHAPES for when in ("", " early")]
    with three.connect(leader) as healthy, three.connect(frozen) as unlucky:
        other, results, held = healthy.channel(), [], {}
        other.confirm_delivery()
        declare(other, "full", 6, **{"x-max-length": 0, "x-overflow": "reject-publish"})
        for name in [*names, "no transaction"]:
            other.basic_publish("", declare(other, name, 4), b"job", PERSISTENT)
            channel = unlucky.channel()
            held[name] = channel, channel.basic_get(name)[0].delivery_tag
        for name in names:
            results += [declare(other, f"{name} result {group}", group)
                        for group in SHAPES[name.removesuffix(" early")][1]]
            channel, tag = held[name]
            channel.tx_select()
            if name.endswith("early"):
                work(channel, name, tag)
                channel.basic_qos(prefetch_count=1)

        three.hang(frozen)
        try:
            for name in held:
                again = wait_until(lambda name=name: other.basic_get(name)[0], what=name)
                assert again.redelivered
        finally:
            three.unhang(frozen)

        for name in names:
            channel, tag = held[name]
            if not name.endswith("early"):
                work(channel, name, tag)
            with pytest.raises(pika.exceptions.ChannelClosedByBroker) as closed:
                channel.tx_commit()
            assert closed.value.reply_code == 406, name
            assert "rolled back, nothing was published" in closed.value.reply_text, name
        for queue in results:
            assert other.basic_get(queue)[0] is None, queue

        assert ignored_acks(three) == 0
        channel, tag = held["no transaction"]
        channel.basic_ack(tag)
        channel.close()
        wait_until(lambda: ignored_acks(three) == 1, what="the ignored ack to be counted")
        assert "queue 'no transaction' in vhost '/' ignored 1 ack" in three.logs(lines=1000)

        # The second worker still holds every job.
        other.basic_nack(again.delivery_tag, multiple=True, requeue=True)
        for name in held:
            assert other.basic_get(name)[2] == b"job", name
