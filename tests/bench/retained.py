"""A million retained MQTT messages: their memory, and the time that a subscriber waits for them.

  build/venv/bin/python tests/bench/retained.py --topics 1000000

It first publishes as many messages to 1,000 topics, so that the node's caches and write buffers do
not count as memory of the topics. Fails if a topic takes more than 150 bytes, or is missing.
"""

import argparse
import time

import import_paths
from mqtt_cluster import MqttCluster
from mqtt_peer import PUBLISH, Peer

BATCH, SITES, MAX_BYTES = 1000, 100, 150


def topic(number: int) -> str:
    return f"fleet/site{number % SITES:02}/device{number:09}/temperature"


def connect(cluster: MqttCluster) -> Peer:
    peer = Peer(cluster.mqtt_address(1))
    assert peer.connect().reason == 0
    return peer


def publish(cluster: MqttCluster, messages: int, topics: int) -> None:
    peer = connect(cluster)
    for first in range(0, messages, BATCH):
        *names, last = (topic(number % topics) for number in range(first, first + BATCH))
        peer.send(b"".join(peer.publish_packet(name, bytes(64), retain=True) for name in names))
        assert peer.publish(last, bytes(64), retain=True) < 0x80
    peer.disconnect()


def resident(cluster: MqttCluster) -> int:
    return max(int(row["mem_used"]) for row in cluster.http(1, "/api/nodes"))


def subscribe(cluster: MqttCluster, topic_filter: str, expected: int) -> None:
    peer = connect(cluster)
    began = time.monotonic()
    peer.subscribe(topic_filter, qos=0)
    assert len({peer.expect(PUBLISH).topic for _ in range(expected)}) == expected
    print(f"{topic_filter}: {expected} messages in {(time.monotonic() - began) * 1000:.0f} ms")
    peer.disconnect()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--topics", type=int, default=1_000_000, help="a multiple of 1000")
    parser.add_argument("--nodes", type=int, default=3)
    options = parser.parse_args()
    with MqttCluster(nodes=options.nodes) as cluster:
        empty = resident(cluster)
        publish(cluster, options.topics, BATCH)
        warm = resident(cluster)
        publish(cluster, options.topics, options.topics)
        each = (resident(cluster) - warm) // options.topics
        print(f"resident: {empty >> 20} MiB empty, {warm >> 20} MiB with {BATCH} topics, and "
              f"{each} bytes more for each of {options.topics} topics of {len(topic(0))} bytes")
        began = time.monotonic()
        cluster.restart()
        cluster.wait_for_leaders(1)
        print(f"restarted in {time.monotonic() - began:.1f} s, with "
              f"{(resident(cluster) - empty) // options.topics} bytes for each topic above empty")
        subscribe(cluster, topic(7), 1)
        subscribe(cluster, f"fleet/+/device{options.topics - 1:09}/#", 1)
        subscribe(cluster, "fleet/site07/#", options.topics // SITES)
        subscribe(cluster, "#", options.topics)
        assert each <= MAX_BYTES


if __name__ == "__main__":
    main()
