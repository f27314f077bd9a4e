"""What one user or one failed node must not do to the other clients."""

import dataclasses
from collections.abc import Callable
from typing import Any

import kafka_client
import kafka_group_peer
from kafka_client import KafkaClient, one_partition
from kafka_cluster import KafkaCluster
from kafka_fetch_test import EPOCH_END, FETCH, LATEST, LIST_OFFSETS
from kafka_group_peer import COMMIT, JOIN, LIST, Member
from kafka_peer import BYTES, INT32, INT64, STRING, Api, KafkaPeer, record_batch
from kafka_restore_test import DELETE_RECORDS
from kafka_topic_requests import create, describe
from management import Management
from warren_cluster import wait_until

UNKNOWN, TIMED_OUT, DENIED, INVALID_ASSIGNMENT = 3, 7, 29, 39
PRODUCE_8 = dataclasses.replace(kafka_client.PRODUCE, response=[
    kafka_client.by_topic(kafka_client.ERROR, ("offset", INT64), ("time", INT64), ("start", INT64),
                          ("records", [("index", INT32), ("message", STRING)]),
                          ("message", STRING)), kafka_client.THROTTLE])
PARTITION_REQUESTS: dict[str, tuple[Api, int, dict[str, Any]]] = {
    "Produce": (PRODUCE_8, 8, {"records": record_batch([b"value"])}),
    "Fetch": (FETCH, 12, {}),
    "ListOffsets": (LIST_OFFSETS, 6, {"time": LATEST}),
    "OffsetForLeaderEpoch": (EPOCH_END, 4, {}),
    "DeleteRecords": (DELETE_RECORDS, 1, {}),
    "OffsetCommit": (COMMIT, 8, {}),
}


def test_no_request_reveals_whether_a_forbidden_topic_exists(
        api: Management, peer: Callable[..., KafkaPeer], topic: str, name: str) -> None:
    mine = rf"^({name}-\d+|{name}\.group:kafka-group)$"
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": ""})
    api.do("PUT", f"permissions/%2f/{name}", dict.fromkeys(("configure", "write", "read"), mine))
    user = peer(user=name, password="secret")
    for title, (request, version, fields) in PARTITION_REQUESTS.items():
        group = {"group": f"{name}.group"} if request is COMMIT else {}
        existing, lacking, absent, own = (
            user.call(request, version, **group, topics=one_partition(asked, index, **fields))
            .topics[0].partitions[0] | {"index": 0}
            for asked, index in ((topic, 0), (topic, 1), ("absent", 0), (name, 0)))
        assert existing == lacking == absent, title
        assert (existing["error"], own["error"]) == (DENIED, UNKNOWN), title
    api.do("DELETE", f"users/{name}")


def test_waiting_joins_leave_memory_for_the_join_that_they_wait_for(
        peer: Callable[..., KafkaPeer], name: str) -> None:
    """Together they are larger than the pool for requests."""
    padded = dataclasses.replace(JOIN, request=[*JOIN.request, ("padding", BYTES)])
    members = [Member(peer(), name, name, version=3) for _ in range(6)]
    first, observer = members[0], Member(peer(), name, name)

    def send_join(member: Member) -> None:
        member.peer.send(padded, 3, group=name, session_ms=300_000, rebalance_ms=300_000,
                         member=member.id, padding=bytes(12 << 20),
                         protocols=[{"name": "range", "metadata": member.metadata}])

    first.join_alone()
    for count, member in enumerate(members[1:], 2):
        send_join(member)
        wait_until(lambda count=count: len(observer.describe().members) == count)
    send_join(first)
    assert {member.joined().generation for member in members} == {2}


def test_an_assignment_to_an_unknown_broker_says_so(peer: Callable[..., KafkaPeer],
                                                    name: str) -> None:
    refusal = create(peer(), name, assignments=[{"partition": 0, "brokers": [1, 9]}])
    assert refusal.error == INVALID_ASSIGNMENT
    assert "there is no broker 9" in refusal.message


def test_raft_groups_without_a_quorum_fail_only_their_own_part() -> None:
    with KafkaCluster(settings=["kafka.advertised_host=127.0.0.1", "warren.replicas=1",
                                "publish.timeout_ms=600000"]) as cluster:
        cluster.wait_for_leaders(1)
        with (KafkaClient(cluster.kafka_address(1)) as one,
              KafkaClient(cluster.kafka_address(2)) as two):
            one.create_topic("t", 8)
            lost = next(partition.index for partition in describe(one, "t").partitions
                        if partition.replicas == [3])
            groups = [f"g{number}" for number in range(24)]
            for group in groups:
                one.commit(group, "t", 0, 0)
            left = [found.key for found in one.call(kafka_group_peer.FIND, 4, keys=groups).found
                    if found.node != 3]
            assert 0 < len(left) < len(groups)
            cluster.kill(3)

            def listed() -> list[str]:
                for client in (one, two):
                    client.send(LIST, 4)
                return sorted(row.group for client in (one, two) for row in client.receive().groups)

            wait_until(lambda: listed() == sorted(left), what="the groups that have a quorum")
            assert "its list of Kafka groups is incomplete" in cluster.logs(1000)
            deletion = one.call(DELETE_RECORDS, 1, timeout_ms=50, topics=one_partition("t", lost))
            assert deletion.topics[0].partitions[0].error == TIMED_OUT
