"""`warrenctl move_from` from RabbitMQ 3.12 and 4.2, with and without statistics, where the source's
counts mislead. It is too slow for CI:

    build/venv/bin/python -m pytest tests/interop/moving_in/move_long.py
"""

import time
from collections.abc import Iterator

import pika
import pytest
from house import KINDS, TURN, Mover, Place
from move_source_test import *  # noqa: F403 - its fixtures, and its tests for both releases
from move_source_test import Places, fill, proxy
from one_node import Node
from port_blocks import reserve_ports
from rabbitmq42 import RabbitMQ
from stream_peer import Code, StreamPeer, message, sub_entry
from warren_cluster import wait_until

QUORUM, STREAM = {"x-queue-type": "quorum"}, {"x-queue-type": "stream"}
RABBIT_PORT = reserve_ports()


@pytest.fixture(scope="module", params=["3.12", "4.2", "3.12-nostats", "4.2-nostats"])
def rabbit(request: pytest.FixtureRequest) -> Iterator[RabbitMQ]:
    version, _, without_statistics = request.param.partition("-")
    config = f"stream.listeners.tcp.default = 127.0.0.1:{RABBIT_PORT + 3}\n"
    config += "stream.advertised_host = 127.0.0.1\n"
    if without_statistics:
        config += "management_agent.disable_metrics_collector = true\n"
    with RabbitMQ(RABBIT_PORT, ["rabbitmq_stream_management"], config, version) as broker:
        yield broker


def move(places: Places, status: int, *options: str) -> str:
    with Mover(*places, *options) as mover:
        assert mover.end() == status, mover.output
    return mover.output


def test_queues_of_each_type_move_with_their_policy(places: Places) -> None:
    old, new = places
    old.api.do("PUT", f"policies/{old.vhost}/limits", {
        "pattern": "classic|quorum", "definition": {"max-length": 100, "message-ttl": 600_000}})
    for total in (5, 10):
        for kind in KINDS:
            fill(old, kind, 5, {"x-queue-type": kind})
        move_streams(places)
        assert [new.count(kind) for kind in KINDS] == [total] * 3


def test_a_queue_without_a_listed_count_is_not_verified(places: Places) -> None:
    old, new = places
    fill(old, "q", 1)
    with old.channel() as client, proxy(old, hidden="messages") as port:
        client.basic_get("q")
        with Mover(old, new, "--no-wait", http=f"http://127.0.0.1:{port}") as mover:
            assert mover.end() == 65 and "no message count" in mover.output, mover.output


def test_a_quorum_queue_without_a_leader_is_named(places: Places, rabbit: RabbitMQ) -> None:
    old, new = places
    for queue, count in (("down", 5), ("empty", 0), ("up", 5)):
        fill(old, queue, count, QUORUM)
    member = f"(quorum_queues, {{'{old.vhost}_down', node()}})."
    rabbit.evaluate("ra:stop_server" + member)
    try:
        for options in (["--no-wait"], []):
            said = move(places, 65, *options)
            assert "'down'" in said and "'empty'" not in said and new.count("up") == 5
    finally:
        rabbit.evaluate("ra:restart_server" + member)
    move(places, 0)
    assert new.count("down") == 5


def move_streams(places: Places, *options: str) -> bool:
    """Returns whether the source lists its streams' tracking, which needs statistics and 3.13."""
    source = places[0].api.get("overview")
    has_tracking = not source["disable_stats"] and not source["rabbitmq_version"].startswith("3.12")
    said = move(places, 0 if has_tracking else 65, *options)
    assert ("rabbitmq_stream_management" not in said) == has_tracking and "has not" not in said
    return has_tracking


def write_batch(peer: StreamPeer, compressed: bool) -> None:
    peer.send_entries([(1, sub_entry([message(b"m")] * 10, compressed))])
    assert peer.outcomes(1) == [(1, Code.OK)]


@pytest.mark.parametrize("batches", ["cp", "pcp", "pc", "c"])
def test_compressed_batches_move(places: Places, rabbit: RabbitMQ, batches: str) -> None:
    old, new = places
    fill(old, "s", 0, STREAM)
    with StreamPeer(("127.0.0.1", rabbit.port + 3)) as peer:
        assert peer.log_in(vhost=old.vhost).declare_publisher("s") == Code.OK
        for kind in batches:
            write_batch(peer, kind == "c")
    for _ in range(2):
        move_streams(places, "--no-wait")
    assert new.count("s") == 10 * len(batches)


@pytest.mark.parametrize("flags", [[], ["--no-wait"]])
def test_stored_offsets_are_not_missing_messages(places: Places, rabbit: RabbitMQ,
                                                 flags: list[str]) -> None:
    old, new = places
    fill(old, "s", 0, STREAM)
    with StreamPeer(("127.0.0.1", rabbit.port + 3)) as peer:
        assert peer.log_in(vhost=old.vhost).declare_publisher("s") == Code.OK
        for total in (11, 22):
            write_batch(peer, compressed=False)
            peer.store_offset("s", "reader", total - 2)
            wait_until(lambda total=total: old.count("s") == total, what="RabbitMQ's count")
    expected = {"reader": 20} if move_streams(places, *flags) else {}
    assert new.api.get(f"stream/{new.vhost}/s/tracking")["offsets"] == expected
    assert new.count("s") == 20


def test_a_vhost_keeps_its_default_queue_type(places: Places) -> None:
    old, new = places
    fill(old, "before", 1)
    details = {"default_queue_type": "quorum", "description": "shop", "tags": ["live"]}
    old.api.do("PUT", f"vhosts/{old.vhost}", details | {"tags": "live"})
    fill(old, "after", 1)
    move(places, 0, "--no-wait")
    assert new.api.get(f"vhosts/{new.vhost}").items() >= details.items()
    fill(new, "after", 1)
    assert {row["name"]: row["type"] for row in new.api.get(f"queues/{new.vhost}")} == {
        "before": "classic", "after": "quorum"}


def test_a_client_that_reconnects_is_waited_for(places: Places) -> None:
    old, new = places
    fill(old, "q", 0)
    with old.channel() as first, Mover(old, new) as mover:
        mover.says(TURN)
        mover.says("Connections at the source")
        first.connection.close()
        time.sleep(3)
        with old.channel() as second:
            second.confirm_delivery()
            time.sleep(8)
            second.basic_publish("", "q", b"late")
        mover.succeeds()
    assert new.count("q") == 1


def test_delayed_messages_that_stay_behind_are_named(places: Places) -> None:
    with Node(reserve_ports()) as source:
        old = Place(source.wait().port, source.port + 1, places[1].vhost).make()
        with old.channel() as channel:
            channel.confirm_delivery()
            channel.exchange_declare("later", "x-delayed-message", durable=True,
                                     arguments={"x-delayed-type": "fanout"})
            channel.queue_declare("q", durable=True)
            channel.queue_bind("q", "later")
            channel.basic_publish("later", "", b"m",
                                  pika.BasicProperties(headers={"x-delay": 3_600_000}))
        assert "1 message that is not ready" in move((old, places[1]), 65)
