"""An import starts no shovel that reads another broker, and stops none that is unchanged."""

import json
import pathlib
import subprocess

from federation import Row, Site
from life_cycle_test import RIGHTS, import_into
from warren_cluster import CTL, Cluster, wait_until

RESUME = "warrenctl resume_shovel"


def shovel(name: str, source: str | list[str], site: Site) -> Row:
    return {"component": "shovel", "vhost": site.vhost, "name": name, "value": {
        "src-uri": source, "src-queue": name, "dest-uri": f"amqp:///{site.vhost}",
        "dest-queue": "collected"}}


def expect_states(site: Site, **states: str) -> None:
    wait_until(lambda: {row["name"]: row["state"] for row in site.api.get(site.path("shovels"))}
               == states, what=f"the shovels {states}")


def test_only_a_new_or_changed_shovel_with_a_remote_source_is_paused(
        cluster: Cluster, remote: Site, down: Site, tmp_path: pathlib.Path) -> None:
    remote.channel.queue_declare("far", durable=True)
    remote.publish("", "far", b"order")
    local = f"amqp:///{down.vhost}"
    file = {"parameters": [shovel("either", [local, remote.uri], down),
                           shovel("far", remote.uri, down), shovel("near", local, down)]}
    (tmp_path / "file.json").write_text(json.dumps(file))
    said = subprocess.run([CTL, "--node", f"127.0.0.1:{down.api.port}", "import_definitions",
                           tmp_path / "file.json"], capture_output=True, text=True, check=True)
    assert RESUME in said.stderr and "'far'" in said.stderr and "'near'" not in said.stderr
    expect_states(down, either="paused", far="paused", near="running")
    assert RESUME in import_into(down, file) and remote.depth("far") == 1
    assert [row["value"] for row in down.api.get(down.path("definitions"))["parameters"]] == [
        row["value"] for row in file["parameters"]]

    cluster.ctl(1, "resume_shovel", "-p", down.vhost, "far")
    expect_states(down, either="paused", far="running", near="running")
    assert down.receive("collected", 1)[0].body == b"order"
    assert "'far'" not in import_into(down, file)

    file["parameters"][1]["value"]["src-queue"] = "another"
    assert "'far'" in import_into(down, file)
    expect_states(down, either="paused", far="paused", near="running")
    down.api.do("POST", "definitions?pause_links=false", file)
    expect_states(down, either="running", far="running", near="running")


def test_a_nodes_own_file_starts_new_shovels_and_resumes_none(remote: Site,
                                                              tmp_path: pathlib.Path) -> None:
    path = tmp_path / "definitions.json"
    cluster = Cluster(nodes=1, settings=[f"load_definitions={path}"])
    site = Site(cluster.port(1), "shop")
    first, second = (shovel(name, remote.uri, site) for name in ("first", "second"))
    file = {"users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
            "vhosts": [{"name": "shop"}],
            "permissions": [RIGHTS | {"vhost": "shop", "user": "guest"}]}
    path.write_text(json.dumps(file | {"parameters": [first]}))
    with cluster:
        expect_states(site, first="running")
        site.api.do("PUT", site.path("parameters/shovel", "first"),
                    {"value": first["value"] | {"paused": True}})
        path.write_text(json.dumps(file | {"parameters": [first, second]}))
        cluster.restart()
        expect_states(site, first="paused", second="running")


def test_an_export_keeps_the_pause_of_a_shovel_outside_its_value(
        remote: Site, down: Site, tmp_path: pathlib.Path) -> None:
    rows = [shovel("far", remote.uri, down), shovel("free", remote.uri, down),
            shovel("near", f"amqp:///{down.vhost}", down)]
    for row in rows:
        down.api.do("PUT", down.path("parameters/shovel", row["name"]),
                    {"value": row["value"] | {"paused": row["name"] != "free"}})
    exported = down.api.get(down.path("definitions"))["parameters"]
    assert [row["value"] for row in exported] == [row["value"] for row in rows]

    path = tmp_path / "definitions.json"
    file = {"users": [{"name": "guest", "password": "guest", "tags": "administrator"}],
            "vhosts": [{"name": down.vhost}],
            "permissions": [RIGHTS | {"vhost": down.vhost, "user": "guest"}],
            "parameters": [row | {"vhost": down.vhost} for row in exported]}
    path.write_text(json.dumps(file))
    with Cluster(nodes=1, settings=[f"load_definitions={path}"]) as rebuilt:
        expect_states(Site(rebuilt.port(1), down.vhost), far="paused", free="running",
                      near="paused")
    down.api.do("POST", "definitions?pause_links=false", {"parameters": file["parameters"]})
    expect_states(down, far="paused", free="running", near="paused")


def test_rabbitmq_imports_an_export_with_a_paused_shovel(rabbit_site: Site, down: Site) -> None:
    value = shovel("near", f"amqp:///{rabbit_site.vhost}", rabbit_site)["value"]
    down.api.do("PUT", down.path("parameters/shovel", "near"), {"value": value | {"paused": True}})
    [row] = down.api.get(down.path("definitions"))["parameters"]
    rabbit_site.api.do("POST", "definitions", {"parameters": [row | {"vhost": rabbit_site.vhost}]})
    assert rabbit_site.api.get(rabbit_site.path("parameters/shovel", "near"))["value"] == value
