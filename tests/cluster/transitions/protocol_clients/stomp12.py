"""STOMP 1.2 through stomp.py."""

import queue
from random import Random
from typing import Any

import stomp
import timing
from running_broker import Broker

from protocol_clients import content

OF_THE_DELIVERY = ("message-id", "ack", "subscription")


class Stomp(stomp.ConnectionListener):
    def __init__(self, broker: Broker, vhost: str) -> None:
        self.replies: queue.Queue = queue.Queue()
        self.messages: queue.Queue = queue.Queue()
        self.on_receipt = self.on_error = self.on_connected = self.replies.put
        self.on_message = self.messages.put
        self.connection = stomp.Connection12([broker.stomp_address], vhost=vhost, auto_decode=False,
                                             try_loopback_connect=False)
        self.connection.set_listener("frames", self)
        # stomp.py does not escape the vhost, which is right only in a CONNECT frame.
        self.connection.connect("guest", "guest", with_connect_command="\\" in vhost)
        self.expect("CONNECTED")

    def expect(self, command: str) -> None:
        frame = self.replies.get(timeout=timing.HANG_S)
        assert frame.cmd == command, frame

    def request(self, method: str, *arguments: Any, **headers: Any) -> None:
        getattr(self.connection, method)(*arguments, receipt=method, **headers)
        self.expect("RECEIPT")

    def close(self) -> None:
        self.request("disconnect")

    def publish(self, key: str, label: str, random: Random, priority: int | None = None) -> None:
        headers = content.some_of(random, {
            "persistent": "true", "amqp-message-id": label, "content-type": "text/plain",
            "content-encoding": "identity", "correlation-id": "c-1", "reply-to": "/queue/replies",
            "expiration": content.EXPIRY_S * 1000, "timestamp": 4_000_000_000, "type": "order",
            "user-id": "guest", "app-id": "shop", "note": "a:b\nc", "x-note": "ü"})
        self.request("send", f"/topic/{key}", content.binary_body(label, random), **headers,
                     **{"priority": priority} if priority else {})

    def subscribe(self, destination: str, name: str, **headers: Any) -> None:
        self.request("subscribe", destination, name, "client-individual",
                     **{"prefetch-count": 1000}, **headers)

    def receive_until_end(self) -> dict[str, Any]:
        received: list[tuple[bytes, dict[str, Any]]] = []
        while not received or received[-1][0] != content.END:
            frame = self.messages.get(timeout=timing.HANG_S)
            self.connection.ack(frame.headers["ack"])
            headers = {name: value for name, value in frame.headers.items()
                       if name not in OF_THE_DELIVERY}
            if content.is_recent(int(headers.get("timestamp", 0))):
                headers["timestamp"] = content.RECENT
            received.append((frame.body, headers | {"body": content.show_body(frame.body)}))
        return content.by_label(received)

    def read(self, name: str, is_stream: bool) -> dict[str, Any]:
        self.subscribe(f"/amq/queue/{name}", name,
                       **{"x-stream-offset": "first"} if is_stream else {})
        return self.receive_until_end()
