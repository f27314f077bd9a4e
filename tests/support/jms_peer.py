"""The frames with which Qpid JMS uses topics, for tests that need no JVM."""

from typing import Any

from amqp10_peer import Link, Peer, composite
from proton import UNDESCRIBED, Array, Data, Described, Message, byte, symbol, ulong

SOLE_CONNECTION = "sole-connection-for-container"
DESTINATION_TYPES = ["queue", "topic", "temporary-queue", "temporary-topic"]


def symbols(*names: str) -> Array:
    return Array(UNDESCRIBED, Data.SYMBOL, *map(symbol, names))


def jms_message(body: Any, to: str | None = None, kind: str = "queue",
                **properties: Any) -> Message:
    annotations = {symbol("x-opt-jms-dest"): byte(DESTINATION_TYPES.index(kind))}
    return Message(body=body, address=to, durable=True, annotations=annotations,
                   properties=properties)


def subscribe(client: Peer, topic: str, name: str | None = None, *capabilities: str,
              durable: bool | None = None, selector: str = "", no_local: bool = False) -> Link:
    """A subscription with a name is durable, unless `durable` says otherwise."""
    filters = {}
    if selector:
        filters[symbol("jms-selector")] = Described(ulong(0x468C00000004), selector)
    if no_local:
        filters[symbol("no-local")] = Described(ulong(0x468C00000003), "NoLocalFilter{}")
    is_durable = name is not None if durable is None else durable
    lasting = {"durable": 2, "expiry_policy": "never", "distribution_mode": "copy"}
    source = composite("source", address=topic, filter=filters or None,
                       capabilities=symbols("topic", *capabilities),
                       **(lasting if is_durable else {}))
    return client.receiver(source=source, **({"name": name} if name else {}))


def take(link: Link) -> list[Any]:
    """Accepts all available messages, and returns their bodies."""
    deliveries = link.drain(100)
    for one in deliveries:
        link.peer.settle(one)
    return [one.message.body for one in deliveries]


def leave(link: Link) -> None:
    """Detaches without closing, which keeps a durable subscription."""
    link.peer.send("detach", handle=link.handle, closed=False)
    assert link.expect("detach").error is None


def refusal(link: Link) -> str:
    assert link.attached.source is None and link.attached.target is None
    return str(link.expect("detach").error.condition)
