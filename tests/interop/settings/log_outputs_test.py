"""JSON and templates in each output of the log, and syslog servers that work, stop and stall."""

import contextlib
import json
import queue
import re
import socket
import ssl
import threading

import pika
import pytest
from certificates import Authority
from one_node import Node
from port_blocks import module_ports
from warren_cluster import wait_until
from web_session import send

PORT, SYSLOG = module_ports(), module_ports() + 4
TIME = r"\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d\.\d{6}[+-]\d\d:\d\d"
TCP = {"log.syslog": "true", "log.syslog.port": SYSLOG, "log.syslog.transport": "tcp"}


def log_warning(user):
    """A refused login is logged with the user's name."""
    reply = send(PORT + 1, "POST", "/api/session", body={"username": user, "password": "x"})
    assert reply.status == 401


class StreamServer:
    """Takes messages with octet counting from one connection after another."""

    def __init__(self, context=None, reads=True):
        self.listener = socket.create_server(("127.0.0.1", SYSLOG))
        self.listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        self.context, self.connection = context, None
        self.messages = queue.Queue()
        self.reads = threading.Event()
        if reads:
            self.reads.set()
        self.thread = threading.Thread(target=self.serve, daemon=True)
        self.thread.start()

    def serve(self):
        self.reads.wait()
        with contextlib.suppress(OSError):
            while True:
                self.connection = self.listener.accept()[0]
                with contextlib.suppress(OSError):
                    self.read()

    def read(self):
        if self.context:
            self.connection = self.context.wrap_socket(self.connection, server_side=True)
        with self.connection, self.connection.makefile("rb") as stream:
            length = b""
            while byte := stream.read(1):
                if byte == b" ":
                    self.messages.put(stream.read(int(length)).decode())
                length = b"" if byte == b" " else length + byte

    def until(self, text):
        """All messages up to the first that contains the text."""
        messages = [self.messages.get(timeout=60)]
        while text not in messages[-1]:
            messages.append(self.messages.get(timeout=60))
        return messages

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.reads.set()
        for end in filter(None, (self.listener, self.connection)):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)
        self.thread.join()
        self.listener.close()


def test_each_output_has_its_own_format(tmp_path):
    settings = {
        "log.console.formatter": "json",
        "log.file.formatter.plaintext.format": "$level|$time|$nothing|$pid|$msg",
        "log.file.formatter.level_format": "uc4", "log.file.formatter.time_format": "epoch_secs",
        "log.exchange": "true", "log.exchange.formatter": "json",
        "log.exchange.formatter.time_format": "epoch_usecs",
        "log.exchange.formatter.json.field_map": "verbosity:v msg:message time:ts *:-",
        "log.exchange.formatter.json.verbosity_map": "debug:2 info:1 *:-1"}
    console = tmp_path / "console"
    with console.open("w") as stderr, Node(PORT, settings=settings, stderr=stderr) as node:
        node.wait()
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT)) as connection:
            channel = connection.channel()
            channel.queue_declare("log", exclusive=True)
            channel.queue_bind("log", "amq.rabbitmq.log", "warning")
            log_warning('a"b\nü')
            published = json.loads(next(channel.consume("log", inactivity_timeout=30))[2])
        assert list(published) == ["v", "message", "ts"]
        assert published["v"] == -1 and published["ts"] > 1e15
        assert re.search(r"(?m)^WARN\|\d{10}\.\d{6}\|\|<\w+>\|HTTP API: refused",
                         node.log.read_text())
    records = [json.loads(line) for line in console.read_text().splitlines()]
    assert all(list(record) == ["time", "level", "msg", "pid"] for record in records)
    assert all(re.fullmatch(TIME, record["time"]) for record in records)
    assert any(record["level"] == "warning" and 'a"b\\012ü' in record["msg"] for record in records)
    assert records[-1]["msg"] == "stopped"


def test_udp_keeps_the_lines_until_the_server_starts():
    settings = {"log.syslog.level": "warning", "log.syslog.port": SYSLOG,
                "log.syslog.facility": "local3"}
    with Node(PORT, settings=settings) as node, socket.socket(type=socket.SOCK_DGRAM) as server:
        node.wait()
        log_warning("early")
        wait_until(lambda: "cannot send the log to the syslog server" in node.log.read_text())
        server.bind(("127.0.0.1", SYSLOG))
        server.settimeout(60)
        while "'early'" not in (message := server.recv(65536).decode()):
            assert message.startswith("<156>")
        assert re.match(rf"<156>[A-Z][a-z]{{2}} [ \d]\d [\d:]{{8}} \S+ "
                        rf"warren-server\[{node.process.pid}\]: HTTP API: refused", message)


def test_tcp_loses_no_line_when_the_server_restarts_or_the_node_stops():
    settings = {**TCP, "log.syslog.protocol": "rfc5424", "log.syslog.identity": "shop",
                "log.syslog.formatter": "json", "log.syslog.host": "localhost"}
    with Node(PORT, settings=settings) as node:
        with StreamServer() as server:
            node.wait()
            first = server.until("serves clients")[0]
        header = re.match(rf"<30>1 {TIME} \S+ shop {node.process.pid} - - ", first)
        assert json.loads(first[header.end():])["msg"].startswith("Warren ")
        for number in range(3):
            log_warning(f"meanwhile-{number}")
        with StreamServer() as server:
            messages = "\n".join(server.until("meanwhile-2"))
            assert re.findall(r"meanwhile-(\d).*", messages) == list("012")
            node.process.terminate()
            server.until('"stopped"')
            assert node.process.wait(60) == 0


def test_a_stalled_server_delays_nothing_and_learns_how_many_lines_are_missing():
    with StreamServer(reads=False) as server, Node(PORT, settings=TCP) as node:
        node.wait()
        # More than the queue and the kernel's largest send buffer hold together.
        for number in range(700):
            log_warning(f"line-{number}-" + "x" * 15000)
        server.reads.set()

        def has_caught_up():
            log_warning("last")
            with server.messages.mutex:
                return any("'last'" in message for message in server.messages.queue)
        wait_until(has_caught_up, 60, interval=0.5)
        text = "\n".join(server.until("'last'"))
        numbers = [int(number) for number in re.findall(r"line-(\d+)-", text)]
        missing = sum(map(int, re.findall(r"(\d+) lines are missing here", text)))
        assert numbers == sorted(numbers) and missing >= 700 - len(set(numbers)) > 0


@pytest.mark.parametrize("is_trusted", [True, False])
def test_tls_verifies_the_server(tmp_path, is_trusted):
    authority = Authority(tmp_path)
    own = (authority if is_trusted else Authority(tmp_path, "other")).issue("server")
    client = authority.issue("node")
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=client.cacertfile)
    context.load_cert_chain(own.certfile, own.keyfile)
    context.verify_mode = ssl.CERT_REQUIRED
    settings = {**TCP, "log.syslog.transport": "tls", **client.settings("log.syslog.ssl_options")}
    with StreamServer(context) as server, Node(PORT, settings=settings) as node:
        node.wait()
        if is_trusted:
            node.process.terminate()
            assert server.until("- - stopped")[0].startswith("<30>1 ")
            assert node.process.wait(60) == 0
        else:
            wait_until(lambda: re.search("syslog server at .*certificate", node.log.read_text()))
            assert server.messages.empty()
