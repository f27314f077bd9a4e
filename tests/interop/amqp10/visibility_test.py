"""What the HTTP API, warrenctl and Prometheus show of AMQP 1.0 clients."""

import json
from urllib.parse import quote

from management import Management
from metrics_page import scrape
from proton import Message, symbol
from warren_cluster import HTTP_OFFSET, wait_until

PROMETHEUS_OFFSET = HTTP_OFFSET + 20


def name_of(socket) -> str:
    return "{}:{} -> {}:{}".format(*socket.getsockname(), *socket.getpeername())


def path_of(client) -> str:
    return f"connections/{quote(name_of(client.socket))}"


def assert_has(row: dict, **fields: object) -> None:
    assert {name: row[name] for name in fields} == fields


def test_another_node_lists_the_connection(peer, api):
    client = peer(2, container_id="billing", properties={symbol("connection_name"): "invoices"})
    assert_has(api.get(path_of(client)), protocol="AMQP 1-0", container_id="billing", user="guest",
               vhost="/", state="running", auth_mechanism="PLAIN", channels=1, ssl=False,
               user_provided_name="invoices", client_properties={"connection_name": "invoices"})


def test_sessions_show_their_links(peer, api, queue):
    client, address = peer(2), f"/queues/{queue}"
    peer(2).sender(address, name="of another connection")
    sender = client.sender(address, name="in", snd_settle_mode=0)
    client.sender(name="anonymous")
    receiver = client.receiver(address, credit=5, name="out")
    for _ in range(2):
        sender.publish(Message(body="x"))
        receiver.receive()
    (session,) = api.get(f"{path_of(client)}/sessions")
    assert_has(session, channel_number=0, next_incoming_id=2, outgoing_unsettled_deliveries=2,
               next_outgoing_id=client.next_incoming_id)
    named, anonymous = session["incoming_links"]
    assert_has(named, link_name="in", target_address=address, snd_settle_mode="unsettled",
               delivery_count=2, unconfirmed_messages=0)
    assert named["credit"] > 0 and anonymous["target_address"] is None
    assert session["outgoing_links"] == [{
        "handle": 2, "link_name": "out", "source_address": address, "queue_name": queue,
        "send_settled": False, "max_message_size": "unlimited", "delivery_count": 2, "credit": 3}]


def test_a_session_is_one_channel_with_the_consumers_of_its_links(peer, api, queue, channel):
    client = peer(3)
    for name in ("first", "second"):
        channel.basic_publish("", queue, b"x")
        client.receiver(f"/queues/{queue}", credit=1, name=name).receive()
    (row,) = api.get(f"{path_of(client)}/channels")
    assert_has(row, number=0, consumer_count=2, messages_unacknowledged=2)
    consumers = api.get(f"queues/%2F/{queue}")["consumer_details"]
    assert sorted((one["consumer_tag"], one["channel_details"]["name"]) for one in consumers) == [
        ("first", row["name"]), ("second", row["name"])]


def test_an_amqp091_connection_has_no_sessions(api, channel):
    row = max((row for row in api.get("connections") if row["protocol"] == "AMQP 0-9-1"),
              key=lambda row: row["connected_at"])
    assert "container_id" not in row
    assert api.get(f"connections/{quote(row['name'])}/sessions") == []
    assert api.ask("GET", "connections/unknown/sessions").status == 404


def test_a_management_user_sees_only_its_own_sessions(peer, api):
    api.do("PUT", "users/viewer", {"password": "secret", "tags": "management"})
    api.do("PUT", "permissions/%2F/viewer", {"configure": "", "write": "", "read": ""})
    viewer = Management(api.port, "viewer:secret")
    assert len(viewer.get(f"{path_of(peer(user='viewer', password='secret'))}/sessions")) == 1
    assert viewer.ask("GET", f"{path_of(peer())}/sessions").status == 404


def test_warrenctl_lists_and_closes_the_connection(cluster, peer, channel):
    client = peer(2, container_id="listed")
    rows = json.loads(cluster.ctl(1, "-q", "list_amqp10_connections", "name", "protocol",
                                  "container_id", "--formatter", "json"))
    assert {row["protocol"] for row in rows} == {"AMQP 1-0"}
    (name,) = (row["name"] for row in rows if row["container_id"] == "listed")
    cluster.ctl(1, "close_connection", name, "maintenance")
    assert client.expect("close").error.description == "Connection forced: maintenance"


def test_the_listener_checks_know_the_protocol(cluster, api):
    cluster.ctl(1, "check_protocol_listener", "amqp10")
    assert api.get("health/checks/protocol-listener/amqp10")["status"] == "ok"


def test_prometheus_counts_each_protocol_separately(cluster, peer, queue, channel):
    port = cluster.port(1) + PROMETHEUS_OFFSET
    wait_until(lambda: scrape(port).sum("rabbitmq_connections") == 1, what="earlier clients to go")
    before = scrape(port)
    client = peer()
    sender = client.sender(f"/queues/{queue}")
    for _ in range(2):
        sender.publish(Message(body="x"))
    channel.basic_publish("", queue, b"x")
    receiver = client.receiver(f"/queues/{queue}", credit=3)
    for _ in range(3):
        client.settle(receiver.receive())
    assert receiver.drain(1) == []
    after = scrape(port)

    def growth(name: str) -> list[float]:
        return [after.sum(name, protocol=protocol) - before.sum(name, protocol=protocol)
                for protocol in ("amqp091", "amqp10")]

    wanted = {"global_messages_received_total": [1, 2], "global_messages_confirmed_total": [1, 2],
              "message_size_bytes_count": [1, 2], "global_messages_delivered_total": [0, 3],
              "global_messages_acknowledged_total": [0, 3], "global_consumers": [0, 1],
              "global_publishers": [1, 1], "auth_attempts_succeeded_total": [0, 1]}
    assert {name: growth(f"rabbitmq_{name}") for name in wanted} == wanted
    published = "rabbitmq_channel_messages_published_total"
    assert after.sum(published) - before.sum(published) == 3
