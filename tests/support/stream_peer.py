"""A small synchronous client of RabbitMQ's stream protocol, for exact control over frames.

A request returns its response code, and raises Refused only where it returns a value instead.
Frames that arrive meanwhile are kept for the call that asks for their kind.
"""

import dataclasses
import enum
import gzip
import itertools
import socket
import ssl
import struct
import zlib
from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import Any, Self, TypeVar

import timing

T = TypeVar("T")
RESPONSE = 0x8000


class Key(enum.IntEnum):
    DECLARE_PUBLISHER = 1
    PUBLISH = 2
    PUBLISH_CONFIRM = 3
    PUBLISH_ERROR = 4
    QUERY_PUBLISHER_SEQUENCE = 5
    DELETE_PUBLISHER = 6
    SUBSCRIBE = 7
    DELIVER = 8
    CREDIT = 9
    STORE_OFFSET = 10
    QUERY_OFFSET = 11
    UNSUBSCRIBE = 12
    CREATE = 13
    DELETE = 14
    METADATA = 15
    METADATA_UPDATE = 16
    PEER_PROPERTIES = 17
    SASL_HANDSHAKE = 18
    SASL_AUTHENTICATE = 19
    TUNE = 20
    OPEN = 21
    CLOSE = 22
    HEARTBEAT = 23
    ROUTE = 24
    PARTITIONS = 25
    CONSUMER_UPDATE = 26
    EXCHANGE_COMMAND_VERSIONS = 27
    STREAM_STATS = 28
    CREATE_SUPER_STREAM = 29
    DELETE_SUPER_STREAM = 30


class Code(enum.IntEnum):
    OK = 1
    NO_STREAM = 2
    SUBSCRIPTION_EXISTS = 3
    NO_SUBSCRIPTION = 4
    STREAM_EXISTS = 5
    NOT_AVAILABLE = 6
    NO_MECHANISM = 7
    AUTHENTICATION_FAILURE = 8
    SASL_ERROR = 9
    SASL_CHALLENGE = 10
    ONLY_LOOPBACK = 11
    VHOST_REFUSED = 12
    UNKNOWN_FRAME = 13
    FRAME_TOO_LARGE = 14
    INTERNAL_ERROR = 15
    ACCESS_REFUSED = 16
    PRECONDITION_FAILED = 17
    NO_PUBLISHER = 18
    NO_OFFSET = 19
    CANNOT_CHANGE_MECHANISM = 20
    CANNOT_CHANGE_USER = 21


class Refused(Exception):
    def __init__(self, code: Code) -> None:
        super().__init__(code.name)
        self.code = code


class Closed(Exception):
    """The server has ended the connection. `code` is None if it sent no Close."""

    def __init__(self, code: Code | None = None, reason: str = "") -> None:
        super().__init__(code, reason)
        self.code, self.reason = code, reason


@dataclasses.dataclass(frozen=True)
class Timestamp:
    ms: int


Start = str | int | Timestamp  # "none", "first", "last", "next", an offset or a time


def string(text: str | None) -> bytes:
    return b"\xff\xff" if text is None else struct.pack(">H", len(text.encode())) + text.encode()


def sized(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


def array(items: Iterable[bytes]) -> bytes:
    listed = list(items)
    return struct.pack(">I", len(listed)) + b"".join(listed)


def pairs(properties: Mapping[str, object] | None) -> bytes:
    return array(string(key) + string(str(value)) for key, value in (properties or {}).items())


def frame(key: int, content: bytes = b"", version: int = 1) -> bytes:
    return sized(struct.pack(">HH", key, version) + content)


def offset_spec(start: Start) -> bytes:
    if isinstance(start, Timestamp):
        return struct.pack(">Hq", 5, start.ms)
    if isinstance(start, int):
        return struct.pack(">HQ", 4, start)
    return struct.pack(">H", ["none", "first", "last", "next"].index(start))


def message(body: bytes) -> bytes:
    """An AMQP 1.0 message with one data section."""
    return b"\0\x53\x75" + (bytes([0xa0, len(body)]) + body if len(body) < 256
                            else b"\xb0" + sized(body))


def body_of(record: bytes) -> bytes:
    """The data sections of an AMQP 1.0 message. Its other sections must be lists or maps."""
    reader, body = Reader(record), b""
    while reader.rest:
        section, kind = reader.take(3), reader.number("B")
        assert section[:2] == b"\0\x53", record
        value = b"" if kind in (0x40, 0x45) else reader.take(
            reader.number("I" if kind & 0x10 else "B"))
        if section[2] == 0x75:
            body += value
    return body


def sub_entry(records: Sequence[bytes], compressed: bool = False) -> bytes:
    """An entry of several records, optionally compressed with gzip."""
    plain = b"".join(map(sized, records))
    return (struct.pack(">BHI", 0x90 if compressed else 0x80, len(records), len(plain))
            + sized(gzip.compress(plain) if compressed else plain))


class Reader:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    @property
    def rest(self) -> int:
        return len(self.data) - self.at

    def take(self, size: int) -> bytes:
        assert size <= self.rest, "the frame is too short"
        self.at += size
        return self.data[self.at - size:self.at]

    def number(self, kind: str) -> int:
        return int(struct.unpack(">" + kind, self.take(struct.calcsize(">" + kind)))[0])

    def code(self) -> Code:
        return Code(self.number("H"))

    def ok(self) -> Self:
        if (code := self.code()) != Code.OK:
            raise Refused(code)
        return self

    def string(self) -> str:
        return self.take(self.number("H")).decode()

    def array(self, read: Callable[[], T]) -> list[T]:
        return [read() for _ in range(self.number("I"))]

    def pairs(self) -> dict[str, str]:
        return dict(self.array(lambda: (self.string(), self.string())))


def unpack_entries(data: bytes) -> tuple[int, list[bytes]]:
    """Returns the number of entries, and their records."""
    reader, entries, records = Reader(data), 0, []
    while reader.rest:
        entries += 1
        if data[reader.at] < 0x80:
            records.append(reader.take(reader.number("I")))
            continue
        kind, count, size = map(reader.number, "BHI")
        packed = reader.take(reader.number("I"))
        assert kind in (0x80, 0x90), "only gzip is supported"
        plain = gzip.decompress(packed) if kind == 0x90 else packed
        inner = unpack_entries(plain)[1]
        assert (len(inner), len(plain)) == (count, size)
        records += inner
    return entries, records


@dataclasses.dataclass
class Chunk:
    subscription: int
    committed_chunk_id: int | None
    timestamp: int
    epoch: int
    first_offset: int
    data: bytes
    entries: int
    records: list[bytes]

    @classmethod
    def parse(cls, version: int, reader: Reader) -> Self:
        subscription = reader.number("B")
        committed = reader.number("Q") if version == 2 else None
        magic, kind, entries, count, timestamp, epoch, first, crc, size = struct.unpack(
            ">BBHIqQQII8x", reader.take(48))
        data = reader.take(size)
        found, records = unpack_entries(data)
        assert (magic, kind, entries, count, crc, reader.rest) == (
            0x50, 0, found, len(records), zlib.crc32(data), 0)
        return cls(subscription, committed, timestamp, epoch, first, data, entries, records)

    @property
    def offsets(self) -> range:
        return range(self.first_offset, self.first_offset + len(self.records))

    @property
    def bodies(self) -> list[bytes]:
        return [body_of(record) for record in self.records]


@dataclasses.dataclass
class Placement:
    code: Code
    leader: tuple[str, int] | None
    replicas: list[tuple[str, int]]


class StreamSocket:
    """Frames and the steps of the handshake."""

    def __init__(self, address: tuple[str, int], tls: ssl.SSLContext | None = None,
                 preamble: bytes = b"") -> None:
        self.socket = socket.create_connection(address, timeout=timing.HANG_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(preamble)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=address[0])
        self.input = self.socket.makefile("rb")
        self.skipped: list[tuple[int, int, Reader]] = []  # key, version and content
        self.correlations = itertools.count(1)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.disconnect()

    def disconnect(self) -> None:
        self.input.close()
        self.socket.close()

    def send(self, key: int, content: bytes = b"", version: int = 1) -> None:
        self.socket.sendall(frame(key, content, version))

    def read(self) -> tuple[int, int, Reader]:
        try:
            head = self.input.read(8)
        except ConnectionResetError:
            head = b""
        if len(head) < 8:
            raise Closed
        size, key, version = struct.unpack(">IHH", head)
        content = Reader(self.input.read(size - 4))
        if key == Key.CLOSE:
            content.take(4)
            raise Closed(content.code(), content.string())
        return key, version, content

    def expect(self, *keys: int) -> tuple[int, int, Reader]:
        """Returns the next frame with one of the keys, and keeps others for later."""
        for index, kept in enumerate(self.skipped):
            if kept[0] in keys:
                return self.skipped.pop(index)
        while (received := self.read())[0] not in keys:
            self.skipped.append(received)
        return received

    def has_skipped(self, key: int) -> bool:
        return any(kept[0] == key for kept in self.skipped)

    def wait_closed(self) -> Closed:
        try:
            while True:
                self.skipped.append(self.read())
        except Closed as closed:
            return closed

    def call(self, key: int, content: bytes = b"") -> Reader:
        correlation = next(self.correlations)
        self.send(key, struct.pack(">I", correlation) + content)
        response = self.expect(key | RESPONSE)[2]
        assert response.number("I") == correlation
        return response

    def peer_properties(self, properties: Mapping[str, object] | None = None) -> dict[str, str]:
        return self.call(Key.PEER_PROPERTIES, pairs(properties)).ok().pairs()

    def mechanisms(self) -> list[str]:
        response = self.call(Key.SASL_HANDSHAKE).ok()
        return response.array(response.string)

    def authenticate(self, user: str = "guest", password: str = "guest",
                     mechanism: str = "PLAIN") -> Code:
        data = f"\0{user}\0{password}".encode() if mechanism == "PLAIN" else b""
        return self.call(Key.SASL_AUTHENTICATE, string(mechanism) + sized(data)).code()

    def tune(self, frame_max: int | None = None, heartbeat: int = 0) -> tuple[int, int]:
        """Returns the server's frame size and heartbeat."""
        offer = self.expect(Key.TUNE)[2]
        offered = offer.number("I"), offer.number("I")
        self.send(Key.TUNE | RESPONSE,
                  struct.pack(">II", offered[0] if frame_max is None else frame_max, heartbeat))
        return offered

    def open(self, vhost: str = "/") -> tuple[str, int]:
        """Returns the node's advertised address."""
        properties = self.call(Key.OPEN, string(vhost)).ok().pairs()
        return properties["advertised_host"], int(properties["advertised_port"])

    def log_in(self, user: str = "guest", password: str = "guest", vhost: str = "/",
               mechanism: str = "PLAIN", properties: Mapping[str, object] | None = None,
               **tuning: Any) -> Self:
        self.server_properties = self.peer_properties(properties)
        self.mechanisms()
        if (code := self.authenticate(user, password, mechanism)) != Code.OK:
            raise Refused(code)
        self.tune(**tuning)
        self.advertised = self.open(vhost)
        return self

    def exchange_versions(self, deliver: int = 2) -> list[tuple[int, ...]]:
        """Returns the key, lowest and highest version of the server's commands."""
        response = self.call(Key.EXCHANGE_COMMAND_VERSIONS,
                             array([struct.pack(">HHH", Key.DELIVER, 1, deliver)])).ok()
        return response.array(lambda: tuple(map(response.number, "HHH")))

    def close(self) -> None:
        self.call(Key.CLOSE, struct.pack(">H", Code.OK) + string("OK")).ok()
        self.disconnect()


class StreamPeer(StreamSocket):
    """The commands of an open connection: StreamPeer(address).log_in()."""

    def create(self, stream: str, arguments: Mapping[str, object] | None = None) -> Code:
        return self.call(Key.CREATE, string(stream) + pairs(arguments)).code()

    def delete(self, stream: str) -> Code:
        return self.call(Key.DELETE, string(stream)).code()

    def create_super_stream(self, name: str, partitions: Sequence[str], keys: Sequence[str],
                            arguments: Mapping[str, object] | None = None) -> Code:
        return self.call(Key.CREATE_SUPER_STREAM, string(name) + array(map(string, partitions))
                         + array(map(string, keys)) + pairs(arguments)).code()

    def delete_super_stream(self, name: str) -> Code:
        return self.call(Key.DELETE_SUPER_STREAM, string(name)).code()

    def partitions(self, super_stream: str) -> list[str]:
        response = self.call(Key.PARTITIONS, string(super_stream)).ok()
        return response.array(response.string)

    def route(self, super_stream: str, key: str) -> list[str]:
        response = self.call(Key.ROUTE, string(key) + string(super_stream)).ok()
        return response.array(response.string)

    def metadata(self, *streams: str) -> dict[str, Placement]:
        response = self.call(Key.METADATA, array(map(string, streams)))
        brokers = dict(response.array(
            lambda: (response.number("H"), (response.string(), response.number("I")))))
        return dict(response.array(lambda: (response.string(), Placement(
            response.code(), brokers.get(response.number("H")),
            response.array(lambda: brokers[response.number("H")])))))

    def metadata_update(self) -> tuple[Code, str]:
        update = self.expect(Key.METADATA_UPDATE)[2]
        return update.code(), update.string()

    def stats(self, stream: str) -> dict[str, int]:
        response = self.call(Key.STREAM_STATS, string(stream)).ok()
        return dict(response.array(lambda: (response.string(), response.number("q"))))

    def declare_publisher(self, stream: str, reference: str = "", publisher: int = 0) -> Code:
        return self.call(Key.DECLARE_PUBLISHER,
                         bytes([publisher]) + string(reference) + string(stream)).code()

    def delete_publisher(self, publisher: int = 0) -> Code:
        return self.call(Key.DELETE_PUBLISHER, bytes([publisher])).code()

    def sequence(self, stream: str, reference: str) -> int:
        return self.call(Key.QUERY_PUBLISHER_SEQUENCE,
                         string(reference) + string(stream)).ok().number("Q")

    def send_entries(self, entries: Iterable[tuple[int, bytes]], publisher: int = 0,
                     filters: Sequence[str | None] | None = None) -> None:
        """Sends one Publish frame. An entry is sized(record) or sub_entry(records)."""
        self.send(Key.PUBLISH, bytes([publisher]) + array(
            struct.pack(">Q", number) + (string(filters[index]) if filters else b"") + entry
            for index, (number, entry) in enumerate(entries)), 2 if filters else 1)

    def outcomes(self, count: int) -> list[tuple[int, Code]]:
        """Waits until `count` publishing ids, of any publisher, have a confirm or an error."""
        found: list[tuple[int, Code]] = []
        while len(found) < count:
            key, _, content = self.expect(Key.PUBLISH_CONFIRM, Key.PUBLISH_ERROR)
            content.take(1)
            found += [(content.number("Q"), content.code() if key == Key.PUBLISH_ERROR else Code.OK)
                      for _ in range(content.number("I"))]
        return found

    def publish(self, bodies: Sequence[bytes], first_id: int = 1, publisher: int = 0,
                filters: Sequence[str | None] | None = None) -> None:
        """Sends the bodies as AMQP 1.0 messages in one frame, and waits for their confirms."""
        self.send_entries(enumerate((sized(message(body)) for body in bodies), first_id),
                          publisher, filters)
        outcomes = sorted(self.outcomes(len(bodies)))
        assert outcomes == [(first_id + index, Code.OK) for index in range(len(bodies))], outcomes

    def subscribe(self, stream: str, start: Start = "first", credit: int = 10,
                  properties: Mapping[str, object] | None = None, subscription: int = 0) -> Code:
        return self.call(Key.SUBSCRIBE, bytes([subscription]) + string(stream) + offset_spec(start)
                         + struct.pack(">H", credit)
                         + (pairs(properties) if properties else b"")).code()

    def unsubscribe(self, subscription: int = 0) -> Code:
        return self.call(Key.UNSUBSCRIBE, bytes([subscription])).code()

    def credit(self, chunks: int = 1, subscription: int = 0) -> None:
        self.send(Key.CREDIT, struct.pack(">BH", subscription, chunks))

    def credit_error(self) -> tuple[Code, int]:
        response = self.expect(Key.CREDIT | RESPONSE)[2]
        return response.code(), response.number("B")

    def chunk(self) -> Chunk:
        return Chunk.parse(*self.expect(Key.DELIVER)[1:])

    def receive(self, count: int) -> list[tuple[int, bytes]]:
        """The offsets and bodies of at least `count` records. Each chunk's credit is returned."""
        found: list[tuple[int, bytes]] = []
        while len(found) < count:
            chunk = self.chunk()
            self.credit(1, chunk.subscription)
            found += zip(chunk.offsets, chunk.bodies, strict=True)
        return found

    def store_offset(self, stream: str, reference: str, offset: int) -> None:
        self.send(Key.STORE_OFFSET, string(reference) + string(stream) + struct.pack(">Q", offset))

    def query_offset(self, stream: str, reference: str) -> int | None:
        response = self.call(Key.QUERY_OFFSET, string(reference) + string(stream))
        if (code := response.code()) not in (Code.OK, Code.NO_OFFSET):
            raise Refused(code)
        return response.number("Q") if code == Code.OK else None

    def consumer_update(self) -> tuple[int, int, bool]:
        """Returns the correlation id, the subscription, and whether it becomes active."""
        update = self.expect(Key.CONSUMER_UPDATE)[2]
        return update.number("I"), update.number("B"), bool(update.number("B"))

    def answer_update(self, correlation: int, start: Start = "none") -> None:
        self.send(Key.CONSUMER_UPDATE | RESPONSE,
                  struct.pack(">IH", correlation, Code.OK) + offset_spec(start))
