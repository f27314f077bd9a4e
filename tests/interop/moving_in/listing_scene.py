"""The same queues and busy clients on any broker, and what its HTTP API then says of them."""

import urllib.parse
from typing import Self

import pika
from management import Answer, Management

KINDS = ("classic", "quorum", "stream")
NESTED = {"x-note": {"list": [1, "two", {"three": True}], "text": "a, b"}}
SAMPLED = ("lengths_age=60&lengths_incr=5&msg_rates_age=60&msg_rates_incr=5"
           "&data_rates_age=60&data_rates_incr=5")

# NODE, CONNECTION, CHANNEL and PORT stand for what differs from one run to the next.
# queues/detailed comes last: RabbitMQ caches its rows, and gives them to the next plain listing.
ADDRESSES = f"""
overview overview?{SAMPLED} overview?disable_stats=true overview?columns=node,object_totals
cluster-name whoami nodes nodes/NODE nodes/NODE?memory=true nodes/NODE/memory
nodes/NODE/memory/relative nodes/nobody@nowhere nodes/nobody@nowhere/memory
queues queues/scene queues/scene/classic queues/scene/quorum queues/scene/stream
queues/scene/untyped queues/scene/exclusive queues/scene/classic?{SAMPLED} queues/scene?{SAMPLED}
queues?disable_stats=true queues?disable_stats=true&enable_queue_totals=true
queues/scene/classic?disable_stats=true queues/scene?page=1&page_size=2 queues?page=99999
queues?page=0
queues?page=1&page_size=501 queues?page=1&name=none-such queues?page=1&name=(&use_regex=true
queues/scene?columns=name,message_stats.publish_details.rate queues/scene/classic?msg_rates_age=1e9
queues/scene/classic?msg_rates_age=100000&msg_rates_incr=1
queues/scene/none queues/none queues/scene/classic/bindings
queues/quorum/scene/quorum/status queues/quorum/scene/classic/status queues/quorum/scene/none/status
exchanges exchanges/scene exchanges/scene/events exchanges/scene/amq.default exchanges/scene/none
exchanges/scene/events?{SAMPLED} exchanges?disable_stats=true exchanges/none
exchanges/scene/events/bindings/source exchanges/scene/events/bindings/destination
exchanges/scene/none/bindings/source
bindings bindings/scene bindings/none bindings/scene/e/events/q/classic
bindings/scene/e/events/q/none
bindings/scene/e/events/q/quorum/all bindings/scene/e/events/q/quorum/none
connections connections/CONNECTION connections/CONNECTION?{SAMPLED} connections/none
connections?disable_stats=true connections?page=1 connections/CONNECTION/channels
connections/none/channels connections/username/scene connections/username/nobody
channels channels/CHANNEL channels/CHANNEL?{SAMPLED} channels/none consumers consumers/scene
consumers/none vhosts vhosts/scene vhosts/scene?{SAMPLED} vhosts/quiet vhosts/none
vhosts?disable_stats=true vhosts/scene/connections vhosts/scene/channels vhosts/scene/permissions
vhosts/none/connections vhosts/none/channels vhosts/none/permissions
users users/scene users/nobody users/scene/permissions users/nobody/permissions
permissions permissions/scene/scene permissions/scene/nobody permissions/none/scene
healthchecks/node healthchecks/node/NODE
health/checks/alarms health/checks/local-alarms health/checks/virtual-hosts
health/checks/metadata-store/initialized health/checks/metadata-store/initialized/with-data
health/checks/certificate-expiration/1/months health/checks/certificate-expiration/1/ages
health/checks/certificate-expiration/one/days
health/checks/port-listener/PORT health/checks/port-listener/1 health/checks/port-listener/x
health/checks/protocol-listener/amqp health/checks/protocol-listener/amqp091
health/checks/protocol-listener/amqp,http health/checks/protocol-listener/amqp,mqtt
health/checks/node-is-quorum-critical health/checks/is-in-service
health/checks/below-node-connection-limit health/checks/ready-to-serve-clients
health/checks/reached-target-cluster-size
health/checks/quorum-queues-without-elected-leaders/all-vhosts
health/checks/quorum-queues-without-elected-leaders/all-vhosts/pattern/quo
health/checks/quorum-queues-without-elected-leaders/vhost/scene
health/checks/quorum-queues-without-elected-leaders/vhost/scene/pattern/quo
queues/detailed
""".split()


def quoted(name: str) -> str:
    return urllib.parse.quote(name, safe="")


class Scene:
    """In the vhost `scene`, by the user `scene`; both are gone afterwards."""

    def __init__(self, amqp_port: int, api: Management) -> None:
        self.port, self.api = amqp_port, api
        for path, body in {
                "vhosts/scene": {}, "vhosts/quiet": {"description": "unused", "tags": "a,b"},
                "users/scene": {"password": "p", "tags": "management"},
                "permissions/scene/scene": {"configure": ".*", "write": ".*", "read": ".*"},
                "user-limits/scene/max-channels": {"value": 1000},
                "policies/scene/bounded": {"pattern": "^(classic|quorum|events)$",
                                           "definition": {"max-length": 100000}}}.items():
            api.do("PUT", path, body)
        self.connection = pika.BlockingConnection(pika.ConnectionParameters(
            "127.0.0.1", amqp_port, "scene", pika.PlainCredentials("scene", "p"),
            client_properties={"connection_name": "scene", **NESTED}))
        self.channel = channel = self.connection.channel()
        channel.confirm_delivery()
        channel.basic_qos(prefetch_count=10)
        channel.exchange_declare("events", "direct", durable=True, arguments=NESTED)
        channel.exchange_bind("events", "amq.fanout")
        channel.queue_declare("untyped", durable=True, arguments=NESTED)
        channel.queue_declare("exclusive", exclusive=True)
        for kind in KINDS:
            limit = {"x-delivery-limit": 20} if kind == "quorum" else {}
            channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind} | limit)
            channel.queue_bind(kind, "events", "all")
            channel.basic_consume(kind, lambda on, it, *_: on.basic_ack(it.delivery_tag))
        channel.queue_bind("classic", "events", "other", NESTED)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.connection.close()
        for path in ("vhosts/scene", "vhosts/quiet", "users/scene"):
            self.api.do("DELETE", path)

    def work(self) -> None:
        self.channel.basic_publish("events", "all", b"event")
        self.channel.basic_publish("events", "nobody", b"dropped")
        for queue in ("untyped", "exclusive"):
            self.channel.basic_publish("", queue, b"got")
            self.channel.basic_get(queue, auto_ack=True)
        self.connection.process_data_events(0.05)

    def is_counted(self) -> bool:
        """RabbitMQ lists its numbers some seconds late, and a new node has no samples yet."""
        self.work()
        queues, channels, connections, exchange, vhost = map(self.api.get, (
            "queues/scene", "vhosts/scene/channels", "vhosts/scene/connections",
            "exchanges/scene/events", "vhosts/scene"))
        history = self.api.get(f"exchanges/scene/events?{SAMPLED}").get("message_stats", {})
        return (bool(history.get("publish_in_details", {}).get("samples"))
                and len(channels) == len(connections) == 1
                and all("message_stats" in row for row in (*queues, *channels, exchange, vhost))
                and all({"messages", "memory"} <= row.keys() for row in queues)
                and all("recv_oct_details" in row for row in (vhost, *connections)))

    def answers(self) -> dict[str, Answer]:
        names = {"NODE": self.api.get("nodes")[0]["name"], "PORT": str(self.port),
                 "CONNECTION": self.api.get("vhosts/scene/connections")[0]["name"],
                 "CHANNEL": self.api.get("vhosts/scene/channels")[0]["name"]}
        found = {}
        for address in ADDRESSES:
            path = address
            for word, name in names.items():
                path = path.replace(word, quoted(name))
            found[address] = self.api.ask("GET", path)
        return found
