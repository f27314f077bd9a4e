"""Runs Warren with RabbitMQ's Cluster Operator and Messaging Topology Operator, which must be
installed in the cluster that kubectl points at. The tests share a namespace, and run in order.

    WARREN_TEST_KUBERNETES_IMAGE=NAME:TAG python -m pytest tests/manual/operators_page_long.py
"""

import base64
import json
import os
import ssl

import pika
import pytest
from certificates import Authority
from namespace import LIMIT_S, Namespace
from one_host import OneHost, local_shell
from steps import Run, block
from warren_cluster import wait_until

PAGE = "install/operators.md"
POD = "mq-server-0"
# The defaults reserve a core for each pod, and delay each start by 30 seconds.
SMALL = "  delayStartSeconds: 0\n  resources: {requests: {cpu: 50m}, limits: {memory: 1Gi}}\n"
SHOP = {"vhost": "shop"}
TOPOLOGY = {
    "Vhost/shop": {"name": "shop", "tags": ["retail"], "defaultQueueType": "quorum",
                   "limits": {"connections": 50, "queues": 40}},
    "User/anna": {"tags": ["management"], "importCredentialsSecret": {"name": "anna"},
                  "limits": {"connections": 10, "channels": 20}},
    "Permission/anna": SHOP | {"user": "anna",
                               "permissions": {"configure": ".*", "write": ".*", "read": ".*"}},
    "TopicPermission/anna": SHOP | {
        "user": "anna", "permissions": {"exchange": "events", "write": "^order", "read": ".*"}},
    "Exchange/events": SHOP | {"name": "events", "type": "topic", "durable": True},
    "Exchange/audit": SHOP | {"name": "audit", "type": "headers", "durable": True},
    "Queue/orders": SHOP | {"name": "orders", "type": "quorum", "durable": True,
                            "deleteIfUnused": True, "arguments": {"x-max-length": 1000000}},
    "Queue/copies": SHOP | {"name": "copies", "durable": True},
    "Queue/moved": SHOP | {"name": "moved", "type": "classic", "durable": True},
    "Queue/history": SHOP | {"name": "history", "type": "stream", "durable": True},
    "Binding/orders": SHOP | {"source": "events", "destination": "orders",
                              "destinationType": "queue", "routingKey": "order.#"},
    "Binding/audit": SHOP | {"source": "events", "destination": "audit",
                             "destinationType": "exchange", "routingKey": "#"},
    "Binding/copies": SHOP | {"source": "audit", "destination": "copies",
                              "destinationType": "queue",
                              "arguments": {"x-match": "all", "level": 3}},
    "Policy/expiry": SHOP | {"name": "expiry", "pattern": "^orders$", "applyTo": "quorum_queues",
                             "definition": {"message-ttl": 86400000}},
    "OperatorPolicy/cap": SHOP | {"name": "cap", "pattern": "^copies$", "applyTo": "queues",
                                  "definition": {"max-length": 500}},
    "Shovel/move": SHOP | {"name": "move", "uriSecret": {"name": "uris"}, "srcQueue": "copies",
                           "destQueue": "moved"},
    "SuperStream/clicks": SHOP | {"name": "clicks", "partitions": 2},
}


@pytest.fixture(scope="module")
def space(tmp_path_factory):
    folder = tmp_path_factory.mktemp("operators")
    (folder / "cluster.yaml").write_text(block(PAGE, "yaml").replace(
        "registry.example/warren:0.6.0", os.environ["WARREN_TEST_KUBERNETES_IMAGE"]) + SMALL)
    with Namespace() as space:
        host = OneHost(local_shell(LIMIT_S, cwd=folder), {"messaging": space.name})
        host.follow(PAGE, [Run(1, "apply"), Run(1, "wait"), Run(1, "list_members")])
        secret = space.get("secret", "mq-default-user")["data"]
        space.login = tuple(base64.b64decode(secret[key]).decode()
                            for key in ("username", "password"))
        space.fill(POD)
        yield space
        space.kubectl("delete", "rabbitmqcluster", "mq")


def change(space, **spec):
    space.kubectl("patch", "rabbitmqcluster", "mq", "--type", "merge", "--patch",
                  json.dumps({"spec": spec}))


def pod_ids(space):
    return {pod["metadata"]["uid"] for pod in space.get("pods")["items"]}


def await_reconciled(space, nodes, replaced=frozenset()):
    """The operator removes these annotations when its commands in the pods have succeeded."""
    def is_done():
        cluster, stateful, plugins = space.get(
            "rabbitmqcluster/mq", "statefulset/mq-server", "configmap/mq-plugins-conf")["items"]
        pending = any(f"rabbitmq.com/{key}" in one["metadata"].get("annotations", {})
                      for one, key in ((cluster, "queueRebalanceNeededAt"), (stateful, "createdAt"),
                                       (plugins, "pluginsUpdatedAt")))
        conditions = {one["type"]: one["status"] for one in cluster["status"]["conditions"]}
        return (not pending and not replaced & pod_ids(space)
                and cluster["status"].get("observedGeneration") == cluster["metadata"]["generation"]
                and conditions["ReconcileSuccess"] == "True"
                and stateful["status"].get("readyReplicas") == nodes
                and space.members(POD) == ["running"] * nodes and cluster)

    return wait_until(is_done, LIMIT_S, 3, "the operator")


def test_create(space):
    cluster = await_reconciled(space, 3)
    assert cluster["metadata"]["annotations"]["rabbitmq.com/version"].startswith("4.")
    wait_until(lambda: space.get("rabbitmqcluster", "mq")["status"].get("quorumStatus") == "ok",
               LIMIT_S, 3)
    assert [row["user"] for row in space.rows(POD, "list_users")] == [space.login[0]]


def topology_objects():
    for name, spec in TOPOLOGY.items():
        kind, _, name = name.partition("/")
        yield {"apiVersion": f"rabbitmq.com/{'v1alpha1' if kind == 'SuperStream' else 'v1beta1'}",
               "kind": kind, "metadata": {"name": name},
               "spec": spec | {"rabbitmqClusterReference": {"name": "mq"}}}


def secret(name, **data):
    return {"apiVersion": "v1", "kind": "Secret", "stringData": data,
            "metadata": {"name": name, "labels": {"rabbitmq.com/topology-operator": "true"}}}


def test_declare_use_and_delete_a_topology(space, monkeypatch):
    uri = "amqp://anna:her-password@mq/shop"
    space.apply(secret("anna", username="anna", password="her-password"),
                secret("uris", srcUri=uri, destUri=uri), *topology_objects())
    names = [name.lower().replace("/", ".rabbitmq.com/") for name in TOPOLOGY]
    space.kubectl("wait", "--for=condition=Ready", *names, "--timeout=5m", limit_s=LIMIT_S)

    monkeypatch.setattr(space, "login", ("anna", "her-password"))
    with space.channel(POD, "shop") as channel:
        properties = pika.BasicProperties(headers={"level": 3})
        channel.basic_publish("events", "order.new", b"1", properties)
        assert channel.basic_get("orders", auto_ack=True)[2] == b"1"
        assert wait_until(lambda: channel.basic_get("moved", auto_ack=True)[2], 120, 1) == b"1"
        with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="403"):
            channel.basic_publish("events", "refund", b"2")

    def queues():
        return {row["name"]: (row["type"], row["policy"] or row["operator_policy"] or "") for row in
                space.rows(POD, "list_queues", "-p", "shop", "name", "type", "policy",
                           "operator_policy")}

    expected = {"orders": ("quorum", "expiry"), "copies": ("quorum", "cap"),
                "moved": ("classic", ""), "history": ("stream", ""),
                "clicks-0": ("stream", ""), "clicks-1": ("stream", "")}
    wait_until(lambda: queues() == expected, 120, 2)

    space.kubectl("delete", *(name for name in names if name.startswith(("binding", "shovel"))))
    sources = {row["source_name"] for row in space.rows(POD, "list_bindings", "-p", "shop")}
    assert sources == {"", "clicks"}
    space.kubectl("delete", "--ignore-not-found", *names[2:])
    wait_until(lambda: not queues(), 120, 2)
    assert not space.rows(POD, "list_policies", "-p", "shop")
    space.kubectl("delete", *names[:2])
    assert [row["name"] for row in space.rows(POD, "list_vhosts")] == ["/"]
    assert len(space.rows(POD, "list_users")) == 1


def test_reconfigure(space):
    before = pod_ids(space)
    change(space, rabbitmq={"additionalConfig": "vm_memory_high_watermark.absolute = 300MiB\n",
                            "additionalPlugins": ["rabbitmq_mqtt", "rabbitmq_shovel"]})
    await_reconciled(space, 3, before)
    assert space.rows(POD, "status")["vm_memory_high_watermark_limit"] == 300 << 20
    space.kubectl("exec", POD, "--", "rabbitmq-diagnostics", "check_port_listener", "1883")
    space.check_messages(POD)


def test_restart_with_the_older_startup_probe(space):
    before = pod_ids(space)
    space.kubectl("annotate", "rabbitmqcluster", "mq", "rabbitmq.com/legacy-startup-probe=true")
    await_reconciled(space, 3, before)
    assert "exec" in space.get("pod", POD)["spec"]["containers"][0]["startupProbe"]
    space.check_messages(POD)


def test_scale_up(space):
    change(space, replicas=5)
    await_reconciled(space, 5)
    wait_until(lambda: all(row["copies"] for row in space.rows(POD, "list_members")), LIMIT_S, 3)
    space.check_messages("mq-server-4")


def test_scale_to_zero_and_back(space):
    change(space, replicas=0)
    wait_until(lambda: not pod_ids(space), LIMIT_S, 3, "all pods to end")
    change(space, replicas=5)
    await_reconciled(space, 5)
    space.check_messages(POD)


def test_a_single_node_with_only_tls(tmp_path):
    authority = Authority(tmp_path)
    with Namespace() as space:
        pair = authority.issue("mq", ["localhost", f"mq.{space.name}.svc",
                                      f"{POD}.mq-nodes.{space.name}.svc"])
        space.apply(secret("tls", **{"tls.crt": pair.certfile.read_text(),
                                     "tls.key": pair.keyfile.read_text(),
                                     "ca.crt": authority.cacertfile.read_text()}))
        cluster = block(PAGE, "yaml").replace("replicas: 3", "replicas: 1").replace(
            "registry.example/warren:0.6.0", os.environ["WARREN_TEST_KUBERNETES_IMAGE"])
        tls = "  tls: {secretName: tls, caSecretName: tls, disableNonTLSListeners: true}\n"
        space.kubectl("apply", "--filename", "-", given=(cluster + SMALL + tls).encode())
        space.kubectl("wait", "--for=condition=AllReplicasReady", "rabbitmqcluster/mq",
                      "--timeout=5m", limit_s=LIMIT_S)
        assert "rabbitmq.com/version" in await_reconciled(space, 1)["metadata"]["annotations"]
        with space.forward(POD, 5671) as port:
            ssl.get_server_certificate(("127.0.0.1", port), ca_certs=str(authority.cacertfile))
        listeners = space.rows(POD, "listeners")["listeners"]
        assert {one["port"] for one in listeners} == {5671, 15671, 15691, 25672}
        space.kubectl("delete", "rabbitmqcluster", "mq")  # or the namespace takes minutes to end
