"""A small synchronous client of Kafka's protocol, for exact control over requests.

A test describes a request and its response as lists of fields, in wire order:

    HEARTBEAT = Api(12, flexible=4,
                    request=[("group", STRING), ("generation", INT32), ("member", STRING),
                             ("instance", STRING, "3+", None)],
                    response=[("throttle", INT32, "1+"), ("error", INT16)])
    assert peer.call(HEARTBEAT, 4, group="g", generation=1, member="m").error == 0

A field is (name, type), then optionally its versions ("3+", "0-2", "4") and its default. A list
that holds one type is an array of that type, and a list of fields is an array of structs. Structs
are sent as dicts, and come back as dicts whose keys are also attributes. None is null. A field that
is not given has its default, or else is zero or empty.
"""

import dataclasses
import gzip
import itertools
import socket
import ssl
import struct
from collections.abc import Callable, Mapping, Sequence
from typing import Any, Self

import timing

INT8, INT16, INT32, INT64, BOOL, UUID = "b", "h", "i", "q", "?", "16s"
STRING, BYTES = "string", "bytes"
Fields = Sequence[tuple[Any, ...]]


class Closed(Exception):
    """The server has ended the connection."""


class Struct(dict[str, Any]):
    def __getattr__(self, name: str) -> Any:
        try:
            return self[name]
        except KeyError:
            raise AttributeError(f"{name} is not in {self}") from None


@dataclasses.dataclass(frozen=True)
class Api:
    key: int
    flexible: int  # the first flexible version
    request: Fields
    response: Fields


@dataclasses.dataclass(frozen=True)
class Single:
    """The type of a struct outside an array."""
    fields: Fields
    nullable: bool = False


def varint(number: int) -> bytes:
    out = bytearray()
    while number >= 0x80:
        out.append(number & 0x7F | 0x80)
        number >>= 7
    return bytes([*out, number])


def zigzag(number: int) -> bytes:
    return varint(number << 1 ^ number >> 63)


class Cursor:
    def __init__(self, data: bytes) -> None:
        self.data, self.at = data, 0

    def left(self) -> int:
        return len(self.data) - self.at

    def take(self, count: int) -> bytes:
        assert 0 <= count <= self.left(), f"{count} bytes are needed, and {self.left()} are left"
        self.at += count
        return self.data[self.at - count:self.at]

    def unpack(self, layout: str) -> tuple[Any, ...]:
        return struct.unpack(">" + layout, self.take(struct.calcsize(">" + layout)))

    def varint(self) -> int:
        number = shift = 0
        while (byte := self.take(1)[0]) >= 0x80:
            number |= (byte & 0x7F) << shift
            shift += 7
        return number | byte << shift

    def zigzag(self) -> int:
        number = self.varint()
        return number >> 1 ^ -(number & 1)


@dataclasses.dataclass
class Codec:
    version: int
    flexible: bool

    def present(self, fields: Fields) -> list[tuple[Any, ...]]:
        def has(versions: str = "0+") -> bool:
            first, _, last = versions.replace("+", "-999").partition("-")
            return int(first) <= self.version <= int(last or first)

        return [field for field in fields if has(*field[2:3])]

    def length(self, kind: Any, length: int) -> bytes:
        if self.flexible:
            return varint(length + 1)
        return struct.pack(">h" if kind == STRING else ">i", length)

    def encode(self, kind: Any, value: Any) -> bytes:
        if isinstance(kind, Single):
            return (b"\xff" if value is None
                    else b"\1" * kind.nullable + self.encode_struct(kind.fields, value))
        if isinstance(kind, str) and kind not in (STRING, BYTES):
            return struct.pack(">" + kind, value)
        if value is None:
            return self.length(kind, -1)
        if isinstance(kind, str):
            data = value.encode() if isinstance(value, str) else bytes(value)
            return self.length(kind, len(data)) + data
        return self.length(kind, len(value)) + b"".join(
            self.encode(kind[0], one) if isinstance(kind[0], str) else self.encode_struct(kind, one)
            for one in value)

    def encode_struct(self, fields: Fields, values: Mapping[str, Any]) -> bytes:
        unknown = set(values) - {field[0] for field in fields}
        assert not unknown, f"unknown fields: {unknown}"
        out = []
        for name, kind, *more in self.present(fields):
            is_number = kind in (INT8, INT16, INT32, INT64, BOOL)
            default = more[1] if len(more) > 1 else 0 if is_number else b""
            out.append(self.encode(kind, values.get(name, default)))
        return b"".join(out) + b"\0" * self.flexible

    def decode(self, kind: Any, cursor: Cursor) -> Any:
        if isinstance(kind, Single):
            is_null = kind.nullable and cursor.unpack(INT8)[0] < 0
            return None if is_null else self.decode_struct(kind.fields, cursor)
        if isinstance(kind, str) and kind not in (STRING, BYTES):
            return cursor.unpack(kind)[0]
        length = (cursor.varint() - 1 if self.flexible
                  else cursor.unpack(INT16 if kind == STRING else INT32)[0])
        if length < 0:
            return None
        if isinstance(kind, str):
            return cursor.take(length).decode() if kind == STRING else cursor.take(length)
        return [self.decode(kind[0], cursor) if isinstance(kind[0], str)
                else self.decode_struct(kind, cursor) for _ in range(length)]

    def decode_struct(self, fields: Fields, cursor: Cursor) -> Struct:
        """Tagged fields, if there are any, are a dict of bytes under "tags"."""
        values = Struct((name, self.decode(kind, cursor))
                        for name, kind, *_ in self.present(fields))
        for _ in range(cursor.varint() if self.flexible else 0):
            tag = cursor.varint()
            values.setdefault("tags", {})[tag] = cursor.take(cursor.varint())
        return values


API_VERSIONS = Api(18, 3, [("software", STRING, "3+", "peer"), ("release", STRING, "3+", "1")],
                   [("error", INT16), ("apis", [("key", INT16), ("min", INT16), ("max", INT16)]),
                    ("throttle", INT32, "1+")])
SASL_HANDSHAKE = Api(17, 999, [("mechanism", STRING)], [("error", INT16), ("mechanisms", [STRING])])
SASL_AUTHENTICATE = Api(36, 2, [("data", BYTES)],
                        [("error", INT16), ("message", STRING), ("data", BYTES),
                         ("lifetime_ms", INT64, "1+")])


class KafkaPeer:
    """Without log_in(), it is the anonymous user."""

    def __init__(self, address: tuple[str, int], tls: ssl.SSLContext | None = None,
                 client_id: str | None = "peer", preamble: bytes = b"") -> None:
        self.socket = socket.create_connection(address, timeout=timing.HANG_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.sendall(preamble)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname="localhost")
        self.client_id = client_id
        self.correlation_ids = itertools.count(1)
        self.awaited: list[tuple[Api, int, int]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self.socket.close()

    def send_frame(self, payload: bytes) -> None:
        try:
            self.socket.sendall(struct.pack(">i", len(payload)) + payload)
        except ConnectionError as error:
            raise Closed from error

    def receive_bytes(self, count: int) -> bytes:
        data = bytearray()
        while len(data) < count:
            try:
                more = self.socket.recv(min(count - len(data), 1 << 20))
            except ConnectionError as error:
                raise Closed from error
            if not more:
                raise Closed
            data += more
        return bytes(data)

    def receive_frame(self) -> bytes:
        return self.receive_bytes(struct.unpack(">i", self.receive_bytes(4))[0])

    def send(self, api: Api, version: int, /, *, answered: bool = True, **values: Any) -> None:
        """Does not wait. `answered` is false for a request that gets no response."""
        codec, correlation_id = Codec(version, version >= api.flexible), next(self.correlation_ids)
        self.send_frame(struct.pack(">hhi", api.key, version, correlation_id)
                        + Codec(0, False).encode(STRING, self.client_id) + b"\0" * codec.flexible
                        + codec.encode_struct(api.request, values))
        if answered:
            self.awaited.append((api, version, correlation_id))

    def receive(self) -> Struct:
        """The response to the oldest request. It must have exactly the fields of its Api."""
        cursor = Cursor(self.receive_frame())
        api, version, correlation_id = self.awaited.pop(0)
        assert cursor.unpack(INT32) == (correlation_id,)
        codec = Codec(version, version >= api.flexible)
        if api.key != API_VERSIONS.key:
            codec.decode_struct([], cursor)
        response = codec.decode_struct(api.response, cursor)
        assert cursor.left() == 0, f"{cursor.left()} bytes follow {response}"
        return response

    def call(self, api: Api, version: int, /, **values: Any) -> Struct:
        assert not self.awaited, "earlier responses have not been received"
        self.send(api, version, **values)
        return self.receive()

    def authenticate(self, mechanism: str, data: bytes) -> Struct:
        assert self.call(SASL_HANDSHAKE, 1, mechanism=mechanism).error == 0
        return self.call(SASL_AUTHENTICATE, 2, data=data)

    def log_in(self, user: str = "guest", password: str = "guest") -> Self:
        """The user may be "vhost:name"."""
        response = self.authenticate("PLAIN", f"\0{user}\0{password}".encode())
        assert response.error == 0, response
        return self

    def await_close(self) -> None:
        """Fails if the server sends anything first."""
        try:
            data = self.receive_bytes(1)
        except Closed:
            return
        raise AssertionError(f"the server sent {data!r} instead of closing")


def crc32c_table() -> list[int]:
    table = list(range(256))
    for _ in range(8):
        table = [value >> 1 ^ 0x82F63B78 * (value & 1) for value in table]
    return table


CRC32C_TABLE = crc32c_table()


def crc32c(data: bytes) -> int:
    """It takes about 0.1 s for each MiB."""
    crc, table = 0xFFFFFFFF, CRC32C_TABLE
    for byte in data:
        crc = table[(crc ^ byte) & 0xFF] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


@dataclasses.dataclass
class Record:
    value: bytes | None
    key: bytes | None = None
    headers: Sequence[tuple[str, bytes | None]] = ()
    timestamp: int = 1_700_000_000_000
    offset: int = dataclasses.field(default=-1, compare=False)  # only in a parsed batch


@dataclasses.dataclass
class Batch:
    base_offset: int
    leader_epoch: int
    attributes: int  # the lowest three bits are the codec; 8: the log's append time
    last_offset_delta: int
    base_timestamp: int
    max_timestamp: int
    producer_id: int
    producer_epoch: int
    base_sequence: int
    count: int
    records: list[Record]  # empty if the codec is neither none nor gzip


CHECKED_HEADER = "hiqqqhii"
CODECS: dict[int, tuple[Callable[[bytes], bytes], Callable[[bytes], bytes]]] = {
    0: (bytes, bytes), 1: (gzip.compress, gzip.decompress)}


def encode_record(record: Record, offset_delta: int, base_timestamp: int) -> bytes:
    def sized(data: bytes | None) -> bytes:
        return zigzag(-1) if data is None else zigzag(len(data)) + data

    return sized(b"\0" + zigzag(record.timestamp - base_timestamp) + zigzag(offset_delta)
                 + sized(record.key) + sized(record.value) + zigzag(len(record.headers))
                 + b"".join(sized(name.encode()) + sized(value) for name, value in record.headers))


def record_batch(records: Sequence[Record | bytes], **header: int) -> bytes:
    """One batch of format 2. Bytes stand for a record with that value. `header` overrides fields
    of Batch from `attributes` to `count`; attributes=1 compresses with gzip."""
    full = [one if isinstance(one, Record) else Record(one) for one in records]
    times = [one.timestamp for one in full] or [0]
    fields = {"attributes": 0, "last_offset_delta": len(full) - 1, "base_timestamp": times[0],
              "max_timestamp": max(times), "producer_id": -1, "producer_epoch": -1,
              "base_sequence": -1, "count": len(full)} | header
    compress = CODECS.get(fields["attributes"] & 7, CODECS[0])[0]
    checked = struct.pack(">" + CHECKED_HEADER, *fields.values()) + compress(b"".join(
        encode_record(one, delta, fields["base_timestamp"]) for delta, one in enumerate(full)))
    return struct.pack(">qiibI", 0, len(checked) + 9, -1, 2, crc32c(checked)) + checked


def parse_record(cursor: Cursor, batch: Batch) -> Record:
    def sized() -> bytes | None:
        return None if (length := cursor.zigzag()) < 0 else cursor.take(length)

    cursor.take(1)
    timestamp, offset = batch.base_timestamp + cursor.zigzag(), batch.base_offset + cursor.zigzag()
    key, value = sized(), sized()
    headers = tuple(((sized() or b"").decode(), sized()) for _ in range(cursor.zigzag()))
    assert cursor.left() == 0
    return Record(value, key, headers, batch.max_timestamp if batch.attributes & 8 else timestamp,
                  offset)


def parse_batches(data: bytes | None, check_crc: bool = True) -> list[Batch]:
    """The records of a Fetch response, which must be whole batches."""
    cursor, batches = Cursor(data or b""), []
    while cursor.left():
        base_offset, length, leader_epoch, magic, crc = cursor.unpack("qiibI")
        checked = Cursor(cursor.take(length - 9))
        assert magic == 2 and (not check_crc or crc == crc32c(checked.data))
        values = [base_offset, leader_epoch, *checked.unpack(CHECKED_HEADER), []]
        batch = Batch(*values)
        if codec := CODECS.get(batch.attributes & 7):
            body = Cursor(codec[1](checked.take(checked.left())))
            batch.records = [parse_record(Cursor(body.take(body.zigzag())), batch)
                             for _ in range(batch.count)]
            assert body.left() == 0
        batches.append(batch)
    return batches


def parse_records(data: bytes | None) -> list[Record]:
    return [record for batch in parse_batches(data) for record in batch.records]
