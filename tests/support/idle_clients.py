"""AMQP clients that log in, open a channel and then do nothing: thousands of them, cheaply."""

import socket
import struct

PATIENCE = 60  # s, for each answer
HEADER = b"AMQP\x00\x00\x09\x01"


def short(text):
    return bytes([len(text)]) + text


def long(data):
    return struct.pack(">I", len(data)) + data


def method(channel, class_id, method_id, arguments):
    payload = struct.pack(">HH", class_id, method_id) + arguments
    return struct.pack(">BHI", 1, channel, len(payload)) + payload + b"\xce"


def table(**fields):
    """Of texts, booleans and tables."""
    data = b""
    for name, value in fields.items():
        data += short(name.replace("__", ".").encode())
        if isinstance(value, bool):
            data += b"t" + bytes([value])
        elif isinstance(value, bytes):
            data += b"F" + value
        else:
            data += b"S" + long(value.encode())
    return long(data)


# What a client library says of itself, as a rule.
PROPERTIES = table(
    product="Idle clients", version="1.0", platform="Python", information="tests/support",
    capabilities=table(authentication_failure_close=True, basic__nack=True,
                       connection__blocked=True, consumer_cancel_notify=True,
                       publisher_confirms=True))


class Refused(Exception):
    """The node closed the connection, or said why."""


class IdleClient:
    """`address`: host and port, or the path of a Unix socket."""

    def __init__(self, address, source=None, user=b"guest", password=b"guest", channel=True):
        if isinstance(address, str):
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.settimeout(PATIENCE)
            self.socket.connect(address)
        else:
            self.socket = socket.create_connection(
                address, timeout=PATIENCE, source_address=(source, 0) if source else None)
        try:
            self.log_in(user, password)
            if channel:
                self.open_channel()
        except BaseException:
            self.socket.close()
            raise

    def log_in(self, user, password):
        self.socket.sendall(HEADER)
        self.expect(10, 10)
        response = b"\x00" + user + b"\x00" + password
        self.socket.sendall(
            method(0, 10, 11, PROPERTIES + short(b"PLAIN") + long(response) + short(b"en_US")))
        channel_max, frame_max = struct.unpack(">HI", self.expect(10, 30)[:6])
        self.socket.sendall(method(0, 10, 31, struct.pack(">HIH", channel_max, frame_max, 0)) +
                            method(0, 10, 40, short(b"/") + short(b"") + b"\x00"))
        self.expect(10, 41)

    def open_channel(self):
        self.socket.sendall(method(1, 20, 10, short(b"")))
        self.expect(20, 11)

    def expect(self, class_id, method_id):
        """The arguments of that method, which is to come next."""
        size = struct.unpack(">I", self.read(7)[3:])[0]
        payload = self.read(size + 1)
        if struct.unpack(">HH", payload[:4]) != (class_id, method_id):
            raise Refused(payload[7:-5].decode(errors="replace"))
        return payload[4:-1]

    def read(self, size):
        data = b""
        while len(data) < size:
            try:
                more = self.socket.recv(size - len(data))
            except ConnectionError as error:
                raise Refused(str(error)) from error
            if not more:
                raise Refused("closed without a word")
            data += more
        return data

    def close(self):
        self.socket.close()
