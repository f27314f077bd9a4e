"""A Cluster that also listens for MQTT and STOMP, on the ports that deploy/quickstart chooses."""

from collections.abc import Sequence
from typing import Any

from warren_cluster import Cluster

MQTT_OFFSET = 5000
STOMP_OFFSET = 15000


class MqttCluster(Cluster):
    def __init__(self, *arguments: Any, settings: Sequence[str] = (), **options: Any) -> None:
        options["settings"] = ["mqtt.enabled=true", "stomp.enabled=true", *settings]
        super().__init__(*arguments, **options)

    def mqtt_address(self, node: int) -> tuple[str, int]:
        return self.host(node), self.port(node) + MQTT_OFFSET

    def stomp_address(self, node: int) -> tuple[str, int]:
        return self.host(node), self.port(node) + STOMP_OFFSET
