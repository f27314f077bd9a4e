"""Nodes with authentication settings, and their clients."""

import contextlib
import re
import ssl
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping
from typing import Any

import pika
from certificates import Authority
from console_blocks import commands_of, matches
from one_node import Node
from packages import ROOT
from port_blocks import reserve_ports
from warren_cluster import BUILD, wait_until

SHARED_PORT = reserve_ports()  # of a module's node
OWN_PORT = reserve_ports()  # of a single test's node
TLS_PORT = OWN_PORT + 3
Settings = Mapping[str, object]


@contextlib.contextmanager
def running(settings: Settings, port: int = OWN_PORT, **environment: object) -> Iterator[Node]:
    all_settings = {"prometheus.tcp.port": "none", "warren.queue_groups": 1, **settings}
    with Node(port, settings=all_settings, environment=environment, stderr=None) as node:
        wait_until(lambda: "serves clients" in log_of(node) or not node.lives(), 60)
        assert node.lives(), node.last_words()
        yield node
    assert node.process.returncode == 0


def failed_start(settings: Settings) -> str:
    with Node(OWN_PORT, settings=settings, stderr=subprocess.PIPE, text=True) as node:
        said: str = node.process.communicate(timeout=30)[1]
    assert node.process.returncode > 0
    return said


def examples_of(page: str, language: str = "ini") -> list[str]:
    text = (ROOT / "docs/production" / page).read_text()
    return re.findall(rf"(?s)```{language}\n(.*?)```", text)


def run_example(node: Node, block: str, **placeholders: str) -> None:
    """Runs the commands of a console block of the manual, and compares their output."""
    local = {"sudo warrenctl": f"{BUILD}/broker/warrenctl --data-dir {node.data}/data",
             "http://localhost:15672": f"--noproxy '*' http://127.0.0.1:{node.port + 1}"}
    for shown, actual in (local | placeholders).items():
        block = block.replace(shown, actual)
    commands = commands_of(f"```console\n{block}")
    assert commands
    for command in commands:
        output = subprocess.check_output(command.text, shell=True, text=True, timeout=60)
        assert matches(command.output, output), output


def log_of(node: Node) -> str:
    return node.log.read_text() if node.log.exists() else ""


def ctl(node: Node, *arguments: str) -> str:
    command = [BUILD / "broker/warrenctl", "--data-dir", node.data / "data", *arguments]
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout


def connect(node: Node, user: str, password: str, vhost: str = "/") -> Any:
    credentials = pika.PlainCredentials(user, password)
    return pika.BlockingConnection(
        pika.ConnectionParameters("127.0.0.1", node.port, vhost, credentials))


def login(node: Node, user: str, password: str, vhost: str = "/") -> int:
    """200, or the reply code with which the node closed the connection."""
    try:
        connect(node, user, password, vhost).close()
    except pika.exceptions.AMQPConnectionError as error:
        return int(re.findall(r"\((\d{3})\)", str(error))[0])
    return 200


def refusal(node: Node, user: str, password: str) -> str:
    """The log's reason for a login that must be refused."""
    before = len(log_of(node))
    assert login(node, user, password) == 403
    line = rf"login of user '{re.escape(user)}' refused: (.*)\n"
    return str(wait_until(lambda: re.findall(line, log_of(node)[before:]))[-1])


def may(connection: Any, method: str, *arguments: object) -> bool:
    channel = connection.channel()
    channel.confirm_delivery()
    try:
        getattr(channel, method)(*arguments)
    except pika.exceptions.ChannelClosedByBroker as error:
        if error.reply_code != 403:
            raise
        return False
    channel.close()
    return True


def may_publish(connection: Any, key: str, *copies: str) -> bool:
    properties = pika.BasicProperties(headers={"CC": list(copies)})
    return may(connection, "basic_publish", "amq.topic", key, b"", properties)


def status_with_token(node: Node, path: str, token: str) -> int:
    request = urllib.request.Request(f"http://127.0.0.1:{node.port + 1}/api/{path}",
                                     headers={"Authorization": f"Bearer {token}"})
    try:
        with urllib.request.urlopen(request, timeout=30) as reply:
            return int(reply.status)
    except urllib.error.HTTPError as error:
        return error.code


def tls_settings(authority: Authority, verify: str = "verify_peer") -> Settings:
    return {"listeners.ssl.default": f"127.0.0.1:{TLS_PORT}", "ssl_options.verify": verify,
            "ssl_options.fail_if_no_peer_cert": "false",
            **authority.issue("server").settings("ssl_options"),
            "auth_mechanisms.1": "PLAIN", "auth_mechanisms.2": "EXTERNAL"}


def external(context: ssl.SSLContext | None) -> pika.BlockingConnection:
    return pika.BlockingConnection(pika.ConnectionParameters(
        "127.0.0.1", TLS_PORT if context else OWN_PORT,
        credentials=pika.credentials.ExternalCredentials(),
        ssl_options=pika.SSLOptions(context) if context else None))
