"""A route names a topic whose creation is proposed, but not yet applied. Its permissions were
checked without that topic, so its node must check them again."""

import contextlib
import signal
import time
from concurrent.futures import ThreadPoolExecutor

import pika
import pytest
from kafka_client import CREATE_TOPICS, KafkaClient
from process import Process
from warren_cluster import wait_until

# Each takes a channel, the topic, and the prefix of the user's own objects.
ROUTES = {
    "source": lambda channel, topic, own: channel.queue_bind(f"{own}-7", topic, "0"),
    "destination": lambda channel, topic, own: channel.exchange_bind(topic, f"{own}-7", "0"),
    "alternate": lambda channel, topic, own: channel.exchange_declare(
        f"{own}-8", arguments={"alternate-exchange": topic}),
    "dead_letter": lambda channel, topic, own: channel.queue_declare(
        f"{own}-8", durable=True, arguments={"x-dead-letter-exchange": topic}),
}


@contextlib.contextmanager
def without_commits(cluster, leader):
    followers = [Process(str(cluster.data / f"node{node}" / "pid"))
                 for node in range(1, cluster.nodes + 1) if node != leader]
    try:
        for follower in followers:
            follower.send(signal.SIGSTOP)
        yield
    finally:
        for follower in followers:
            follower.send(signal.SIGCONT)


def race(cluster, api, connect, route, user, pattern):
    """Returns the route's reply code, or None if it was not ordered after the topic's creation."""
    topic = f"{user}-2024"
    api.do("PUT", f"users/{user}", {"password": "secret", "tags": ""})
    api.do("PUT", f"permissions/%2F/{user}", dict.fromkeys(("configure", "write", "read"), pattern))
    leader = cluster.number_of(wait_until(lambda: cluster.groups(1)[0]["leader"], what="a leader"))
    channel = connect(leader, credentials=pika.PlainCredentials(user, "secret")).channel()
    channel.queue_declare(f"{user}-7", durable=True)
    channel.exchange_declare(f"{user}-7")
    with KafkaClient(cluster.kafka_address(leader)) as kafka, ThreadPoolExecutor() as threads:
        # Listing the groups would wait for the frozen nodes until the leader steps down. So these
        # pauses make the race likely, and the caller repeats one that has the other order.
        with without_commits(cluster, leader):
            kafka.send(CREATE_TOPICS, 2, topics=[{"name": topic, "partitions": 1}])
            time.sleep(0.1)
            declared = threads.submit(route, channel, topic, user)
            time.sleep(0.1)
        error = declared.exception()
        is_created = kafka.receive().topics[0].error == 0
    api.do("DELETE", f"users/{user}")
    code = error.reply_code if error else 200
    return code if is_created and code != 404 else None


@pytest.mark.parametrize("route", ROUTES)
@pytest.mark.parametrize(("pattern", "expected"), [(r"-\d+$", 403), (r"-\d+(-0)?$", 200)],
                         ids=["without_the_partition", "with_the_partition"])
def test_a_route_is_checked_against_the_new_topic(cluster, api, connect, name, route, pattern,
                                                  expected):
    users = (f"{name}_{attempt}" for attempt in range(5))
    codes = (race(cluster, api, connect, ROUTES[route], user, f"^{user}{pattern}")
             for user in users)
    assert next(filter(None, codes), None) == expected
