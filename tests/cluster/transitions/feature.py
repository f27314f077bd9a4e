"""What a file in features/ implements, and the helpers that mix its state with other features."""

import itertools
import time
from collections.abc import Iterable, Iterator
from random import Random
from typing import TYPE_CHECKING, Any

from comparison import Loss
from protocol_clients import content, mqtt
from protocol_clients.amqp091 import Amqp091
from protocol_clients.amqp10 import Amqp10
from protocol_clients.mqtt import Mqtt
from protocol_clients.stomp12 import Stomp
from running_broker import RABBITMQ, RELEASED, WARREN, Broker, api_path

if TYPE_CHECKING:
    from generated_state import State

# The kinds of observations.
DEFINITIONS, MESSAGES, ROUTING, SESSIONS, ACCESS, LIMITS = KINDS = (
    "definitions", "messages", "routing", "sessions", "access", "limits")
Observations = Iterator[tuple[str, str, Any]]  # kind, subject, value
Probe = tuple[str, str, dict[str, Any]]  # exchange, routing key, properties

PUBLISHERS = (Amqp091, Amqp10, Mqtt, Stomp)
ONLY_WARREN = (WARREN, RELEASED)
BACKUPS = ("backup", "released_backup")
DAY_MS = 86_400_000
# The timers of start_timers() end within this time, which is often during the transition.
TIMERS_S = 6
# These change nothing that a test can reach, but take a queue through more code.
DISTANT_LIMITS = {"x-message-ttl": DAY_MS, "x-expires": DAY_MS, "x-max-length": 5000,
                  "x-max-length-bytes": 2**33}
# For the messages of publish_mixed() in a queue that has none of these limits.
FLAGGED_FOR_OWN_TTLS = Loss(["move"], "reference/migration.md#queues-that-wait",
                            "The command requeues the window in which it first reads an own TTL.",
                            r"-\d+ > redelivered$")


class Feature:
    """The same seed must build the same state, so draw only from `self.random`."""

    # The brokers on which the feature can be built.
    products: tuple[str, ...] = (WARREN, RELEASED, RABBITMQ)
    # Every transition must keep everything else.
    losses: tuple[Loss, ...] = ()

    def __init__(self, state: State) -> None:
        self.state = state
        self.tag = type(self).__module__.rpartition(".")[2]
        self.random = Random(f"{state.seed} {self.tag}")
        self.vhost = self.random.choice(state.vhosts)
        self.numbers = itertools.count(1)

    def build(self) -> None:
        """Creates the state, and returns when the broker has confirmed all of it."""

    def start_timers(self) -> None:
        """Runs after all features are built, for state that changes within TIMERS_S."""

    def settle(self) -> None:
        """Runs before any observation, and waits for the changes that timers still make."""

    def observe(self) -> Observations:
        """May consume the state. Its definitions have already been observed."""
        raise NotImplementedError

    @property
    def broker(self) -> Broker:
        return self.state.broker

    @property
    def is_from_rabbitmq(self) -> bool:
        return self.state.product == RABBITMQ

    def client(self, protocol: type) -> Any:
        return self.broker.client(protocol, self.vhost)

    @property
    def amqp(self) -> Amqp091:
        return self.client(Amqp091)

    def name(self) -> str:
        """The tag in it assigns a definition to this feature."""
        return f"{self.tag}.{next(self.numbers)}"

    def unusual_name(self) -> str:
        return self.name() + self.random.choice(["", "", " ü", "/a", "%2F+", '"\\'])

    def put(self, *path: str, **body: Any) -> None:
        self.broker.api.do("PUT", api_path(*path), body)

    def add_vhost(self, **metadata: Any) -> str:
        name = self.unusual_name()
        self.state.add_vhost(name, **metadata)
        return name

    def add_queue(self, arguments: dict[str, Any] | None = None, kind: str = "",
                  name: str = "", keeps_flags: bool = False) -> str:
        """`keeps_flags` avoids FLAGGED_FOR_OWN_TTLS: a queue with a limit waits unread."""
        name = name or self.unusual_name()
        kind = kind or self.random.choice(["classic", "quorum"])
        limits = {} if kind == "stream" else content.some_of(self.random, DISTANT_LIMITS)
        if keeps_flags and self.is_from_rabbitmq and kind != "stream":
            limits = limits or DISTANT_LIMITS
        self.amqp.channel.queue_declare(
            name, durable=True, arguments={"x-queue-type": kind} | limits | (arguments or {}))
        return name

    def add_exchange(self, kind: str, arguments: dict[str, Any] | None = None,
                     **flags: bool) -> str:
        name = self.unusual_name()
        self.amqp.channel.exchange_declare(name, kind, durable=True, arguments=arguments, **flags)
        return name

    def publish_mixed(self, key: str, each: int = 1, priorities: Iterable[int] = ()) -> None:
        """Publishes to amq.topic with every protocol, in random order."""
        for protocol in self.random.sample(PUBLISHERS * each, len(PUBLISHERS) * each):
            label = f"{protocol.__name__.lower()}-{next(self.numbers)}"
            priority = self.random.choice([None, *priorities])
            self.client(protocol).publish(key, label, self.random, priority)

    def fill(self, queue: str, each: int = 1, priorities: Iterable[int] = ()) -> None:
        key = self.name()
        self.amqp.channel.queue_bind(queue, "amq.topic", key)
        self.publish_mixed(key, each, priorities)

    def route(self, probes: list[Probe], queues: list[str]) -> dict[str, list[str]]:
        """The answer to each probe, and the queues that it reached. These must be empty."""
        results = [[self.amqp.offer(exchange, key, str(number), **properties)]
                   for number, (exchange, key, properties) in enumerate(probes)]
        for queue in queues:
            for body, _ in self.amqp.take_all(queue):
                results[int(content.label_of(body))].append(queue)
        return dict(zip(map(repr, probes), results, strict=True))

    def mqtt_session(self, client_id: str, version: int = 5, **options: Any) -> Any:
        return mqtt.connect(self.broker, self.vhost, client_id, version, **options)

    def describe_mqtt(self, packets: Iterable[Any], asked: float) -> dict[str, Any]:
        return content.by_label(mqtt.describe(one, self.state.built, asked) for one in packets)

    def read_mqtt(self, client_id: str, topic: str, version: int = 5) -> dict[str, Any]:
        """Resumes a session, and reads up to a message that it publishes to the topic."""
        asked = time.monotonic()
        peer = self.mqtt_session(client_id, version)
        if not peer.connack.session_present:
            peer.disconnect()
            return {"present": False}
        self.client(Mqtt).send(topic, content.END)
        packets = mqtt.receive_until_end(peer)
        peer.disconnect()
        return {"present": True, **self.describe_mqtt(packets, asked)}
