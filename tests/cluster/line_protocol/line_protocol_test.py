"""A protocol and an authentication back end that are not part of the broker, on a real node."""

import contextlib
import json
import select
import socket
import subprocess

import pika
import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import BUILD, CTL, REACTORS, wait_until

PORT = module_ports()
HTTP_PORT, LINE_PORT = PORT + 1, PORT + 31
SERVER = BUILD / "tests" / "cluster" / "line_protocol" / "warren-server-line"


class LineClient:
    def __init__(self):
        self.socket = socket.create_connection(("127.0.0.1", LINE_PORT), timeout=30)
        self.lines = self.socket.makefile()

    def send(self, *lines):
        self.socket.sendall("".join(line + "\n" for line in lines).encode())
        return self

    def read(self, count=1):
        return [self.lines.readline().rstrip("\n") for _ in range(count)]


def log_in(user="anna"):
    client = LineClient().send(f"LOGIN {user} directory /")
    assert client.read() == ["OK"]
    return client


def warrenctl(*arguments):
    return subprocess.run([CTL, "--node", f"127.0.0.1:{HTTP_PORT}", "--silent", *arguments],
                          check=True, capture_output=True, text=True, timeout=60).stdout


def http(path, user, password="directory", body=None, method=None):
    """Returns the status and the parsed body."""
    api = Management(HTTP_PORT, f"{user}:{password}")
    answer = api.ask(method or ("POST" if body else "GET"), path, body)
    return answer.status, answer.body if answer.status < 400 else None


def accepts_clients():
    with contextlib.suppress(ConnectionRefusedError):
        return LineClient()


@contextlib.contextmanager
def started(**settings):
    with Node(PORT, server=SERVER, settings={"warren.reactors": REACTORS, **settings},
              stderr=None) as node:
        wait_until(accepts_clients, 60, what="the line protocol's listener").socket.close()
        yield node
    assert node.process.returncode == 0


def test_a_client_publishes_consumes_is_listed_and_is_closed_by_warrenctl():
    with started():
        client = LineClient().send("LOGIN anna directory /", "DECLARE jobs", "PUBLISH jobs one",
                                   "PUBLISH jobs two words")
        assert client.read(4) == ["OK", "OK", "CONFIRMED", "CONFIRMED"]
        assert client.send("CONSUME jobs").read(3) == ["OK", "MESSAGE 1 one", "MESSAGE 2 two words"]
        assert client.send("ACK 1", "DECLARE jobs").read() == ["OK"]

        rows = [row.split("\t") for row in
                warrenctl("list_connections", "name", "user", "protocol").splitlines()]
        (name,) = [row[0] for row in rows if row[1:] == ["anna", "line"]]
        assert warrenctl("list_consumers", "queue_name").split() == ["jobs"]
        warrenctl("close_connection", name, "enough")
        assert client.read(2) == ["CLOSED CONNECTION_FORCED - enough", ""]

        assert log_in().send("CONSUME jobs").read(2) == ["OK", "MESSAGE 1 two words"]


def test_the_back_end_decides_about_passwords_vhosts_and_queues():
    with started():
        warrenctl("add_vhost", "forbidden")
        assert LineClient().send("LOGIN anna wrong /").read() == [
            "CLOSED ACCESS_REFUSED - login refused"]
        assert LineClient().send("LOGIN anna directory forbidden").read() == [
            "CLOSED NOT_ALLOWED - access to vhost 'forbidden' refused for user 'anna'"]
        assert log_in().send("DECLARE forbidden").read()[0].startswith(
            "CLOSED ACCESS_REFUSED - configure access to queue 'forbidden'")


def test_a_login_that_hangs_delays_neither_other_logins_nor_the_shutdown():
    with started():
        waiting = [LineClient().send("LOGIN unreachable directory /") for _ in range(4)]
        assert log_in().send("DECLARE jobs").read() == ["OK"]
        assert select.select([client.socket for client in waiting], [], [], 0)[0] == []
    for client in waiting:
        assert "shutdown" in client.read()[0]


def test_amqp_and_http_use_the_same_back_end():
    with started():
        warrenctl("add_vhost", "forbidden")
        warrenctl("set_permissions", "-p", "forbidden", "guest", ".*", ".*", ".*")
        login = pika.PlainCredentials("anna", "directory")
        with pika.BlockingConnection(
                pika.ConnectionParameters("127.0.0.1", PORT, credentials=login)) as connection:
            channel = connection.channel()
            channel.queue_declare("jobs", durable=True)
            channel.basic_publish("", "jobs", b"from AMQP")
            assert log_in().send("CONSUME jobs").read(2) == ["OK", "MESSAGE 1 from AMQP"]

        # The catalog's user of the same name may do everything, which must not matter.
        assert http("whoami", "guest")[1]["is_internal_user"] is False
        assert [vhost["name"] for vhost in http("vhosts", "guest")[1]] == ["/"]
        for path, status in (("%2F/allowed", 201), ("%2F/forbidden", 401), ("forbidden/q", 401)):
            answer = http(f"queues/{path}", "guest", body={"durable": True}, method="PUT")
            assert answer[0] == status
        assert http("queues/%2F/allowed/messages", "guest")[0] == 200
        assert http("queues/%2F/forbidden/messages", "guest")[0] == 401


def test_a_local_shovel_needs_no_tcp_listener():
    with started(**{"listeners.tcp": "none"}):
        with pytest.raises(ConnectionRefusedError):
            socket.create_connection(("127.0.0.1", PORT))
        client = log_in().send("DECLARE from", "DECLARE to", "PUBLISH from moved")
        assert client.read(3) == ["OK", "OK", "CONFIRMED"]
        warrenctl("set_parameter", "shovel", "local", json.dumps(
            {"src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}))
        assert client.send("CONSUME to").read(2) == ["OK", "MESSAGE 1 moved"]
        names = warrenctl("list_connections", "name")
        assert names.count("-> in-process:warren@127.0.0.1") == 2
