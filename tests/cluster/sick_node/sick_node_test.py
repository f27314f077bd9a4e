"""Clients of the healthy nodes do not notice a sick node, and `diagnose` names it."""

import contextlib
import signal
import statistics
import time

import pytest
import timing
from diagnosing import api, findings
from operations import Operations, connect_without_heartbeats
from warren_cluster import freeze, wait_until

NOTICED_AFTER = 3  # seconds
SLOWEST = 2  # seconds: less than a routing lease
DECLARES = 100  # of three entries each: more than Raft sends to a follower without an answer


@contextlib.contextmanager
def frozen(node, _flags):
    freeze(node.process.pid)
    try:
        yield
    finally:
        node.process.send_signal(signal.SIGCONT)


@contextlib.contextmanager
def hanging(kind, node, flags):
    flag = flags / f"{node.process.pid}.{kind}"
    flag.touch()
    try:
        yield
    finally:
        flag.unlink()


def cannot_write(node, flags):
    return hanging("writes", node, flags)


@contextlib.contextmanager
def cannot_read(node, flags):
    """A consumer asks for transient messages that the node has paged out."""
    with connect_without_heartbeats(node) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        name = channel.queue_declare("", exclusive=True).method.queue
        for _ in range(80):
            channel.basic_publish("", name, bytes(512 << 10))
        with hanging("reads", node, flags):
            channel.basic_consume(name, lambda *_: None, auto_ack=True)
            connection.sleep(0.3)
            yield


def repeat(name, operation, count, slowest=SLOWEST):
    times = []
    for number in range(1, count + 1):
        began = time.monotonic()
        operation()
        times.append(time.monotonic() - began)
        assert timing.at_most(times[-1], slowest), f"{name}, run {number}, took {times[-1]:.1f} s"
    if min(times) > slowest:
        timing.await_quick_run(operation, slowest, name)
    print(f"{name}: {count} runs, median {statistics.median(times):.3f} s, most {max(times):.3f} s")


def leader_first(nodes):
    leader = api(nodes[0]).get("warren/groups")[0]["leader"]
    return sorted(nodes, key=lambda node: node.name != leader)


# In the first case the sick node leads queue groups, because the cluster is new.
@pytest.mark.timing
@pytest.mark.parametrize(("fault", "leads", "finding", "words"), [
    (cannot_write, False, "disk_stalled", "a write has waited"),
    (frozen, False, "node_down", "has not responded for"),
    (cannot_write, True, "disk_stalled", "a write has waited"),
    (cannot_read, False, "disk_stalled", "a read has waited")])
def test_clients_do_not_notice_a_sick_node(nodes, flags, tmp_path, request, fault, leads, finding,
                                           words):
    count = request.config.getoption("repetitions")
    leader, healthy, follower = leader_first(nodes)
    sick = leader if leads else follower
    with contextlib.ExitStack() as stack:
        operations = Operations(healthy, sick, stack, tmp_path / "backups")
        with fault(sick, flags):
            began = time.monotonic()
            api(healthy).do("PUT", "exchanges/%2F/first-write", {"type": "direct"})
            time.sleep(max(0, began + NOTICED_AFTER - time.monotonic()))
            wait_until(lambda: (finding, sick.name) in findings(healthy), timing.deadline(10),
                       what=finding)
            assert words in healthy.ctl("diagnose", code=69)
            if leads:
                wait_until(lambda: leader_first([healthy, follower, sick])[0] != sick,
                           what="another metadata leader")
            for name, operation in operations.all().items():
                repeat(name, operation, count)
            repeat("declare", operations.declare, DECLARES)
            # Some groups have been idle, and the sick node may have old definitions by now.
            repeat("publish_to_each_group", operations.publish_to_each_group, count)
            repeat("connect_and_fan_out", operations.connect_and_fan_out, count)
            repeat("back_up", operations.back_up, 1 + count // 100, slowest=20)
            operations.reply_directly()  # it may wait until the node has been silent for 5 s
            repeat("reply_directly", operations.reply_directly, count)
            operations.channel.queue_declare("made-meanwhile", exclusive=True)

        # The node must not route by the definitions that it had during the fault.
        operations.remote.basic_publish("", "made-meanwhile", b"late", mandatory=True)
        assert operations.channel.basic_get("made-meanwhile", auto_ack=True)[2] == b"late"
        wait_until(lambda: sick.name in {row["node"] for row in api(healthy).get("connections")},
                   timing.deadline(10), what="the clients of the recovered node")
    wait_until(lambda: (finding, sick.name) not in findings(healthy), what="the finding to end")
