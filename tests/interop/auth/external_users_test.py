"""What users who are not in the catalog can do over the HTTP API, with user_id and with shovels."""

from collections.abc import Iterator

import pika
import pytest
from logins import SHARED_PORT, connect, ctl, may, running
from management import Management
from one_node import Node
from slapd import GROUPS, PASSWORD, PEOPLE, PLAIN_PORT, Slapd
from warren_cluster import wait_until

GET = {"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"}


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """Users may use their own names in the vhost shop. The catalog's bob may use anything."""
    slapd = Slapd(tmp_path_factory.mktemp("slapd"))
    is_admin = f'{{in_group, "cn=admins,{GROUPS}"}}'
    settings = {
        "auth_backends.1": "ldap", "auth_backends.2": "internal",
        "auth_ldap.servers.1": f"127.0.0.1:{PLAIN_PORT}",
        "auth_ldap.user_dn_pattern": "uid=${username}," + PEOPLE,
        "auth_ldap.queries.vhost_access": '{in_group, "cn=${vhost},' + GROUPS + '"}',
        "auth_ldap.queries.resource_access": '{match, "${name}", "^${username}-|^amq.default"}',
        "auth_ldap.queries.topic_access": '{equals, "${routing_key}", "${username}"}',
        "auth_ldap.queries.tags": "[{policymaker, {constant, true}}, "
                                  f"{{administrator, {is_admin}}}, {{impersonator, {is_admin}}}]"}
    try:
        with running(settings, SHARED_PORT) as started:
            ctl(started, "add_vhost", "shop")
            ctl(started, "add_user", "bob", "internal")
            ctl(started, "set_user_tags", "bob", "administrator")
            for vhost in ("/", "shop"):
                ctl(started, "set_permissions", "-p", vhost, "bob", ".*", ".*", ".*")
            for path in ("queues/%2F/bob-hidden", "queues/shop/other"):
                api(started, "bob", "internal").do("PUT", path, {"durable": True})
            yield started
    finally:
        slapd.stop()


def api(node: Node, user: str, password: str = PASSWORD) -> Management:
    return Management(node.port + 1, f"{user}:{password}")


def message(key: str, **properties: str) -> dict[str, object]:
    return {"routing_key": key, "properties": properties, "payload": "hello",
            "payload_encoding": "string"}


def test_the_http_api_allows_what_the_back_end_allows(node: Node) -> None:
    bob, publish = api(node, "bob"), "exchanges/shop/bob-events/publish"
    bob.do("PUT", "queues/shop/bob-jobs", {"durable": True})
    bob.do("PUT", "exchanges/shop/bob-events", {"type": "topic"})
    bob.do("POST", "bindings/shop/e/bob-events/q/bob-jobs", {"routing_key": "bob"})
    assert "ACCESS_REFUSED" in bob.ask("POST", publish, message("anna")).body["reason"]
    assert "user_id" in bob.ask("POST", publish, message("bob", user_id="anna")).body["reason"]
    assert bob.do("POST", publish, message("bob", user_id="bob")) == {"routed": True}
    assert bob.do("POST", "queues/shop/bob-jobs/get", GET)[0]["properties"]["user_id"] == "bob"
    assert [row["name"] for row in bob.get("vhosts")] == ["shop"]
    for listing in ("queues", "exchanges", "bindings"):
        assert {row["vhost"] for row in bob.get(listing)} == {"shop"}
    bob.do("PUT", "policies/shop/short", {"pattern": "^none", "definition": {"max-length": 1}})
    bob.do("DELETE", "queues/shop/bob-jobs/contents")
    bob.do("DELETE", "queues/shop/bob-jobs")


@pytest.mark.parametrize(("method", "path", "body"), [
    ("PUT", "queues/shop/new", {"durable": True}),
    ("PUT", "exchanges/shop/new", {"type": "direct"}),
    ("POST", "bindings/shop/e/amq.direct/q/other", {}),
    ("POST", "exchanges/shop/amq.direct/publish", message("a")),
    ("POST", "queues/shop/other/get", GET),
    ("DELETE", "queues/shop/other/contents", None),
    ("DELETE", "queues/shop/other", None),
    ("POST", "queues/%2F/bob-hidden/get", GET),
    ("PUT", "policies/%2F/short", {"pattern": "", "definition": {"max-length": 1}}),
    ("PUT", "users/bob", {"password": "taken", "tags": ""})])
def test_a_catalog_user_of_the_same_name_lends_no_permission(node: Node, method: str, path: str,
                                                             body: object) -> None:
    answer = api(node, "bob").ask(method, path, body)
    assert answer.status == 401 or "ACCESS_REFUSED" in answer.body["reason"], answer


def test_another_vhost_is_hidden_as_from_a_catalog_user(node: Node) -> None:
    admin = api(node, "bob", "internal")
    admin.do("PUT", "users/carl", {"password": PASSWORD, "tags": "policymaker"})
    users = (admin, api(node, "carl"), api(node, "bob"))
    assert [user.ask("GET", "queues/%2F/bob-hidden").status for user in users] == [200, 401, 401]


def test_only_an_impersonator_sends_another_user_id(node: Node) -> None:
    def sends(user: str, user_id: str) -> bool:
        with connect(node, user, PASSWORD, "shop") as client:
            return may(client, "basic_publish", "", "", b"", pika.BasicProperties(user_id=user_id))

    assert (sends("bob", "bob"), sends("anna", "bob")) == (True, True)
    with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="406"):
        sends("bob", "anna")


@pytest.mark.parametrize("authority", [
    "", f"anna:{PASSWORD}@", f"anna:{PASSWORD}@127.0.0.1:{SHARED_PORT}"])
def test_an_external_administrator_runs_a_shovel(node: Node, authority: str) -> None:
    anna, uri, path = api(node, "anna"), f"amqp://{authority}/shop", "parameters/shovel/shop/move"
    source, target = f"anna-from-{len(uri)}", f"anna-to-{len(uri)}"
    shovel = {"value": {"src-uri": uri, "src-queue": source, "dest-uri": uri, "dest-queue": target}}
    for queue in (source, target):
        anna.do("PUT", f"queues/shop/{queue}", {"durable": True})
    anna.do("POST", "exchanges/shop/amq.default/publish", message(source))
    assert api(node, "bob").ask("PUT", path, shovel).status == 401
    anna.do("PUT", path, shovel)
    wait_until(lambda: anna.do("POST", f"queues/shop/{target}/get", GET))
    anna.do("DELETE", path)
