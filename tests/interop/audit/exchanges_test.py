"""amq.rabbitmq.event and amq.rabbitmq.log."""

import collections
import concurrent.futures
import contextlib
import json
import pathlib
import re
import urllib.request
import uuid
from collections.abc import Iterator

import pika
import pytest
from event_scene import ALL, Subscriber, connect, play, shapes
from management import Management
from one_node import Node
from programs import PORT, api_of, ctl, run, written
from warren_cluster import Cluster, wait_until

EVENTS, LOG, PLUGIN = "amq.rabbitmq.event", "amq.rabbitmq.log", "rabbitmq_event_exchange"
# docs/monitor/audit.md lists these differences.
ONLY_IN_RABBITMQ = {
    "user.authentication.failure": {"error:list"},
    "parameter.set": {"value:dict", "value:bool", "value:list", "vhost:str"},
    "parameter.cleared": {"vhost:str"},
}


@pytest.fixture
def events(cluster: Cluster) -> Iterator[Subscriber]:
    with contextlib.closing(Subscriber(cluster.port(1))) as subscriber:
        yield subscriber


def wait_for_all_nodes(cluster: Cluster, events: Subscriber) -> None:
    """A node's events keep their order, so no duplicate can follow its marker."""
    for node in (1, 2, 3):
        marker = uuid.uuid4().hex
        api_of(cluster, node).do("PUT", f"global-parameters/{marker}", {"value": ""})
        events.wait_for("parameter.set", name=marker)


def dropped(kind: str) -> int:
    with urllib.request.urlopen(f"http://127.0.0.1:{PORT + 3}/metrics", timeout=30) as page:
        return int(re.findall(rf"(?m)^warren_{kind}_exchange_dropped_total (\d+)",
                              page.read().decode())[0])


def test_keys_and_headers_are_those_of_rabbitmq(cluster: Cluster, events: Subscriber) -> None:
    play(cluster.port(2), api_of(cluster, 3))
    wait_for_all_nodes(cluster, events)
    recorded = pathlib.Path(__file__).with_name("rabbitmq_events.txt").read_text()
    lines = recorded.replace("\n ", " ").splitlines()
    theirs = {key: set(headers) for key, *headers in map(str.split, lines)}
    ours = shapes(events.messages)
    assert ours.keys() == {*theirs, "user.password.cleared"}  # which only its CLI causes
    assert {key: missing for key in theirs
            if (missing := theirs[key] - ours[key])} == ONLY_IN_RABBITMQ

    [queue] = events.find("queue.created", name="q", vhost="scene", type="rabbit_classic_queue",
                          user_who_performed_action="ann")
    assert '{<<"x-max-length">>,signedint,7}' in queue.headers["arguments"]
    assert (queue.body, queue.properties.delivery_mode) == (b"", 2)
    assert queue.properties.timestamp == queue.headers["timestamp_in_ms"] // 1000
    [connection] = events.find("connection.created", user="ann", peer_host="{127,0,0,1}",
                               protocol="{0,9,1}", user_provided_name="of ann")
    assert events.find("channel.created", connection=connection.headers["pid"])
    assert events.find("queue.created", name="mine", owner_pid=connection.headers["pid"])
    assert queue.headers["owner_pid"] == ""
    [vhost] = events.find("vhost.created", name="scene")
    assert vhost.headers["cluster_state"] == dict.fromkeys(cluster.names(), "running")
    assert vhost.headers["metadata"].startswith("#{description => <<")
    assert events.find("queue.deleted", name="governed", user_who_performed_action="guest")
    assert events.find("queue.deleted", name="mine", user_who_performed_action="rmq-internal")
    assert [m.key for m in events.messages
            if m.headers.get("user_who_performed_action") == "ann"] == [
        "connection.created", "channel.created", "exchange.created", "queue.created",
        "binding.created", "consumer.created", "consumer.deleted", "binding.deleted",
        "queue.deleted", "exchange.deleted", "queue.created", "channel.closed", "connection.closed"]


def test_a_closed_channel_counts_its_consumers(cluster: Cluster, events: Subscriber) -> None:
    with connect(cluster.port(2), "guest", "guest") as client:
        channel = client.channel(77)
        channel.basic_consume(channel.queue_declare("", exclusive=True).method.queue, print)
        with pytest.raises(pika.exceptions.ChannelClosedByBroker):
            channel.queue_declare("missing", passive=True)
    events.wait_for("channel.closed", number=77, consumer_count=1)


def test_concurrent_changes_appear_once_with_their_user(cluster: Cluster,
                                                        events: Subscriber) -> None:
    users, rounds = [f"user{number}" for number in range(6)], 10

    def churn(number: int, user: str) -> None:
        api_of(cluster, 1).do("PUT", f"users/{user}",
                              {"password": "p", "tags": "", "permissions": {"/": ALL}})
        with (connect(cluster.port(number % 3 + 1), user, "p") as here,
              connect(cluster.port((number + 1) % 3 + 1), user, "p") as elsewhere):
            declaring, deleting = here.channel(), elsewhere.channel()
            declaring.queue_declare("shared", durable=True)
            for _ in range(rounds):
                declaring.queue_declare(user, durable=True)
                deleting.queue_delete(user)

    with concurrent.futures.ThreadPoolExecutor(len(users)) as pool:
        list(pool.map(churn, range(len(users)), users))
    wait_for_all_nodes(cluster, events)
    assert len(events.find("queue.created", name="shared")) == 1
    for key in ("queue.created", "queue.deleted"):
        seen = collections.Counter((user, m.headers["user_who_performed_action"])
                                   for user in users for m in events.find(key, name=user))
        assert seen == {(user, user): rounds for user in users}


def test_a_shovel_reports_its_state(cluster: Cluster, events: Subscriber) -> None:
    api = api_of(cluster, 1)
    api.do("PUT", "parameters/shovel/%2F/s", {"value": {
        "src-uri": "amqp://", "src-exchange": EVENTS, "src-exchange-key": "#",
        "dest-uri": "amqp://", "dest-exchange": "amq.fanout"}})
    events.wait_for("shovel.worker.status", name="s", vhost="/", status="running")
    api.do("DELETE", "parameters/shovel/%2F/s")
    events.wait_for("shovel.worker.removed", name="s", vhost="/")
    assert [m.headers["value"]["src-uri"] for m in events.find("parameter.set")] == ["amqp://"]


@pytest.mark.parametrize("exchange", [EVENTS, LOG])
def test_clients_cannot_forge_or_remove_the_exchanges(cluster: Cluster, exchange: str) -> None:
    api_of(cluster, 1).do("PUT", "vhosts/other", {})
    for vhost, attempt in (
            ("/", lambda channel: channel.basic_publish(exchange, "user.created", b"")),
            ("/", lambda channel: channel.exchange_delete(exchange)),
            ("other", lambda channel: channel.exchange_declare(exchange, "topic", durable=True,
                                                               internal=True))):
        with connect(cluster.port(1), vhost=vhost) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="403"):
                attempt(channel)


def test_log_lines_arrive_once_and_cause_no_further_lines(cluster: Cluster) -> None:
    with contextlib.closing(Subscriber(cluster.port(1), LOG)) as log:
        for number in range(60):
            node, name = number % 3 + 1, f"line-{number}."
            api_of(cluster, node).do("PUT", f"global-parameters/{name}", {"value": ""})
            log.wait_until(lambda name=name: name in str(log.messages), name)
    [line] = [m for m in log.messages if b"line-1." in m.body]
    assert (line.key, line.properties.content_type) == ("info", "text/plain")
    assert line.headers == {"node": cluster.node(2)["name"]}
    assert line.body.decode().split(" ", 2)[2] in cluster.log(2)
    others = [m.body for m in log.messages
              if not re.search(rb"line-|http connection ended|liveness probe ended", m.body)]
    assert len(others) < 60, others


def test_a_dead_node_loses_its_queues_once_and_replays_nothing(cluster: Cluster,
                                                               events: Subscriber) -> None:
    owner = connect(cluster.port(3))
    owner.channel().queue_declare("orphan", exclusive=True)
    events.wait_for("queue.created", name="orphan")
    cluster.kill(3)
    try:
        assert "not_checked" in cluster.ctl(1, "security_check", check=False)
        events.wait_for("queue.deleted", name="orphan", user_who_performed_action="rmq-internal")
    finally:
        cluster.resume(3)
    wait_for_all_nodes(cluster, events)
    assert [m.key for m in events.messages if m.headers.get("name") == "orphan"] == [
        "queue.created", "queue.deleted"]


def test_rabbitmq_plugins_switches_the_exchange() -> None:
    def plugins(*arguments: str, code: int = 0) -> str:
        return ctl(node, *arguments, tool="rabbitmq-plugins", code=code)

    with Node(PORT) as node:
        node.wait()
        assert not {EVENTS, LOG} & {row["name"] for row in node.http("/api/exchanges")}
        plugins("is_enabled", PLUGIN, code=69)
        plugins("enable", PLUGIN)
        assert PLUGIN in plugins("list", "--enabled")
        with contextlib.closing(Subscriber(PORT)) as events:
            ctl(node, "add_user", "bob", "p")
            events.wait_for("user.created", name="bob", user_who_performed_action="rmq-cli")
        plugins("disable", PLUGIN)
        assert EVENTS not in ctl(node, "list_exchanges")


def test_an_image_build_enables_it_without_a_node(tmp_path: pathlib.Path) -> None:
    file = written(tmp_path / "warren.conf", "")
    run("rabbitmq-plugins", "enable", "--offline", PLUGIN, WARREN_CONFIG=file)
    assert "event_exchange.enabled = true" in run("warren-server", "--config", file, "--check")
    run("rabbitmq-plugins", "--config", file, "disable", "--offline", PLUGIN)
    assert "event_exchange.enabled = true" not in run("warren-server", "--config", file, "--check")
    (tmp_path / "conf.d/event-exchange.conf").mkdir()
    assert "cannot change" in run("rabbitmq-plugins", "enable", "--offline", PLUGIN, code=69,
                                  WARREN_CONFIG=file)


@pytest.mark.parametrize("exchange", [EVENTS, LOG])
def test_http_keeps_the_exchanges_and_restores_bindings(cluster: Cluster, exchange: str) -> None:
    api = api_of(cluster, 1)
    api.do("PUT", "vhosts/other", {})
    declaration = {"type": "topic", "durable": True, "internal": True}
    assert api.ask("PUT", f"exchanges/other/{exchange}", declaration).status == 401
    assert api.ask("DELETE", f"exchanges/%2F/{exchange}").status == 401
    bindings = f"bindings/%2F/e/{exchange}/q/restored"
    api.do("PUT", "queues/%2F/restored", {"durable": True})
    api.do("POST", bindings, {"routing_key": "none"})
    exported = api.get("definitions/%2F")
    api.do("DELETE", "queues/%2F/restored")
    api.do("POST", "definitions/%2F", exported)
    assert len(api.get(bindings)) == 1


def test_rabbitmqs_files_enable_it_before_the_import(tmp_path: pathlib.Path) -> None:
    definitions = written(tmp_path / "definitions.json", json.dumps({
        "queues": [{"name": "trail", "vhost": "audit", "durable": True}],
        "bindings": [{"vhost": "audit", "source": EVENTS, "destination": "trail",
                      "destination_type": "queue", "routing_key": "user.created"}]}))
    written(tmp_path / "enabled_plugins", f"[{PLUGIN}].")
    file = written(tmp_path / "rabbitmq.conf",
                   f"event_exchange.vhost = audit\nload_definitions = {definitions}\n")
    with Node(PORT, settings={"prometheus.tcp.port": "none"},
              environment={"RABBITMQ_CONFIG_FILE": str(file)}) as node:
        wait_until(lambda: "serves clients" in node.last_words())
        ctl(node, "add_user", "bob", "p")
        wait_until(lambda: "trail\t1" in ctl(node, "list_queues", "-p", "audit"))
        assert "settings enable" in ctl(node, "disable", PLUGIN, tool="rabbitmq-plugins", code=None)
    written(tmp_path / "advanced.config", '[{rabbitmq_event_exchange, [{vhost, <<"v">>}]}].')
    assert "event_exchange.vhost = v\n" in run("warren-server", "--config", file, "--check")


def test_what_does_not_fit_is_counted_and_the_rest_arrives() -> None:
    settings = {"event_exchange.enabled": "true", "log.exchange": "true",
                "log.exchange.level": "warning", "prometheus.tcp.port": PORT + 3}
    with Node(PORT, settings=settings) as node:
        node.wait()
        api, events, log = Management(PORT + 1), Subscriber(PORT), Subscriber(PORT, LOG)
        api.do("PUT", "queues/%2F/full", {"durable": True, "arguments": {
            "x-max-length": 0, "x-overflow": "reject-publish"}})
        api.do("POST", f"bindings/%2F/e/{LOG}/q/full", {"routing_key": "#"})
        ctl(node, "set_vm_memory_high_watermark", 0)
        events.wait_for("alarm.set", source="memory")
        count = 110
        for number in range(count):
            api.do("PUT", "global-parameters/large", {"value": f"{number:100000}"})
        wait_until(lambda: dropped("event") > 0 and dropped("log") > 0)
        ctl(node, "set_vm_memory_high_watermark", 0.9)
        events.wait_until(lambda: len(events.find("parameter.set") + events.find("alarm.cleared"))
                          + dropped("event") == count + 1, "event that was not dropped")

        api.do("PUT", "global-parameters/huge", {"value": "x" * 200_000})
        assert "value" not in events.wait_for("parameter.set", name="huge").headers
        wait_until(lambda: all(f"for {name} were dropped" in node.log.read_text()
                               for name in (EVENTS, LOG)))
        ctl(node, "set_log_level", "info")
        log.wait_until(lambda: "set the log level" in str(log.messages), "last line")
        assert {m.key for m in log.messages} == {"warning"}
        assert "were dropped" not in str(log.messages)
        events.close()
        log.close()
