"""One end of a federation link: a vhost of a Warren cluster or of RabbitMQ."""

import contextlib
import dataclasses
from typing import Any
from urllib.parse import quote

import pika
import timing
from management import Management
from pika.adapters.blocking_connection import BlockingChannel
from warren_cluster import HTTP_OFFSET, wait_until

Row = dict[str, Any]
RABBITMQ_PLUGINS = ("rabbitmq_federation", "rabbitmq_federation_management")


def escaped(name: str) -> str:
    return quote(name, safe="")


@dataclasses.dataclass
class Message:
    body: bytes
    exchange: str
    routing_key: str
    properties: pika.BasicProperties


class Site:
    """`port` is the AMQP port of one node. Keyword arguments stand for RabbitMQ's keys, with `_` in
    place of `-`."""

    def __init__(self, port: int, vhost: str, host: str = "127.0.0.1") -> None:
        self.port, self.vhost, self.host = port, vhost, host
        self.api = Management(port + HTTP_OFFSET, host=host)
        self.connections: list[pika.BlockingConnection] = []
        self.shared_channel: BlockingChannel | None = None

    def create(self) -> Site:
        self.api.do("PUT", self.path("vhosts"), {})
        self.api.do("PUT", self.path("permissions", "guest"),
                    dict.fromkeys(("configure", "write", "read"), ".*"))
        return self

    def close(self) -> None:
        for connection in self.connections:
            with contextlib.suppress(pika.exceptions.AMQPError):  # its node may have been killed
                connection.close()
        self.connections, self.shared_channel = [], None

    def delete(self) -> None:
        self.close()
        self.api.ask("DELETE", self.path("vhosts"))

    def path(self, resource: str, *names: str) -> str:
        """For example, path("queues", "q") is "queues/VHOST/q"."""
        return "/".join([resource, *map(escaped, (self.vhost, *names))])

    @property
    def uri(self) -> str:
        return f"amqp://guest:guest@{self.host}:{self.port}/{escaped(self.vhost)}"

    @property
    def cluster_name(self) -> str:
        return str(self.api.get("cluster-name")["name"])

    @property
    def cluster_id(self) -> str:
        """As a hop records it. RabbitMQ reports none, so there it is the name."""
        with self.connect() as connection:
            properties = connection._impl.server_properties
        return str(properties.get("warren.cluster_id", properties["cluster_name"]))

    def connect(self) -> pika.BlockingConnection:
        """The connection is closed with the site."""
        self.connections.append(pika.BlockingConnection(
            pika.ConnectionParameters(self.host, self.port, self.vhost, heartbeat=0)))
        return self.connections[-1]

    @property
    def channel(self) -> BlockingChannel:
        """A channel in confirm mode, which is replaced after an error has closed it."""
        if self.shared_channel is None or not self.shared_channel.is_open:
            self.shared_channel = self.connect().channel()
            self.shared_channel.confirm_delivery()
        return self.shared_channel

    def set_upstream(self, name: str, uri: Site | str | list[str], **keys: object) -> None:
        """Unless `reconnect_delay` is given, its links reconnect after one second."""
        value = {"uri": uri.uri if isinstance(uri, Site) else uri, "reconnect-delay": 1}
        self.api.do("PUT", self.path("parameters/federation-upstream", name),
                    {"value": value | with_hyphens(keys)})

    def upstream(self, name: str) -> Row:
        return dict(self.api.get(self.path("parameters/federation-upstream", name))["value"])

    def delete_upstream(self, name: str) -> None:
        self.api.do("DELETE", self.path("parameters/federation-upstream", name))

    def set_upstream_set(self, name: str, members: list[Row]) -> None:
        self.api.do("PUT", self.path("parameters/federation-upstream-set", name),
                    {"value": members})

    def set_policy(self, name: str, pattern: str, apply_to: str = "all", priority: int = 0,
                   **definition: object) -> None:
        """Without a definition, it federates with all upstreams."""
        self.api.do("PUT", self.path("policies", name), {
            "pattern": pattern, "apply-to": apply_to, "priority": priority,
            "definition": with_hyphens(definition) or {"federation-upstream-set": "all"}})

    def delete_policy(self, name: str) -> None:
        self.api.do("DELETE", self.path("policies", name))

    def set_shovel(self, name: str, **keys: object) -> None:
        """An end without a URI is this vhost."""
        local = f"amqp:///{escaped(self.vhost)}"
        value = {"src-uri": local, "dest-uri": local, "reconnect-delay": 0.2}
        self.api.do("PUT", self.path("parameters/shovel", name),
                    {"value": value | with_hyphens(keys)})

    def wait_for_shovel(self, state: str = "running") -> Row:
        return dict(wait_until(
            lambda: next((row for row in self.api.get(self.path("shovels"))
                          if row["state"] == state), None), what=f"a shovel that is {state}"))

    def links(self) -> list[Row]:
        return list(self.api.get(self.path("federation-links")))

    def wait_for_links(self, count: int = 1, status: str = "running",
                       timeout: float = timing.HANG_S) -> list[Row]:
        """Waits until exactly `count` links have the status, and returns them."""
        rows: list[Row] = []

        def have_status() -> bool:
            rows[:] = self.links()
            return sum(row["status"] == status for row in rows) == count

        try:
            wait_until(have_status, timeout, 0.1, f"{count} links with the status {status}")
        except AssertionError as error:
            raise AssertionError(f"{error}; the links are {rows[:10]}") from None
        return [row for row in rows if row["status"] == status]

    def wait_for_cleanups(self) -> None:
        """Returns when the cluster has cleaned up after a link that is removed now, and so has had
        time for those that were removed earlier."""
        probe = Site(self.port, f"{self.vhost}-probe", self.host).create()
        probe.set_upstream("itself", probe, exchange="amq.fanout")
        probe.set_policy("probe", "^amq.direct$")
        probe.wait_for_links()
        probe.delete_policy("probe")
        wait_until(lambda: not probe.names("queues"), what="the cleanup")
        probe.delete()

    def names(self, resource: str) -> list[str]:
        """Of the vhost's "queues" or "exchanges"."""
        return sorted(row["name"] for row in self.api.get(self.path(resource)))

    def bindings(self, source: str) -> list[Row]:
        """Empty if the exchange does not exist."""
        answer = self.api.ask("GET", self.path("exchanges", source, "bindings", "source"))
        return list(answer.body) if answer.status == 200 else []

    def wait_for_binding(self, source: str, key: str) -> Row:
        """Waits until a link has bound the key to this upstream's exchange."""
        return dict(wait_until(
            lambda: next((row for row in self.bindings(source) if row["routing_key"] == key
                          and row["destination"].startswith("federation: ")), None),
            interval=0.1, what=f"a link's binding of '{key}' to '{source}'"))

    def bound_queue(self, queue: str, exchange: str, key: str = "#",
                    exchange_type: str = "topic") -> None:
        """Declares a durable exchange and a durable queue, and binds them."""
        self.channel.exchange_declare(exchange, exchange_type, durable=True)
        self.channel.queue_declare(queue, durable=True)
        self.channel.queue_bind(queue, exchange, key)

    def publish(self, exchange: str, key: str, *bodies: bytes, **properties: Any) -> None:
        """The messages are persistent, and confirmed when it returns."""
        for body in bodies:
            self.channel.basic_publish(exchange, key, body,
                                       pika.BasicProperties(**{"delivery_mode": 2} | properties))

    def depth(self, queue: str) -> int:
        """The number of ready messages."""
        return int(self.channel.queue_declare(queue, passive=True).method.message_count)

    def consumers(self, queue: str) -> int:
        return int(self.channel.queue_declare(queue, passive=True).method.consumer_count)

    def receive(self, queue: str, count: int, timeout: float = timing.HANG_S) -> list[Message]:
        """Consumes and acknowledges `count` messages. Any others stay in the queue."""
        messages: list[Message] = []
        with self.connect() as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=min(count, 1000))
            for method, properties, body in channel.consume(queue, inactivity_timeout=timeout):
                assert method, f"'{queue}' delivered {len(messages)} of {count} messages"
                messages.append(Message(body, method.exchange, method.routing_key, properties))
                channel.basic_ack(method.delivery_tag)
                if len(messages) == count:
                    break
        return messages


def with_hyphens(keys: dict[str, object]) -> Row:
    return {key.replace("_", "-"): value for key, value in keys.items()}
