"""A paused queue delivers to nobody, and everything else goes on."""

import datetime
import json
import time

import pytest
from mqtt_peer import PUBLISH
from warren_cluster import wait_until


def consume(channel, queue, auto_ack=True, **arguments):
    """Returns the list to which the deliveries are added, as (tag, body)."""
    received = []
    channel.basic_consume(queue, lambda _, method, __, body:
                          received.append((method.delivery_tag, body)),
                          auto_ack=auto_ack, arguments=arguments)
    return received


def await_received(channel, received, count):
    wait_until(lambda: channel.connection.process_data_events(0.01) or len(received) >= count,
               interval=0, what=f"{count} deliveries")
    return [body for _, body in received]


def test_no_protocol_receives_until_the_resume(tenant):
    tenant.declare("q")
    tenant.declare("shovelled")
    tenant.ctl("pause_queue", "q")
    channel, stomp = tenant.channel(2), tenant.stomp()
    channel.basic_qos(prefetch_count=1)
    received = consume(channel, "q", auto_ack=False)
    link = tenant.amqp10(3).receiver("/queues/q")
    stomp.call("SUBSCRIBE", destination="/amq/queue/q", id="s", ack="client", prefetch_count=1)
    for number in range(3):
        channel.basic_publish("", "q", str(number))

    assert link.drain(5) == []
    link.grant(1)
    assert channel.basic_get("q")[0] is None
    assert tenant.api().do("POST", f"queues/{tenant.vhost}/q/get", {
        "count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"}) == []
    assert "0" in tenant.ctl("peek", "q", "1")
    tenant.await_counts("q", ready=3)
    assert tenant.queue("q")["consumers"] == 3

    tenant.ctl("resume_queue", "q")
    await_received(channel, received, 1)
    link.receive()
    stomp.expect("MESSAGE")


def test_a_shovel_and_an_mqtt_subscriber_wait(tenant):
    device = tenant.mqtt("device", clean=False, session_expiry=60)
    device.subscribe("news")
    [subscription] = [row["name"] for row in tenant.api().get(f"queues/{tenant.vhost}")]
    for queue in ("source", "destination"):
        tenant.declare(queue)
    tenant.add_shovel("source", "destination")
    wait_until(lambda: tenant.queue("source").get("consumers") == 1)
    for queue in (subscription, "source"):
        tenant.ctl("pause_queue", queue)
    assert device.publish("news", b"m") == 0
    tenant.channel().basic_publish("", "source", b"m")
    for queue in (subscription, "source"):
        tenant.await_counts(queue, ready=1)
    device.ping()
    assert not [packet for packet in device.skipped if packet.kind == PUBLISH]
    assert tenant.queue("destination")["messages"] == 0

    for queue in (subscription, "source"):
        tenant.ctl("resume_queue", queue)
    assert device.receive().payload == b"m"
    tenant.await_counts("destination", ready=1)
    tenant.ctl("delete_shovel", "source")


@pytest.mark.parametrize("kind", ["quorum", "stream", "transient"])
def test_held_messages_are_acknowledged_and_a_policy_does_not_resume(tenant, kind):
    channel = tenant.channel()
    if kind == "transient":
        channel.queue_declare("q", exclusive=True)
    else:
        tenant.declare("q", x_queue_type=kind)
    channel.basic_qos(prefetch_count=1)
    received = consume(channel, "q", auto_ack=False)
    for body in (b"held", b"waits"):
        channel.basic_publish("", "q", body)
    await_received(channel, received, 1)
    tenant.ctl("pause_queue", "q", node=2)
    channel.basic_ack(received[0][0])
    tenant.ctl("set_policy", "limits", ".*", '{"max-length-bytes": 1000000}')
    channel.basic_publish("", "q", b"new")
    if kind != "stream":
        tenant.await_counts("q", ready=2)
    channel.connection.process_data_events(0.1)
    assert len(received) == 1
    tenant.ctl("resume_queue", "q")
    assert await_received(channel, received, 2) == [b"held", b"waits"]


def test_messages_still_expire_into_their_dead_letter_queue(tenant):
    tenant.declare("dead")
    tenant.declare("q", x_message_ttl=0, x_dead_letter_exchange="",
                   x_dead_letter_routing_key="dead")
    channel = tenant.channel()
    consume(channel, "q")
    tenant.ctl("pause_queue", "q")
    channel.basic_publish("", "q", b"m")
    tenant.await_counts("dead", ready=1)


def test_the_user_and_the_time_are_shown_and_audited(tenant, cluster):
    anna, reader = f"anna-{tenant.vhost}", f"reader-{tenant.vhost}"
    for user, configure in ((anna, "^q$"), (reader, "")):
        tenant.api().do("PUT", f"users/{user}", {"password": "secret", "tags": "management"})
        tenant.ctl("set_permissions", user, configure, ".*", ".*")
    tenant.declare("q")
    path = f"queues/{tenant.vhost}/q/pause"
    assert tenant.api(1, f"{reader}:secret").ask("PUT", path, {}).status == 401
    assert tenant.api().ask("PUT", f"queues/{tenant.vhost}/missing/pause", {}).status == 404
    assert tenant.queue("q")["warren_paused"] is False
    began = int(time.time())
    tenant.api(1, f"{anna}:secret").do("PUT", path, {})
    tenant.ctl("pause_queue", "q")

    [row] = json.loads(tenant.ctl("list_queues", "paused", "paused_by", "paused_at", "--formatter",
                                  "json", node=2))
    assert (row["paused"], row["paused_by"]) == (True, anna)
    assert began <= datetime.datetime.fromisoformat(row["paused_at"]).timestamp() <= time.time()
    assert f"'{anna}' paused it at {row['paused_at']}" in tenant.findings()["queue_paused"]
    page = tenant.metrics(tenant.leader_of("q"))
    assert page.sum("warren_queue_paused_timestamp_seconds", vhost=tenant.vhost, user=anna) >= began

    assert tenant.api(1, f"{reader}:secret").ask("DELETE", path).status == 401
    tenant.api(1, f"{anna}:secret").do("DELETE", path)
    assert tenant.findings() == {}
    for action in ("pause queue", "resume queue"):
        wait_until(lambda action=action: any(
            anna in line and action in line for line in cluster.log(1).splitlines()), what=action)


def test_a_pause_moves_with_its_queue(tenant):
    tenant.declare("q")
    tenant.ctl("pause_queue", "q")
    channel = tenant.channel()
    received = consume(channel, "q")
    channel.basic_publish("", "q", b"before")
    tenant.move_to_another_leader("q")
    channel.basic_publish("", "q", b"after")
    tenant.await_counts("q", ready=2)
    assert tenant.queue("q")["warren_paused_by"] == "guest"
    tenant.ctl("resume_queue", "q")
    assert await_received(channel, received, 2) == [b"before", b"after"]


def test_no_message_slips_out_at_a_new_leader(tenant, cluster, kill):
    tenant.declare("q", x_queue_type="quorum")
    leader = tenant.leader_of("q")
    survivor = leader % 3 + 1
    doomed, channel = tenant.channel(leader), tenant.channel(survivor)
    doomed.basic_publish("", "q", b"held")
    assert doomed.basic_get("q")[2] == b"held"
    tenant.ctl("pause_queue", "q")
    received = consume(channel, "q")
    channel.basic_publish("", "q", b"before")
    kill(leader)
    channel.basic_publish("", "q", b"after")
    tenant.await_counts("q", ready=3, node=survivor)
    tenant.ctl("resume_queue", "q", node=survivor)
    assert await_received(channel, received, 3) == [b"held", b"before", b"after"]
