"""The store of retained messages: replication, expiry, its limit, administration and backup."""

import dataclasses
import json
import pathlib
import random
import time
from collections.abc import Callable, Iterator
from typing import Any

import pytest
import timing
from management import Management
from metrics_page import scrape
from mqtt_cluster import MqttCluster
from mqtt_peer import DISCONNECT, PUBACK, PUBREC, Peer, Will, packet
from warren_cluster import HTTP_OFFSET, wait_until

PROMETHEUS_OFFSET = HTTP_OFFSET + 20
LARGE = random.Random(0).randbytes(2_500_000)


@dataclasses.dataclass
class Vhost:
    name: str
    cluster: MqttCluster
    peer: Callable[..., Peer]

    def client(self, node: int = 1, **options: Any) -> Peer:
        return self.peer(node=node, user=f"{self.name}:guest", password="guest", **options)

    def retain(self, messages: dict[str, bytes]) -> None:
        client = self.client()
        client.send(b"".join(client.publish_packet(topic, payload, 1, retain=True)
                             for topic, payload in messages.items()))
        assert all(client.expect(PUBACK).reason < 0x80 for _ in messages)

    def retained(self, topic_filter: str = "#", node: int = 2) -> dict[str, bytes]:
        """Returns what a new subscriber gets before its first live message."""
        client = self.client(node)
        client.subscribe("$end")
        client.subscribe(topic_filter)
        client.publish("$end")
        found: dict[str, bytes] = {}
        while (message := client.receive()).topic != "$end":
            assert message.retain and message.topic not in found
            found[message.topic] = message.payload
        client.disconnect()
        return found

    def ctl(self, *arguments: str) -> Any:
        return json.loads(self.cluster.ctl(1, "--formatter", "json", *arguments, "-p", self.name))


@pytest.fixture
def vhost(cluster: MqttCluster, api: Management, peer: Callable[..., Peer],
          name: str) -> Iterator[Vhost]:
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", dict.fromkeys(("configure", "write", "read"), ".*"))
    yield Vhost(name, cluster, peer)
    api.do("DELETE", f"vhosts/{name}")


def test_wildcards_find_the_newest_message_of_each_topic(vhost: Vhost, api: Management) -> None:
    long_topic = "a/" + "x" * 1000
    vhost.retain({"a": b"1", "a/b.c": b"old", "a/b/c": b"3", "a/gone": b"4", "$s/b": b"5"})
    vhost.retain({"a/b.c": b"2", "a/gone": b"", long_topic: b"6"})
    assert api.get(f"queues/{vhost.name}") == []
    assert vhost.retained("+/+") == {"a/b.c": b"2", long_topic: b"6"}
    assert vhost.retained("a/#").keys() == {"a", "a/b.c", "a/b/c", long_topic}
    assert vhost.retained("$s/b", node=3) == {"$s/b": b"5"}


@pytest.mark.parametrize("qos", [0, 1, 2])
@pytest.mark.parametrize("size", [1, len(LARGE)])
def test_the_first_message_creates_the_store(vhost: Vhost, qos: int, size: int) -> None:
    client = vhost.client()
    client.publish("first", LARGE[:size], qos, retain=True)
    client.disconnect()
    assert vhost.retained() == {"first": LARGE[:size]}


def test_the_first_publisher_may_close_its_socket_at_once(vhost: Vhost) -> None:
    client = vhost.client()
    client.send(client.publish_packet("first", b"x", retain=True) + packet(DISCONNECT))
    client.socket.close()
    wait_until(lambda: vhost.ctl("list_retained_messages"), what="the retained message")


@pytest.mark.parametrize("qos", [1, 2])
def test_a_subscriber_does_not_miss_a_concurrent_publish(vhost: Vhost, qos: int) -> None:
    publisher, subscriber = vhost.client(1), vhost.client(2)
    for topic in map(str, range(20)):
        publisher.send(publisher.publish_packet(topic, b"x", qos, retain=True))
        subscriber.subscribe(topic)
        while subscriber.receive().topic != topic:
            pass  # the previous message can arrive both retained and live


@pytest.mark.timing
def test_the_limit_refuses_new_topics_until_one_expires(vhost: Vhost) -> None:
    vhost.retain({"kept": b"1"})
    vhost.ctl("set_vhost_limits", '{"max-retained-messages": 2}')
    client = vhost.client()
    began = time.monotonic()
    assert client.publish("brief", b"2", retain=True, message_expiry=2) < 0x80
    assert client.publish("new", b"3", retain=True) == 0x97 or timing.may_have_passed(2, began)
    assert client.publish("kept", b"4", retain=True) < 0x80
    wait_until(lambda: client.publish("new", b"5", retain=True) < 0x80)
    assert vhost.retained() == {"kept": b"4", "new": b"5"}

    def metric(name: str) -> float:
        page = scrape(vhost.cluster.port(1) + PROMETHEUS_OFFSET, "/metrics/per-object")
        return page.sum(name, vhost=vhost.name)

    # A follower's replica may not have applied the last entries before the next heartbeat.
    wait_until(lambda: metric("warren_mqtt_retained_messages") == 2
               and metric("warren_mqtt_retained_refused_total") > 0,
               timing.deadline(3), what="the metrics of node 1's replica")


def test_the_limit_refuses_a_message_at_qos_2_but_holds_up_no_will(vhost: Vhost) -> None:
    vhost.ctl("set_vhost_limits", '{"max-retained-messages": 2}')
    vhost.retain({"kept": b"1"})
    client = vhost.client()
    topics = ["first", "second", "third"]
    client.send(b"".join(client.publish_packet(one, b"2", 2, retain=True) for one in topics))
    assert [client.expect(PUBREC).reason for _ in topics] == [0, 0x97, 0x97]
    assert client.publish("kept", b"3", 2, retain=True) == 0
    assert client.publish("absent", b"", 2, retain=True) == 0

    subscriber = vhost.client()
    subscriber.subscribe("will")
    vhost.client(will=Will("will", b"4", 1, retain=True)).socket.close()
    assert subscriber.receive().payload == b"4"
    assert vhost.retained() == {"kept": b"3", "first": b"2"}


def test_an_operator_lists_and_clears_them(vhost: Vhost, api: Management) -> None:
    assert vhost.ctl("list_retained_messages") == []
    for first in range(0, 3000, 1000):
        vhost.retain({f"many/{first + number}": b"x" for number in range(1000)})
    vhost.retain({"large": LARGE, "$s": b"x"})
    assert len(vhost.ctl("list_retained_messages", "many/+")) == 3000
    assert api.ask("DELETE", f"warren/retained/{vhost.name}?filter=").status == 400
    vhost.ctl("clear_retained_messages", "many/+")
    [row] = vhost.ctl("list_retained_messages")
    assert (row["topic"], row["payload_bytes"]) == ("large", len(LARGE))
    vhost.ctl("clear_retained_messages", "--all")
    vhost.retain({"$s/later": b"y"})
    assert vhost.retained("$s/#") == {"$s/later": b"y"}


def test_a_backup_restores_them_but_replaces_none(vhost: Vhost, tmp_path: pathlib.Path) -> None:
    saved = {"small": b"old", "large": LARGE}
    vhost.retain(saved)
    vhost.cluster.ctl(1, "backup", "--share=100", str(tmp_path))
    vhost.retain({"small": b"new"})
    assert vhost.ctl("restore", str(tmp_path))["messages"] == 0
    assert vhost.retained("small") == {"small": b"new"}
    vhost.ctl("clear_retained_messages", "--all")
    assert vhost.ctl("restore", str(tmp_path))["messages"] == 2
    assert vhost.retained() == saved


def test_they_survive_the_loss_of_their_leader(vhost: Vhost, api: Management, cluster: MqttCluster,
                                               kill: Callable[[int], None]) -> None:
    messages = {f"t/{number}": b"%d" % number for number in range(600)} | {"large": LARGE}
    vhost.retain(messages)
    rows = api.get("definitions?queue_ids=true")["vhosts"]
    group = next(row["group"] for row in rows if row["name"] == vhost.name)
    leader = cluster.number_of(cluster.groups(1)[group]["leader"])
    kill(leader)
    assert vhost.retained(node=leader % 3 + 1) == messages
