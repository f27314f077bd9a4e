"""Destinations, acknowledgements and selectors."""

import pytest
from warren_cluster import wait_until


def test_a_cumulative_ack_covers_only_its_own_subscription(peer, name):
    client, other = peer(), f"{name}-other"
    client.call("SUBSCRIBE", destination=name, id=1, ack="client")
    client.call("SUBSCRIBE", destination=other, id=2, ack="client-individual")
    acks = {}
    for destination, body in [(other, b"a"), (other, b"b"), (name, b"c"), (name, b"d"),
                              (name, b"e")]:
        client.call("SEND", body, destination=destination)
        acks[body] = client.expect("MESSAGE").headers["ack"]
    client.call("UNSUBSCRIBE", id=1)
    client.write("ACK", id=acks[b"d"])
    client.write("ACK", id=acks[b"b"])
    client.call("DISCONNECT")
    assert (peer().drain(name), peer().drain(other)) == ([b"e"], [b"a"])


def test_nack_requeues_or_dead_letters(peer, name):
    client = peer()
    client.call("SUBSCRIBE", destination=f"/topic/{name}", id="dead")
    client.call("SUBSCRIBE", destination=name, ack="client", x_dead_letter_exchange="amq.topic")
    client.call("SEND", destination=name)
    client.write("NACK", id=client.expect("MESSAGE").headers["ack"])
    again = client.expect("MESSAGE").headers
    assert again["redelivered"] == "true"
    client.write("NACK", id=again["ack"], requeue="false")
    assert client.expect("MESSAGE").headers["subscription"] == "dead"
    client.write("ACK", id=again["ack"])
    assert client.fatal_error()["message"] == "precondition_failed"


def test_a_transient_subscription_cannot_have_a_quorum_queue(peer):
    client = peer(1)
    client.write("SUBSCRIBE", destination="/topic/news", id="1", x_queue_type="quorum")
    assert client.fatal_error()["message"] == "precondition_failed"


def test_a_durable_subscription_moves_between_nodes_until_it_is_deleted(api, peer):
    durable = {"destination": "/topic/news", "id": "sub-1", "durable": "true",
               "auto_delete": "false"}
    path = "queues/%2F/stomp-subscription-9jdnAJ8XKU6sYDzdutFVcg"
    first, second = peer(1), peer(2)
    first.call("SUBSCRIBE", **durable)
    first.call("UNSUBSCRIBE", id="sub-1")
    first.call("SEND", b"kept", destination="/topic/news")
    assert api.get(path)["durable"]
    second.write("SUBSCRIBE", receipt="r", **durable)
    assert (second.read().command, second.read().body) == ("RECEIPT", b"kept")
    second.call("UNSUBSCRIBE", **durable)
    assert api.ask("GET", path).status == 404


@pytest.mark.parametrize("destination", ["/topic/a.*", "/exchange/amq.topic/a.#"])
def test_a_transient_subscriptions_queue_ends_with_its_socket(api, peer, name, destination):
    client = peer(2)
    client.call("SUBSCRIBE", destination=destination, x_queue_name=name)
    peer(3).call("SEND", destination="/topic/a.b")
    assert client.expect("MESSAGE").headers["destination"] == "/topic/a.b"
    client.close()
    wait_until(lambda: api.ask("GET", f"queues/%2F/{name}").status == 404)


def test_replies_reach_one_temporary_queue(peer, name):
    caller, server = peer(1), peer(2)
    server.call("SUBSCRIBE", destination=name)
    for _ in range(2):
        caller.call("SEND", destination=name, reply_to="/temp-queue/t")
    [address] = {request.headers["reply-to"] for request in server.messages(2)}
    server.call("SEND", b"reply", destination=address)
    reply = caller.expect("MESSAGE")
    assert (reply.body, reply.headers["subscription"]) == (b"reply", "/temp-queue/t")


def test_a_deleted_queue_cancels_its_subscription_and_is_declared_again(peer, channel, name):
    client = peer()
    client.call("SUBSCRIBE", destination=name, id="s")
    channel.queue_delete(name)
    assert client.expect("ERROR").headers["subscription"] == "s"
    client.call("SEND", b"new", destination=name, persistent="false")
    assert peer(2).drain(name) == [b"new"]


def test_a_stream_is_read_from_an_offset_with_a_filter(peer, name):
    client = peer()
    for value in "abcb":
        client.call("SEND", destination=name, x_queue_type="stream", x_stream_filter_value=value)
    client.call("SUBSCRIBE", destination=name, id=1, ack="client", prefetch_count=10,
                x_stream_offset="offset=1", x_stream_filter="a,b")
    assert [one.headers["x-stream-offset"] for one in client.messages(2)] == ["1", "3"]


def test_large_messages_of_a_stream_and_a_queue_share_a_connection(peer, name):
    client, stream, body = peer(), f"{name}-stream", b"x" * (3 << 20)
    for _ in range(5):
        client.call("SEND", body, destination=stream, x_queue_type="stream")
        client.call("SEND", body, destination=name)
    client.write("SUBSCRIBE", destination=stream, ack="client", prefetch_count=10,
                 x_stream_offset="first")
    client.write("SUBSCRIBE", destination=name)
    assert client.bodies(10).count(body) == 10


def test_a_selector_leaves_other_messages_in_a_queue(peer, name):
    client = peer()
    client.call("SUBSCRIBE", destination=name, selector="colour = 'red'")
    for colour in ("blue", "red"):
        client.call("SEND", colour.encode(), destination=name, colour=colour)
    assert client.bodies(1) == [b"red"]
    assert peer().drain(name) == [b"blue"]


@pytest.mark.parametrize("ack", ["auto", "client"])
def test_a_selector_removes_other_messages_from_a_topics_queue(api, peer, name, ack):
    client, sender, topic = peer(), peer(2), f"/topic/{name}"
    client.call("SUBSCRIBE", destination=topic, selector="wanted = 'yes'", ack=ack,
                prefetch_count=2)
    [queue] = [row["destination"] for row in api.get("bindings") if row["routing_key"] == name]
    for size in (1, 1, 1, 3 << 20, 1):
        sender.call("SEND", b"x" * size, destination=topic)
    wait_until(lambda: api.get(f"queues/%2F/{queue}")["messages"] == 0)
    sender.call("SEND", b"match", destination=topic, wanted="yes")
    assert client.bodies(1) == [b"match"]


def durable_subscription(name, **more):
    return {"destination": f"/topic/{name}", "id": "shared", "durable": "true",
            "auto_delete": "false", **more}


@pytest.mark.parametrize("other", [{"selector": "colour = 'blue'"}, {}])
def test_a_durable_subscription_refuses_another_selector(peer, name, other):
    first, second, third = peer(), peer(2), peer(3)
    red = durable_subscription(name, selector="colour = 'red'")
    first.call("SUBSCRIBE", **red)
    second.write("SUBSCRIBE", **durable_subscription(name, **other))
    assert b"colour = 'red'" in second.expect("ERROR").body
    third.call("SUBSCRIBE", **red)


def test_a_selector_discards_nothing_from_a_durable_subscription_without_one(peer, name):
    everything, red = peer(), peer(2)
    everything.call("SUBSCRIBE", **durable_subscription(name))
    everything.call("UNSUBSCRIBE", id="shared")
    red.call("SUBSCRIBE", **durable_subscription(name, selector="colour = 'red'"))
    for colour in ("blue", "red"):
        everything.call("SEND", colour.encode(), destination=f"/topic/{name}", colour=colour)
    assert red.bodies(1) == [b"red"]
    everything.call("SUBSCRIBE", **durable_subscription(name))
    assert everything.bodies(1) == [b"blue"]
