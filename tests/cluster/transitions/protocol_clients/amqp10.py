"""AMQP 1.0, with Qpid Proton's codec. Messages are built and compared section by section."""

import uuid
from random import Random
from typing import Any

import proton
from amqp10_peer import Composite, Link, Peer, composite, decode, section
from proton import Described, symbol, timestamp, ubyte, uint, ulong
from running_broker import RABBITMQ, Broker, api_path

from protocol_clients import content

HEADER, ANNOTATIONS, PROPERTIES, APPLICATION, DATA, SEQUENCE, VALUE, FOOTER = (
    0x70, 0x72, 0x73, 0x74, 0x75, 0x76, 0x77, 0x78)
MAPS = {ANNOTATIONS: "annotations", APPLICATION: "application-properties", FOOTER: "footer"}
LISTS = {HEADER: ("header", "durable priority ttl first-acquirer delivery-count"),
         PROPERTIES: ("properties", "message-id user-id to subject reply-to correlation-id "
                      "content-type content-encoding absolute-expiry-time creation-time group-id "
                      "group-sequence reply-to-group-id")}
HEADER_DEFAULTS = {"durable": "False", "priority": "ubyte(4)", "first-acquirer": "False",
                   "delivery-count": "uint(0)"}
FRAME_BYTES = 131072
IDS = ["id-1", ulong(7), uuid.UUID(int=7), b"\x01\xff", "i" * 300]
VALUES = {"null": None, "boolean": True, "ubyte": ubyte(200), "ushort": proton.ushort(60000),
          "uint": uint(7), "ulong": ulong(2**64 - 1), "byte": proton.byte(-7),
          "short": proton.short(-300), "int": proton.int32(7), "long": 2**62 + 1,
          "float": proton.float32(0.5), "double": 0.1, "timestamp": timestamp(1_700_000_000_123),
          "binary": b"\x01\xff", "string": "grüß", "symbol": symbol("s")}
# RabbitMQ fails when it converts these for another protocol.
NATIVE_VALUES = {"decimal": proton.decimal32(7), "char": proton.char("é"), "uuid": uuid.UUID(int=9)}


def random_body(label: str, random: Random) -> bytes:
    data, text = content.binary_body(label, random), content.text_body(label, random)
    return random.choice([
        section(DATA, data), section(DATA, data) + section(DATA, b"more"), section(VALUE, text),
        section(VALUE, data), section(VALUE, {"text": text, "number": uint(1)}),
        section(SEQUENCE, [text, uint(1)]) + section(SEQUENCE, [None])])


def random_message(label: str, random: Random, priority: int | None, values: dict) -> bytes:
    header = content.some_of(random, {"ttl": uint(content.EXPIRY_S * 1000)})
    header |= {"durable": random.random() < 0.7, "priority": priority and ubyte(priority)}
    properties = content.some_of(random, {
        "message-id": random.choice(IDS), "user-id": b"guest", "to": "somewhere",
        "subject": "subject", "reply-to": random.choice(["/queues/replies", "replies"]),
        "correlation-id": random.choice(IDS), "content-type": symbol("text/plain"),
        "content-encoding": symbol("identity"), "group-id": "group", "group-sequence": uint(3),
        "absolute-expiry-time": timestamp(4_100_000_000_000), "reply-to-group-id": "replies",
        "creation-time": timestamp(4_000_000_000_123)})
    annotations = content.some_of(random, {symbol("x-opt-note"): "a", symbol("x-list"): [uint(1)]})
    sections = {HEADER: [header.get(name) for name in LISTS[HEADER][1].split()],
                ANNOTATIONS: annotations,
                PROPERTIES: [properties.get(name) for name in LISTS[PROPERTIES][1].split()],
                APPLICATION: content.some_of(random, values)}
    footer = section(FOOTER, {symbol("x-sum"): b"\x01"}) if random.random() < 0.3 else b""
    return (b"".join(section(*one) for one in sections.items() if one[1])
            + random_body(label, random) + footer)


def show(value: Any) -> str:
    if isinstance(value, timestamp) and content.is_recent(value / 1000):
        return content.RECENT
    return repr(value) if len(repr(value)) < 100 else content.show_body(repr(value))


def describe(transfer: Composite) -> tuple[bytes, dict[str, Any]]:
    """An absent field or section is the same as its default."""
    fields: dict[str, Any] = {"header": dict(HEADER_DEFAULTS), "properties": {}, "body": [],
                              **{name: {} for name in MAPS.values()}}
    rest = transfer.payload
    while rest:
        one, rest = decode(rest)
        if one.descriptor in LISTS:
            name, names = LISTS[one.descriptor]
            fields[name] |= {field: show(value) for field, value
                             in zip(names.split(), one.value, strict=False) if value is not None}
        elif one.descriptor in MAPS:
            fields[MAPS[one.descriptor]] = {str(key): show(one.value[key]) for key in one.value}
        else:
            fields["body"].append((hex(one.descriptor), show(one.value)))
    return transfer.payload, fields


def open_session(broker: Broker, vhost: str, **fields: Any) -> Peer:
    peer = Peer(broker.amqp_address)
    peer.open(hostname=f"vhost:{vhost}", max_frame_size=FRAME_BYTES, **fields)
    peer.begin()
    return peer


def read_link(link: Link) -> dict[str, Any]:
    received: list[tuple[bytes, dict[str, Any]]] = []
    while not received or content.END not in received[-1][0]:
        transfer = link.receive()
        received.append(describe(transfer))
        link.peer.settle(transfer)
    return content.by_label(received)


class Amqp10:
    def __init__(self, broker: Broker, vhost: str) -> None:
        self.peer = open_session(broker, vhost)
        self.values = VALUES if broker.product == RABBITMQ else VALUES | NATIVE_VALUES

    def close(self) -> None:
        self.peer.close()

    def publish(self, key: str, label: str, random: Random, priority: int | None = None) -> None:
        self.send("/" + api_path("exchanges", "amq.topic", key),
                  random_message(label, random, priority, self.values))

    def send(self, address: str, message: bytes) -> None:
        link = self.peer.sender(address)
        outcome = link.publish(message)
        assert outcome.kind == "accepted", outcome
        link.detach()

    def read(self, queue: str, is_stream: bool) -> dict[str, Any]:
        offset = symbol("rabbitmq:stream-offset-spec")
        source = composite("source", address="/" + api_path("queues", queue),
                           filter={offset: Described(offset, "first")} if is_stream else None)
        link = self.peer.receiver(credit=1000, source=source)
        messages = read_link(link)
        link.detach()
        return messages
