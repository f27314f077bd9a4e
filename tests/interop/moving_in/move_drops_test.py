"""`warrenctl move_from` counts what the brokers drop, and its exit code says whether it may have
caused that."""

import contextlib
import signal
import time

import pika
import pytest
from house import TURN, Mover, Place
from move_readers_test import LONG_TTL, TO_WORK, await_rounds
from move_safety_test import row_of
from move_source_test import fill, proxy
from move_source_test import places as places
from move_transfer_test import consumers_of, reader
from one_node import Node
from port_blocks import module_ports
from warren_cluster import freeze, wait_until

PORT = module_ports()
SUSPECT = "The migration may have caused that"


@pytest.fixture(scope="module")
def node():
    with Node(PORT) as one:
        yield one.wait()


@pytest.fixture(params=["rabbitmq", "warren"])
def from_either(request, places):
    old, new = places
    if request.param == "rabbitmq":
        yield places
        return
    with Node(PORT + 3) as source:
        yield Place(source.wait().port, source.port + 1, old.vhost).make(), new


def dropped(mover, place, queue):
    return row_of(mover.output, place, queue).split()[4]


def dying_to(queue):
    return {"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue}


def warned_of(mover):
    """The queues that a warning names."""
    return {line.split("'")[1] for line in mover.output.splitlines()
            if line.startswith("Warning: queue")}


def test_only_drops_after_the_reader_has_switched_count_against_the_migration(from_either):
    old, new = from_either
    queues = {"lossy": {"x-max-length": 2}, "unread": {"x-max-length": 2},
              "delay": {"x-message-ttl": 1} | TO_WORK, "work": LONG_TTL, "plain": None}
    for queue, arguments in queues.items():
        fill(old, queue, 0, arguments)
    with old.channel() as client, Mover(old, new, "--grace", "0", "--window", "1") as mover:
        mover.says(TURN)
        with new.channel() as worker:
            for queue in ("lossy", "work"):
                worker.basic_consume(queue, print)
            await_rounds(old, new)
            freeze(mover.process.pid)
            for queue in ("lossy", "unread", "delay"):
                fill(old, queue, 5, queues[queue])
            mover.process.send_signal(signal.SIGCONT)
            wait_until(lambda: old.count("delay") == 0)
            for queue in ("lossy", "unread", "delay"):
                old.await_counted(queue, "publish", 5)
            client.connection.close()
            assert mover.end() == 65, mover.output
    assert [dropped(mover, old, queue) for queue in ("unread", "delay")] == ["3", "5"]
    _, confirmed, _, _, lost = map(int, row_of(mover.output, old, "lossy").split()[:5])
    assert lost == 5 - confirmed > 0
    assert warned_of(mover) == {"lossy"} and SUSPECT in mover.output, mover.output


def test_drops_after_an_interrupted_run_are_reported_once(from_either):
    old, new = from_either
    queues = {"full": {"x-max-length": 2}, "dated": {"x-message-ttl": 1}, "safe": LONG_TTL}
    for queue, arguments in queues.items():
        fill(old, queue, 0, arguments)
    with old.channel(), Mover(old, new) as mover:
        mover.says(TURN)
    interrupted = time.time()
    with new.channel() as worker:
        for queue, arguments in queues.items():
            worker.basic_consume(queue, print, auto_ack=True)
            fill(old, queue, 5, arguments)
        for queue in queues:
            old.await_counted(queue, "publish", 5)
        wait_until(lambda: time.time() > interrupted + 1, what="a pause of a whole second")
        with Mover(old, new, "--grace", "0") as mover:
            assert mover.end() == 65, mover.output
        assert warned_of(mover) == {"full", "dated"}, mover.output
        assert mover.output.count("since an earlier run") == 2, mover.output
    with Mover(old, new, "--grace", "0") as mover:
        mover.succeeds()


@pytest.mark.slow
def test_only_drops_after_a_run_that_did_not_wait_are_reported(from_either):
    """`before` has dropped messages earlier, and both have had some moved."""
    def await_lengths(length):
        wait_until(lambda: [row.get("messages") for row in old.api.get(
            f"queues/{old.vhost}?columns=messages")] == [length] * 2, what="the listed lengths")

    old, new = from_either
    limit = {"x-max-length": 2}
    for queue, count in (("before", 5), ("since", 2)):
        fill(old, queue, count, limit)
        old.await_counted(queue, "publish", count)
    await_lengths(2)
    with Mover(old, new, "--no-wait") as mover:
        mover.succeeds()
    await_lengths(0)
    with reader(new, "before") as take, reader(new, "since") as take_other:
        assert (take(2), take_other(2)) == ([b"3", b"4"], [b"0", b"1"])
        for queue, count in (("before", 2), ("since", 5)):
            fill(old, queue, count, limit)
            old.await_counted(queue, "publish", 7)
        await_lengths(2)
        with Mover(old, new, "--grace", "0", "--window", "1") as mover:
            assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"since"} and "since an earlier run" in mover.output, mover.output


@pytest.mark.slow
def test_uncounted_messages_but_no_lost_counts_are_reported_after_a_run_that_did_not_wait(places):
    """The acknowledgements for `moved` are never counted, and `to-idle` drops nothing."""
    old, new = places
    dated = {"x-message-ttl": 1}
    queues = {"moved": {"x-max-length": 2}, "dead": dated, "idle": dated,
              "dying": dated | dying_to("dead"), "to-idle": dying_to("idle")}
    for queue, arguments in queues.items():
        fill(old, queue, 2 if queue in ("moved", "to-idle") else 0, arguments)
    for queue in ("moved", "to-idle"):
        old.await_counted(queue, "publish", 2)
    with proxy(old, hidden="ack") as port, contextlib.ExitStack() as readers:
        options, http = ("--grace", "0", "--read-as", "amqp091"), f"http://127.0.0.1:{port}"
        with Mover(old, new, "--no-wait", *options, http=http) as mover:
            mover.succeeds()
        ended = time.time()
        for queue in ("moved", "dead", "idle"):
            readers.enter_context(reader(new, queue))
        for queue in ("moved", "dying"):
            fill(old, queue, 2, queues[queue])
        old.await_counted("moved", "publish", 4)
        old.await_counted("dying", "publish", 2)
        wait_until(lambda: old.count("dying") + old.count("dead") == 0 and time.time() > ended + 1,
                   what="their expiry, and a pause of a whole second")
        with Mover(old, new, *options, http=http) as mover:
            assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"dead"} and "since an earlier run" in mover.output, mover.output


@pytest.mark.slow
def test_messages_with_their_own_ttl_that_expire_unread_are_reported(from_either):
    """A message that the reader rejects before it leaves the source is no drop, and a backlog
    that has moved hides none."""
    old, new = from_either
    for queue, count in (("dated", 10), ("plain", 0), ("rejected", 3)):
        fill(old, queue, count)
    with old.channel() as client:
        client.confirm_delivery()
        held = client.consume("rejected")
        tags = [next(held)[0].delivery_tag for _ in range(3)]
        old.await_counted("dated", "publish", 10)
        old.await_counted("rejected", "publish", 3)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says(TURN)
            with reader(new, "dated"), reader(new, "rejected") as take:
                await_rounds(old, new)
                for tag in tags:
                    client.basic_reject(tag, requeue=False)
                client.cancel()
                # The command reads RabbitMQ's counters every 2 s, and lets them lag by 7 s.
                for seconds in (0, 2, 9):
                    time.sleep(seconds)
                    await_rounds(old, new)
                for _ in range(5):
                    client.basic_publish("", "dated", b"", pika.BasicProperties(expiration="0"))
                fill(old, "rejected", 1)
                take(1)
                old.await_counted("dated", "publish", 15)
                old.await_counted("rejected", "publish", 4)
                client.connection.close()
                assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"dated"} and dropped(mover, old, "dated") == "5", mover.output


def test_dead_letters_that_all_expire_unread_are_reported(places):
    """RabbitMQ's counters of their queues equal those of an idle one. The queue that leads to
    `idle` drops nothing, and that to `bound` gets only dead letters."""
    old, new = places
    dated = {"x-message-ttl": 1}
    queues = {"named": dated, "bound": dated, "idle": dated, "plain": None,
              "to-idle": dying_to("idle"), "to-name": dated | dying_to("named"),
              "relay": dated | {"x-dead-letter-exchange": "amq.fanout"},
              "to-relay": dated | dying_to("relay")}
    for queue, arguments in queues.items():
        fill(old, queue, 0, arguments)
    with old.channel() as client:
        client.queue_bind("bound", "amq.fanout")
        with Mover(old, new, "--grace", "0") as mover, contextlib.ExitStack() as readers:
            mover.says(TURN)
            freeze(mover.process.pid)
            for queue in ("named", "bound", "idle"):
                readers.enter_context(reader(new, queue))
            for queue in ("to-name", "to-relay", "to-idle"):
                fill(old, queue, 5, queues[queue])
                old.await_counted(queue, "publish", 5)
            wait_until(lambda: not any(map(old.count, ("to-name", "named", "to-relay", "relay",
                                                       "bound"))), what="their expiry")
            mover.process.send_signal(signal.SIGCONT)
            await_rounds(old, new)
            client.connection.close()
            assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"named", "bound"}, mover.output


def test_large_messages_that_overflow_a_limit_in_bytes_are_reported(places):
    old, new = places
    fill(old, "q", 0, {"x-max-length-bytes": 1_000_000})
    fill(old, "plain", 0)
    with old.channel() as client, Mover(old, new, "--grace", "0", "--window", "1") as mover:
        mover.says(TURN)
        client.confirm_delivery()
        with reader(new, "q"):
            await_rounds(old, new)
            freeze(mover.process.pid)
            for _ in range(5):
                client.basic_publish("", "q", bytes(600_000))
            mover.process.send_signal(signal.SIGCONT)
            old.await_counted("q", "publish", 5)
            client.connection.close()
            assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"q"} and SUSPECT in mover.output, mover.output


def test_forwarding_continues_after_a_consumer_has_ended_with_a_message_in_transit(places, node):
    old, new = places
    fill(old, "q", 0, LONG_TTL)
    with old.channel() as client, Mover(old, new) as mover:
        mover.says(TURN)
        with reader(new, "q") as take:
            wait_until(lambda: consumers_of(old, "q") == 1, what="a standing consumer")
            freeze(node.process.pid)
            try:
                fill(old, "q", 1, LONG_TTL)
                wait_until(lambda: old.count("q") == 0, what="the delivery")
                tag = client.basic_consume("q", print)
                wait_until(lambda: consumers_of(old, "q") == 1, what="its end")
            finally:
                node.process.send_signal(signal.SIGCONT)
            take(1)
            client.basic_cancel(tag)
            fill(old, "q", 1, LONG_TTL)
            assert take(1) == [b"0"]


def test_a_publisher_that_switches_before_its_reader_is_reported(places):
    old, new = places
    queues = {"q": {"x-max-length": 2}, "unread": {"x-max-length": 2}, "plain": None}
    for queue, arguments in queues.items():
        fill(old, queue, 0, arguments)
    with old.channel() as worker:
        worker.basic_consume("q", print)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says("user 'guest' at 127.0.0.1:")
            for queue in ("q", "unread"):
                fill(new, queue, 5, queues[queue])
            await_rounds(old, new)
            worker.connection.close()
            assert mover.end() == 65, mover.output
    assert dropped(mover, old, "q") == dropped(mover, old, "unread") == "3"
    assert warned_of(mover) == {"q"} and SUSPECT in mover.output


def test_dead_letters_that_a_queue_without_its_reader_refuses_are_reported(places):
    old, new = places
    delay = {"x-message-ttl": 1, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "q"}
    fill(old, "q", 0, {"x-max-length": 2, "x-overflow": "reject-publish"})
    fill(old, "delay", 0, delay)
    fill(old, "plain", 0)
    with old.channel() as worker:
        worker.basic_consume("q", print)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says("user 'guest' at 127.0.0.1:")
            fill(new, "delay", 5, delay)
            wait_until(lambda: new.api.get(f"queues/{new.vhost}/delay")["ledger"][
                "dead_letters_lost"] == 3, what="the losses")
            await_rounds(old, new)
            worker.connection.close()
            assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"q"} and dropped(mover, old, "q") == "3"


def test_a_reader_that_is_seldom_connected_is_missed(places):
    old, new = places
    for queue in ("polled", "unread"):
        fill(old, queue, 3, LONG_TTL)
    with old.channel() as worker:
        assert worker.basic_get("polled", auto_ack=True)[0]
    old.await_counted("polled", "get_no_ack", 1)
    with Mover(old, new, "--grace", "0") as mover:
        assert mover.end() == 65, mover.output
    assert warned_of(mover) == {"polled"} and "2 messages have moved without" in mover.output


def test_an_ordinary_broker_gives_no_warning_and_no_empty_row(places):
    old, new = places
    queues = {"q": LONG_TTL | {"x-expires": 600_000, "x-queue-type": "quorum"}, "plain": None}
    fill(old, "unused", 0)
    with old.channel() as client:
        for queue, arguments in queues.items():
            fill(old, queue, 3, arguments)
            client.basic_qos(prefetch_count=1)
            client.basic_consume(queue, print)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says(TURN)
            with new.channel() as worker:
                worker.basic_consume("q", print)
                old.await_counted("q", "publish", 3)
                client.connection.close()
                mover.succeeds()
    assert not any(text in mover.output for text in ("Warning", "unused", "Risks")), mover.output
    assert row_of(mover.output, old, "q") == "3 3 0 0 0 moved"


def test_acknowledgements_that_rabbitmq_has_not_counted_are_no_drops(places):
    old, new = places
    fill(old, "q", 0, LONG_TTL)
    with (old.channel() as client, proxy(old, hidden="ack") as port,
          Mover(old, new, "--grace", "0", "--read-as", "amqp091",
                http=f"http://127.0.0.1:{port}") as mover):
        mover.says(TURN)
        fill(old, "q", 3, LONG_TTL)
        old.await_counted("q", "publish", 3)
        client.connection.close()
        mover.succeeds()
    assert row_of(mover.output, old, "q") == "3 3 0 0 0 moved"


def test_a_rollback_of_queues_with_limits_needs_no_consent(places):
    rabbit, warren = places
    fill(warren.make(), "q", 0, LONG_TTL)
    with warren.channel() as channel:
        channel.confirm_delivery()
        channel.queue_bind("q", "amq.fanout")
        channel.basic_publish("amq.fanout", "", b"m")
    with Mover(warren, rabbit, "--grace", "0") as mover:
        mover.succeeds()
    assert dropped(mover, warren, "q") == "0+?"
    assert rabbit.read("q", b"m")[0].method.exchange == "amq.fanout"


def test_a_queue_that_collects_the_brokers_own_messages_does_not_prevent_the_end(places):
    """The trace has a message for each that the command reads."""
    old, new = places
    fill(old, "audit", 1)
    with old.channel() as channel:
        channel.exchange_declare("relay", "fanout", durable=True)
        channel.exchange_bind("relay", "amq.rabbitmq.trace", "#")
        channel.queue_bind("audit", "relay")
    old.api.do("PUT", f"vhosts/{old.vhost}", {"tracing": True})
    with Mover(old, new, "--grace", "1", "--read-as", "amqp091") as mover:
        mover.succeeds()
    assert new.count("audit") > 1


def test_a_dry_run_names_the_definitions_that_the_run_cannot_import(places):
    old, new = places
    old.api.do("PUT", f"policies/{old.vhost}/odd",
               {"pattern": "^none$", "definition": {"message-ttl": 2**40}})
    fill(old, "odd", 0, {"x-compaction-key": 5})
    for options in (["--dry-run"], ["--no-wait"]):
        with Mover(old, new, *options) as mover:
            assert mover.end() == 65, mover.output
        assert "policy 'odd'" in mover.output and "queue 'odd'" in mover.output
