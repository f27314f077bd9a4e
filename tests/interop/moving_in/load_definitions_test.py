"""load_definitions: what a node imports before it serves."""

import json
import pathlib

import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import Cluster, wait_until

PORT = module_ports()
ACCOUNTS = {"users": [{"name": "boss", "password": "secret", "tags": "administrator"}],
            "vhosts": [{"name": "shop"}],
            "permissions": [{"user": "boss", "vhost": "shop", "configure": ".*", "write": ".*",
                             "read": ".*"}]}


def queues(*names: str) -> str:
    return json.dumps({"queues": [{"name": name, "vhost": "shop"} for name in names]})


def test_one_node_of_three_imports_a_folder_and_again_only_when_it_changed(
        tmp_path: pathlib.Path) -> None:
    (tmp_path / "1-accounts.json").write_text(json.dumps(ACCOUNTS), encoding="utf-8-sig")
    (tmp_path / "2-queues.json").write_text(queues("a", "b"))
    (tmp_path / ".hidden").write_text("no JSON")
    cluster = Cluster(base_port=PORT, settings=[f"load_definitions={tmp_path}"])
    boss = Management(PORT + 10000, "boss:secret")

    def imports() -> int:
        return sum(cluster.log(node).count("2-queues.json") for node in (1, 2, 3))

    def names(kind: str) -> list[str]:
        return [row["name"] for row in boss.get(kind)]

    try:
        cluster.start()
        assert (imports(), names("queues"), names("users")) == (1, ["a", "b"], ["boss"])
        assert names("global-parameters") == ["cluster_name", "cluster_tags", "internal_cluster_id"]
        assert not names("parameters")
        boss.do("DELETE", "queues/shop/a")
        cluster.kill(2)
        cluster.resume(2)
        assert (imports(), names("queues")) == (1, ["b"])
        (tmp_path / "2-queues.json").write_text(queues("a", "c"))
        cluster.kill(3)
        cluster.resume(3)
        assert (imports(), names("queues")) == (2, ["a", "b", "c"])
    finally:
        cluster.destroy()


@pytest.mark.parametrize("text, words", [
    (None, "cannot be read: No such file"),
    ("", "is empty"),
    ('{"queues": [\n{"name": "a"},]}', "line 2, column 15: a comma is not allowed"),
    ('{"queues": [{"name": "a"}, 5]}', "entry 2 of queues is not an object"),
    (queues("homeless"), "queue 'homeless' in vhost 'shop': its vhost is neither")])
def test_a_broken_file_stops_the_start(tmp_path: pathlib.Path, text: str | None,
                                       words: str) -> None:
    file = tmp_path / "definitions.json"
    if text is not None:
        file.write_text(text)
    with Node(PORT + 5, settings={"load_definitions": file}) as node:
        assert node.process.wait(30) == 1
        assert str(file) in node.last_words() and words in node.last_words()
        assert "serves clients" not in node.last_words()


def test_a_start_goes_on_with_the_import_that_the_last_one_left(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "definitions.json"
    settings = {"load_definitions": file, "data_dir": tmp_path / "data"}
    file.write_text(queues("a"))
    with Node(PORT + 5, settings=settings) as node:
        assert node.process.wait(30) == 1
    file.write_text(json.dumps(ACCOUNTS | json.loads(queues("a"))))
    with Node(PORT + 5, settings=settings) as node:
        wait_until(lambda: node.last_words().count("serves clients"), what="the node")
        assert Management(PORT + 6, "boss:secret").get("queues/shop/a")["durable"]
        assert Management(PORT + 6).ask("GET", "whoami").status == 401


def test_the_file_before_a_refused_one_is_imported_again(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "definitions.json"
    settings = {"load_definitions": file, "data_dir": tmp_path / "data"}
    refused = {"users": [{"name": "boss", "password": "other", "tags": "administrator"}],
               "queues": [{"name": "q", "vhost": "typo"}]}
    for content in (ACCOUNTS, refused, ACCOUNTS):
        file.write_text(json.dumps(content))
        with Node(PORT + 5, settings=settings) as node:
            if content is refused:
                assert node.process.wait(30) == 1
                continue
            wait_until(lambda node=node: "serves clients" in node.last_words(), what="the node")
            Management(PORT + 6, "boss:secret").get("whoami")


def test_transient_queues_are_there_after_every_start(tmp_path: pathlib.Path) -> None:
    file = tmp_path / "definitions.json"
    file.write_text(json.dumps(ACCOUNTS | {
        "queues": [{"name": "t", "vhost": "shop", "durable": False}],
        "bindings": [{"source": "amq.fanout", "destination": "t", "vhost": "shop"}]}))
    settings = {"load_definitions": file, "data_dir": tmp_path / "data"}
    for _ in range(2):
        with Node(PORT + 5, settings=settings) as node:
            wait_until(lambda node=node: "serves clients" in node.last_words(), what="the node")
            assert Management(PORT + 6, "boss:secret").get("bindings/shop/e/amq.fanout/q/t")
