"""`warrenctl move_from` with the messages and sessions of every protocol. A second vhost, which
stays in RabbitMQ, shows what consumers would have got."""

import contextlib
import dataclasses
import decimal
import itertools
import pathlib
import re
import uuid
from collections.abc import Iterator
from typing import Any

import amqp10_peer
import mqtt_peer
import pika
import proton
import pytest
from amqp10_peer import composite, section
from house import KINDS, NEW_TIMES, TURN, Mover, Place, check_degraded
from move_readers_test import await_rounds
from mqtt_peer import Will
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import wait_until

PORT = module_ports()
MQTT = 3  # above the AMQP port, at both brokers
Places = tuple[Place, Place, Place]
PROPERTIES = {"payload_format": 1, "content_type": "text/plain", "response_topic": "answers/a",
              "correlation_data": b"\0\xff",
              "user_properties": [("z", "1"), ("a", "2"), ("a", "3")]}


@pytest.fixture(scope="module")
def node(rabbit: RabbitMQ) -> Iterator[Node]:
    rabbit.switch_plugin("rabbitmq_mqtt", True)
    try:
        with Node(PORT, settings={"mqtt.enabled": "true", "mqtt.listeners.tcp.default":
                                  f"127.0.0.1:{PORT + MQTT}"}) as one:
            yield one.wait()
    finally:
        rabbit.switch_plugin("rabbitmq_mqtt", False)


@pytest.fixture
def places(rabbit: RabbitMQ, node: Node, request: pytest.FixtureRequest) -> Iterator[Places]:
    """The source, the destination, and the vhost that stays in RabbitMQ."""
    vhost = re.sub(r"\W", "", request.node.name)[-24:]
    old, kept = (Place(rabbit.port, rabbit.port + 10000, name).make()
                 for name in (vhost, vhost + "-kept"))
    yield old, Place(node.port, node.port + 1, vhost), kept
    for place in (old, kept):
        place.api.do("DELETE", f"vhosts/{place.vhost}")


def move(source: Place, destination: Place, *options: str, status: int = 0,
         topics: tuple[str, ...] = ("--retained-topics", "/dev/null")) -> str:
    with Mover(source, destination, "--no-wait", *topics, *options) as mover:
        assert mover.end() == status, mover.output
    return mover.output


@contextlib.contextmanager
def session(place: Place) -> Iterator[amqp10_peer.Peer]:
    peer = amqp10_peer.Peer(("127.0.0.1", place.amqp))
    peer.open(hostname=f"vhost:{place.vhost}")
    peer.begin()
    yield peer
    peer.close()


@contextlib.contextmanager
def device(place: Place, client_id: str = "", version: int = 5,
           **options: Any) -> Iterator[mqtt_peer.Peer]:
    peer = mqtt_peer.Peer(("127.0.0.1", place.amqp + MQTT), version)
    with peer.socket:
        options = {"session_expiry": 3600, **options} if client_id else options
        assert peer.connect(client_id, clean=not client_id, user=f"{place.vhost}:guest",
                            password="guest", **options).reason == 0
        yield peer
        if "will" not in options:
            peer.disconnect()


def amqp10_messages() -> list[tuple[str, proton.Message | bytes]]:
    """With a routing key that tells which consumers RabbitMQ can convert each for."""
    def message(**fields: Any) -> proton.Message:
        return proton.Message(durable=True, **fields)

    return [
        ("both", message(body="text", subject="created", address="/queues/q", id=uuid.UUID(int=7),
                         correlation_id=proton.ulong(42), reply_to="/exchanges/replies/a",
                         creation_time=1700000000.123, group_id="g", group_sequence=3)),
        ("amqp10", message(body=b"uuid", inferred=True, properties={"id": uuid.UUID(int=1)})),
        ("both", message(body=b"same", inferred=True, subject="first")),
        ("both", message(body=b"same", inferred=True, subject="second")),
        ("both", message(body=b"types", inferred=True, id=b"\0\xff", properties={
            "z": proton.timestamp(1700000000123), "x-a": proton.symbol("s"), "b": b"bytes"})),
        ("amqp10", message(body={"a": [1]}, properties={"letter": proton.char("c")},
                           annotations={proton.symbol("x-opt-jms-msg-type"): proton.byte(2)})),
        ("both", message(body="x" * 1_500_000)),
        ("both", section(0x75, b"one") + section(0x75, b"two")
         + section(0x78, {proton.symbol("x-sum"): 1}))]


def amqp091_messages() -> list[tuple[str, bytes, dict[str, Any]]]:
    return [
        ("both", b"same", {"headers": {"nested": {"a": [1, "b"]}, "z": 1, "a": "text"}}),
        ("both", b"same", {"headers": {"nested": {"a": []}, "z": 1, "a": "text"}}),
        ("both", b"plain", {}),
        ("amqp091", b"price", {"headers": {"price": decimal.Decimal("1.25")}}),
        ("both", b"rich", {"delivery_mode": 2, "message_id": "m", "reply_to": "a/b", "type": "t",
                           "timestamp": 1700000000, "app_id": "app", "priority": 4,
                           "headers": {"bytes": b"\xff", "x-table": {"k": True}}}),
        ("both", b"", {"headers": {}})]


def fill(place: Place) -> None:
    """Each kind of queue exists for each consumer, and as "mixed" with what neither can read."""
    with place.channel() as channel, session(place) as peer, device(place) as publisher:
        channel.confirm_delivery()
        for kind in KINDS:
            for name, keys in (("amqp091", ["amqp091"]), ("amqp10", ["amqp10"]),
                               ("mixed", ["amqp091", "amqp10"])):
                queue = f"{kind} {name}"
                channel.queue_declare(queue, durable=True, arguments={"x-queue-type": kind})
                for key in ["both", *keys]:
                    # RabbitMQ cannot store a decimal in a stream.
                    if (kind, key) != ("stream", "amqp091"):
                        channel.queue_bind(queue, "amq.topic", key)
        links = {key: peer.sender(f"/exchanges/amq.topic/{key}") for key in ("both", "amqp10")}
        others = amqp091_messages()
        channel.basic_publish("amq.topic", "both", b"first")
        for key, message in amqp10_messages():
            assert links[key].publish(message).kind == "accepted"
            for other_key, body, properties in others[:1]:
                channel.basic_publish("amq.topic", other_key, body,
                                      pika.BasicProperties(**properties))
            others = others[1:]
        publisher.publish("both", b"mqtt", **PROPERTIES)
        channel.basic_publish("amq.topic", "both", b"end")


def read_amqp091(place: Place, queue: str) -> list[Any]:
    return [(method.exchange, method.routing_key, method.redelivered, vars(properties), body)
            for method, properties, body in place.read(queue, b"end", "stream" in queue)]


def read_amqp10(place: Place, queue: str) -> list[dict[str, Any]]:
    first = proton.symbol("rabbitmq:stream-offset-spec")
    source = composite("source", address="/queues/" + queue.replace(" ", "%20"), filter={
        first: proton.Described(first, "first")} if "stream" in queue else None)
    found: list[dict[str, Any]] = []
    with session(place) as peer:
        link = peer.receiver(source=source, credit=100)
        while not found or found[-1]["bare"][-1:] != [b"end"]:
            transfer = link.receive()
            peer.settle(transfer)
            message = transfer.message
            # Trailing nulls mean nothing, and a conversion may write them.
            bare = [{at: item for at, item in enumerate(one) if item is not None}
                    for one in transfer.sections(0x73)] + transfer.sections(*range(0x74, 0x79))
            found.append({"header": (message.durable, message.priority, message.first_acquirer),
                          "annotations": transfer.sections(0x72), "bare": bare,
                          "types": repr(transfer.sections(0x74))})
    return found


def test_consumers_get_what_rabbitmq_would_have_given_them(places: Places) -> None:
    old, new, kept = places
    for place in (old, kept):
        fill(place)
    check_degraded(move(old, new, "--allow-degraded"), NEW_TIMES)
    for kind in KINDS:
        assert read_amqp091(new, f"{kind} amqp091") == read_amqp091(kept, f"{kind} amqp091"), kind
        expected = read_amqp10(kept, f"{kind} amqp10")
        assert read_amqp10(new, f"{kind} amqp10") == expected, kind
        mixed = read_amqp10(new, f"{kind} mixed")
        assert [one for one in mixed if b"price" not in one["bare"]] == expected, kind
        assert len(mixed) == len(expected) + (kind != "stream")


def test_amqp10_messages_stay_intact_between_warrens_and_back(places: Places) -> None:
    old, new, kept = places
    for place in (old, kept):
        fill(place)
    for queue in old.api.get(f"queues/{old.vhost}"):
        if not queue["name"].startswith("classic amqp"):
            old.api.do("DELETE", f"queues/{old.vhost}/{queue['name'].replace(' ', '%20')}")
    move(old, new)
    with Node(PORT + 6) as other:
        further = Place(other.wait().port, other.port + 1, old.vhost)
        move(new, further)
        old.await_no_clients()
        said = move(further, old, "--allow-degraded")
    assert "x-original-routing-key" in said and "accepted with" in said
    check_degraded(said, "AMQP 1.0 messages show the default exchange")
    back, expected = (read_amqp10(place, "classic amqp10") for place in (old, kept))
    assert [one["bare"] for one in back] == [one["bare"] for one in expected]
    assert back[1]["annotations"][0]["x-original-routing-key"] == "both"
    back, expected = ([one for one in read_amqp091(place, "classic amqp091")
                       if (one[3]["headers"] or {}).keys() & {"nested", "price"}]
                      for place in (old, kept))
    assert back == expected and len(back) == 3


def test_a_second_read_never_exceeds_a_delivery_limit(places: Places) -> None:
    old, new, _ = places
    with old.channel() as channel:
        channel.confirm_delivery()
        for queue, limit in (("strict", 1), ("poison", 2)):
            channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "quorum",
                                                                  "x-delivery-limit": limit})
            for body in (b"first", b"end"):
                channel.basic_publish("", queue, body)
        for _ in range(2):
            channel.basic_nack(wait_until(lambda: channel.basic_get("poison")[0]).delivery_tag)
    said = move(old, new, status=65)
    assert "'strict'" in said and "--read-as" in said and old.count("strict") == 2
    assert "1 message had reached the delivery limit" in said
    assert [(one.body, one.method.redelivered) for one in new.read("poison", b"end")] == [
        (b"first", True), (b"end", False)]
    move(old, new, "--read-as", "amqp091")
    assert [one.method.redelivered for one in new.read("strict", b"end")] == [False, False]


def test_requeued_messages_keep_their_order_and_their_mark(places: Places) -> None:
    """There are more than a window of them, and a quorum queue puts each requeue at their end."""
    old, new, _ = places
    bodies = [b"%d" % number for number in range(11)] + [b"end"]
    with old.channel() as channel:
        channel.confirm_delivery()
        for kind in ("classic", "quorum"):
            channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind})
            for body in bodies:
                channel.basic_publish("", kind, body)
    for kind in ("classic", "quorum"):
        with old.channel() as channel:
            channel.basic_qos(prefetch_count=10)
            assert len(list(itertools.islice(channel.consume(kind), 10))) == 10
        wait_until(lambda kind=kind: old.count(kind) == len(bodies), what="the requeue")
    move(old, new, "--window", "4")
    for kind in ("classic", "quorum"):
        got = new.read(kind, b"end")
        assert [(one.body, one.method.redelivered) for one in got] == [
            (body, number < 10) for number, body in enumerate(bodies)], kind
        assert kind == "quorum" or {one.properties.headers is None for one in got} == {True}


def test_a_refused_read_reports_that_it_may_have_changed_the_order(places: Places) -> None:
    old, new, _ = places
    with old.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("alike", durable=True, arguments={"x-queue-type": "quorum"})
        for number in range(13):  # The last three hide where the requeued ones end.
            channel.basic_publish("", "alike", b"same",
                                  pika.BasicProperties(headers={"nested": {"n": number}}))
        channel.basic_qos(prefetch_count=10)
        assert len(list(itertools.islice(channel.consume("alike"), 10))) == 10
    wait_until(lambda: old.count("alike") == 13, what="the requeue")
    said = move(old, new, "--window", "4", status=65)
    assert "Raise --window" in said and new.count("alike") == 0
    move(old, new)
    assert new.count("alike") == 13
    assert "A later run moves them in the new order" in said


def test_dead_letters_keep_their_order_and_their_inherited_counts(places: Places) -> None:
    """The poison message shows more deliveries than its present queue allows."""
    old, new, _ = places
    quorum = {"x-queue-type": "quorum", "x-delivery-limit": 2}
    with old.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("dead", durable=True, arguments=quorum)
        channel.queue_declare("work", durable=True, arguments=quorum | {
            "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "dead"})
        for body in (b"rejected", b"poison"):
            channel.basic_publish("", "work", body)
        channel.basic_reject(channel.basic_get("work")[0].delivery_tag, requeue=False)
        for _ in range(3):
            with old.channel() as crashing:
                wait_until(lambda crashing=crashing: crashing.basic_get("work")[0])
        wait_until(lambda: old.count("dead") == 2, what="the dead letters")
        channel.basic_publish("", "dead", b"end")
    move(old, new)
    assert [(one.body, (one.properties.headers or {}).get("x-delivery-count"))
            for one in new.read("dead", b"end")] == [
        (b"rejected", 1), (b"poison", 3), (b"end", None)]


def test_an_auto_delete_queue_is_reported_before_any_message_moves(places: Places) -> None:
    old, new, _ = places
    with old.channel() as channel:
        channel.confirm_delivery()
        for queue in ("grüße", "empty"):
            channel.queue_declare(queue, durable=True, auto_delete=True)
        channel.basic_publish("", "grüße", b"end", pika.BasicProperties(headers={"nested": {}}))
    before, after = move(old, new).split("Moving the messages")
    assert "'grüße'" in before and "auto-delete" not in after and "'empty'" not in before


def test_a_transient_message_that_is_read_once_is_reported(places: Places) -> None:
    """Its AMQP 0-9-1 form has no properties at all."""
    old, new, _ = places
    with old.channel() as channel, session(old) as peer:
        channel.queue_declare("q", durable=True, auto_delete=True)
        message = proton.Message(b"m", subject="hidden", inferred=True)
        assert peer.sender("/queues/q").publish(bytes(message.encode())).kind == "accepted"
    assert "1 message of this auto-delete queue" in move(old, new, status=65)


def received(place: Place, client_id: str, version: int, count: int) -> list[Any]:
    with device(place, client_id, version) as peer:
        assert peer.connack.session_present
        got = [dataclasses.replace(peer.receive(), packet_id=0) for _ in range(count)]
    for one in got:
        if "message_expiry" in one.properties:
            one.properties["message_expiry"] = 0 < one.properties["message_expiry"] <= 600
    return sorted(got, key=lambda one: one.topic)  # each has its own queue


def test_only_a_queue_that_mqtt_can_reach_may_have_dropped_uncounted_messages(
        places: Places) -> None:
    old, new, _ = places
    with old.channel() as channel:
        for queue in ("bound", "idle"):
            channel.queue_declare(queue, durable=True, arguments={"x-message-ttl": 1})
        channel.queue_declare("plain", durable=True)
        channel.queue_bind("bound", "amq.topic", "#")
    with contextlib.ExitStack() as stack:
        with device(old):
            wait_until(lambda: any(row.get("client_properties") and "MQTT" in row["protocol"]
                                   for row in old.api.get("connections")), what="its statistics")
            mover = stack.enter_context(
                Mover(old, new, "--grace", "0", "--retained-topics", "/dev/null"))
            mover.says(TURN)
            worker = stack.enter_context(new.channel())
            for queue in ("bound", "idle"):
                worker.basic_consume(queue, print)
            await_rounds(old, new)
        assert mover.end() == 65, mover.output
    assert re.findall(r"Warning: queue '(\w+)'", mover.output) == ["bound"], mover.output


def test_mqtt_sessions_keep_their_messages_and_follow_the_next_connect(places: Places) -> None:
    old, new, kept = places
    for place in (old, kept):
        for client_id, version in (("modern", 5), ("legacy", 4)):
            with device(place, client_id, version) as peer:
                peer.subscribe("sure/#", qos=1, retain_as_published=True, subscription_ids=[7])
                peer.subscribe("loose/#", qos=0)
        with device(place) as publisher:
            for number in range(15):  # more than RabbitMQ sends without an acknowledgement
                publisher.publish("sure/a", b"%d" % number, retain=number == 3, **PROPERTIES)
            publisher.publish("sure/a", b"at most once", qos=0, message_expiry=600)
            publisher.publish("loose/a", b"loose", **PROPERTIES)
    unreachable = f"mqtt://127.0.0.1:{PORT + 9}"
    said = move(old, new, "--mqtt", unreachable, status=65)
    assert "cannot be read over MQTT" in said and old.count("mqtt-subscription-modernqos1") == 16
    move(old, new)
    assert new.count("mqtt-subscription-modernqos0") == 1
    for client_id, version in (("modern", 5), ("legacy", 4)):
        assert received(new, client_id, version, 17) == received(kept, client_id, version, 17)

    # Imported queues expire as in RabbitMQ, until their client connects.
    for client_id in ("back", "gone"):
        new.api.do("PUT", f"queues/{new.vhost}/mqtt-subscription-{client_id}qos1",
                   {"durable": True, "arguments": {"x-expires": 3000}})
        if client_id == "back":
            with device(new, client_id):
                pass
    path = f"queues/{new.vhost}/mqtt-subscription-%sqos1"
    wait_until(lambda: new.api.ask("GET", path % "gone").status == 404, what="the expiry")
    assert "x-expires" not in new.api.get(path % "back")["arguments"]


def test_refused_messages_of_qos_0_are_saved(places: Places, tmp_path: pathlib.Path) -> None:
    old, new, _ = places
    with device(old, "sleeper") as peer:
        peer.subscribe("loose", qos=0)
    with device(old) as publisher:
        for number in range(30):
            publisher.publish("loose", b"%d" % number)
    limit = f"vhost-limits/{new.vhost}/max-stored-bytes"
    new.make().api.do("PUT", limit, {"value": 500})
    said = move(old, new, "--force", "--save-to", str(tmp_path), status=65)
    assert "messages are saved" in said
    new.api.do("DELETE", limit)
    said += move(old, new, "--save-to", str(tmp_path))
    assert new.count("mqtt-subscription-sleeperqos0") == 30, said
    assert [int(one.payload) for one in received(new, "sleeper", 5, 30)] == list(range(30))


def test_a_delayed_will_is_published_only_if_its_device_stays_away(places: Places) -> None:
    old, new, _ = places

    def drop(client_id: str, delay: int) -> None:
        will = Will("wills/" + client_id, b"gone", 1,
                    properties={"will_delay": delay, "content_type": "text/plain"})
        with device(old, client_id, will=will) as peer:
            peer.subscribe("commands")
        wait_until(lambda: has_will(old, client_id) and old.count(queue(client_id)), what="a will")

    def queue(client_id: str) -> str:
        return f"mqtt-will-{client_id}"

    def has_will(place: Place, client_id: str) -> bool:
        return place.api.ask("GET", f"queues/{place.vhost}/{queue(client_id)}").status == 200

    for client_id in ("to-warren", "to-rabbitmq", "away"):
        drop(client_id, 600)
    with device(old) as publisher:
        publisher.publish("commands", b"waiting")
    with old.channel(), Mover(old, new, "--retained-topics", "/dev/null") as mover:
        mover.says(TURN, 40)
        assert [new.count(queue(name)) for name in ("to-warren", "to-rabbitmq", "away")] == [1] * 3
        with device(new, "to-warren"), device(old, "to-rabbitmq"):
            assert not has_will(new, "to-warren")
            wait_until(lambda: not has_will(new, "to-rabbitmq"), what="the will's cancellation")
        with device(new, "early"), device(new) as watcher:
            watcher.subscribe("wills/#")
            with device(old, "early", will=Will("wills/early", properties={"will_delay": 5})):
                pass
            with device(old, "late", will=Will("wills/late", b"gone", 1, properties={
                    "will_delay": 5, "content_type": "text/plain"})):
                pass
            will = watcher.receive()
            assert (will.topic, will.properties) == ("wills/late", {"content_type": "text/plain"})
            assert not has_will(old, "early") and not has_will(new, "early")
        assert new.count(queue("away")) == 1


def retained(place: Place, topic: str) -> Any:
    with device(place) as peer:
        peer.subscribe(topic)
        message = peer.receive()
        return message.payload, message.qos, message.retain, message.properties


def test_retained_messages_move_where_their_topics_are_known(places: Places,
                                                            tmp_path: pathlib.Path) -> None:
    old, new, _ = places
    large = bytes(range(256)) * 6000
    with device(old) as publisher:
        for topic in ("subscribed", "changed", "deleted", "newer", "v1.2/named", "unknown"):
            publisher.publish(topic, topic.encode(), retain=True, **PROPERTIES)
        publisher.publish("large", large, qos=0, retain=True)
        with device(old, "sleeper") as peer:
            peer.subscribe("subscribed", "changed", "deleted", "newer", "wild/+", retain_handling=2)
        publisher.publish("wild/queued", b"queued", retain=True)
    (tmp_path / "topics").write_text("v1.2/named\nlarge\nabsent\n")
    options = ("--grace", "0", "--retained-topics", str(tmp_path / "topics"))
    with contextlib.ExitStack() as client:
        client.enter_context(old.channel())
        with Mover(old, new, *options) as mover:
            mover.says(TURN, 40)
            assert new.count("mqtt-subscription-sleeperqos1") == 1, "a copy is not delivered"
            with device(old) as before, device(new) as after:
                after.publish("newer", b"at Warren", retain=True)
                for topic, payload in (("newer", b"old"), ("changed", b"again"), ("deleted", b"")):
                    before.publish(topic, payload, retain=True)
            client.close()
            mover.succeeds()
    listed = new.api.get(f"warren/retained/{new.vhost}")["messages"]
    assert sorted(row["topic"] for row in listed) == [
        "changed", "large", "newer", "subscribed", "v1.2/named", "wild/queued"]
    assert retained(new, "subscribed") == retained(old, "subscribed") == (
        b"subscribed", 1, True, PROPERTIES)
    assert [retained(new, topic)[0] for topic in ("changed", "newer", "large")] == [
        b"again", b"at Warren", large]
    assert new.api.ask("POST", f"warren/retained/{new.vhost}", {"no": "packets"}).status == 400
    wrong_broker = f"127.0.0.1:{PORT + 6 + MQTT}"
    with Node(PORT + 6, settings={"mqtt.enabled": "true",
                                  "mqtt.listeners.tcp.default": wrong_broker}) as other:
        further = Place(other.wait().port, other.port + 1, new.vhost)
        assert "the source lists 6 that port" in move(
            new, further, "--mqtt", f"mqtt://{wrong_broker}", status=65)
        assert "Copied 6 retained" in move(new, further)


def test_unlisted_retained_topics_are_a_degraded_result(places: Places) -> None:
    old, new, _ = places
    warning = "RabbitMQ cannot list its retained"
    assert warning in move(old, new, "--allow-degraded", topics=())
    assert warning in move(old, new, status=65, topics=())
    assert warning in move(old, new, "--dry-run", status=65, topics=())


def test_delayed_wills_of_warren_are_a_degraded_result(places: Places) -> None:
    rabbit, warren, _ = places
    with device(warren.make(), "away", will=Will("gone", properties={"will_delay": 600})):
        pass
    offline = f"warren/mqtt-sessions/{warren.vhost}?state=offline&columns=has_will"
    wait_until(lambda: warren.api.get(offline) == [{"has_will": True}], what="the delayed will")
    warning = f"the source keeps 1 delayed MQTT will in vhost '{warren.vhost}'"
    assert warning in move(warren, rabbit, status=65)
    assert warning in move(warren, rabbit, "--dry-run", status=65)
    with Mover(warren, rabbit, "--grace", "0", "--allow-degraded") as mover:
        mover.succeeds()
    assert warning in mover.output


def test_retained_messages_without_a_listener_are_a_degraded_result(places: Places) -> None:
    old, new, _ = places
    with device(old) as publisher:
        publisher.publish("state", b"on", retain=True)
    tls = ("--mqtt", "mqtts://127.0.0.1")  # the source has no such listener
    warning = "no suitable MQTT listener"
    assert warning in move(old, new, *tls, "--dry-run", status=65)
    assert warning in move(old, new, *tls, status=65)
    assert warning in move(old, new, *tls, "--allow-degraded")


def test_retained_messages_stay_out_of_rabbitmq_only_with_consent(places: Places) -> None:
    rabbit, warren, _ = places
    move(warren.make(), rabbit)
    with device(warren) as publisher:
        publisher.publish("state", b"on", retain=True)
    assert "Retained MQTT messages stay" in move(warren, rabbit, "--dry-run", status=65)
    warning = f"retained MQTT messages in vhost '{warren.vhost}' stay at the source"
    assert warning in move(warren, rabbit, status=65)
    said = move(warren, rabbit, "--allow-degraded")
    check_degraded(said, warning)
    with pytest.raises(AssertionError):
        check_degraded(said, NEW_TIMES)
