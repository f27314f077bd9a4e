"""A definitions file that is imported at each deployment: differences, dry runs and pruning."""

import json
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator

import pytest
from management import JSON, Management
from warren_cluster import CTL, Cluster, wait_until

ALL = {"configure": ".*", "write": ".*", "read": ".*"}
DEFAULTS = ("default_limits.vhosts.1.pattern=^seeded", "default_limits.vhosts.1.max_queues=1",
            "default_limits.vhosts.1.max_stored_bytes=1GiB",
            "default_limits.vhosts.1.max_retained_messages=7",
            "default_limits.vhosts.1.max_publish_rate=100",
            "default_limits.vhosts.1.max_publish_byte_rate=1MiB")


@pytest.fixture(scope="module")
def node() -> Iterator[Cluster]:
    with Cluster(nodes=1, settings=DEFAULTS) as cluster:
        yield cluster


@pytest.fixture
def api(node):
    host, port = node.http_address(1).split(":")
    return Management(int(port), host=host)


def run(node, file, *options, code=0):
    done = subprocess.run([CTL, "--node", node.http_address(1), "import_definitions", *options],
                          input=json.dumps(file), capture_output=True, text=True, timeout=120,
                          check=False)
    assert done.returncode == code, done
    return done


def report(node, file, *options, code=0):
    rows = json.loads(run(node, file, "--formatter", "json", *options, code=code).stdout)
    return sorted((row["action"], row["object"]) for row in rows["differences"])


def check_writes_nothing(node, action):
    """The node also writes to the catalog on its own, so one quiet round is enough."""
    def is_quiet():
        before = node.groups(1)[0]["commit"]
        action()
        return node.groups(1)[0]["commit"] == before

    wait_until(is_quiet, what="a round without an entry in the catalog's log")


def policy(vhost, name, definition, priority=0):
    return {"vhost": vhost, "name": name, "pattern": ".*", "apply-to": "queues",
            "priority": priority, "definition": definition}


def team(name):
    here = {"vhost": name}
    return {
        "vhosts": [{"name": name, "tags": "eu", "limits": {"max-stored-bytes": 1 << 30,
                                                           "max-publish-rate": 500}}],
        "users": [{"name": name, "password": "secret", "tags": ["management"],
                   "limits": {"max-publish-byte-rate": 1 << 20}}],
        "permissions": [here | {"user": name} | ALL],
        "topic_permissions": [here | {"user": name, "exchange": "events", "write": "^a",
                                      "read": ""}],
        "policies": [policy(name, "cap", {"max-length": 100})],
        "parameters": [here | {"component": "operator_policy", "name": "ceiling",
                               "value": {"pattern": ".*", "definition": {"max-length": 1000}}}],
        "global_parameters": [{"name": name, "value": {"a": 1}}],
        "exchanges": [here | {"name": "events", "type": "topic"}],
        "queues": [here | {"name": "orders", "arguments": {"x-max-length": 1000}},
                   here | {"name": "log", "arguments": {"x-queue-type": "stream"}}],
        "warren_topics": [here | {"name": "log", "settings": {"retention.ms": "60000"}}],
        "bindings": [here | {"source": "events", "destination": "orders", "routing_key": "a.#",
                             "destination_type": "queue", "arguments": {"b": 1, "a": "x"}}]}


def test_an_identical_import_writes_nothing_and_ends_no_session(node, api):
    file = team("same")
    run(node, file)
    assert api.get("vhost-limits/same")[0]["value"] == file["vhosts"][0]["limits"]
    browser = urllib.request.build_opener(urllib.request.HTTPCookieProcessor())
    session = urllib.request.Request(f"http://{node.http_address(1)}/api/session",
                                     headers={"X-Requested-With": "warren"} | JSON)
    browser.open(urllib.request.Request(
        session.full_url, b'{"username": "same", "password": "secret"}', session.headers)).close()
    for again in (file, api.get("definitions")):
        assert [row for row in report(node, again, "--prune") if row[0] != "surplus"] == []
        assert run(node, again).stderr == ""
        check_writes_nothing(node, lambda again=again: run(node, again, "--prune"))
    one = api.ask("POST", "definitions/same?prune=true&report=true", api.get("definitions/same"))
    assert (one.body["differences"], one.warnings) == ([], [])

    file["users"][0]["tags"].append("monitoring")
    run(node, file)
    assert api.get("users/same")["tags"] == ["management", "monitoring"]
    browser.open(session).close()
    file["users"][0]["password"] = "another"
    run(node, file)
    with pytest.raises(urllib.error.HTTPError, match="401"):
        browser.open(session)


def test_every_difference_that_remains_is_reported(node, api):
    file = team("other")
    many = [{"vhost": "other", "name": f"x{i}", "type": "topic"} for i in range(20)]
    file["exchanges"] += many
    run(node, file)
    for exchange in many:
        exchange["type"] = "direct"
    file["queues"][0]["arguments"] = {"x-max-length": 5}
    file["warren_topics"][0]["settings"] = {}
    warnings = run(node, file).stderr.splitlines()
    assert len(warnings) == 22
    line = ("queue 'orders' in vhost 'other' still differs from the file: "
            "x-max-length is 1000 in the cluster and 5 in the file")
    assert f"Warning: {line}" in warnings
    assert line in node.log(1)
    assert 'retention.ms is "60000" in the cluster and not set' in warnings[-1]
    plain = api.ask("POST", "definitions", file)
    assert plain.status == 204
    assert 'type is "topic" in the cluster and "direct" in the file' in plain.warnings[0]
    assert plain.warnings[-1] == "and more: see the node's log"
    assert "is ignored" in api.ask("POST", "definitions/other",
                                   {"limits": {"max-queues": 1}, "queues": []}).warnings[0]


def test_a_dry_run_changes_nothing_and_finds_what_would_be_refused(node, api):
    file, before = team("dry"), api.get("definitions")
    planned = report(node, file, "--dry-run")
    assert ("create", "queue 'orders'") in planned
    assert "Nothing was changed" in run(node, file, "--dry-run").stdout
    here = {"vhost": "dry"}
    for section, entry, reason in [
            ("queues", {"vhost": "missing", "name": "q"}, "neither in the file"),
            ("queues", here | {"name": "q", "arguments": {"x-max-length": "a"}}, "x-max-length"),
            ("exchanges", here | {"name": "x", "type": "odd"}, "odd"),
            ("permissions", here | ALL | {"user": "nobody"}, "user 'nobody' is neither"),
            ("permissions", here | ALL | {"user": "dry", "read": "("}, "permission of 'dry'"),
            ("bindings", here | {"source": "events", "destination": "q"}, "queue 'q' is neither"),
            ("policies", policy("dry", "p", {"max-lenght": 1}), "max-lenght"),
            ("users", {"name": "u", "limits": {"max-queues": 1}}, "no limit 'max-queues'"),
            ("users", {"name": "u", "limits": {"max-publish-rate": 0}}, "at least 1"),
            ("users", {"name": "u", "password_hash": "?"}, "base64"),
            ("users", {"name": "u", "hashing_algorithm": "odd"}, "hashing_algorithm"),
            ("users", {"name": "u", "permissions": {"absent": ALL}}, "vhost 'absent' is neither"),
            ("users", {"name": "u", "permissions": {"dry": {"read": ""}}}, "key_missing"),
            ("warren_topics", here | {"name": "t", "settings": {"retention.ms": 1}}, "in quotes"),
            ("vhosts", {"name": "v", "limits": {"max-queues": "1"}}, "must be an integer")]:
        answer = api.ask("POST", "warren/definitions/preview",
                         file | {section: [*file[section], entry]})
        assert answer.status == 400 and reason in answer.body["reason"], answer
    assert api.ask("POST", "definitions?dry_run=true", file).status == 400
    assert api.get("definitions") == before
    done = report(node, file, "--prune")
    assert {name for _, name in planned} == {name for kind, name in done if kind != "surplus"}


def test_prune_removes_only_what_the_file_lacks_in_its_vhosts(node, api):
    file, neighbour = team("pruned"), team("neighbour")
    run(node, file)
    run(node, neighbour)
    api.do("PUT", "users/left", {"password": "left", "tags": ""})
    for user in ("left", "guest", "neighbour"):
        api.do("PUT", f"permissions/pruned/{user}", ALL)
    del file["vhosts"][0]["limits"]["max-publish-rate"], file["users"][0]["limits"]
    for section in ("topic_permissions", "policies", "parameters", "bindings"):
        del file[section]

    typo = api.ask("POST", "definitions?prune=true", file | {"Permissions": [{}]})
    assert typo.status == 400 and "nothing was imported or pruned" in typo.body["reason"]
    assert "list the vhosts" in run(node, {"queues": []}, "--prune", code=65).stderr
    refused = run(node, file | {"policies": [{"vhost": "pruned"}]}, "--prune", code=65)
    assert "nothing is pruned" in refused.stderr

    expected = [("remove", name) for name in (
        "limit 'max-publish-byte-rate' of user 'pruned'", "limit 'max-publish-rate'",
        "operator policy 'ceiling'", "permission of 'left'", "permission of 'neighbour'",
        "policy 'cap'", "topic permission of 'pruned'")] + [("surplus", name) for name in (
            "binding from 'events' to 'orders'", "permission of 'guest'", "user 'left'")]
    for options in (["--dry-run"], []):
        answer = api.do("POST", ("warren/definitions/preview" if options else "definitions")
                        + "?prune=true&report=true", file)
        assert sorted((row["action"], row["object"]) for row in answer["differences"]) == expected
    assert [row["user"] for row in api.get("vhosts/pruned/permissions")] == ["guest", "pruned"]
    assert api.get("vhost-limits/pruned")[0]["value"] == {"max-stored-bytes": 1 << 30}
    for path in ("user-limits/pruned", "policies/pruned", "operator-policies/pruned",
                 "vhosts/pruned/topic-permissions"):
        assert api.get(path) == []
    assert api.get("users/left") and api.get("exchanges/pruned/events/bindings/source")
    assert report(node, neighbour, "--dry-run") == []


def test_prune_keeps_a_policy_whose_removal_would_drop_messages(node, api):
    roomy = policy("full", "roomy", {"max-length": 100}, priority=2)
    middle = policy("full", "middle", {"max-length": 2}, priority=1)
    file = {"vhosts": [{"name": "full"}], "queues": [{"vhost": "full", "name": "q"}]}
    run(node, file | {"policies": [roomy, middle]})
    api.do("PUT", "permissions/full/guest", ALL)
    with node.connect(1, virtual_host="full") as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        for _ in range(5):
            channel.basic_publish("", "q", b"")
        # The file's own new policy would be uncovered, also in a dry run that has not stored it.
        tight = file | {"policies": [policy("full", "tight", {"max-length": 1})]}
        for options in (["--dry-run"], []):
            said = run(node, tight, "--prune", *options, code=65).stderr
            assert "policy 'roomy' in vhost 'full': it is not removed" in said
            assert "queue 'q' would drop 4 messages" in said
        assert [row["name"] for row in api.get("policies/full")] == ["roomy", "tight"]
        run(node, file, "--prune")
        assert api.get("policies/full") == []
        assert channel.queue_declare("q", passive=True).method.message_count == 5


@pytest.mark.parametrize(("vhost", "removed", "uncovered", "arguments", "reason"), [
    ("delay", {"message-ttl": 600_000, "dead-letter-exchange": ""}, None, {}, "could drop 1"),
    ("retry", {"dead-letter-exchange": ""}, None, {"x-max-length": 9}, "now dead-letters"),
    ("overflow", {"overflow": "reject-publish"}, None, {"x-max-length": 9}, "its oldest"),
    ("ttl", {"message-ttl": 600_000}, {"message-ttl": 1000}, {}, "shorter message-ttl"),
    ("length", {"max-length": 99}, {"max-length": 9}, {}, "lower length limit"),
    ("attempts", {"delivery-limit": 9}, {"delivery-limit": 1}, {"x-queue-type": "quorum"},
     "lower delivery-limit"),
    ("age", {"max-age": "7D"}, {"max-age": "1h"}, {"x-queue-type": "stream"}, "shorter retention"),
    ("expires", {"max-length": 9}, {"expires": 600_000}, {}, "expire earlier"),
    ("alternate", {"alternate-exchange": "amq.fanout"}, None, {}, "its alternate exchange")])
def test_prune_keeps_a_policy_that_prevents_a_later_loss(node, api, vhost, removed, uncovered,
                                                         arguments, reason):
    file = {"vhosts": [{"name": vhost}], "permissions": [{"vhost": vhost, "user": "guest"} | ALL],
            "queues": [{"vhost": vhost, "name": "q", "arguments": arguments}],
            "policies": [policy(vhost, "low", uncovered)] if uncovered else []}
    high = policy(vhost, "high", removed, priority=1) | {"apply-to": "all"}
    run(node, file | {"policies": [high]})
    with node.connect(1, virtual_host=vhost) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.basic_publish("", "q", b"")
    for options in (["--dry-run"], []):
        assert reason in run(node, file, "--prune", *options, code=65).stderr
    assert api.get(f"policies/{vhost}/high")


def test_prune_leaves_a_move_alone(node, api):
    file = {"vhosts": [{"name": "moving"}], "queues": [{"vhost": "moving", "name": "q"}]}
    run(node, file | {"users": [{"name": "warren-move-1", "permissions": {"moving": ALL}}]})
    api.do("PUT", "operator-policies/moving/warren-filling",
           {"pattern": ".*", "definition": {"max-length": 1 << 40}})
    rows = report(node, file, "--prune")
    assert ("surplus", "operator policy 'warren-filling'") in rows
    assert ("surplus", "permission of 'warren-move-1'") in rows
    assert api.get("operator-policies/moving") and api.get("permissions/moving/warren-move-1")
    run(node, file | {"policies": [policy("moving", "cap", {"max-length": 1})]})
    assert "is being filled" in run(node, file, "--prune", code=65).stderr


def test_a_topic_without_its_streams_differs(node):
    here = {"vhost": "parts"}
    file = {"vhosts": [{"name": "parts"}], "exchanges": [here | {"name": "half", "type": "direct"}],
            "queues": [here | {"name": "plain"},
                       here | {"name": "half-0", "arguments": {"x-queue-type": "stream"}}],
            "warren_topics": [here | {"name": "plain"},
                              here | {"name": "half", "partitions": ["half-0", "half-1"]}]}
    for options in 2 * (["--dry-run"], ["--prune"]):
        assert [row for row in report(node, file, *options) if row[1].startswith("topic")] == [
            ("differs", "topic 'half'"), ("differs", "topic 'plain'")]


def test_default_limits_carry_every_limit_and_outlast_a_prune(node, api):
    file = {"vhosts": [{"name": "seeded", "limits": {"max-queues": 2}}],
            "queues": [{"vhost": "seeded", "name": name} for name in "ab"]}
    run(node, file, "--prune")
    assert api.get("vhost-limits/seeded")[0]["value"] == {
        "max-queues": 2, "max-stored-bytes": 1 << 30, "max-retained-messages": 7,
        "max-publish-rate": 100, "max-publish-byte-rate": 1 << 20}


def test_topics_grants_and_limits_return_from_an_export(node, api):
    run(node, team("kafka"))
    node.ctl(1, "create_kafka_topic", "-p", "kafka", "sales", "--partitions", "2",
             "retention.ms=7d")
    api.do("PUT", "users/reader", {"password": "reader", "tags": ""})
    node.ctl(1, "grant_kafka_access", "-p", "kafka", "reader", "--consume", "sales", "--group", "g")
    export = api.get("definitions")
    for path in ("vhosts/kafka", "users/kafka", "users/reader"):
        api.do("DELETE", path)
    assert ("create", "topic 'sales'") in report(node, export, "--dry-run")
    assert run(node, export).stderr == ""
    assert api.get("definitions") == export
    assert report(node, export, "--prune") == []
    assert "sales" in node.ctl(1, "list_kafka_access", "-p", "kafka")


@pytest.mark.parametrize(("section", "wrong", "right"), [
    ("policies", "apply_to", "apply-to"), ("policies", "ApplyTo", "apply-to"),
    ("bindings", "routing-key", "routing_key"), ("bindings", "routingKey", "routing_key"),
    ("queues", "argument", "arguments"), ("exchanges", "typ", "type"),
    ("queues", "args", "arguments"), ("exchanges", "Args", "arguments"),
    ("policies", "prio", "priority"), ("bindings", "key", "routing_key"),
    ("users", "pass", "password"), ("vhosts", "queue_type", "default_queue_type"),
    ("users", "pasword", "password"), ("users", "limit", "limits"), ("vhosts", "limit", "limits")])
def test_an_entry_with_a_misspelt_key_is_refused(node, api, section, wrong, right):
    file = team("typos")
    run(node, file)
    before = api.get("definitions")
    entry = file[section][0]
    entry[wrong] = entry.pop(right, {})
    rows = json.loads(run(node, file, "--prune", "--formatter", "json", code=65).stdout)
    (row,) = rows["differences"]
    assert row["action"] == "refuse"
    assert f'"{wrong}"' in row["detail"] and f'"{right}"' in row["detail"]
    assert api.get("definitions") == before


def test_a_dry_run_finds_misspelt_keys_in_nested_objects(node):
    file = team("nested")
    file["parameters"][0]["value"]["apply_to"] = "streams"
    file["vhosts"].append({"name": "nested-2", "metadata": {"defaultQueueType": "quorum"}})
    refused = [what for action, what in report(node, file, "--dry-run", code=65)
               if action == "refuse"]
    assert refused == ["parameter 'ceiling'", "vhost 'nested-2'"]


def test_other_unknown_keys_are_ignored(node):
    file = team("extras")
    for entries in file.values():
        entries[0] |= {"comment": "kept in git", "note": "", "date": "", "on": ""}
    file["vhosts"][0] |= {"tracing": False, "cluster_state": {}, "defaultqueuetype": "classic"}
    file["queues"][0] |= {"type": "classic", "exclusive": False, "state": "running"}
    file["bindings"][0]["properties_key"] = "~"
    file["bindings"][0].pop("destination_type", None)  # "destination" does not abbreviate it
    assert run(node, file).stderr == ""


def test_the_import_at_startup_logs_what_differs(tmp_path):
    for name, kind in (("1.json", "topic"), ("2.json", "direct")):
        file = team("start") | {"exchanges": [{"vhost": "start", "name": "events", "type": kind}]}
        file["users"].append({"name": "guest", "password": "guest", "tags": "administrator"})
        (tmp_path / name).write_text(json.dumps(file))
    with Cluster(nodes=1, settings=[f"load_definitions={tmp_path}"]) as started:
        assert "exchange 'events' in vhost 'start' still differs from the file" in started.log(1)
