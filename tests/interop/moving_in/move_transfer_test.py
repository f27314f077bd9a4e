"""How `warrenctl move_from` uses the two brokers while it transfers messages."""

import contextlib
import signal

import pika
import proton.utils
import pytest
from house import TURN, Mover, Place
from move_source_test import fill
from move_source_test import places as places
from one_node import Node
from port_blocks import module_ports
from warren_cluster import HTTP_OFFSET, Cluster, freeze, wait_until

PORT = module_ports()
PERSISTENT = pika.BasicProperties(delivery_mode=2)


@pytest.fixture(scope="module")
def node():
    with Node(PORT) as one:
        yield one.wait()


def consumers_of(place, queue):
    with place.channel() as channel:
        return channel.queue_declare(queue, passive=True).method.consumer_count


@contextlib.contextmanager
def reader(place, queue):
    """Yields a function that returns the next so many bodies."""
    with place.channel() as channel:
        channel.basic_qos(prefetch_count=1000)
        got = []
        channel.basic_consume(queue, lambda *one: got.append(one[3]), auto_ack=True)

        def take(count):
            wait_until(lambda: channel.connection.process_data_events(0.01) or len(got) >= count)
            return [got.pop(0) for _ in range(count)]

        yield take


def test_a_lost_quorum_doubles_no_message(places):
    old, _ = places
    fill(old, "q", 1500)
    with Cluster(settings=["publish.timeout_ms=1000"]) as cluster:
        new = Place(cluster.port(1), cluster.port(1) + HTTP_OFFSET, old.vhost).make()
        fill(new, "q", 0)
        # With this limit, the move lasts longer than any delay of the freeze.
        limit = f"vhost-limits/{new.vhost}/max-publish-rate"
        new.api.do("PUT", limit, {"value": 20})
        others = [cluster.node(number)["pid"] for number in (2, 3)]
        with new.channel() as channel, Mover(old, new, "--no-wait", "--window", "5") as mover:
            wait_until(lambda: channel.queue_declare("q", passive=True).method.message_count,
                       interval=0.01)
            for pid in others:
                freeze(pid)
            try:
                mover.says("refuses the messages")
            finally:
                cluster.unhang(2)
                cluster.unhang(3)
            cluster.ctl(1, "await_startup")
            new.api.do("DELETE", limit)
            mover.succeeds()
        assert new.count("q") == 1500
        assert sorted(int(one.body) for one in new.read("q", b"1499")) == list(range(1500))


@pytest.mark.parametrize("arguments", [
    {"x-message-ttl": 0}, {"x-max-length": 3}, {"x-queue-type": "quorum", "x-expires": 600_000}],
    ids=["ttl", "length", "expiring quorum"])
def test_a_standing_consumer_forwards_a_burst(places, arguments):
    old, new = places
    fill(old, "q", 0, arguments)
    with old.channel() as client, Mover(old, new, "--grace", "0") as mover:
        mover.says(TURN)
        client.confirm_delivery()
        with reader(new, "q") as take:
            wait_until(lambda: consumers_of(old, "q") == 1, what="a standing consumer")
            bodies = [b"%d" % number for number in range(100)]
            for body in bodies:
                client.basic_publish("", "q", body, PERSISTENT)
            assert take(100) == bodies
            old.await_counted("q", "publish", 100)
            client.connection.close()
            mover.succeeds()
    assert "Done: 100 messages" in mover.output


def test_a_standing_consumer_leaves_when_the_source_has_another(places):
    old, new = places
    fill(old, "q", 0, {"x-max-length": 3})
    with old.channel() as client, Mover(old, new) as mover:
        mover.says(TURN)
        with reader(new, "q"):
            wait_until(lambda: consumers_of(old, "q") == 1, what="a standing consumer")
            tag = client.basic_consume("q", lambda *_: None)
            wait_until(lambda: consumers_of(old, "q") == 1, what="its end")
            client.basic_cancel(tag)
            wait_until(lambda: consumers_of(old, "q") == 1, what="its return")


@pytest.mark.parametrize("overlaps", [True, False], ids=["new consumer first", "old one first"])
def test_an_auto_delete_queue_stays_for_the_publishers_of_the_source(places, overlaps):
    old, new = places
    with old.channel() as client:
        client.confirm_delivery()
        client.queue_declare("q", durable=True, auto_delete=True)
        client.queue_bind("q", "amq.direct", "key")
        tag = client.basic_consume("q", lambda *_: None)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says(TURN)
            if not overlaps:
                client.basic_cancel(tag)
                wait_until(lambda: old.api.ask("GET", f"queues/{old.vhost}/q").status == 404)
            with reader(new, "q") as take:
                wait_until(lambda: old.api.get(f"bindings/{old.vhost}/e/amq.direct/q/q"))
                if overlaps:
                    wait_until(lambda: consumers_of(old, "q") == 2, what="a standing consumer")
                    client.basic_cancel(tag)
                client.basic_publish("amq.direct", "key", b"m", mandatory=True)
                assert take(1) == [b"m"]
                client.connection.close()
                assert mover.end() == (0 if overlaps else 65), mover.output
    assert ("was missing at the source" in mover.output) is not overlaps


def test_a_run_after_a_kill_restores_and_reports_an_auto_delete_queue(places):
    old, new = places
    with old.channel() as client, contextlib.ExitStack() as stack:
        client.confirm_delivery()
        client.queue_declare("q", durable=True, auto_delete=True)
        tag = client.basic_consume("q", lambda *_: None)
        with Mover(old, new) as mover:
            mover.says(TURN)
            take = stack.enter_context(reader(new, "q"))
            wait_until(lambda: consumers_of(old, "q") == 2, what="a standing consumer")
            client.basic_cancel(tag)
            wait_until(lambda: any(one["name"].endswith(f"queues/{old.vhost}")
                                   for one in new.api.get("global-parameters")))
        wait_until(lambda: old.api.ask("GET", f"queues/{old.vhost}/q").status == 404)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says("has caught up")
            client.basic_publish("", "q", b"m", mandatory=True)
            assert take(1) == [b"m"]
            client.connection.close()
            assert mover.end() == 65, mover.output
    assert "when an earlier run was interrupted" in mover.output
    assert "incomplete queues" not in mover.output


def test_a_generous_limit_gives_no_warning(places):
    """One queue's reader is stopped, and the other queue gets dead letters."""
    old, new = places
    for queue in ("stopped", "q"):
        fill(old, queue, 3, {"x-max-length-bytes": 1 << 30, "x-message-ttl": 86_400_000})
    delay = {"x-message-ttl": 1, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "q"}
    fill(old, "delay", 0, delay)
    with old.channel() as client:
        client.basic_get("stopped", auto_ack=True)
        old.await_counted("stopped", "get_no_ack", 1)
        with Mover(old, new, "--grace", "0") as mover:
            mover.says(TURN)
            with reader(new, "q") as take:
                fill(old, "delay", 5, delay)
                take(8)
                client.connection.close()
                mover.succeeds()


def test_a_polled_queue_is_not_read_twice_before_its_reader_has_switched(places):
    old, new = places
    fill(old, "q", 3)
    with old.channel() as client:
        client.basic_get("q", auto_ack=True)
        old.await_counted("q", "get_no_ack", 1)
        with Mover(old, new) as mover:
            mover.says(TURN)
            assert not client.basic_get("q", auto_ack=True)[0].redelivered
            assert len(new.read("q", b"2")) == 1


def test_a_client_that_connects_only_briefly_is_waited_for(places):
    old, new = places
    fill(old, "q", 1, {"x-message-ttl": 600_000})

    def poll():
        """The HTTP API's connection is never listed as a client."""
        old.api.do("POST", f"queues/{old.vhost}/q/get",
                   {"count": 1, "ackmode": "ack_requeue_true", "encoding": "auto"})

    with Mover(old, new, "--grace", "60") as mover:
        wait_until(lambda: poll() or "connects only briefly" in mover.output, interval=0.5)
        assert new.count("q") == 0
    assert f"read of queue 'q' in vhost '{old.vhost}'" in mover.output
    assert "point that at the destination" in mover.output


def test_a_client_that_replaces_another_is_named(places):
    old, new = places

    def connect(name):
        parameters = pika.URLParameters(old.uri + "?heartbeat=0")
        parameters.client_properties = {"connection_name": name}
        return pika.BlockingConnection(parameters)

    def listed():
        return [one["client_properties"].get("connection_name")
                for one in old.api.get(f"vhosts/{old.vhost}/connections")]

    with connect("first") as first, Mover(old, new, "--grace", "600") as mover:
        mover.says("(first)")
        freeze(mover.process.pid)
        first.close()
        with connect("second"):
            wait_until(lambda: "second" in (names := listed()) and "first" not in names)
            mover.process.send_signal(signal.SIGCONT)
            mover.says("(second)")


def test_a_brief_client_of_amqp10_ends_the_single_reads(places):
    old, new = places
    fill(old, "q", 0, {"x-message-ttl": 600_000})

    def publish(subject):
        with contextlib.closing(proton.utils.BlockingConnection(
                f"amqp://guest:guest@127.0.0.1:{old.amqp}", virtual_host=f"vhost:{old.vhost}",
                allowed_mechs="PLAIN")) as connection:
            connection.create_sender("/queues/q").send(proton.Message(b"m", subject=subject))

    with old.channel() as client, Mover(old, new, "--grace", "0") as mover:
        mover.says(TURN)
        with reader(new, "q") as take:
            wait_until(lambda: consumers_of(old, "q") == 1, what="a standing consumer")
            freeze(mover.process.pid)
            publish("first")
            mover.process.send_signal(signal.SIGCONT)
            take(1)
            wait_until(lambda: consumers_of(old, "q") == 0, what="its end")
        publish("second")
        with contextlib.closing(proton.utils.BlockingConnection(
                f"amqp://guest:guest@127.0.0.1:{new.amqp}", virtual_host=f"vhost:{new.vhost}",
                allowed_mechs="PLAIN")) as connection:
            assert connection.create_receiver("/queues/q").receive(60).subject == "second"
        client.connection.close()
        mover.end()
    assert "1 message was forwarded over AMQP 0-9-1 alone" in mover.output


def test_the_window_follows_the_size_of_the_messages(places):
    """With a window of 64, a mebibyte is in transit. A kill shows what the command has held."""
    old, new = places
    large = bytes(256 << 10)
    fill(old, "q", 0)
    with old.channel() as channel:
        channel.confirm_delivery()
        for _ in range(60):
            channel.basic_publish("", "q", large)
    wait_until(lambda: old.api.get(f"queues/{old.vhost}?columns=messages,message_bytes") == [
        {"messages": 60, "message_bytes": 60 * len(large)}], what="the sizes")
    new.make().api.do("PUT", f"vhost-limits/{new.vhost}/max-stored-bytes", {"value": 1})
    with Mover(old, new, "--no-wait", "--force", "--window", "64", "--read-as", "amqp091") as mover:
        mover.says("refuses the messages")
        held = 60 - old.count("q") - new.count("q")
    assert 1 <= held <= 4


def test_half_of_the_free_connections_are_left_to_the_applications(places):
    old, new = places
    for number in range(8):
        fill(old, f"q{number}", 100)
    old.await_no_clients()
    old.api.do("PUT", f"vhost-limits/{old.vhost}/max-connections", {"value": 12})
    with Mover(old, new, "--no-wait", "--window", "5") as mover:
        while mover.process.poll() is None:
            with old.channel():
                pass
        mover.succeeds()
