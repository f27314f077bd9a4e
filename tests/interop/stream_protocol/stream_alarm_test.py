"""An alarm does not stop the consumers of a connection that also publishes."""

import socket
import threading

import pytest
import timing
from stream_cluster import StreamCluster
from stream_peer import Code, Key, StreamPeer, message, sized
from warren_cluster import wait_until

FRAMES = 24  # more than a node holds for a connection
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


@pytest.mark.parametrize("reference", ["", "shop"])
def test_credit_and_offsets_pass_the_publishes_that_do_not_fit(node, client, name, reference):
    assert client.create(name) == Code.OK
    assert client.declare_publisher(name, reference) == Code.OK
    client.publish([b"before"], first_id=0)
    assert client.subscribe(name, credit=0) == Code.OK
    node.ctl(1, "set_disk_free_limit", "1000000GB")
    wait_until(lambda: client.declare_publisher(name, publisher=1) != Code.OK
               or client.delete_publisher(1) != Code.OK, what="the alarm")
    for number in range(1, FRAMES + 1):
        client.send_entries([(number, RECORD)])
    client.credit()
    assert client.chunk().bodies == [b"before"]
    client.store_offset(name, "billing", 0)
    assert client.query_offset(name, "billing") == 0
    assert not client.has_skipped(Key.PUBLISH_CONFIRM)

    node.ctl(1, "set_disk_free_limit", "1MB")
    if reference:
        assert client.outcomes(1) == [(1, Code.OK)]
        client.send_entries([(FRAMES + 1, RECORD)])
        assert client.metadata_update() == (Code.NOT_AVAILABLE, name)
        stored = client.sequence(name, reference)
        assert client.outcomes(stored - 1) == [(one, Code.OK) for one in range(2, stored + 1)]
    else:
        codes = [code for _, code in sorted(client.outcomes(FRAMES))]
        stored = codes.count(Code.OK)
        assert codes[stored:] == [Code.NOT_AVAILABLE] * (FRAMES - stored)
    assert 0 < stored < FRAMES
    assert client.stats(name)["committed_chunk_id"] == stored
