"""Shovels whose destination refuses messages, and shovels over more data than the node's memory."""

import pathlib
import re
import subprocess
import urllib.parse
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from house import Place
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL, SANITIZED, wait_until

PORT = module_ports()
EVERYTHING = {"configure": ".*", "write": ".*", "read": ".*"}
FEW_DELIVERIES = {"x-queue-type": "quorum", "x-delivery-limit": 2}


@pytest.fixture(scope="module")
def node() -> Iterator[Node]:
    with Node(PORT) as one:
        yield one.wait()
    assert one.process.returncode == 0


@pytest.fixture
def here(node: Node, request: pytest.FixtureRequest) -> Iterator[Place]:
    place = Place(PORT, PORT + 1, re.sub(r"\W", "", request.node.name)[-24:]).make()
    place.api.do("PUT", "users/app", {"password": "app", "tags": ""})
    place.api.do("PUT", f"permissions/{place.vhost}/app", EVERYTHING)
    yield place
    place.api.do("DELETE", f"vhosts/{place.vhost}")


def put(place: Place, name: str = "s", **keys: object) -> None:
    local = f"amqp:///{place.vhost}"
    value = {"src-uri": local, "dest-uri": local, "src-queue": "from", "reconnect-delay": 0.05}
    place.api.do("PUT", f"parameters/shovel/{place.vhost}/{name}",
                 {"value": value | {key.replace("_", "-"): one for key, one in keys.items()}})


def row(place: Place, state: str) -> Any:
    return wait_until(lambda: [one for one in place.api.get(f"shovels/{place.vhost}")
                               if one["state"] == state], timeout=60, what=state)[0]


def fill(place: Place, user: str = "guest", **of_number_50: str) -> None:
    """100 messages in the queue `from`, which drops a message at its third delivery."""
    login = pika.URLParameters(place.uri.replace("guest:guest", f"{user}:{user}"))
    with pika.BlockingConnection(login) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("from", durable=True, arguments=FEW_DELIVERIES)
        channel.queue_bind("from", "amq.topic", "#")
        for number in range(100):
            special = of_number_50 if number == 50 else {}
            channel.basic_publish("amq.topic", special.get("key", "ok"), b"%02d" % number,
                                  pika.BasicProperties(user_id=special.get("user_id")))


def numbers(place: Place, queue: str = "to") -> list[int]:
    return [int(one.body) for one in place.read(queue, b"99")]


def await_attempts(node: Node, count: int) -> None:
    def connections() -> int:
        return node.log.read_text().count("granted access")

    enough = connections() + 2 * count
    wait_until(lambda: connections() >= enough, timeout=60, what="the shovel to try again")


def test_a_shovel_runs_only_once_its_source_accepts_it(here: Place, node: Node) -> None:
    def starts() -> int:
        return len(re.findall(r"locked-out.* is running", node.log.read_text()))

    with here.channel() as channel:
        channel.queue_declare("from", durable=True)
        channel.basic_consume("from", lambda *_: None, exclusive=True)
        put(here, "locked-out", dest_queue="to")
        wait_until(lambda: "exclusive" in row(here, "terminated")["reason"], timeout=60)
        await_attempts(node, 3)
        assert starts() == 0
    assert "reason" not in row(here, "running")
    wait_until(starts, timeout=60, what="the log line")


def test_a_local_shovel_forwards_the_user_id(here: Place) -> None:
    fill(here, "app", user_id="app")
    put(here, dest_queue="to", src_delete_after="queue-length")
    wait_until(lambda: here.api.ask("GET", f"parameters/shovel/{here.vhost}/s").status == 404)
    got = here.read("to", b"99")
    assert [int(one.body) for one in got] == list(range(100)) and here.count("to") == 0
    assert got[50].properties.user_id == "app"


def test_a_refused_user_id_duplicates_and_loses_nothing(here: Place, node: Node) -> None:
    fill(here, user_id="guest")
    put(here, dest_uri=f"amqp://app:app@/{here.vhost}", dest_queue="to")
    assert "user_id" in row(here, "terminated")["reason"]
    await_attempts(node, 5)
    assert here.count("to") == 50
    here.api.do("PUT", "users/app", {"password": "app", "tags": "impersonator"})
    assert numbers(here) == list(range(100))
    assert "reason" not in row(here, "running")


def test_a_refusal_makes_it_try_the_next_destination(here: Place) -> None:
    fill(here, user_id="guest")
    put(here, dest_uri=[f"amqp://app:app@/{here.vhost}", f"amqp:///{here.vhost}"], dest_queue="to")
    wait_until(lambda: here.api.ask("GET", f"queues/{here.vhost}/to").status == 200)
    assert set(numbers(here)) == set(range(100))


def test_any_refusal_duplicates_a_message_at_most_once(here: Place, node: Node) -> None:
    fill(here, key="no")
    with here.channel() as channel:
        channel.exchange_declare("out", "topic", durable=True)
        channel.queue_declare("to", durable=True)
        channel.queue_bind("to", "out", "#")
    rights = f"topic-permissions/{here.vhost}/app"
    here.api.do("PUT", rights, {"exchange": "out", "write": "^ok$", "read": ".*"})
    put(here, dest_uri=f"amqp://app:app@/{here.vhost}", dest_exchange="out")
    assert "ACCESS_REFUSED" in row(here, "terminated")["reason"]
    await_attempts(node, 5)
    here.api.do("DELETE", rights)
    got = numbers(here)
    assert list(dict.fromkeys(got)) == list(range(100))
    assert max(got.count(number) for number in got) <= 2


def test_a_missing_exchange_costs_the_source_nothing(here: Place, node: Node) -> None:
    fill(here)
    put(here, dest_exchange="late")
    assert "no exchange 'late'" in row(here, "terminated")["reason"]
    await_attempts(node, 5)
    here.api.do("DELETE", f"parameters/shovel/{here.vhost}/s")
    got = here.read("from", b"99")
    assert [(int(one.body), one.method.redelivered) for one in got] == [
        (number, False) for number in range(100)]


def test_a_full_queue_is_probed_with_one_message(here: Place) -> None:
    fill(here)
    with here.channel() as channel:
        channel.queue_declare("refused", durable=True)
    put(here, dest_queue="to", dest_queue_args={
        "x-max-length": 90, "x-overflow": "reject-publish-dlx", "x-dead-letter-exchange": "",
        "x-dead-letter-routing-key": "refused"})
    wait_until(lambda: here.count("refused") >= 12, what="two retries")
    with here.channel() as channel:
        refused = [int(channel.basic_get("refused")[2]) for _ in range(12)]
    assert refused == [*range(90, 100), 90, 90]
    assert numbers(here) == list(range(100))


def test_retries_that_duplicate_messages_are_reported(here: Place, node: Node) -> None:
    """A user who may not publish to the default exchange cannot retry to single queues either."""
    fill(here)
    here.api.do("PUT", f"permissions/{here.vhost}/app", EVERYTHING | {"write": "fanout"})
    here.api.do("PUT", f"policies/{here.vhost}/full", {
        "pattern": "^to", "definition": {"max-length": 99, "overflow": "reject-publish"}})
    with here.channel() as channel:
        for queue in ("to", "healthy"):
            channel.queue_declare(queue, durable=True, arguments={"x-queue-type": "classic"})
            channel.queue_bind(queue, "amq.fanout")
    put(here, dest_uri=here.uri.replace("guest:guest", "app:app"), dest_exchange="amq.fanout")
    assert "duplicates" in wait_until(lambda: row(here, "running").get("reason"), what="the stall")
    wait_until(lambda: here.count("healthy") >= 102, what="two retries")
    assert node.log.read_text().count(f"'{here.vhost}' is backing off") == 1
    assert numbers(here) == list(range(100))


def test_a_source_that_drops_a_stalled_shovel_counts_against_one_message(here: Place) -> None:
    fill(here)
    here.api.do("PUT", f"policies/{here.vhost}/full", {
        "pattern": "^to", "definition": {"max-length": 0, "overflow": "reject-publish"}})
    put(here, dest_queue="to")
    wait_until(lambda: "full" in row(here, "running").get("reason", ""), what="the stall")
    connection = here.api.get(f"consumers/{here.vhost}")[0]["channel_details"]["connection_name"]
    here.api.do("DELETE", "connections/" + urllib.parse.quote(connection))
    wait_until(lambda: [one["prefetch_count"] for one in here.api.get(f"consumers/{here.vhost}")]
               == [1], what="a consumer of one message")
    here.api.do("DELETE", f"policies/{here.vhost}/full")
    assert numbers(here) == list(range(100))


@pytest.mark.parametrize(("in_disk_alarm", "protocol"),
                         [(False, "amqp091"), (True, "amqp091"), (False, "amqp10")])
def test_a_memory_alarm_moves_the_bodies_to_a_file(here: Place, node: Node,
                                                   in_disk_alarm: bool, protocol: str) -> None:
    def ctl(*arguments: str) -> None:
        subprocess.run([CTL, "--node", f"127.0.0.1:{here.http}", *arguments], check=True,
                       timeout=60)

    def set_watermark(size: str) -> None:
        ctl("set_vm_memory_high_watermark", "absolute", size)

    def spooled() -> int:
        files = pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir()
        return sum(one.stat().st_size for one in files if "shovel-" in str(one.resolve()))

    bodies = [bytes([number]) * 100_000 for number in range(50)]
    with here.channel() as channel:
        channel.confirm_delivery()
        channel.queue_declare("from", durable=True)
        channel.queue_declare("to", durable=True)
        for body in bodies:
            channel.basic_publish("", "from", body)
    target = {"dest_address": "/queues/to"} if protocol == "amqp10" else {"dest_queue": "to"}
    try:
        if in_disk_alarm:
            ctl("set_disk_free_limit", "1000000GB")
        else:
            set_watermark("1MB")
        put(here, dest_protocol=protocol, **target)
        row(here, "blocked")
        set_watermark("1MB")
        wait_until(lambda: spooled() == 5_000_000, what="the bodies to leave the memory")
    finally:
        set_watermark("4GB")
        ctl("set_disk_free_limit", "1MB")
    assert [one.body for one in here.read("to", bodies[-1])] == bodies


def stall(place: Place, shovels: int, messages: int, body: bytes) -> None:
    """Each shovel gets a backlog, and a destination that accepts nothing."""
    place.api.do("PUT", f"policies/{place.vhost}/full", {
        "pattern": "^to", "definition": {"max-length": 0, "overflow": "reject-publish"}})
    with place.channel() as channel:
        channel.confirm_delivery()
        for number in range(shovels):
            channel.queue_declare(f"from{number}", durable=True)
            channel.queue_bind(f"from{number}", "amq.fanout")
        for _ in range(messages):
            channel.basic_publish("amq.fanout", "", body)
    for number in range(shovels):
        put(place, f"s{number}", src_queue=f"from{number}", dest_queue=f"to{number}")
    wait_until(lambda: [one.get("pending", 0) > 0 for one in place.api.get(
        f"shovels/{place.vhost}")] == [True] * shovels, timeout=120, what="all shovels to stall")


@pytest.mark.skipif(SANITIZED, reason="not applicable: a sanitizer multiplies the memory")
@pytest.mark.parametrize(("shovels", "messages", "size"), [
    (24, 100, 100_000), pytest.param(12, 1, 20 << 20, marks=pytest.mark.slow)])
def test_stalled_shovels_share_one_budget(shovels: int, messages: int, size: int) -> None:
    body = bytes(range(250)) * (size // 250)
    with Node(PORT + 3) as own:
        place = Place(own.wait().port, own.port + 1, "budget").make()
        stall(place, shovels, messages, body)
        assert own.resident() < 220 << 20, "the backlogs are 240 MB"
        fill(place)
        place.api.do("PUT", "queues/budget/free", {"durable": True})
        put(place, dest_queue="free")
        assert numbers(place, "free") == list(range(100)), "stalled shovels hold up no other"
        last = f"to{shovels - 1}"
        place.api.do("PUT", f"policies/budget/{last}", {
            "pattern": f"^{last}$", "priority": 1, "definition": {"max-length": messages}})
        wait_until(lambda: place.count(last) == messages, timeout=60, what="the backlog")
        assert place.read(last, body)
        assert "memory alarm" not in own.log.read_text()
