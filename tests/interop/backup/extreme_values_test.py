"""Whatever a node accepts can be delivered, backed up and restored."""

import base64
import struct
import subprocess
import uuid

import pika
import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL, wait_until

PORT = module_ports()
API = Management(PORT + 1)
STREAM = {"durable": True, "arguments": {"x-queue-type": "stream"}}


def ctl(*arguments, code=0):
    done = subprocess.run([CTL, "--node", f"127.0.0.1:{API.port}", *map(str, arguments)],
                          capture_output=True, text=True, timeout=90, check=False)
    assert done.returncode == code, done
    return done.stdout + done.stderr


@pytest.fixture(scope="module")
def node():
    with Node(PORT) as started:
        yield started.wait()


@pytest.fixture
def vhost(node, tmp_path):
    """After the test, its backup is restored."""
    name = uuid.uuid4().hex
    API.do("PUT", f"vhosts/{name}", {"default_queue_type": "quorum"})
    yield name
    ctl("backup", tmp_path / "backup")
    API.do("DELETE", f"vhosts/{name}")
    ctl("restore", "--vhost", name, tmp_path / "backup")
    API.do("DELETE", f"vhosts/{name}")
    assert node.serves()


@pytest.fixture
def channel(vhost):
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT, vhost)) as client:
        opened = client.channel()
        opened.confirm_delivery()
        opened.queue_declare("target", durable=True)
        yield opened


def first_of_target(channel):
    return wait_until(lambda: (got := channel.basic_get("target"))[0] and got)


@pytest.mark.parametrize("length", [128, 35000])
def test_a_long_dead_letter_key_routes_whole_and_arrives_shortened(channel, length):
    channel.queue_bind("target", "amq.topic", "*.end")
    channel.queue_declare("source", durable=True, arguments={
        "x-message-ttl": 0, "x-dead-letter-exchange": "amq.topic",
        "x-dead-letter-routing-key": "é" * length + ".end"})
    channel.basic_publish("", "source", b"letter")
    assert first_of_target(channel)[0].routing_key == "é" * 127


def test_a_message_that_its_topic_drops_at_once_is_reported(vhost, channel, tmp_path):
    for name in "long", "short":
        API.do("PUT", f"queues/{vhost}/{name}", STREAM)
    channel.basic_publish("", "long", b"old")
    ctl("backup", tmp_path / "old")
    topic = {"vhost": vhost, "name": "short", "settings": {"retention.ms": "1"}}
    API.do("POST", "definitions", {"warren_topics": [topic]})
    output = ctl("restore", "--vhost", vhost, "--queue", "long", "--to-queue", "short",
                 tmp_path / "old", code=65)
    assert "holds only 0 of its 1 messages" in output


def test_a_trace_cuts_no_character(vhost, channel):
    channel.exchange_declare("é" * 127)
    channel.queue_bind("target", "amq.rabbitmq.trace", "publish.#")
    API.do("PUT", f"vhosts/{vhost}", {"tracing": True})
    channel.basic_publish("é" * 127, "", b"")
    assert first_of_target(channel)[0].routing_key == "publish." + "é" * 123


def test_a_shovel_moves_a_message_that_has_no_room_for_its_headers(vhost, channel):
    headers = {"large": "x" * 131000}
    channel.queue_declare("source", durable=True)
    channel.basic_publish("", "source", b"", pika.BasicProperties(headers=headers))
    API.do("PUT", f"parameters/shovel/{vhost}/full", {"value": {
        "src-uri": f"amqp:///{vhost}", "src-queue": "source", "dest-uri": f"amqp:///{vhost}",
        "dest-queue": "target", "dest-add-forward-headers": True}})
    assert first_of_target(channel)[1].headers == headers


def test_a_super_stream_needs_names_that_a_client_could_declare(vhost):
    for name, body in [("s" * 254, {}), ("a%0Ab", {}), ("a%FF", {}),
                       ("s", {"binding-keys": "k" * 254}), ("s", {"arguments": {"k" * 256: 1}}),
                       ("s", {"arguments": {"k": "v" * 140000}})]:
        assert API.ask("PUT", f"stream/super-streams/{vhost}/{name}", body).status == 400
    assert not API.get(f"queues/{vhost}")
    API.do("PUT", f"stream/super-streams/{vhost}/{'s' * 253}", {})


def test_the_largest_arguments_and_the_deepest_parameter_are_restored(vhost, channel):
    channel.queue_declare("q", durable=True, arguments={"a": "x" * 131040})
    for depth, status in (63, 201), (64, 400):
        body = b'{"value": %b}' % (b"[" * depth + b"]" * depth)
        assert API.ask("PUT", f"parameters/other/{vhost}/deep", body).status == status


def test_an_imported_topic_does_not_take_the_id_of_a_later_one(vhost):
    def saved_id():
        topics = API.get("definitions?queue_ids=true")["warren_topics"]
        return next(row["id"] for row in topics if row["vhost"] == vhost)

    API.do("PUT", f"queues/{vhost}/topic", STREAM)
    cluster, queue = struct.unpack(">QQ", base64.urlsafe_b64decode(saved_id() + "=="))
    later = base64.urlsafe_b64encode(struct.pack(">QQ", cluster + queue + 100, queue | 1 << 63))
    topic = {"vhost": vhost, "name": "topic", "id": later.decode().rstrip("=")}
    API.do("POST", "definitions", {"warren_topics": [topic]})
    assert saved_id() != topic["id"]
