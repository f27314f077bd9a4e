"""A node that is out of reach causes no second active consumer, false confirm or late change."""

import signal
import time

import pika
import pytest
from fleet import wait_until
from management import NO_QUORUM, Management
from released_streams_test import stream_settings
from stream_cluster import STREAM_OFFSET
from stream_peer import Code, StreamPeer
from warren_cluster import HTTP_OFFSET, freeze

LEASE_S = 4


def test_a_short_dead_timeout_replaces_no_consumer_before_its_lease_ends(fleet):
    for node in fleet.nodes:
        node.common += stream_settings(node)
    nodes = fleet.start(3, "node.dead_timeout_refused_ms = 100",
                        f"routing.lease_ms = {LEASE_S * 1000}", "routing.lease_renewal_ms = 100")
    first, second = (StreamPeer((node.host, node.port + STREAM_OFFSET)) for node in nodes[1:])
    with first.log_in(), second.log_in():
        assert second.create("events") == Code.OK
        group = {"single-active-consumer": "true", "name": "billing"}
        assert first.subscribe("events", properties=group) == Code.OK
        assert first.consumer_update()[2]
        assert second.subscribe("events", properties=group) == Code.OK
        heard_after = time.monotonic()
        assert first.create("other") == Code.OK  # its node reports to the leader
        nodes[1].kill()
        assert second.consumer_update()[2]
        assert time.monotonic() - heard_after > LEASE_S - 0.5


def test_a_deleted_user_stays_deleted_after_a_restart_without_a_quorum(fleet):
    node, *others = fleet.start(3)
    api = Management(node.port + HTTP_OFFSET)
    former = Management(node.port + HTTP_OFFSET, "former:password")
    api.ask("PUT", "users/former", {"password": "password", "tags": "administrator"})
    assert former.ask("GET", "whoami").status == 200
    node.at_rest(3)
    assert api.ask("DELETE", "users/former").status == 204
    for other in others:
        other.kill()
    wait_until(lambda: api.ask("GET", "warren/ready").status == 503, what="the lease to expire")
    node.kill().starts_and_says("have no majority")
    assert api.ask("GET", "whoami").status == 200
    assert former.ask("GET", "whoami").status == 503  # a starting node may lack some users
    node.says("no user 'former'")


def test_a_change_that_is_refused_without_a_quorum_never_takes_effect(fleet):
    node, *others = fleet.start(3)
    node.fill()
    api = Management(node.port + HTTP_OFFSET)
    for other in others:
        other.kill()
    wait_until(lambda: api.ask("GET", "warren/ready").status == 503, what="the lease to expire")
    for method, path, body in (
            ("DELETE", "queues/%2F/q1", None), ("DELETE", "queues/%2F/q2/contents", None),
            ("DELETE", "vhosts/%2F", None), ("DELETE", "users/guest", None),
            ("PUT", "policies/%2F/short", {"pattern": "", "definition": {"max-length": 1}})):
        answer = api.ask(method, path, body)
        assert answer.status == 503 and NO_QUORUM in str(answer.body), path
    assert NO_QUORUM in node.ctl("purge_queue", "q3", code=69)
    node.ctl("set_log_level", "info")
    for other in others:
        other.start()
    assert node.ready().has_all() and not api.get("policies")


def test_listings_show_neither_unknown_counts_nor_dead_nodes_as_running(fleet):
    def states(path):
        return [row["state"] for row in api.get(path)]

    node, *others = fleet.start(3)
    node.fill()
    api = Management(node.port + HTTP_OFFSET)
    api.do("PUT", "vhosts/empty")
    api.do("PUT", "parameters/shovel/%2F/idle", {"value": {
        "src-uri": "amqp://", "src-queue": "from", "dest-uri": "amqp://", "dest-queue": "to"}})
    wait_until(lambda: states("shovels") == ["running"], what="the shovel")
    wait_until(lambda: api.get("overview")["queue_totals"].get("messages"), what="the counts")
    for other in others:
        other.kill()
    wait_until(lambda: states("shovels") == ["terminated"], what="the shovel to stop")
    wait_until(lambda: "messages" not in api.get("vhosts/%2F"), what="the leaders to step down")
    overview = api.get("overview")
    assert overview["queue_totals"] == {} and "consumers" not in overview["object_totals"]
    assert api.get("vhosts/empty")["messages"] == 0
    assert sorted(node.ctl("-s", "list_members", "state").split()) == ["down", "down", "running"]


def numbered(number):
    return {"x-publisher-id": "shop", "x-publisher-sequence": number}


def publish(connection, number):
    """Each message has a channel of its own."""
    channel = connection.channel()
    channel.confirm_delivery()
    channel.basic_publish("", "sales", str(number), pika.BasicProperties(headers=numbered(number)))


@pytest.mark.slow
def test_no_higher_number_hides_one_that_has_timed_out(fleet):
    node, other = fleet.start(2, "publish.timeout_ms = 1000", founders=2)
    api = Management(node.port + HTTP_OFFSET)
    connection = node.connect()
    connection.channel().queue_declare("sales", durable=True)
    freeze(other.process.pid)
    with pytest.raises(pika.exceptions.NackError):
        publish(connection, 1)
    refusal = api.ask("POST", "exchanges/%2F/amq.default/publish", {
        "routing_key": "sales", "payload": "1", "payload_encoding": "string",
        "properties": {"headers": numbered(1)}})
    other.process.send_signal(signal.SIGCONT)

    def is_confirmed():
        try:
            publish(connection, 2)
        except pika.exceptions.NackError:
            return False
        return True

    with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match=r"541.*in order"):
        wait_until(is_confirmed)
    assert "before any higher x-publisher-sequence" in refusal.body["reason"]
