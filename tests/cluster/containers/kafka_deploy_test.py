"""Kafka's listeners in the chart and the manifests, without Kubernetes: the objects fit each other,
and a node that starts with them advertises addresses that lead to its pod."""

import re
import shutil
import subprocess

import pytest
import tools
from helm_test import TLS, helm
from helm_test import render as render
from kafka_client import KafkaClient
from manifests_test import config_of
from manifests_test import decode as decode
from one_node import Node
from port_blocks import reserve_ports
from warren_cluster import wait_until

KAFKA = {"protocols": ["kafka"]}
NODE_PORTS = {"kafka": {"external": {"type": "NodePort"}}}
POD_FIELDS = {"metadata.name": "warren-1", "metadata.namespace": "shop",
              "status.hostIP": "192.0.2.7", "metadata.labels['apps.kubernetes.io/pod-index']": "1"}


def container_of(objects):
    return objects["StatefulSet/warren"]["spec"]["template"]["spec"]["containers"][0]


def ports_of(objects, service):
    """The container's ports that the Service leads to."""
    named = {port["name"]: port["containerPort"] for port in container_of(objects)["ports"]}
    return {named[port["targetPort"]] for port in objects[f"Service/{service}"]["spec"]["ports"]}


def variables_in_the_second_pod(objects):
    """As in Kubernetes, a variable can only use earlier ones."""
    values = {}
    for one in container_of(objects)["env"]:
        if "value" in one:
            values[one["name"]] = re.sub(r"\$\((\w+)\)", lambda name: values[name[1]], one["value"])
        elif "fieldRef" in one["valueFrom"]:
            values[one["name"]] = POD_FIELDS.get(one["valueFrom"]["fieldRef"]["fieldPath"], "")
    return values


def check_advertised_addresses(objects, folder):
    port = reserve_ports()
    local = {"9092": f"127.0.0.1:{port + 3}", "9094": f"127.0.0.1:{port + 4}"}
    config = folder / "warren.conf"
    config.write_text("".join(f"{key} = {local.get(value, value)}\n"
                              for key, value in config_of(objects)[1].items() if "kafka" in key))
    variables = {name: local.get(value, value)
                 for name, value in variables_in_the_second_pod(objects).items()
                 if "KAFKA" in name or not name.startswith("WARREN_")}
    with Node(port, environment=variables | {"WARREN_CONFIG": str(config)}) as node:
        node.wait()
        for listener, address in ((port + 3, ("warren-1.warren-nodes.shop.svc", port + 3)),
                                  (port + 4, ("192.0.2.7", 30921))):
            with KafkaClient(("127.0.0.1", listener)) as client:
                wait_until(lambda c=client, a=address: c.brokers() == {a}, what=str(address))
    service = objects["Service/warren-1-kafka"]["spec"]
    assert service["selector"]["statefulset.kubernetes.io/pod-name"] == "warren-1"
    assert [one["nodePort"] for one in service["ports"]] == [30921]
    assert ports_of(objects, "warren-1-kafka") == {9094}
    assert 9092 in ports_of(objects, "warren") & ports_of(objects, "warren-nodes")


def overlay(decode, folder, base, *components):  # noqa: F811
    for name in ("kubernetes", "kubernetes-tls", "kubernetes-kafka"):
        shutil.copytree(tools.ROOT / "deploy" / name, folder / name)
    (folder / "kustomization.yaml").write_text(
        f"resources: [{base}]\ncomponents: [{', '.join(components)}]\n")
    code, report, objects = decode(
        subprocess.check_output([*tools.kustomize_command(), folder], text=True))
    assert code == 0, report
    return objects


def test_the_chart_advertises_each_pod_inside_and_outside(render, tmp_path):  # noqa: F811
    objects = render(KAFKA | NODE_PORTS, "warren", "--namespace", "shop")
    check_advertised_addresses(objects, tmp_path)


def test_the_manifests_advertise_each_pod_inside_and_outside(decode, tmp_path):  # noqa: F811
    check_advertised_addresses(
        overlay(decode, tmp_path, "kubernetes", "kubernetes-kafka", "kubernetes-kafka/external"),
        tmp_path)


def test_the_manifests_add_tls(decode, tmp_path):  # noqa: F811
    objects = overlay(decode, tmp_path, "kubernetes-tls",
                      "kubernetes-kafka", "kubernetes-kafka/tls")
    assert variables_in_the_second_pod(objects)["WARREN_KAFKA_LISTENERS_SSL_DEFAULT"] == "9093"
    assert {9092, 9093} <= ports_of(objects, "warren") & ports_of(objects, "warren-nodes")


def test_load_balancers_get_tls_and_scale_without_a_restart(render):  # noqa: F811
    values = KAFKA | {
        "tls": {"clients": TLS["clients"] | {"closePlainPorts": True}},
        "networkPolicy": {"enabled": True},
        "kafka": {"external": {"type": "LoadBalancer", "host": "$(POD_NAME).example.com",
                               "annotations": {"hostname": "$(POD_NAME).example.com"}}}}
    three, five = (render(values | {"replicas": count}, "warren", "--no-hooks") for count in (3, 5))
    assert {key: value for key, value in config_of(three)[1].items() if "listeners" in key} == {
        "kafka.listeners.tcp": "none", "kafka.listeners.ssl.default": "9093",
        "kafka.listeners.ssl.external": "9094",
        "kafka.advertised_listeners.ssl.external": "$(POD_NAME).example.com:9094"}
    assert {port["port"] for rule in three["NetworkPolicy/warren"]["spec"]["ingress"]
            for port in rule.get("ports", [])} == {5671, 9093, 9094, 15671, 15692}
    assert five.keys() - three.keys() == {"Service/warren-3-kafka", "Service/warren-4-kafka"}
    assert five["Service/warren-4-kafka"]["metadata"]["annotations"] == {
        "hostname": "warren-4.example.com"}
    assert (three["StatefulSet/warren"]["spec"]["template"]
            == five["StatefulSet/warren"]["spec"]["template"])


@pytest.mark.parametrize(("values", "named"), [
    (NODE_PORTS, "among the protocols"),
    (KAFKA | NODE_PORTS | {"replicas": 11}, "up to 10 replicas"),
    (KAFKA | {"kafka": {"external": {"type": "LoadBalancer", "host": "example.com"}}}, "POD_NAME"),
    (KAFKA | {"kafka": {"external": {"firstNodePort": 30921}}}, "firstNodePort"),
    (KAFKA | {"kafka": {"external": {"type": "NodePort", "sourceRanges": ["192.0.2.0/24"]}}},
     "sourceRanges"),
])
def test_an_address_that_cannot_work_is_refused(values, named):
    done = helm(values, "template")
    assert done.returncode != 0 and named in done.stderr
