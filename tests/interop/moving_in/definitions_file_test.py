"""Definitions between Warren and the real RabbitMQ 4.2, and the default queue type."""

import base64
import hashlib
from collections.abc import Iterator
from typing import Any

import pika
import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ
from warren_cluster import wait_until

PORT = module_ports()
KINDS = ("users", "vhosts", "permissions", "topic_permissions", "parameters", "global_parameters",
         "policies", "queues", "exchanges", "bindings")
QUORUM = {"x-queue-type": "quorum"}


@pytest.fixture(scope="module")
def warren() -> Iterator[Management]:
    with Node(PORT) as node:
        node.wait()
        yield Management(PORT + 1)


def handwritten(name: str) -> dict[str, Any]:
    """Says as little as RabbitMQ takes, so that its defaults show."""
    here = {"vhost": name}
    return {
        "users": [{"name": name, "password_hash": "", "tags": "monitoring, management",
                   "hashing_algorithm": "rabbit_password_hashing_sha512",
                   "limits": {"max-channels": 4}}],
        "vhosts": [{"name": name, "metadata": {"description": "shop", "tags": ["eu"],
                                               "default_queue_type": "quorum"}}],
        "permissions": [here | {"user": name, "configure": "^a", "write": "", "read": ".*"}],
        "topic_permissions": [here | {"user": name, "exchange": "x", "write": "^a", "read": ""}],
        "global_parameters": [{"name": name, "value": {"a": [1, "b"]}}],
        "parameters": [
            here | {"component": "vhost-limits", "name": "limits", "value": {"max-queues": 50}},
            here | {"component": "operator_policy", "name": "o",
                    "value": {"pattern": "^z", "definition": {"max-length": 5}, "priority": 1,
                              "apply-to": "queues"}},
            here | {"component": "federation-upstream", "name": "u",
                    "value": {"uri": "amqp://127.0.0.1:1"}}],
        "policies": [here | {"name": "p", "pattern": "^z", "priority": 0,
                             "definition": {"message-ttl": 9}}],
        "exchanges": [here | {"name": "x", "type": "topic"},
                      here | {"name": "h", "type": "headers", "durable": False,
                              "arguments": {"alternate-exchange": "x"}}],
        "queues": [here | {"name": "untyped"},
                   here | {"name": "classic", "arguments": {"x-queue-type": "classic"}},
                   here | {"name": "stream", "arguments": {"x-queue-type": "stream"}},
                   here | {"name": "passing", "auto_delete": True,
                           "arguments": {"own": {"list": [1, True]}}}],
        "bindings": [here | {"source": "x", "destination": "untyped", "routing_key": "a.#",
                             "destination_type": "queue"},
                     here | {"source": "h", "destination": "x", "routing_key": "",
                             "destination_type": "exchange", "arguments": {"x-match": "any"}}]}


def part_of(exported: dict[str, Any], name: str) -> dict[str, list[dict[str, Any]]]:
    """What belongs to that vhost and user, without what only one of the brokers writes."""
    def plain(row: dict[str, Any]) -> dict[str, Any]:
        return dict(sorted((key, value) for key, value in row.items() if key != "tracing"
                           and not (key == "type" and "x-queue-type" in row["arguments"])))

    return {kind: sorted((plain(row) for row in exported[kind]
                          if name in (row.get("vhost"), row.get("name"))),
                         key=lambda row: [str(row.get(key)) for key in ("name", "user", "source")])
            for kind in KINDS}


def test_both_import_alike_and_each_imports_the_others_export(warren: Management,
                                                              rabbit: RabbitMQ) -> None:
    real, name = Management(rabbit.port + 10000), "definitions"

    def exported(broker: Management) -> dict[str, Any]:
        file = broker.get("definitions")
        return file | part_of(file, name)

    def forget(broker: Management) -> None:
        for kind in ("vhosts", "users", "global-parameters"):
            broker.do("DELETE", f"{kind}/{name}")

    for broker in (warren, real):
        broker.do("POST", "definitions", handwritten(name))
    ours, theirs = exported(warren), exported(real)
    assert all(ours[kind] for kind in KINDS)
    assert part_of(ours, name) == part_of(theirs, name)
    assert ours.keys() == theirs.keys()
    assert warren.get(f"definitions/{name}").keys() == real.get(f"definitions/{name}").keys()
    whole = warren.get("definitions")
    whole["users"] = [user for user in whole["users"] if user["name"] == name]
    whole["global_parameters"] = ours["global_parameters"]
    for broker, file in ((warren, theirs), (real, whole)):
        forget(broker)
        broker.do("POST", "definitions", file)
        assert part_of(exported(broker), name) == part_of(ours, name)
        forget(broker)


def test_rabbitmq_imports_a_user_with_scram_keys(warren: Management, rabbit: RabbitMQ) -> None:
    real = Management(rabbit.port + 10000)
    warren.do("PUT", "users/keyed", {"password": "secret", "tags": "management"})
    file = warren.get("definitions")
    [user] = [user for user in file["users"] if user["name"] == "keyed"]
    assert user["warren_scram_keys"]
    real.do("POST", "definitions", {"rabbit_version": file["rabbit_version"], "users": [user]})
    assert Management(real.port, "keyed:secret").get("whoami")["name"] == "keyed"
    for broker in (warren, real):
        broker.do("DELETE", "users/keyed")


def test_erlangs_words_for_nothing_go_both_ways(warren: Management, rabbit: RabbitMQ) -> None:
    real = Management(rabbit.port + 10000)
    real.do("PUT", "vhosts/void")
    real.do("PUT", "vhost-limits/void/max-queues", {"value": 5})
    real.do("DELETE", "vhost-limits/void/max-queues")
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", rabbit.port, "void")) as to:
        channel = to.channel()
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": "undefined"})
        channel.queue_bind("q", "amq.headers", "", {"x-match": "all", "k": None})
    file = real.get("definitions/void")
    assert file["parameters"][0]["value"] == []
    warren.do("PUT", "vhosts/void")
    assert "void" in warren.ask("POST", "definitions/void", file).warnings[0]
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT, "void")) as to:
        channel = to.channel()
        channel.queue_declare("q", durable=True, arguments={"x-queue-type": "rabbit_classic_queue"})
        channel.queue_declare("odd", durable=True, arguments={"own": None, "deep": {"a": [None]}})
        channel.queue_bind("odd", "amq.headers", "", {"k": "undefined"})
    ours = warren.get("definitions/void")
    for broker in (real, warren):
        broker.do("DELETE", "vhosts/void")
        broker.do("PUT", "vhosts/void")
        broker.do("POST", "definitions/void", ours)
    warren.do("POST", "exchanges/void/amq.headers/publish", {
        "properties": {"headers": {"k": "v"}}, "routing_key": "", "payload": "",
        "payload_encoding": "string"})
    assert [warren.get(f"queues/void/{queue}")["messages"] for queue in ("q", "odd")] == [1, 0]
    assert warren.get("definitions/void") == ours
    # As the first release wrote it.
    released = [row | {"arguments": row["warren_arguments"]} for row in ours["bindings"]]
    for row in released:
        del row["warren_arguments"]
    warren.do("POST", "definitions/void", ours | {"bindings": released})
    assert warren.get("definitions/void") == ours
    for broker in (real, warren):
        broker.do("DELETE", "vhosts/void")


def test_a_binding_to_nothing_is_a_bad_request(warren: Management) -> None:
    answer = warren.ask("POST", "definitions/%2F", {"bindings": [
        {"source": "amq.direct", "destination": "none", "destination_type": "queue"}]})
    assert answer.status == 400 and "no queue 'none'" in answer.body["reason"]


def test_the_answer_names_what_was_refused_and_what_was_left_out(warren: Management) -> None:
    warren.do("PUT", "vhosts/closed")
    warren.do("DELETE", "permissions/closed/guest")
    here = {"vhost": "closed"}
    answer = warren.ask("POST", "definitions", {
        "policies": [here | {"name": "ha", "pattern": "", "definition": {"ha-mode": "all"}}],
        "queues": [here, {"name": "orphan"}, {"name": "lost", "vhost": "none"},
                   here | {"name": "good", "durable": None, "arguments": None},
                   here | {"name": "good", "auto_delete": True}]})
    assert answer.status == 400
    assert sorted(line.split(":")[0] for line in answer.body["reason"].splitlines()) == [
        "entry 1 of queues", "queue 'lost' in vhost 'none'", "queue 'orphan'"]
    assert len(answer.warnings) == 2 and "policy 'ha'" in answer.warnings[0]
    assert "auto_delete is false in the cluster and true in the file" in answer.warnings[1]
    assert [(row["name"], row["durable"], row["auto_delete"])
            for row in warren.get("queues/closed")] == [("good", True, False)]


def test_an_import_sets_a_vhosts_metadata_and_a_put_leaves_what_it_omits(
        warren: Management) -> None:
    def described() -> tuple[object, ...]:
        row = warren.get("vhosts/described")
        return row["description"], row["tags"], row["default_queue_type"]

    warren.do("PUT", "vhosts/described", {"tags": "a, b", "default_queue_type": "quorum"})
    warren.do("PUT", "vhosts/described", {"description": "d", "tracing": True})
    assert described() == ("d", ["a", "b"], "quorum")
    warren.do("POST", "definitions", {"vhosts": [{"name": "described"}]})
    assert described() == ("", [], "classic")


@pytest.mark.parametrize("vhost", ["süd\r\nX: y", "ü" * 300, "a" + "ü" * 300])
def test_a_warning_shows_names_in_utf8(warren: Management, vhost: str) -> None:
    warren.do("PUT", "vhosts/named")
    answer = warren.ask("POST", "definitions/named", {"permissions": [
        {"user": "dev", "vhost": vhost, "configure": "", "write": "", "read": ""}]})
    assert ("üüü" if len(vhost) > 100 else "'süd\\015\\012X: y'") in answer.warnings[0]


def test_an_import_into_one_vhost_changes_neither_it_nor_who_may_use_it(warren: Management) -> None:
    warren.do("PUT", "vhosts/prod", {"description": "Prod", "default_queue_type": "quorum"})
    before = warren.get("vhosts/prod")["metadata"], warren.get("vhosts/prod/permissions")
    answer = warren.ask("POST", "definitions/prod", {
        "metadata": {"description": "Dev"}, "users": [{"name": "dev"}],
        "permissions": [{"user": "dev", "vhost": "dev", "configure": "", "write": "", "read": ""}]})
    assert answer.status == 204 and "it is for vhost 'dev'" in answer.warnings[0]
    assert (warren.get("vhosts/prod")["metadata"], warren.get("vhosts/prod/permissions")) == before


def test_a_policy_of_mirrors_still_keeps_a_lower_one_away(warren: Management) -> None:
    here = {"vhost": "mirrored"}
    ttl = here | {"name": "ttl", "pattern": "", "definition": {"message-ttl": 1}}
    warren.do("POST", "definitions", {
        "vhosts": [{"name": "mirrored"}], "queues": [here | {"name": name} for name in "abc"],
        "policies": [
            here | {"name": "ha", "pattern": "a", "priority": 1, "definition": {"ha-mode": "all"}},
            here | {"name": "far", "pattern": "b", "priority": 1,
                    "definition": {"federation-upstream-set": "all"}}, ttl],
        "parameters": [here | {"component": "operator_policy", "name": "most", "value": {
            "pattern": "c", "definition": {"ha-mode": "all", "max-length": 5}}}]})

    def effective() -> list[set[str]]:
        return [row["effective_policy_definition"].keys() & {"message-ttl", "max-length"}
                for row in warren.get("queues/mirrored")]

    assert effective() == [set(), set(), {"message-ttl", "max-length"}]
    warren.do("POST", "definitions", {"policies": [ttl | {"definition": {"ha-mode": "all"}}]})
    assert effective() == [set(), set(), {"max-length"}]


@pytest.mark.parametrize("of_operator", [False, True])
@pytest.mark.parametrize("scope", ["queues", "quorum_queues"])
@pytest.mark.parametrize("limit", [{"message-ttl": 60_000}, {"max-length-bytes": 1000}, {}])
def test_a_policy_of_mirrors_reaches_no_quorum_queue_or_stream(
        warren: Management, of_operator: bool, scope: str, limit: dict[str, int]) -> None:
    def policy(name: str, priority: int, apply_to: str, keys: object) -> dict[str, object]:
        value = {"pattern": "", "priority": priority, "apply-to": apply_to, "definition": keys}
        return here | {"name": name} | (
            {"component": "operator_policy", "value": value} if of_operator else value)

    here = {"vhost": "narrowed"}
    warren.do("POST", "definitions", {
        "vhosts": [{"name": "narrowed"}],
        "queues": [here | {"name": kind, "arguments": {"x-queue-type": kind}}
                   for kind in ("classic", "quorum", "stream")],
        "parameters" if of_operator else "policies": [
            policy("ha", 1, scope, {"ha-mode": "all"} | limit),
            policy("lower", 0, "queues", {"max-length-bytes": 10**9})]})
    applied = {row["name"]: row["operator_policy" if of_operator else "policy"]
               for row in warren.get("queues/narrowed")}
    warren.do("DELETE", "vhosts/narrowed")
    assert applied == {"classic": "ha" if scope == "queues" else "lower",
                       "quorum": "lower", "stream": "lower"}


def test_users_as_other_releases_and_tools_write_them(warren: Management) -> None:
    sha512 = base64.b64encode(b"salt" + hashlib.sha512(b"saltsecret").digest()).decode()
    rights = {"configure": "^a", "write": "", "read": ""}
    warren.do("POST", "definitions", {
        "users": [{"name": "old", "password_hash": sha512, "administrator": True,
                   "permissions": {"theirs": rights}}], "vhosts": [{"name": "theirs"}]})
    assert Management(warren.port, "old:secret").get("whoami")["tags"] == ["administrator"]
    assert warren.get("permissions/theirs/old")["configure"] == "^a"


@pytest.mark.parametrize("file, status, words", [
    (b'{"users": [{"name": "n", "password": 1234}]}', 400, '"password" must be a string in'),
    (b"", 400, "is empty"),
    (b"{}", 204, "nothing was imported"),
    (b'{"error": "not_authorised"}', 400, "is not a definitions file"),
    (b'{"Queues": []}', 204, '"Queues" is ignored'),
    (b'{"exchanges": [{"name": "x", "vhost": "/"}]}', 204, "it has no type"),
    (b'{\r"users": []\r"vhosts": []}', 400, "line 3, column 1: a comma or"),
    (b'{"users": [{"name": "caf\xe9 noir"}]}', 400, "it is not UTF-8"),
    (b'--b\r\nContent-Disposition: form-data; name=file\r\n\r\n{"X": []}\r\n--b--', 204, '"X"'),
    (b'--b\r\nContent-Disposition: form-data; name=f\r\n\r\n{}\r\n--b--', 400, "no field 'file'")])
def test_nothing_is_misread_in_silence(warren: Management, file: bytes, status: int,
                                       words: str) -> None:
    answer = warren.ask("POST", "definitions", file)
    assert answer.status == status
    assert words in (answer.warnings[0] if status == 204 else answer.body["reason"])


def declared(port: int, vhost: str, name: str, **options: Any) -> bool:
    with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", port, vhost)) as client:
        try:
            client.channel().queue_declare(name, **{"durable": True} | options)
        except pika.exceptions.ChannelClosedByBroker as refusal:
            assert refusal.reply_code == 406
            return False
    return True


def test_old_and_new_declarations_agree_under_a_default_type(warren: Management) -> None:
    warren.do("PUT", "vhosts/typed")
    assert declared(PORT, "typed", "old") and not declared(PORT, "typed", "old", arguments=QUORUM)
    warren.do("PUT", "vhosts/typed", {"default_queue_type": "quorum"})
    for name in ("old", "new"):
        assert declared(PORT, "typed", name) and declared(PORT, "typed", name, arguments=QUORUM)
    assert not declared(PORT, "typed", "new", arguments={"x-queue-type": "classic"})
    assert declared(PORT, "typed", "transient", durable=False)
    assert {row["name"]: row["arguments"]["x-queue-type"]
            for row in warren.get("definitions/typed")["queues"]} == {
        "old": "classic", "new": "quorum", "transient": "classic"}


def test_the_nodes_default_type_holds_where_a_vhost_has_none() -> None:
    with Node(PORT + 3, settings={"default_queue_type": "quorum"}) as node:
        node.wait()
        assert declared(node.port, "/", "q") and declared(node.port, "/", "q", arguments=QUORUM)
        assert node.http("/api/queues/%2F/q")["type"] == "quorum"
        assert node.http("/api/vhosts/%2F")["default_queue_type"] == "quorum"


def test_rabbitmq_federates_an_exchange_from_warren(warren: Management, rabbit: RabbitMQ) -> None:
    real, vhost = Management(rabbit.port + 10000), "federated"
    for broker in (warren, real):
        broker.do("PUT", f"vhosts/{vhost}")
        broker.do("PUT", f"exchanges/{vhost}/news", {"type": "topic", "durable": True})
    try:
        real.do("PUT", f"queues/{vhost}/inbox", {"durable": True})
        real.do("POST", f"bindings/{vhost}/e/news/q/inbox", {"routing_key": "#"})
        real.do("PUT", f"parameters/federation-upstream/{vhost}/warren",
                {"value": {"uri": f"amqp://guest:guest@127.0.0.1:{PORT}/{vhost}"}})
        real.do("PUT", f"policies/{vhost}/all",
                {"pattern": "^news$", "definition": {"federation-upstream": "warren"}})
        message = {"routing_key": "a", "payload": "hello", "properties": {},
                   "payload_encoding": "string"}
        take = {"count": 1, "ackmode": "ack_requeue_false", "encoding": "auto"}

        def arrives() -> list[dict[str, Any]]:
            warren.do("POST", f"exchanges/{vhost}/news/publish", message)
            return real.do("POST", f"queues/{vhost}/inbox/get", take)

        assert wait_until(arrives, 60, 0.2, what="the link")[0]["payload"] == "hello"
    finally:
        real.do("DELETE", f"vhosts/{vhost}")
