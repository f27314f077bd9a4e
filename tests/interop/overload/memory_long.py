"""Paging, HTTP, configuration files, direct replies and shovels, each at ten times a size that
exhausts a node without a memory budget. The node is capped as in memory_budget_test.py.
It needs about 8 GB of disk space:

    python -m pytest -rP tests/interop/overload/memory_long.py
"""

import contextlib
import http.client
import subprocess
import threading
import time

import many_queues
import memory_budget_test as loads
import pika
import pytest
import wire
from amqp_codec import content_header, decode_content_header, method
from management import authorization
from memory_budget_test import LIMIT, PORT, connect, declare, in_parallel, read_body
from memory_cap import MemoryCap
from one_node import Node

MIB = 1 << 20
PATIENCE = 1200
LOGIN = authorization()
REPLY_TO = "amq.rabbitmq.reply-to"

pytestmark = loads.pytestmark


@pytest.fixture
def node(monkeypatch):
    monkeypatch.setattr(loads, "PATIENCE", PATIENCE)
    with loads.capped_node(LIMIT) as started:
        yield started


@contextlib.contextmanager
def response_to(verb, path, pieces=()):
    """Repeats the request after a 503, which means that the HTTP budget stayed full for 20 s."""
    deadline = time.monotonic() + PATIENCE
    headers = LOGIN | {"Content-Length": str(sum(map(len, pieces)))}
    while time.monotonic() < deadline:
        client = http.client.HTTPConnection("127.0.0.1", PORT + 1, timeout=PATIENCE)
        with contextlib.closing(client):
            # A refusal may arrive before the whole body is sent.
            with contextlib.suppress(BrokenPipeError, ConnectionResetError):
                client.request(verb, f"/api/{path}", pieces, headers)
            response = client.getresponse()
            if response.status != 503:
                yield response
                return
    raise AssertionError(f"{verb} {path} got 503 for {PATIENCE} s")


def send_together(count, verb, path, pieces):
    """The set of statuses."""
    def send(_):
        with response_to(verb, path, pieces) as response:
            return response.status

    return set(in_parallel(send, range(count)))


def import_definitions(count, mib):
    queue = b'{"name":"imported","vhost":"/","durable":true,"unused":"%s"}' % (b"x" * (MIB // 16))
    pieces = [b'{"queues":[', *[queue + b","] * (16 * mib), queue, b"]}"]
    assert send_together(count, "POST", "definitions", pieces) <= {200, 201, 204}


def declare_listed_queues(count):
    """Each name has one `~`, by which a reader counts rows without parsing them."""
    many_queues.declare(pika.ConnectionParameters("127.0.0.1", PORT, heartbeat=0),
                        (f"~{number:0199}" for number in range(count)))


def count_listed_names(path):
    with response_to("GET", path) as response:
        assert response.status == 200
        count, last_byte = 0, b""
        while piece := response.read(MIB):
            count += (last_byte + piece).count(b'"~')
            last_byte = piece[-1:]
        return count


def fill_and_drain_exclusive_queue(count, size=100_000):
    message = wire.publish(1, "", "exclusive", bytes(size), delivery_mode=1)
    with connect() as owner:
        declare(owner, "exclusive", exclusive=True)
        for _ in range(count):
            owner.send(message)
        assert declare(owner, "exclusive", passive=True) == count
        owner.send(method(1, "basic.consume", queue="exclusive", no_ack=True))
        read_body(owner, count * size)


def exchange_direct_replies(callers, replies, size):
    """Each caller has a worker of its own, and begins to read a second after the replies begin."""
    content = content_header(1, size, {}) + wire.body_frames(1, bytes(size), wire.FRAME_MAX)
    all_ready = threading.Barrier(2 * callers, timeout=PATIENCE)

    def work(worker):
        worker.send(method(1, "basic.qos", prefetch_count=1)
                    + method(1, "basic.consume", queue="calls"))
        worker.expect(60, 60)
        _, address = dict(decode_content_header(worker.next_frame()[2])[3])["reply_to"]
        all_ready.wait()
        for _ in range(replies):
            worker.send(method(1, "basic.publish", routing_key=address))
            worker.send(content)

    def call(caller):
        caller.send(method(1, "basic.consume", queue=REPLY_TO, no_ack=True))
        caller.expect(60, 21)
        caller.send(method(1, "basic.publish", routing_key="calls")
                    + content_header(1, 0, {"reply_to": REPLY_TO}))
        all_ready.wait()
        time.sleep(1)  # not a wait: the pause is the load
        read_body(caller, replies * size)

    with connect() as client:
        declare(client, "calls", durable=True)
    in_parallel(lambda pair: pair[0](pair[1]),
                [(role, connect()) for role in (work, call) * callers])


def test_an_exclusive_queue_of_2820_mb_raises_no_alarm(node):
    fill_and_drain_exclusive_queue(28_200)
    assert "memory alarm:" not in node.log.read_text()


@pytest.mark.parametrize(("count", "mib"), ((10, 12), (10, 60), (1, 120), (1, 600)))
def test_bodies_with_millions_of_json_values_are_refused(node, count, mib):
    queue = [b'{"name":"q","vhost":"/","arguments":{"x":[', *[b"0," * (MIB // 2)] * mib, b"0]}}"]
    assert send_together(count, "PUT", "queues/%2F/q", queue) == {413}
    assert send_together(count, "POST", "definitions", [b'{"queues":[', *queue, b"]}"]) == {413}


def test_ten_imports_of_60_mib_all_succeed(node):
    import_definitions(10, 60)
    assert node.http("/api/queues/%2F/imported")["durable"]


@pytest.mark.parametrize(("mb", "reason"), ((4, "values"), (400, "4 MiB")))
def test_a_huge_advanced_config_is_refused(tmp_path, mb, reason):
    """4 MB is just below the limit for a file, so that one reaches the parser."""
    config = tmp_path / "advanced.config"
    with config.open("wb") as file:
        file.writelines([b"[{rabbit,[{x,[", *[b"0," * 500_000] * mb, b"0]}]}]."])
    with (MemoryCap(64 * MIB) as cap,
          Node(PORT, environment={"RABBITMQ_ADVANCED_CONFIG_FILE": str(config)},
               before=cap.before, stderr=subprocess.PIPE, text=True) as refused):
        error = refused.process.communicate(timeout=60)[1]
    config.unlink()
    print(f"control group of 64 MiB: {bool(cap.before)}")
    assert refused.process.returncode > 0, "killed by a signal, or started"
    assert "advanced.config" in error and reason in error, error


def test_listings_of_60000_queues_need_no_page(node):
    count = 60_000
    declare_listed_queues(count)
    with contextlib.ExitStack() as stalled:
        for _ in range(12):
            assert stalled.enter_context(response_to("GET", "queues/detailed")).status == 200
        assert node.http("/api/overview", PATIENCE)["object_totals"]["queues"] == count + 1
    paths = ("queues", "queues?sort=warren_id&columns=name", "definitions",
             "bindings?columns=destination")
    assert in_parallel(count_listed_names, paths) == [count] * len(paths)


@pytest.mark.parametrize(("callers", "replies", "size"),
                         ((1, 2000, 100_000), (1, 40, 3_000_000), (200, 1, 3_000_000)))
def test_direct_replies_all_arrive(node, callers, replies, size):
    exchange_direct_replies(callers, replies, size)


def test_960_shovels_move_backlogs_of_100_kb_messages(node):
    loads.shovel_backlogs(960, 20, 100_000, PATIENCE)


def test_960_running_shovels_that_get_backlogs_at_once_end_their_alarm(node):
    """The node closes stalled sources. As after any lost connection, a window may arrive twice."""
    place = loads.shovel_backlogs(960, 20, 100_000, PATIENCE, running_first=True)
    loads.wait_until(lambda: not any(
        row["messages"] for row in place.api.get("queues/%2F?columns=name,messages")
        if row["name"] != "to"), PATIENCE, interval=1, what="all sources to be empty")
    closed = node.log.read_text().count("closed, because it has not")
    assert 960 * 20 <= place.count("to") <= (960 + closed) * 20


def test_all_loads_together_with_http_and_paging(node):
    """At the usual size of each load."""
    declare_listed_queues(6000)

    def list_queues():
        assert in_parallel(count_listed_names, ["queues"] * 4) == [6000] * 4

    with loads.consumers_that_do_not_read("q", 150, 900_000):
        in_parallel(lambda load: load(), [
            lambda: loads.commit_open_transactions("transactions", 100),
            lambda: loads.publish_bodies_together("bodies", 200),
            lambda: loads.get_unroutable_messages_back(30),
            lambda: loads.shovel_backlogs(96, 20, 100_000, PATIENCE),
            lambda: fill_and_drain_exclusive_queue(2820),
            lambda: exchange_direct_replies(4, 50, 100_000),
            lambda: import_definitions(4, 60),
            list_queues])
