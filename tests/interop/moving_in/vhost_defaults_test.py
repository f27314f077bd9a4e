"""What the configuration gives a new vhost: users, operator policies and limits."""

import pathlib

import pika
import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports

PORT = module_ports()
SETTINGS = {
    "default_users.Watch.password": "secret", "default_users.Watch.tags": "monitoring,management",
    "default_users.Watch.configure": "^$",
    "default_users.shop.vhost_pattern": "^shop", "default_users.shop.password": "first",
    "default_policies.operator.brief.vhost_pattern": "^shop",
    "default_policies.operator.brief.queue_pattern": "^short",
    "default_policies.operator.brief.message_ttl": "1d",
    "default_policies.operator.brief.max_length": 1,
    "default_policies.operator.brief.max_length_bytes": "1MiB",
    "default_policies.operator.brief.classic_queues.ha_mode": "all",
    "default_limits.vhosts.1.pattern": "^shop", "default_limits.vhosts.1.max_queues": 1,
    "default_limits.vhosts.2.max_connections": 100, "vhost_max": 3}


def test_a_new_vhost_gets_what_fits_it() -> None:
    with Node(PORT, settings=SETTINGS) as node:
        api = Management(node.wait().port + 1)
        assert api.ask("PUT", "vhosts/shop1").status == 201
        assert api.get("users/Watch")["tags"] == ["monitoring", "management"]
        assert api.get("permissions/shop1/Watch")["configure"] == "^$"
        assert api.get("operator-policies") == [{
            "vhost": "shop1", "name": "brief", "pattern": "^short", "apply-to": "all",
            "priority": 0, "definition": {"max-length": 1, "max-length-bytes": 1 << 20,
                                          "message-ttl": 86_400_000}}]
        assert {row["vhost"]: row["value"] for row in api.get("vhost-limits")} == {
            "/": {"max-connections": 100}, "shop1": {"max-queues": 1}}
        assert [row["vhost"] for row in api.get("users/shop/permissions")] == ["shop1"]

        api.do("PUT", "users/shop", {"password": "second", "tags": ""})
        api.do("POST", "definitions", {"vhosts": [{"name": "shop2"}]})
        url = f"amqp://shop:second@127.0.0.1:{PORT}/shop2"
        channel = pika.BlockingConnection(pika.URLParameters(url)).channel()
        channel.confirm_delivery()
        channel.queue_declare("short", durable=True)
        for body in (b"old", b"new"):
            channel.basic_publish("", "short", body)
        assert channel.basic_get("short")[2] == b"new"
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="limit"):
            channel.queue_declare("another", durable=True)

        refused = api.ask("PUT", "vhosts/fourth")
        assert refused.status == 400 and "limit of 3" in refused.body["reason"]
        api.do("DELETE", "operator-policies/shop1/brief")
        assert api.ask("PUT", "vhosts/shop1").status == 204
        assert api.get("operator-policies/shop1") == []
        assert api.get("warren/node/settings")["default_users.shop.password"] == "********"


def test_the_first_vhost_gets_it_once(tmp_path: pathlib.Path) -> None:
    settings = SETTINGS | {"data_dir": tmp_path}
    with Node(PORT, settings=settings) as node:
        Management(node.wait().port + 1, "Watch:secret").get("overview")
        Management(PORT + 1).do("DELETE", "users/Watch")
    with Node(PORT, settings=settings) as node:
        assert Management(node.wait().port + 1).ask("GET", "users/Watch").status == 404


def test_a_files_own_limit_counts_for_its_queues_and_vhost_max_for_its_vhosts() -> None:
    with Node(PORT, settings=SETTINGS) as node:
        api = Management(node.wait().port + 1)
        api.do("POST", "definitions", {
            "vhosts": [{"name": "shop"}], "queues": [{"name": q, "vhost": "shop"} for q in "abc"],
            "parameters": [{"vhost": "shop", "component": "vhost-limits", "name": "limits",
                            "value": {"max-queues": 10}}]})
        wrong = {"vhost": "shop", "component": "vhost-limits", "name": "limits",
                 "value": {"max-queues": "20"}}
        assert api.ask("POST", "definitions", {"parameters": [wrong]}).status == 400
        assert api.get("vhost-limits/shop")[0]["value"] == {"max-queues": 10}
        api.do("POST", "definitions", {
            "queues": [{"name": f"q{number}", "vhost": "shop"} for number in range(10)],
            "parameters": [wrong | {"value": []}]})
        assert len(api.get("queues/shop")) == 13
        many = {"vhosts": [{"name": name} for name in "xyz"]}
        assert api.ask("POST", "definitions", many).status == 400 and len(api.get("vhosts")) == 3
