"""The routes that read, write and change a topic, and its row in the list of queues."""

import base64
import concurrent.futures
import socket

import pytest
import timing
from kafka_client import KafkaClient
from kafka_cluster import KafkaCluster
from kafka_compaction import EAGER
from kafka_peer import Record
from management import Management
from warren_cluster import HTTP_OFFSET, wait_until

TIME_MS = 1_700_000_000_000


@pytest.fixture
def client(cluster):
    with KafkaClient(cluster.kafka_address(1)) as opened:
        yield opened


@pytest.fixture
def path(api, name):
    yield f"warren/kafka/topics/%2F/{name}"
    api.ask("DELETE", f"warren/kafka/topics/%2F/{name}")


def step_of(api, path, query, failures=0):
    """On a busy machine, a leader may answer too late."""
    def attempt():
        step = api.do("POST", f"{path}/search", query)
        return len(step["failed_partitions"]) == failures and step
    return wait_until(attempt, what="an answer for every partition")


def search(api, path, **query):
    records, cursor = [], None
    while True:
        step = step_of(api, path, query | {"cursor": cursor})
        records += step["records"]
        if (cursor := step["cursor"]) is None:
            return records


def numbers(api, path, **query):
    return [int(record["value"]["payload"]) for record in search(api, path, **query)]


def refusal(api, method, path, body=None):
    answer = api.ask(method, path, body)
    return f"{answer.status} {answer.body['reason']}"


def test_a_topic_is_managed_by_the_rules_of_kafkas_requests(cluster, api, client, name, path):
    for body, reason in [({"partitions": 0}, "1 to 10000"), ({"dryrun": True}, "unknown"),
                         ({"replication_factor": 4}, "from 1 to 3"),
                         ({"settings": {"retention.ms": "soon"}}, "retention.ms")]:
        assert reason in refusal(api, "PUT", path, body)
    api.do("PUT", path, {"dry_run": True})
    api.do("PUT", path, {"settings": {"retention.ms": 2**62 + 1, "cleanup.policy": "compact"}})
    assert refusal(api, "PUT", path).startswith("409")
    assert "key" in refusal(api, "POST", f"{path}/records", {"value": "no key"})
    api.do("POST", f"{path}/settings", {"settings": {"cleanup.policy": None}})
    assert client.settings_of(name, "retention.ms", "cleanup.policy") == {
        "retention.ms": str(2**62 + 1), "cleanup.policy": "delete"}
    api.do("POST", f"{path}/partitions", {"partitions": 5})
    assert "has 5 partitions" in refusal(api, "POST", f"{path}/partitions", {"partitions": 5})
    search(api, path, text="personal")
    api.do("DELETE", path)
    assert refusal(api, "DELETE", path).startswith("404")
    wait_until(lambda: f"delete topic '{name}'" in cluster.log(1))
    for action in ("create", "alter", "search", "delete"):
        assert any(f"{action} topic '{name}'" in line and "guest" in line
                   for line in cluster.log(1).splitlines())


def test_a_search_is_audited_however_it_starts(cluster, api, name, path):
    api.do("PUT", path)
    for body in 2 * [{"text": "a", "since": []}, {"text": "b", "cursor": [[0, 0, 9, ""]]}]:
        api.do("POST", f"{path}/search", body)
    api.do("DELETE", path)
    wait_until(lambda: f"delete topic '{name}'" in cluster.log(1))
    assert cluster.log(1).count(f"search topic '{name}'") == 2


def test_a_download_waits_for_the_memory_to_unpack_its_batch():
    with (KafkaCluster(nodes=1, settings=["vm_memory_high_watermark.absolute=1536MiB"]) as one,
          KafkaClient(one.kafka_address(1)) as client,
          concurrent.futures.ThreadPoolExecutor() as pool):
        one.wait_for_leaders(1)
        api, values = Management(one.port(1) + HTTP_OFFSET), "warren/kafka/topics/%2F/t/values/0"
        client.create_topic("t")
        client.produce("t", 0, [b"plain"])
        client.produce("t", 0, [b"x" * 500_000], attributes=1)
        # This upload reserves all but 24 MiB of the API's memory.
        with socket.create_connection((one.host(1), api.port), timing.HANG_S) as upload:
            upload.sendall(b"PUT /api/vhosts/v HTTP/1.1\r\nHost: node\r\nExpect: 100-continue\r\n"
                           b"Authorization: Basic %s\r\nContent-Length: %d\r\n\r\n"
                           % (base64.b64encode(b"guest:guest"), 53 << 20))
            assert b" 100 " in upload.recv(100)
            assert api.get(f"{values}/0") == "plain"
            download = pool.submit(api.get, f"{values}/1")
            assert not concurrent.futures.wait([download], 0.5).done
        assert download.result() == "x" * 500_000


def test_partitions_are_merged_by_time_across_pages(api, client, name, path):
    client.create_topic(name, 4)
    for partition in range(3):
        for first in range(0, 90, 30):
            client.produce(name, partition, [
                Record(b"%d" % n, b"k%c" % (97 + n % 20), [("odd", b"yes")] * (n % 2), TIME_MS + n)
                for n in range(first + partition, first + 30, 3)], attributes=partition % 2)
    assert numbers(api, path, count=7) == list(range(89, -1, -1))
    assert numbers(api, path, count=7, order="oldest") == list(range(90))
    assert numbers(api, path, order="oldest", timestamp=TIME_MS + 85) == [85, 86, 87, 88, 89]
    assert numbers(api, path, partition=1, offset=28) == [88, 85]
    assert numbers(api, path, key="kb", count=2) == [81, 61, 41, 21, 1]
    assert numbers(api, path, text="2", header="odd", header_value="yes") == [29, 27, 25, 23, 21]
    ends = step_of(api, path, {"count": 1})["ends"]
    api.do("POST", f"{path}/partitions", {"partitions": 5})
    client.produce(name, 4, [b"90"])
    assert numbers(api, path, since=ends) == [90]
    for body in ({"partition": 5}, {"count": 0}, {"txt": "a"}, {"header_value": "a"},
                 {"cursor": [[0, -1, 5, ""]]}, {"cursor": [[0, 0, 5, ""]] * 2}, {"cursor": [1]}):
        assert refusal(api, "POST", f"{path}/search", body).startswith("400")


def test_a_record_keeps_its_bytes_and_nulls(api, client, name, path):
    client.create_topic(name)
    binary = {"payload": "/wA=", "payload_encoding": "base64"}
    headers = [{"name": "a", "value": value} for value in ("", None, binary)]
    api.do("POST", f"{path}/records",
           {"key": binary, "value": None, "headers": headers, "timestamp": 5})
    api.do("POST", f"{path}/records", {"value": "", "timestamp": 6})
    for record in search(api, path, order="oldest"):
        api.do("POST", f"{path}/records",
               {member: record[member] for member in ("key", "value", "headers", "timestamp")})
    assert [(one.key, one.value, list(one.headers), one.timestamp)
            for one in client.read(name, 0, 3)] == 2 * [
        (b"\xff\0", None, [("a", b""), ("a", None), ("a", b"\xff\0")], 5), (None, b"", [], 6)]
    for body in ({"key": "a"}, {"value": 1}, {"value": "", "partition": 1},
                 {"value": binary | {"payload": "?"}}, {"value": "", "headers": [1]}):
        assert refusal(api, "POST", f"{path}/records", body).startswith("400")


def test_a_key_gets_the_partition_of_javas_producer(api, producer, name, path):
    api.do("PUT", path, {"partitions": 7})
    keys, expected = [b"\xfe\x80key\xff\x01\x99\xaa"[:size] for size in range(1, 10)], {}
    like_java = producer({"partitioner": "murmur2_random"})
    for key in keys:
        like_java.produce(name, b"", key, on_delivery=lambda _, sent: expected.update(
            {sent.key(): sent.partition()}))
    like_java.flush(timing.HANG_S)
    assert expected == {key: api.do("POST", f"{path}/records", {"value": "", "key": {
        "payload": base64.b64encode(key).decode(), "payload_encoding": "base64"}})["partition"]
        for key in keys}


def test_large_records_are_truncated_but_searched_and_downloaded_whole(api, channel, name, path):
    api.do("PUT", path)
    values = ["€" * size + f"end {size}" for size in (1_000_000, 200_000, 200_001, 0)]
    for value in values:
        channel.basic_publish("", f"{name}-0", value.encode())
    wait_until(lambda: api.get(path)["records"] == 4)
    api.do("POST", f"{path}/records", {"value": "x" * 3_000_000 + "end 1"})
    assert [record["offset"] for record in search(api, path)] == [4, 3, 2, 1, 0]
    assert [record["offset"] for record in search(api, path, text="end 2")] == [2, 1]
    found = search(api, path, text="end 1", order="oldest")
    assert [(one["value"]["payload"], one["value"]["truncated"]) for one in found] == [
        ("€" * 16_666, True), ("x" * 50_000, True)]
    assert api.get(f"{path}/values/0/0") == values[0]
    assert refusal(api, "GET", f"{path}/values/0/5").startswith("404")


def test_the_gaps_of_a_compacted_topic_are_crossed_in_both_directions(api, client, name, path):
    client.create_topic(name, 1, EAGER)
    for first in range(0, 3000, 500):
        client.produce(name, 0, [Record(b"%d" % n, b"%d" % n if n in (3, 1700) else b"hot")
                                 for n in range(first, first + 500)])
    wait_until(lambda: api.get(path)["records"] == 3, what="the cleaner")
    wait_until(lambda: len(numbers(api, path)) == 3, what="the replica of this node")
    assert numbers(api, path, count=1) == [2999, 1700, 3]
    assert numbers(api, path, order="oldest", offset=4) == [1700, 2999]


def test_a_user_needs_the_permissions_of_a_kafka_client(api, client, name, path):
    client.create_topic(name, 2)
    client.produce(name, 1, [b"secret"])
    first = f"^{name}(-0)?$"
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": "monitoring", "permissions": {
        "/": {"configure": first, "write": first, "read": first}}})
    user = Management(api.port, f"{name}:secret")
    assert user.get(f"{path}/access") == {"configure": False, "write": True, "read": True}
    user.do("POST", f"{path}/records", {"value": "mine", "partition": 0})
    step = step_of(user, path, {}, failures=1)
    assert [record["value"]["payload"] for record in step["records"]] == ["mine"]
    assert step["failed_partitions"] == [
        {"partition": 1, "reason": "the user has no read permission"}]
    for method, rest, body in [
            ("PUT", "x", {}), ("DELETE", "", None), ("GET", "/values/1/0", None),
            ("POST", "/search", {"cursor": [[1, 0, 1, ""]]}),
            ("POST", "/records", {"value": "", "partition": 1}),
            ("POST", "/settings", {"settings": {"retention.ms": "1"}}),
            ("POST", "/partitions", {"partitions": 3})]:
        assert refusal(user, method, path + rest, body).startswith("401")
    api.do("DELETE", f"users/{name}")


def test_the_list_of_queues_folds_topics_on_request(api, client, name, path):
    client.create_topic(name, 3)
    api.do("PUT", f"queues/%2F/{name}-1x",
           {"durable": True, "arguments": {"x-queue-type": "stream"}})
    for topic, partition, count in ((name, 1, 2), (name, 2, 2), (f"{name}-1x", 0, 3)):
        client.produce(topic, partition, [b"x"] * count)

    def page(query):
        found = api.get(f"queues?name={name}&page_size=1&{query}")
        [row] = found["items"]
        return (found["filtered_count"], row["name"], row.get("messages"),
                row.get("warren_partitions"))

    def expect_page(query, *expected):
        wait_until(lambda: page(query) == expected, what=query)

    expect_page("page=1", 4, f"{name}-0", 0, None)
    for order in ("sort=name", "sort=messages&sort_reverse=true",
                  "sort=message_bytes&sort_reverse=true"):
        expect_page(f"fold_topics=true&page=1&{order}", 2, name, 4, 3)
        expect_page(f"fold_topics=true&page=2&{order}", 2, f"{name}-1x", 3, None)
    assert len(api.get(f"queues?fold_topics=true&page=1&use_regex=true&name={name}$")["items"]) == 1
    api.do("DELETE", f"queues/%2F/{name}-1x")


def test_partitions_without_a_quorum_are_named_and_the_others_are_read():
    with KafkaCluster(nodes=3, settings=["warren.replicas=1"]) as cluster:
        cluster.wait_for_leaders(1)
        api, path = Management(cluster.port(1) + HTTP_OFFSET), "warren/kafka/topics/%2F/spread"
        api.do("PUT", path, {"partitions": 6})
        for partition in range(6):
            api.do("POST", f"{path}/records", {"value": "", "partition": partition})
        lost = {n for n in range(6) if cluster.leader_of(f"spread-{n}") == 3}
        assert 0 < len(lost) < 6
        cluster.kill(3)

        def read_and_failed():
            step = api.do("POST", f"{path}/search")
            return [{one["partition"] for one in step[rows]}
                    for rows in ("records", "failed_partitions")]

        wait_until(lambda: read_and_failed() == [set(range(6)) - lost, lost])
        [row] = api.get("queues?fold_topics=true")
        assert row["state"] != "running"
        assert "messages" not in row
