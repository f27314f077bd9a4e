"""Starts the brokers of one test, and stops them at its end."""

import contextlib
import pathlib
import shutil
import tempfile
import uuid

import rabbitmq42
import released
from fleet import SECRET, SERVER, Fleet, Node
from kafka_cluster import KAFKA_OFFSET
from mqtt_cluster import MQTT_OFFSET, STOMP_OFFSET
from port_blocks import reserve_ports
from protocol_clients.content import PART_BYTES
from running_broker import RABBITMQ, RELEASED, WARREN, Broker, api_path
from stream_cluster import STREAM_OFFSET
from warren_cluster import wait_until

# With frequent snapshots, a node recovers from both a snapshot and the log behind it.
SETTINGS = (SECRET, "mqtt.enabled = true", "stomp.enabled = true", "stream.enabled = true",
            "warren.queue_groups = 3", "warren.snapshot_interval_ms = 1500",
            f"publish.part_bytes = {PART_BYTES}", "prometheus.tcp.port = none")
PLUGINS = [f"rabbitmq_{name}" for name in (
    "mqtt", "stomp", "shovel", "event_exchange", "consistent_hash_exchange", "random_exchange",
    "recent_history_exchange", "sharding")]


def common_settings(port: int) -> list[str]:
    """The clients send no heartbeats."""
    return ["heartbeat = 3600", "log.exchange = true",
            f"mqtt.listeners.tcp.default = 127.0.0.1:{port + MQTT_OFFSET}",
            f"stomp.listeners.tcp.default = 127.0.0.1:{port + STOMP_OFFSET}"]


def new_rabbitmq() -> rabbitmq42.RabbitMQ:
    port = reserve_ports()
    return rabbitmq42.RabbitMQ(port, PLUGINS, "\n".join(common_settings(port)))


def emptied(rabbit: rabbitmq42.RabbitMQ) -> Broker:
    """Deleting the previous state is much cheaper than another start."""
    broker = Broker(rabbit.port, RABBITMQ)
    for listing, kept in (("vhosts", ["/"]), ("users", ["guest"]),
                          ("global-parameters", ["internal_cluster_id", "cluster_name"])):
        for row in broker.api.get(listing):
            if row.get("protected_from_deletion"):
                broker.api.do("DELETE", api_path(listing, row["name"], "deletion", "protection"))
            if row["name"] not in kept:
                broker.api.do("DELETE", api_path(listing, row["name"]))
    for row in broker.api.get("queues"):
        broker.api.do("DELETE", api_path("queues", row["vhost"], row["name"]))
    await_statistics(broker)
    return broker


def await_statistics(broker: Broker) -> None:
    """RabbitMQ adds a deleted queue's last counts to any queue that has its name at the next
    collection. A migration would take them for a reader."""
    queue = api_path("queues", "/", str(uuid.uuid4()))
    broker.api.do("PUT", queue, {"durable": True})
    broker.api.do("POST", f"{queue}/get",
                  {"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"})
    wait_until(lambda: broker.api.get(queue).get("message_stats", {}).get("get_empty"),
               interval=0.2, what="RabbitMQ to collect its statistics")
    broker.api.do("DELETE", queue)


class BrokerPool(contextlib.ExitStack):
    def start(self, count: int = 1, product: str = WARREN) -> list[Node]:
        folder = self.folder()
        fleet = self.enter_context(Fleet(folder))
        self.push(lambda failure, *_: failure and print(fleet.logs()))
        for node in fleet.nodes:
            node.common += [*SETTINGS, *common_settings(node.port),
                            f"stream.listeners.tcp.default = 127.0.0.1:{node.port + STREAM_OFFSET}"]
            node.common += ["kafka.enabled = true", "kafka.listeners.tcp.default = "
                            f"127.0.0.1:{node.port + KAFKA_OFFSET}"]
        server = released.server() if product == RELEASED else SERVER
        return fleet.start(count, founders=count, server=server)

    def single(self, product: str = WARREN) -> Broker:
        return Broker(self.start(1, product)[0].port, product)

    def folder(self) -> pathlib.Path:
        folder = pathlib.Path(tempfile.mkdtemp(prefix="warren-test-"))
        self.callback(shutil.rmtree, folder)
        return folder
