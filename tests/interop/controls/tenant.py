"""A vhost with clients of every protocol."""

import contextlib
from typing import Any

import amqp10_peer
import mqtt_peer
import pika
import stomp_peer
from management import Answer, Management
from metrics_page import Page, scrape
from mqtt_cluster import MqttCluster
from warren_cluster import HTTP_OFFSET, wait_until

PROMETHEUS_OFFSET = HTTP_OFFSET + 20


class Tenant(contextlib.ExitStack):
    """Closes its clients when it exits. Its vhost remains."""

    def __init__(self, cluster: MqttCluster, vhost: str) -> None:
        super().__init__()
        self.cluster, self.vhost = cluster, vhost
        self.api().do("PUT", f"vhosts/{vhost}")

    def api(self, node: int = 1, login: str = "guest:guest") -> Management:
        return Management(self.cluster.port(node) + HTTP_OFFSET, login)

    def ctl(self, command: str, *arguments: str, node: int = 1) -> str:
        return self.cluster.ctl(node, "-q", command, "-p", self.vhost, *arguments)

    def connect(self, node: int = 1) -> Any:
        connection = self.cluster.connect(node, virtual_host=self.vhost)

        def close() -> None:
            with contextlib.suppress(pika.exceptions.AMQPError):  # its node may have been killed
                connection.close()

        self.callback(close)
        return connection

    def channel(self, node: int = 1) -> Any:
        """In confirm mode."""
        channel = self.connect(node).channel()
        channel.confirm_delivery()
        return channel

    def amqp10(self, node: int = 1) -> amqp10_peer.Peer:
        peer = amqp10_peer.Peer(self.cluster.address(node))
        self.callback(peer.socket.close)
        peer.open(hostname=f"vhost:{self.vhost}")
        peer.begin()
        return peer

    def mqtt(self, client_id: str, version: int = 5, **options: Any) -> mqtt_peer.Peer:
        peer = mqtt_peer.Peer(self.cluster.mqtt_address(1), version)
        self.callback(peer.socket.close)
        peer.connect(client_id, user=f"{self.vhost}:guest", password="guest", **options)
        return peer

    def stomp(self) -> stomp_peer.Peer:
        peer = stomp_peer.Peer(self.cluster.stomp_address(1))
        self.callback(peer.close)
        peer.write("CONNECT", accept_version="1.2", host=self.vhost)
        peer.expect("CONNECTED")
        return peer

    def declare(self, queue: str, node: int = 1, **arguments: Any) -> None:
        """An underscore in an argument's name stands for a hyphen."""
        named = {name.replace("_", "-"): value for name, value in arguments.items()}
        self.api(node).do("PUT", f"queues/{self.vhost}/{queue}",
                          {"durable": True, "arguments": named})

    def queue(self, name: str, node: int = 1) -> dict[str, Any]:
        return self.api(node).get(f"queues/{self.vhost}/{name}")

    def leader_of(self, queue: str) -> int:
        return self.cluster.number_of(wait_until(lambda: self.queue(queue)["node"]))

    def move_to_another_leader(self, queue: str) -> None:
        leader = self.leader_of(queue)
        others = self.cluster.names() - {self.cluster.node(leader)["name"]}
        targets = wait_until(lambda: [row["leader"] for row in self.api(1).get("warren/groups")
                                      if row["kind"] == "queues" and row["leader"] in others])
        self.ctl("move_queue", queue, targets[0])
        assert self.leader_of(queue) != leader

    def await_counts(self, queue: str, ready: int, unacked: int = 0, node: int = 1) -> None:
        def has_counts() -> bool:
            row = self.queue(queue, node)
            counts = row.get("messages_ready"), row.get("messages_unacknowledged")
            return counts == (ready, unacked)

        wait_until(has_counts, what=f"{ready} ready and {unacked} unacked messages in {queue}")

    def http_publish(self, queue: str, payload: str) -> Answer:
        return self.api().ask("POST", f"exchanges/{self.vhost}/amq.default/publish", {
            "routing_key": queue, "payload": payload, "payload_encoding": "string",
            "properties": {}})

    def add_shovel(self, source: str, destination: str, destination_vhost: str = "") -> None:
        self.api().do("PUT", f"parameters/shovel/{self.vhost}/{source}", {"value": {
            "src-uri": f"amqp:///{self.vhost}", "src-queue": source, "reconnect-delay": 1,
            "dest-uri": f"amqp:///{destination_vhost or self.vhost}", "dest-queue": destination}})

    def metrics(self, node: int) -> Page:
        return scrape(self.cluster.port(node) + PROMETHEUS_OFFSET)

    def findings(self) -> dict[str, str]:
        problems = self.api().get("warren/problems")
        return {one["kind"]: one["summary"] for one in problems if one.get("vhost") == self.vhost}
