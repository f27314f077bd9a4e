"""A broker's definitions, as the HTTP API lists them."""

from collections.abc import Iterator
from typing import Any

from running_broker import Broker

# For each listing, the fields that identify a row, and those that describe it.
LISTINGS = {
    "vhosts": ("name", "description tags default_queue_type protected_from_deletion"),
    "users": ("name", "tags hashing_algorithm"),
    "permissions": ("vhost user", "configure write read"),
    "topic-permissions": ("vhost user exchange", "write read"),
    "vhost-limits": ("vhost", "value"),
    "user-limits": ("user", "value"),
    "policies": ("vhost name", "pattern apply-to priority definition"),
    "operator-policies": ("vhost name", "pattern apply-to priority definition"),
    "parameters": ("vhost component name", "value"),
    "global-parameters": ("name", "value"),
    "exchanges": ("vhost name", "type durable auto_delete internal arguments"),
    "queues": ("vhost name", "type durable auto_delete exclusive arguments"),
    "bindings": ("vhost source destination_type destination routing_key arguments", ""),
}
# Each cluster has its own.
IDENTITY = ("internal_cluster_id", "cluster_name", "cluster_tags")
# What a federation link declares has the cluster's name, and changes when the link reconnects.
LINK_PREFIX = "federation: "


def in_order(value: Any) -> Any:
    if isinstance(value, dict):
        return {key: in_order(value[key]) for key in sorted(value)}
    return list(map(in_order, value)) if isinstance(value, list) else value


def list_definitions(broker: Broker) -> Iterator[tuple[str, Any]]:
    for listing, (keys, fields) in LISTINGS.items():
        for row in map(in_order, broker.api.get(listing)):
            is_implied = listing == "bindings" and not row["source"]
            is_of_link = str(row.get("name") or row.get("destination")).startswith(LINK_PREFIX)
            if not is_implied and not is_of_link and row.get("name") not in IDENTITY:
                yield (f"{listing}: " + ", ".join(str(row[key]) for key in keys.split()),
                       {field: row.get(field) for field in fields.split()})
