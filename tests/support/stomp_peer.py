"""A small STOMP client for exact control over frames. It neither adds nor removes escapes."""

import dataclasses
import itertools
import socket


@dataclasses.dataclass
class Frame:
    command: str
    headers: dict[str, str]
    body: bytes


def encode(command: str, body: bytes = b"", **headers: object) -> bytes:
    """An underscore in a header's name stands for a hyphen."""
    lines = "".join(f"{name.replace('_', '-')}:{value}\n" for name, value in headers.items())
    return f"{command}\n{lines}\n".encode() + body + b"\0"


class Peer:
    def __init__(self, address: tuple[str, int]) -> None:
        self.socket = socket.create_connection(address, timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")
        self.skipped: list[Frame] = []
        self.receipt_ids = itertools.count()

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def write(self, command: str, body: bytes = b"", **headers: object) -> None:
        self.socket.sendall(encode(command, body, **headers))

    def read(self) -> Frame:
        while (command := self.input.readline()) == b"\n":
            pass
        assert command, "the connection was closed"
        headers: dict[str, str] = {}
        while line := self.input.readline()[:-1]:
            name, value = line.decode().split(":", 1)
            assert name not in headers, f"{name} is repeated"
            headers[name] = value
        body = self.input.read(int(headers.get("content-length", 0)))
        assert self.input.read(2) == b"\0\n"
        return Frame(command.decode().strip(), headers, body)

    def expect(self, command: str) -> Frame:
        """Returns the next frame of that kind, and keeps others for later."""
        for index, frame in enumerate(self.skipped):
            if frame.command == command:
                return self.skipped.pop(index)
        while (frame := self.read()).command != command:
            assert frame.command != "ERROR", frame
            self.skipped.append(frame)
        return frame

    def call(self, command: str, body: bytes = b"", **headers: object) -> None:
        """Writes a frame and waits for its receipt."""
        receipt = str(next(self.receipt_ids))
        self.write(command, body, receipt=receipt, **headers)
        assert self.expect("RECEIPT").headers["receipt-id"] == receipt

    def messages(self, count: int) -> list[Frame]:
        return [self.expect("MESSAGE") for _ in range(count)]

    def bodies(self, count: int) -> list[bytes]:
        return [message.body for message in self.messages(count)]

    def fatal_error(self) -> dict[str, str]:
        """Returns the headers of an ERROR that ends the connection."""
        error = self.expect("ERROR")
        assert self.input.read() == b""
        return error.headers

    def drain(self, destination: str) -> list[bytes]:
        """Consumes everything in a queue, up to a marker that it sends itself."""
        self.call("SEND", b"marker", destination=destination)
        self.call("SUBSCRIBE", destination=destination, id="drain")
        bodies = list(iter(lambda: self.expect("MESSAGE").body, b"marker"))
        self.call("UNSUBSCRIBE", id="drain")
        return bodies
