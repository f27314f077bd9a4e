"""Small changes to a generated state, each of which the comparison must report."""

from typing import Any

from protocol_clients.amqp091 import FIELDS, Field
from protocol_clients.mqtt import Mqtt
from running_broker import api_path


def change_a_parameter(feature: Any) -> None:
    name = next(row["name"] for row in feature.broker.api.get("global-parameters")
                if row["value"] == 2**53 + 1)
    feature.put("global-parameters", name, value=2**53)


def lose_a_message(feature: Any) -> None:
    feature.amqp.channel.basic_get(feature.queues[0], auto_ack=True)


def requeue_the_first_messages(feature: Any) -> None:
    with feature.amqp.own_channel() as channel:
        for queue, (kind, _) in feature.queues.items():
            if kind == "classic":
                channel.basic_get(queue)


def change_the_type_of_a_header(feature: Any) -> None:
    for number in range(6):
        feature.amqp.offer(feature.exchange, f"key-{number}", f"news-{number}",
                           headers={"n": Field("l", number)})


def swap_two_messages(feature: Any) -> None:
    feature.amqp.channel.basic_get(feature.queues[0], auto_ack=True)
    feature.amqp.put(feature.queues[0], "old-0")


def move_an_offset(feature: Any) -> None:
    feature.broker.ctl("reset_offset", "-p", feature.vhost, feature.streams[0], "billing", 0)


def change_the_type_of_a_binding(feature: Any) -> None:
    channel, name = feature.amqp.channel, "ascii-bytes"
    channel.queue_unbind(feature.queue, feature.exchange, "", {name: FIELDS[name]})
    channel.queue_bind(feature.queue, feature.exchange, "", {name: "abc"})


def add_a_hashed_queue(feature: Any) -> None:
    feature.amqp.channel.queue_bind(feature.add_queue(), next(iter(feature.probes)), "99")


def change_a_subscription_option(feature: Any) -> None:
    peer = feature.mqtt_session(feature.device)
    peer.subscribe(feature.topics[1], no_local=False)
    peer.disconnect()


def discard_a_session(feature: Any) -> None:
    feature.mqtt_session(next(iter(feature.sessions)), clean=True, session_expiry=0).disconnect()


def delete_a_retained_message(feature: Any) -> None:
    feature.client(Mqtt).send(feature.topics[0], b"", retain=True)


def revoke_a_permission(feature: Any) -> None:
    feature.put("permissions", feature.vhost, feature.users[0], configure=".*", write=".*", read="")


def remove_a_limit(feature: Any) -> None:
    feature.broker.api.do("DELETE", api_path("vhost-limits", feature.vhost, "max-queues"))


# The feature, the path at which the difference must be reported, and the change.
PLANTED = [
    ("runtime_parameters", "definitions > global-parameters", change_a_parameter),
    ("message_priorities", "messages > .* > order", lose_a_message),
    ("mixed_protocols", "messages > .* amqp091 > .* redelivered", requeue_the_first_messages),
    ("mixed_protocols", "messages > .* amqp10 > .* first-acquirer", requeue_the_first_messages),
    ("mixed_protocols", "messages > .* stomp > .* redelivered", requeue_the_first_messages),
    ("recent_history", "messages > a new binding > .* > headers > n", change_the_type_of_a_header),
    ("length_limits", "messages > .* > order", swap_two_messages),
    ("stream_offsets", "messages > resumed by billing", move_an_offset),
    ("mqtt_retained", "messages > retained", delete_a_retained_message),
    ("header_bindings", "routing > ascii-bytes", change_the_type_of_a_binding),
    ("hash_exchanges", "routing > keys of", add_a_hashed_queue),
    ("mqtt_options", "sessions > probes > own-1", change_a_subscription_option),
    ("mqtt_offline", "sessions > .* > present", discard_a_session),
    ("user_access", "access > .* over AMQP > read", revoke_a_permission),
    ("vhost_settings", "limits > two more queues", remove_a_limit),
]
