"""A queue moves to another group while clients publish to it and hold its messages."""

from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

import pika
import pytest
from amqp10_peer import Peer
from backup_pause import backup_pause
from move_clients import Mover, publish_frames, publishing, take_all
from proton import Message
from warren_cluster import Cluster, wait_until

LARGE = bytes(range(256)) * 12_000  # it travels in parts


@pytest.fixture(scope="module")
def cluster() -> Iterator[Cluster]:
    with Cluster(nodes=3) as started:
        started.wait_for_leaders(1)
        yield started
        print(started.logs())


@pytest.fixture
def channel(cluster: Cluster):
    with cluster.connect(1) as connection:
        opened = connection.channel()
        opened.confirm_delivery()
        yield opened


def test_held_messages_of_both_protocols_survive_a_move_and_the_return(cluster, channel) -> None:
    mover = Mover(cluster)
    channel.queue_declare("held", durable=True)
    home = mover.status("held")["group"]
    for body in (b"a", b"b", b"c", b"d", LARGE):
        channel.basic_publish("", "held", body)
    channel.basic_qos(prefetch_count=2)
    deliveries = channel.consume("held", inactivity_timeout=60)
    held = [next(deliveries) for _ in range(2)]
    peer = Peer(("127.0.0.1", cluster.port(2)))
    peer.open()
    peer.begin()
    link = peer.receiver("/queues/held", credit=2)
    transfers = [link.receive() for _ in range(2)]

    with publishing(cluster, 3, "held") as confirmed:
        mover.move("held")
        peer.settle(transfers[0])
        mover.move("held", home)
        mover.move("held")
    link.grant(1)
    large = link.receive()
    assert LARGE in large.payload
    peer.settle(large)
    peer.settle(transfers[1])
    peer.close()
    channel.basic_ack(held[1][0].delivery_tag, multiple=True)
    for body in confirmed:
        method, _, received = next(deliveries)
        assert (received, method.redelivered) == (body, False)
        channel.basic_ack(method.delivery_tag)
    channel.cancel()
    assert take_all(channel, "held") == []


def test_delays_counts_priorities_and_deduplication_move_too(cluster, channel) -> None:
    def publish(body: bytes, priority: int, **headers) -> None:
        headers = {name.replace("_", "-"): value for name, value in headers.items()}
        channel.basic_publish("", "state", body,
                              pika.BasicProperties(priority=priority, headers=headers))

    channel.queue_declare("state", durable=True, arguments={
        "x-queue-type": "quorum", "x-message-deduplication": True, "x-cache-size": 100})
    publish(b"low", 1, x_deduplication_header="once")
    publish(b"high", 9)
    publish(b"later", 9, x_delay=3_600_000)
    channel.basic_reject(channel.basic_get("state")[0].delivery_tag)
    channel.queue_declare("state", passive=True)  # it waits for the requeue

    mover = Mover(cluster)
    mover.move("state")
    publish(b"again", 1, x_deduplication_header="once")
    _, properties, body = channel.basic_get("state", auto_ack=True)
    assert (body, properties.headers["x-delivery-count"]) == (b"high", 1)
    assert take_all(channel, "state") == [b"low"]
    assert channel.queue_delete("state").method.message_count == 1


def test_a_move_waits_for_an_open_upload_and_a_transaction_follows_it(cluster, channel) -> None:
    mover = Mover(cluster)
    channel.queue_declare("open", durable=True)
    channel.queue_declare("beside", durable=True)
    mover.api.do("PUT", "queues/%2F/beside/move", {"group": mover.status("open")["group"]})
    mover.await_end("beside", mover.status("open")["group"])
    with cluster.connect(2) as connection:
        small, large = connection.channel(), connection.channel()
        small.tx_select()
        large.tx_select()
        small.basic_publish("", "open", b"small")
        small.basic_publish("", "beside", b"small")
        large.basic_publish("", "open", LARGE)
        large.queue_declare("open", passive=True)
        target = mover.begin("open")
        wait_until(lambda: "open transaction" in (mover.status("open")["waiting_for"] or ""),
                   what="the move to wait")
        large.tx_commit()
        mover.await_end("open", target)
        small.tx_commit()
    assert take_all(channel, "open") == [LARGE, b"small"]
    assert take_all(channel, "beside") == [b"small"]


@pytest.mark.parametrize("queue", ["first", "second", "third"])
def test_a_publisher_that_also_uses_the_target_group_keeps_its_order(cluster, channel, queue):
    mover = Mover(cluster)
    channel.exchange_declare(queue, "fanout")
    channel.queue_declare("anchor", durable=True, arguments={"x-max-length": 1})
    channel.queue_declare(queue, durable=True)
    for bound in ("anchor", queue):
        channel.queue_bind(bound, queue)
    target = mover.status("anchor")["group"]
    if mover.status(queue)["group"] == target:
        mover.move(queue)
    # It reaches no queue, but makes the node read several times in the turn of the switch.
    filler = publish_frames("", bytes(30_000)) * 4
    sent = []
    with cluster.connect(2) as connection, ThreadPoolExecutor() as pool:
        publisher = connection.channel(1)
        raw = connection._impl._transport._sock
        raw.setblocking(True)
        moved = pool.submit(mover.move, queue, target)
        while not moved.done():
            sent.append(b"%d" % len(sent))
            raw.sendall(publish_frames(queue, sent[-1]) + filler)
        raw.setblocking(False)
        moved.result()
        assert publisher.queue_declare(queue, passive=True).method.message_count == len(sent)
    deliveries = channel.consume(queue, auto_ack=True, inactivity_timeout=60)
    assert [next(deliveries)[2] for _ in sent] == sent


def test_a_transaction_keeps_its_order_across_a_move_and_the_return(cluster, channel) -> None:
    mover = Mover(cluster)
    channel.queue_declare("ordered", durable=True)
    home = mover.status("ordered")["group"]
    with cluster.connect(1) as connection:
        transactional = connection.channel()
        transactional.tx_select()
        for body, target in ((b"1", None), (b"2", home)):
            transactional.basic_publish("", "ordered", body)
            transactional.queue_declare("ordered", passive=True)
            mover.move("ordered", target)
        transactional.basic_publish("", "ordered", b"3")
        transactional.tx_commit()
    assert take_all(channel, "ordered") == [b"1", b"2", b"3"]


def test_a_commit_that_ends_an_upload_loses_nothing_in_other_switches(cluster, channel) -> None:
    mover = Mover(cluster)
    small = ["small1", "small2", "small3"]
    channel.queue_declare("upload", durable=True, arguments={"x-max-length": 1})
    for queue in small:
        channel.queue_declare(queue, durable=True)
    for group, queue in enumerate(["upload", *small], start=1):
        if mover.status(queue)["group"] != group:
            mover.move(queue, group)
    committed = []
    with cluster.connect(2) as connection:
        transactional = connection.channel()
        transactional.tx_select()
        for number in range(6):
            transactional.basic_publish("", "upload", LARGE[:1_200_000])
            for queue in small:
                transactional.basic_publish("", queue, b"%d" % number)
            transactional.queue_declare("upload", passive=True)
            # The first switch waits for the upload. The commit falls into the others, or near them.
            targets = {queue: mover.begin(queue) for queue in ["upload", *small]}
            wait_until(lambda: mover.status("small1")["state"] in ("switching", "none"),
                       interval=0.001, what="a switch")
            transactional.tx_commit()
            committed.append(b"%d" % number)
            for queue, target in targets.items():
                mover.await_end(queue, target)
    for queue in small:
        assert take_all(channel, queue) == committed


def test_requests_that_cannot_be_met_are_refused(cluster, channel) -> None:
    mover = Mover(cluster)
    channel.queue_declare("stays", durable=True)
    channel.queue_declare("transient", exclusive=True)
    for name in ("left", "right"):
        channel.queue_declare(name, durable=True, arguments={"x-queue-affinity": "pair"})
    home = mover.status("stays")["group"]

    def put(queue: str, group: object) -> tuple[int, str]:
        answer = mover.api.ask("PUT", f"queues/%2F/{queue}/move", {"group": group})
        return answer.status, answer.body and answer.body["reason"]

    assert put("stays", home) == (204, None)
    assert put("missing", 1)[0] == 404
    for queue, group, reason in (("stays", 0, "no queue group 0"), ("stays", "2", "number"),
                                 ("stays", -1, "number"), ("transient", 1, "transient"),
                                 ("left", mover.status("left")["group"] % 8 + 1, "affinity")):
        status, text = put(queue, group)
        assert status == 400 and reason in text
    with backup_pause(mover.api):
        mover.begin("stays")
        assert put("stays", home)[0] == 409
        assert mover.api.ask("DELETE", "queues/%2F/stays/move").status == 204
        assert mover.api.ask("DELETE", "queues/%2F/stays/move").status == 409
    assert mover.status("stays") == {"state": "none", "group": home, "target_group": None,
                                     "waiting_for": None, "bytes_copied": 0, "bytes_total": 0}


def test_a_move_ends_although_the_leader_of_its_source_is_killed(cluster) -> None:
    with cluster.connect(1) as connection:
        connection.channel().queue_declare("killed", durable=True)
    victim = cluster.leader_of("killed")
    first, second = (node for node in (1, 2, 3) if node != victim)
    mover = Mover(cluster, first)
    peer = Peer(("127.0.0.1", cluster.port(second)))
    peer.open()
    peer.begin()
    assert peer.sender("/queues/killed").publish(Message(body="held")).kind == "accepted"
    held = peer.receiver("/queues/killed", credit=1).receive()
    with cluster.connect(first) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        backlog = [b"%d" % number + LARGE for number in range(6)]
        for body in backlog:
            channel.basic_publish("", "killed", body)
        with publishing(cluster, second, "killed") as confirmed:
            target = mover.begin("killed")
            cluster.kill(victim)
            mover.await_end("killed", target)
        peer.settle(held)
        peer.close()
        assert take_all(channel, "killed") == backlog + confirmed
