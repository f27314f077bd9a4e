"""A Cluster that listens for all protocols, including RabbitMQ's stream protocol."""

from collections.abc import Sequence
from typing import Any

from mqtt_cluster import MqttCluster

STREAM_OFFSET = 5020


class StreamCluster(MqttCluster):
    def __init__(self, *arguments: Any, settings: Sequence[str] = (), **options: Any) -> None:
        super().__init__(*arguments, settings=["stream.enabled=true", *settings], **options)

    def stream_address(self, node: int) -> tuple[str, int]:
        return self.host(node), self.port(node) + STREAM_OFFSET
