"""max-stored-bytes refuses the publishers of one vhost, and nobody else."""

import concurrent.futures
import json

import pika
import pytest
from amqp10_peer import composite, section
from mqtt_peer import PUBACK
from pika.exceptions import AMQPError, ChannelClosedByBroker, NackError
from proton import Message
from tenant import Tenant
from warren_cluster import wait_until

KIB, MIB = 1 << 10, 1 << 20
BODY = bytes(10 * KIB)
OVERHEAD = 200  # at least a message's properties, and the 64 bytes that each is charged
QUOTA_EXCEEDED = 0x97


def set_limit(tenant, limit):
    tenant.ctl("set_vhost_limits", json.dumps({"max-stored-bytes": limit}))


def usage(tenant, node=1):
    [row] = tenant.api(node).get(f"warren/storage-limits/{tenant.vhost}")
    return row


def refusals(tenant):
    pages = [tenant.metrics(node) for node in (1, 2, 3)]
    return sum(page.sum("warren_vhost_storage_refused_total", vhost=tenant.vhost) for page in pages)


def is_accepted(channel, queue, body=BODY):
    try:
        channel.basic_publish("", queue, body)
    except NackError:
        return False
    return True


def fill(channel, queue):
    """Returns the number of accepted messages."""
    return next(count for count in range(1000) if not is_accepted(channel, queue))


@pytest.fixture
def full(tenant):
    """Its queue "q" has three messages, and is bound to the topic "t"."""
    tenant.declare("q")
    set_limit(tenant, 3 * len(BODY))
    channel = tenant.channel()
    channel.queue_bind("q", "amq.topic", "t")
    assert fill(channel, "q") == 3
    return tenant


def test_a_connection_that_is_refused_can_still_consume_and_recover(full, cluster):
    assert usage(full, 2)["full"]
    channel = full.channel(2)
    assert not is_accepted(channel, "q", b"")
    assert not is_accepted(channel, "q", bytes(3 * MIB))
    assert is_accepted(channel, "nowhere")
    with Tenant(cluster, full.vhost + "-other") as other:
        other.declare("q")
        assert is_accepted(other.channel(2), "q")
    tags = [channel.basic_get("q")[0].delivery_tag for _ in range(3)]
    assert not is_accepted(channel, "q"), "unacknowledged messages count"
    channel.basic_ack(tags[-1], multiple=True)
    wait_until(lambda: is_accepted(channel, "q"), what="room")
    full.await_counts("q", ready=1)


def test_a_raised_or_cleared_limit_applies_to_the_next_publish(full):
    channel = full.channel()
    set_limit(full, 5 * len(BODY))
    assert fill(channel, "q") == 2
    full.ctl("clear_vhost_limits")
    assert is_accepted(channel, "q")
    assert full.api().get(f"warren/storage-limits/{full.vhost}") == []


def test_a_publisher_without_confirms_is_told(full):
    connection = full.connect()
    plain, transactional = connection.channel(), connection.channel()
    transactional.tx_select()
    for channel, next_call in ((plain, plain.basic_qos), (transactional, transactional.tx_commit)):
        channel.basic_publish("", "q", BODY)
        with pytest.raises(ChannelClosedByBroker, match=r"311.*max-stored-bytes"):
            next_call()
    assert connection.channel().basic_get("q")[2] == BODY
    full.await_counts("q", ready=2, unacked=1)


def test_amqp_1_0_is_rejected_and_keeps_its_session(full):
    peer = full.amqp10()
    link = peer.sender("/queues/q")
    outcome = link.publish(Message(body="m"))
    assert (outcome.kind, outcome.error.condition) == ("rejected", "amqp:resource-limit-exceeded")

    control = peer.sender(target=composite("coordinator"))
    transaction = control.publish(section(0x77, composite("declare"))).txn_id
    link.publish(Message(body="m"), state=composite("transactional_state", txn_id=transaction))
    outcome = control.publish(section(0x77, composite("discharge", txn_id=transaction)))
    assert "max-stored-bytes" in outcome.error.description

    link.send(Message(body="m"), settled=True)
    assert "max-stored-bytes" in link.expect("detach").error.description
    peer.settle(peer.receiver("/queues/q", credit=1).receive())
    full.await_counts("q", ready=2)


def test_mqtt_gets_its_reason_code_or_no_acknowledgement(full):
    device = full.mqtt("five", clean=False, session_expiry=60)
    assert [device.publish("t", b"m", qos) for qos in (1, 2, 1)] == [QUOTA_EXCEEDED] * 3
    assert device.publish("retained", b"m", retain=True) == QUOTA_EXCEEDED
    device.publish("t", b"m", qos=0)
    assert device.wait_closed() == QUOTA_EXCEEDED

    old = full.mqtt("three", version=4)
    old.send(old.publish_packet("t", b"m", qos=1, packet_id=1))
    old.send(old.publish_packet("nowhere", b"m", qos=1, packet_id=2))
    assert old.expect(PUBACK).packet_id == 2
    full.await_counts("q", ready=3)


def test_mqtt_3_is_disconnected_when_it_can_send_its_refused_messages_again(full):
    devices = {qos: full.mqtt(f"qos{qos}", version=4, clean=False) for qos in (1, 2)}
    for qos, device in devices.items():
        device.send(device.publish_packet("t", b"m", qos=qos, packet_id=1))
    wait_until(lambda: refusals(full) == 3, what="the refusals")
    for device in devices.values():
        device.socket.settimeout(1.2)
        with pytest.raises(TimeoutError):
            device.read()
        device.socket.settimeout(60)
    full.ctl("purge_queue", "q")
    for qos, device in devices.items():
        device.wait_closed()
        assert device.skipped == []
        assert full.mqtt(f"qos{qos}", version=4, clean=False).publish("t", b"m", qos) == 0
    full.await_counts("q", ready=2)


def test_stomp_gets_an_error_and_can_still_consume(full):
    peer = full.stomp()
    peer.write("SEND", b"m", destination="/amq/queue/q", receipt="first")
    assert peer.expect("ERROR").headers["receipt-id"] == "first"
    peer.write("SEND", b"m", destination="/amq/queue/q")
    assert b"max-stored-bytes" in peer.expect("ERROR").body
    peer.call("SUBSCRIBE", destination="/amq/queue/q", id="s")
    assert peer.bodies(3) == [BODY] * 3


def test_http_is_refused_and_the_usage_is_shown(full, cluster):
    answer = full.http_publish("q", "m")
    assert (answer.status, answer.body["error"]) == (507, "insufficient_storage")
    row = usage(full)
    assert row["full"] and 0 < row["stored_bytes"] - row["max_stored_bytes"] <= 3 * OVERHEAD
    assert row in json.loads(cluster.ctl(3, "-q", "list_storage_limits", "--formatter", "json"))
    assert str(row["stored_bytes"]) in full.findings()["vhost_storage_full"]
    page = full.metrics(1)
    assert page.sum("warren_vhost_stored_bytes", vhost=full.vhost) == row["stored_bytes"]
    assert page.sum("warren_vhost_storage_refused_total", vhost=full.vhost) == 2
    set_limit(full, row["stored_bytes"] + 1)
    assert not usage(full)["full"]
    assert list(full.findings()) == ["vhost_storage_high"]


def test_a_shovel_keeps_its_messages_until_there_is_room(full, cluster):
    with Tenant(cluster, full.vhost + "-source") as source:
        source.declare("outgoing")
        source.channel().basic_publish("", "outgoing", b"m")
        before = refusals(full)
        source.add_shovel("outgoing", "q", full.vhost)
        wait_until(lambda: refusals(full) > before, interval=0.2, what="a refusal of the shovel")
        assert source.queue("outgoing")["messages"] == 1
        full.ctl("purge_queue", "q")
        full.await_counts("q", ready=1)
        source.await_counts("outgoing", ready=0)
        source.ctl("delete_shovel", "outgoing")


def test_every_kind_of_stored_message_counts(tenant):
    channel = tenant.channel(2)
    tenant.declare("stream", x_queue_type="stream")
    tenant.declare("delayed")
    tenant.declare("dying", x_queue_type="quorum", x_message_ttl=0, x_overflow="reject-publish",
                   x_dead_letter_strategy="at-least-once", x_dead_letter_exchange="",
                   x_dead_letter_routing_key="closed")
    tenant.declare("closed", x_max_length=0, x_overflow="reject-publish")
    channel.queue_declare("transient", exclusive=True)
    channel.basic_publish("", "stream", BODY)
    set_limit(tenant, MIB)
    stores = {
        "a stream, from before the limit": lambda: None,
        "a transient queue": lambda: channel.basic_publish("", "transient", BODY),
        "a delayed message": lambda: channel.basic_publish(
            "", "delayed", BODY, pika.BasicProperties(headers={"x-delay": 600_000})),
        "a dead letter": lambda: channel.basic_publish("", "dying", BODY),
        "a retained message": lambda: tenant.mqtt("device").publish("t", BODY, retain=True),
        "headers": lambda: channel.basic_publish(
            "", "delayed", b"", pika.BasicProperties(headers={"h": BODY})),
    }
    for count, (what, store) in enumerate(stores.items(), 1):
        store()
        wait_until(lambda count=count: 0 < usage(tenant)["stored_bytes"] - count * len(BODY)
                   <= count * OVERHEAD, what=what)
    tenant.await_counts("dying", ready=0)
    assert usage(tenant)["stored_bytes"] > len(stores) * len(BODY)


def test_a_moved_queue_counts_once(full):
    before = usage(full)
    full.move_to_another_leader("q")
    assert usage(full) == before
    assert not is_accepted(full.channel(), "q")


def test_an_open_transaction_takes_up_room(tenant):
    tenant.declare("q")
    set_limit(tenant, 3 * len(BODY))
    holder = tenant.connect(2).channel()
    holder.tx_select()
    for _ in range(3):
        holder.basic_publish("", "q", BODY)
    holder.basic_qos()
    wait_until(lambda: usage(tenant)["full"], what="a full vhost")
    channel = tenant.channel()
    assert not is_accepted(channel, "q")
    holder.tx_rollback()
    wait_until(lambda: is_accepted(channel, "q"), what="room")


@pytest.mark.parametrize("nodes", [(1,), (1, 2, 3)])
def test_publishers_without_confirms_overshoot_by_at_most_a_step_per_further_node(tenant, nodes):
    limit, body = 8 * MIB, bytes(64 * KIB)
    tenant.declare("q")
    set_limit(tenant, limit)

    def flood(channel):
        with pytest.raises(AMQPError):
            for _ in range(10_000):
                channel.basic_publish("", "q", body)
                channel.connection.process_data_events(0)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        list(pool.map(flood, [tenant.connect(node).channel() for node in nodes]))
    wait_until(lambda: usage(tenant)["stored_bytes"] >= limit, what="the stored messages")
    allowed = len(nodes) * (len(body) + OVERHEAD) + (len(nodes) - 1) * limit // 20
    assert usage(tenant)["stored_bytes"] - limit <= allowed
    tenant.ctl("delete_queue", "q")


def test_the_limit_holds_while_the_leader_is_frozen_and_after_its_restart(full, cluster):
    leader = full.leader_of("q")
    survivor = leader % 3 + 1
    channel = full.channel(survivor)
    # A frozen leader's group counts with the size that the survivor has last measured.
    wait_until(lambda: usage(full, survivor)["full"], what="the survivor's measurement")

    def is_refused_and_has_new_leader():
        assert not is_accepted(channel, "q")
        return full.queue("q", survivor).get("node") not in (None, "", cluster.node(leader)["name"])

    cluster.hang(leader)
    try:
        wait_until(is_refused_and_has_new_leader, interval=0.2)
        assert usage(full, survivor)["full"]
        full.await_counts("q", ready=3, node=survivor)
    finally:
        cluster.kill(leader)
        cluster.resume(leader)
    assert not is_accepted(full.channel(leader), "q")
    full.await_counts("q", ready=3)
    full.ctl("purge_queue", "q")
    wait_until(lambda: is_accepted(channel, "q"), what="room")
