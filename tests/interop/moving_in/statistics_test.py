"""The verbs that show events and sizes, or set counts to 0, beside those of a real RabbitMQ."""

import contextlib
import dataclasses
import json
import os
import pathlib
import signal
import subprocess
from collections.abc import Iterator
from typing import Any

import pika
import pytest
import rabbitmq42
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import BUILD, wait_until

PORT = module_ports()
# The fields of RabbitMQ's events that say what an event is about.
SUBJECT = {"event", "name", "vhost", "user", "queue", "consumer_tag", "source_name",
           "destination_name", "routing_key"}


@dataclasses.dataclass
class Broker:
    port: int
    api: Management
    tool: list[Any]
    environment: dict[str, str] | None = None

    def run(self, line: str) -> str:
        return subprocess.run([*self.tool, *line.split()], env=self.environment, text=True,
                              stdout=subprocess.PIPE, check=True, timeout=600).stdout

    def connect(self, vhost: str = "/", password: str = "guest",
                user: str = "guest") -> pika.BlockingConnection:
        return pika.BlockingConnection(pika.ConnectionParameters(
            "127.0.0.1", self.port, vhost, pika.PlainCredentials(user, password)))


@pytest.fixture
def warren() -> Iterator[Broker]:
    with Node(PORT, settings={"warren.reactors": 2}) as node:
        node.wait()
        yield Broker(PORT, Management(PORT + 1),
                     [BUILD / "broker/rabbitmq-diagnostics", "--port", str(PORT + 1),
                      "--data-dir", node.data / "data"])


@pytest.fixture
def original(rabbit: rabbitmq42.RabbitMQ) -> Broker:
    return Broker(rabbit.port, Management(rabbit.port + 10000),
                  [rabbitmq42.PROGRAMS / "rabbitmq-diagnostics"], rabbit.environment())


@contextlib.contextmanager
def watched(broker: Broker, file: pathlib.Path, *options: str) -> Iterator[list[dict[str, Any]]]:
    """The list has the events of the block once that has ended."""
    def shows(mark: str) -> bool:
        broker.api.do("PUT", f"exchanges/%2F/{mark}", {"type": "direct"})
        broker.api.do("DELETE", f"exchanges/%2F/{mark}")
        return mark in file.read_text()

    events: list[dict[str, Any]] = []
    with file.open("w") as output, subprocess.Popen(
            [*broker.tool, "consume_event_stream", "--duration", "1200", *options],
            env=broker.environment, stdout=output, start_new_session=True) as stream:
        try:
            wait_until(lambda: shows("mark-begin"), 600, 0.3, "the first event")
            yield events
            wait_until(lambda: shows("mark-end"), 60, 0.3, "the last event")
        finally:
            os.killpg(stream.pid, signal.SIGKILL)  # RabbitMQ's tool is a script around Erlang
    # The last line may be cut short.
    lines = file.read_text().split("\n")[:-1]
    events += [json.loads(line) for line in lines if line.startswith("{") and "mark-" not in line]


def live_a_life(broker: Broker) -> None:
    for path, body in {"vhosts/life": {}, "users/ann": {"password": "first secret", "tags": ""},
                       "permissions/life/ann": {"configure": ".*", "write": ".*", "read": ".*"},
                       "policies/life/short": {"pattern": "", "definition": {"max-length": 5}},
                       "operator-policies/life/cap": {"pattern": "",
                                                      "definition": {"max-length": 9}},
                       "vhost-limits/life/max-queues": {"value": 9},
                       "parameters/federation-upstream/life/far": {
                           "value": {"uri": "amqp://ann:secret@127.0.0.1:1"}}
                       }.items():
        broker.api.do("PUT", path, body)
    broker.api.do("PUT", "users/ann", {"password": "second secret", "tags": "monitoring"})
    with pytest.raises(pika.exceptions.ProbableAuthenticationError):
        broker.connect("life", "first secret", "ann")
    with broker.connect("life", "second secret", "ann") as connection:
        channel = connection.channel()
        channel.exchange_declare("x", "topic")
        channel.queue_declare("q", durable=True)
        channel.queue_bind("q", "x", "a.*")
        channel.basic_cancel(channel.basic_consume("q", print, consumer_tag="reader"))
        channel.queue_delete("q")
        channel.exchange_delete("x")
    wait_until(lambda: not broker.api.get("vhosts/life/connections"))
    for path in ("policies/life/short", "operator-policies/life/cap", "permissions/life/ann",
                 "users/ann", "vhosts/life"):
        broker.api.do("DELETE", path)


def subjects(events: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Without the names of connections and channels, which have ports in them."""
    return [{key: value for key, value in event.items() if key in SUBJECT and "->" not in value}
            for event in events]


def test_events_are_those_of_rabbitmq(warren: Broker, original: Broker,
                                      tmp_path: pathlib.Path) -> None:
    with watched(warren, tmp_path / "ours") as ours:
        live_a_life(warren)
    with watched(original, tmp_path / "theirs") as theirs:
        live_a_life(original)
    assert "secret" not in json.dumps(ours)
    assert all({"node", "timestamp_in_ms"} <= event.keys() for event in ours)
    of_client = [event["event"] for event in ours
                 if event.get("name") in ("x", "q") or event["event"].startswith(
                     ("connection", "channel", "consumer", "binding"))]
    assert of_client == [
        "connection.created", "channel.created", "exchange.created", "queue.created",
        "binding.created", "consumer.created", "consumer.deleted", "binding.deleted",
        "queue.deleted", "exchange.deleted", "channel.closed", "connection.closed"]
    names = {event["event"] for event in ours}
    assert names <= {event["event"] for event in theirs}
    for name in names:
        assert any(wanted.items() <= mine.items()
                   for wanted in subjects(theirs) if wanted["event"] == name
                   for mine in subjects(ours)), name
    assert {"user.authentication.failure", "user.password.changed", "user.tags.set", "policy.set",
            "vhost.limits.set", "parameter.set", "policy.cleared", "permission.deleted",
            "operator.policy.cleared", "vhost.deleted"} <= names


def test_a_pattern_chooses_events_and_a_duration_ends_them(warren: Broker,
                                                           tmp_path: pathlib.Path) -> None:
    with watched(warren, tmp_path / "out", "--pattern", r"^(alarm|exchange)\.") as events:
        warren.connect().close()
        warren.run("set_vm_memory_high_watermark 0")
        warren.run("set_vm_memory_high_watermark 0.9")
    assert [(event["event"], event["source"]) for event in events] == [
        ("alarm.set", "memory"), ("alarm.cleared", "memory")]
    assert warren.run("consume_event_stream -d 1") == ""
    assert warren.api.ask("GET", "warren/node/events?from=1").body["gap"]
    assert warren.api.ask("GET", "warren/node/events?from=then").status == 400


def test_an_exchange_that_is_deleted_at_once_has_events(warren: Broker,
                                                        tmp_path: pathlib.Path) -> None:
    """Channels do not wait for each other, so their commands share a commit."""
    names = {f"brief-{number}" for number in range(20)}
    with watched(warren, tmp_path / "out") as events, warren.connect() as connection:
        channels = {name: (connection.channel(), connection.channel()) for name in names}
        for name, (declaring, deleting) in channels.items():
            declaring._impl.exchange_declare(name)  # with no-wait
            deleting._impl.exchange_delete(name)
        for pair in channels.values():
            for channel in pair:
                channel.basic_qos()
    assert {event["name"] for event in events if event["event"] == "exchange.created"} == names


def test_sizes_are_listed_as_rabbitmq_lists_them(warren: Broker, original: Broker) -> None:
    with warren.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for size in (0, 100, 101, 2_000_000):
            channel.basic_publish("", "nobody", bytes(size))
    ours, theirs = (json.loads(broker.run("message_size_stats --formatter json"))
                    for broker in (warren, original))
    assert [row["Message Size"] for row in ours] == [row["Message Size"] for row in theirs]
    assert [(row["Count"], row["Percentage"]) for row in ours if row["Count"]] == [
        (2, "50.00"), (1, "25.00"), (1, "25.00")]


def test_counts_begin_anew_and_messages_stay(warren: Broker) -> None:
    def published() -> list[int]:
        rows = map(warren.api.get, ("overview", "vhosts/%2F", "queues/%2F/q"))
        return [row.get("message_stats", {}).get("publish", 0) for row in rows]

    def logins() -> int:
        return int(warren.api.get("auth/attempts/warren@127.0.0.1")[0]["auth_attempts"])

    with warren.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("q", durable=True)
        for _ in range(3):
            channel.basic_publish("", "q", b"")
        warren.run("reset_stats_db")
        assert published() == [0, 0, 0]
        assert warren.api.get("overview")["churn_rates"]["queue_created"] == 0
        channel.basic_publish("", "q", b"")
        assert logins() > 0
        warren.run("reset_node_auth_attempt_metrics")
        assert (logins(), published()) == (0, [1, 1, 1])
        warren.run("reset_stats_db --all")
        assert published() == [0, 0, 0]
    assert warren.api.get("queues/%2F/q")["messages"] == 4
