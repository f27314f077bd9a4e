"""The HTTP API as scripts and tenants use it."""

import http.client
import json
import os
import signal
import time
import urllib.request
from collections.abc import Iterator

import pika
import pytest
import timing
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import Cluster, wait_until

PORT = module_ports()
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}


@pytest.fixture(scope="module")
def api() -> Iterator[Management]:
    with Node(PORT) as node:
        yield Management(node.wait().port + 1)


def test_filters_as_scripts_write_them(api: Management) -> None:
    for name in ("prod", "prod2"):
        api.do("PUT", f"vhosts/{name}")
    for name in ("orders", "old-orders"):
        api.do("PUT", f"queues/prod/{name}", {"durable": True})

    def names(path: str) -> list[str]:
        return [row["name"] for row in api.get(path)["items"]]

    assert names("vhosts?page=1&name=pro") == ["prod", "prod2"]
    assert names("queues/prod?page=1&use_regex=true&name=^[a-z]{6}$|none") == ["orders"]


def test_a_tenant_counts_only_what_is_theirs(api: Management) -> None:
    api.do("PUT", "vhosts/theirs")
    api.do("PUT", "users/tenant",
           {"password": "p", "tags": "management", "permissions": {"theirs": EVERYTHING},
            "limits": {"max-channels": 9}})
    api.do("PUT", "user-limits/guest/max-channels", {"value": 99})
    api.do("PUT", "queues/%2F/another", {"durable": True})
    tenant = Management(api.port, "tenant:p")
    tenant.do("PUT", "queues/theirs/q", {"durable": True})
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT)):
        assert tenant.get("overview")["object_totals"] == {
            "connections": 0, "channels": 0, "consumers": 0, "queues": 1,
            "exchanges": len(tenant.get("exchanges"))}
    assert [row["user"] for row in tenant.get("user-limits")] == ["tenant"]


def test_requests_are_no_connections(api: Management) -> None:
    def churn() -> list[int]:
        rates = api.get("overview")["churn_rates"]
        return [rates[f"{kind}_{what}"] for kind in ("connection", "channel")
                for what in ("created", "closed")]

    wait_until(lambda: not api.get("connections"))
    before = churn()
    api.do("PUT", "exchanges/%2F/x", {"type": "direct"})
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT)) as connection:
        connection.channel()
    wait_until(lambda: churn() == [count + 1 for count in before], what="one of each")


def test_topic_permissions_that_are_not_there_are_404(api: Management) -> None:
    assert api.ask("GET", "topic-permissions/%2F/guest").status == 404


def test_a_node_that_is_named_for_a_queue_is_not_passed_over_in_silence(api: Management) -> None:
    assert "node" in api.ask("PUT", "queues/%2F/placed", {"node": "rabbit@other"}).warnings[0]


def test_a_large_import_of_a_client_that_logs_in_when_it_is_asked_to(api: Management) -> None:
    url = f"http://127.0.0.1:{api.port}/api/definitions"
    passwords = urllib.request.HTTPPasswordMgrWithDefaultRealm()
    passwords.add_password(None, url, "guest", "guest")
    opener = urllib.request.build_opener(urllib.request.HTTPBasicAuthHandler(passwords))
    body = json.dumps({"explanation": "x" * 1_500_000}).encode()
    request = urllib.request.Request(url, body, {"Content-Type": "application/json"})
    with opener.open(request) as reply:
        assert reply.status == http.client.NO_CONTENT


@pytest.mark.timing
def test_a_node_that_hangs_does_not_hold_up_every_listing() -> None:
    cluster = Cluster(base_port=PORT + 5)
    api = Management(PORT + 10005)

    def is_quick() -> bool:
        began = time.monotonic()
        api.get("overview")
        return time.monotonic() - began < 2

    try:
        cluster.start()
        hung = int(api.get("nodes")[2]["os_pid"])
        os.kill(hung, signal.SIGSTOP)
        try:
            wait_until(is_quick, timing.deadline(9), what="an overview within two seconds")
        finally:
            os.kill(hung, signal.SIGCONT)
        wait_until(lambda: all(node["running"] for node in api.get("nodes")), what="the node")
    finally:
        cluster.destroy()
