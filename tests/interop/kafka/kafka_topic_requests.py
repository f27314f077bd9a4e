"""Every served version of the requests for topics, for a KafkaPeer."""

from typing import Any

from kafka_peer import BOOL, INT8, INT16, INT32, STRING, UUID, Api, KafkaPeer, Struct

NO_ID = bytes(16)
RESOURCE = [("type", INT8, "0+", 2), ("name", STRING)]
SETTING = [("name", STRING), ("value", STRING)]
ALTERED = [("throttle", INT32), ("resources", [("error", INT16), ("message", STRING), *RESOURCE])]

METADATA = Api(
    3, 9,
    [("topics", [("id", UUID, "10+", NO_ID), ("name", STRING)]), ("allows_creation", BOOL, "4+"),
     ("wants_cluster_operations", BOOL, "8-10"), ("wants_topic_operations", BOOL, "8+")],
    [("throttle", INT32, "3+"),
     ("brokers", [("id", INT32), ("host", STRING), ("port", INT32), ("rack", STRING, "1+")]),
     ("cluster_id", STRING, "2+"), ("controller", INT32, "1+"),
     ("topics", [("error", INT16), ("name", STRING), ("id", UUID, "10+"), ("internal", BOOL, "1+"),
                 ("partitions", [("error", INT16), ("index", INT32), ("leader", INT32),
                                 ("epoch", INT32, "7+"), ("replicas", [INT32]),
                                 ("in_sync", [INT32]), ("offline", [INT32], "5+")]),
                 ("operations", INT32, "8+")]),
     ("cluster_operations", INT32, "8-10")])
CREATE_TOPICS = Api(
    19, 5,
    [("topics", [("name", STRING), ("partitions", INT32, "0+", -1), ("replicas", INT16, "0+", -1),
                 ("assignments", [("partition", INT32), ("brokers", [INT32])]),
                 ("configs", SETTING)]),
     ("timeout_ms", INT32), ("only_validates", BOOL)],
    [("throttle", INT32),
     ("topics", [("name", STRING), ("id", UUID, "7+"), ("error", INT16), ("message", STRING),
                 ("partitions", INT32, "5+"), ("replicas", INT16, "5+"),
                 ("configs", [*SETTING, ("read_only", BOOL), ("source", INT8), ("sensitive", BOOL)],
                  "5+")])])
CREATE_PARTITIONS = Api(
    37, 2,
    [("topics", [("name", STRING), ("count", INT32),
                 ("assignments", [("brokers", [INT32])], "0+", None)]),
     ("timeout_ms", INT32), ("only_validates", BOOL)],
    [("throttle", INT32), ("topics", [("name", STRING), ("error", INT16), ("message", STRING)])])
DELETE_TOPICS = Api(
    20, 4,
    [("topics", [("name", STRING), ("id", UUID)], "6+"), ("names", [STRING], "0-5"),
     ("timeout_ms", INT32)],
    [("throttle", INT32),
     ("topics", [("name", STRING), ("id", UUID, "6+"), ("error", INT16),
                 ("message", STRING, "5+")])])
DESCRIBE_CONFIGS = Api(
    32, 4,
    [("resources", [*RESOURCE, ("keys", [STRING], "0+", None)]), ("wants_synonyms", BOOL),
     ("wants_documentation", BOOL, "3+")],
    [("throttle", INT32),
     ("resources", [("error", INT16), ("message", STRING), *RESOURCE,
                    ("configs", [*SETTING, ("read_only", BOOL), ("source", INT8),
                                 ("sensitive", BOOL), ("synonyms", [*SETTING, ("source", INT8)]),
                                 ("type", INT8, "3+"), ("documentation", STRING, "3+")])])])
ALTER_CONFIGS = Api(
    33, 2, [("resources", [*RESOURCE, ("configs", SETTING)]), ("only_validates", BOOL)], ALTERED)
INCREMENTAL_ALTER_CONFIGS = Api(
    44, 1,
    [("resources", [*RESOURCE,
                    ("configs", [("name", STRING), ("operation", INT8), ("value", STRING)])]),
     ("only_validates", BOOL)], ALTERED)


def describe(client: KafkaPeer, topic: str) -> Struct:
    """It does not create the topic."""
    found: Struct = client.call(METADATA, 12, topics=[{"name": topic}]).topics[0]
    return found


def create(client: KafkaPeer, topic: str, only_validates: bool = False, **fields: Any) -> Struct:
    answer: Struct = client.call(CREATE_TOPICS, 7, topics=[{"name": topic, **fields}],
                                 only_validates=only_validates).topics[0]
    return answer
