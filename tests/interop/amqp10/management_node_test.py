"""Management over AMQP 1.0, as RabbitMQ's clients use it."""

from collections.abc import Callable
from typing import Any

import pytest
from amqp10_management import LinkPair
from amqp10_peer import Peer, section
from management import Management
from pika import BasicProperties
from pika.adapters.blocking_connection import BlockingChannel
from proton import Data, uint, ulong

Peers = Callable[..., Peer]
DONE = (204, None)


@pytest.fixture
def pair(peer: Peers) -> LinkPair:
    return LinkPair(peer())


def test_a_queue_is_declared_read_purged_and_deleted(
        pair: LinkPair, channel: BlockingChannel) -> None:
    name, path = "a/b é+", "/queues/a%2Fb%20%C3%A9+"
    arguments = {"x-queue-type": "quorum", "x-max-length": 9, "x-expires": 600000, "own": [True]}
    status, info = pair.ask("PUT", path, {"arguments": arguments})
    assert status == 201
    replicas = info.pop("replicas")
    assert (replicas.type, len(replicas.elements)) == (Data.STRING, 3)
    assert info.pop("leader") in replicas.elements
    assert info == {"name": name, "vhost": "/", "type": "quorum", "durable": True,
                    "exclusive": False, "auto_delete": False, "arguments": arguments,
                    "message_count": 0, "consumer_count": 0}
    assert (type(info["message_count"]), type(info["consumer_count"])) == (ulong, uint)
    assert pair.ask("PUT", path, {"arguments": arguments})[0] == 200

    channel.queue_declare(name, durable=True, arguments=arguments)
    for _ in range(2):
        channel.basic_publish("", name, b"")
    assert pair.ask("GET", path)[1]["message_count"] == 2
    assert pair.ask("DELETE", f"{path}/messages") == (200, {"message_count": 2})
    channel.basic_publish("", name, b"")
    assert pair.ask("DELETE", path) == (200, {"message_count": 1})
    assert pair.ask("DELETE", path) == (200, {"message_count": 0})
    assert pair.ask("GET", path) == (404, f"queue '{name}' in vhost '/' not found")


def test_a_null_body_may_precede_the_properties(pair: LinkPair, queue: str) -> None:
    properties = section(0x73, [ulong(1), None, f"/queues/{queue}", "DELETE", "$me"])
    pair.requests.send(section(0x77, None) + properties, settled=True)
    assert pair.receive() == (200, {"message_count": 0})


def test_an_exclusive_queue_belongs_to_the_connection(pair: LinkPair, peer: Peers) -> None:
    path = "/queues/managed-exclusive"
    status, info = pair.ask("PUT", path, {"exclusive": True})
    assert (status, info["exclusive"], info["durable"]) == (201, True, True)
    assert pair.ask("GET", path) == (200, info)
    pair.requests.detach()
    other = LinkPair(peer(2))
    assert other.ask("GET", path)[1]["leader"] == info["leader"]
    for method in ("PUT", "DELETE"):
        status, text = other.ask(method, path)
        assert status == 400 and "exclusive access to locked queue" in text
    pair.peer.close()
    assert other.ask("GET", path)[0] == 404


def test_a_direct_reply_address_exists_while_its_consumer_does(
        pair: LinkPair, channel: BlockingChannel, queue: str) -> None:
    channel.basic_consume("amq.rabbitmq.reply-to", lambda *_: None, auto_ack=True)
    channel.basic_publish("", queue, b"", BasicProperties(reply_to="amq.rabbitmq.reply-to"))
    path = pair.peer.receiver(f"/queues/{queue}", credit=1).receive().message.reply_to
    assert pair.ask("GET", path)[1]["consumer_count"] == 1
    channel.close()
    assert pair.ask("GET", path)[0] == 404


@pytest.mark.parametrize("kind", ["queue", "exchange"])
def test_bindings_are_told_apart_by_their_arguments(
        pair: LinkPair, peer: Peers, queue: str, kind: str) -> None:
    source = f"to-{queue}"
    assert pair.ask("PUT", f"/exchanges/{source}", {"type": "headers"}) == DONE
    assert pair.ask("PUT", f"/exchanges/{queue}") == DONE
    binding = {"source": source, f"destination_{kind}": queue, "binding_key": "a b;c"}
    for arguments in ({}, {"n": 1}, {"n": 2}):
        assert pair.ask("POST", "/bindings", binding | {"arguments": arguments}) == DONE
    assert pair.ask("POST", "/bindings", binding | {"binding_key": "other"}) == DONE
    query = f"/bindings?src={source}&dst{kind[0]}={queue}&key=a+b%3Bc"
    plain, first, second = pair.ask("GET", query)[1]
    location = f"/bindings/src={source};dst{kind[0]}={queue};key=a%20b%3Bc;args="
    assert plain == binding | {"arguments": {}, "location": location}

    other = LinkPair(peer(2))
    for removed in (first, first, plain):
        assert other.ask("DELETE", removed["location"]) == DONE
    assert pair.ask("GET", query) == (200, [second])
    assert pair.ask("DELETE", f"/exchanges/{source}") == DONE
    assert pair.ask("GET", query) == (200, [])
    assert pair.ask("DELETE", second["location"]) == DONE


def test_a_refused_request_leaves_the_link_usable(
        pair: LinkPair, declare: Callable[..., str]) -> None:
    stream = declare({"x-queue-type": "stream"})
    new, binding = "/queues/refused", {"source": "amq.direct", "destination_queue": "refused"}
    refusals: list[tuple[str | None, str, Any, int, str]] = [
        (None, new, None, 400, "needs a method"),
        ("POST", new, None, 400, "unsupported request"),
        ("DELETE", f"/queues/{stream}/", None, 400, "unsupported request"),
        ("PUT", "/queues/", None, 400, "empty name"),
        ("PUT", "/queues/%ff", None, 400, "UTF-8"),
        ("PUT", "/queues/a%0Ab", None, 400, "line feed"),
        ("PUT", "/queues/" + "q" * 256, None, 400, "255 bytes"),
        ("PUT", "/queues/amq.mine", None, 403, "reserved prefix"),
        ("PUT", new, [], 400, "must be a map"),
        ("PUT", new, {"durable": 1}, 400, "must be a boolean"),
        ("PUT", new, {"colour": 1}, 400, "bad queue property"),
        ("PUT", new, {"arguments": 1}, 400, "must be a map"),
        ("PUT", new, {"arguments": {"k" * 256: 1}}, 400, "unsupported argument"),
        ("PUT", new, {"arguments": {"x-max-length": -1}}, 409, "x-max-length"),
        ("PUT", new, {"durable": False, "arguments": {"x-queue-type": "quorum"}}, 409,
         "non-durable"),
        ("PUT", f"/queues/{stream}", None, 409, "inequivalent arg"),
        ("DELETE", f"/queues/{stream}/messages", None, 400, "not supported"),
        ("DELETE", f"{new}/messages", None, 404, "no queue 'refused'"),
        ("PUT", "/exchanges/", None, 403, "default exchange"),
        ("PUT", "/exchanges/refused", {"type": "odd"}, 400, "exchange type 'odd'"),
        ("PUT", "/exchanges/refused", {"type": 1}, 400, "string"),
        ("PUT", "/exchanges/refused", {"colour": 1}, 400, "bad exchange property"),
        ("PUT", "/exchanges/amq.topic", None, 409, "inequivalent arg 'type'"),
        ("DELETE", "/exchanges/amq.topic", None, 403, "amq.topic"),
        ("POST", "/bindings", binding, 400, "no queue 'refused'"),
        ("POST", "/bindings", binding | {"binding_key": "k" * 256}, 400, "255 bytes"),
        ("POST", "/bindings", binding | {"destination_exchange": "e"}, 400, "one destination"),
        ("POST", "/bindings", binding | {"colour": 1}, 400, "bad binding field"),
        ("GET", "/bindings?src=a&dstq=b", None, 400, "'key' is missing"),
        ("DELETE", "/bindings/odd", None, 400, "bad binding parameter"),
        ("PUT", "/auth/tokens", "text", 400, "must be a binary"),
        ("GET", new, None, 404, "not found"),
    ]
    for method, path, body, expected, part in refusals:
        status, text = pair.ask(method, path, body)
        assert status == expected and part in text, (method, path, body, status, text)


def test_pipelined_requests_are_answered_in_order(pair: LinkPair) -> None:
    for method in ("GET", "PUT", "GET", "DELETE", "GET"):
        pair.send(method, "/queues/managed-pipeline")
    assert [pair.receive()[0] for _ in range(5)] == [404, 201, 200, 200, 404]


def test_a_link_may_end_during_a_request(pair: LinkPair) -> None:
    pair.send("PUT", "/queues/managed-abandoned")
    pair.requests.detach()
    assert LinkPair(pair.peer).ask("DELETE", "/queues/managed-abandoned")[0] == 200


def test_a_request_needs_no_body_but_must_be_a_message(pair: LinkPair, queue: str) -> None:
    properties = section(0x73, [ulong(1), None, f"/queues/{queue}", "GET", "$me"])
    pair.requests.send(properties, settled=True)
    assert pair.receive()[0] == 200
    pair.requests.send(properties[:-1], settled=True)
    assert pair.requests.expect("detach").error.condition == "amqp:decode-error"


def test_permissions_and_limits_apply(peer: Peers, api: Management) -> None:
    api.do("PUT", "vhosts/managed")
    api.do("PUT", "vhost-limits/managed/max-queues", {"value": 1})
    api.do("PUT", "permissions/managed/guest", dict.fromkeys(("configure", "write", "read"), "^my"))
    for method, path in [("PUT", "/queues/other"), ("GET", "/queues/other"),
                         ("DELETE", "/exchanges/other"),
                         ("GET", "/bindings?src=amq.topic&dstq=my&key=")]:
        pair = LinkPair(peer(hostname="vhost:managed"))
        pair.send(method, path)
        assert pair.peer.expect("end").error.condition == "amqp:unauthorized-access"
    pair = LinkPair(peer(hostname="vhost:managed"))
    assert [pair.ask("PUT", f"/queues/my-{n}")[0] for n in range(2)] == [201, 403]

    assert pair.ask("PUT", "/auth/tokens", b"guest") == DONE
    api.do("DELETE", "permissions/managed/guest")
    pair.send("PUT", "/auth/tokens", b"guest")
    assert pair.peer.expect("close").error.condition == "amqp:unauthorized-access"
    api.do("DELETE", "vhosts/managed")
