"""Operators list, inspect and delete sessions and retained messages."""

import base64
import dataclasses
import json
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest
from management import Management
from mqtt_cluster import MqttCluster
from mqtt_peer import Peer, Will
from warren_cluster import wait_until

ALL = dict.fromkeys(("configure", "write", "read"), ".*")
SESSION_TAKEN_OVER, ADMINISTRATIVE_ACTION = 0x8E, 0x98


@dataclasses.dataclass
class Site:
    name: str
    api: Management
    cluster: MqttCluster
    peer: Callable[..., Peer]

    def client(self, client_id: str | None = None, node: int = 2, **options: Any) -> Peer:
        return self.peer(client_id, node, user=f"{self.name}:guest", password="guest", **options)

    def sessions(self, rest: str = "") -> str:
        return f"warren/mqtt-sessions/{self.name}{rest}"

    def ids(self, query: str = "") -> list[str]:
        return [row["client_id"] for row in self.api.get(self.sessions(f"?{query}"))]

    def ctl(self, *arguments: str) -> Any:
        return json.loads(self.cluster.ctl(1, "--formatter", "json", *arguments, "-p", self.name))

    def tenant(self, topics: tuple[str, str], **permissions: str) -> Management:
        self.api.do("PUT", f"users/{self.name}", {
            "password": "secret", "tags": "management",
            "permissions": {self.name: ALL | permissions}})
        self.api.do("PUT", f"topic-permissions/{self.name}/{self.name}",
                    {"exchange": "amq.topic", "read": topics[0], "write": topics[1]})
        return Management(self.api.port, f"{self.name}:secret")

    def has_audited(self, user: str, action: str) -> bool:
        ending = f"{action} in vhost '{self.name}': done"
        return any(f"audit: user '{user}'" in line and ending in line
                   for line in self.cluster.log(1).splitlines())


@pytest.fixture
def site(cluster: MqttCluster, api: Management, peer: Callable[..., Peer],
         name: str) -> Iterator[Site]:
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", ALL)
    yield Site(name, api, cluster, peer)
    api.do("DELETE", f"vhosts/{name}")
    api.ask("DELETE", f"users/{name}")


def test_a_session_is_shown_online_and_offline(site: Site) -> None:
    will = Will("door/state", b"gone", 1, True, {"will_delay": 500})
    door = site.client("door/7", clean=False, session_expiry=600, will=will)
    door.subscribe("cmd/+", qos=2, no_local=True)
    door.subscribe("$share/all/news", "quiet", qos=0)
    path = site.sessions("/door%2F7")
    online = site.api.get(path)
    assert (online["state"], online["user"], online["expires_at"]) == ("online", "guest", None)
    assert site.api.get(f"connections?name={online['connection'].split()[0]}")[0]["node"] == (
        online["node"])
    assert {row["name"]: (row["qos"], row["no_local"])
            for row in site.api.get(path + "/subscriptions")} == {
                "cmd/+": (2, True), "$share/all/news": (0, False), "quiet": (0, False)}

    site.ctl("disconnect_mqtt_client", "door/7")
    assert door.wait_closed() == ADMINISTRATIVE_ACTION
    wait_until(lambda: site.ids("state=offline") == ["door/7"])
    site.client().publish("cmd/open")
    [row] = site.ctl("list_mqtt_sessions", "--offline", "^DOOR")
    assert (row["subscriptions"], row["messages"], row["connection"]) == (3, 1, None)
    assert 500 < row["expires_at"] - time.time() <= 601
    shown = site.ctl("show_mqtt_session", "door/7")["will"]
    assert (shown["topic"], shown["payload"], shown["user"], shown["due_at"]) == (
        "door/state", "gone", "guest", row["expires_at"] - 100)
    assert {"kind": "mqtt_session", "name": "door/7", "vhost": site.name, "detail": "offline"} in (
        site.api.get("warren/search?q=OOR%2F")["results"])
    assert site.api.ask("DELETE", path + "/connection").status == 400
    assert site.has_audited("guest", "disconnect MQTT client 'door/7'")


@pytest.mark.parametrize("is_online", [False, True])
def test_deleting_a_session_ends_it_and_publishes_its_will(site: Site, is_online: bool) -> None:
    watcher = site.client("watcher", 3)
    watcher.subscribe("gone")
    will = Will("gone", b"door", 1, properties={"will_delay": 500})
    door = site.client("door", clean=False, session_expiry=600, will=will)
    door.subscribe("cmd", "$share/all/news")
    if not is_online:
        door.disconnect(0x04)
    site.ctl("delete_mqtt_session", "door")
    assert site.ids() == ["watcher"]
    assert all("watcher" in row["name"] for row in site.api.get(f"queues/{site.name}"))
    assert watcher.receive().payload == b"door"
    if is_online:
        door.wait_closed()
    assert site.api.ask("DELETE", site.sessions("/door")).status == 404
    assert not site.client("door", clean=False).connack.session_present
    assert site.has_audited("guest", "delete MQTT session 'door'")


def test_sessions_are_paged_and_include_imported_ones(site: Site) -> None:
    ids = [f"d{number:02}" for number in range(24)]
    for client_id in ids[1:]:
        site.client(client_id, session_expiry=60).disconnect()
    site.api.do("PUT", f"queues/{site.name}/mqtt-subscription-d00qos1", {"durable": True})
    assert site.ids() == ids
    page = site.api.get(
        site.sessions("?page=2&page_size=4&name=D1&sort=client_id&sort_reverse=true"))
    assert [row["client_id"] for row in page["items"]] == ["d15", "d14", "d13", "d12"]
    assert (page["total_count"], page["filtered_count"]) == (24, 10)
    assert site.api.get(site.sessions("/d00"))["imported"]
    site.api.do("DELETE", site.sessions("/d00"))
    assert site.ids() == ids[1:]
    for query in ("sort=messages", "state=away", "page=0", "name=(&use_regex=true"):
        assert site.api.ask("GET", site.sessions(f"?{query}")).status == 400


def test_a_session_follows_the_users_permissions(site: Site, peer: Callable[..., Peer]) -> None:
    peer(f"elsewhere-{site.name}")
    for client_id in ("open", "secret"):
        site.client(client_id, will=Will(f"{client_id}/state", b"text")).subscribe("cmd")
    tenant = site.tenant(("^open", "^$"), configure="open")
    assert [(row["client_id"], row["user"], row["connection"])
            for row in tenant.get("warren/mqtt-sessions")] == [
                ("open", None, None), ("secret", None, None)]
    assert tenant.get("warren/search?q=elsewhere")["results"] == []
    assert tenant.get(site.sessions("/open"))["will"]["payload"] == "text"
    assert tenant.get(site.sessions("/secret"))["will"].keys() == {"delay_interval", "due_at"}
    assert tenant.ask("DELETE", site.sessions("/secret")).status == 401
    assert tenant.ask("DELETE", site.sessions("/open/connection")).status == 401
    tenant.do("DELETE", site.sessions("/open"))
    assert site.ids() == ["secret"]


def test_retained_messages_are_paged_with_payloads_and_follow_topic_permissions(site: Site) -> None:
    large = bytes(range(256)) * 6000
    client = site.client()
    for topic, payload in {"own/1": b"one", "secret/1": b"x", "own/2": large,
                           "shared/1": "grün".encode()}.items():
        client.publish(topic, payload, retain=True)
    path = f"warren/retained/{site.name}"
    tenant = site.tenant(("^(own|shared)", "^own"))
    first = tenant.get(f"{path}?count=2&truncate=300")
    assert [(row["payload"], row["payload_truncated"]) for row in first["messages"]] == [
        ("one", False), (base64.b64encode(large[:300]).decode(), True)]
    rest = tenant.get(f"{path}?count=2&truncate=3&from={first['next']}")
    assert ([row["payload"] for row in rest["messages"]], rest["next"]) == (["gr"], None)

    assert tenant.ask("DELETE", path).status == 400
    deleted = tenant.do("DELETE", f"{path}?filter=%23")
    assert ([row["topic"] for row in deleted["messages"]], deleted["refused"]) == (
        ["own/1", "own/2"], 1)
    assert {row["topic"]: row["payload"] for row in site.ctl("list_retained_messages", "--payload")
            } == {"secret/1": "x", "shared/1": "grün"}
    assert site.has_audited(site.name, "delete retained messages matching '#'")
    assert site.tenant((".*", ".*"), write="^$").ask("DELETE", f"{path}?filter=%23").status == 401
    assert site.tenant((".*", ".*"), read="^$").ask("GET", path).status == 401
    for query in ("count=0", "count=2049", "truncate=-1", "truncate=1048577"):
        assert site.api.ask("GET", f"{path}?{query}").status == 400
