"""Measures the CPU time that MQTT subscribers cost three nodes: a hub, and a fleet of devices.

  build/venv/bin/python tests/bench/mqtt_subscribers.py

The hub sends one SUBSCRIBE for each of 2,000 retained topics, and then a ping. The 3,000 devices
connect at once: first after their connections have closed, and then while those are still open.
Each has a will, subscribes to its commands, and publishes its retained status. Fails if the nodes
together exceed a target.
"""

import argparse
import contextlib
import resource
import sys
import time
from collections.abc import Iterator

import import_paths
import mqtt_peer as mqtt
from mqtt_cluster import MqttCluster
from mqtt_sessions import cpu_seconds

NODES = 3
CPU_SECONDS_PER_THOUSAND = 1.0


class Meter:
    def __init__(self, cluster: MqttCluster) -> None:
        self.pids = [node["pid"] for node in cluster.status()]
        self.missed: list[str] = []

    def cpu(self) -> float:
        return sum(cpu_seconds(pid) for pid in self.pids)

    def wait_until_idle(self) -> None:
        for _ in range(100):
            before = self.cpu()
            time.sleep(0.3)
            if self.cpu() - before < 0.04:
                return
        sys.exit("the nodes did not become idle")

    @contextlib.contextmanager
    def measure(self, count: int, what: str) -> Iterator[None]:
        self.wait_until_idle()
        began, before = time.monotonic(), self.cpu()
        yield
        cpu, target = self.cpu() - before, count / 1000 * CPU_SECONDS_PER_THOUSAND
        print(f"{count} {what}: {time.monotonic() - began:.2f} s, and {cpu:.2f} s of CPU "
              f"(target {target:.1f})", flush=True)
        if cpu > target:
            self.missed.append(what)


def measure_hub(cluster: MqttCluster, meter: Meter, count: int) -> None:
    topics = [f"home/device{number}/state" for number in range(count)]
    publisher, hub = (mqtt.Peer(cluster.mqtt_address(node), version=4) for node in (1, 2))
    publisher.connect("publisher")
    publisher.send(b"".join(publisher.publish_packet(one, b"on", 1, retain=True) for one in topics))
    for _ in topics:
        publisher.expect(mqtt.PUBACK)
    publisher.disconnect()
    hub.connect("hub")
    requests = b"".join(hub.subscribe_packet(topic, qos=0) for topic in topics)
    with meter.measure(count, "single SUBSCRIBEs"):
        hub.send(requests + mqtt.packet(mqtt.PINGREQ))
        answers = [hub.read() for _ in range(2 * count + 1)]
    assert sum(one.reasons == [0] for one in answers) == count
    assert {one.topic for one in answers if one.retain} == set(topics)
    hub.disconnect()


def connect_fleet(cluster: MqttCluster, count: int, clean: bool) -> list[mqtt.Peer]:
    names = [f"{'clean' if clean else 'persistent'}{number}" for number in range(count)]
    fleet = {name: mqtt.Peer(cluster.mqtt_address(1 + number % NODES), version=4)
             for number, name in enumerate(names)}
    for name, device in fleet.items():
        will = mqtt.Will(f"{name}/status", b"offline", qos=1, retain=True)
        device.send(device.connect_packet(name, clean=clean, will=will))
    for name, device in fleet.items():
        assert device.expect(mqtt.CONNACK).reason == 0
        device.send(device.subscribe_packet(f"{name}/commands/#") +
                    device.publish_packet(f"{name}/status", b"online", 1, retain=True))
    for device in fleet.values():
        assert device.expect(mqtt.SUBACK).reasons == [1]
        device.expect(mqtt.PUBACK)
    return list(fleet.values())


def measure_fleet(cluster: MqttCluster, meter: Meter, count: int, clean: bool) -> None:
    devices = f"devices with {'clean' if clean else 'persistent'} sessions"
    for device in connect_fleet(cluster, count, clean):
        device.socket.close()
    with meter.measure(count, f"{devices} return"):
        replaced = connect_fleet(cluster, count, clean)
    with meter.measure(count, f"{devices} replace their connections"):
        fleet = connect_fleet(cluster, count, clean)
    for device in replaced + fleet:
        device.socket.close()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--subscriptions", type=int, default=2_000)
    parser.add_argument("--devices", type=int, default=3_000)
    options = parser.parse_args()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    with MqttCluster(nodes=NODES) as cluster:
        meter = Meter(cluster)
        measure_hub(cluster, meter, options.subscriptions)
        for clean in (True, False):
            measure_fleet(cluster, meter, options.devices, clean)
        if meter.missed:
            sys.exit(f"a target is missed: {', '.join(meter.missed)}")


if __name__ == "__main__":
    main()
