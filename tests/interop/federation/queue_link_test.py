"""A federated queue takes messages from its upstream only for local consumers that wait."""

from collections.abc import Callable
from typing import Any

import pika
import pytest
import timing
from federation import Message, Site
from proton.utils import BlockingConnection
from warren_cluster import Cluster, wait_until


def federate(down: Site, up: Site, **keys: object) -> None:
    """Federates the durable queue q."""
    up.channel.queue_declare("q", durable=True)
    down.channel.queue_declare("q", durable=True)
    down.set_upstream("blue", up, **keys)
    down.set_policy("federated", "^q", "queues")
    down.wait_for_links()


def numbers(count: int, first: int = 0) -> list[bytes]:
    return [b"%d" % number for number in range(first, first + count)]


def fill(site: Site, bodies: list[bytes]) -> None:
    """Publishes to q in one transaction, which is quicker than a confirm for each message."""
    with site.connect() as connection:
        channel = connection.channel()
        channel.tx_select()
        for body in bodies:
            channel.basic_publish("", "q", body, pika.BasicProperties(delivery_mode=2))
        channel.tx_commit()


def await_consumers(site: Site, count: int, queue: str = "q") -> None:
    wait_until(lambda: site.consumers(queue) == count, what=f"{count} consumers in {site.vhost}")


def visits(message: Message) -> list[dict[str, Any]]:
    return list(message.properties.headers["x-received-from"])


class Consumer:
    """Acknowledges only what take() returns, so it becomes full when the test stops taking."""

    def __init__(self, site: Site, prefetch: int, queue: str = "q", **options: Any) -> None:
        self.connection = site.connect()
        self.channel = self.connection.channel()
        self.channel.basic_qos(prefetch_count=prefetch)
        self.arrived: list[tuple[Any, ...]] = []
        self.channel.basic_consume(queue, lambda _, *delivery: self.arrived.append(delivery),
                                   **options)

    def await_delivery(self) -> None:
        def has_delivery() -> bool:
            self.connection.process_data_events(0 if self.arrived else 0.2)
            return bool(self.arrived)

        wait_until(has_delivery, interval=0, what="a delivery")

    def take(self, count: int) -> list[Message]:
        messages = []
        for _ in range(count):
            self.await_delivery()
            method, properties, body = self.arrived.pop(0)
            self.channel.basic_ack(method.delivery_tag)
            messages.append(Message(body, method.exchange, method.routing_key, properties))
        return messages

    def bodies(self, count: int) -> list[bytes]:
        return [message.body for message in self.take(count)]


def test_nothing_moves_without_a_local_consumer(up: Site, down: Site) -> None:
    federate(down, up)
    fill(up, numbers(5))
    Consumer(down, 10, arguments={"x-priority": -1})
    # A link that is defined later has time to start and to carry a message.
    down.channel.queue_declare("q-later", durable=True)
    down.wait_for_links(2)
    up.publish("", "q-later", b"marker")
    down.receive("q-later", 1)
    assert (up.depth("q"), up.consumers("q"), down.consumers("q")) == (5, 0, 1)
    wait_until(lambda: any(row.get("backlog") == 5 for row in down.links()), what="the backlog")

    consumer = Consumer(down, 10)
    assert consumer.bodies(5) == numbers(5)
    await_consumers(up, 1)
    consumer.connection.close()
    await_consumers(up, 0)


def test_the_upstreams_own_consumers_come_first(up: Site, down: Site) -> None:
    federate(down, up)
    near, far = Consumer(up, 10), Consumer(down, 10)
    await_consumers(up, 2)
    fill(up, numbers(13))
    assert far.bodies(3) == numbers(3, first=10)
    assert near.bodies(10) == numbers(10)


@pytest.mark.parametrize("ack_mode", ["on-confirm", "on-publish", "no-ack"])
def test_a_consumer_that_pauses_gets_each_message_once_and_in_order(up: Site, down: Site,
                                                                    ack_mode: str) -> None:
    federate(down, up, prefetch_count=5, ack_mode=ack_mode)
    fill(up, numbers(75))
    consumer = Consumer(down, 1)
    messages = []
    for _ in range(3):
        consumer.await_delivery()
        await_consumers(up, 0)
        messages += consumer.take(25)
    assert [message.body for message in messages] == numbers(75)
    assert not any(visits(message)[0]["redelivered"] for message in messages)
    assert (up.depth("q"), down.depth("q")) == (0, 0)


def test_a_full_consumer_leaves_the_backlog_upstream(up: Site, down: Site) -> None:
    federate(down, up, prefetch_count=2)
    fill(up, numbers(2000))
    Consumer(down, 1).await_delivery()
    await_consumers(up, 0)
    assert up.depth("q") > 1000


def test_queues_that_federate_each_other_do_not_bounce_messages(up: Site, down: Site) -> None:
    federate(down, up)
    federate(up, down)
    fill(up, numbers(20))
    consumer = Consumer(down, 1)
    wait_until(lambda: down.depth("q") == 19, what="the first transfer")
    await_consumers(up, 0)

    # Both consumers are full, so both links stop.
    other = Consumer(up, 1)
    wait_until(lambda: up.depth("q") == 18, what="the second transfer")
    await_consumers(down, 1)
    consumer.connection.close()
    messages = other.take(20)
    assert sorted(message.body for message in messages) == sorted(numbers(20))
    for message in messages:
        assert [visit["visit-count"] for visit in visits(message)] == [1, 1]


@pytest.mark.parametrize("declaration", [
    {"durable": True, "arguments": {"x-queue-type": "quorum", "x-single-active-consumer": True}},
    {"durable": False, "arguments": {"x-max-priority": 3}},
    {"exclusive": True, "arguments": {}},
], ids=["quorum", "transient", "exclusive"])
def test_a_missing_upstream_queue_is_declared_like_the_downstream(
        up: Site, down: Site, declaration: dict[str, Any]) -> None:
    down.channel.queue_declare("q", **declaration)
    down.set_upstream("blue", up, queue="source", consumer_tag="green")
    down.set_policy("federated", "^q", "queues")
    down.wait_for_links()
    source = up.api.get(up.path("queues", "source"))
    assert (source["durable"], source["exclusive"]) == (declaration.get("durable", False), False)
    assert source["arguments"].items() >= declaration["arguments"].items()

    up.publish("", "source", b"m")
    is_exclusive = "x-single-active-consumer" not in declaration["arguments"]
    deliveries = down.channel.consume("q", exclusive=is_exclusive, inactivity_timeout=timing.HANG_S)
    assert next(deliveries)[2] == b"m"
    consumers = wait_until(lambda: up.api.get(up.path("consumers")), what="the link's consumer")
    assert [(row["consumer_tag"], row["arguments"]) for row in consumers] == [
        ("green", {"x-priority": -1})]


def test_a_link_does_not_keep_its_queue_in_use(up: Site, down: Site) -> None:
    down.channel.queue_declare("q-auto", auto_delete=True)
    down.channel.queue_declare("q-expires", durable=True)
    consumers = [Consumer(down, 1, queue) for queue in ("q-auto", "q-expires")]
    down.set_upstream("blue", up)
    down.set_policy("federated", "^q", "queues", federation_upstream="blue", expires=1000)
    down.wait_for_links(2)
    for consumer in consumers:
        consumer.connection.close()
    wait_until(lambda: not down.names("queues") and not down.links(), what="the deletions")


def test_a_full_consumer_does_not_delete_an_auto_delete_upstream(up: Site, down: Site) -> None:
    for site in (up, down):
        site.channel.queue_declare("q", durable=True, auto_delete=True)
    fill(up, numbers(1000))
    down.set_upstream("blue", up, prefetch_count=2)
    down.set_policy("federated", "^q", "queues")
    consumer = Consumer(down, 1)
    consumer.await_delivery()
    # The backlog is read every five seconds, and the consumer is full meanwhile.
    wait_until(lambda: 0 < down.links()[0].get("backlog", 0) < 1000, what="the next backlog")
    assert consumer.bodies(20) == numbers(20)
    Consumer(up, 1)
    await_consumers(up, 1)
    assert up.depth("q") > 0


def test_a_deleted_upstream_queue_is_declared_again(up: Site, down: Site) -> None:
    federate(down, up)
    consumer = Consumer(down, 10)
    await_consumers(up, 1)
    up.channel.queue_delete("q")
    wait_until(lambda: up.names("queues") == ["q"], what="the new queue")
    up.publish("", "q", b"m")
    assert consumer.bodies(1) == [b"m"]
    assert "deleted" in down.wait_for_links()[0]["last_error"]


@pytest.mark.parametrize(("broker", "has_demand"), [("up", False), ("up", True),
                                                    ("rabbit_site", True)])
def test_an_upstream_stream_is_reported(request: pytest.FixtureRequest, down: Site, broker: str,
                                        has_demand: bool) -> None:
    up: Site = request.getfixturevalue(broker)
    up.channel.queue_declare("log", durable=True, arguments={"x-queue-type": "stream"})
    down.channel.queue_declare("q", durable=True)
    if has_demand:
        Consumer(down, 10)
    down.set_upstream("up", up, queue="log")
    down.set_policy("federate", "^q$")
    assert "is a stream" in down.wait_for_links(status="error")[0]["error"]


def test_an_amqp10_consumer_starts_the_link_with_its_credit(up: Site, down: Site) -> None:
    federate(down, up)
    up.publish("", "q", b"m")
    connection = BlockingConnection(f"amqp://guest:guest@127.0.0.1:{down.port}",
                                    virtual_host=f"vhost:{down.vhost}", timeout=timing.HANG_S)
    try:
        message = connection.create_receiver("/queues/q", credit=1).receive()
        assert bytes(message.body) == b"m"
    finally:
        connection.close()


def test_the_link_follows_a_queue_that_moves(up: Site, down: Site) -> None:
    federate(down, up)
    consumer = Consumer(down, 10)
    await_consumers(up, 1)
    path = down.path("queues", "q", "move")
    target = down.api.get(path)["group"] % 2 + 1
    down.api.do("PUT", path, {"group": target})
    wait_until(lambda: down.api.get(path)["group"] == target, what="the move")
    fill(up, numbers(20))
    assert consumer.bodies(20) == numbers(20)
    consumer.connection.close()
    await_consumers(up, 0)


@pytest.mark.parametrize("victim", ["downstream", "upstream"])
def test_the_link_survives_the_loss_of_a_leader(
        cluster: Cluster, remote: Site, new_site: Callable[..., Site],
        kill: Callable[[int], None], victim: str) -> None:
    site = new_site(cluster.port(1))
    site.channel.queue_declare("q", durable=True)
    leader = cluster.number_of(
        wait_until(lambda: site.api.get(site.path("queues", "q")).get("leader"), what="a leader"))
    survivor = Site(cluster.port(leader % 3 + 1), site.vhost)
    down, up = (survivor, remote) if victim == "downstream" else (remote, survivor)
    try:
        federate(down, up, prefetch_count=10)
        consumer = Consumer(down, 5)
        fill(up, numbers(200))
        missing = set(numbers(200)) - set(consumer.bodies(50))
        kill(leader)
        while missing:
            missing -= set(consumer.bodies(1))
        consumer.connection.close()
        await_consumers(up, 0)
    finally:
        survivor.close()


def forwarded_properties(up: Site, down: Site, trust_user_id: bool) -> list[dict[str, Any]]:
    """The same messages through the link of any broker. The upstream's URI is left out."""
    federate(down, up, trust_user_id=trust_user_id)
    down.channel.queue_declare("copy", durable=True)
    up.channel.queue_bind("q", "amq.direct", "key")
    uri = up.uri.replace("guest:guest@", "")
    earlier = [{"uri": "amqp://other", "queue": "q", "visit-count": 1}, "no table",
               {"uri": uri, "queue": "q", "redelivered": True, "visit-count": 2}]
    cases = [None, {"CC": ["copy"], "own": 1}, {"x-received-from": earlier},
             {"x-received-from": "no array"}]
    for headers in cases:
        up.publish("amq.direct", "key", b"m", headers=headers, user_id="guest", message_id="id")
    messages = down.receive("q", len(cases))
    assert down.depth("copy") == 0
    assert {(message.exchange, message.routing_key) for message in messages} == {("", "q")}
    for message in messages:
        assert visits(message)[0].pop("uri") == uri
    return [vars(message.properties) for message in messages]


def test_the_headers_say_where_a_message_came_from(up: Site, down: Site) -> None:
    plain, with_cc, revisited, malformed = forwarded_properties(up, down, trust_user_id=False)
    first_hop = {"x-original-exchange": "amq.direct", "x-original-routing-key": "key",
                 "x-received-from": [{"queue": "q", "redelivered": False, "visit-count": 1}]}
    assert (plain["headers"], plain["user_id"], plain["message_id"]) == (first_hop, None, "id")
    assert with_cc["headers"] == first_hop | {"x-original-cc": ["copy"], "own": 1}
    assert revisited["headers"]["x-received-from"][0]["visit-count"] == 3
    assert malformed["headers"] == first_hop | {
        "x-invalid-headers": {"x-received-from": ["no array"]}}


@pytest.mark.parametrize("trust_user_id", [False, True])
def test_links_in_both_directions_edit_messages_as_rabbitmq_does(
        up: Site, down: Site, rabbit_site: Site, new_site: Callable[..., Site],
        trust_user_id: bool) -> None:
    by_rabbitmq = forwarded_properties(up, new_site(rabbit_site.port), trust_user_id)
    assert forwarded_properties(rabbit_site, down, trust_user_id) == by_rabbitmq


@pytest.mark.parametrize("queue_type", ["classic", "quorum"])
def test_a_slow_consumer_drains_a_rabbitmq_queue(rabbit_site: Site, down: Site,
                                                 queue_type: str) -> None:
    down.channel.queue_declare("q", durable=True, arguments={"x-queue-type": queue_type})
    down.set_upstream("blue", rabbit_site, prefetch_count=5)
    down.set_policy("federated", "^q", "queues")
    down.wait_for_links()
    fill(rabbit_site, numbers(75))
    messages = Consumer(down, 1).take(75)
    assert sorted(message.body for message in messages) == sorted(numbers(75))
    # RabbitMQ's quorum queues requeue the deliveries that race with a cancel.
    if queue_type == "classic":
        assert [message.body for message in messages] == numbers(75)
        assert not any(visits(message)[0]["redelivered"] for message in messages)
