"""Dynamic shovels: within Warren, to and from a real RabbitMQ 4.2, and after their node's death."""

from collections.abc import Iterator
from typing import Any

import pytest
from house import Place
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import Cluster, wait_until

PORT = module_ports()
LOCAL = "amqp:///shovels"


@pytest.fixture(scope="module")
def here() -> Iterator[Place]:
    with Node(PORT) as node:
        node.wait()
        yield Place(PORT, PORT + 1, "shovels").make()
    assert node.process.returncode == 0, "a node whose shovels run stops cleanly"


@pytest.fixture
def there(rabbit: RabbitMQ) -> Iterator[Place]:
    place = Place(rabbit.port, rabbit.port + 10000, "shovels").make()
    yield place
    place.api.do("DELETE", "vhosts/shovels")


def put(place: Place, name: str, **keys: object) -> None:
    value = {key.replace("_", "-"): one for key, one in keys.items()}
    place.api.do("PUT", f"parameters/shovel/shovels/{name}",
                 {"value": {"src-uri": LOCAL, "dest-uri": LOCAL} | value})


def row(place: Place, name: str, state: str = "running") -> Any:
    return wait_until(lambda: [one for one in place.api.get("shovels/shovels")
                               if (one["name"], one["state"]) == (name, state)],
                      timeout=60, what=f"{name} to be {state}")[0]


def fill(place: Place, queue: str, numbers: range) -> None:
    with place.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare(queue, durable=True)
        for number in numbers:
            channel.basic_publish("", queue, b"%d" % number)


def test_messages_go_to_rabbitmq_and_back_in_order(here: Place, there: Place) -> None:
    put(here, "out", src_queue="out", dest_uri=[f"amqp://127.0.0.1:{PORT + 9}", there.uri],
        dest_queue="far", reconnect_delay=0.1, src_prefetch_count=7)
    put(here, "in", src_uri=there.uri, src_queue="far", dest_queue="in")
    assert "guest" not in row(here, "out")["dest_uri"] and row(here, "in")
    fill(here, "out", range(100))
    assert [int(one.body) for one in here.read("in", b"99")] == list(range(100))
    for name in ("out", "in"):
        here.api.do("DELETE", f"shovels/vhost/shovels/{name}")
    wait_until(lambda: not here.api.get("connections"), what="the shovels to leave")


def test_messages_go_to_rabbitmq_and_back_over_amqp10(here: Place, there: Place) -> None:
    bodies = [b"%d" % number for number in range(500)] + [bytes(range(256)) * 2000, b"last"]
    fill(there, "far", range(0))
    with here.channel() as channel:
        channel.queue_declare("out10", durable=True)
        for body in bodies:
            channel.basic_publish("", "out10", body)
    put(here, "out10", src_queue="out10", dest_protocol="amqp10", dest_uri=there.uri,
        dest_address="/queues/far", src_delete_after=len(bodies))
    put(here, "in10", src_protocol="amqp10", src_uri=there.uri, src_address="/queues/far",
        dest_queue="in10", src_prefetch_count=50, src_delete_after=len(bodies))
    wait_until(lambda: not {"out10", "in10"} & {one["name"] for one in here.api.get("shovels")})
    assert [one.body for one in here.read("in10", b"last")] == bodies
    assert there.count("far") == 0


def test_headers_and_rows_are_rabbitmqs(here: Place, there: Place) -> None:
    seen = []
    for place in (there, here):
        with place.channel() as channel:
            channel.queue_declare("tapped", durable=True)
            channel.queue_bind("tapped", "amq.direct", "new")
            put(place, "tap", src_exchange="amq.topic", src_exchange_key="a.*",
                dest_exchange="amq.direct", dest_exchange_key="new", dest_add_forward_headers=True,
                dest_add_timestamp_header=True, dest_publish_properties={"app_id": "tap"})
            listed = row(place, "tap")
            channel.basic_publish("amq.topic", "a.b", b"m")
        method, properties, _ = place.read("tapped", b"m")[0]
        trace = properties.headers["x-shovelled"][0]
        seen.append([method.exchange, method.routing_key, properties.app_id,
                     sorted(properties.headers), trace | {"shovelled-by": ""},
                     {key: type(value) for key, value in listed.items()},
                     place.api.get("shovels/vhost/shovels/tap"),
                     [place.api.ask(verb, f"shovels/{path}").status for verb, path in (
                         ("GET", "none"), ("GET", "vhost/shovels/none"),
                         ("DELETE", "vhost/shovels/none/restart"),
                         ("DELETE", "vhost/shovels/tap"))]])
    assert seen[1] == seen[0]


@pytest.mark.parametrize(("after", "moved"), [(3, 3), ("queue-length", 5)])
def test_a_shovel_deletes_itself_when_it_is_done(here: Place, after: object, moved: int) -> None:
    fill(here, f"few{moved}", range(5))
    put(here, "few", src_queue=f"few{moved}", dest_queue=f"got{moved}", src_delete_after=after)
    wait_until(lambda: here.api.ask("GET", "parameters/shovel/shovels/few").status == 404)
    assert (here.count(f"got{moved}"), here.count(f"few{moved}")) == (moved, 5 - moved)


def test_a_full_queue_loses_nothing_and_keeps_the_order(here: Place) -> None:
    fill(here, "many", range(6))
    put(here, "narrow", src_queue="many", dest_queue="narrow",
        dest_queue_args={"x-max-length": 4, "x-overflow": "reject-publish"})
    row(here, "narrow")
    wait_until(lambda: here.count("narrow") == 4)
    assert [int(one.body) for one in here.read("narrow", b"5")] == list(range(6))


def test_a_shovel_that_failed_says_why_and_can_be_restarted(here: Place) -> None:
    put(here, "late", src_queue="late", src_predeclared=True, dest_queue="x", reconnect_delay=0)
    assert "no queue 'late'" in row(here, "late", "terminated")["reason"]
    fill(here, "late", range(1))
    here.api.do("DELETE", "shovels/vhost/shovels/late/restart")
    row(here, "late")
    assert here.read("x", b"0")


def test_another_node_goes_on_after_a_death() -> None:
    with Cluster(3) as cluster:
        places = {n: Place(cluster.port(n), cluster.port(n) + 10000, "shovels") for n in (1, 2, 3)}
        wait_until(lambda: places[1].make().api.ask("PUT", "feature-flags/all/enable").status < 300)
        put(places[1], "s", src_queue="from", dest_queue="to")
        first = cluster.number_of(row(places[1], "s")["node"])
        other = places[first % 3 + 1]
        with other.channel() as channel:
            wait_until(lambda: channel.queue_declare("from", passive=True).method.consumer_count)
        assert len(other.api.get("consumers")) == 1
        cluster.kill(first)
        wait_until(lambda: cluster.number_of(row(other, "s")["node"]) != first, timeout=60)
        fill(other, "from", range(20))
        assert [int(one.body) for one in other.read("to", b"19")] == list(range(20))


def test_the_count_of_messages_survives_a_lost_quorum() -> None:
    with Cluster(3) as cluster:
        places = {n: Place(cluster.port(n), cluster.port(n) + 10000, "shovels") for n in (1, 2, 3)}
        wait_until(lambda: places[1].make().api.ask("PUT", "feature-flags/all/enable").status < 300)
        fill(places[1], "from", range(2))
        put(places[1], "s", src_queue="from", dest_queue="to", src_delete_after=3)
        runner = cluster.number_of(row(places[1], "s")["node"])
        place, others = places[runner], places.keys() - {runner}
        wait_until(lambda: row(place, "s")["remaining"] == 1)

        def connection_log_lines() -> int:
            return sum("in-process" in line for line in cluster.log(runner).splitlines())

        before = connection_log_lines()
        for node in others:
            cluster.hang(node)
        wait_until(lambda: connection_log_lines() > before, what="the shovel to stop")
        for node in others:
            cluster.unhang(node)
        fill(place, "from", range(2, 10))
        wait_until(lambda: place.api.ask("GET", "parameters/shovel/shovels/s").status == 404)
        assert (place.count("to"), place.count("from")) == (3, 7)
