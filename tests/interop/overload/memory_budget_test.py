"""Many clients fill the same kind of buffer at once. The node's peak memory stays below its cap,
and all work ends. Where the machine allows it, the node runs in a control group of 512 MiB.
WARREN_TEST_SCALE=10 is the long form, with ten times as many clients. memory_long.py has the
other kinds of buffer."""

import contextlib
import os
import pathlib
import resource
import socket
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import wire
from amqp_codec import content_header, method
from house import Place
from memory_cap import MemoryCap
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL, SANITIZED, wait_until
from wire import Wire

SCALE = int(os.environ.get("WARREN_TEST_SCALE", 1))
LIMIT = 512 << 20  # the guaranteed bound
CAP = 384 << 20 if SCALE == 1 else LIMIT
PORT = module_ports()
PATIENCE = 120 * SCALE
# The kernel's memory for TCP is shared with everything else on the machine.
RECEIVE_BUFFER, SEND_BUFFER = 64 << 10, 128 << 10

pytestmark = pytest.mark.skipif(
    SANITIZED, reason="not applicable: a sanitizer's own memory is above the cap")


def long_form(test):
    """pytest collects the test only in the long form."""
    test.__test__ = SCALE > 1
    return test


@contextlib.contextmanager
def capped_node(highest_peak, settings=()):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with (MemoryCap(LIMIT) as cap,
          Node(PORT, settings={"warren.reactors": 2, **dict(settings)},
               before=cap.before) as started):
        started.wait(60)
        if cap.before:
            assert started.http("/api/nodes")[0]["mem_limit"] < LIMIT * 0.61
        with connect() as client:
            declare(client, durable=True)
        yield started
        assert started.lives(), f"ended with {started.process.returncode}: {started.last_words()}"
        status = pathlib.Path(f"/proc/{started.process.pid}/status").read_text()
        peak = int(status.split("VmHWM:")[1].split()[0]) << 10
        alarms = started.log.read_text().count("memory alarm:")
        print(f"peak: {peak >> 20} MiB, alarms: {alarms}, control group: {bool(cap.before)}")
        assert peak < highest_peak


@pytest.fixture
def node():
    with capped_node(CAP) as started:
        yield started


def connect():
    client = Wire(PORT, timeout=PATIENCE, receive_buffer=RECEIVE_BUFFER)
    client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, SEND_BUFFER)
    return client.shake_hands().open_channel()


def declare(client, queue="q", **flags):
    """The number of ready messages."""
    client.send(method(1, "queue.declare", queue=queue, **flags))
    after_name = client.expect(50, 11)[1 + len(queue):]
    return int.from_bytes(after_name[:4], "big")


def in_parallel(work, clients):
    with ThreadPoolExecutor(len(clients)) as pool:
        return list(pool.map(work, clients))


def read_body(client, size):
    got = 0
    while got < size:
        kind, _, payload = client.next_frame()
        got += len(payload) if kind == wire.BODY else 0
    assert got == size


def fill(queue, count, size):
    message = wire.publish(1, "", queue, os.urandom(size))
    with connect() as publisher:
        declare(publisher, queue, durable=True)
        for _ in range(count):
            publisher.send(message)
        assert declare(publisher, queue, passive=True) == count


def commit_open_transactions(queue, count):
    clients = [connect() for _ in range(count)]
    declare(clients[0], queue, durable=True)
    message = wire.publish(1, "", queue, os.urandom(50_000))
    all_open = threading.Barrier(count, timeout=PATIENCE)

    def transact(client):
        client.send(method(1, "tx.select"))
        for _ in range(100):
            client.send(message)
        all_open.wait()
        client.send(method(1, "tx.commit"))
        client.expect(90, 21)

    in_parallel(transact, clients)
    assert declare(clients[0], queue, passive=True) == 100 * count


@contextlib.contextmanager
def consumers_that_do_not_read(queue, count, size):
    """Each reads its message at the end."""
    fill(queue, count, size)
    clients = [connect() for _ in range(count)]
    for client in clients:
        client.send(method(1, "basic.qos", prefetch_count=1)
                    + method(1, "basic.consume", queue=queue))
    yield
    for client in clients:
        read_body(client, size)


def publish_bodies_together(queue, count):
    clients = [connect() for _ in range(count)]
    declare(clients[0], queue, durable=True)
    message = memoryview(wire.publish(1, "", queue, os.urandom(1_000_000)))

    def publish(client):
        client.send(message[:-1000])
        time.sleep(0.2)
        client.send(message[-1000:])
        return declare(client, queue, passive=True)

    assert max(in_parallel(publish, clients)) == count


def get_unroutable_messages_back(count):
    size = 20_000_000
    head = method(1, "basic.publish", routing_key="nobody", mandatory=True)
    message = head + content_header(1, size, {}) + wire.body_frames(1, bytes(size), wire.FRAME_MAX)

    def publish(client):
        client.send(message)
        read_body(client, size)

    in_parallel(publish, [connect() for _ in range(count)])


def shovel_backlogs(count, messages, size=3_000_000, timeout=PATIENCE, running_first=False):
    """Each shovel has a backlog of its own, which arrives before or after the shovel starts.
    A second vhost would be a second tenant, and the node would refuse the larger one's clients."""
    place = Place(PORT, PORT + 1, "%2F")

    def define():
        """One import, so that all begin at once."""
        place.api.do("POST", "definitions", {"parameters": [
            {"component": "shovel", "vhost": "/", "name": f"s{number}", "value": {
                "src-uri": "amqp://", "src-queue": f"from{number}",
                "dest-uri": "amqp://", "dest-queue": "to"}} for number in range(count)]})

    with place.channel() as channel:
        channel.confirm_delivery()
        for number in range(count):
            channel.queue_declare(f"from{number}", durable=True)
            channel.queue_bind(f"from{number}", "amq.fanout")
        channel.queue_declare("to", durable=True)
        if running_first:
            define()
            wait_until(lambda: len(place.api.get("consumers/%2F")) == count, timeout,
                       interval=1, what="the shovels to start")
        for _ in range(messages):
            channel.basic_publish("amq.fanout", "", os.urandom(size))
    if not running_first:
        define()
    wait_until(lambda: place.count("to") >= count * messages, timeout, interval=1,
               what="the shovels to move their backlogs")
    if not running_first:
        assert place.count("to") == count * messages
    return place


def test_open_transactions_all_commit(node):
    commit_open_transactions("q", 100 * SCALE)


@pytest.mark.parametrize("size", (900_000, pytest.param(3_000_000, marks=pytest.mark.slow)))
def test_consumers_that_do_not_read_get_their_messages_later(node, size):
    with consumers_that_do_not_read("q", 150 * SCALE, size):
        time.sleep(3 * SCALE)  # not a wait: the length of the stall is the load


def test_bodies_that_arrive_together_take_turns(node):
    publish_bodies_together("q", 200 * SCALE)


def test_large_unroutable_messages_all_come_back(node):
    get_unroutable_messages_back(30 * SCALE)


@long_form
def test_bodies_on_a_hundred_channels_all_arrive_and_stop_nobody(node):
    channels = range(1, 101)
    with connect() as client, connect() as other:
        for number in channels:
            client.send(method(number, "basic.publish", routing_key="q")
                        + content_header(number, 1_100_000, {}))
            client.open_channel(number + 1)
        other.send(wire.publish(1, "", "q", os.urandom(200_000)))
        assert declare(other, passive=True) == 1
        for _ in range(11):
            for number in channels:
                client.send(wire.frame(wire.BODY, number, os.urandom(100_000)))
        wait_until(lambda: declare(other, passive=True) == 101, PATIENCE, what="all bodies")


@long_form
def test_two_hundred_shovels_move_large_messages(node):
    shovel_backlogs(200, 3)


@long_form
def test_all_loads_together(node):
    """At twice the usual size. Each connection costs memory outside the budget (guarantee 8), and
    the 5,000 of ten times the size would fill the node by that alone."""
    loads = [lambda: commit_open_transactions("transactions", 200),
             lambda: publish_bodies_together("bodies", 400),
             lambda: get_unroutable_messages_back(60),
             lambda: shovel_backlogs(40, 3)]
    with consumers_that_do_not_read("q", 300, 900_000):
        in_parallel(lambda load: load(), loads)


def test_slow_uploads_do_not_stop_other_publishers(node):
    message = wire.publish(1, "", "q", os.urandom(5_000_000))
    slow = [connect() for _ in range(30)]
    for client in slow:
        client.send(message[:10_000])
    with connect() as other:
        other.send(wire.publish(1, "", "q", os.urandom(200_000)))
        assert declare(other, passive=True) == 1
    for client in slow:  # none of them was closed to make room
        client.send(message[10_000:])
        assert declare(client, passive=True) > 1


def set_watermark(*value):
    subprocess.run([CTL, "--node", f"127.0.0.1:{PORT + 1}", "set_vm_memory_high_watermark", *value],
                   check=True, timeout=PATIENCE)


def test_an_alarm_ends_when_memory_stays_just_below_the_watermark(node):
    def has_ended():
        set_watermark("absolute", str(node.http("/api/nodes")[0]["mem_used"] * 33 // 32))
        return "memory alarm ended" in node.log.read_text()

    set_watermark("0")
    wait_until(lambda: "memory alarm:" in node.log.read_text(), what="the alarm")
    wait_until(has_ended, 30, interval=0.5, what="the end of the alarm")


def test_consumers_go_on_at_a_watermark_of_zero(node):
    with connect() as client:
        client.send(wire.publish(1, "", "q", os.urandom(100_000)))
        assert declare(client, passive=True) == 1
    set_watermark("0")
    with connect() as client:
        client.send(method(1, "basic.consume", queue="q"))
        read_body(client, 100_000)
