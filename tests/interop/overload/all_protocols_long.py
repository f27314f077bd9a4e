"""Clients of all protocols overload one node of 512 MiB at once. The node may refuse or close them,
but it survives, keeps what it has confirmed, and works again when they leave.

    python -m pytest -rP tests/interop/overload/all_protocols_long.py
"""

import contextlib
import functools
import os
import selectors
import socket
import struct
import time

import amqp10_peer
import kafka_client
import memory_budget_test as budget
import mqtt_peer
import pytest
import stomp_peer
import stream_peer
import wire
from amqp_codec import content_header, method
from kafka_peer import Codec, record_batch
from management import authorization
from memory_budget_test import LIMIT, PORT, connect, declare
from memory_cap import MemoryCap
from stream_peer import Key, sized
from warren_cluster import wait_until

MIB = 1 << 20
LEVEL_SECONDS = 12
ADDRESSES = {name: ("127.0.0.1", PORT + 3 + index)
             for index, name in enumerate(("mqtt", "stomp", "stream", "kafka"))}
BODY = os.urandom(900_000)
STORED = 60

pytestmark = budget.pytestmark


@pytest.fixture
def node(request, monkeypatch):
    monkeypatch.setattr(budget, "LIMIT", getattr(request, "param", LIMIT))
    with MemoryCap(LIMIT) as cap:
        if not cap.before:
            pytest.skip("not applicable: this machine allows no memory limit")
    settings = {"kafka.advertised_host": "127.0.0.1"}
    for name, (host, port) in ADDRESSES.items():
        settings |= {f"{name}.enabled": "true", f"{name}.listeners.tcp.default": f"{host}:{port}"}
    with budget.capped_node(LIMIT, settings) as started:
        yield started


# Each load logs one client in, and returns its socket and the pieces that it will send. No client
# reads after its login.

@functools.cache
def amqp_message(size):
    return wire.publish(1, "", "q", BODY[:size])


def open_transaction():
    return connect().socket, [method(1, "tx.select"), *[amqp_message(3000) * 100] * 15]


def amqp_flood():
    return connect().socket, [amqp_message(len(BODY))] * 10


@functools.cache
def unroutable_message():
    return (method(1, "basic.publish", routing_key="nobody", mandatory=True)
            + content_header(1, 60 * MIB, {})
            + wire.body_frames(1, bytes(60 * MIB), wire.FRAME_MAX))


def unread_return():
    return connect().socket, [unroutable_message()]


@functools.cache
def channel_opens():
    return b"".join(method(number, "channel.open") for number in range(2, 2000))


def many_channels():
    return connect().socket, [channel_opens()]


@functools.cache
def consumes():
    return b"".join(method(number, "basic.consume", queue="q") for number in range(2, 2000))


def many_consumers():
    return connect().socket, [channel_opens(), consumes()]


def amqp10_reader():
    peer = amqp10_peer.Peer(("127.0.0.1", PORT))
    peer.open()
    peer.begin()
    peer.receiver("/queues/q", credit=100)
    return peer.socket, []


def mqtt_client():
    peer = mqtt_peer.Peer(ADDRESSES["mqtt"], version=4)
    peer.connect(user="guest", password="guest")
    return peer


def mqtt_reader():
    peer = mqtt_client()
    return peer.socket, [peer.subscribe_packet("news", qos=0)]


def mqtt_flood():
    topic = mqtt_peer.string("news")
    head = b"\x30" + mqtt_peer.varint(len(topic) + len(BODY)) + topic
    return mqtt_client().socket, [head, BODY] * 5


def unfinished_stomp_frame():
    peer = stomp_peer.Peer(ADDRESSES["stomp"])
    peer.write("CONNECT", accept_version="1.2", login="guest", passcode="guest")
    peer.expect("CONNECTED")
    peer.input.close()
    return peer.socket, [b"SEND\ndestination:/amq/queue/q\n\n", *[b"x" * 100_000] * 39]


def stream_reader():
    peer = stream_peer.StreamPeer(ADDRESSES["stream"]).log_in()
    peer.input.close()
    request = stream_peer.string("stored") + stream_peer.offset_spec("first") + b"\0\xff"
    return peer.socket, [
        stream_peer.frame(Key.SUBSCRIBE, struct.pack(">IB", number, number) + request + bytes(4))
        for number in range(4)]


def kafka_socket():
    return kafka_client.KafkaClient(ADDRESSES["kafka"]).log_in().socket


def kafka_reader():
    def fetch(offset):
        return sized(struct.pack(">hhih", 1, 4, offset, -1) + Codec(4, False).encode_struct(
            kafka_client.FETCH.request,
            {"topics": kafka_client.one_partition("stored", 0, offset=offset)}))

    return kafka_socket(), [fetch(offset) for offset in range(0, STORED, 6)]


def unfinished_kafka_request():
    return kafka_socket(), [struct.pack(">ihhih", 16_000_000, 0, 3, 1, -1), *[BODY] * 17]


def unfinished_import():
    head = (f"POST /api/definitions HTTP/1.1\r\nHost: localhost\r\nContent-Length: {50 * MIB}\r\n"
            f"Authorization: {authorization()['Authorization']}\r\n\r\n")
    return socket.create_connection(("127.0.0.1", PORT + 1)), [head.encode(), *[BODY] * 58]


WRITERS = {open_transaction: 40, amqp_flood: 20, unread_return: 6, mqtt_flood: 10,
           unfinished_stomp_frame: 40, unfinished_kafka_request: 20, unfinished_import: 4}
READERS = {amqp10_reader: 40, mqtt_reader: 150, stream_reader: 150, kafka_reader: 150}
MIXES = {"buffers": {load: 2 * count for load, count in (WRITERS | READERS).items()},
         "channels": {many_channels: 200},
         "consumers": {many_consumers: 100},
         "everything": WRITERS | READERS | {many_channels: 80, many_consumers: 20}}


def send_until_memory_levels_off(node, clients):
    with selectors.DefaultSelector() as selector:
        for client, pieces in clients:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, budget.SEND_BUFFER)
            client.setblocking(False)
            if pieces:
                selector.register(client, selectors.EVENT_WRITE, list(map(memoryview, pieces)))
        peak, grew_at = 0, time.monotonic()
        while time.monotonic() < grew_at + LEVEL_SECONDS and node.lives():
            if (size := node.allocated()) > peak + 4 * MIB:
                peak, grew_at = size, time.monotonic()
            for (client, _, _, pieces), _ in selector.select(0.2):
                try:
                    pieces[0] = pieces[0][client.send(pieces[0]):]
                    if not pieces[0]:
                        del pieces[0]
                except BlockingIOError:
                    continue
                except ConnectionError:
                    pieces.clear()
                if not pieces:
                    selector.unregister(client)


def store_records():
    batch = record_batch([BODY])
    with kafka_client.KafkaClient(ADDRESSES["kafka"]).log_in() as producer:
        producer.create_topic("stored")
        for _ in range(STORED):
            response = producer.call(kafka_client.PRODUCE, 3,
                                     topics=kafka_client.one_partition("stored", 0, records=batch))
            kafka_client.succeeded(response.topics[0].partitions[0])


@pytest.mark.parametrize("mix", MIXES)
def test_the_node_survives_and_recovers(node, mix):
    store_records()
    budget.fill("kept", STORED, len(BODY))
    with connect() as bystander:
        with contextlib.ExitStack() as sockets:
            clients = [load() for load, count in MIXES[mix].items() for _ in range(count)]
            for client, _ in clients:
                sockets.enter_context(client)
            send_until_memory_levels_off(node, clients)
            assert node.lives(), f"ended with {node.process.returncode}: {node.last_words()}"
            log = node.log.read_text()
            print(f"critical: {log.count('memory is critical')} times, "
                  f"closed: {log.count('this connection holds')} of {len(clients)}")
            assert "memory alarm:" in log, "the load is too small"
        assert declare(bystander, "kept", passive=True) == STORED
    wait_until(lambda: not node.http("/api/nodes")[0]["mem_alarm"] and node.serves(),
               budget.PATIENCE, interval=0.5, what="the end of the alarm")
    budget.fill("after", 3, len(BODY))
    with connect() as consumer:
        consumer.send(method(1, "basic.consume", queue="kept", no_ack=True))
        budget.read_body(consumer, STORED * len(BODY))


@pytest.mark.parametrize("channels, consumers", [(1000, 1), (4, 500)])
def test_consumers_that_leave_at_once_are_all_removed_soon(node, channels, consumers):
    """The second case has more consumers than a node may have unanswered requests to a leader."""
    requests = b"".join(
        method(number, "channel.open") + method(number, "basic.consume", queue="q") * consumers
        for number in range(2, 2 + channels))
    with connect() as bystander:
        def consumer_count():
            bystander.send(method(1, "queue.declare", queue="q", passive=True))
            return int.from_bytes(bystander.expect(50, 11)[-4:], "big")

        with contextlib.ExitStack() as crowd:
            for _ in range(40):
                client = crowd.enter_context(connect())
                client.send(requests)
                for _ in range(channels * (1 + consumers)):
                    client.next_frame()
            assert consumer_count() == 40 * channels * consumers
        bystander.socket.settimeout(30)
        wait_until(lambda: consumer_count() == 0, 30, what="the removal of all consumers")


def test_definitions_are_refused_before_their_snapshot_is_too_large(node):
    def bind(queue, count):
        with connect() as client:
            for number in range(count):
                client.send(method(1, "queue.bind", queue=queue, exchange="amq.direct",
                                   routing_key=str(number),
                                   arguments=[("unused", ("S", BODY[:100_000]))]))
                client.expect(50, 21)

    def accepts_a_binding():
        with contextlib.suppress(AssertionError):
            bind("q", 1)
            return True
        return False

    with connect() as owner:
        declare(owner, "bound", durable=True)
        with pytest.raises(AssertionError, match=r"506.*no memory for more queues"):
            bind("bound", 4000)
        bind("bound", 1)  # it exists already
        budget.fill("q", 3, len(BODY))
        owner.send(method(1, "queue.delete", queue="bound"))
        owner.expect(50, 41)
    wait_until(accepts_a_binding, what="room for definitions")


@pytest.mark.parametrize("node", [128 * MIB], indirect=True)
def test_small_connections_stay_open_while_new_work_is_refused(node):
    with (kafka_client.KafkaClient(ADDRESSES["kafka"]).log_in() as consumer,
          connect() as bystander, contextlib.ExitStack() as crowd):
        consumer.create_topic("t")

        def stays_refused():
            with contextlib.suppress(AssertionError):
                for _ in range(3000):
                    client = crowd.enter_context(connect())
                    client.send(b"".join(method(number, "channel.open") for number in range(2, 15)))
            time.sleep(2)  # not a wait: a peak of the caches must have time to end
            return not node.serves()

        wait_until(stays_refused, budget.PATIENCE, what="critical memory")
        with pytest.raises(AssertionError, match=r"506.*accepts no new connections"):
            connect()
        assert declare(bystander, durable=True) == 0
        with pytest.raises(AssertionError, match=r"506.*accepts no new queues"):
            declare(bystander, "new", durable=True)
        consumer.send(kafka_client.OFFSET_COMMIT, 2, group="g", generation=-1,
                      topics=kafka_client.one_partition("t", 0, offset=1))
        consumer.socket.settimeout(0.5)
        with pytest.raises(TimeoutError):
            consumer.socket.recv(1, socket.MSG_PEEK)
        consumer.socket.settimeout(budget.PATIENCE)
        assert "this connection holds" not in node.log.read_text()
        crowd.close()
        kafka_client.succeeded(consumer.receive().topics[0].partitions[0])
    node.wait()
