"""`warrenctl move_from` plans first, does no harm to its source, and accounts for each message."""

import signal

import pika
import pytest
from house import TURN, Mover
from move_protocols_test import amqp10_messages, read_amqp10, session
from move_source_test import fill
from move_source_test import places as places
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until

PORT = module_ports()
MAX_MESSAGE_BYTES = 2_000_000
QUORUM = {"x-queue-type": "quorum"}
REFUSES = "the destination refuses the messages"


@pytest.fixture(scope="module")
def node():
    with Node(PORT, settings={"max_message_size": MAX_MESSAGE_BYTES}) as one:
        yield one.wait()


def move(places, status, *options):
    with Mover(*places, "--no-wait", *options) as mover:
        assert mover.end() == status, mover.output
    return mover.output


def row_of(output, place, queue):
    """received, confirmed, saved, at source, dropped, and the result."""
    return next(" ".join(line.split()[2:]) for line in output.splitlines()
                if line.split()[:2] == [place.vhost, queue])


def limit_storage(place, value):
    place.api.do("PUT", f"vhost-limits/{place.vhost}/max-stored-bytes", {"value": value})
    wait_until(lambda: [row["max_stored_bytes"] for row in place.api.get(
        f"warren/storage-limits/{place.vhost}")] == [value], what="the limit")


def fill_limited(place, count, limit):
    fill(place, "dead", 0)
    fill(place, "q", count, QUORUM | {"x-delivery-limit": limit, "x-dead-letter-exchange": "",
                                      "x-dead-letter-routing-key": "dead"})


def test_the_plan_finds_too_little_space_and_changes_nothing(places):
    old, new = places
    fill(old, "q", 100)
    wait_until(lambda: old.api.get(f"queues/{old.vhost}?columns=messages") == [{"messages": 100}],
               what="a count")
    said = move(places, 0, "--dry-run")
    assert "about 100 messages" in said and "Changes to the source" not in said
    assert new.api.ask("GET", f"vhosts/{new.vhost}").status == 404
    limit_storage(new.make(), 1000)
    before = [place.api.get("definitions") for place in places]
    assert "max-stored-bytes at the destination leaves 1000" in move(places, 65)
    assert [place.api.get("definitions") for place in places] == before
    assert not any(one.method.redelivered for one in old.read("q", b"99"))


def test_refused_messages_are_retried_from_memory(places):
    old, new = places
    fill_limited(old, 100, 3)
    limit_storage(new.make(), 2000)
    with Mover(old, new, "--force", "--grace", "0") as mover:
        mover.says(REFUSES)
        limit_storage(new, 10**9)
        mover.succeeds()
    assert row_of(mover.output, old, "q") == "100 100 0 0 0 moved"
    assert [(int(one.body), one.method.redelivered) for one in new.read("q", b"99")] == [
        (number, False) for number in range(100)]


@pytest.mark.parametrize(("limit", "options"), [(2, []), (0, ["--read-as", "amqp091"])])
def test_endangered_messages_are_saved_and_sent_first(places, tmp_path, limit, options):
    old, new = places
    fill_limited(old, 100, limit)
    limit_storage(new.make(), 1000)
    options = [*options, "--force", "--window", "80", "--save-to", str(tmp_path / "a" / "b")]
    with Mover(old, new, *options) as mover:
        wait_until(lambda: list(tmp_path.rglob("*.messages")), what="the saved messages")
        mover.process.send_signal(signal.SIGHUP)
        assert mover.end() == 65, mover.output
    _, confirmed, saved, left = map(int, row_of(mover.output, old, "q").split()[:4])
    wait_until(lambda: old.count("q") == left, what="the source's count")
    assert confirmed == new.count("q") and confirmed + saved + left == 100
    assert "an earlier run has saved" in move(places, 65, "--dry-run", "--force")

    file = min(tmp_path.rglob("*.messages"))
    intact = file.read_bytes()
    file.write_bytes(intact[1:])
    assert "damaged" in move(places, 69, *options)
    file.write_bytes(intact)
    limit_storage(new, 10**9)
    move(places, 0, *options)
    assert [int(one.body) for one in new.read("q", b"99")] == list(range(100))
    assert new.count("dead") == 0 and not list(tmp_path.rglob("*.messages"))
    assert "an earlier run has saved" not in move(places, 0, "--dry-run", *options[:-2])


def test_a_saved_message_keeps_both_views_and_outlives_its_queue(places, tmp_path):
    old, new = places
    fill_limited(old, 1, 2)
    with session(old) as peer, old.channel() as channel:
        assert peer.sender("/queues/q").publish(amqp10_messages()[0][1]).kind == "accepted"
        channel.confirm_delivery()
        channel.basic_publish("", "q", b"end", pika.BasicProperties(headers={"nested": {"a": 1}}))
    limit_storage(new.make(), 1)
    options = ("--force", "--save-to", str(tmp_path))
    assert row_of(move(places, 65, *options), old, "q") == "3 1 2 0 0 incomplete"
    old.api.do("DELETE", f"queues/{old.vhost}/q")
    limit_storage(new, 10**9)
    move(places, 0, *options)
    with new.channel() as channel:
        assert [channel.basic_get("q") for _ in range(3)][2][1].headers["nested"] == {"a": 1}
    assert "created" in read_amqp10(new, "q")[1]["bare"][0].values()


def test_reruns_with_an_oversized_message_use_up_no_limit(places, tmp_path):
    old, new = places
    fill_limited(old, 2, 3)
    with old.channel() as channel:
        channel.confirm_delivery()
        for body in (bytes(MAX_MESSAGE_BYTES + 1), b"behind"):
            channel.basic_publish("", "q", body)
    for _ in range(3):
        with Mover(old, new, "--save-to", str(tmp_path), "--no-wait") as mover:
            mover.says("raise max_message_size")
            status = mover.end()
    assert status == 65 and row_of(mover.output, old, "q") == "2 0 2 0 0 incomplete", mover.output
    assert (new.count("q"), old.count("dead"), new.count("dead")) == (2, 0, 0)


@pytest.mark.parametrize("kind", ["classic", "quorum"])
def test_a_queue_with_a_consumer_is_not_disturbed_and_does_not_expire(places, kind):
    old, new = places
    with old.channel() as client, old.channel() as other:
        fill(old, "q", 20, {"x-queue-type": kind})
        client.basic_qos(prefetch_count=1)
        deliveries = client.consume("q")
        first = next(deliveries)[0]
        fill(old, "jobs", 0, {"x-queue-type": kind})
        other.basic_consume("jobs", print)
        old.api.do("PUT", f"policies/{old.vhost}/brief",
                   {"pattern": "jobs", "definition": {"expires": 500}})
        with Mover(old, new) as mover:
            mover.says(TURN)
            mover.process.terminate()
            assert mover.end() == 75 and "19 messages stay at the source" in mover.output
        new.api.do("PUT", f"queues/{new.vhost}/clock",
                   {"durable": True, "arguments": {"x-expires": 1500}})
        wait_until(lambda: new.api.ask("GET", f"queues/{new.vhost}/clock").status == 404)
        assert new.count("jobs") == new.count("q") == 0
        client.basic_ack(first.delivery_tag)
        method, _, body = next(deliveries)
        assert (body, method.redelivered) == (b"1", False)
    wait_until(lambda: old.api.ask("GET", f"queues/{old.vhost}/jobs").status == 404)
    move(places, 0)
    assert new.count("q") == 19 and not new.api.get(f"operator-policies/{new.vhost}")


def test_a_degraded_result_needs_consent(places):
    old, _ = places
    fill(old, "s", 50, {"x-queue-type": "stream", "x-max-length-bytes": 10})
    for status, options in ((65, []), (0, ["--allow-degraded"])):
        with old.channel() as channel:
            channel.confirm_delivery()
            channel.queue_declare("brief", durable=True, auto_delete=True)
            channel.basic_publish("", "brief", b"m", pika.BasicProperties(delivery_mode=2))
        said = move(places, status, *options)
        assert "The retention of stream 's'" in said and "has removed the records before" in said
        assert ("50 records have the time of the copy" in said) == (status == 65)
        assert row_of(said, old, "brief") == "1 1 0 0 0 moved, 1 read only once"


def test_new_times_and_another_exchange_need_consent(places):
    rabbit, warren = places
    for status, options in ((65, []), (0, ["--allow-degraded"])):
        fill(warren.make(), "q", 0)
        with warren.channel() as channel:
            channel.confirm_delivery()
            channel.queue_bind("q", "amq.fanout")
            channel.basic_publish("amq.fanout", "", b"m")
        with rabbit.channel():
            assert "1 message now shows the exchange" in move((warren, rabbit), status, *options)
    for status, options in ((65, []), (0, ["--allow-degraded"])):
        fill(warren, "s", 1, {"x-queue-type": "stream"})
        move((warren, rabbit), status, "--dry-run", *options)
        said = move((warren, rabbit), status, *options)
        assert "1 record has the time of the copy" in said and "without nested headers" in said


@pytest.mark.slow
def test_a_quorum_queue_does_not_expire_at_rabbitmq_unnoticed(places):
    rabbit, warren = places
    with warren.make().channel() as client:
        fill(warren, "jobs", 0, QUORUM | {"x-expires": 10_000})
        client.basic_consume("jobs", print)
        with Mover(warren, rabbit, "--grace", "0") as mover:
            mover.says(TURN)
            fill(rabbit, "jobs", 1, QUORUM | {"x-expires": 10_000})
            fill(rabbit, "clock", 0, QUORUM | {"x-expires": 20_000})
            wait_until(lambda: rabbit.api.ask("GET", f"queues/{rabbit.vhost}/clock").status == 404,
                       interval=1)
            assert not rabbit.read("jobs", b"0")[0].method.redelivered
            rabbit.api.do("DELETE", f"queues/{rabbit.vhost}/jobs")
            mover.says("has expired or was deleted at the destination")
            client.connection.close()
            assert mover.end() == 65, mover.output


def test_an_auto_delete_queue_moves_before_its_consumer_leaves(places):
    old, new = places
    with old.channel() as client:
        client.confirm_delivery()
        client.queue_declare("q", durable=True, auto_delete=True, arguments={"x-max-length": 100})
        for _ in range(10):
            client.basic_publish("", "q", b"m")
        client.basic_qos(prefetch_count=1)
        next(client.consume("q"))
        with Mover(old, new) as mover:
            mover.says(TURN)
    assert new.count("q") == 9
