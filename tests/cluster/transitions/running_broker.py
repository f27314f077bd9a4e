"""A running Warren or RabbitMQ as its clients see it: four protocols and the HTTP API."""

import contextlib
import dataclasses
import pathlib
import subprocess
import urllib.parse
from typing import Any

from kafka_cluster import KAFKA_OFFSET
from management import Management
from mqtt_cluster import MQTT_OFFSET, STOMP_OFFSET
from stream_cluster import STREAM_OFFSET
from warren_cluster import CTL, HTTP_OFFSET

WARREN, RELEASED, RABBITMQ = "warren", "released", "rabbitmq"


def api_path(*names: str) -> str:
    return "/".join(urllib.parse.quote(name, safe="") for name in names)


@dataclasses.dataclass
class Broker:
    port: int
    product: str = WARREN
    clients: dict[tuple[type, str], Any] = dataclasses.field(default_factory=dict)

    def __post_init__(self) -> None:
        self.api = Management(self.port + HTTP_OFFSET)
        self.amqp_address = "127.0.0.1", self.port
        self.mqtt_address = "127.0.0.1", self.port + MQTT_OFFSET
        self.stomp_address = "127.0.0.1", self.port + STOMP_OFFSET
        self.stream_address = "127.0.0.1", self.port + STREAM_OFFSET
        self.kafka_address = "127.0.0.1", self.port + KAFKA_OFFSET

    def client(self, protocol: type, vhost: str) -> Any:
        """The connection is shared until disconnect()."""
        if (protocol, vhost) not in self.clients:
            self.clients[protocol, vhost] = protocol(self, vhost)
        return self.clients[protocol, vhost]

    def disconnect(self) -> None:
        while self.clients:
            self.clients.popitem()[1].close()

    def abandon_clients(self) -> None:
        """After a failure, which may have broken them."""
        while self.clients:
            with contextlib.suppress(Exception):
                self.disconnect()

    def ctl(self, *arguments: object, program: pathlib.Path | str = CTL) -> str:
        done = subprocess.run(
            [program, "--node", f"127.0.0.1:{self.api.port}", *map(str, arguments)], text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600)
        print(done.stdout)
        assert done.returncode == 0, f"{arguments[0]} exited with {done.returncode}:\n{done.stdout}"
        return done.stdout
