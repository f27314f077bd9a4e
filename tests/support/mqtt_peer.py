"""A raw MQTT client for tests that need exact packets. It never answers a packet by itself."""

import dataclasses
import socket
from typing import Any

(CONNECT, CONNACK, PUBLISH, PUBACK, PUBREC, PUBREL, PUBCOMP, SUBSCRIBE, SUBACK, UNSUBSCRIBE,
 UNSUBACK, PINGREQ, PINGRESP, DISCONNECT, AUTH) = range(1, 16)

# The identifier and the type of each property. A number is the width of an integer.
PROPERTIES: dict[str, tuple[int, int | str]] = {
    "payload_format": (1, 1), "message_expiry": (2, 4), "content_type": (3, "text"),
    "response_topic": (8, "text"), "correlation_data": (9, "binary"),
    "subscription_ids": (11, "varint"), "session_expiry": (17, 4),
    "assigned_client_id": (18, "text"), "server_keep_alive": (19, 2),
    "authentication_method": (21, "text"), "request_problem_information": (23, 1),
    "will_delay": (24, 4), "reason_string": (31, "text"), "receive_maximum": (33, 2),
    "topic_alias_maximum": (34, 2), "topic_alias": (35, 2), "user_properties": (38, "pair"),
    "maximum_packet_size": (39, 4), "maximum_qos": (36, 1), "shared_available": (42, 1),
}
LISTS = ("subscription_ids", "user_properties")
NAMES = {code: name for name, (code, _) in PROPERTIES.items()}


def varint(value: int) -> bytes:
    return bytes([value]) if value < 128 else bytes([value & 127 | 128]) + varint(value >> 7)


def string(value: str | bytes) -> bytes:
    data = value.encode() if isinstance(value, str) else value
    return len(data).to_bytes(2, "big") + data


def packet(kind: int, body: bytes = b"", flags: int = 0) -> bytes:
    return bytes([kind << 4 | flags]) + varint(len(body)) + body


def encode_value(kind: int | str, value: Any) -> bytes:
    if isinstance(kind, int):
        return int(value).to_bytes(kind, "big")
    if kind == "pair":
        return string(value[0]) + string(value[1])
    return varint(value) if kind == "varint" else string(value)


@dataclasses.dataclass
class Will:
    topic: str
    payload: bytes = b""
    qos: int = 0
    retain: bool = False
    properties: dict[str, Any] = dataclasses.field(default_factory=dict)


@dataclasses.dataclass
class Packet:
    kind: int
    packet_id: int = 0
    reason: int = 0
    reasons: list[int] = dataclasses.field(default_factory=list)  # of SUBACK and UNSUBACK
    properties: dict[str, Any] = dataclasses.field(default_factory=dict)
    session_present: bool = False
    topic: str = ""
    payload: bytes = b""
    qos: int = 0
    retain: bool = False
    dup: bool = False


class Reader:
    def __init__(self, data: bytes = b"") -> None:
        self.rest = data

    def take(self, size: int) -> bytes:
        assert size <= len(self.rest), "the packet is truncated"
        taken, self.rest = self.rest[:size], self.rest[size:]
        return taken

    def value(self, kind: int | str) -> Any:
        if isinstance(kind, int):
            return int.from_bytes(self.take(kind), "big")
        if kind == "varint":
            byte = self.value(1)
            return byte if byte < 128 else byte & 127 | self.value("varint") << 7
        if kind == "pair":
            return self.value("text"), self.value("text")
        data = self.take(self.value(2))
        return data.decode() if kind == "text" else data

    def properties(self) -> dict[str, Any]:
        block = Reader(self.take(self.value("varint")))
        found: dict[str, Any] = {}
        while block.rest:
            name = NAMES[block.value(1)]
            value = block.value(PROPERTIES[name][1])
            found[name] = [*found.get(name, []), value] if name in LISTS else value
        return found


class SocketReader(Reader):
    def __init__(self, source: socket.socket) -> None:
        super().__init__()
        self.source = source

    def take(self, size: int) -> bytes:
        data = bytearray()
        while len(data) < size:
            more = self.source.recv(size - len(data))
            if not more:
                raise ConnectionError("the broker closed the connection")
            data += more
        return bytes(data)


def decode(first_byte: int, body: Reader, version: int) -> Packet:
    result = Packet(first_byte >> 4)
    if result.kind == PUBLISH:
        result.dup, result.retain = bool(first_byte & 8), bool(first_byte & 1)
        result.qos = first_byte >> 1 & 3
        result.topic = body.value("text")
    if result.kind == CONNACK:
        result.session_present = bool(body.value(1))
    if result.qos or PUBACK <= result.kind <= UNSUBACK:
        result.packet_id = body.value(2)
    if body.rest and result.kind not in (PUBLISH, SUBACK, UNSUBACK):
        result.reason = body.value(1)
    if body.rest and version == 5:
        result.properties = body.properties()
    if result.kind == PUBLISH:
        result.payload = body.rest
    else:
        result.reasons = list(body.rest)
    return result


class Peer:
    """`version` is the protocol level: 3 for MQTT 3.1, 4 for 3.1.1, or 5."""

    def __init__(self, address: tuple[str, int], version: int = 5) -> None:
        self.socket = socket.create_connection(address, timeout=20)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.version = version
        self.connack = Packet(CONNACK)
        self.skipped: list[Packet] = []
        self.last_id = 0

    def send(self, data: bytes) -> None:
        self.socket.sendall(data)

    def read(self) -> Packet:
        """Returns the next packet from the socket. Raises ConnectionError at its end."""
        source = SocketReader(self.socket)
        return decode(source.value(1), Reader(source.take(source.value("varint"))), self.version)

    def expect(self, kind: int) -> Packet:
        """Returns the next packet of that kind. Other packets stay in `skipped`."""
        for index, early in enumerate(self.skipped):
            if early.kind == kind:
                return self.skipped.pop(index)
        while (received := self.read()).kind != kind:
            assert received.kind != DISCONNECT, received
            self.skipped.append(received)
        return received

    def wait_closed(self) -> int | None:
        """Reads to the end, and returns the reason code of the broker's DISCONNECT, if any."""
        try:
            while True:
                self.skipped.append(self.read())
        except ConnectionError:
            self.socket.close()
            return next((one.reason for one in self.skipped if one.kind == DISCONNECT), None)

    def next_id(self) -> int:
        self.last_id = self.last_id % 65535 + 1
        return self.last_id

    def encode_properties(self, properties: dict[str, Any]) -> bytes:
        block = b""
        for name, given in properties.items():
            code, kind = PROPERTIES[name]
            for value in given if name in LISTS else [given]:
                block += bytes([code]) + encode_value(kind, value)
        return varint(len(block)) + block if self.version == 5 else b""

    def connect_packet(self, client_id: str = "", *, clean: bool = True, keep_alive: int = 0,
                       user: str | None = None, password: str | None = None,
                       will: Will | None = None, **properties: Any) -> bytes:
        flags = clean << 1 | (password is not None) << 6 | (user is not None) << 7
        payload = string(client_id)
        if will:
            flags |= 4 | will.qos << 3 | will.retain << 5
            payload += self.encode_properties(will.properties)
            payload += string(will.topic) + string(will.payload)
        payload += b"".join(string(text) for text in (user, password) if text is not None)
        head = string("MQIsdp" if self.version == 3 else "MQTT") + bytes([self.version, flags])
        head += keep_alive.to_bytes(2, "big") + self.encode_properties(properties)
        return packet(CONNECT, head + payload)

    def connect(self, client_id: str = "", **options: Any) -> Packet:
        self.send(self.connect_packet(client_id, **options))
        self.connack = self.read()
        assert self.connack.kind == CONNACK, self.connack
        return self.connack

    def publish_packet(self, topic: str | bytes, payload: bytes = b"", qos: int = 0, *,
                       retain: bool = False, dup: bool = False, packet_id: int = 0,
                       **properties: Any) -> bytes:
        head = string(topic) + ((packet_id or self.next_id()).to_bytes(2, "big") if qos else b"")
        head += self.encode_properties(properties)
        return packet(PUBLISH, head + payload, dup << 3 | qos << 1 | retain)

    def publish(self, topic: str, payload: bytes = b"", qos: int = 1, **options: Any) -> int:
        """Completes the whole exchange, and returns the reason code of PUBACK or PUBREC."""
        self.send(self.publish_packet(topic, payload, qos, **options))
        if qos == 0:
            return 0
        answer = self.expect(PUBACK if qos == 1 else PUBREC)
        if qos == 2 and answer.reason < 0x80:
            self.ack(PUBREL, answer.packet_id)
            assert self.expect(PUBCOMP).reason == 0
        return answer.reason

    def ack(self, kind: int, packet_id: int, reason: int = 0) -> None:
        body = packet_id.to_bytes(2, "big") + (bytes([reason]) if reason else b"")
        self.send(packet(kind, body, 2 if kind == PUBREL else 0))

    def subscribe_packet(self, *filters: str, qos: int = 1, no_local: bool = False,
                         retain_as_published: bool = False, retain_handling: int = 0,
                         **properties: Any) -> bytes:
        options = bytes([qos | no_local << 2 | retain_as_published << 3 | retain_handling << 4])
        head = self.next_id().to_bytes(2, "big") + self.encode_properties(properties)
        return packet(SUBSCRIBE, head + b"".join(string(one) + options for one in filters), 2)

    def subscribe(self, *filters: str, **options: Any) -> list[int]:
        self.send(self.subscribe_packet(*filters, **options))
        return self.expect(SUBACK).reasons

    def unsubscribe_packet(self, *filters: str) -> bytes:
        head = self.next_id().to_bytes(2, "big") + self.encode_properties({})
        return packet(UNSUBSCRIBE, head + b"".join(map(string, filters)), 2)

    def unsubscribe(self, *filters: str) -> list[int]:
        self.send(self.unsubscribe_packet(*filters))
        return self.expect(UNSUBACK).reasons

    def receive(self) -> Packet:
        """Returns the next message, after acknowledging it completely."""
        message = self.expect(PUBLISH)
        if message.qos:
            self.ack(PUBACK if message.qos == 1 else PUBREC, message.packet_id)
        if message.qos == 2:
            self.ack(PUBCOMP, self.expect(PUBREL).packet_id)
        return message

    def ping(self) -> None:
        self.send(packet(PINGREQ))
        self.expect(PINGRESP)

    def disconnect(self, reason: int = 0, **properties: Any) -> int | None:
        """Returns once the broker has committed the connection's work and closed the socket."""
        body = bytes([reason]) + self.encode_properties(properties)
        self.send(packet(DISCONNECT, body if self.version == 5 else b""))
        return self.wait_closed()
