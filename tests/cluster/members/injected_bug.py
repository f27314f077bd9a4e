"""Nodes of a Fleet whose server crashes when it applies an entry that contains `inject-bug`."""

import contextlib

import pika
import timing
from warren_cluster import BUILD, wait_until

BUGGY = BUILD / "tests" / "cluster" / "line_protocol" / "warren-server-line"
SUSPENDED = "The replica of group 1 is suspended"
CRASHED = "Warren has crashed"


def start(fleet, count, *settings):
    nodes = fleet.nodes[:count]
    for node in nodes:
        node.start(*fleet.founders(count), "warren.snapshot_after_bytes = 1048576",
                   *settings, server=BUGGY)
    for node in nodes:
        node.ready()
    nodes[0].fill(2)
    return nodes


def publish(node, queue, *bodies):
    with node.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for body in bodies:
            channel.basic_publish("", queue, body, mandatory=True)


def poison(node, body="inject-bug"):
    """Returns the connection, whose close would wait for the message."""
    connection = node.connect()
    with contextlib.suppress(pika.exceptions.AMQPError):
        connection.channel().basic_publish("", "q1", body)
    return connection


def restart_until(nodes, words, times=1):
    """As a service manager does."""
    def all_say_it():
        for node in nodes:
            if node.process.poll() is not None:
                node.start(server=BUGGY)
        return all(node.log().count(words) >= times for node in nodes)

    wait_until(all_say_it, 3 * timing.HANG_S, what=words)


def refusal(node, queue):
    try:
        node.bodies(queue)
    except pika.exceptions.AMQPError as error:
        return repr(error)
    return ""


def suspend(members, client):
    connection = poison(client)
    restart_until(members, SUSPENDED)
    for node in members:
        assert node.ready().log().count(CRASHED) == 2
    wait_until(lambda: any("group 1: marking it" in node.log() for node in members))
    wait_until(lambda: "group 1 cannot apply its log" in refusal(client, "q1"))
    return connection
