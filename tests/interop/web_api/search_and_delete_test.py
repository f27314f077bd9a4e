"""Searching a queue, listing its delayed messages, and changing chosen messages."""

import gzip
import json
import os
import time
import urllib.parse
import zlib

import pika
import proton
import pytest
from amqp10_peer import Peer
from warren_cluster import wait_until

HOUR_MS = 3_600_000
RETRIES = {"x-delayed-retry-type": "all", "x-delayed-retry-min": HOUR_MS // 2}


def publish(channel, queue, body, **headers):
    channel.basic_publish("", queue, body, pika.BasicProperties(headers=headers))


def step(api, queue, route="search", **query):
    return api.get(f"warren/queues/%2F/{queue}/{route}?{urllib.parse.urlencode(query)}")


def search(api, queue, route="search", cursor="", **query):
    found = []
    while cursor is not None:
        answer = step(api, queue, route, cursor=cursor, **query)
        found += answer["messages"]
        cursor = answer["cursor"]
    return found


def bodies(*arguments, **query):
    return [message["payload"] for message in search(*arguments, **query)]


def change(api, queue, action, messages):
    ids = [message["id"] for message in messages]
    rows = api.do("POST", f"warren/queues/%2F/{queue}/{action}", {"ids": ids})["messages"]
    assert [row["id"] for row in rows] == ids
    return [row["result"] for row in rows]


def take_all(channel, queue):
    gets = iter(lambda: channel.basic_get(queue, auto_ack=True), (None, None, None))
    return [(body, method.redelivered) for method, _, body in gets]


def test_every_kind_of_delay_is_counted_listed_and_can_be_ended(cluster, apis, channel, name):
    channel.queue_declare(name, durable=True, arguments=RETRIES)
    channel.exchange_declare(name, "x-delayed-message", arguments={"x-delayed-type": "fanout"})
    channel.queue_bind(name, name)
    began_ms = time.time() * 1000
    publish(channel, name, b"retry")
    channel.basic_reject(channel.basic_get(name)[0].delivery_tag)
    channel.basic_publish(name, "", b"exchange",
                          pika.BasicProperties(headers={"x-delay": 2 * HOUR_MS}))
    peer = Peer(cluster.address(2))
    peer.open()
    peer.begin()
    due = proton.timestamp(int(began_ms) + HOUR_MS)
    peer.sender(f"/queues/{name}").publish(proton.Message(
        b"time", inferred=True, annotations={proton.symbol("x-opt-delivery-time"): due}))
    peer.close()
    publish(channel, name, b"held")
    held = channel.basic_get(name)[0]

    sizes = ("messages_delayed", "message_bytes_delayed", "message_bytes_unacknowledged",
             "message_bytes")
    for api in apis.values():
        assert [api.get(f"queues/%2F/{name}")[size] for size in sizes] == [3, 17, 4, 21]
    delayed = search(apis[3], name, "delayed", count=1)
    assert [(one["payload"], one["delayed_by"], round((one["due"] - began_ms) / HOUR_MS, 1))
            for one in delayed] == [("retry", "retry", 0.5), ("time", "publisher", 1),
                                    ("exchange", "publisher", 2)]

    assert change(apis[1], name, "delayed/deliver", delayed[:2]) == ["made_ready"] * 2
    assert change(apis[2], name, "delayed/cancel", delayed[1:]) == ["not_delayed", "deleted"]
    unacked = search(apis[1], name, state="unacknowledged")
    assert change(apis[3], name, "messages/delete", unacked + delayed[2:]) == ["held", "gone"]
    channel.basic_ack(held.delivery_tag)
    assert take_all(channel, name) == [(b"retry", True), (b"time", False)]
    assert f"cancel delayed messages of queue '{name}' in vhost '/': done, 1 deleted, " \
           "1 not_delayed" in cluster.log(2)


@pytest.mark.parametrize("options", [
    {"durable": False}, {"durable": True, "arguments": {"x-queue-type": "stream"}}])
def test_a_search_finds_headers_and_text_in_any_body(cluster, apis, channel, name, options):
    channel.queue_declare(name, **options)
    noise = os.urandom(2 << 20)
    for n, body in enumerate([
            b"plain needle", b"plain", noise[:(1 << 20) - 3] + b"needle" + noise, noise,
            b"x" * 300_000 + b"needle", gzip.compress(b"y" * 99 + b"needle" + b"y" * 99),
            gzip.compress(noise + b"z" * 9999 + b"needle" + b"z" * 9999)]):
        publish(channel, name, body, n=n, tags=["a", f"t{n}"], odd=n % 2 == 1)
    for n, encoding in (7, "deflate"), (8, "zstd"):
        channel.basic_publish("", name, zlib.compress(b"w" * 99 + b"needle" + b"w" * 99),
                              pika.BasicProperties(content_encoding=encoding, headers={"n": n}))
    peer = Peer(cluster.address(2))
    peer.open()
    peer.begin()
    peer.sender(f"/queues/{name}").publish(proton.Message({"a": "needle"}, properties={"n": 9}))
    peer.close()

    def numbers(**query):
        return [one["properties"]["headers"]["n"] for one in search(apis[2], name, **query)]

    assert numbers(text="needle", count=2) == [0, 2, 4, 5, 6, 7, 9]
    assert numbers(header="n", value="9") == [9]
    assert numbers(header="tags", value="t3") == [3]
    assert numbers(header="odd", value="true", text="needle") == [5]
    assert numbers(header="odd") == list(range(7))
    assert step(apis[3], name, header="n", value="8", text="needle")["incomplete"] == 1


def test_ids_and_cursors_survive_a_failover_but_not_a_new_queue(cluster, apis, channel, name, kill):
    def fill():
        channel.queue_declare(name, durable=True, arguments={"x-max-priority": 2})
        for n in range(6):
            channel.basic_publish("", name, str(n), pika.BasicProperties(priority=n % 2))

    fill()
    leader = cluster.node(3)["name"]
    apis[1].do("POST", "warren/copies/lead", {"vhost": "/", "queue": name, "node": leader})
    wait_until(lambda: apis[1].get(f"queues/%2F/{name}")["leader"] == leader)
    first = step(apis[3], name, count=2)
    kill(3)
    assert bodies(apis[2], name, cursor=first["cursor"]) == list("5024")
    assert change(apis[1], name, "messages/delete", first["messages"]) == ["deleted"] * 2
    assert take_all(channel, name) == [(body, False) for body in (b"5", b"0", b"2", b"4")]

    channel.queue_delete(name)
    fill()
    assert change(apis[1], name, "messages/delete", first["messages"]) == ["stale"] * 2
    continued = f"warren/queues/%2F/{name}/search?cursor={first['cursor']}"
    assert apis[1].ask("GET", continued).status == 409
    assert len(take_all(channel, name)) == 6


def test_ids_from_before_a_move_hit_nothing(cluster, api, channel, name):
    channel.queue_declare(name, durable=True)
    for n in range(4):
        publish(channel, name, str(n), **{"x-delay": n % 2 * HOUR_MS})
    before = search(api, name)
    home = api.get(f"queues/%2F/{name}")["warren_group"]
    cluster.ctl(1, "move_queue", "--wait", name, str(home % 2 + 1))
    assert change(api, name, "messages/delete", before) == ["stale"] * 4
    moved = search(api, name)
    assert [message["payload"] for message in moved] == list("1302")
    assert change(api, name, "messages/delete", moved[1:3]) == ["deleted"] * 2
    cluster.ctl(1, "move_queue", "--wait", name, str(home))
    assert "deleted" not in change(api, name, "messages/delete", before)
    assert change(api, name, "delayed/deliver", search(api, name, "delayed")) == ["made_ready"]
    assert [body for body, _ in take_all(channel, name)] == [b"2", b"1"]


def test_it_needs_the_read_permission_and_valid_input(api, channel, tenant, name):
    channel.queue_declare(name, durable=True)
    channel.basic_publish("", name, b"secret", pika.BasicProperties(headers={"BCC": ["hidden"]}))
    assert bodies(api, name, header="BCC") == []
    path = f"warren/queues/%2F/{name}/"
    chosen = {"ids": [api.get(f"queues/%2F/{name}/messages")["messages"][0]["id"]]}
    for query in "value=1", "state=x", "cursor=1", "count=0", "txet=a", "text=" + "x" * 1025:
        assert api.ask("GET", f"{path}search?{query}").status == 400
    for body in {}, {"ids": []}, {"ids": [*chosen["ids"], "1"]}, chosen | {"dry_run": True}:
        assert api.ask("POST", path + "messages/delete", body).status == 400
    for read, status in ("", 401), (name, 200):
        assert bodies(api, name) == ["secret"]
        api.do("PUT", f"permissions/%2F/{name}", {"configure": "", "write": "", "read": read})
        for route in "search", "delayed":
            assert tenant.ask("GET", path + route).status == status
        for route in "delayed/cancel", "delayed/deliver", "messages/delete":
            assert tenant.ask("POST", path + route, chosen).status == status
    assert bodies(api, name) == []


def test_warrenctl_searches_and_changes_messages(cluster, channel, name):
    def ctl(*arguments, check=True):
        return json.loads(cluster.ctl(2, "--formatter", "json", *arguments, check=check))

    channel.queue_declare(name, durable=True)
    for n in range(3):
        publish(channel, name, f"later {n}", **{"x-delay": HOUR_MS + n, "sum": "a=b"})
    rows = ctl("list_delayed_messages", "--limit", "2", name)
    assert [row["payload"] for row in rows] == ["later 0", "later 1"]
    assert ctl("cancel_delayed_messages", name, rows[0]["id"])[0]["result"] == "deleted"
    results = ctl("deliver_delayed_messages", name, *(row["id"] for row in rows), check=False)
    assert [row["result"] for row in results] == ["gone", "made_ready"]
    found = ctl("search_queue", "--header", "sum=a=b", "--text", "later", name)
    assert [(row["state"], row["payload"]) for row in found] == [("delayed", "later 2"),
                                                                 ("ready", "later 1")]
    ctl("delete_messages", name, *(row["id"] for row in found))
    with pytest.raises(AssertionError, match="1 of 1 messages were not changed"):
        ctl("delete_messages", name, found[0]["id"])


def test_the_longest_delay_is_listed_with_the_last_date(cluster, channel, name):
    channel.queue_declare(name, durable=True)
    publish(channel, name, "never", **{"x-delay": 2**63 - 1})
    assert "9999-12-31T23:59:59Z" in cluster.ctl(2, "list_delayed_messages", name)
