"""The operations that involve all nodes, as a client of one healthy node runs them."""

import contextlib
import functools
import itertools
import pathlib
from collections.abc import Callable

import pika
from diagnosing import api
from fleet import Node
from metrics_page import scrape
from mqtt_peer import Peer
from warren_cluster import wait_until
from web_session import WebSession

MQTT_OFFSET = 5000
METRICS_OFFSET = 15000
DIRECT_REPLY = "amq.rabbitmq.reply-to"
LISTINGS = (
    "overview", "nodes", "queues", "queues/detailed", "queues/%2F/durable", "exchanges", "bindings",
    "vhosts", "connections", "channels", "consumers", "definitions", "shovels", "feature-flags",
    "health/checks/alarms", "health/checks/quorum-queues-without-elected-leaders/all-vhosts",
    "aliveness-test/%2F", "warren/ready", "warren/status", "warren/members", "warren/groups",
    "warren/copies", "warren/digests", "warren/elections", "warren/problems",
    "warren/message-sizes", "warren/security-check", "warren/retained/%2F")
GROUPS = range(1, 9)
NUMBERS = itertools.count()


def mqtt(node: Node, client_id: str = "") -> Peer:
    peer = Peer((node.host, node.port + MQTT_OFFSET))
    assert peer.connect(client_id, session_expiry=60).reason == 0
    return peer


def connect_without_heartbeats(node: Node) -> pika.BlockingConnection:
    """The long form leaves these connections idle for minutes."""
    return pika.BlockingConnection(pika.ConnectionParameters(node.host, node.port, heartbeat=0))


class Operations:
    """Create it before the fault: it gives the sick node the clients that the operations meet."""

    def __init__(self, healthy: Node, sick: Node, stack: contextlib.ExitStack,
                 folder: pathlib.Path) -> None:
        self.node, self.api, self.folder = healthy, api(healthy), folder
        self.api.do("PUT", "vhost-limits/%2F/max-connections", {"value": 1000})
        self.channel = stack.enter_context(connect_without_heartbeats(healthy)).channel()
        self.channel.confirm_delivery()
        self.channel.queue_declare("durable", durable=True)
        self.channel.queue_bind("durable", "amq.fanout")
        for group in GROUPS:
            self.channel.queue_declare(f"q{group}", durable=True,
                                       arguments={"x-warren-group": group})
        self.subscriber = mqtt(healthy)
        assert self.subscriber.publish("retained", b"kept", retain=True) in (0, 0x10)
        self.device = mqtt(sick, "device")
        # A node that has not recovered from the previous fault would keep the session to itself.
        wait_until(lambda: api(sick).ask("GET", "health/checks/alarms").status == 200)
        self.session = WebSession(api(sick).port).sign_in()
        self.session.port = self.api.port

        self.remote = stack.enter_context(connect_without_heartbeats(sick)).channel()
        transient = self.remote.queue_declare("", exclusive=True).method.queue
        self.remote.queue_bind(transient, "amq.fanout")
        self.remote.basic_consume(DIRECT_REPLY, lambda *_: None, auto_ack=True)
        self.remote.confirm_delivery()
        self.remote.basic_publish("", "durable", b"", pika.BasicProperties(reply_to=DIRECT_REPLY))
        self.caller = self.channel.basic_get("durable", auto_ack=True)[1].reply_to

    def declare(self) -> None:
        name = self.channel.queue_declare("", exclusive=True).method.queue
        self.channel.queue_bind(name, "amq.direct")
        self.channel.queue_delete(name)

    def use_a_durable_queue(self) -> None:
        name = f"queue {next(NUMBERS)}"
        self.channel.queue_declare(name, durable=True)
        self.channel.basic_publish("", name, b"", mandatory=True)
        assert self.channel.queue_delete(name).method.message_count == 1

    def connect_and_fan_out(self) -> None:
        with self.node.connect() as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.queue_declare("", exclusive=True)
            channel.basic_publish("amq.fanout", "", b"all")
            assert channel.basic_get("durable", auto_ack=True)[2] == b"all"

    def subscribe(self) -> None:
        assert self.subscriber.subscribe("retained") == [1]
        assert self.subscriber.receive().payload == b"kept"
        assert self.subscriber.unsubscribe("retained") == [0]

    def take_over_a_session(self) -> None:
        self.device = mqtt(self.node, "device")

    def change_a_user(self) -> None:
        self.api.do("PUT", "users/visitor", {"password": "a long password", "tags": ""})
        self.api.do("DELETE", "connections/username/visitor")
        self.api.do("DELETE", "users/visitor")

    def close_a_connection(self) -> None:
        assert self.api.ask("DELETE", "connections/unknown").status == 404

    def use_a_web_session(self) -> None:
        reply = self.session.ask("GET", "session")
        assert reply.status == 200, reply

    def scrape_metrics(self) -> None:
        assert scrape(self.node.port + METRICS_OFFSET).find("rabbitmq_identity_info")

    def reply_directly(self) -> None:
        self.channel.basic_publish("", self.caller, b"")

    def publish_to_each_group(self) -> None:
        for group in GROUPS:
            self.channel.basic_publish("", f"q{group}", b"", mandatory=True)

    def back_up(self) -> None:
        self.node.ctl("backup", "--keep", 1, self.folder)

    def all(self) -> dict[str, Callable[[], object]]:
        """All but the last three, which the test runs at their own times."""
        own = (self.connect_and_fan_out, self.subscribe, self.declare, self.use_a_durable_queue,
               self.take_over_a_session, self.change_a_user, self.close_a_connection,
               self.use_a_web_session, self.scrape_metrics)
        return ({one.__name__: one for one in own}
                | {path: functools.partial(self.api.get, path) for path in LISTINGS})
