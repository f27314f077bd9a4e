"""The addresses that change things: Warren has all of RabbitMQ 4.2's reference, and answers a
script with the same statuses."""

import re
from collections.abc import Iterator

import pytest
from management import Management
from one_node import Node
from port_blocks import module_ports
from rabbitmq42 import RabbitMQ

PORT = module_ports()
METHODS = ("GET", "PUT", "DELETE", "POST")  # the columns of the reference
UPSTREAM = {"value": {"uri": "amqp://127.0.0.1:1"}}
SCRIPT = (
    ("PUT", "vhosts/script", {"description": "d", "tags": "a,b"}),
    ("PUT", "vhosts/script", {"default_queue_type": "quorum"}),
    ("POST", "vhosts/script/deletion/protection", None),
    ("DELETE", "vhosts/script", None),
    ("DELETE", "vhosts/script/deletion/protection", None),
    ("POST", "vhosts/none/deletion/protection", None),
    ("POST", "vhosts/script/start/NODE", None),
    ("POST", "vhosts/script", {}),
    ("OPTIONS", "vhosts/script", None),
    ("PUT", "global-parameters/script", {"value": {"a": 1}}),
    ("PUT", "global-parameters/script", {"value": [3]}),
    ("PUT", "global-parameters/script", {}),
    ("GET", "global-parameters/script", None),
    ("DELETE", "global-parameters/script", None),
    ("DELETE", "global-parameters/script", None),
    ("PUT", "parameters/federation-upstream/script/u", UPSTREAM),
    ("PUT", "parameters/federation-upstream/script/u", UPSTREAM),
    ("PUT", "parameters/federation-upstream/none/u", UPSTREAM),
    ("GET", "parameters/federation-upstream/script", None),
    ("DELETE", "parameters/federation-upstream/script/u", None),
    ("GET", "parameters/federation-upstream/script/u", None),
    ("PUT", "parameters/shovel/script/s", {"value": {}}),
    ("PUT", "parameters/vhost-limits/script/limits", {"value": {"max-connections": 5}}),
    ("PUT", "parameters/vhost-limits/script/limits", {"value": {"max-queues": 7}}),
    ("GET", "vhost-limits/script", None),
    ("PUT", "policies/script/p", {"pattern": "z", "definition": {"max-length": 5}}),
    ("GET", "parameters/policy/script", None),
    ("GET", "parameters/none", None),
    ("GET", "parameters/shovel/none", None),
    ("GET", "policies/none", None),
    ("GET", "vhost-limits/none", None),
    ("GET", "user-limits/none", None),
    ("GET", "users/none/topic-permissions", None),
    ("PUT", "users/script", {"password": "p", "tags": "", "limits": {"max-channels": 2}}),
    ("GET", "user-limits/script", None),
    ("POST", "users/bulk-delete", {"users": ["script", "none"]}),
    ("POST", "users/bulk-delete", {}),
    ("GET", "users/script", None),
    ("PUT", "cluster-name", {}),
    ("PUT", "queues/script/q", {"durable": True}),
    ("POST", "queues/script/q/actions", {"action": "dance"}),
    ("POST", "queues/script/none/actions", {"action": "sync"}),
    ("POST", "queues/quorum/script/q/replicas/add", {"node": "NODE"}),
    ("POST", "rebalance/queues", {}),
    ("GET", "auth", None),
    ("GET", "federation-links/script", None),
    ("DELETE", "vhosts/script", None))


@pytest.fixture(scope="module")
def warren() -> Iterator[Management]:
    with Node(PORT) as node:
        node.wait()
        yield Management(PORT + 1)


def played(broker: Management) -> list[tuple[object, ...]]:
    node = broker.get("overview")["node"]
    answers = []
    for method, path, body in SCRIPT:
        answer = broker.ask(method, path.replace("NODE", node),
                            {"node": node} if body == {"node": "NODE"} else body)
        answers.append((method, path, answer.status, answer.status == 200 and answer.body))
    return answers


def test_a_script_gets_the_same_answers(warren: Management, rabbit: RabbitMQ) -> None:
    assert played(warren) == played(Management(rabbit.port + 10000))


def test_every_address_and_method_of_the_reference_is_taken(warren: Management,
                                                            rabbit: RabbitMQ) -> None:
    ours = [(re.sub(r":\w+", "[^/]+", path), methods.split()) for path, methods in
            re.findall(r"<code>(/api/.*?)</code></td><td>(.*?)<", warren.get(""))]
    theirs = []
    for row in re.findall(r"<tr>(.*?)</tr>", Management(rabbit.port + 10000).get("index.html"),
                          re.DOTALL):
        cells = re.findall(r"<td[^>]*>(.*?)</td>", row, re.DOTALL)
        if len(cells) > 4:
            theirs += [(method, path.rstrip("/"))
                       for method, mark in zip(METHODS, cells[:4], strict=True)
                       for path in re.findall(r"/api/[\w/-]+", re.sub("</?i>", "", cells[4]))
                       if mark.strip()]
    assert len(theirs) > 130
    assert [(method, path) for method, path in theirs
            if not any(method in methods and re.fullmatch(pattern, path)
                       for pattern, methods in ours)] == []


def test_a_cluster_is_renamed(warren: Management) -> None:
    warren.do("PUT", "cluster-name", {"name": "burrow"})
    assert warren.get("cluster-name") == {"name": "burrow"}
    assert warren.get("global-parameters/cluster_name")["value"] == "burrow"
    warren.do("DELETE", "global-parameters/cluster_name")
    assert warren.get("cluster-name") == {"name": "warren@127.0.0.1"}


def test_a_hash_logs_in_a_user_who_is_listed_without_permissions(warren: Management) -> None:
    warren.do("PUT", "users/lone", {"password_hash": warren.get("auth/hash_password/p")["ok"],
                                    "tags": "management"})
    assert Management(warren.port, "lone:p").get("whoami")["name"] == "lone"
    assert [row["name"] for row in warren.get("users/without-permissions")] == ["lone"]


def test_parameters_are_for_policy_makers_of_their_vhost(warren: Management) -> None:
    for tag in ("monitoring", "policymaker"):
        warren.do("PUT", f"users/{tag}", {"password": "p", "tags": tag})
    for vhost in ("own", "other"):
        warren.do("PUT", f"vhosts/{vhost}")
        warren.do("PUT", f"parameters/federation-upstream/{vhost}/u", UPSTREAM)
    warren.do("PUT", "permissions/own/policymaker", {"configure": "", "write": "", "read": ""})
    maker = Management(warren.port, "policymaker:p")
    assert [row["vhost"] for row in maker.get("parameters")] == ["own"]
    assert Management(warren.port, "monitoring:p").ask("GET", "parameters").status == 401
    for path in ("federation-upstream/other/u", "vhost-limits/own/limits", "operator_policy/own/o"):
        for method in ("PUT", "DELETE"):
            assert maker.ask(method, f"parameters/{path}", {"value": {}}).status == 401, path
    assert warren.ask("PUT", "parameters/warren-internal//x", {"value": 1}).status == 400
    for tag in ("monitoring", "policymaker"):
        warren.do("DELETE", f"users/{tag}")
