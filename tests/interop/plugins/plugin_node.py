"""One node with ports for all four plugins, and small clients for them."""

import contextlib
import queue
import ssl
import subprocess
from collections.abc import Iterator
from typing import Any

import paho.mqtt.client as paho
import websocket
from one_node import Node
from port_blocks import reserve_ports
from warren_cluster import BUILD

SHARED_PORT, OWN_PORT = reserve_ports(), reserve_ports()
PORT_OFFSETS = {"mqtt": 3, "stomp": 4, "web_mqtt": 5, "web_stomp": 6}
TLS_OFFSET = 4
PROXY = "127.0.0.9"
CONNECT = "CONNECT\naccept-version:1.2\n\n\0"


class PluginNode(Node):
    def __init__(self, base_port: int, settings: dict[str, Any], **options: Any) -> None:
        ports = {f"{name}.{'tcp.listener' if 'web' in name else 'listeners.tcp.default'}":
                 f"127.0.0.1:{base_port + offset}" for name, offset in PORT_OFFSETS.items()}
        super().__init__(base_port, settings={"prometheus.tcp.port": base_port + 11} | ports
                         | settings, **options)

    def address(self, name: str, tls: bool = False) -> tuple[str, int]:
        return "127.0.0.1", self.port + PORT_OFFSETS[name] + TLS_OFFSET * tls

    def ctl(self, *arguments: str, code: int = 0) -> str:
        done = subprocess.run(
            [BUILD / "broker/warrenctl", "--node", f"127.0.0.1:{self.port + 1}", "-q", *arguments],
            capture_output=True, text=True, timeout=30, check=False)
        assert done.returncode == code, done
        return done.stdout + done.stderr

    def open_websocket(self, name: str, **options: Any) -> websocket.WebSocket:
        tls = "sslopt" in options
        host, port = self.address(name, tls)
        return websocket.create_connection(f"{'wss' if tls else 'ws'}://{host}:{port}/ws", 60,
                                           skip_utf8_validation=True, **options)

    def web_stomp(self, **options: Any) -> websocket.WebSocket:
        """Logs in as the default user."""
        client = self.open_websocket("web_stomp", **options)
        client.send(CONNECT)
        assert client.recv().startswith("CONNECTED")
        return client

    @contextlib.contextmanager
    def mqtt(self, name: str, client_id: str, tls: ssl.SSLContext | None = None
             ) -> Iterator[tuple[paho.Client, queue.Queue[Any]]]:
        """The client is subscribed to the topic `client_id`. The queue receives the payloads."""
        events: queue.Queue[Any] = queue.Queue()
        client = paho.Client(paho.CallbackAPIVersion.VERSION2, client_id, protocol=paho.MQTTv5,
                             transport="websockets" if name == "web_mqtt" else "tcp")
        client.ws_set_options("/ws")
        if tls:
            client.tls_set_context(tls)
        client.on_connect = lambda *_: client.subscribe(client_id, 1)
        client.on_subscribe = lambda *_: events.put("subscribed")
        client.on_message = lambda _client, _data, message: events.put(message.payload)
        client.connect(*self.address(name, tls is not None))
        client.loop_start()
        try:
            assert events.get(timeout=60) == "subscribed"
            yield client, events
        finally:
            client.disconnect()
            client.loop_stop()
