"""RabbitMQ's routes below /api/stream, and the commands of rabbitmq-streams."""

import json
import subprocess
from urllib.parse import quote

import pytest
from management import Management
from metrics_page import scrape
from stream_peer import Code
from warren_cluster import CTL, HTTP_OFFSET, wait_until

GROUP = {"single-active-consumer": "true", "name": "mailer"}


def streams_tool(cluster, *arguments, code=0):
    done = subprocess.run(
        [CTL.with_name("rabbitmq-streams"), "--port", str(cluster.port(1) + HTTP_OFFSET), "-q",
         *arguments], capture_output=True, text=True, timeout=60, check=False)
    assert done.returncode == code, done.stdout + done.stderr
    return done.stdout


def listed(cluster, *arguments):
    return json.loads(streams_tool(cluster, *arguments, "--formatter", "json"))


def name_of(client):
    return "{}:{} -> {}:{}".format(*client.socket.getsockname(), *client.socket.getpeername())


@pytest.fixture
def client(peer, stream, name):
    """On node 2, it has published three records, read them, and stored an offset."""
    client = peer(2, properties={"connection_name": name})
    assert client.declare_publisher(stream, "importer", 7) == Code.OK
    client.publish([b"a", b"b", b"c"], first_id=40, publisher=7)
    assert client.subscribe(stream, credit=5, properties={"name": "billing"},
                            subscription=3) == Code.OK
    assert len(client.chunk().records) == 3
    client.store_offset(stream, "billing", 1)
    assert client.query_offset(stream, "billing") == 1
    return client


def test_the_routes_show_publishers_consumers_and_tracking(api, cluster, client, stream):
    path = f"stream/connections/%2F/{quote(name_of(client))}"
    connection = api.get(path)
    assert (connection["protocol"], connection["user_provided_name"]) == ("stream", stream)
    for listing in ("connections", "stream/connections", "stream/connections/%2F"):
        assert connection["name"] in [row["name"] for row in api.get(listing)]
    owner = {"queue": {"name": stream, "vhost": "/"}, "connection_details": {
        key: connection[key] for key in ("name", "user", "node", "peer_host", "peer_port")}}

    [publisher] = api.get(f"{path}/publishers")
    assert publisher.items() >= (owner | {"publisher_id": 7, "reference": "importer",
                                          "published": 3, "confirmed": 3, "errored": 0}).items()
    page = api.get(f"stream/publishers/%2F/{stream}?page=1&page_size=1&columns=reference")
    assert (page["total_count"], page["items"]) == (1, [{"reference": "importer"}])
    [consumer] = api.get(f"{path}/consumers")
    assert consumer.items() >= (owner | {
        "subscription_id": 3, "credits": 4, "consumed": 3, "offset": 2, "offset_lag": 0,
        "active": True, "activity_status": "up", "properties": {"name": "billing"}}).items()
    [details] = api.get(f"queues/%2F/{stream}")["consumer_details"]
    assert (details["consumer_tag"], details["client_name"]) == ("stream.subid-3", stream)

    tracking = f"stream/%2F/{stream}/tracking"
    assert api.get(tracking) == {"offsets": {"billing": 1}, "writers": {"importer": 42}}
    assert api.get(f"{tracking}?type=writer") == {"writers": {"importer": 42}}

    assert client.subscribe("missing") == Code.NO_STREAM
    page = scrape(cluster.port(2) + HTTP_OFFSET + 20)
    assert page.sum("rabbitmq_global_stream_error_stream_does_not_exist_total") >= 1
    for counter in ("messages_received_total", "messages_confirmed_total",
                    "messages_delivered_total", "consumers", "publishers"):
        assert page.sum(f"rabbitmq_global_{counter}", protocol="stream") >= 1, counter

    api.do("DELETE", path)
    client.wait_closed()
    wait_until(lambda: api.get(f"queues/%2F/{stream}")["consumers"] == 0)


def test_other_connections_and_queues_are_not_found(api, channel, name):
    channel.queue_declare(name, exclusive=True)
    amqp = api.get(f"queues/%2F/{name}")["owner_pid_details"]["name"]
    assert amqp not in [row["name"] for row in api.get("stream/connections")]
    path = f"stream/connections/%2F/{quote(amqp)}"
    for method, target in (("GET", path), ("DELETE", path), ("GET", f"{path}/consumers"),
                           ("GET", "stream/publishers/%2F/missing"),
                           ("GET", "stream/%2F/missing/tracking")):
        assert api.ask(method, target).status == 404, (method, target)
    assert api.ask("GET", f"stream/%2F/{name}/tracking").status == 400


@pytest.mark.parametrize(("tag", "sees", "deletion"), [("management", False, 404),
                                                       ("monitoring", True, 401)])
def test_only_monitors_see_the_clients_of_others(api, client, stream, tag, sees, deletion):
    everything = {"configure": ".*", "write": ".*", "read": ".*"}
    api.do("PUT", f"users/{stream}",
           {"password": "secret", "tags": tag, "permissions": {"/": everything}})
    user = Management(api.port, f"{stream}:secret")
    for listing in ("connections", "publishers", "consumers/%2F"):
        assert (name_of(client) in str(user.get(f"stream/{listing}"))) == sees, listing
    path = f"stream/connections/%2F/{quote(name_of(client))}"
    assert user.ask("GET", f"{path}/publishers").status == (200 if sees else 404)
    assert user.ask("DELETE", path).status == deletion


def test_the_commands_list_and_delete(cluster, client, stream):
    def ours(command, *columns):
        return [row for row in listed(cluster, command, *columns) if row["stream"] == stream]

    # The Java client's tests parse this table.
    table = streams_tool(cluster, "list_stream_connections", "--formatter", "table",
                         "conn_name,subscriptions,client_properties")
    assert f'{name_of(client)}\t1\t[{{"connection_name","{stream}"}}]' in table.splitlines()
    assert ours("list_stream_publishers") == [{
        "publisher_id": 7, "stream": stream, "reference": "importer", "messages_published": 3,
        "messages_confirmed": 3, "messages_errored": 0}]
    assert ours("list_stream_consumers", "stream", "offset", "offset_lag") == [
        {"stream": stream, "offset": 2, "offset_lag": 0}]
    assert listed(cluster, "list_stream_tracking", stream) == [
        {"type": "offset", "name": "billing", "tracking_value": 1},
        {"type": "writer", "name": "importer", "tracking_value": 42}]

    wait_until(lambda: [(row["first_offset"], row["offset"])
                        for row in listed(cluster, "stream_status", stream)] == [(0, 2)] * 3)
    status = listed(cluster, "stream_status", stream)
    assert sorted(row["role"] for row in status) == ["replica", "replica", "writer"]
    assert [cluster.number_of(row["node"]) for row in status if row["readers"]] == [2]

    for command, name in (("delete_stream_writer", "importer"), ("delete_offset", "billing")):
        streams_tool(cluster, command, stream, name)
        streams_tool(cluster, command, stream, name, code=65)
    assert client.sequence(stream, "importer") == 0
    assert client.query_offset(stream, "billing") is None


def test_activating_a_consumer_ends_a_handover_that_hangs(cluster, peer, name):
    first, second = peer(1), peer(3)
    partitions = [f"{name}-0", f"{name}-1"]
    assert first.create_super_stream(name, partitions, ["0", "1"]) == Code.OK
    group, properties = ("--stream", partitions[1], "--reference", "mailer"), GROUP | {
        "super-stream": name}
    streams_tool(cluster, "list_stream_group_consumers", *group, code=69)
    streams_tool(cluster, "activate_stream_consumer", *group, code=69)
    streams_tool(cluster, "activate_stream_consumer", code=64)

    assert first.subscribe(partitions[1], properties=properties) == Code.OK
    first.answer_update(first.consumer_update()[0], "first")
    assert second.subscribe(partitions[1], properties=properties, subscription=1) == Code.OK
    assert first.consumer_update()[2] is False  # and it never answers
    assert {"stream": partitions[1], "reference": "mailer", "partition_index": 1,
            "consumers": 2} in listed(cluster, "list_stream_consumer_groups")

    assert streams_tool(cluster, "activate_stream_consumer", *group) == "OK\n"
    second.socket.settimeout(20)  # the handover would end by itself after a minute
    assert second.consumer_update()[1:] == (1, True)
    assert listed(cluster, "list_stream_group_consumers", *group) == [
        {"subscription_id": 0, "connection_name": name_of(first), "state": "waiting (connected)"},
        {"subscription_id": 1, "connection_name": name_of(second), "state": "active (connected)"}]
