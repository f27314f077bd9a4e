"""Users, limits and policies: made on one node, held to by all, whoever dies."""

import json
import subprocess

import pika
import pytest
import timing
from warren_cluster import CTL, HTTP_OFFSET, wait_until


@pytest.fixture
def shop(cluster):
    """A vhost of the test's own, and a user that may do everything there."""
    cluster.ctl(1, "add_vhost", "shop")
    cluster.ctl(1, "add_user", "clerk", "secret")
    cluster.ctl(1, "-p", "shop", "set_permissions", "clerk", ".*", ".*", ".*")
    yield "shop"
    cluster.ctl(1, "delete_user", "clerk")
    cluster.ctl(1, "delete_vhost", "shop")


def clerk(**options):
    return {"virtual_host": "shop", "credentials": pika.PlainCredentials("clerk", "secret"),
            **options}


def test_a_user_is_known_to_every_node_at_once(cluster, shop, connect):
    for node in (1, 2, 3):
        assert connect(node, **clerk()).is_open
    cluster.ctl(2, "-p", shop, "clear_permissions", "clerk")
    with pytest.raises(pika.exceptions.ProbableAccessDeniedError):
        connect(3, **clerk())


@pytest.mark.timing
def test_a_vhosts_connections_are_counted_on_all_nodes(cluster, shop, connect):
    cluster.ctl(1, "-p", shop, "set_vhost_limits", '{"max-connections": 2}')
    first = connect(1, **clerk())
    connect(2, **clerk())

    def refused():
        try:
            connect(3, **clerk()).close()
        except pika.exceptions.AMQPConnectionError:
            return True
        return False

    wait_until(refused, timing.deadline(5), 0.3,
               what="the third node to hear of the others' connections")
    first.close()
    wait_until(lambda: not refused(), timing.deadline(5), 0.3, what="room for another")


def test_a_vhost_is_traced_on_all_nodes(cluster, shop, connect):
    cluster.ctl(1, "-p", shop, "trace_on")
    assert "shop\ttrue" in cluster.ctl(3, "list_vhosts", "name", "tracing")
    copies = connect(3, **clerk()).channel()
    copies.queue_declare("copies", exclusive=True)
    copies.queue_bind("copies", "amq.rabbitmq.trace", "#")
    connect(2, **clerk()).channel().basic_publish("amq.fanout", "k", "x")

    def copy():
        method, properties, body = copies.basic_get("copies", auto_ack=True)
        return method and (method.routing_key, properties.headers["node"], body)

    node = cluster.http(2, "/api/overview")["node"]
    assert wait_until(copy, what="the copy") == ("publish.amq.fanout", node, b"x")


def test_a_policy_holds_for_queues_that_are_there_and_after_a_failover(cluster, connect):
    channel = connect(1).channel()
    channel.confirm_delivery()
    channel.queue_declare("policed", durable=True)

    def count(node=1):
        return connect(node).channel().queue_declare("policed", passive=True).method.message_count

    for number in range(5):
        channel.basic_publish("", "policed", str(number))
    cluster.ctl(2, "set_policy", "--apply-to", "queues", "short", "^policed$", '{"max-length": 3}')
    try:
        wait_until(lambda: count() == 3, what="the policy to take hold")
        row = cluster.http(3, "/api/queues/%2F/policed")
        assert row["policy"] == "short"
        assert row["effective_policy_definition"] == {"max-length": 3}
        leader = cluster.number_of(row["node"])
        other = leader % 3 + 1
        cluster.kill(leader)
        try:
            cluster.ctl(other, "set_policy", "short", "^policed$", '{"max-length": 2}')
            wait_until(lambda: count(other) == 2, what="the next leader to follow")
        finally:
            cluster.resume(leader)
        cluster.ctl(other, "clear_policy", "short")
        publisher = connect(other).channel()
        wait_until(lambda: cluster.http(other, "/api/queues/%2F/policed")["policy"] is None,
                   what="the policy to go")
        for number in range(3):
            publisher.basic_publish("", "policed", str(number))
        wait_until(lambda: count(other) == 5, what="no limit")
    finally:
        connect(leader % 3 + 1).channel().queue_delete("policed")


def test_what_is_wrong_is_told(cluster):
    def refused(*arguments):
        done = subprocess.run([CTL, "--port", str(cluster.port(1) + HTTP_OFFSET), *arguments],
                              capture_output=True, text=True, check=False)
        assert done.returncode == 65
        return done.stderr

    assert "'(' is not a valid regular expression" in refused(
        "set_policy", "p", "(", '{"max-length": 3}')
    assert "nobody" in refused("set_permissions", "nobody", "", "", "")
    assert json.loads(cluster.ctl(1, "-q", "--formatter", "json", "list_policies")) == []
