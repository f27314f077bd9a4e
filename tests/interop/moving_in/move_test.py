"""`warrenctl move_from` between a real RabbitMQ 4.2 and Warren."""

import dataclasses
import os
import signal
import time
import urllib.parse
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from house import NEW_TIMES, TURN, Mover, Place, check_degraded, there_and_back
from move_source_test import fill, proxy
from move_source_test import places as places
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import wait_until

PORT = module_ports()
Places = tuple[Place, Place]


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Node(PORT) as one:
        yield one.wait()


def move(source: Place, destination: Place, *options: str) -> str:
    with Mover(source, destination, "--no-wait", *options) as mover:
        mover.succeeds()
    check_degraded(mover.output, NEW_TIMES)
    return mover.output


def test_queues_of_each_kind_move_there_and_back_under_load(places: Places) -> None:
    # A bookmark of an earlier stream of that name must not make the way back skip this one.
    name = f"warren-move from {places[1].api.get('warren/status')['cluster_id']}: {places[0].vhost}"
    places[0].api.do("PUT", "global-parameters/" + urllib.parse.quote(name + " stream-0"),
                     {"value": {"next": 1_000_000}})
    there_and_back(*places, queues_a_kind=1, messages=3300)
    for place in places:
        left = place.api.get("definitions")
        names = [one["name"] for kind in ("users", "exchanges", "policies", "parameters")
                 for one in left[kind]]
        assert not [name for name in names if name.startswith("warren-")]
        assert len([one for one in left["bindings"] if one["vhost"] == place.vhost]) == 3


def test_a_message_is_what_it_was_both_ways(places: Places) -> None:
    old, new = places
    rich = pika.BasicProperties(
        content_type="text/plain", headers={"CC": ["b"], "nested": {"a": [1]}, "x-delay": 60000},
        priority=3, expiration="600000", user_id="guest", message_id="m", delivery_mode=2)
    large = bytes(range(256)) * 8192
    with old.channel() as channel:
        channel.confirm_delivery()
        channel.exchange_declare("all", "fanout", durable=True)
        channel.queue_declare("a", durable=True, arguments={"x-max-priority": 5})
        channel.queue_declare("b", durable=True, auto_delete=True)
        for queue in "ab":
            channel.queue_bind(queue, "all")
        channel.basic_publish("all", "low", large)
        channel.basic_publish("all", "high", b"rich", rich)
        channel.basic_publish("", "a", b"end")
        channel.basic_publish("", "b", b"end")
    with Mover(old, new, "--no-wait", "--allow-degraded") as mover:
        mover.succeeds()
    check_degraded(mover.output, "2 messages of this auto-delete queue")
    assert old.count("b") == 0, "the auto-delete queue is still there"
    with new.channel() as channel:
        seen = [channel.basic_get("a") for _ in range(3)]
        assert [(m.exchange, m.routing_key, body) for m, _, body in seen] == [
            ("all", "high", b"rich"), ("all", "low", large), ("", "a", b"end")]
        assert vars(seen[0][1]) == vars(rich) and seen[1][1].headers is None
        channel.basic_ack(0, multiple=True)
    old.await_no_clients()
    move(new, old)
    back = old.read("b", b"end")
    assert [(m.exchange, m.routing_key, body) for m, _, body in back] == [
        ("all", "low", large), ("all", "high", b"rich"), ("", "b", b"end")]
    assert vars(back[1].properties) == vars(rich) and old.count("a") == 0


def test_a_binding_that_asks_for_a_header_alone_never_routes_otherwise(places: Places) -> None:
    old, new = places
    with old.channel() as channel:
        channel.queue_declare("q", durable=True)
        channel.queue_bind("q", "amq.headers", "", {"k": None})
    assert move(old, new).count("is imported as RabbitMQ's void") == 1
    old.await_no_clients()
    with Mover(new, old, "--no-wait") as mover:
        assert mover.end() == 65 and "'amq.headers' to 'q'" in mover.output, mover.output
    for place in places:
        with place.channel() as channel:
            channel.confirm_delivery()
            channel.basic_publish("amq.headers", "", b"", pika.BasicProperties(headers={"k": "v"}),
                                  mandatory=True)


def test_rabbitmqs_policy_is_seen_at_once(places: Places) -> None:
    old, new = places
    with new.make().channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True, arguments={"x-max-length": 5})
        channel.basic_publish("", "q", b"m")
    new.api.do("PUT", f"policies/{new.vhost}/strict",
               {"pattern": "q", "definition": {"overflow": "reject-publish"}})
    move(new, old)
    assert old.count("q") == 1


@pytest.fixture
def lists_as_before_4_2_5(rabbit: RabbitMQ) -> Iterator[None]:
    """Without its statistics, a listing has no policies."""
    def enable_totals(value: str) -> None:
        rabbit.evaluate(f"application:set_env(rabbitmq_management, enable_queue_totals, {value}).")

    enable_totals("true")
    yield
    enable_totals("false")


@pytest.mark.usefixtures("lists_as_before_4_2_5")
def test_an_older_rabbitmqs_policy_is_seen(places: Places) -> None:
    old, new = places
    for place, name, most in ((old, "short", 100), (new.make(), "long", 1000)):
        place.api.do("PUT", f"policies/{place.vhost}/{name}",
                     {"pattern": "q", "priority": most, "definition": {"max-length": most}})
    with old.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True)
        channel.basic_publish("", "q", b"m")
    listing = f"queues/{old.vhost}?columns=effective_policy_definition"
    wait_until(lambda: any(old.api.get(listing)), what="RabbitMQ's statistics")
    assert not any(old.api.get(listing + "&disable_stats=true"))
    move(old, new)
    assert new.count("q") == 1


def test_a_single_active_consumer_does_not_hold_up_the_turn(places: Places) -> None:
    old, new = places
    with old.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": "quorum",
                                                            "x-single-active-consumer": True})
        for _ in range(3):
            channel.basic_publish("", "q", b"m")
        channel.basic_qos(prefetch_count=1)
        next(channel.consume("q"))
        with Mover(old, new, "--no-wait") as mover:
            # Five visits. Each would take half a minute if the queue were taken for a slow one.
            assert mover.end(60) == 65, mover.output
        assert "2 messages did not move" in mover.output


def test_an_applications_headers_do_not_end_a_message(places: Places) -> None:
    old, new = places

    def declare(queue: str, target: str, ttl_ms: int) -> None:
        channel.queue_declare(queue, durable=True, arguments={
            "x-message-ttl": ttl_ms, "x-dead-letter-exchange": "",
            "x-dead-letter-routing-key": target})

    with old.channel() as channel:
        channel.confirm_delivery()
        declare("work", "short", 600_000)
        declare("short", "work", 1)
        declare("long", "short", 600_000)
        declare("dated", "work", 600_000)
        channel.basic_publish("", "short", b"retry")
        wait_until(lambda: old.count("work") == 1, what="the dead letter")
        _, properties, body = channel.basic_get("work", auto_ack=True)
        channel.basic_publish("", "long", body, properties)
        channel.basic_publish("", "short", b"copy")
        wait_until(lambda: old.count("work") == 1, what="the dead letter")
        _, properties, body = channel.basic_get("work", auto_ack=True)
        channel.basic_publish("", "short", b"dead")
        wait_until(lambda: old.count("work") == 1, what="the dead letter")
        channel.basic_publish("", "work", body, properties)  # It has a dead letter's address.
        channel.basic_publish("", "dated", b"m",
                              pika.BasicProperties(timestamp=int(time.time()) - 595))
        dated_at = time.monotonic()
    move(old, new)
    with new.channel() as channel:
        held = [channel.basic_get(queue)[0] for queue in ("work", "work", "long")]
        for method, expected in zip(held, ((b"dead", 2), (b"copy", 1), (b"retry", 1)), strict=True):
            channel.basic_reject(method.delivery_tag, requeue=False)
            wait_until(lambda: new.count("work") == 1, what="the message's return")
            _, properties, body = channel.basic_get("work", auto_ack=True)
            assert (body, properties.headers["x-death"][0]["count"]) == expected
    time.sleep(max(0, dated_at + 6 - time.monotonic()))
    assert new.count("dated") == 1


def test_a_filling_queue_drops_nothing_until_it_is_full(node: Node) -> None:
    place = Place(node.port, node.port + 1, "filling").make()
    policy = "operator-policies/filling/warren-filling"
    place.api.do("PUT", policy, {"pattern": ".*", "definition": {"queue-version": 2}})
    with place.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("short", durable=True, arguments={"x-max-length": 1})
        channel.queue_declare("brief", durable=True, arguments={"x-message-ttl": 1})
        channel.queue_declare("unused", durable=True, arguments={"x-expires": 100})
        for queue in ("short", "brief", "unused") * 3:
            channel.basic_publish("", queue, b"m")
    time.sleep(0.3)
    assert [place.count(queue) for queue in ("short", "brief", "unused")] == [3, 3, 3]
    place.api.do("DELETE", policy)
    wait_until(lambda: (place.count("short"), place.count("brief")) == (1, 0), what="the limits")


@pytest.mark.parametrize("kind", ["quorum", "stream"])
def test_a_killed_move_goes_on_and_marks_what_comes_twice(places: Places, kind: str) -> None:
    old, new = places
    count, window = 6000, 10
    with old.channel() as channel:
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": kind})
        for number in range(count):
            channel.basic_publish("", "q", b"%d" % number)
        channel.confirm_delivery()
        channel.basic_publish("", "q", b"%d" % count)

    def arrived() -> int:
        return new.count("q") if new.api.ask("GET", f"queues/{new.vhost}/q").status == 200 else 0

    def freezes_with_messages_in_transit(mover: Mover) -> bool:
        """Between two windows none is in transit, and a kill would mark none."""
        mover.process.send_signal(signal.SIGSTOP)
        os.waitpid(mover.process.pid, os.WUNTRACED)
        if old.count("q") + arrived() <= count:
            return True
        mover.process.send_signal(signal.SIGCONT)
        return False

    for stop, status in ((signal.SIGINT, 75), (signal.SIGKILL, -9)):
        enough = arrived() + 3 * window
        with Mover(old, new, "--window", str(window)) as mover:
            wait_until(lambda enough=enough: arrived() > enough, interval=0.005, what="messages")
            if stop == signal.SIGKILL and kind == "quorum":
                wait_until(lambda: freezes_with_messages_in_transit(mover), interval=0.005)
            mover.process.send_signal(stop)
            assert mover.end() == status and TURN not in mover.output, mover.output
        if stop == signal.SIGINT and kind == "quorum":
            wait_until(lambda: old.count("q") + arrived() == count + 1, what="each message once")
    move(old, new, *(["--allow-degraded"] if kind == "stream" else []))
    got = new.read("q", b"%d" % count, kind == "stream")
    assert [int(one.body) for one in got if not one.method.redelivered] == sorted(
        {int(one.body) for one in got if not one.method.redelivered})
    assert list(dict.fromkeys(int(one.body) for one in got)) == list(range(count + 1))
    seen: set[bytes] = set()
    for one in got:
        assert one.method.redelivered or one.body not in seen
        seen.add(one.body)
    # The copy of a stream resumes exactly, so nothing comes twice or is marked.
    in_transit = 0 if kind == "stream" else window
    assert len(got) <= count + 1 + in_transit
    assert (kind == "quorum") <= sum(one.method.redelivered for one in got) <= 2 * in_transit


def test_only_an_administrator_places_a_message(node: Node) -> None:
    place = Place(node.port, node.port + 1, "rights").make()
    place.api.do("PUT", "users/app", {"password": "app", "tags": ""})
    place.api.do("PUT", "permissions/rights/app", {"configure": ".*", "write": ".*", "read": ".*"})
    login = pika.URLParameters(place.uri.replace("guest:guest", "app:app"))
    with pika.BlockingConnection(login) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="needs an administrator"):
            channel.basic_publish("", "k", b"", pika.BasicProperties(
                headers={"BCC": [{"x-place-in": "q"}]}))


def test_only_an_administrator_gets_native_frames(node: Node) -> None:
    place = Place(node.port, node.port + 1, "native").make()
    place.api.do("PUT", "users/plain", {"password": "plain", "tags": "monitoring"})
    place.api.do("PUT", "permissions/native/plain", {"configure": "", "write": "", "read": ""})

    class Asking(pika.SelectConnection):
        def _on_connection_open_ok(self, frame: Any) -> None:
            granted.append(frame.method.known_hosts)
            super()._on_connection_open_ok(frame)

    granted: list[str] = []
    for login, asks in (("guest:guest", True), ("plain:plain", True), ("guest:guest", False)):
        parameters = pika.URLParameters(place.uri.replace("guest:guest", login))
        parameters.client_properties = {"capabilities": {"warren.native_frames": asks}}
        Asking(parameters, lambda connection: connection.close(),
               lambda connection, _: connection.ioloop.stop(),
               lambda connection, _: connection.ioloop.stop()).ioloop.start()
    assert granted == ["warren.native_frames", "", ""]


def test_a_wrong_source_is_refused_with_the_reason(node: Node) -> None:
    here = Place(node.port, node.port + 1, "%2F")
    for source, reason in ((here, "the same cluster"),
                           (dataclasses.replace(here, http=PORT + 9), "does not answer")):
        with Mover(source, here) as mover:
            assert mover.end() == 69 and reason in mover.output, mover.output
        assert mover.output.startswith("Error:\n") and "\nNothing is lost" in mover.output
        with Mover(source, here, "--dry-run") as mover:
            assert mover.end() == 69 and reason in mover.output, mover.output
        assert "resume" not in mover.output


def test_a_wrong_address_is_reported_with_its_option(places: Places) -> None:
    old, new = places
    unused = PORT + 9
    with proxy(old, prefix="/elsewhere") as other_service:
        for source, destination, options, port, remedy in (
                *((dataclasses.replace(old, http=port), new, [], port, "with --http")
                  for port in (unused, old.amqp, other_service)),
                (dataclasses.replace(old, amqp=unused), new, [], unused, "the AMQP port"),
                (old, dataclasses.replace(new, http=unused), [], unused, "with --node"),
                (old, new, ["--to", f"amqp://127.0.0.1:{unused}"], unused, "with --to")):
            with Mover(source, destination, *options) as mover:
                assert mover.end() == 69, mover.output
            assert f"127.0.0.1:{port}" in mover.output and remedy in mover.output, mover.output


def test_a_missing_permission_is_reported_with_its_remedy(places: Places) -> None:
    old, new = places
    fill(old, "q", 1)
    path = f"permissions/{old.vhost}/guest"
    old.api.do("DELETE", path)
    with Mover(old, new, "--dry-run") as mover:
        assert mover.end() == 69, mover.output
    assert f"rabbitmqctl set_permissions -p {old.vhost} guest '.*' '.*' '.*'\n" in mover.output
    for permission in ("", ".*"):
        old.api.do("PUT", path, {"configure": permission, "write": "", "read": ""})
        with Mover(old, new, "--no-wait") as mover:
            assert mover.end() == 65, mover.output
        assert "the permissions configure and read" in mover.output, mover.output
    old.api.do("PUT", path, {"configure": ".*", "write": "", "read": ".*"})
    assert "Done: 1 message has moved." in move(old, new)
