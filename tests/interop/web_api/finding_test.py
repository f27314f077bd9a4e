"""Search, list filters and the routing tester."""

import amqp10_peer
import pika
import pytest


def test_search_finds_each_kind_that_the_user_may_see(api, connect, tenant, name):
    channel = connect(2, client_properties={"connection_name": f"app-{name}"}).channel()
    channel.queue_declare(name, durable=True)
    channel.queue_declare(name + ".log", durable=True, arguments={"x-queue-type": "stream"})
    channel.exchange_declare(name)
    channel.basic_consume(name, print, consumer_tag=name)
    api.do("PUT", f"policies/%2F/{name}", {"pattern": "^$", "definition": {"max-length": 1}})

    def kinds(text):
        return [row["kind"] for row in api.get(f"warren/search?q={text}")["results"]]

    assert kinds(name.upper()) == ["consumer", "exchange", "policy", "queue", "user", "vhost",
                                   "stream", "connection"]
    assert "node" in kinds("warren2") and "feature_flag" in kinds("level_3")
    assert "channel" in kinds("(1)")
    assert api.get("warren/search?q=amq.&limit=2")["truncated"]
    assert tenant.ask("GET", f"warren/search?q={name}").body["results"] == [
        {"kind": "vhost", "name": name}]

    streams = api.get(f"queues?page=1&type=stream&name={name}&columns=name")
    assert (streams["filtered_count"], streams["items"]) == (1, [{"name": name + ".log"}])
    assert len(api.get(f"consumers?name={name}&filter_by=consumer_tag,queue.name")) == 1
    assert api.get("consumers?name=unknown&filter_by=consumer_tag") == []


def test_search_finds_a_connection_by_its_container_id(api, cluster, tenant, name):
    peer = amqp10_peer.Peer(cluster.address(2))
    with peer.socket:
        peer.open(container_id=f"container-{name}")
        [hit] = api.get(f"warren/search?q=tainer-{name}")["results"]
        assert (hit["kind"], hit["detail"]) == ("connection", f"container-{name}")
        assert tenant.ask("GET", f"warren/search?q=tainer-{name}").body["results"] == []


@pytest.mark.parametrize("path", [
    "connections", "channels", "exchanges", "queues", "consumers", "users", "vhosts", "policies",
    "vhost-limits", "user-limits", "shovels", "feature-flags"])
def test_every_list_is_filtered_and_paged_by_the_server(api, path):
    assert len(api.get(path + "?page=1&page_size=1&sort=name")["items"]) <= 1
    assert api.get(path + "?page=1&name=no-such-name")["filtered_count"] == 0


def test_a_browser_can_address_a_name_of_dots(api, channel):
    channel.queue_declare("..", durable=True)
    assert api.get("queues/%2F/~..?dots=true")["name"] == ".."


def trace(api, exchange, key, **headers):
    return api.do("POST", f"warren/exchanges/%2F/{exchange}/route",
                  {"routing_key": key, "properties": {"headers": headers}})


@pytest.mark.parametrize(("kind", "keys"), [
    ("direct", ("a.b", "c")), ("topic", ("a.*", "#")), ("fanout", ("", "")), ("headers", ("", "")),
    ("x-consistent-hash", ("1", "2")), ("x-modulus-hash", ("", "")), ("x-recent-history", ("", "")),
    ("x-delayed-message", ("a.*", "c")), ("x-random", ("", "")), ("x-local-random", ("", ""))])
def test_the_routing_tester_agrees_with_a_publish(api, channel, name, kind, keys):
    channel.exchange_declare(name, kind, arguments={"x-delayed-type": "topic"})
    queues = [name + "0", name + "1"]
    for number, (queue, key) in enumerate(zip(queues, keys, strict=True)):
        channel.queue_declare(queue, durable=True)
        channel.queue_bind(queue, name, key, {"n": number})
    for number, key in enumerate(["a.b", "c", "other"]):
        result = trace(api, name, key, n=number)
        channel.basic_publish(name, key, b"", pika.BasicProperties(headers={"n": number}))
        reached = [queue for queue in queues
                   for _ in range(channel.queue_purge(queue).method.message_count)]
        assert result["random"] == ("random" in kind)
        assert result["queue_count"] == len(reached)
        assert result["random"] or result["queues"] == reached
        assert result["queues"] == [
            row["destination"] for row in result["exchanges"][0]["bindings"] if row["matched"]]


def test_the_routing_tester_follows_exchanges_and_alternates(api, channel, tenant, name):
    channel.exchange_declare(name, "topic")
    channel.exchange_declare(name + "b", internal=True,
                             arguments={"alternate-exchange": name + "c"})
    channel.exchange_declare(name + "c", "fanout")
    channel.queue_declare(name, durable=True)
    channel.exchange_bind(name + "b", name, "eu.#")
    channel.exchange_bind(name + "b", name, "us.#")
    channel.exchange_bind(name, name + "c")
    channel.queue_bind(name, name + "c")
    result = trace(api, name, "us.east")
    assert result["queues"] == trace(api, "amq.default", "", CC=[name])["queues"] == [name]
    assert [(step["via"], step["alternate"]) for step in result["exchanges"]] == [
        ("publish", None), ("binding", name + "c"), ("alternate", None)]
    assert [(row["routing_key"], row["matched"]) for row in result["exchanges"][0]["bindings"]] == [
        ("us.#", True), ("eu.#", False)]
    assert api.ask("POST", f"warren/exchanges/%2F/{name}b/route", {}).status == 400
    assert api.ask("POST", "warren/exchanges/%2F/unknown/route", {}).status == 404
    assert tenant.ask("POST", f"warren/exchanges/%2F/{name}/route", {}).status == 401
