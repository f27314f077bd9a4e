"""Every route that the server has, for every tag, in a vhost with and without permissions."""

import re

import pytest
from access_table import ADMINISTRATORS, RULES, TAGS, WITHOUT_LOGIN, routes_in
from management import Management
from warren_cluster import HTTP_OFFSET
from web_session import WebSession, send

SECRET = "classified"  # the name of every object in the vhost `theirs`
WORDS = {"kind": "q", "end": "source", "component": "shovel", "within": "1", "unit": "days",
         "pattern": ".", "port": "1", "protocol": "amqp"}


@pytest.fixture(scope="module")
def port(cluster):
    """Each tag has a user of its name, with permissions only in the vhost `ours`."""
    api = Management(cluster.port(1) + HTTP_OFFSET)
    everything = {"configure": ".*", "write": ".*", "read": ".*"}
    for vhost in ("ours", "theirs"):
        api.do("PUT", f"vhosts/{vhost}")
    api.do("PUT", "permissions/theirs/guest", everything)
    for tag in TAGS:
        api.do("PUT", f"users/{tag}",
               {"password": "secret", "tags": tag, "permissions": {"ours": everything}})
    policy = {"pattern": SECRET, "definition": {"max-length": 1}}
    for path, body in {"queues": {"durable": True}, "exchanges": {"type": "topic"},
                       "policies": policy, "operator-policies": policy,
                       "parameters/shovel": {"value": {
                           "src-uri": "amqp://127.0.0.1:1", "src-queue": "a",
                           "dest-uri": "amqp://127.0.0.1:1", "dest-queue": "b"}}}.items():
        api.do("PUT", f"{path}/theirs/{SECRET}", body)
    api.do("PUT", f"parameters/federation-upstream/theirs/{SECRET}",
           {"value": {"uri": "amqp://127.0.0.1:1", "paused": True}})
    api.do("PUT", "policies/theirs/federated", {"pattern": "^amq.topic$",
                                                "definition": {"federation-upstream": SECRET}})
    api.do("POST", f"bindings/theirs/e/{SECRET}/q/{SECRET}", {"routing_key": SECRET})
    api.do("POST", f"exchanges/theirs/{SECRET}/publish", {
        "routing_key": "unbound", "properties": {}, "payload": "", "payload_encoding": "string"})
    yield api.port
    for path in ("vhosts/ours", "vhosts/theirs", *(f"users/{tag}" for tag in TAGS)):
        api.do("DELETE", path)


@pytest.fixture(scope="module")
def routes(port):
    page = send(port, "GET", "/api/").data.decode()
    rows = re.findall(r"<tr><td><code>/api/([^<]+)</code></td><td>([^<]+)</td></tr>", page)
    return {(method, path) for path, methods in rows for method in methods.split()}


def target(pattern, vhost, name):
    """The parameter `-` ends a stream of updates at once."""
    words = WORDS | {"vhost": vhost}
    path = re.sub(r":(\w+)", lambda found: words.get(found[1], name), pattern)
    return f"{path}?q={name}&-="


def test_the_table_has_only_routes_that_exist(routes):
    assert (set(RULES) | routes_in(WITHOUT_LOGIN)) - routes == set()


def test_all_other_routes_need_a_login(port, routes):
    assert [(method, pattern) for method, pattern in routes - routes_in(WITHOUT_LOGIN)
            if send(port, method, "/api/" + target(pattern, "ours", "absent")).status != 401] == []


@pytest.mark.parametrize("tag", sorted(TAGS))
def test_a_tag_is_let_in_where_the_table_says(port, routes, tag):
    user, wrong = Management(port, f"{tag}:secret"), []
    for method, pattern in sorted(routes - routes_in(WITHOUT_LOGIN)):
        rule = RULES.get((method, pattern), ADMINISTRATORS)
        cases = {"ours": rule.with_permissions}
        if ":vhost" in pattern:
            cases["theirs"] = rule.without_permissions
        for vhost, tags in cases.items():
            status = user.ask(method, target(pattern, vhost, "absent"), {}).status
            if (status != 401) != (tag in tags):
                wrong.append((method, pattern, vhost, status))
    assert wrong == []


def routes_that_show_the_secret(user, routes):
    readable = [pattern for method, pattern in routes & set(RULES) if method == "GET"]
    return {pattern for pattern in readable for suffix in ("", "&vhost=theirs")
            if SECRET in str(user.ask("GET", target(pattern, "theirs", SECRET) + suffix).body)}


def test_no_route_shows_the_contents_of_another_vhost(port, routes):
    assert routes_that_show_the_secret(Management(port), routes) >= {
        "queues", "exchanges", "bindings", "policies", "operator-policies", "parameters", "shovels",
        "federation-links", "federation-links/:vhost/state/down", "warren/search",
        "warren/problems"}
    for tag in TAGS:
        assert routes_that_show_the_secret(Management(port, f"{tag}:secret"), routes) == set(), tag


def test_a_stream_of_updates_has_the_same_rules(port):
    session = WebSession(port).sign_in(username="monitoring", password="secret")
    with session.watch(bindings="bindings/theirs") as updates:
        assert updates.wait("update")["status"] == 401


def test_a_vhost_that_does_not_exist_is_not_found(port):
    assert Management(port, "monitoring:secret").ask("GET", "policies/absent").status == 404
