"""Sending dead letters back, and moving messages."""

import concurrent.futures
import os
import signal

import pika
import pytest
from backup_pause import backup_pause
from warren_cluster import wait_until


def length(api, queue):
    return api.get(f"queues/%2F/{queue}").get("messages")


def declare(channel, name, source=None, dead=None):
    """Declares the queue `name`, and returns the name of its dead-letter queue."""
    channel.queue_declare(name + ".dead", durable=True, arguments=dead)
    channel.queue_declare(name, durable=True, arguments={
        "x-dead-letter-exchange": "", "x-dead-letter-routing-key": name + ".dead"} | (source or {}))
    channel.queue_bind(name, "amq.topic", name + ".*")
    return name + ".dead"


def reject(api, connection, name, count, body=b"", levels=1):
    """Makes dead letters whose ids are 0, 1, and so on."""
    with connection.channel() as channel:
        for n in range(count):
            channel.basic_publish("amq.topic", f"{name}.{n}", body, pika.BasicProperties(
                message_id=str(n), priority=n % levels, headers={"x-deduplication-header": n}))
        for method, _, _ in channel.consume(name, inactivity_timeout=30):
            if method.delivery_tag == count:
                channel.basic_nack(count, multiple=True, requeue=False)
                break
    wait_until(lambda: length(api, name + ".dead") == count and length(api, name) == 0)


def redrive(api, queue, action="redrive", **body):
    moved, reasons = 0, []
    while True:
        step = api.do("POST", f"warren/queues/%2F/{queue}/{action}", body)
        moved += step["moved"]
        reasons += [row["reason"] for row in step["reasons"]]
        body["cursor"] = step["cursor"]
        if step["cursor"] is None:
            return moved, reasons


def take_all(channel, queue):
    return list(iter(lambda: channel.basic_get(queue, auto_ack=True), (None, None, None)))


def test_selected_letters_return_and_the_others_are_untouched(api, channel, name):
    dead = declare(channel, name, {"x-message-deduplication": True},
                   {"x-queue-type": "quorum", "x-delivery-limit": 0})
    reject(api, channel.connection, name, 5)
    channel.queue_declare(name + ".other", durable=True)
    channel.queue_bind(name + ".other", "amq.topic", name + ".*")
    positions = [api.get(f"queues/%2F/{dead}/messages?search={n}")["messages"][0]["position"]
                 for n in (1, 3)]
    assert redrive(api, dead, positions=[]) == (0, [])
    assert redrive(api, dead, positions=positions) == (2, [])
    assert redrive(api, dead, positions=positions) == (
        0, ["The message is no longer in the queue."])
    assert len(api.get(f"queues/%2F/{name}/messages?routing_key={name}.3")["messages"]) == 1
    assert [(method.exchange, method.routing_key) for method, _, _ in take_all(channel, name)] == [
        ("amq.topic", name + ".1"), ("amq.topic", name + ".3")]
    assert [(properties.message_id, method.redelivered)
            for method, properties, _ in take_all(channel, dead)] == [(n, False) for n in "024"]
    assert length(api, name + ".other") == 0


def test_targets_are_listed_and_only_the_confirmed_get_messages(cluster, api, channel, name):
    dead, other = declare(channel, name), name + ".other"
    path = f"warren/queues/%2F/{dead}/redrive"
    reject(api, channel.connection, name, 2)
    channel.queue_declare(other, durable=True)
    channel.basic_publish("", dead, b"",
                          pika.BasicProperties(headers={"x-death": [{"queue": other}]}))
    wait_until(lambda: length(api, dead) == 3)
    assert api.do("POST", path, {"dry_run": True})["targets"] == [
        {"queue": name, "messages": 2, "unverified": 0},
        {"queue": other, "messages": 1, "unverified": 1}]
    listed = cluster.ctl(2, "-q", "redrive_dead_letters", "--list-targets", dead)
    assert listed.split()[-6:] == [name, "2", "0", other, "1", "1"]
    for body in {"dry_run": "true"}, {"queues": name}, {"queues": [1]}:
        assert api.ask("POST", path, body).status == 400
    assert redrive(api, dead, queues=[name]) == (2, [f"Queue '{other}' is not selected."])
    assert (length(api, dead), length(api, other)) == (1, 0)


def test_what_cannot_return_stays(api, channel, name):
    dead = declare(channel, name)
    reject(api, channel.connection, name, 3)
    channel.basic_publish("", dead, b"never died")
    channel.basic_get(dead)
    channel.queue_delete(name)
    reasons = ["A consumer has the message and has not acknowledged it.",
               f"Queue '{name}' does not exist.",
               "The message has no x-death header that names a queue."]
    assert redrive(api, dead) == (0, reasons)
    declare(channel, name, {"x-max-length": 1, "x-overflow": "reject-publish"})
    reasons[1] = f"Queue '{name}' is full."
    assert redrive(api, dead) == (1, reasons)
    assert (length(api, dead), length(api, name)) == (3, 1)


@pytest.mark.parametrize("limit", [
    {"x-max-length": 700}, {"x-max-length-bytes": 700 * 2000},
    {"x-max-length": 700, "x-overflow": "reject-publish-dlx"}])
def test_a_full_queue_neither_drops_nor_duplicates(apis, api, channel, name, limit):
    dead = declare(channel, name)
    reject(api, channel.connection, name, 800, bytes(2000))
    channel.queue_delete(name)
    declare(channel, name, limit)
    channel.basic_publish("", name, b"o" * 2000)
    assert [redrive(one, dead)[0] for one in apis.values()] == [699, 0, 0]
    assert (length(api, dead), length(api, name)) == (101, 700)
    assert channel.basic_get(name)[2] == b"o" * 2000


@pytest.mark.parametrize("arguments", [{}, {"x-max-priority": 3}])
def test_a_letter_that_dies_again_is_sent_back_once(api, channel, name, arguments):
    dead = declare(channel, name, dead=arguments)
    reject(api, channel.connection, name, 1800, bytes(2000), levels=3)
    channel.queue_delete(name)
    declare(channel, name, {"x-message-ttl": 0}, arguments)
    assert redrive(api, dead) == (1800, [])
    wait_until(lambda: length(api, dead) == 1800)
    assert ("no_consumers", dead) in [
        (row["kind"], row.get("queue")) for row in api.get("warren/problems")]


def test_a_large_message_moves_through_a_transient_queue(apis, channel, name):
    body = os.urandom(3_500_000)
    dead = declare(channel, name)
    reject(apis[1], channel.connection, name, 1, body)
    channel.queue_declare(name + ".parked")
    assert redrive(apis[2], dead, "move", destination=name + ".parked") == (1, [])
    assert redrive(apis[3], name + ".parked") == (1, [])
    assert [message[2] for message in take_all(channel, name)] == [body]
    assert length(apis[1], dead) == length(apis[1], name + ".parked") == 0


def test_it_needs_permissions_and_a_valid_selection(api, channel, tenant, name):
    path = f"warren/queues/%2F/{declare(channel, name)}/"
    reject(api, channel.connection, name, 1)
    for body in {"position": [0]}, {"positions": [-1]}, {"key": ""}, {"cursor": "x"}:
        assert api.ask("POST", path + "redrive", body).status == 400
    assert api.ask("POST", path + "move", {"destination": "unknown"}).status == 400
    for read, write, status in ("", ".*", 401), (".*", "", 401), ("dead$", "^amq.default$", 200):
        api.do("PUT", f"permissions/%2F/{name}", {"configure": "", "write": write, "read": read})
        assert tenant.ask("POST", path + "redrive", {}).status == status
        assert length(api, name) == (status == 200)


def test_warrenctl_sends_back_by_key_or_all(cluster, api, channel, name):
    dead = declare(channel, name)
    reject(api, channel.connection, name, 3)
    assert cluster.ctl(2, "-q", "redrive_dead_letters", dead, "1") == "Sent back: 1\n"
    assert cluster.ctl(2, "-q", "redrive_dead_letters", dead) == "Sent back: 2\n"
    assert [message[1].message_id for message in take_all(channel, name)] == ["1", "0", "2"]


def test_ids_keep_a_selection_from_moving_other_messages(api, channel, name):
    def first():
        return api.get(f"queues/%2F/{dead}/messages")["messages"][0]

    dead = declare(channel, name)
    reject(api, channel.connection, name, 1)
    stale, path = first(), f"warren/queues/%2F/{dead}/redrive"
    channel.queue_delete(dead)
    declare(channel, name)
    reject(api, channel.connection, name, 3)
    assert api.ask("POST", path, {"ids": [stale["id"]]}).status == 409
    assert api.ask("POST", path, {"ids": ["1"]}).status == 400
    chosen = first()
    assert redrive(api, dead, ids=[chosen["id"]], positions=[chosen["position"] + 1]) == (
        0, ["The message is no longer in the queue."])
    assert redrive(api, dead, ids=[chosen["id"]]) == (1, [])
    assert [message[1].message_id for message in take_all(channel, name)] == ["0"]


def test_one_node_at_a_time_moves_messages_until_it_dies(cluster, apis, api, channel, name):
    dead = declare(channel, name)
    reject(api, channel.connection, name, 100)
    path = f"warren/queues/%2F/{dead}/redrive"
    with backup_pause(api), concurrent.futures.ThreadPoolExecutor(2) as pool:
        requests = {pool.submit(apis[node].ask, "POST", path, {}): node for node in (2, 3)}
        refused = next(concurrent.futures.as_completed(requests))
        assert refused.result().status == api.ask("POST", path, {}).status == 409
        assert api.do("POST", path, {"dry_run": True})["targets"]
        del requests[refused]
        [owner] = requests.values()
        cluster.kill(owner)
    try:
        wait_until(lambda: api.ask("POST", path, {}).status == 200 and length(api, dead) == 0)
        assert wait_until(lambda: length(api, name)) == 100
    finally:
        cluster.resume(owner)


@pytest.mark.parametrize("victim", [pytest.param("request", marks=pytest.mark.slow), "leader"])
def test_nothing_is_lost_if_a_node_dies_meanwhile(cluster, apis, channel, name, victim):
    def has_taken_over():
        answer = api.ask("POST", f"warren/queues/%2F/{dead}/redrive", {})
        assert answer.status in (200, 409), answer
        return answer.status == 200

    count, api = 10_000, apis[1]
    dead = declare(channel, name)
    leader = cluster.node(3 if victim == "leader" else 2)["name"]
    for queue in name, dead:
        api.do("POST", "warren/copies/lead", {"vhost": "/", "queue": queue, "node": leader})
        wait_until(lambda queue=queue: api.get(f"queues/%2F/{queue}")["leader"] == leader)
    reject(api, channel.connection, name, count)
    pid = cluster.status()[2]["pid"]
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(redrive, apis[3 if victim == "request" else 1], dead)
        progress = wait_until(lambda: length(api, name), interval=0)
        os.kill(pid, signal.SIGKILL)
        failure = running.exception()
    try:
        assert progress < count, "the node was killed too late"
        assert (failure is not None) == (victim == "request")
        if victim == "request":
            wait_until(has_taken_over, what="node 1 to see that the claim's owner is down")
        wait_until(lambda: redrive(api, dead) and length(api, dead) == 0)
        missing = set(map(str, range(count)))
        for _, properties, _ in channel.consume(name, auto_ack=True, inactivity_timeout=20):
            assert properties, f"{len(missing)} messages are lost"
            missing.discard(properties.message_id)
            if not missing:
                break
    finally:
        cluster.resume(3)
