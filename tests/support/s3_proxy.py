"""An HTTP proxy on loopback that makes an S3 server distant, slow, full or unreachable.

It passes the Host header on, so the server accepts a signature for the proxy's address.
"""

import contextlib
import dataclasses
import enum
import http.client
import http.server
import re
import ssl
import threading
import time
from typing import Any, Self

import timing
from certificates import Pair

PIECE_BYTES = 64 << 10  # of an upload with a limited rate
CHECKSUM = "x-amz-checksum-crc32c"
OWN_HEADERS = ("connection", "content-length", "expect", "transfer-encoding")


class Fault(enum.Enum):
    HANG = enum.auto()  # no response, until the fault ends and the connection is closed
    REFUSE = enum.auto()  # the connection is closed at once
    THROTTLE = enum.auto()  # 503 SlowDown
    FULL = enum.auto()  # uploads fail, and other requests succeed


@dataclasses.dataclass(frozen=True)
class Request:
    method: str
    path: str
    key_id: str


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: S3Proxy

    def handle(self) -> None:
        """Clients are killed, give up, and refuse the certificate."""
        self.upstream = http.client.HTTPConnection(*self.server.target, timeout=timing.HANG_S)
        with contextlib.closing(self.upstream), \
                contextlib.suppress(OSError, http.client.HTTPException):
            super().handle()

    def log_message(self, *_: Any) -> None:
        pass

    def read_body(self) -> bytes:
        length = int(self.headers.get("Content-Length", 0))
        pieces = []
        while length > 0 and (rate := self.server.bytes_per_second):
            pieces.append(self.rfile.read(min(length, PIECE_BYTES)))
            length -= PIECE_BYTES
            time.sleep(len(pieces[-1]) / rate)
        return b"".join([*pieces, self.rfile.read(max(length, 0))])

    def respond(self, status: int, headers: Any, body: bytes) -> None:
        self.send_response_only(status)
        for name, value in headers:
            if name.lower() not in OWN_HEADERS:
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def fail(self, status: int, code: str, message: str) -> None:
        self.respond(status, [("Content-Type", "application/xml")],
                     f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode())

    def serve(self) -> None:
        proxy, body = self.server, self.read_body()
        key = re.search(r"Credential=(\w+)", self.headers.get("Authorization", ""))
        proxy.requests.append(Request(self.command, self.path, key[1] if key else ""))
        time.sleep(proxy.delay_s)
        fault, is_upload = proxy.fault, self.command == "PUT"
        if fault in (Fault.HANG, Fault.REFUSE) or len(body) < int(
                self.headers.get("Content-Length", 0)):
            while proxy.fault is Fault.HANG:
                time.sleep(0.05)
            self.close_connection = True
        elif fault is Fault.THROTTLE:
            self.fail(503, "SlowDown", "Please reduce your request rate.")
        elif fault is Fault.FULL and is_upload:
            self.fail(507, "QuotaExceeded", "The bucket is full.")
        elif is_upload and proxy.discarded and re.search(proxy.discarded, self.path):
            # As Amazon S3 and Garage do. Otherwise the node adds an MD5 checksum.
            self.respond(200, [(CHECKSUM, self.headers.get(CHECKSUM, ""))], b"")
        else:
            self.upstream.request(self.command, self.path, body or None, {
                name: value for name, value in self.headers.items() if name.lower() != "expect"})
            response = self.upstream.getresponse()
            self.respond(response.status, response.getheaders(), response.read())

    do_GET = do_PUT = do_POST = do_DELETE = serve


class S3Proxy(http.server.ThreadingHTTPServer):
    """Its attributes may be changed at any time."""

    request_queue_size = 256

    def __init__(self, target: tuple[str, int], certificate: Pair | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.target = target
        self.endpoint = f"http{'s' if certificate else ''}://127.0.0.1:{self.server_port}"
        self.delay_s = 0.05  # before each response
        self.fault: Fault | None = None
        self.bytes_per_second = 0  # of each upload; 0 is no limit
        # Uploads whose paths match this are confirmed and dropped, so they cost the server no CPU.
        self.discarded = ""
        self.requests: list[Request] = []
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate.certfile, certificate.keyfile)
            self.socket = context.wrap_socket(self.socket, server_side=True,
                                              do_handshake_on_connect=False)

    def __enter__(self) -> Self:
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_: object) -> None:
        self.fault = Fault.REFUSE
        self.shutdown()
        self.server_close()
