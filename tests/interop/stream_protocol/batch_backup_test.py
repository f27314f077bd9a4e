"""Backups of streams that have batches, stored offsets and publishers' sequences."""

import json
import os
import subprocess
from collections.abc import Iterator

import pytest
from management import Management
from management_proxy import proxy_to
from stream_cluster import StreamCluster
from stream_peer import Code, StreamPeer, message, sub_entry
from warren_cluster import CTL, HTTP_OFFSET


@pytest.fixture(scope="module")
def cluster() -> Iterator[StreamCluster]:
    """A backup copies everything, so these tests do not share the suite's cluster."""
    with StreamCluster(nodes=1, settings=["stream.frame_max=4000000"]) as cluster:
        yield cluster


@pytest.fixture
def client(cluster) -> Iterator[StreamPeer]:
    with StreamPeer(cluster.stream_address(1)).log_in() as client:
        yield client


def ctl(cluster, *arguments):
    return json.loads(cluster.ctl(1, "--formatter", "json", *map(str, arguments)))


def chunks_of(client, stream, records):
    assert client.subscribe(stream, credit=100) == Code.OK
    chunks = [client.chunk()]
    while chunks[-1].offsets.stop < records:
        chunks.append(client.chunk())
    assert client.unsubscribe() == Code.OK
    return [(chunk.first_offset, chunk.timestamp, chunk.data) for chunk in chunks]


def tracking_of(client, stream):
    return client.sequence(stream, "shop"), client.query_offset(stream, "billing")


def test_a_restored_stream_has_the_same_chunks_and_tracking(cluster, client, tmp_path):
    assert client.create("saved") == client.declare_publisher("saved", "shop") == Code.OK
    client.publish([b"a", b"b", b"c"])
    client.publish([b"b", b"c", b"d"], first_id=2)
    client.publish([os.urandom(2_700_000)], first_id=5)  # it is stored in parts
    assert ctl(cluster, "backup", "--share", 100, tmp_path)["messages"] == 5
    client.send_entries([(20, sub_entry([message(b"e")] * 1000, compressed=True))])
    assert client.outcomes(1) == [(20, Code.OK)]
    client.store_offset("saved", "billing", 2)
    assert tracking_of(client, "saved") == (20, 2)
    second = ctl(cluster, "backup", "--share", 100, tmp_path)
    assert second["messages"] == 1005 and second["copied_bytes"] < 1000
    assert "1005 messages" in cluster.ctl(1, "verify_backup", str(tmp_path))

    selection = ["restore", "--vhost", "/", "--queue", "saved", "--to-queue"]
    assert ctl(cluster, *selection, "copy", tmp_path)["messages"] == 1005
    assert chunks_of(client, "copy", 1005) == chunks_of(client, "saved", 1005)
    assert tracking_of(client, "copy") == (20, 2)

    # Appended records get new offsets, to which the stored one does not apply.
    assert client.create("longer") == client.declare_publisher("longer", publisher=1) == Code.OK
    client.publish([b"first"], publisher=1)
    ctl(cluster, *selection, "longer", "--append", tmp_path)
    assert [chunk[0] for chunk in chunks_of(client, "longer", 1006)] == [0, 1, 4, 5, 6]
    assert tracking_of(client, "longer") == (0, None)

    api = Management(cluster.port(1) + HTTP_OFFSET)
    listed = api.get("queues/%2F/copy/messages?from=3&count=3")["messages"]
    assert [row["payload_bytes"] for row in listed] == [1, 2_700_000, 1]
    api.do("PUT", "queues/%2F/plain", {"durable": True})
    refused = subprocess.run(
        [CTL, "--node", cluster.http_address(1), *selection, "plain", tmp_path],
        capture_output=True, text=True, check=False)
    assert refused.returncode == 65 and "only a stream" in refused.stderr


def test_a_deleted_writer_stays_deleted(cluster, client, tmp_path):
    def publish_after_state(path):
        if "queue_ids" in path:
            client.publish([b"late"], first_id=9, publisher=1)
        return True

    assert client.create("written") == Code.OK
    for number, name in enumerate(["before", "after"]):
        assert client.declare_publisher("written", name, publisher=number) == Code.OK
        client.publish([b"a"], first_id=5, publisher=number)
    cluster.ctl(1, "delete_stream_writer", "written", "before")
    with proxy_to(cluster.http_address(1), publish_after_state) as node:
        subprocess.run([CTL, "--node", node, "backup", "--share=100", tmp_path], check=True)
    cluster.ctl(1, "delete_stream_writer", "written", "after")
    ctl(cluster, "restore", "--queue", "written", "--append", tmp_path)
    ctl(cluster, "restore", "--queue", "written", "--to-queue", "again", "--append", tmp_path)
    assert [client.sequence(stream, name) for stream in ("written", "again")
            for name in ("before", "after")] == [0, 0, 0, 9]


def test_a_migration_replaces_offsets_and_raises_sequences(cluster, client):
    api, path = Management(cluster.port(1) + HTTP_OFFSET), "warren/backup/restore/tracking/%2F/"
    assert client.create("tracked") == Code.OK
    api.do("PUT", path + "tracked", {"offsets": {"billing": 9}, "writers": {"shop": 2**63 + 1}})
    api.do("PUT", path + "tracked", {"offsets": {"billing": 4}, "writers": {"shop": 3}})
    assert tracking_of(client, "tracked") == (2**63 + 1, 4)
    assert api.ask("PUT", path + "tracked", {"offsets": {"billing": -1}}).status == 400
    assert api.ask("PUT", path + "missing", {}).status == 404
