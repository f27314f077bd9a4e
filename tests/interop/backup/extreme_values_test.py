"""Whatever a node accepts can be delivered, backed up and restored."""

import base64
import struct
import subprocess
import time
import uuid
import zlib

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


@pytest.mark.parametrize("queue_type", ["quorum", "stream"])
@pytest.mark.parametrize("value", ["x" * 131025, [None] * 65534], ids=["bytes", "values"])
def test_a_shovel_gets_a_message_without_room_for_delivery_headers(node, vhost, channel,
                                                                   queue_type, value):
    channel.queue_declare("source", durable=True, arguments={"x-queue-type": queue_type})
    headers = {"a": value, "b": None}
    channel.basic_publish("", "source", b"", pika.BasicProperties(headers=headers))
    if queue_type == "quorum":
        channel.basic_reject(channel.basic_get("source")[0].delivery_tag)
    API.do("PUT", f"parameters/shovel/{vhost}/full", {"value": {
        "src-uri": f"amqp:///{vhost}", "src-queue": "source", "dest-uri": f"amqp:///{vhost}",
        "src-consumer-args": {"x-stream-offset": "first"} if queue_type == "stream" else {},
        "dest-queue": "target"}})
    assert first_of_target(channel)[1].headers == headers
    wait_until(lambda: f"queue 'source' in vhost '{vhost}' do not fit" in node.log.read_text())


def test_properties_above_a_small_frame_are_reported_and_never_show_bcc(node, vhost, channel):
    for size in 131025, 5000:
        headers = {"a": "x" * size, "BCC": []}
        channel.basic_publish("", "target", b"", pika.BasicProperties(headers=headers))
    for tag in [first_of_target(channel)[0].delivery_tag for _ in range(2)]:
        channel.basic_reject(tag)
    channel.queue_declare("target", passive=True)
    small = pika.ConnectionParameters("127.0.0.1", PORT, vhost, frame_max=4096)
    with pika.BlockingConnection(small) as client:
        assert list(first_of_target(client.channel())[1].headers) == ["a"]
        assert "x-delivery-count" in first_of_target(client.channel())[1].headers
    wait_until(lambda: "raise frame_max or delete the message" in node.log.read_text())
    assert channel.queue_purge("target").method.message_count == 2


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def strings(*values):
    return b"".join(varint(len(value)) + value for value in values)


def item(vhost, queue, kind, content, fields=b"\0"):
    """A queue::RestoreItem. `fields` begins with the bits of those that are present."""
    return (bytes([kind, 1, 1, 0]) + fields + strings(vhost.encode(), queue) + b"\0\1"
            + strings(content))


@pytest.mark.parametrize("in_parts", [False, True])
def test_a_damaged_batch_is_not_restored(vhost, in_parts):
    def restore(body, checksum):
        header = b"\3\0\1\1\0" + struct.pack(">I", checksum) + bytes(4)
        head = b"\x0c" + strings(b"", b"", header, b"")
        items = item(vhost, b"s", 2, head + body)
        if in_parts:
            items = (item(vhost, b"s", 8, bytes(4) + body[:2])
                     + item(vhost, b"s", 2, head + body[2:], varint(1 << 9) + b"\1\1\0\2"))
        return API.ask("POST", "warren/backup/restore", items)

    API.do("PUT", f"queues/{vhost}/s", STREAM)
    entry = b"\0\0\0\2ok"
    for answer in restore(entry, 1), restore(entry[:-1], zlib.crc32(entry[:-1])):
        assert answer.status == 400
        assert "of stream 's' is damaged" in answer.body["reason"]
    assert restore(entry, zlib.crc32(entry)).status == 200


def test_a_stored_dead_letter_is_delivered_with_utf8_names(vhost, channel):
    letter = b"\1" + strings(b"\xfe", b"\xff" * 100, bytes(2))
    API.do("POST", "warren/backup/restore", item(vhost, b"target", 0, letter))
    got = first_of_target(channel)[0]
    assert (got.exchange, got.routing_key) == ("\ufffd", "\ufffd" * 85)


def test_invalid_mqtt_fields_are_not_restored(vhost, channel):
    def restore(topic, properties):
        native = b"\2" + bytes(5) + strings(topic, b"", b"") + properties
        content = b"\4" + strings(b"", b"", native, bytes(2))
        return API.ask("POST", "warren/backup/restore", item(vhost, b"target", 0, content)).status

    content_type, topic_alias = b"\3\0\1a", b"\x23\0\1"
    assert restore(b"t", content_type) == 200
    for properties in content_type[:-1], content_type * 2, b"\3\0\1\xff", topic_alias:
        assert restore(b"t", properties) == 400
    assert restore(b"#", b"") == restore(b"\xff", b"") == 400


def test_a_line_feed_in_a_name_does_not_split_the_error_of_an_import(node, tmp_path):
    file = tmp_path / "definitions.json"
    file.write_text(r'{"queues": [{"vhost": "a\nb", "name": "q"}, {"vhost": "c", "name": "q"}]}')
    lines = ctl("import_definitions", file, code=65).split("Error:\n")[1].splitlines()
    assert all(line.startswith("queue 'q'") for line in lines) and len(lines) == 2, lines


def test_restored_times_in_300_years_do_not_overflow(vhost, channel):
    later = varint(int(time.time() * 1000) + 10**13)
    retry_at, expires_at = b"\4", b"\x08"
    for field in retry_at, expires_at:
        content = b"\0" + strings(b"", b"", bytes(2)) + field
        API.do("POST", "warren/backup/restore", item(vhost, b"target", 0, content, field + later))
    assert first_of_target(channel)[2] == expires_at


@pytest.mark.parametrize("count", [2**32 - 1, 2**32])
def test_a_restored_delivery_count_does_not_wrap(vhost, channel, count):
    channel.queue_declare("worn", durable=True, arguments={
        "x-delivery-limit": 5, "x-dead-letter-exchange": "", "x-dead-letter-routing-key": "target"})
    content = b"\0" + strings(b"", b"", bytes(2))
    returns_and_failures = b"\x30" + 2 * varint(count)
    API.do("POST", "warren/backup/restore", item(vhost, b"worn", 1, content, returns_and_failures))
    channel.basic_reject(wait_until(lambda: channel.basic_get("worn")[0]).delivery_tag)
    assert first_of_target(channel)[1].headers["x-first-death-reason"] == "delivery_limit"


def test_the_name_of_the_cluster_is_bounded(node):
    API.do("PUT", "cluster-name", {"name": "n" * 3072})
    assert node.serves()
    assert API.ask("PUT", "cluster-name", {"name": "n" * 3073}).status == 400
    row = {"name": "cluster_name", "value": "n" * 3073}
    answer = API.ask("POST", "definitions", {"global_parameters": [row]})
    assert answer.status == 204
    assert "ignored" in answer.warnings[0]
