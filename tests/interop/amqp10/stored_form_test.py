"""A bare message, and the annotations that consumers add, survive every path through the broker."""

import struct
import uuid

import pytest
from amqp10_peer import composite, section
from pika.exceptions import ConnectionClosedByBroker
from proton import symbol, ubyte
from warren_cluster import wait_until

SIZES = [10, 2_500_000]


def bare(size: int = 10, padding: int = 0) -> bytes:
    """Sections and a footer that would not survive a conversion to AMQP 0-9-1."""
    return (section(0x73, [uuid.uuid4(), None, None, "subject" + "s" * padding]) +
            section(0x74, {"kind": symbol("order")}) + section(0x75, b"b" * size) +
            section(0x75, b"end") + section(0x78, {symbol("x-signature"): b"signed"}))


def annotations(**values: object) -> dict[symbol, object]:
    return {symbol("x-opt-" + name): value for name, value in values.items()}


def publish(client, queue, payload):
    assert client.sender(f"/queues/{queue}").publish(payload).kind == "accepted"


def receive(client, queue):
    return client.receiver(f"/queues/{queue}", credit=1).receive()


def check(transfer, sent, **values):
    is_unchanged = transfer.payload.endswith(sent)
    assert is_unchanged, transfer.payload[:500]
    found = transfer.sections(0x72)[0]
    for name, value in annotations(**values).items():
        assert (found.get(name), type(found.get(name))) == (value, type(value))


def modify(client, queue, **values):
    client.settle(receive(client, queue), "modified", message_annotations=annotations(**values))


@pytest.mark.parametrize("size", SIZES)
def test_a_dead_letter_keeps_its_sections_and_annotations(peer, declare, queue, size):
    source = declare({"x-dead-letter-exchange": "", "x-dead-letter-routing-key": queue})
    client, sent = peer(), bare(size)
    publish(client, source, sent)
    modify(client, source, first=symbol("kept"))
    client.settle(receive(client, source), "modified", undeliverable_here=True,
                  message_annotations=annotations(reason="bad"))
    check(receive(peer(2), queue), sent, first=symbol("kept"), reason="bad")


def test_a_delayed_message_keeps_its_sections(peer, queue):
    sent = bare()
    publish(peer(), queue, section(0x72, {symbol("x-delay"): 50}) + sent)
    transfer = receive(peer(2), queue)
    check(transfer, sent)
    assert transfer.sections(0x72)[0]["x-delay"] == -50


def test_a_prepared_message_keeps_its_sections(peer, queue):
    client, sent = peer(), bare()
    publish(client, queue, section(0x72, {symbol("x-prepare-id"): "1"}) + sent)
    publish(client, queue, section(0x72, {symbol("x-commit-id"): "1"}) + bare())
    check(receive(client, queue), sent)


@pytest.mark.parametrize("size", SIZES)
def test_a_stream_delivers_the_sections_to_every_node(peer, declare, size):
    stream, sent = declare({"x-queue-type": "stream"}), bare(size)
    readers = [peer(node).receiver(f"/queues/{stream}", credit=1) for node in (1, 2, 3)]
    publish(peer(), stream, sent)
    for reader in readers:
        check(reader.receive(), sent)


def test_a_transient_queue_keeps_sections_and_annotations(peer, channel):
    channel.queue_declare("stored-transient")
    client, sent = peer(2), bare()
    publish(client, "stored-transient", sent)
    modify(client, "stored-transient", tries=1)
    check(receive(client, "stored-transient"), sent, tries=1)
    channel.queue_delete("stored-transient")


def test_a_history_replays_the_sections(peer, channel, queue):
    channel.exchange_declare("stored-history", "x-recent-history", durable=True)
    client, sent = peer(), bare()
    assert client.sender("/exchanges/stored-history").publish(sent).kind == "released"
    channel.queue_bind(queue, "stored-history")
    check(receive(client, queue), sent)


def test_a_direct_reply_from_another_node_keeps_its_sections(peer):
    source = composite("source", dynamic=True, expiry_policy="link-detach",
                       capabilities="rabbitmq:volatile-queue")
    inbox, sent = peer().receiver(source=source, snd_settle_mode=1), bare()
    inbox.grant(1, echo=True)
    inbox.expect("flow")
    assert peer(2).sender(inbox.attached.source.address).publish(sent).kind == "accepted"
    assert inbox.receive().payload.endswith(sent)


def test_a_local_shovel_keeps_the_sections(peer, api, channel, declare, queue):
    source, client = declare(), peer()
    messages = [bare(padding=20_000), *map(bare, SIZES)]
    for sent in messages:
        publish(client, source, sent)
    channel.basic_publish("", source, "plain")
    api.do("PUT", "parameters/shovel/%2F/stored", {"value": {
        "src-uri": "amqp://", "src-queue": source, "dest-uri": "amqp://", "dest-queue": queue,
        "dest-add-forward-headers": True}})
    try:
        for sent in messages:
            check(receive(client, queue), sent)
        assert receive(client, queue).sections(0x75, 0x78) == [b"plain"]
    finally:
        api.do("DELETE", "parameters/shovel/%2F/stored")


def test_a_client_cannot_send_the_frames_of_a_local_shovel(channel, queue):
    method = struct.pack(">HHHBBB", 60, 40, 0, 0, 0, 0)
    piece = struct.pack(">HHQ", 60, 0, 2**64 - 1) + b"\x01"
    for kind, payload in ((1, method), (2, piece)):
        head = struct.pack(">BHI", kind, channel.channel_number, len(payload))
        channel.connection._impl._adapter_emit_data(head + payload + b"\xce")
    with pytest.raises(ConnectionClosedByBroker, match="body size"):
        channel.queue_declare(queue, passive=True)


def test_a_restored_or_moved_message_keeps_sections_and_annotations(
        cluster, peer, api, channel, declare, queue, tmp_path):
    client, sent = peer(), bare()
    publish(client, queue, sent)
    modify(client, queue, tries=ubyte(1))
    wait_until(lambda: channel.queue_declare(queue, passive=True).method.message_count == 1)
    restored, moved, folder = declare(), declare(), str(tmp_path / "backups")
    cluster.ctl(1, "backup", folder)
    cluster.ctl(1, "restore", "--vhost", "/", "--queue", queue, "--to-queue", restored, folder)
    api.do("POST", f"warren/queues/%2F/{queue}/move", {"destination": moved})
    for name in (restored, moved):
        check(receive(client, name), sent, tries=ubyte(1))


def test_annotations_are_merged_and_survive_the_leader(cluster, peer, queue, kill):
    leader = cluster.leader_of(queue)
    client, sent = peer(leader % 3 + 1), bare()
    publish(client, queue, section(0x72, annotations(own="own", tries=0)) + sent)
    modify(client, queue, tries=1, first=["a", 1])
    modify(client, queue, tries=2)
    held = receive(client, queue)
    kill(leader)
    client.settle(held, "released")
    check(receive(client, queue), sent, own="own", tries=2, first=["a", 1])


def test_annotations_of_an_amqp091_message_reach_both_protocols(peer, channel, queue):
    channel.basic_publish("", queue, "plain")
    client = peer()
    modify(client, queue, reason="busy")
    transfer = receive(client, queue)
    check(transfer, b"plain", reason="busy")
    client.settle(transfer, "released")
    assert wait_until(lambda: channel.basic_get(queue)[1]).headers["x-opt-reason"] == "busy"


def test_a_message_tells_that_excessive_annotations_were_dropped(peer, queue):
    client, sent, text = peer(), bare(), "t" * 3000
    publish(client, queue, sent)
    for name in "abc":
        modify(client, queue, **{name: text})
    check(receive(client, queue), sent, a=text, b=text, c=None, **{"annotations-dropped": True})
