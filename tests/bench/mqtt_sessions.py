"""Measures many MQTT sessions on three nodes: memory and idle CPU, and then a node's failure.

  build/venv/bin/python tests/bench/mqtt_sessions.py --sessions 100000 --connected 15000

Each session has a will, a subscription and one waiting or delivered message. The connected clients
are spread over the nodes, and ping once a minute. Fails if a node exceeds the default memory
watermark or 5 % of a core, or if a will of the killed node's clients is repeated or later than 5 s.
"""

import argparse
import collections
import os
import pathlib
import resource
import signal
import sys
import time

import import_paths
import mqtt_peer as mqtt
from mqtt_cluster import MqttCluster

NODES, BATCH, PING_SECONDS = 3, 500, 60
MAX_CPU_PERCENT, MAX_MEMORY_MIB, MAX_WILL_SECONDS = 5, 384, 5
# An alarm would end the measurement. With a still higher watermark, the caches would not shrink.
WATERMARK = "vm_memory_high_watermark.absolute=512MiB"


def connect(cluster: MqttCluster, nodes: dict[int, int]) -> list[mqtt.Peer]:
    """Connects each numbered client to its node, all at the same time."""
    peers = [mqtt.Peer(cluster.mqtt_address(node), version=4) for node in nodes.values()]
    for number, peer in zip(nodes, peers, strict=True):
        will = mqtt.Will(f"devices/{number}/status", b"offline", qos=1)
        peer.send(peer.connect_packet(f"device-{number}", clean=False, keep_alive=600, will=will))
    for peer in peers:
        peer.connack = peer.expect(mqtt.CONNACK)
        assert peer.connack.reason == 0
    return peers


def create_sessions(cluster: MqttCluster, numbers: range, stay: bool) -> list[mqtt.Peer]:
    peers = connect(cluster, {number: 1 + number % NODES for number in numbers})
    topics = [f"devices/{number}/commands" for number in numbers]
    for topic, peer in zip(topics, peers, strict=True):
        peer.send(mqtt.packet(mqtt.SUBSCRIBE, b"\0\1" + mqtt.string(topic) + b"\1", 2))
    for peer in peers:
        assert peer.expect(mqtt.SUBACK).reasons == [1]
        if not stay:
            peer.send(mqtt.packet(mqtt.DISCONNECT))
    if not stay:
        for peer in peers:
            peer.wait_closed()
        peers = []
    publisher = mqtt.Peer(cluster.mqtt_address(1))
    publisher.connect()
    publisher.send(b"".join(publisher.publish_packet(topic, b"on", qos=1) for topic in topics))
    assert all(publisher.expect(mqtt.PUBACK).reason == 0 for _ in topics)
    publisher.disconnect()
    assert all(peer.receive().payload == b"on" for peer in peers)
    return peers


def cpu_seconds(pid: int) -> float:
    fields = pathlib.Path(f"/proc/{pid}/stat").read_text().split()
    return (int(fields[13]) + int(fields[14])) / os.sysconf("SC_CLK_TCK")


def ping_evenly(peers: list[mqtt.Peer], seconds: int) -> None:
    began = time.monotonic()
    for count, peer in enumerate(peers[:len(peers) * seconds // PING_SECONDS]):
        time.sleep(max(0, began + count * PING_SECONDS / len(peers) - time.monotonic()))
        peer.ping()


def measure_idle(cluster: MqttCluster, peers: list[mqtt.Peer]) -> bool:
    pids = [node["pid"] for node in cluster.status()]
    ping_evenly(peers, PING_SECONDS)  # snapshots of the new sessions are written meanwhile
    began, before = time.monotonic(), {pid: cpu_seconds(pid) for pid in pids}
    ping_evenly(peers, PING_SECONDS // 2)
    percent = 100 * max(cpu_seconds(pid) - before[pid] for pid in pids) / (time.monotonic() - began)
    node = max(cluster.http(1, "/api/nodes"), key=lambda row: row["mem_used"])
    print(f"a node uses at most {percent:.1f} % of a core, and {node['mem_used'] >> 20} of "
          f"{node['mem_limit'] >> 20} MiB", flush=True)
    return bool(percent <= MAX_CPU_PERCENT and node["mem_used"] <= MAX_MEMORY_MIB << 20)


def measure_kill(cluster: MqttCluster, victims: dict[int, mqtt.Peer]) -> bool:
    """Kills the last node, to which `victims` are connected."""
    watcher = mqtt.Peer(cluster.mqtt_address(1))
    watcher.connect()
    watcher.subscribe("devices/+/status", qos=0)
    os.kill(cluster.status()[-1]["pid"], signal.SIGKILL)
    began = time.monotonic()
    wills = collections.Counter(watcher.receive().topic for _ in victims)
    seconds = time.monotonic() - began
    print(f"{len(wills)} wills arrived within {seconds:.1f} s of the kill", flush=True)
    for peer in victims.values():
        peer.socket.close()
    began = time.monotonic()
    peers = connect(cluster, {number: 1 + number % (NODES - 1) for number in victims})
    print(f"their clients resumed on the other nodes in {time.monotonic() - began:.1f} s")
    assert all(peer.connack.session_present for peer in peers)
    for row in cluster.http(1, "/api/nodes")[:NODES - 1]:
        print(f"{row['name']} now uses {row['mem_used'] >> 20} MiB; alarm: {row['mem_alarm']}")
    # An alarm would block the last message.
    for node in range(1, NODES):
        cluster.ctl(node, "set_vm_memory_high_watermark", "absolute", "1GiB")
    watcher.publish("devices/last/status")
    assert watcher.receive().topic == "devices/last/status", "a will was repeated"
    assert wills == {f"devices/{number}/status": 1 for number in victims}
    return seconds <= MAX_WILL_SECONDS


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--sessions", type=int, default=100_000, help=f"a multiple of {BATCH}")
    parser.add_argument("--connected", type=int, default=15_000, help=f"a multiple of {BATCH}")
    options = parser.parse_args()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    connected = range(options.sessions - options.connected, options.sessions)
    with MqttCluster(nodes=NODES, settings=[WATERMARK]) as cluster:
        began = time.monotonic()
        peers = []
        for first in range(0, options.sessions, BATCH):
            peers += create_sessions(cluster, range(first, first + BATCH), first in connected)
            if (first + BATCH) % 10_000 == 0:
                print(f"{first + BATCH} sessions in {time.monotonic() - began:.0f} s", flush=True)
        is_light = measure_idle(cluster, peers)
        victims = {number: peer for number, peer in zip(connected, peers, strict=True)
                   if 1 + number % NODES == NODES}
        if not (measure_kill(cluster, victims) and is_light):
            sys.exit("a target is missed")


if __name__ == "__main__":
    main()
