"""Topics, groups and their lag in the HTTP API, warrenctl, the metrics and the diagnosis, and
resetting and deleting a group."""

import json
import subprocess

import pytest
from kafka_client import KafkaClient
from kafka_cluster import KafkaCluster
from kafka_group_peer import ConsumerMember, await_shares
from kafka_peer import Record
from management import Management
from metrics_page import scrape
from warren_cluster import CTL, HTTP_OFFSET, wait_until

TIME_MS = 1_700_000_000_000  # 2023-11-14T22:13:20Z
TOPICS, GROUPS = "warren/kafka/topics/%2F", "warren/kafka/groups/%2F"


@pytest.fixture
def client(cluster, api, name):
    """The topic `name` has 30, 10 and 0 records. The group `name` is at 5 and 10 in the first two
    partitions."""
    with KafkaClient(cluster.kafka_address(1), client_id="billing-1") as opened:
        opened.create_topic(name, 3, {"retention.ms": "-1"})
        for partition, batches in enumerate((3, 1)):
            for batch in range(batches):
                opened.produce(name, partition, [
                    Record(b"x", timestamp=TIME_MS + 1000 * (10 * batch + n)) for n in range(10)])
        opened.commit(name, name, 0, 5, "note")
        opened.commit(name, name, 1, 10)
        yield opened
    api.do("DELETE", f"stream/super-streams/%2F/{name}")


def fields(rows, *names):
    return [tuple(row[name] for name in names) for row in rows]


def listed(cluster, *arguments):
    return json.loads(cluster.ctl(2, "--quiet", *arguments, "--formatter", "json"))


def refusal(cluster, *arguments):
    done = subprocess.run([CTL, "--node", cluster.http_address(2), *arguments], text=True,
                          capture_output=True, check=False)
    assert done.returncode != 0, done.stdout
    return done.stderr


def pages(cluster, path="/metrics"):
    return [scrape(cluster.port(node) + HTTP_OFFSET + 20, path)
            for node in range(1, cluster.nodes + 1)]


def samples(scraped, metric, **labels):
    return [sample.value for page in scraped for sample in page.find(metric, **labels)]


def findings(api, kind, name):
    return [row["summary"] for row in api.get("warren/problems")
            if row["kind"] == kind and name in row["summary"]]


def test_a_topic_is_listed_with_its_partitions_and_settings(cluster, api, client, name):
    topic = api.get(f"{TOPICS}/{name}")
    assert fields([topic], "partitions", "records", "cleanup_policy") == [(3, 40, "delete")]
    assert topic["settings"].items() >= client.settings_of(
        name, "retention.ms", "max.message.bytes", "min.insync.replicas").items()
    page = api.get(f"{TOPICS}/{name}/partitions?page=1&page_size=2")
    assert (page["total_count"], page["page_count"]) == (3, 2)
    assert fields(page["items"], "partition", "stream", "first_offset", "end_offset") == [
        (0, f"{name}-0", 0, 30), (1, f"{name}-1", 0, 10)]
    assert topic["bytes"] == sum(row["bytes"] for row in page["items"]) > 0
    assert cluster.number_of(page["items"][0]["leader"]) == cluster.leader_of(f"{name}-0")
    assert api.get(f"warren/kafka/streams/%2F/{name}-2") == {"topic": name, "partition": 2}
    assert api.ask("GET", f"{TOPICS}/{name}-2").status == 404
    assert api.get("warren/kafka") == {
        "enabled": True, "has_data": True, "all_groups_available": True}

    assert fields(listed(cluster, "list_kafka_topics", name), "name", "records") == [(name, 40)]
    assert fields(listed(cluster, "show_kafka_topic", name), "end_offset") == [(30,), (10,), (0,)]
    assert {"name": "retention.ms", "value": "-1"} in listed(
        cluster, "show_kafka_topic", name, "--settings")
    assert "there is no topic 'missing'" in refusal(cluster, "show_kafka_topic", "missing")


def test_a_group_shows_its_members_and_lag_and_is_counted_once(cluster, api, client, name):
    joined = client.join(name, name)
    client.assign(name, joined, name, [0, 2])

    assert fields(listed(cluster, "list_kafka_groups", "--topic", name),
                  "name", "state", "members", "lag", "topics") == [(name, "Stable", 1, 25, [name])]
    assert fields(listed(cluster, "show_kafka_group", name),
                  "partition", "offset", "end_offset", "lag", "client_id") == [
        (0, 5, 30, 25, "billing-1"), (1, 10, 10, 0, None), (2, None, 0, 0, "billing-1")]
    assert fields(listed(cluster, "show_kafka_group", name, "--members"), "id", "assignment") == [
        (joined.member, {name: [0, 2]})]

    scraped = pages(cluster, "/metrics/per-object")
    assert samples(scraped, "warren_kafka_group_lag", group=name, topic=name) == [25]
    assert samples(scraped, "warren_kafka_group_members", group=name) == [1]
    for what in ("topics", "groups"):  # those of other tests may expire meanwhile
        wait_until(lambda what=what: sum(samples(pages(cluster), f"warren_kafka_{what}"))
                   == len(api.get(f"warren/kafka/{what}")), what=f"the number of {what}")

    for arguments in (["reset_kafka_group", name, "earliest"], ["delete_kafka_group", name]):
        assert "has 1 member: stop its consumers" in refusal(cluster, *arguments)
    preview = api.ask("POST", f"{GROUPS}/{name}/reset", {"to": "latest", "dry_run": True})
    assert preview.status == 200 and "has members" in preview.warnings[0]
    assert client.committed(name, name, 0) == (5, "note")
    client.leave(name, joined)


def test_partitions_without_a_commit_count_from_their_start(cluster, api, client, name):
    client.produce(name, 2, [b"x"] * 100)
    assert fields(listed(cluster, "list_kafka_groups", "--topic", name), "lag") == [(125,)]
    assert fields(listed(cluster, "show_kafka_group", name), "offset", "lag") == [
        (5, 25), (10, 0), (None, 100)]
    assert samples(pages(cluster, "/metrics/per-object"), "warren_kafka_group_lag",
                   group=name) == [125]
    wait_until(lambda: api.get(f"queues/%2F/{name}-2").get("max_offset_lag") == 100,
               what="the stream's lag")

    other = f"{name}.other"
    client.create_topic(other)
    client.produce(other, 0, [b"x"] * 7)
    for group, lag in ((name, 132), (other, None)):  # the second has committed nothing
        joined = client.join(group, other)
        client.assign(group, joined, other, [0])
        assert api.get(f"{GROUPS}/{group}")["lag"] == lag
        assert [row["lag"] for row in api.get(GROUPS) if row["name"] == group] == [lag]
        client.leave(group, joined)
    api.do("DELETE", f"{TOPICS}/{other}")


def test_a_group_that_does_not_become_stable_is_reported():
    """On a node of its own, where the groups of other tests are not worse."""
    node = KafkaCluster(1, settings=["kafka.diagnose.rebalancing_ms=200"])
    try:
        api = Management(node.start().port(1) + HTTP_OFFSET)
        with KafkaClient(node.kafka_address(1)) as client:
            joined = client.join("mailer", "orders")
            wait_until(lambda: findings(api, "group_rebalancing", "mailer"), what="the finding")
            assert api.get(f"{GROUPS}/mailer")["keeps_rebalancing"]
            [seconds] = samples(pages(node), "warren_kafka_group_rebalancing_seconds",
                                group="mailer")
            assert seconds >= 0.2
            client.leave("mailer", joined)

            client.create_topic("orders", 2)
            stuck, waiting = (ConsumerMember(client, "printer", "orders", one) for one in "ab")
            await_shares([stuck], [2])
            assert waiting.poll() == 0
            wait_until(lambda: findings(api, "group_rebalancing", "printer"), what="the finding")
        assert findings(api, "group_rebalancing", "mailer") == []
    finally:
        node.destroy()


def test_a_group_is_behind_until_it_is_reset(cluster, api, client, name):
    for partition in (0, 1):
        client.produce(name, partition, [b""] * 5000, attributes=1)
    wait_until(lambda: findings(api, "consumer_lag", name) == [
        f"Kafka group '{name}' is 10025 records behind in topic '{name}' in vhost '/', and has no "
        "members."], what="the finding")
    assert samples(pages(cluster), "warren_kafka_group_behind_records", group=name) == [10_025]
    cluster.ctl(3, "reset_kafka_group", name, "latest")
    wait_until(lambda: not findings(api, "consumer_lag", name), what="the finding to end")
    assert fields([api.get(f"{GROUPS}/{name}")], "lag", "behind") == [(0, False)]


def test_offsets_are_reset_and_the_group_is_deleted_with_an_audit_line(cluster, client, name):
    def reset(*arguments):
        shown = listed(cluster, "reset_kafka_group", name, *arguments)
        return [row["offset"] for row in shown], [
            client.committed(name, name, partition)[0] for partition in range(3)]

    assert reset("latest", "--dry-run") == ([30, 10, 0], [5, 10, -1])
    assert "reset offsets of Kafka group '" + name not in cluster.log(2)
    assert reset("7", "--topic", name, "--partition", "1") == ([7], [5, 7, -1])
    assert reset("2023-11-14T22:13:33Z") == ([13, 10, 0],) * 2
    assert reset("25") == ([25, 10, 0],) * 2
    assert reset("1h") == ([30, 10, 0],) * 2
    assert reset("earliest") == ([0, 0, 0],) * 2
    cluster.ctl(2, "delete_kafka_group", name)
    assert client.committed(name, name, 0)[0] == -1
    assert "there is no Kafka group" in refusal(cluster, "delete_kafka_group", name)
    assert reset("3", "--topic", name) == ([3, 3, 0],) * 2
    group = f"Kafka group '{name}' in vhost '/'"
    for line in (f"reset offsets of {group}, topic '{name}', partition 1, to 7: done",
                 f"delete {group}: done"):
        wait_until(lambda line=line: line in cluster.log(2), what=line)


def test_a_wrong_reset_changes_nothing(api, client, name):
    for body, reason in (({}, "must be earliest"), ({"to": -1}, "must be earliest"),
                         ({"to": 0, "dryrun": True}, "'dryrun' is unknown"),
                         ({"to": 0, "dry_run": "true"}, "'dry_run' is unknown or invalid"),
                         ({"to": 0, "partition": 0}, "partition needs topic"),
                         ({"to": 0, "topic": "missing"}, "no topic 'missing'"),
                         ({"to": 0, "topic": name, "partition": 3}, "has no partition 3")):
        answer = api.ask("POST", f"{GROUPS}/{name}/reset", body)
        assert answer.status == 400 and reason in answer.body["reason"], body
    assert api.ask("POST", f"{GROUPS}/missing/reset", {"to": 0}).status == 404
    assert client.committed(name, name, 0) == (5, "note")


def test_a_user_sees_its_vhosts_and_needs_a_kafka_clients_permissions(api, client, name):
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": "monitoring"})
    user = Management(api.port, f"{name}:secret")
    assert user.get("warren/kafka/topics") == user.get("warren/kafka/groups") == []
    assert not user.get("warren/kafka")["has_data"]

    def statuses(read, configure):
        api.do("PUT", f"permissions/%2F/{name}",
               {"read": read, "configure": configure, "write": ".*"})
        return [user.ask("POST", f"{GROUPS}/{name}/reset", {"to": 1}).status,
                user.ask("DELETE", f"{GROUPS}/{name}").status]

    assert statuses(f"^{name}-", "") == statuses(f"^{name}(-0|-1|:kafka-group)$", "") == [401, 401]
    assert statuses(f"^{name}(-.*)?$", f"^{name}$") == [401, 401]
    assert client.committed(name, name, 0) == (5, "note")
    assert statuses(f"^{name}", f"^{name}:kafka-group$") == [200, 204]
    api.do("DELETE", f"users/{name}")


def test_without_a_quorum_nothing_has_a_lag_of_0(cluster, api, client, name):
    try:
        for node in (2, 3):
            cluster.hang(node)
        wait_until(lambda: api.get(f"{TOPICS}/{name}")["unavailable_partitions"] == 3,
                   what="the leaders to step down")
        assert fields([api.get(f"{TOPICS}/{name}")], "records", "bytes") == [(None, None)]
        wait_until(lambda: api.get(GROUPS) == [], what="the coordinators to step down")
        assert "groups may be missing" in api.ask("GET", GROUPS).warnings[0]
        assert not api.get("warren/kafka")["all_groups_available"]
        assert "groups may be missing" in subprocess.run(
            [CTL, "--node", cluster.http_address(1), "list_stream_consumer_groups"],
            capture_output=True, text=True, check=True).stderr
        page = scrape(cluster.port(1) + HTTP_OFFSET + 20)
        assert page.find("warren_kafka_group_lag", group=name) == []
        assert page.find("rabbitmq_stream_consumer_max_offset_lag") == []
        assert page.find("warren_stream_stored_offset_max_lag") == []
    finally:
        for node in (2, 3):
            cluster.unhang(node)
        cluster.wait_for_leaders(1)
    wait_until(lambda: fields(api.get(f"{GROUPS}?topic={name}"), "lag") == [(25,)], what="the lag")
