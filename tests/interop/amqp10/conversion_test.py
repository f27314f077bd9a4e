"""A message is unchanged within AMQP 1.0, and is converted to and from 0-9-1 as in RabbitMQ."""

import uuid

import pika
import pytest
from amqp10_peer import section
from proton import Message, int32, symbol, timestamp, ubyte, uint, ulong

HEADER, ANNOTATIONS, PROPERTIES, APPLICATION = 0x70, 0x72, 0x73, 0x74
DATA, SEQUENCE, VALUE, FOOTER = 0x75, 0x76, 0x77, 0x78
ID = uuid.UUID("01234567-89ab-cdef-0123-456789abcdef")
BODY = section(DATA, b"body")
LARGE = bytes(range(251)) * 12_000

BARE_MESSAGES = {
    "empty data": section(DATA, b""),
    "null value": section(VALUE, None),
    "several data sections": section(DATA, b"one") + section(DATA, b"two"),
    "sequences": section(SEQUENCE, [1, "two"]) + section(SEQUENCE, []),
    "large string": section(VALUE, LARGE.hex()[:3_000_000]),
    "wide encodings": b"\x00\x53\x73\xd0\0\0\0\x0a\0\0\0\x01\xb1\0\0\0\x01i"
                      b"\x00\x53\x75\xb0\0\0\0\x01x",
    "all sections": section(PROPERTIES, [ID, b"guest", "to", "subject", "reply", b"\xff"])
                    + section(APPLICATION, {"z": ubyte(1), "a": ID, "k" * 300: symbol("s")})
                    + section(VALUE, {"nested": [1.5, None]})
                    + section(FOOTER, {symbol("x-signature"): b"\0\1"}),
    "large with footer": section(DATA, LARGE) + section(FOOTER, {symbol("x-crc"): uint(7)}),
}


@pytest.fixture
def to_amqp091(peer, queue, channel):
    def convert(payload: bytes) -> tuple[pika.BasicProperties, bytes]:
        assert peer(2).sender(f"/queues/{queue}").publish(payload).kind == "accepted"
        return next(channel.consume(queue, auto_ack=True, inactivity_timeout=60))[1:]

    return convert


@pytest.fixture
def to_amqp10(peer, queue, channel):
    def convert(body: bytes = b"body", **properties: object):
        channel.basic_publish("", queue, body, pika.BasicProperties(**properties))
        return peer(2).receiver(f"/queues/{queue}", credit=1).receive()

    return convert


@pytest.mark.parametrize("name", BARE_MESSAGES)
def test_a_bare_message_returns_byte_for_byte(peer, queue, name):
    assert peer(2).sender(f"/queues/{queue}").publish(BARE_MESSAGES[name]).kind == "accepted"
    payload = peer(3).receiver(f"/queues/{queue}", credit=1).receive().payload
    assert payload.endswith(BARE_MESSAGES[name])


def test_proton_receives_what_proton_sent(connect10, queue):
    sent = Message(id=ID, subject="order", body={"items": [1, 2]}, properties={"région": "süd"})
    connect10(2).create_sender(f"/queues/{queue}").send(sent)
    receiver = connect10(3).create_receiver(f"/queues/{queue}")
    got = receiver.receive()
    receiver.accept()
    assert (got.id, got.subject, got.body, got.properties) == (
        ID, "order", sent.body, sent.properties)


def test_sections_become_properties_and_headers(to_amqp091):
    properties, body = to_amqp091(
        section(HEADER, [True, ubyte(7), uint(60_000)])
        + section(ANNOTATIONS, {symbol("x-basic-type"): "order", symbol("x-trace"): "t"})
        + section(PROPERTIES, ["id", b"guest", None, None, "/queues/my%20replies", "request",
                               symbol("text/plain"), symbol("gzip"), None,
                               timestamp(1_700_000_000_999), "shop"])
        + section(APPLICATION, {"text": "é", "number": int32(-5), "flag": True}) + BODY)
    assert body == b"body"
    assert properties.headers.items() >= {
        "text": "é", "number": -5, "flag": True, "x-trace": "t"}.items()
    assert vars(properties) == vars(pika.BasicProperties(
        delivery_mode=2, priority=7, expiration="60000", type="order", message_id="id",
        user_id="guest", reply_to="my replies", correlation_id="request", content_type="text/plain",
        content_encoding="gzip", timestamp=1_700_000_000, app_id="shop",
        headers=properties.headers))


@pytest.mark.parametrize(("sent", "text", "header"), [
    (ID, ID.urn, None), (ulong(2**63), str(2**63), None), (b"\xff\0", None, b"\xff\0"),
    ("i" * 300, None, "i" * 300)], ids=["uuid", "ulong", "binary", "long"])
def test_ids_become_text_or_headers(to_amqp091, sent, text, header):
    properties, _ = to_amqp091(section(PROPERTIES, [sent, None, None, None, None, sent]) + BODY)
    headers = properties.headers or {}
    assert (properties.message_id, headers.get("x-message-id")) == (text, header)
    assert (properties.correlation_id, headers.get("x-correlation-id")) == (text, header)


@pytest.mark.parametrize("name", ["null value", "sequences", "large string"])
def test_other_bodies_pass_through_amqp091_encoded(to_amqp091, channel, declare, peer, name):
    properties, body = to_amqp091(BARE_MESSAGES[name])
    assert (properties.type, body) == ("amqp-1.0", BARE_MESSAGES[name])
    back = declare()
    channel.basic_publish("", back, body, properties)
    got = peer().receiver(f"/queues/{back}", credit=1).receive()
    assert got.payload.endswith(body) and not got.sections(DATA)


def test_properties_and_headers_become_sections(to_amqp10, queue):
    got = to_amqp10(
        delivery_mode=2, priority=7, expiration="60000", type="order", message_id=ID.urn,
        user_id="guest", reply_to="my replies", correlation_id="request", content_type="text/plain",
        content_encoding="gzip", timestamp=1_700_000_000, app_id="shop",
        headers={"text": "é", "number": -5, "table": {"a": 1}, "x-trace": "t"})
    assert got.sections(HEADER)[0][:3] == [True, 7, 60_000]
    assert got.sections(ANNOTATIONS)[0].items() >= {
        "x-basic-type": "order", "x-trace": "t", "x-exchange": "", "x-routing-key": queue}.items()
    assert got.sections(PROPERTIES)[0][:11] == [
        ID, b"guest", None, None, "/queues/my%20replies", "request", "text/plain", "gzip", None,
        1_700_000_000_000, "shop"]
    assert got.sections(APPLICATION, DATA) == [{"text": "é", "number": -5}, b"body"]


def test_a_large_body_reaches_amqp091(to_amqp091):
    assert to_amqp091(section(DATA, LARGE))[1] == LARGE


def test_a_large_body_reaches_amqp10(to_amqp10):
    assert to_amqp10(LARGE).sections(DATA) == [LARGE]


def test_a_headers_exchange_routes_by_application_properties(peer, queue, channel):
    channel.queue_bind(queue, "amq.match", arguments={"x-match": "all", "owner": queue})
    sender = peer().sender("/exchanges/amq.match")
    assert sender.publish(section(APPLICATION, {"owner": "other"}) + BODY).kind == "released"
    assert sender.publish(section(APPLICATION, {"owner": queue}) + BODY).kind == "accepted"
