"""Kafka's clients inside and outside Compose and Kubernetes, at the same time.

    python -m pytest tests/cluster/containers/kafka_containers_long.py -k compose
    WARREN_TEST_KUBERNETES_IMAGE=NAME:TAG \\
        python -m pytest tests/cluster/containers/kafka_containers_long.py -k kubernetes

The tests for Kubernetes use new namespaces of the cluster that kubectl points at, one at a time.
This machine must reach the node ports 30920 to 30922 of its machines.
"""

import json
import os
import shutil
import ssl
import struct
import subprocess

import pytest
import timing
import tools
from confluent_kafka import Consumer, Producer
from helm_long import CHART, await_nodes, create_login, helm, image
from kafka_client import METADATA, KafkaClient
from kafka_peer import Codec, Cursor
from namespace import Namespace
from warren_cluster import wait_until

# The image has no Kafka client. Its shell sends the requests, and prints the answers as hex.
EXCHANGE = ('exec 3<>/dev/tcp/$0/$1; for frame in "${@:2}"; do printf "$frame" >&3; '
            'size=$(dd bs=1 count=4 status=none <&3 | od -An -tx1 | tr -d " \\n"); '
            'answer=$(dd bs=1 count=$((16#$size)) status=none <&3 | od -An -v -tx1); done; '
            'echo "$answer"')


def frame(key, version, body):
    payload = struct.pack(">hhih", key, version, 1, -1) + body
    return "".join(f"\\x{byte:02x}" for byte in struct.pack(">i", len(payload)) + payload)


def brokers_seen_from_inside(run, host, login):
    """`run` executes a command in a container."""
    plain = "\0".join(["", *login]).encode()
    answer = run("bash", "-c", EXCHANGE, host, "9092", frame(17, 1, b"\0\5PLAIN"),
                 frame(36, 0, struct.pack(">i", len(plain)) + plain), frame(3, 1, bytes(4)))
    metadata = Codec(1, False).decode_struct(METADATA.response, Cursor(bytes.fromhex(answer)[4:]))
    return {(one.host, one.port) for one in metadata.brokers}


def check_inside(run, bootstrap, hosts, login):
    addresses = {(host, 9092) for host in hosts}
    for host in (bootstrap, *hosts):
        wait_until(lambda host=host: brokers_seen_from_inside(run, host, login) == addresses,
                   what=f"all brokers through {host}")


def check_outside(addresses, login, topic, ca=None):
    """A real client starts at one node, and must reach the leaders of all partitions."""
    host, port = min(addresses)
    with KafkaClient((host, port), ca and ssl.create_default_context(cadata=ca)) as client:
        client.log_in(*login)
        wait_until(lambda: client.brokers() == addresses, what=f"the brokers {addresses}")
        client.create_topic(topic, 12)
    settings = {"bootstrap.servers": f"{host}:{port}", "sasl.mechanism": "PLAIN",
                "sasl.username": login[0], "sasl.password": login[1],
                "security.protocol": "SASL_SSL" if ca else "SASL_PLAINTEXT",
                **({"ssl.ca.pem": ca} if ca else {})}
    producer = Producer(settings)
    for partition in range(12):
        producer.produce(topic, b"hello", partition=partition)
    assert producer.flush(timing.HANG_S) == 0
    consumer = Consumer(settings | {"group.id": topic, "auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    received = consumer.consume(12, timing.HANG_S)
    consumer.close()
    assert sorted((one.partition(), one.value()) for one in received) == [
        (partition, b"hello") for partition in range(12)]


def test_compose_serves_the_host_and_its_network(compose):
    ports = compose.add_overlays(["tls.yaml", "kafka.yaml", "kafka-tls.yaml"],
                                 ["AMQPS", "HTTPS", "KAFKA", "KAFKA_TLS"])
    compose.up()
    compose.await_serving()

    def run(*command):
        return compose.docker("exec", compose.container(1), *command)

    login = ("guest", "guest")
    check_inside(run, "warren-2", ["warren-1", "warren-2", "warren-3"], login)
    check_outside({("localhost", port) for port in ports["KAFKA"].values()}, login, "plain")
    check_outside({("localhost", port) for port in ports["KAFKA_TLS"].values()}, login, "encrypted",
                  run("cat", "/etc/warren-tls/server/ca.crt"))


def install_chart(space, _):
    helm(space, "install", "warren", CHART, values=image() | {
        "protocols": ["kafka"], "kafka": {"external": {"type": "NodePort"}},
        "networkPolicy": {"enabled": True,
                          "clients": [{"podSelector": {}}, {"ipBlock": {"cidr": "0.0.0.0/0"}}]}})


def install_manifests(space, folder):
    for name in ("kubernetes", "kubernetes-kafka"):
        shutil.copytree(tools.ROOT / "deploy" / name, folder / name)
    repository, tag = os.environ["WARREN_TEST_KUBERNETES_IMAGE"].rsplit(":", 1)
    less_cpu = [{"op": "replace", "value": "50m",
                 "path": "/spec/template/spec/containers/0/resources/requests/cpu"}]
    (folder / "kustomization.yaml").write_text(json.dumps({
        "resources": ["kubernetes"],
        "components": ["kubernetes-kafka", "kubernetes-kafka/external"],
        "images": [{"name": "warren", "newName": repository, "newTag": tag}],
        "patches": [{"target": {"kind": "StatefulSet"}, "patch": json.dumps(less_cpu)}]}))
    space.kubectl("apply", "--filename", "-",
                  given=subprocess.check_output([*tools.kustomize_command(), folder]))


@pytest.mark.parametrize("install", [install_chart, install_manifests])
def test_kubernetes_serves_its_pods_and_the_outside(install, tmp_path):
    with Namespace() as space:
        create_login(space, "warren")
        install(space, tmp_path)
        await_nodes(space, "warren", 3)
        check_inside(lambda *command: space.kubectl("exec", "warren-0", "--", *command), "warren",
                     [f"warren-{i}.warren-nodes.{space.name}.svc" for i in range(3)], space.login)
        check_outside({(space.get("pod", f"warren-{i}")["status"]["hostIP"], 30920 + i)
                       for i in range(3)}, space.login, "orders")
