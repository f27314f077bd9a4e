"""RabbitMQ's command line for its HTTP API: the one that Debian has, and the image's."""

import json
import subprocess

import pika
import pytest

from rabbitmq import plugin_files, why_not_pinned
from warren_cluster import BUILD, HTTP_OFFSET


@pytest.fixture
def programs(cluster, tmp_path):
    theirs = plugin_files("rabbitmq_management-*/priv/www/cli/rabbitmqadmin")
    if not theirs:
        pytest.skip("the system's RabbitMQ has no rabbitmqadmin")
    own = tmp_path / "rabbitmqadmin"
    own.symlink_to(BUILD / "broker/warrenctl")
    port = ["--port", str(cluster.port(1) + HTTP_OFFSET)]
    return {"debian": ["python3", str(theirs[0]), *port], "image": [str(own), *port]}


@pytest.fixture(params=["debian", "image"])
def admin(programs, request):
    """admin("list", "queues", ...) on node 1; a list's rows, or what it said."""
    def run(*words):
        done = subprocess.run(
            [*programs[request.param], "-f", "raw_json", *words], capture_output=True, text=True,
            timeout=60)
        assert done.returncode == 0, done.stdout + done.stderr
        is_list = {"list", "get", "show"} & set(words[:3])
        return json.loads(done.stdout) if is_list else done.stdout
    return run


def test_queues_exchanges_and_bindings_come_and_go(admin, connect):
    admin("declare", "queue", "name=desk", "durable=true", 'arguments={"x-max-length": 3}')
    admin("declare", "exchange", "name=post", "type=topic")
    admin("declare", "binding", "source=post", "destination=desk", "routing_key=letters.*")
    assert connect(2).channel().queue_declare("desk", passive=True).method.queue == "desk"
    binding, = [row for row in admin("list", "bindings") if row["source"] == "post"]
    assert (binding["destination"], binding["routing_key"]) == ("desk", "letters.*")
    admin("delete", "binding", "source=post", "destination=desk", "destination_type=queue",
          f"properties_key={binding['properties_key']}")
    assert not [row for row in admin("list", "bindings") if row["source"] == "post"]
    admin("delete", "exchange", "name=post")
    admin("delete", "queue", "name=desk")
    assert "desk" not in [row["name"] for row in admin("list", "queues", "name")]


def test_a_connection_of_another_node_is_closed(admin, connect):
    connection = connect(2)
    row, = [row for row in admin("list", "connections")
            if row["peer_port"] == connection._impl._transport._sock.getsockname()[1]]
    admin("close", "connection", f"name={row['name']}")
    with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="Closed via management"):
        connection.process_data_events(time_limit=10)


def test_definitions_are_exported_and_imported(admin, cluster, tmp_path):
    kept = tmp_path / "definitions.json"
    admin("declare", "vhost", "name=shop")
    admin("declare", "user", "name=clerk", "password=secret", "tags=")
    admin("declare", "permission", "vhost=shop", "user=clerk", "configure=", "write=.*", "read=.*")
    for words in (("queue", "name=orders", "durable=true", 'arguments={"x-max-priority": 3}'),
                  ("exchange", "name=counter", "type=headers"),
                  ("binding", "source=counter", "destination=orders",
                   'arguments={"n": 1, "l": ["a", 2], "t": {"k": null}}'),
                  ("policy", "name=few", "pattern=^o", 'definition={"max-length": 5}')):
        admin("--vhost", "shop", "declare", *words)
    cluster.ctl(1, "-p", "shop", "set_vhost_limits", '{"max-connections": 7, "max-queues": 2}')
    with cluster.connect(1, virtual_host="shop") as owner:
        owner.channel().queue_declare("octets", durable=True, arguments={"x-note": b"\xff\xfe"})
    admin("export", str(kept))
    before = json.loads(kept.read_text())
    admin("delete", "vhost", "name=shop")
    admin("delete", "user", "name=clerk")
    admin("import", str(kept))
    admin("import", str(kept))  # what is there is left as it is
    admin("export", str(kept))
    assert json.loads(kept.read_text()) == before
    assert [row["name"] for row in before["queues"] if row["vhost"] == "shop"] == [
        "octets", "orders"]
    with cluster.connect(2, virtual_host="shop",
                         credentials=pika.PlainCredentials("clerk", "secret")) as clerk:
        channel = clerk.channel()
        channel.basic_publish("counter", "", b"x", pika.BasicProperties(
            headers={"n": 1, "l": ["a", 2], "t": {"k": None}}))
        assert channel.basic_get("orders", auto_ack=True)[2] == b"x"
    admin("delete", "vhost", "name=shop")
    admin("delete", "user", "name=clerk")


def test_messages_are_published_looked_at_and_taken(admin):
    admin("declare", "queue", "name=tray", "durable=true")
    for letter in ("first", "second"):
        admin("publish", "routing_key=tray", f"payload={letter}",
              'properties={"delivery_mode": 2, "headers": {"n": 1}}')
    looked = admin("get", "queue=tray", "count=5", "ackmode=ack_requeue_true")
    assert [row["payload"] for row in looked] == ["first", "second"]
    assert looked[0]["properties"] == {"delivery_mode": 2, "headers": {"n": 1}}
    taken = admin("get", "queue=tray", "ackmode=ack_requeue_false")
    assert [(row["payload"], row["redelivered"]) for row in taken] == [("first", True)]
    admin("purge", "queue", "name=tray")
    assert admin("get", "queue=tray") == []
    admin("delete", "queue", "name=tray")


@pytest.mark.skipif(bool(why_not_pinned()), reason=why_not_pinned())
def test_the_images_tool_prints_what_debians_does(programs):
    def output(program, *words):
        return subprocess.run([*programs[program], *words], capture_output=True, text=True,
                              timeout=60, check=True).stdout

    for words in (["list", "exchanges"], ["list", "permissions"], ["list", "policies"],
                  ["-q", "-f", "tsv", "list", "exchanges", "name", "durable"],
                  *(["-f", form, "list", "permissions"] for form in ("long", "kvp", "pretty_json")),
                  ["-f", "bash", "list", "exchanges"], ["declare", "vhost", "name=/"]):
        assert output("image", *words) == output("debian", *words), words


def test_the_images_tool_takes_the_syntax_of_version_2(programs):
    def run(line, code=0):
        done = subprocess.run([*programs["image"], *line.split()], capture_output=True, text=True,
                              timeout=60, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    run("vhosts declare --name two")
    run("declare user --name maker --password word --tags management")
    run("-V two permissions declare --username maker --configure .* --write .* --read .*")
    maker = "--username maker --password word --vhost two"
    run(f"{maker} queues declare --name jobs --type quorum --durable true")
    binding = "--source amq.topic --destination-type queue --destination jobs --routing-key a.#"
    run(f"{maker} exchanges bind {binding}")
    assert "NOT" not in run(f"{maker} publish message -e amq.topic -k a.b -m hello")
    assert "| quorum |" in run(f"{maker} queues list --columns type")
    assert "hello" in run(f"{maker} get messages -q jobs")
    assert "No items" in run(f"{maker} get messages -q jobs")
    run(f"{maker} bindings delete {binding}")
    assert "NOT routed" in run(f"{maker} publish message -e amq.topic -k a.b -m hello")
    assert "Not found" in run("delete queue --name none", 65)
    run("delete queue --name none --idempotently")
    assert "refused" in run("-u maker -p wrong list queues", 64)
    assert "'colour'" in run("declare queue name=q colour=red", 64)
    assert "'name' is required" in run("declare queue", 64)
    assert "not valid JSON" in run("declare queue name=q arguments={", 64)
    assert "not supported" in run("federation list_all_upstreams", 64)
    run("delete vhost --name two")
    run("users delete --name maker")
