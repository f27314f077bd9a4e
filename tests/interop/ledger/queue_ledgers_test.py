"""The ledger of every kind of queue agrees with the counts of an AMQP 0-9-1 client."""

import contextlib

import pika
import pytest
from ledgers import expect_ledger
from management import Management
from warren_cluster import HTTP_OFFSET, wait_until

KINDS = {
    "default": {},
    "exclusive": {"exclusive": True},
    "auto_delete": {"auto_delete": True},
    "durable": {"durable": True},
    "quorum": {"durable": True, "arguments": {"x-queue-type": "quorum"}},
    "priority": {"durable": True, "arguments": {"x-max-priority": 5}},
    "ordered": {"durable": True, "arguments": {"x-order-key": "routing-key"}},
}


@pytest.fixture(params=KINDS)
def declare(request, channel, name):
    def declare_queue(**arguments):
        kind = KINDS[request.param]
        named = {"x-" + key.replace("_", "-"): value for key, value in arguments.items()}
        channel.queue_declare(name, **kind | {"arguments": kind.get("arguments", {}) | named})

    return declare_queue


def publish(channel, queue, count=1, **properties):
    """Returns how many were confirmed."""
    confirmed = 0
    for number in range(count):
        with contextlib.suppress(pika.exceptions.NackError):
            channel.basic_publish("", queue, b"%d" % number, pika.BasicProperties(**properties))
            confirmed += 1
    return confirmed


def take(channel, queue):
    return wait_until(lambda: channel.basic_get(queue)[0], what="a message").delivery_tag


def test_consumers_and_purges(api, channel, name, declare):
    declare()
    publish(channel, name, 20)
    for _ in range(5):
        channel.basic_ack(take(channel, name))
    for _ in range(3):
        channel.basic_reject(take(channel, name), requeue=False)
    channel.basic_nack(take(channel, name))
    wait_until(lambda: channel.basic_get(name, auto_ack=True)[0], what="a message")
    held = take(channel, name)
    expect_ledger(api, name, received=20, acknowledged=6, rejected=3, present=11)
    channel.queue_purge(name)
    expect_ledger(api, name, received=20, acknowledged=6, rejected=3, purged=10, present=1)
    channel.basic_ack(held)
    expect_ledger(api, name, received=20, acknowledged=7, rejected=3, purged=10)


def test_limits(api, channel, name, declare):
    declare(max_length=4)
    publish(channel, name, 3, expiration="0")
    expect_ledger(api, name, received=3, expired=3)
    publish(channel, name, 9)
    expect_ledger(api, name, received=12, expired=3, max_length=5, present=4)


def test_refusals_and_duplicates(api, channel, name, declare):
    declare(max_length=2, overflow="reject-publish", message_deduplication=True)
    assert publish(channel, name, 4, headers={"x-deduplication-header": "same"}) == 4
    assert publish(channel, name, 6) == 1
    expect_ledger(api, name, received=2, present=2, duplicates=3, refused=5)


def test_dead_letters(api, channel, name, declare):
    target = f"{name}.dead"
    declare(dead_letter_exchange="", dead_letter_routing_key=target)
    publish(channel, name, 2, expiration="0")
    expect_ledger(api, name, received=2, dead_lettered=2, dead_letters_lost=2)
    channel.queue_declare(target, durable=True,
                          arguments={"x-max-length": 3, "x-overflow": "reject-publish"})
    publish(channel, name, 4)
    for _ in range(4):
        channel.basic_reject(take(channel, name), requeue=False)
    expect_ledger(api, name, received=6, dead_lettered=6, dead_letters_lost=3)
    expect_ledger(api, target, received=3, present=3, refused=1)


def test_a_dead_letter_that_one_of_two_queues_stores_is_not_lost(api, channel, name):
    channel.exchange_declare(name, "fanout")
    full = {"x-max-length": 0, "x-overflow": "reject-publish"}
    for queue, arguments in ((f"{name}.full", full), (f"{name}.open", {})):
        channel.queue_declare(queue, arguments=arguments)
        channel.queue_bind(queue, name)
    channel.queue_declare(name, arguments={"x-dead-letter-exchange": name})
    publish(channel, name, expiration="0")
    expect_ledger(api, f"{name}.open", received=1, present=1)
    channel.queue_unbind(f"{name}.open", name)
    publish(channel, name, expiration="0")
    expect_ledger(api, f"{name}.full", refused=2)
    expect_ledger(api, name, received=2, dead_lettered=2, dead_letters_lost=1)


def test_a_delivery_limit(api, channel, name, declare):
    declare(delivery_limit=2)
    publish(channel, name)
    for _ in range(3):
        channel.basic_reject(take(channel, name))
    expect_ledger(api, name, received=1, delivery_limit=1)


def test_delayed_and_prepared_messages_are_present(api, channel, name, declare):
    declare()
    publish(channel, name, headers={"x-delay": 3_600_000})
    for order in "abc":
        publish(channel, name, headers={"x-prepare-id": order})
    expect_ledger(api, name, received=4, present=4)
    channel.basic_publish("", name, b"", pika.BasicProperties(headers={"x-commit-id": "a"}))
    channel.basic_publish("", name, b"", pika.BasicProperties(headers={"x-rollback-id": "b"}))
    expect_ledger(api, name, received=4, present=3, rolled_back=1)


def test_an_operator_deletes_and_moves_messages(api, cluster, channel, name):
    dead = f"{name}.dead"
    channel.queue_declare(dead, durable=True)
    channel.queue_declare(name, durable=True, arguments={
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": dead})
    publish(channel, name, 5, expiration="0")
    expect_ledger(api, dead, received=5, present=5)
    found = api.get(f"warren/queues/%2F/{dead}/search?count=2")["messages"]
    api.do("POST", f"warren/queues/%2F/{dead}/messages/delete",
           {"ids": [message["id"] for message in found]})
    cluster.ctl(1, "redrive_dead_letters", dead)
    expect_ledger(api, dead, received=5, deleted=2, moved=3)
    expect_ledger(api, name, received=8, dead_lettered=5, present=3)


def test_reading_a_stream_removes_nothing(api, channel, name):
    channel.queue_declare(name, durable=True,
                          arguments={"x-queue-type": "stream", "x-max-length-bytes": 4})
    publish(channel, name, 9)
    channel.basic_qos(prefetch_count=10)
    deliveries = channel.consume(name, arguments={"x-stream-offset": "first"})
    for _ in range(4):
        channel.basic_ack(next(deliveries)[0].delivery_tag)
    channel.cancel()
    expect_ledger(api, name, received=9, retention=5, present=4)


def test_a_vhost_counts_what_ends_with_its_queues(api, connect, name):
    def ended():
        return api.get(f"vhosts/{name}")["messages_ended_with_queues"]

    api.do("PUT", f"vhosts/{name}", {})
    connection = connect(2, virtual_host=name)
    channel = connection.channel()
    channel.confirm_delivery()
    for kind in ("default", "exclusive", "quorum"):
        channel.queue_declare(kind, **KINDS[kind])
        publish(channel, kind, 3)
    channel.queue_delete("default")
    channel.queue_delete("quorum")
    connection.close()
    wait_until(lambda: ended() == 9, what="the count of the vhost")
    api.do("DELETE", f"vhosts/{name}")
    api.do("PUT", f"vhosts/{name}", {})
    assert ended() == 0


def test_a_ledger_survives_a_move_a_failover_and_a_restart(api, cluster, channel, name):
    channel.queue_declare(name, durable=True, arguments={"x-max-length": 5})
    publish(channel, name, 8)
    channel.basic_ack(take(channel, name))
    counts = {"received": 8, "max_length": 3, "acknowledged": 1, "present": 4}
    expect_ledger(api, name, **counts)
    ended = api.get("vhosts/%2F")["messages_ended_with_queues"]

    group = api.get(f"queues/%2F/{name}/move")["group"] % 8 + 1
    cluster.ctl(1, "move_queue", name, str(group))
    wait_until(lambda: api.get(f"queues/%2F/{name}/move")["state"] == "none", what="the move")
    expect_ledger(api, name, **counts)
    assert api.get("vhosts/%2F")["messages_ended_with_queues"] == ended

    leader = cluster.leader_of(name)
    cluster.kill(leader)
    survivor = Management(cluster.port(leader % 3 + 1) + HTTP_OFFSET)
    expect_ledger(survivor, name, **counts)
    cluster.resume(leader)
    cluster.restart()
    expect_ledger(api, name, **counts)


def test_a_transaction_replaces_a_job_with_one_of_the_same_key(api, connect, channel, name):
    job = {"headers": {"x-deduplication-header": "job"}}
    channel.queue_declare(name, durable=True, arguments={"x-message-deduplication": True})
    publish(channel, name, **job)
    worker = connect(2).channel()
    worker.tx_select()
    worker.basic_ack(take(worker, name))
    publish(worker, name, 2, **job)
    worker.tx_commit()
    expect_ledger(api, name, received=2, acknowledged=1, present=1, duplicates=1)


def test_an_unused_queue_waits_for_its_prepared_message(api, channel, name):
    channel.queue_declare(name, durable=True, auto_delete=True)
    tag = channel.basic_consume(name, lambda *_: None)
    publish(channel, name, headers={"x-prepare-id": "order"})
    channel.basic_cancel(tag)
    channel.queue_declare(name, durable=True, auto_delete=True)
    expect_ledger(api, name, received=1, present=1)
