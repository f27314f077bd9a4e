"""An alarm refuses publishes only if they stall a consumer, and a retry loses nothing."""

import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
import timing
from stream_cluster import StreamCluster
from stream_peer import Code, Key, StreamPeer, message, sized
from warren_cluster import wait_until

FRAMES = 24  # more than a node holds for a connection
STALL_S = 5  # a subscription waits this long before publishes are refused
RECORD = sized(message(bytes(500_000)))


@pytest.fixture(scope="module")
def node():
    with StreamCluster(nodes=1) as started:
        yield started


@pytest.fixture
def client(node):
    """A blocked connection gets heartbeats, so its reads would never time out."""
    with StreamPeer(node.stream_address(1)).log_in() as opened:
        limit = threading.Timer(2 * timing.HANG_S, opened.socket.shutdown, [socket.SHUT_RDWR])
        limit.start()
        yield opened
        limit.cancel()


def subscribe_and_raise_alarm(node, client, name, reference, credit):
    assert client.create(name) == Code.OK
    wait_until(lambda: client.declare_publisher(name, reference) == Code.OK, what="no alarm")
    client.publish([b"before"], first_id=0)
    assert client.subscribe(name, credit=credit) == Code.OK
    node.ctl(1, "set_disk_free_limit", "1000000GB")
    wait_until(lambda: client.declare_publisher(name, publisher=1) != Code.OK
               or client.delete_publisher(1) != Code.OK, what="the alarm")


def send_frames(client):
    for number in range(1, FRAMES + 1):
        client.send_entries([(number, RECORD)])


def test_credit_and_offsets_pass_the_publishes_that_do_not_fit(node, client, name):
    subscribe_and_raise_alarm(node, client, name, "", credit=0)
    began = time.monotonic()
    send_frames(client)
    client.credit()
    assert client.chunk().bodies == [b"before"]
    assert time.monotonic() - began > STALL_S - 1
    client.store_offset(name, "billing", 0)
    assert client.query_offset(name, "billing") == 0
    assert not client.has_skipped(Key.PUBLISH_CONFIRM)

    node.ctl(1, "set_disk_free_limit", "1MB")
    codes = [code for _, code in sorted(client.outcomes(FRAMES))]
    stored = codes.count(Code.OK)
    assert codes[stored:] == [Code.NOT_AVAILABLE] * (FRAMES - stored)
    assert 0 < stored < FRAMES
    assert client.stats(name)["committed_chunk_id"] == stored


def test_a_named_publisher_stalls_no_consumer_and_can_resend(node, client, name):
    subscribe_and_raise_alarm(node, client, name, "shop", credit=0)
    send_frames(client)
    client.credit()
    assert client.chunk().bodies == [b"before"]
    client.store_offset(name, "billing", 0)
    assert client.query_offset(name, "billing") == 0
    for key in (Key.PUBLISH_CONFIRM, Key.PUBLISH_ERROR, Key.METADATA_UPDATE):
        assert not client.has_skipped(key)

    node.ctl(1, "set_disk_free_limit", "1MB")
    assert client.outcomes(1) == [(1, Code.OK)]
    client.send_entries([(FRAMES + 1, RECORD)])  # it must not overtake the discarded ones
    assert client.metadata_update() == (Code.NOT_AVAILABLE, name)
    stored = client.sequence(name, "shop")
    assert 0 < stored < FRAMES
    assert client.outcomes(stored - 1) == [(one, Code.OK) for one in range(2, stored + 1)]
    if client.has_skipped(Key.PUBLISH_ERROR):
        assert client.outcomes(1) == [(FRAMES + 1, Code.NO_PUBLISHER)]
    assert not client.has_skipped(Key.PUBLISH_CONFIRM)

    assert client.declare_publisher(name, "shop") == Code.OK
    send_frames(client)
    assert client.outcomes(FRAMES) == [(one, Code.OK) for one in range(1, FRAMES + 1)]
    assert client.stats(name)["committed_chunk_id"] == FRAMES


@pytest.mark.slow
@pytest.mark.parametrize("reference", ["shop", ""])
def test_publishes_wait_if_they_stall_nobody(node, client, name, reference):
    subscribe_and_raise_alarm(node, client, name, reference, credit=2)
    with ThreadPoolExecutor() as pool:
        sending = pool.submit(send_frames, client)
        time.sleep(STALL_S + 2)  # nothing may be refused in this time
        node.ctl(1, "set_disk_free_limit", "1MB")
        sending.result()
    assert client.outcomes(FRAMES) == [(one, Code.OK) for one in range(1, FRAMES + 1)]
    assert client.stats(name)["committed_chunk_id"] == FRAMES
