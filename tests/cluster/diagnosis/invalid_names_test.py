"""Stored objects with invalid names are diagnosed, imported and restored."""

import subprocess
import urllib.parse

import pytest
import released
from management import Management
from one_node import Node
from port_blocks import module_ports
from warren_cluster import CTL

PORT = module_ports()
API = Management(PORT + 1)
PUBLISH = {"properties": {}, "routing_key": "q", "payload": "kept", "payload_encoding": "string"}


def ctl(*arguments, check=True):
    done = subprocess.run([CTL, "--node", f"127.0.0.1:{API.port}", *map(str, arguments)],
                          capture_output=True, text=True, timeout=90, check=False)
    assert done.returncode == 0 or not check, done
    return done.stdout + done.stderr


def findings(api=API):
    return [row["summary"] for row in api.get("warren/problems") if row["kind"] == "invalid_object"]


def names(path):
    return sorted(row["name"] for row in API.get(path))


def test_names_that_are_not_utf8(tmp_path):
    with Node(PORT) as node:
        node.wait()
        for name in "%FF" * 100, "a%FE", "a%FF":
            API.do("PUT", f"vhosts/{name}")
            API.do("PUT", f"users/{name}", {"password": "p", "tags": ""})
            API.do("PUT", f"permissions/{name}/{name}", {"configure": "", "write": "", "read": ""})
            API.do("PUT", f"queues/{name}/q", {"durable": True})
            API.do("POST", f"exchanges/{name}/amq.default/publish", PUBLISH)
        assert len(findings()) == 6
        assert "Vhost 'a%FE' has a name that is not UTF-8" in ctl("diagnose", check=False)
        API.do("PUT", "users/monitor", {"password": "p", "tags": "monitoring"})
        assert not findings(Management(API.port, "monitor:p"))
        exported = API.get("definitions")
        ctl("backup", tmp_path)
    with Node(PORT) as node:
        node.wait()
        assert "are merged into" not in ctl("restore", tmp_path)
        assert sorted(row["messages"] for row in API.get("queues")) == [1, 1, 1]
        assert names("users")[:2] == ["a\ufffdFE", "a\ufffdFF"]
        for user in names("users")[:2]:
            assert [row["vhost"] for row in API.get("permissions") if row["user"] == user] == [user]
        vhosts = names("vhosts")
        shortened = "vhosts/" + urllib.parse.quote(vhosts[-1])
        API.do("DELETE", shortened)
        ctl("restore", "--vhost", "\ufffdFF" * 100, tmp_path)
        API.do("DELETE", shortened)
        API.do("POST", "definitions", exported)
        assert names("vhosts") == vhosts
        assert not findings()


def test_only_the_first_hundred_objects_are_named():
    policies = [{"name": str(number), "pattern": "x",
                 "definition": {"dead-letter-routing-key": "k" * 256}} for number in range(102)]
    with Node(PORT) as node:
        node.wait()
        API.do("POST", "definitions/%2F", {"policies": policies})
        assert findings()[100:] == ["Further objects are invalid: 2."]


@pytest.fixture
def old_server():
    if released.LEVEL >= 5:
        pytest.skip("not applicable: the release refuses invalid names")
    try:
        return released.server()
    except released.HistoryIsMissing as missing:
        pytest.skip(str(missing))


def test_names_that_a_release_has_merged_are_reported(old_server, tmp_path):
    with Node(PORT, old_server) as node:
        node.wait()
        for name in "a%FE", "a%FF":
            API.do("PUT", f"vhosts/{name}")
        ctl("backup", tmp_path)
    with Node(PORT) as node:
        node.wait()
        assert "are merged into" in ctl("restore", tmp_path)


def test_the_super_streams_of_a_release(old_server, tmp_path):
    store = {"data_dir": tmp_path / "data"}
    with Node(PORT, old_server, store) as node:
        node.wait()
        for name, body in [("s" * 300, {}), ("a%0Ab", {}), ("%FF" * 100, {}),
                           ("key", {"binding-keys": "k" * 300}),
                           ("argument", {"arguments": {"k" * 300: 1}})]:
            API.do("PUT", f"stream/super-streams/%2F/{name}", {"partitions": 1} | body)
        API.do("PUT", "cluster-name", {"name": "n" * 5000})
    with Node(PORT, settings=store) as node:
        node.wait()
        ctl("enable_feature_flag", "all")
        assert len(findings()) == 6
        exported = API.get("definitions")
        ctl("backup", tmp_path / "backup")
        API.do("DELETE", "stream/super-streams/%2F/" + "%FF" * 100)
        API.do("POST", "definitions", API.get("definitions"))
        ctl("delete_super_stream", "s" * 300)
        assert len(names("queues")) == 3
    with Node(PORT) as node:
        node.wait()
        API.do("POST", "definitions/%2F", exported)
        imported = names("queues")
        assert len([row for row in API.get("bindings") if row["source"]]) == len(imported) == 5
        assert not findings()
        assert API.ask("POST", "definitions/%2F", {"queues": [{"name": "q" * 300}]}).status == 400
    with Node(PORT) as node:
        node.wait()
        ctl("restore", tmp_path / "backup")
        assert names("queues") == imported
