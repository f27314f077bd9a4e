"""The groups of KIP-848, with raw requests and with librdkafka. tests/unit has the assignors, the
timeouts and the rules for delayed requests."""

import contextlib
import json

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
    LOADING,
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
from metrics_page import scrape
from warren_cluster import HTTP_OFFSET, wait_until

INCONSISTENT, INVALID, NOT_EMPTY, NOT_FOUND, NO_ROOM = 23, 42, 68, 69, 81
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


def test_a_pattern_that_is_slow_to_compile_is_refused_beforehand(peer, topic, name):
    member = ConsumerMember(peer(), name, topic, "m")
    for pattern in (".{0,999}" * 10, "a{999,}b{2}", "(?i)" + r"\PL" * 17):
        assert "counts in braces" in member.beat(pattern=pattern).message
    assert "too complex" in member.beat(pattern="(abcdefghijklmnop){1000}").message
    names = "|".join(f"{number}-{name}" for number in range(1000))[:4000]
    for pattern in (f"{names}|{topic}", topic + r"\pL{0,1}|a{500,999}"):
        assert member.beat(topics=[], pattern=pattern).error == 0
        await_shares([member], [1])


def test_extreme_values_leave_the_group_intact(peer, topic, name):
    member, most = ConsumerMember(peer(), name, topic, "m" * 1024, "i" * 1024), 2**31 - 1
    assert member.beat(rebalance_ms=most, topics=[topic, topic, "", "\0", "t" * 30_000]).error == 0
    await_shares([member], [1])
    odd = [{"id": member.owned[0].id, "partitions": [most, 0, 0, -1, -most - 1]}] * 2
    assert member.beat(owned=odd, rebalance_ms=-most - 1).error == 0
    assert member.beat(generation=most).error == FENCED_EPOCH
    assert member.beat(topics=[str(one) + "t" * 30_000 for one in range(80)]).error == NO_ROOM
    assert (member.poll(), member.commit(2**63 - 1), member.details().state) == (1, 0, "Stable")


@pytest.mark.parametrize("epoch", [-2, -1, 0, 1])
def test_the_connection_that_a_member_has_left_releases_nothing(peer, topic, name, epoch):
    old = peer(1)
    member = ConsumerMember(old, name, topic, "m", "i")
    await_shares([member], [1])
    member = ConsumerMember(peer(2), name, topic, "m", "i")
    await_shares([member], [1])
    late = member.identity() | {"generation": epoch, "rebalance_ms": 1, "topics": [], "owned": []}
    with pytest.raises(Closed):
        wait_until(lambda: old.call(CONSUMER_HEARTBEAT, 1, **late).error == 0)
    assert (member.poll(), member.generation) == (1, 1)


def test_a_rejoined_member_must_repeat_a_leave_on_a_new_connection(peer, topic, name):
    for node in (1, 2):
        member = ConsumerMember(peer(node), name, topic, "m")
        await_shares([member], [1])

    def is_refused():
        member.peer = peer(3)
        with contextlib.suppress(Closed):  # by a node that has been slow
            return member.peer.call(CONSUMER_HEARTBEAT, 1, group=name, member="m").error == LOADING

    wait_until(is_refused)
    assert member.details().state == "Stable"
    member.beat(generation=-1)
    assert member.details().state == "Empty"


def test_operators_see_reset_and_delete_the_group(cluster, peer, api, topic, name):
    def shown(*arguments):
        [row] = json.loads(cluster.ctl(2, "--quiet", *arguments, "--formatter", "json"))
        return row

    def measured():
        pages = [scrape(cluster.port(node) + HTTP_OFFSET + 20, "/metrics/per-object")
                 for node in (1, 2, 3)]
        return [sample.value for metric in ("lag", "members") for page in pages
                for sample in page.find(f"warren_kafka_group_{metric}", group=name)]

    with KafkaClient(cluster.kafka_address(1)) as client:
        client.produce(topic, 0, [b"x"] * 5)
    member = ConsumerMember(peer(), name, topic, "m")
    await_shares([member], [1])
    assert member.commit(2) == 0
    wait_until(lambda: member.poll() and measured() == [3, 1], what="the metrics")
    row = shown("list_kafka_groups", "--topic", topic)
    assert (row["name"], row["state"], row["members"], row["lag"]) == (name, "Stable", 1, 3)
    assert shown("show_kafka_group", name, "--members")["assignment"] == {topic: [0]}
    path = f"warren/kafka/groups/%2F/{name}"
    for refusal in (api.ask("POST", f"{path}/reset", {"to": "latest"}), api.ask("DELETE", path)):
        assert "has 1 member" in str(refusal.body)
    member.beat(generation=-1)
    cluster.ctl(2, "reset_kafka_group", name, "latest")
    assert member.committed().offset == 5
    cluster.ctl(2, "delete_kafka_group", name)
    assert (member.committed().offset, member.details().error) == (-1, NOT_FOUND)


def test_a_pattern_follows_topics_and_permissions(cluster, peer, api, admin, name):
    def permit(topics):
        api.do("PUT", f"permissions/%2F/{name}",
               {"read": f"^{name}(:kafka-group$|-[{topics}])", "configure": "", "write": ""})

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
