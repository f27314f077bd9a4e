"""A Cluster that listens for all protocols, including Kafka's."""

from collections.abc import Sequence
from typing import Any

from stream_cluster import StreamCluster

KAFKA_OFFSET = 15020  # deploy/quickstart's rule


class KafkaCluster(StreamCluster):
    def __init__(self, *arguments: Any, settings: Sequence[str] = (), **options: Any) -> None:
        super().__init__(*arguments, settings=["kafka.enabled=true", *settings], **options)

    def kafka_address(self, node: int) -> tuple[str, int]:
        return self.host(node), self.port(node) + KAFKA_OFFSET

    def bootstrap_servers(self, *nodes: int) -> str:
        """Without arguments, of all nodes."""
        addresses = map(self.kafka_address, nodes or range(1, self.nodes + 1))
        return ",".join(f"{host}:{port}" for host, port in addresses)
