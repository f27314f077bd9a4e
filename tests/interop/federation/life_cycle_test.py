"""Definitions that are imported or restored start no link, and stop none."""

import json
import pathlib
import subprocess
from collections.abc import Callable
from typing import Any

from federation import Site
from management import Management
from warren_cluster import CTL, Cluster, wait_until

RESUME = "warrenctl resume_federation_upstream"
RIGHTS = dict.fromkeys(("configure", "write", "read"), ".*")


def federate(down: Site, up: Site) -> str:
    """Returns the name of the link's upstream queue."""
    down.bound_queue("inbox", "news")
    down.set_upstream("far", up)
    down.set_policy("federated", "^(news|jobs)")
    down.wait_for_links()
    up.wait_for_binding("news", "#")
    return up.names("queues")[0]


def import_into(site: Site, file: dict[str, Any]) -> str:
    """Returns the warnings."""
    answer = site.api.ask("POST", site.path("definitions"), file)
    assert answer.status == 204, answer
    return "\n".join(answer.warnings)


def resume(site: Site) -> None:
    site.api.do("DELETE", site.path("warren/federation-upstreams", "far", "pause"))


def test_a_repeated_import_pauses_only_the_links_that_it_adds(up: Site, down: Site) -> None:
    federate(down, up)
    file = down.api.get(down.path("definitions"))
    assert import_into(down, file) == "" and "paused" not in down.upstream("far")
    name = down.cluster_name
    renaming = {"global_parameters": [{"name": "cluster_name", "value": "production"}]}
    assert "set_cluster_name" in down.api.ask("POST", "definitions", renaming).warnings[0]
    assert down.cluster_name == name

    file["queues"].append({"name": "jobs"})
    assert RESUME in import_into(down, file)
    assert [link["queue"] for link in down.wait_for_links(1, "paused")] == ["jobs"]
    assert "jobs" not in up.names("queues")
    down.channel.queue_declare("jobs-of-a-client", durable=True)
    down.wait_for_links(2)
    up.publish("news", "key", b"flows")
    assert down.receive("inbox", 1)[0].body == b"flows"
    assert down.api.get(down.path("definitions"))["parameters"] == file["parameters"]

    resume(down)
    down.wait_for_links(3)
    file["parameters"][0]["value"]["queue"] = "another"
    assert RESUME in import_into(down, file)
    down.wait_for_links(3, "paused")


def test_an_imported_policy_or_set_starts_no_link_of_a_stored_upstream(up: Site,
                                                                       down: Site) -> None:
    down.bound_queue("inbox", "news")
    down.set_upstream("far", up)
    policy = {"name": "p", "pattern": "^news", "definition": {"federation-upstream-set": "s"}}
    members = {"component": "federation-upstream-set", "name": "s", "value": [{"upstream": "far"}]}
    assert import_into(down, {"policies": [policy]}) == ""
    assert RESUME in import_into(down, {"parameters": [members]})
    down.wait_for_links(1, "paused")

    down.delete_policy("p")
    resume(down)
    assert RESUME in import_into(down, {"policies": [policy]})
    assert down.upstream("far")["paused"] is True
    assert up.names("queues") == []
    resume(down)
    down.wait_for_links()


def test_an_upstreams_file_is_imported_without_its_internal_exchanges(up: Site, down: Site,
                                                                      remote: Site) -> None:
    """`rabbitmqctl export_definitions` omits them, but not their bindings."""
    federate(down, up)
    file = up.api.get(up.path("definitions"))
    file["exchanges"] = [one for one in file["exchanges"] if not one["internal"]]
    assert import_into(remote, file).count("belongs to a federation link") == 3


def test_a_restored_copy_takes_nothing_and_deletes_nothing(
        other_cluster: Cluster, remote: Site, up: Site, tmp_path: pathlib.Path) -> None:
    buffer = federate(remote, up)
    other_cluster.ctl(1, "backup", str(tmp_path / "backup"))
    remote.api.do("PUT", remote.path("warren/federation-upstreams", "far", "pause"), {})
    wait_until(lambda: up.consumers(buffer) == 0, what="the pause")
    up.publish("news", "key", b"waits")

    copy = Site(remote.port, "restored-copy")
    other_cluster.ctl(1, "restore", str(tmp_path / "backup"), "--vhost", remote.vhost,
                      "--to-vhost", copy.vhost)
    copy.wait_for_links(1, "paused")
    copy.delete()
    copy.wait_for_cleanups()
    assert up.names("queues") == [buffer]
    resume(remote)
    assert remote.receive("inbox", 1)[0].body == b"waits"


def test_a_restored_cluster_takes_over_the_backlog(up: Site, down: Site,
                                                   tmp_path: pathlib.Path) -> None:
    with Cluster(nodes=1) as lost:
        lost.ctl(1, "set_cluster_name", "paris")
        buffer = federate(Site(lost.port(1), down.vhost).create(), up)
        lost.ctl(1, "backup", str(tmp_path))
    up.publish("news", "key", b"waits")

    subprocess.run([CTL, "--node", f"127.0.0.1:{down.api.port}", "restore", tmp_path,
                    "--vhost", down.vhost], check=True)
    resume(down)
    assert down.receive("inbox", 1)[0].body == b"waits" and down.cluster_name != "paris"
    down.api.do("PUT", down.path("warren/federation-upstreams", "far", "pause"), {})
    wait_until(lambda: up.consumers(buffer) == 0, what="the pause")
    up.channel.queue_purge(buffer)  # the pause may have come before the acknowledgement
    up.publish("news", "key", b"waits")

    with Cluster(nodes=1) as new:
        new.ctl(1, "restore", str(tmp_path))
        site = Site(new.port(1), down.vhost)
        site.wait_for_links(1, "paused")
        resume(site)
        assert site.receive("inbox", 1)[0].body == b"waits"
        assert up.names("queues") == [buffer]


def test_load_definitions_starts_links_only_in_a_new_cluster(up: Site,
                                                             tmp_path: pathlib.Path) -> None:
    here = {"vhost": "shop"}
    file = {
        "users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
        "vhosts": [{"name": "shop"}], "permissions": [here | RIGHTS | {"user": "guest"}],
        "exchanges": [here | {"name": "news", "type": "topic"}],
        "queues": [here | {"name": "news-of-today", "durable": False}],
        "policies": [here | {"name": "p", "pattern": "^news",
                             "definition": {"federation-upstream": "far"}}],
        "parameters": [here | {"component": "federation-upstream", "name": "far",
                               "value": {"uri": up.uri}}]}
    path = tmp_path / "definitions.json"
    path.write_text(json.dumps(file))
    cluster = Cluster(nodes=1, settings=[f"load_definitions={path}"])
    try:
        site = Site(cluster.start().port(1), "shop")
        site.wait_for_links(2)
        cluster.restart()
        site.wait_for_links(2)
        site.api.do("DELETE", site.path("queues", "news-of-today"))
        path.write_text(json.dumps(file | {"queues": [here | {"name": "news-archive"}]}))
        cluster.restart()
        assert site.wait_for_links(1, "paused")[0]["queue"] == "news-archive"
        site.wait_for_links(1)
        assert RESUME in cluster.log(1)
    finally:
        cluster.destroy()


def test_only_an_administrator_may_use_the_nodes_credentials(
        down: Site, new_site: Callable[..., Site]) -> None:
    local = {"uri": f"amqp:///{new_site(down.port).vhost}"}
    down.api.do("PUT", "users/maker", {"password": "p", "tags": "policymaker"})
    down.api.do("PUT", down.path("permissions", "maker"), RIGHTS)
    maker = Management(down.api.port, "maker:p")
    path = down.path("parameters/federation-upstream", "far")
    for value in (local, local | {"warren-local-access": True}, {"uri": [down.uri, "amqp://"]},
                  {"uri": "amqps://127.0.0.1?certfile=client.pem&keyfile=client.key"}):
        assert maker.ask("PUT", path, {"value": value}).status == 401
    maker.do("PUT", path, {"value": {"uri": down.uri}})
    down.api.do("DELETE", "users/maker")

    down.api.do("PUT", path, {"value": local})
    assert down.upstream("far") == local
    down.set_policy("p", "^amq.topic$")
    down.wait_for_links()


def test_an_unusable_upstream_is_stored_and_its_link_says_why(up: Site, down: Site) -> None:
    answer = down.api.ask("PUT", down.path("parameters/federation-upstream", "far"),
                          {"value": {"uri": up.uri, "max-hops": 0}})
    assert answer.status == 201 and "max-hops must be at least 1" in answer.warnings[0]
    down.set_policy("p", "^amq.topic$")
    assert "max-hops must be at least 1" in down.wait_for_links(1, "error")[0]["error"]


def test_the_policy_keys_are_validated_and_listed(down: Site) -> None:
    down.channel.queue_declare("jobs", durable=True)
    one = {"federation-upstream": "far"}
    for kind, definition in (("policies", one | {"federation-upstream-set": "all"}),
                             ("policies", {"federation-upstream-pattern": "("}),
                             ("policies", {"federation-upstream": 1}), ("operator-policies", one)):
        answer = down.api.ask("PUT", down.path(kind, "p"),
                              {"pattern": "", "definition": definition})
        assert answer.status == 400 and "federation-upstream" in answer.body["reason"]
    down.set_policy("p", "^jobs", federation_upstream="far", max_length=5)
    down.api.do("PUT", down.path("operator-policies", "o"),
                {"pattern": "", "definition": {"max-length": 3}})
    listed = down.api.get(down.path("queues", "jobs"))
    assert listed["effective_policy_definition"] == one | {"max-length": 3}
