"""Finds the C++ files that name a plugin's protocol outside its own folders. A protocol is added
through its descriptor, so it needs at most LIMIT of them."""

import re

LIMIT = 5

# The load generator is a client of every protocol.
CLIENTS = ("broker/perf/",)

# The beginnings of paths that do not count, because they hold more than a protocol's front end.
EXCEPTIONS = {
    "mqtt": (
        # Subscriptions are definitions in the catalog, and have their own topic syntax.
        "broker/catalog/", "broker/routing/topic_", "broker/routing/message.h",
        "broker/service/backend/member_definitions.cpp",
        "broker/service/topology/exclusive_queues.cpp",
        # Its message format is stored, converted and intercepted.
        "broker/base/mqtt_slice.", "broker/base/native_format.h",
        "broker/amqp10_codec/message_encoder.cpp", "broker/service/interceptor",
        "broker/service/publish/",
        # Retained messages have metrics.
        "broker/protocols/prometheus/retained_families.cpp",
        # move_from is a client: RabbitMQ gives sessions and retained messages only over MQTT.
        "broker/migration/", "broker/ctl/commands/move_from.cpp", "broker/ctl/option_help.cpp",
        # RabbitMQ's metrics have a label for each of its versions.
        "broker/metrics/counts.h", "broker/protocols/prometheus/client_families.cpp",
    ),
    # Its batch format is stored and converted.
    "kafka": ("broker/records/", "broker/service/log/converter.", "broker/service/log/conversion/"),
    # The client shares the codec.
    "stream_protocol": ("broker/stream_client/",),
}

LITERAL_OR_COMMENT = re.compile(r'("(?:\\.|[^"\\\n])*")|//[^\n]*|/\*.*?\*/', re.S)
# Asio has its own types of this name.
ASIO_NAME = re.compile(r"(generic|local)(::|/)stream_protocol")


def counts_against(protocol: str, path: str, text: str) -> bool:
    """Comments do not count. Names, includes and literals do."""
    folders = path.split("/")[:-1]
    if protocol in folders or f"{protocol}_codec" in folders:
        return False
    if path.startswith(CLIENTS + EXCEPTIONS.get(protocol, ())):
        return False
    text = ASIO_NAME.sub("", text)
    name = re.compile(protocol.replace("_", "_?"), re.I)
    return bool(name.search(text) and name.search(LITERAL_OR_COMMENT.sub(r"\1", text)))
