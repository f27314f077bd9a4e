"""Shovels with AMQP 1.0 ends."""

import random
import time
from collections.abc import Callable, Iterator
from typing import Any

import pika
import pytest
from amqp10_peer import Peer, section
from management import Management
from pika.adapters.blocking_connection import BlockingChannel
from proton import symbol, ulong
from warren_cluster import Cluster, wait_until


class Shovel:
    """An end with an address uses AMQP 1.0."""

    def __init__(self, api: Management, name: str) -> None:
        self.api, self.name, self.path = api, name, f"parameters/shovel/%2F/{name}"

    def start(self, **keys: object) -> None:
        value: dict[str, object] = {"src-uri": "amqp://", "dest-uri": "amqp://",
                                    "reconnect-delay": 0.2}
        value |= {f"{end}-protocol": "amqp10" for end in ("src", "dest")
                  if f"{end}_address" in keys}
        value |= {key.replace("_", "-"): one for key, one in keys.items()}
        self.api.do("PUT", self.path, {"value": value})

    def row(self, state: str) -> Any:
        return wait_until(lambda: [one for one in self.api.get("shovels")
                                   if (one["name"], one["state"]) == (self.name, state)],
                          what=f"the shovel to be {state}")[0]


@pytest.fixture
def shovel(api: Management, queue: str) -> Iterator[Shovel]:
    shovel = Shovel(api, f"from-{queue}")
    yield shovel
    api.ask("DELETE", shovel.path)


@pytest.fixture
def target(declare: Callable[..., str]) -> str:
    return declare()


def fill(channel: BlockingChannel, queue: str, count: int) -> None:
    for number in range(count):
        channel.basic_publish("", queue, b"%d" % number, pika.BasicProperties(message_id="id"))


def take(channel: BlockingChannel, queue: str) -> Any:
    def get() -> Any:
        message = channel.basic_get(queue, auto_ack=True)
        return message if message[0] else None

    return wait_until(get, what=f"a message in {queue}")


def test_a_spooled_value_from_amqp091_stays_a_value(shovel: Shovel, cluster: Cluster,
                                                    channel: BlockingChannel,
                                                    peer: Callable[..., Peer], queue: str,
                                                    target: str) -> None:
    body = section(0x77, "v" * (12 << 20))  # exceeds the shovel's budget
    channel.basic_publish("", queue, body, pika.BasicProperties(type="amqp-1.0"))
    shovel.start(src_queue=queue, dest_address=f"/queues/{target}",
                 dest_uri=f"amqp://guest:guest@127.0.0.1:{cluster.port(2)}?hostname=vhost:/")
    got = peer().receiver(f"/queues/{target}", credit=1).receive()
    assert got.payload.endswith(body) and not got.sections(0x75)


def test_bare_messages_stay_the_same(shovel: Shovel, cluster: Cluster, peer: Callable[..., Peer],
                                     queue: str, target: str) -> None:
    head = section(0x73, [ulong(7), None, None, "subject"]) + section(0x74, {"a": symbol("b")})
    bodies = [section(0x77, {"k": [1, 2]}),
              section(0x75, random.Random(1).randbytes(12 << 20)),  # exceeds the shovel's budget
              section(0x75, b"a") + section(0x75, b"") + section(0x78, {symbol("x-sum"): 1})]
    shovel.start(src_address=f"/queues/{queue}", dest_address=f"/queues/{target}",
                 dest_uri=f"amqp://guest:guest@127.0.0.1:{cluster.port(2)}?hostname=vhost:/",
                 dest_add_forward_headers=True, dest_add_timestamp_header=True,
                 dest_application_properties={"ignored": "yes"})
    sender = peer().sender(f"/queues/{queue}")
    receiver = peer().receiver(f"/queues/{target}", credit=len(bodies))
    for body in bodies:
        assert sender.publish(section(0x72, {symbol("x-own"): 1}) + head + body).kind == "accepted"
        delivery = receiver.receive()
        receiver.peer.settle(delivery)
        assert delivery.payload.endswith(head + body)
        (annotations,) = delivery.sections(0x72)
        assert (annotations["x-own"], annotations["x-opt-shovel-name"]) == (1, shovel.name)
        assert annotations["x-opt-shovelled-timestamp"] > 10**12
    row = shovel.row("running")
    assert (row["src_protocol"], row["dest_address"]) == ("amqp10", f"/queues/{target}")


def test_a_limited_shovel_does_not_touch_further_messages(
        shovel: Shovel, channel: BlockingChannel, queue: str, target: str) -> None:
    fill(channel, queue, 9)
    channel.queue_bind(target, "amq.direct", queue)
    shovel.start(src_address=f"/queues/{queue}", dest_exchange="amq.direct", src_delete_after=7,
                 src_prefetch_count=3)
    wait_until(lambda: shovel.api.ask("GET", shovel.path).status == 404)
    moved = [take(channel, target) for _ in range(7)]
    assert [(int(body), one.message_id) for _, one, body in moved] == [(n, "id") for n in range(7)]
    method, _, body = take(channel, queue)
    assert (body, method.redelivered) == (b"7", False)


def test_a_full_destination_loses_nothing(shovel: Shovel, channel: BlockingChannel, queue: str,
                                          declare: Callable[..., str]) -> None:
    narrow = declare({"x-max-length": 4, "x-overflow": "reject-publish"})
    fill(channel, queue, 6)
    shovel.start(src_queue=queue, dest_address=f"/queues/{narrow}")
    wait_until(lambda: channel.queue_declare(narrow, passive=True).method.message_count == 4)
    assert [int(take(channel, narrow)[2]) for _ in range(6)] == list(range(6))


def test_an_unroutable_message_waits_for_a_binding(shovel: Shovel, channel: BlockingChannel,
                                                   queue: str, target: str) -> None:
    fill(channel, queue, 1)
    shovel.start(src_queue=queue, dest_address=f"/exchanges/amq.direct/{target}")
    wait_until(lambda: "unroutable" in shovel.row("running").get("reason", ""))
    channel.queue_bind(target, "amq.direct", target)
    assert take(channel, target)[2] == b"0"


def test_a_deleted_destination_is_reported_and_awaited(shovel: Shovel, channel: BlockingChannel,
                                                       queue: str, target: str) -> None:
    shovel.start(src_address=f"/queues/{queue}", dest_address=f"/queues/{target}")
    shovel.row("running")
    channel.queue_delete(target)
    fill(channel, queue, 3)
    assert target in shovel.row("terminated")["reason"]
    channel.queue_declare(target, durable=True)
    assert [int(take(channel, target)[2]) for _ in range(3)] == [0, 1, 2]


def test_imported_definitions_start_a_shovel(shovel: Shovel, channel: BlockingChannel,
                                             queue: str) -> None:
    fill(channel, queue, 2)
    parameter = {"component": "shovel", "vhost": "/", "name": shovel.name, "value": {
        "src-protocol": "amqp10", "src-uri": "amqp://", "src-address": f"/queues/{queue}",
        "dest-protocol": "amqp10", "dest-uri": "amqp://", "dest-address": "/queues/imported",
        "reconnect-delay": 1}}
    shovel.api.do("POST", "definitions", {
        "parameters": [parameter], "queues": [{"vhost": "/", "name": "imported", "durable": True}]})
    assert [take(channel, "imported")[2] for _ in range(2)] == [b"0", b"1"]
    assert parameter in shovel.api.get("definitions")["parameters"]


@pytest.mark.parametrize("protocol", ["amqp091", "amqp10"])
def test_a_shovel_names_its_consumer(shovel: Shovel, queue: str, target: str,
                                     protocol: str) -> None:
    source = {"src_address": f"/queues/{queue}"} if protocol == "amqp10" else {"src_queue": queue}
    shovel.start(**source, dest_queue=target, src_consumer_name="mover")
    wait_until(lambda: [one["consumer_tag"] for one in shovel.api.get("consumers")
                        if one["queue"]["name"] == queue] == ["mover"])


def test_a_shovel_deletes_itself_after_its_duration(shovel: Shovel, channel: BlockingChannel,
                                                    queue: str, target: str) -> None:
    start = time.monotonic()
    shovel.start(src_queue=queue, dest_queue=target, src_delete_after_duration=2)
    wait_until(lambda: shovel.api.ask("GET", shovel.path).status == 404)
    assert time.monotonic() - start > 2
    wait_until(lambda: channel.queue_declare(queue, passive=True).method.consumer_count == 0)


def test_a_stream_is_read_from_the_configured_offset(
        shovel: Shovel, peer: Callable[..., Peer], channel: BlockingChannel,
        declare: Callable[..., str], target: str) -> None:
    address = f"/queues/{declare({'x-queue-type': 'stream'})}"
    sender = peer().sender(address)
    for body in (b"skipped", b"moved"):
        sender.publish(section(0x75, body))
    shovel.start(src_address=address, dest_queue=target, src_consumer_args={"x-stream-offset": 1})
    assert take(channel, target)[2] == b"moved"
