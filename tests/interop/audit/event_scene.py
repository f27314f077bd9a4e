"""A sequence of operations that causes every kind of event, on Warren or on RabbitMQ.

As a program, it prints the headers that RabbitMQ 4.2 sends: the content of rabbitmq_events.txt."""

import contextlib
import dataclasses
import textwrap
import time
from collections.abc import Callable
from typing import Any

import import_paths
import pika
from management import Management
from port_blocks import reserve_ports
from rabbitmq42 import RabbitMQ

ALL = {"configure": ".*", "write": ".*", "read": ".*"}
POLICY = {"pattern": "^none$", "definition": {"max-length": 5}, "apply-to": "queues"}


@dataclasses.dataclass
class Message:
    key: str
    headers: dict[str, Any]
    properties: pika.BasicProperties
    body: bytes


def connect(port: int, user: str = "guest", password: str = "guest",
            vhost: str = "/") -> pika.BlockingConnection:
    return pika.BlockingConnection(pika.ConnectionParameters(
        "127.0.0.1", port, vhost, pika.PlainCredentials(user, password), heartbeat=0,
        client_properties={"connection_name": f"of {user}"}))


class Subscriber:
    """Collects the messages of an exchange."""

    def __init__(self, port: int, exchange: str = "amq.rabbitmq.event", **login: str) -> None:
        self.messages: list[Message] = []
        self.connection = connect(port, **login)
        channel = self.connection.channel()
        queue = channel.queue_declare("", exclusive=True).method.queue
        channel.queue_bind(queue, exchange, "#")
        channel.basic_consume(queue, self.on_message, auto_ack=True)

    def on_message(self, _: Any, method: Any, properties: Any, body: bytes) -> None:
        self.messages.append(Message(method.routing_key, properties.headers, properties, body))

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        deadline = time.monotonic() + 30
        while not condition():
            assert time.monotonic() < deadline, f"no {what}: {[m.key for m in self.messages[-50:]]}"
            self.connection.process_data_events(0.05)

    def find(self, key: str, **headers: object) -> list[Message]:
        return [m for m in self.messages if m.key == key
                and all(m.headers.get(name) == value for name, value in headers.items())]

    def wait_for(self, key: str, **headers: object) -> Message:
        self.wait_until(lambda: self.find(key, **headers), f"{key} {headers}")
        return self.find(key, **headers)[0]

    def close(self) -> None:
        self.connection.close()


def use_amqp(port: int) -> None:
    with contextlib.suppress(pika.exceptions.AMQPConnectionError):
        connect(port, "ann", "wrong", "scene")
    with connect(port, "ann", "second", "scene") as connection:
        channel = connection.channel()
        channel.exchange_declare("x", "topic", durable=True, arguments={"alternate-exchange": "y"})
        for _ in range(2):
            channel.queue_declare("q", durable=True, arguments={"x-max-length": 7})
            channel.queue_bind("q", "x", "k", {"a": "b"})
        channel.basic_cancel(channel.basic_consume("q", print, consumer_tag="c"))
        channel.queue_purge("q")
        channel.queue_unbind("q", "x", "k", {"a": "b"})
        channel.queue_delete("q")
        channel.exchange_delete("x")
        channel.queue_declare("mine", exclusive=True)


def play(port: int, api: Management) -> None:
    """Its last event is the user.deleted of ann."""
    settings = {
        "permissions/scene/ann": ALL,
        "topic-permissions/scene/ann": {"exchange": "amq.topic", "write": ".*", "read": ".*"},
        "policies/scene/p": POLICY,
        "operator-policies/scene/o": POLICY,
        "global-parameters/g": {"value": "v"},
        "vhost-limits/scene/max-queues": {"value": 9},
        "user-limits/ann/max-channels": {"value": 9},
    }
    api.do("PUT", "vhosts/scene", {})
    api.do("PUT", "vhosts/scene", {"description": "d", "tags": "t"})
    api.do("PUT", "users/ann", {"password": "first", "tags": "management"})
    api.do("PUT", "users/ann", {"password": "second", "tags": "monitoring"})
    for path, body in settings.items():
        api.do("PUT", path, body)
    use_amqp(port)
    api.do("PUT", "queues/scene/governed", {"durable": True})
    api.do("PUT", "policies/scene/governs", POLICY | {"pattern": "^governed$"})
    api.do("DELETE", "policies/scene/governs")
    for path in settings:
        api.do("DELETE", path)
    api.do("PUT", "users/ann", {"password_hash": "", "tags": "monitoring"})
    api.do("DELETE", "vhosts/scene")
    api.do("DELETE", "users/ann")


def shapes(messages: list[Message]) -> dict[str, set[str]]:
    """For each routing key, its headers as "name:type"."""
    found: dict[str, set[str]] = {}
    for message in messages:
        found.setdefault(message.key, set()).update(
            f"{name}:{type(value).__name__}" for name, value in message.headers.items())
    return found


def main() -> None:
    port = reserve_ports()
    with RabbitMQ(port, ["rabbitmq_event_exchange"]):
        events = Subscriber(port)
        play(port, Management(port + 10000))
        events.wait_for("user.deleted", name="ann")
    for key, headers in sorted(shapes(events.messages).items()):
        print(textwrap.fill(" ".join([key, *sorted(headers)]), 100, subsequent_indent="  ",
                            break_on_hyphens=False))


if __name__ == "__main__":
    main()
