"""The groups of KIP-848, with raw requests and with librdkafka. tests/unit has the assignors, the
timeouts and the rules for delayed requests."""

import contextlib

import pytest
import timing
from confluent_kafka import ConsumerGroupType
from confluent_kafka.admin import NewPartitions
from kafka_client import KafkaClient
from kafka_group_peer import (
    CONSUMER_HEARTBEAT,
    FENCED,
    FETCH,
    GROUP_DENIED,
    TOPIC_DENIED,
    UNKNOWN_MEMBER,
    ConsumerMember,
    Listener,
    Member,
    await_shares,
    listed,
    node_of,
)
from kafka_peer import Closed
from warren_cluster import wait_until

INCONSISTENT, INVALID, NOT_EMPTY, NOT_FOUND = 23, 42, 68, 69
FENCED_EPOCH, UNRELEASED, BAD_ASSIGNOR, STALE_EPOCH, BAD_PATTERN = 110, 111, 112, 113, 128
PROTOCOL = {"group.protocol": "consumer"}


def test_members_hand_over_partitions_and_appear_in_all_listings(peer, api, create_topic, name):
    def fetch_error(epoch):
        asked = {"group": name, "member": first.id, "epoch": epoch, "topics": None}
        return first.peer.call(FETCH, 9, groups=[asked]).groups[0].error

    topic, peers = create_topic(4), [peer(node) for node in (1, 2, 3)]
    first = ConsumerMember(peers[0], name, topic, "")
    second = ConsumerMember(peers[1], name, topic, "second")
    assert first.beat(0, rack="r").member
    await_shares([first], [4])
    # Only a heartbeat that needs no command is answered without an assignment.
    wait_until(lambda: first.beat().assignment is None)
    assert first.beat(rebalance_ms=300_000, topics=[topic]).assignment is not None
    await_shares([second, first], [0, 2])
    assert (second.poll(), first.details().state) == (0, "Reconciling")
    await_shares([first, second], [2, 2])
    assert first.beat(generation=first.generation + 1).error == FENCED_EPOCH
    assert first.commit(0) == 0
    assert (fetch_error(first.generation), fetch_error(1)) == (0, STALE_EPOCH)

    for version in (0, 1):
        group = first.details(version)
        assert (group.state, group.assignor, group.epoch) == ("Stable", "uniform", first.generation)
        [own] = (one for one in group.members if one.member == first.id)
        assert (own.rack, own.topics, own.target) == ("r", [topic], own.assignment)
        assert own.assignment.topics == [{**first.owned[0], "name": topic}]
    assert [one.kind for one in listed(peers, name, types=["Consumer"])] == ["consumer"]
    assert listed(peers, name, types=["classic"]) == []
    path = f"warren/kafka/groups/%2F/{name}"
    assert [api.get(path)[key] for key in ("type", "members")] == ["consumer", 2]
    assert [row["member"] for row in api.get(f"{path}/offsets")] == [first.id] * 2 + ["second"] * 2


def test_only_an_empty_group_changes_its_protocol(peer, topic, name):
    classic, member = Member(peer(), name, topic), ConsumerMember(peer(2), name, topic, "m")
    classic.join_alone()
    refusal = member.beat()
    assert (refusal.error, member.details().error) == (NOT_FOUND, NOT_FOUND)
    assert "group.protocol=classic" in refusal.message
    assert (classic.commit(7), classic.leave()) == (0, 0)
    await_shares([member], [1])
    classic = Member(classic.peer, name, topic, instance="i")
    classic.send_join()
    assert (classic.peer.receive().error, member.delete()) == (INCONSISTENT, NOT_EMPTY)
    assert member.beat(generation=-1).generation == -1
    classic.join_alone()
    assert (classic.committed().offset, member.details().error) == (7, NOT_FOUND)


def test_a_static_member_is_succeeded_and_removed(peer, topic, name):
    old, new = (ConsumerMember(peer(node), name, topic, f"m{node}", "i") for node in (1, 2))
    await_shares([old], [1])
    epoch = old.generation
    assert (new.beat().error, old.beat(generation=-2).error) == (UNRELEASED, 0)
    assert (new.poll(), new.generation, old.beat(generation=epoch).error) == (1, epoch, FENCED)
    assert Member(old.peer, name, topic, instance="i").leave() == 0
    assert new.beat().error == UNKNOWN_MEMBER


def test_bad_heartbeats_are_refused_with_a_reason(peer, name):
    member = ConsumerMember(peer(), name, "t", "m")
    cases = [("group", "", INVALID), ("member", "", INVALID), ("generation", -3, INVALID),
             ("rack", "r" * 1025, INVALID), ("rebalance_ms", -1, INVALID),
             ("topics", None, INVALID), ("owned", [{"partitions": [0]}], INVALID),
             ("assignor", "sticky", BAD_ASSIGNOR), ("pattern", "(?!a)", BAD_PATTERN),
             ("pattern", "a" * 4097, BAD_PATTERN), ("pattern", "(abcdefgh){1000}", BAD_PATTERN)]
    for field, value, error in cases:
        response = member.beat(**{field: value})
        assert (response.error, bool(response.message)) == (error, True), field
    assert member.details().error == NOT_FOUND


def test_a_pattern_follows_topics_and_permissions(cluster, peer, api, admin, name):
    def permit(topics):
        api.do("PUT", f"permissions/%2F/{name}",
               {"read": f"^{name}($|-[{topics}])", "configure": "", "write": ""})

    def create(suffix, partitions):
        with KafkaClient(cluster.kafka_address(1)) as client:
            client.create_topic(f"{name}-{suffix}", partitions)

    api.do("PUT", f"users/{name}", {"password": "p", "tags": ""})
    permit("a")
    create("b", 1)
    create("a-longer", 1)
    member = ConsumerMember(peer(user=name, password="p"), name, f"{name}-b", "m")
    assert (member.beat().error, member.beat(group="other").error) == (TOPIC_DENIED, GROUP_DENIED)
    assert member.beat(topics=[], pattern=f"{name}-.").error == 0
    create("a", 2)
    await_shares([member], [2])
    admin.create_partitions([NewPartitions(f"{name}-a", 3)])[f"{name}-a"].result(timing.HANG_S)
    await_shares([member], [3])
    [deleted] = member.owned
    admin.delete_topics([f"{name}-a"])[f"{name}-a"].result(timing.HANG_S)
    create("a", 2)
    await_shares([member], [2])
    assert member.owned[0].id != deleted.id
    permit("b")
    assert member.details().error == TOPIC_DENIED
    await_shares([member], [1])
    api.do("DELETE", f"users/{name}")


@pytest.mark.slow
def test_a_heartbeat_in_a_frozen_node_releases_no_partition(cluster, peer, create_topic, name):
    topic = create_topic(2)
    frozen = node_of(cluster, Member(peer(), name, topic))
    old, other = peer(frozen), frozen % 3 + 1
    first = ConsumerMember(old, name, topic, "a")
    second = ConsumerMember(peer(other), name, topic, "b")
    await_shares([first], [2])
    both, epoch = first.owned, first.generation
    cluster.hang(frozen)
    try:
        old.send(CONSUMER_HEARTBEAT, 1, **first.identity(), owned=[])
        first.peer = peer(other)
        assert (first.poll(), first.generation) == (2, epoch)
        await_shares([second, first], [0, 1])
    finally:
        cluster.unhang(frozen)
    with contextlib.suppress(Closed):
        old.receive()
    assert (first.beat(owned=both).generation, second.poll()) == (epoch, 0)
    await_shares([first, second], [1, 1])


def test_librdkafka_reads_a_pattern_and_commits(consumer, producer, admin, create_topic, name):
    topic, writer = create_topic(2), producer()
    for value, assignor in ((b"before", "uniform"), (b"after", "range")):
        for partition in range(2):
            writer.produce(topic, value, partition=partition)
        assert writer.flush(timing.HANG_S) == 0
        reader = Listener(consumer({**PROTOCOL, "group.remote.assignor": assignor}), f"^{topic}.*")
        wait_until(lambda one=reader: one.poll() and len(one.values) >= 2, interval=0)
        assert reader.values == [value] * 2
        group = admin.describe_consumer_groups([name])[name].result(timing.HANG_S)
        assert (group.type, group.partition_assignor) == (ConsumerGroupType.CONSUMER, assignor)
        reader.consumer.close()


@pytest.mark.slow
def test_a_static_restart_and_a_kill_move_no_partition(cluster, peer, consumer, producer, kill,
                                                       create_topic, name):
    def listen(instance):
        return Listener(consumer({**PROTOCOL, "group.instance.id": instance,
                                  "auto.commit.interval.ms": 100}), topic)

    def has_committed():
        assert [steady.poll(), restarting.poll()] == [1, 1]
        topics = observer.fetch(None).topics
        return topics and [one.offset for one in topics[0].partitions] == [1, 1]

    topic = create_topic(2)
    steady, restarting = listen("a"), listen("b")
    await_shares([steady, restarting], [1, 1])
    victim = node_of(cluster, Member(peer(), name, topic))
    observer = ConsumerMember(peer(victim % 3 + 1), name, topic, "")
    epoch = observer.details().epoch
    steady.events.clear()
    restarting.consumer.close()
    restarting = listen("b")
    await_shares([steady, restarting], [1, 1])
    kill(victim)
    writer = producer({"enable.idempotence": True})
    for partition in range(2):
        writer.produce(topic, b"x", partition=partition)
    assert writer.flush(timing.HANG_S) == 0
    wait_until(has_committed, what="commits after the kill")
    assert (steady.events, restarting.events) == ([], [("on_assign", 1)])
    assert observer.details().epoch == epoch
    restarting.consumer.close()
    assert Member(observer.peer, name, topic, instance="b").leave() == 0
    await_shares([steady], [2])
    assert steady.events == [("on_assign", 1)]
