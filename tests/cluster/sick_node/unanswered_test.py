"""Listing or closing clients says so if a node has not answered."""

import pika
import pytest
from diagnosing import api
from operations import connect_without_heartbeats
from sick_node_test import frozen
from warren_cluster import wait_until

CLOSE = ("close_all_user_connections", "guest", "a leaked password")


def await_complete_listing(node):
    wait_until(lambda: not api(node).ask("GET", "connections").warnings, what="all nodes to answer")


def test_responses_about_clients_name_a_frozen_node(nodes, flags):
    one, _, three = nodes
    with three.connect():
        wait_until(lambda: api(one).get("connections"), what="the nodes to connect to each other")
    warning = f"{three.name} did not answer"
    with frozen(three, flags):
        for method, path, status in [
                ("GET", "connections", 200), ("GET", "channels", 200), ("GET", "consumers", 200),
                ("GET", "connections/unknown", 404), ("GET", "channels/unknown", 404),
                ("GET", "stream/consumers", 200), ("GET", "stream/publishers", 200),
                ("GET", "stream/connections/%2F/unknown/consumers", 404),
                ("GET", "connections/unknown/sessions", 404),
                ("DELETE", "stream/connections/%2F/unknown", 404),
                ("DELETE", "connections/unknown", 404),
                ("DELETE", "connections/username/guest", 204)]:
            answer = api(one).ask(method, path)
            assert answer.status == status and warning in str(answer.warnings), (path, answer)
        for command in ("list_connections", "list_channels", "list_consumers"):
            assert f"Warning: {warning}" in one.ctl(command)
        assert f"Warning: {warning}" in one.ctl("close_connection", "unknown", "why", code=65)


def test_a_frozen_node_closes_the_connections_of_the_user_when_it_is_back(nodes, flags):
    one, _, three = nodes
    await_complete_listing(one)
    connections = [connect_without_heartbeats(node) for node in (one, three)]
    warning = f"{three.name} did not answer"
    with frozen(three, flags):
        said = one.ctl(*CLOSE, code=69)
        assert warning in said and "1 connections were closed" in said
        assert "closed when the node is back" in said
        with pytest.raises(pika.exceptions.ConnectionClosedByBroker):
            connections[0].channel()
        wait_until(lambda: not api(one).get("connections"), what="the connection to end")
        another = one.connect()
        assert "Closed 1 connections" in one.ctl("close_all_connections", "--limit", 1, "why")
        with pytest.raises(pika.exceptions.ConnectionClosedByBroker):
            another.channel()
        one.ctl("close_all_connections", "--global", "only this node's")
    with pytest.raises(pika.exceptions.ConnectionClosedByBroker, match="a leaked password"):
        connections[1].sleep(60)


def test_closing_succeeds_with_a_warning_if_nodes_are_down(nodes):
    """Without a quorum, they are not declared dead."""
    one, two, three = nodes
    two.kill()
    three.kill()
    await_complete_listing(one)
    said = one.ctl(*CLOSE)
    assert "Closed" in said and f"Warning: {three.name} is down" in said
    assert "Run the command again" in said
    answer = api(one).ask("DELETE", "connections/username/guest")
    assert answer.status == 204 and f"{three.name} did not answer" in str(answer.warnings)
