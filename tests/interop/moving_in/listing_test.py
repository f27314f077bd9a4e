"""What the HTTP API lists: its shapes beside those of a real RabbitMQ 4.2, and its numbers."""

import pathlib
import time
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from listing_differences import ABSENT, OTHERWISE, STATUSES
from listing_scene import ADDRESSES, NESTED, Scene, quoted
from management import Management
from one_node import Node
from pika.adapters.blocking_connection import BlockingChannel
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import Cluster, wait_until

PORT = module_ports()
MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/reference/http-api.md"
Field = tuple[str, ...]


@pytest.fixture(scope="module")
def api() -> Iterator[Management]:
    with Node(PORT, settings={"warren.reactors": 2}) as node:
        node.wait()
        yield Management(PORT + 1)


@pytest.fixture
def channel(api: Management) -> Iterator[BlockingChannel]:
    """In the vhost `v`, which is new each time."""
    api.do("DELETE", "reset")  # the overview still counts the messages of earlier vhosts
    api.do("PUT", "vhosts/v")
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT, "v")) as connection:
        yield connection.channel()
    api.do("DELETE", "vhosts/v")


def fields(value: object, path: Field = ()) -> Iterator[tuple[Field, str]]:
    """Each field with its type. Rows of other tests, and the names of nodes, are left out."""
    yield path, "number" if type(value) in (int, float) else type(value).__name__
    if isinstance(value, dict):
        for key, one in value.items():
            yield from fields(one, (*path, "NODE" if "@" in key else key))
    elif isinstance(value, list):
        for one in value:
            if not isinstance(one, dict) or is_of_scene(one):
                yield from fields(one, (*path, "[]"))


def is_of_scene(row: dict[str, Any]) -> bool:
    if "password_hash" in row or "cluster_state" in row:
        return row["name"] in ("scene", "quiet")
    return bool(row.get("queue", row).get("vhost", "scene") == "scene")


def test_listings_have_the_shapes_of_rabbitmq(api: Management, rabbit: RabbitMQ) -> None:
    with Scene(PORT, api) as ours, Scene(rabbit.port, Management(rabbit.port + 10000)) as theirs:
        wait_until(lambda: ours.is_counted() & theirs.is_counted(), 90, 0.5, "counts")
        mine, wanted = ours.answers(), theirs.answers()
    statuses = {address: (wanted[address].status, mine[address].status) for address in ADDRESSES}
    assert {key: pair for key, pair in statuses.items() if pair[0] != pair[1]} == STATUSES
    absent = {name for names in ABSENT.values() for name in names}
    lacking, seen_absent = set(), set()
    for address in ADDRESSES:
        if address in STATUSES:
            continue
        have = set(fields(mine[address].body))
        for path, kind in set(fields(wanted[address].body)) - have:
            if path[-1] != "cluster_links" and "cluster_links" in path:
                continue  # RabbitMQ lists its command line's connections there for a while
            if known := absent.intersection(path):
                seen_absent |= known
            elif not {(".".join(path[-last:]), kind) for last in (1, 2)} & OTHERWISE:
                lacking.add((address, ".".join(path), kind))
    assert not lacking, "\n".join(map(" ".join, sorted(lacking)))
    assert seen_absent == absent


def test_the_manual_has_each_difference() -> None:
    manual = MANUAL.read_text()
    for why, names in ABSENT.items():
        assert f"| {', '.join(f'`{name}`' for name in names)} | {why} |" in manual


def counts(row: dict[str, Any]) -> dict[str, int]:
    return {name: count for name, count in row.get("message_stats", {}).items()
            if not name.endswith("_details") and count}


def test_each_message_is_counted_once_where_it_belongs(api: Management,
                                                       channel: BlockingChannel) -> None:
    channel.confirm_delivery()
    channel.exchange_declare("x", "direct")
    for queue in ("a", "b"):
        channel.queue_declare(queue, durable=True)
        channel.queue_bind(queue, "x", "both")
    assert "message_stats" not in api.get("queues/v/a")
    for _ in range(3):
        channel.basic_publish("x", "both", b"12345")
    channel.basic_publish("x", "nobody", b"")
    with pytest.raises(pika.exceptions.UnroutableError):
        channel.basic_publish("x", "nobody", b"", mandatory=True)
    channel.basic_nack(channel.basic_get("a")[0].delivery_tag)
    channel.basic_ack(channel.basic_get("a")[0].delivery_tag)
    channel.basic_get("a", auto_ack=True)
    channel.basic_get("a")
    assert channel.basic_get("a")[0] is None
    deliveries = channel.consume("b", auto_ack=True)
    for _ in range(3):
        next(deliveries)

    of_a = {"get": 3, "get_no_ack": 1, "get_empty": 1, "redeliver": 1, "ack": 1, "deliver_get": 4}
    of_all = of_a | {"publish": 5, "confirm": 5, "drop_unroutable": 1, "return_unroutable": 1,
                     "deliver_no_ack": 3, "deliver_get": 7}
    a = api.get("queues/v/a")
    assert counts(a) == of_a | {"publish": 3}
    assert (a["message_bytes"], a["message_bytes_ready"], a["messages"]) == (5, 0, 1)
    assert counts(api.get("queues/v/b")) == {"publish": 3, "deliver_no_ack": 3, "deliver_get": 3}
    assert counts(api.get("exchanges/v/x")) == {"publish_in": 5, "publish_out": 6}
    assert counts(api.get("vhosts/v/channels")[0]) == counts(api.get("vhosts/v")) == of_all
    assert counts(api.get("overview")) == of_all

    channel.exchange_delete("x")
    channel.exchange_declare("x", "direct")
    assert "message_stats" not in api.get("exchanges/v/x")


def test_rates_and_samples_tell_what_happened_unwatched(api: Management,
                                                        channel: BlockingChannel) -> None:
    channel.confirm_delivery()
    channel.queue_declare("q", durable=True)
    declared = time.time()
    # The queue is empty in its first sample.
    wait_until(lambda: time.time() > (declared // 5 + 1) * 5 + 1.5)
    for _ in range(20):
        channel.basic_publish("", "q", b"")
    # No listing is asked for until the period of the last publish is over, and that of the
    # tick that counts its bytes.
    over = ((time.time() + 1) // 5 + 1) * 5 + 0.5
    wait_until(lambda: time.time() > over)
    channel.basic_publish("", "q", b"")
    sampled = "msg_rates_age=60&msg_rates_incr=5&lengths_age=60&lengths_incr=5"
    row, overview = api.get(f"queues/v/q?{sampled}"), api.get(f"overview?{sampled}")
    for details in (row["message_stats"]["publish_details"], row["messages_ready_details"],
                    overview["message_stats"]["publish_details"],
                    overview["queue_totals"]["messages_details"]):
        samples = [one["sample"] for one in details["samples"]]
        assert samples[0] in (20, 21) and samples[-1] == 0
        times = [one["timestamp"] for one in details["samples"]]
        assert details["gaps"] == [{"from": times[0] - 60_000, "to": times[-1] - 5000}]
        assert details["rate"] == (samples[0] - samples[1]) / 5
        assert details["avg_rate"] == pytest.approx(samples[0] / (5 * len(samples) - 5))
    connection = api.get("vhosts/v/connections?data_rates_age=60&data_rates_incr=5")[0]
    assert connection["recv_oct_details"]["avg_rate"] > 0
    api.do("DELETE", "reset")
    lengths = api.get(f"queues/v/q?{sampled}")["messages_ready_details"]["samples"]
    assert {one["sample"] for one in lengths} == {21}


def test_churn_is_counted(api: Management, channel: BlockingChannel) -> None:
    before = api.get("overview")["churn_rates"]
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT, "v")) as other:
        other.channel().queue_declare("mine", exclusive=True)
        other.channel().queue_declare("mine", exclusive=True)
        owner = api.get("queues/v/mine")["owner_pid_details"]
        assert api.get(f"connections/{quoted(owner['name'])}")["peer_port"] == owner["peer_port"]
    wanted = {"connection_created": 1, "connection_closed": 1, "channel_created": 2,
              "channel_closed": 2, "queue_declared": 2, "queue_created": 1, "queue_deleted": 1}

    def is_counted() -> bool:
        now = api.get("overview")["churn_rates"]
        return {name: now[name] - before[name] for name in wanted} == wanted

    wait_until(is_counted)


def test_tables_and_arrays_are_json(api: Management, channel: BlockingChannel) -> None:
    channel.queue_declare("q", arguments=NESTED)
    channel.exchange_declare("x", "headers", arguments=NESTED)
    channel.queue_bind("q", "x", "", NESTED)
    channel.basic_consume("q", print, arguments=NESTED)
    queue, binding = api.get("queues/v/q"), api.get("bindings/v/e/x/q/q")[0]
    for row in (queue, queue["consumer_details"][0], api.get("exchanges/v/x"), binding):
        assert row["arguments"]["x-note"] == NESTED["x-note"]
    api.do("DELETE", f"bindings/v/e/x/q/q/{quoted(binding['properties_key'])}")
    assert api.get("bindings/v/e/x/q/q") == []


def test_pages_follow_each_other(api: Management, channel: BlockingChannel) -> None:
    names = [f"q{number:02}" for number in range(50)]
    for name in reversed(names):
        channel.queue_declare(name, exclusive=True)
    channel.confirm_delivery()
    channel.basic_publish("", "q07", b"")

    def listed(query: str) -> list[str]:
        answer = api.get(f"queues/v?{query}")
        return [row["name"] for row in (answer["items"] if "page" in query else answer)]

    assert listed("columns=name") == listed("page=1") == names
    assert [name for page in (1, 2, 3) for name in listed(f"page={page}&page_size=21")] == names
    assert listed("page=2&page_size=3&sort=name&sort_reverse=true") == ["q46", "q45", "q44"]
    assert listed("page=1&page_size=1&sort=messages&sort_reverse=true") == ["q07"]
    assert api.get("queues/v?columns=messages&sort=messages")[-1] == {"messages": 1}
    page = api.get("queues/v?page=2&page_size=4&name=Q1")
    assert [page[key] for key in ("total_count", "filtered_count", "page_count")] == [50, 10, 3]
    assert api.ask("GET", "queues/v?page=4&page_size=21").status == 400

    for name in ("q30", "q30", "q20"):
        channel.basic_publish("", name, b"")
    channel.basic_get("q20")
    channel.basic_consume("q40", print)
    for order in ("messages", "messages_ready", "messages_unacknowledged", "consumers"):
        for more in ("", "&sort_reverse=true", "&name=0&sort_reverse=true"):
            whole = listed(f"sort={order}{more}")
            assert listed(f"page=1&page_size=2&sort={order}{more}") == whole[:2]
            assert listed(f"page=2&page_size=4&sort={order}{more}") == whole[4:8]
    assert listed("page=1&page_size=3&sort=messages&sort_reverse=true") == ["q30", "q20", "q07"]

    channel.queue_delete("q01")
    channel.queue_declare("q02a", exclusive=True)
    api.do("PUT", "queues/%2F/q00a", {"durable": True})
    assert listed("page=1&page_size=4") == ["q00", "q02", "q02a", "q03"]
    for order, wanted in (("vhost", ["q00a", "q00", "q02"]), ("name", ["q00", "q00a", "q02"])):
        rows = api.get(f"queues?page=1&page_size=3&name=q0&sort={order}")["items"]
        assert [row["name"] for row in rows] == wanted
    api.do("DELETE", "queues/%2F/q00a")


def test_a_page_by_size_knows_queues_of_every_kind(api: Management,
                                                   channel: BlockingChannel) -> None:
    channel.confirm_delivery()
    channel.basic_qos(prefetch_count=10)
    for count, kind in enumerate(("stream", "quorum", "classic"), 1):
        channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind})
        for _ in range(count):
            channel.basic_publish("", kind, b"")
    channel.queue_declare("never filled", durable=True)
    for queue in ("never filled", "never filled", "stream"):
        channel.basic_consume(queue, print, arguments={"x-stream-offset": "first"} if
                              queue == "stream" else {})
    channel.basic_get("quorum")
    for order, longest in (("messages", "classic"), ("messages_unacknowledged", "quorum"),
                           ("consumers", "never filled")):
        query = f"queues/v?columns=name&sort={order}&sort_reverse=true"
        assert api.get(query)[0] == {"name": longest}
        assert api.get(query + "&page=1&page_size=3")["items"] == api.get(query)[:3]


def test_dead_letters_that_wait_have_a_size(api: Management, channel: BlockingChannel) -> None:
    channel.queue_declare("q", durable=True, arguments={
        "x-queue-type": "quorum", "x-overflow": "reject-publish", "x-message-ttl": 0,
        "x-dead-letter-exchange": "nowhere", "x-dead-letter-strategy": "at-least-once"})
    assert api.get("queues/v/q")["message_bytes_dlx"] == 0
    channel.basic_publish("", "q", b"12345")
    wait_until(lambda: api.get("queues/v/q")["messages_dlx"] == 1)
    assert api.get("queues/v/q")["message_bytes_dlx"] == 5


def test_a_users_connections_are_closed(api: Management, channel: BlockingChannel) -> None:
    api.do("PUT", "users/u", {"password": "p", "tags": "management"})
    api.do("PUT", "permissions/v/u", {"configure": "", "write": "", "read": ""})
    theirs = pika.BlockingConnection(
        pika.ConnectionParameters("127.0.0.1", PORT, "v", pika.PlainCredentials("u", "p")))
    as_user = Management(api.port, "u:p")
    assert len(api.get("connections/username/u")) == 1
    assert as_user.get("connections/username/guest") == []
    assert as_user.ask("DELETE", "connections/username/guest").status == 401
    assert as_user.ask("DELETE", "connections/username/u").status == 204
    with pytest.raises(pika.exceptions.ConnectionClosedByBroker):
        theirs.sleep(30)

    theirs = pika.BlockingConnection(
        pika.ConnectionParameters("127.0.0.1", PORT, "v", pika.PlainCredentials("u", "p")))
    for row in api.get("vhosts/v/connections"):
        if row["state"] == "running":
            status = as_user.ask("DELETE", f"connections/{quoted(row['name'])}").status
            assert status == (204 if row["user"] == "u" else 401)
    with pytest.raises(pika.exceptions.ConnectionClosedByBroker):
        theirs.sleep(30)
    channel.queue_declare("still open")
    api.do("DELETE", "users/u")


def test_a_full_node_says_so() -> None:
    with Node(PORT + 3, settings={"warren.max_connections": 1}) as node:
        node.wait()
        api, check = Management(PORT + 4), "health/checks/below-node-connection-limit"
        wait_until(lambda: api.ask("GET", check).status == 200)
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT + 3)):
            assert api.ask("GET", check).status == 503


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with Cluster() as nodes:
        yield nodes


def test_all_nodes_are_added_up(cluster: Cluster) -> None:
    for node in (1, 2, 3):
        with cluster.connect(node) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            channel.queue_declare("q", durable=True, arguments={"x-queue-type": "quorum"})
            for _ in range(node):
                channel.basic_publish("", "q", b"")
    for node in (1, 2, 3):
        row, overview = (cluster.http(node, f"/api/{of}") for of in ("queues/%2F/q", "overview"))
        assert (row["messages"], counts(row)) == (6, {"publish": 6})
        assert counts(overview) == {"publish": 6, "confirm": 6}
        assert overview["churn_rates"]["queue_declared"] == 3
        assert len({one["node"] for one in overview["listeners"]}) == 3
    api = Management(cluster.port(1) + 10000)
    assert api.get("warren/message-sizes")[0] == {"up_to": 100, "count": 6}
    api.do("DELETE", "reset/" + quoted(cluster.http(3, "/api/overview")["node"]))
    assert counts(api.get("queues/%2F/q")) == {"publish": 3}
    api.do("DELETE", "reset")
    assert counts(api.get("queues/%2F/q")) == counts(api.get("overview")) == {}
    assert api.ask("DELETE", "reset/nobody@nowhere").status == 404
    checks = ("health/checks/reached-target-cluster-size",
              "health/checks/quorum-queues-without-elected-leaders/vhost/%2F/pattern/q")
    wait_until(lambda: all(api.ask("GET", check).status == 200 for check in checks))
    cluster.kill(2)
    for method, path in (("DELETE", "reset"), ("GET", "warren/message-sizes")):
        assert len(api.ask(method, path).warnings) == 1
    cluster.kill(3)
    wait_until(lambda: all(api.ask("GET", check).status == 503 for check in checks))
