"""The update stream, and what the cluster page shows and does."""

import contextlib
import itertools
import os
import signal
import time

import pytest
import timing
from warren_cluster import wait_until
from web_session import WebSession


def problems(api):
    return {(row["kind"], row.get("node")) for row in api.get("warren/problems")}


def lead(cluster, api, group, node):
    name = cluster.node(node)["name"]
    assert api.do("POST", "warren/copies/lead", {"group": group, "node": name})["groups"] == [group]
    wait_until(lambda: cluster.groups(1)[group]["leader"] == name)
    return name


def test_a_stream_follows_changes_with_its_users_permissions(api, channel, tenant, name):
    channel.queue_declare(name, durable=True)
    path = f"queues?name={name}&columns=messages"
    with WebSession(api.port).sign_in().watch(queues=path) as updates:
        assert updates.wait("update") == {"id": "queues", "status": 200, "body": [{"messages": 0}]}
        with tenant.watch(queues=path) as own, tenant.watch(users="users") as refused:
            assert own.wait("update")["body"] == []
            assert refused.wait("update")["status"] == 401
            channel.basic_publish("", name, b"")
            assert updates.wait("update")["body"] == [{"messages": 1}]
            assert next(own.events())[0] == "ping"


@pytest.mark.timing
def test_an_action_refreshes_only_the_streams_of_its_user(api, tenant, name):
    session, path = WebSession(api.port).sign_in(), f"policies/{name}"
    began = time.monotonic()
    with tenant.watch(policies=path) as other, session.watch(policies=path) as own:
        assert own.wait("update")["body"] == other.wait("update")["body"] == []
        session.ask("PUT", f"{path}/new", {"pattern": "x", "definition": {"max-length": 1}})
        assert own.wait("update")["body"] and timing.at_most(time.monotonic() - began, 2.4)
        assert other.wait("update")["body"] and time.monotonic() - began > 2.4
    lengths = itertools.count(2)

    def watch_an_action():
        definition = {"max-length": next(lengths)}
        with session.watch(policies=path) as own:
            own.wait("update")
            session.ask("PUT", f"{path}/new", {"pattern": "x", "definition": definition})
            own.wait("update", lambda update: update["body"][0]["definition"] == definition)

    timing.await_quick_run(watch_an_action, 2.4, "the update after an action")


@pytest.mark.parametrize("paths", [
    {"a": "aliveness-test/%2F"}, {"a": "warren/updates"}, {"a": "definitions"}, {"a": ""},
    {'"': "nodes"}, {f"a{n}": "nodes" for n in range(17)}])
def test_invalid_watches_are_refused(api, paths):
    with WebSession(api.port).sign_in().watch(**paths) as updates:
        assert updates.response.status == 400


def test_only_open_streams_count_towards_the_limit(tenant):
    for _ in range(2):
        with contextlib.ExitStack() as stack:
            streams = [stack.enter_context(tenant.watch(user="whoami")) for _ in range(33)]
            assert [stream.response.status for stream in streams] == [200] * 32 + [503]


def test_any_node_drains_and_revives_another(cluster, apis):
    name = cluster.node(2)["name"]
    apis[1].do("POST", "warren/members/drain", {"node": name})
    assert [api.ask("GET", "warren/ready").status for api in apis.values()] == [200, 503, 200]
    wait_until(lambda: ("node_drained", name) in problems(apis[1]))
    apis[3].do("POST", "warren/members/revive", {"node": name})
    cluster.connect(2).close()
    assert apis[1].ask("POST", "warren/members/drain", {"node": "unknown"}).status == 400


@pytest.mark.timing
@pytest.mark.parametrize("fault", [signal.SIGSTOP, signal.SIGKILL])
def test_a_failure_shows_within_two_seconds_and_then_its_election(cluster, apis, fault):
    api, session = apis[1], WebSession(apis[3].port).sign_in()
    name = lead(cluster, api, 1, 3)
    term, pid = cluster.groups(1)[1]["term"], cluster.status()[2]["pid"]
    with WebSession(api.port, session.cookie).watch(elections="warren/elections") as updates:
        updates.wait("liveness", lambda rows: all(row["running"] for row in rows))
        os.kill(pid, fault)
        began = time.monotonic()
        try:
            down_after, elected = None, False
            for event, data in updates.events():  # the election may be reported first
                if event == "liveness" and {"name": name, "running": False} in data:
                    down_after = down_after or time.monotonic() - began
                elected |= event == "update" and any(
                    row["group"] == 1 and row["term"] > term and row["leader"] != name
                    for row in data["body"])
                if (down_after and elected) or time.monotonic() - began > timing.HANG_S:
                    break
            assert elected and down_after and timing.at_most(down_after, 2)
            began = time.monotonic()
            api.get("warren/groups")
            assert timing.at_most(time.monotonic() - began, 0.9), "it waited for the failed node"
            timing.await_quick_run(lambda: api.get("warren/groups"), 0.9, "the listing")
            assert ("node_down", name) in problems(api)
        finally:
            (cluster.unhang if fault == signal.SIGSTOP else cluster.resume)(3)
        updates.wait("liveness", lambda rows: all(row["running"] for row in rows))
    wait_until(lambda: session.ask("GET", "session").status == 200)


def test_an_operator_can_sign_in_without_a_quorum(cluster, api):
    try:
        cluster.hang(2)
        cluster.hang(3)
        wait_until(lambda: api.ask("GET", "warren/ready").status == 503)
        session = WebSession(api.port).sign_in()
        wait_until(lambda: {"not_serving", "node_down"}
                   <= {row["kind"] for row in session.ask("GET", "warren/problems").body})
        assert session.ask("DELETE", "session").status == 204
        assert session.ask("GET", "session").status == 401
    finally:
        cluster.unhang(2)
        cluster.unhang(3)
