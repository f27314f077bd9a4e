"""JMS: destinations, selectors, subscriptions and client ids, as frames. tests/interop/jms has the
real client."""

import contextlib
import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest
from amqp10_peer import Peer, composite, encode, frame, section
from jms_peer import SOLE_CONNECTION, jms_message, leave, refusal, subscribe, symbols, take
from pika import BasicProperties
from proton import Described, Message, symbol, ulong
from queue_helpers import ready
from warren_cluster import Cluster, wait_until

RED = "colour = 'red'"
LARGE = bytes(range(256)) * 10_000
numbers = itertools.count()


@pytest.fixture
def name():
    """For this test's topic, queue or client id."""
    return f"jms{next(numbers)}"


def publish(client, topic, *colours):
    link = client.sender()
    for colour in colours:
        assert link.publish(jms_message(colour, topic, "topic", colour=colour)).kind == "accepted"
    link.detach()


def commit(client, send):
    """Calls send(state) in a transaction, and returns the outcome of its commit."""
    control = client.sender(target=composite("coordinator"))
    txn_id = control.publish(section(0x77, composite("declare"))).txn_id
    send(composite("transactional_state", txn_id=txn_id))
    return control.publish(section(0x77, composite("discharge", txn_id=txn_id))).kind


def queue_names(api):
    return [row["name"] for row in api.get("queues?columns=name")]


def unsubscribe(client, name, **fields):
    """Returns the condition of the error, or None."""
    link = client.receiver(source=None, name=name, **fields)
    if link.attached.source is None:
        return refusal(link)
    error = link.detach().error
    return error and error.condition


@pytest.fixture
def user(api, name):
    """user(**patterns) sets the permissions of a new user, and returns the fields to log in."""
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": ""})

    def permit(**patterns):
        api.do("PUT", f"permissions/%2F/{name}",
               {"configure": ".*", "write": ".*", "read": ".*", **patterns})
        return {"user": name, "password": "secret", "container_id": name}

    yield permit
    api.do("DELETE", f"users/{name}")


def test_messages_create_their_queues_and_keep_their_order(peer, channel, name):
    client = peer(2)
    link = client.sender()
    queues = [f"{name}/eu", f"/{name}/us"]
    bodies = [LARGE, b"second", b"third"]

    def send(state):
        for body, queue in itertools.product(bodies, queues):
            link.send(jms_message(body, queue), state=state)

    assert commit(client, send) == "accepted"
    for queue in queues:
        channel.queue_declare(queue, durable=True)
        source = composite("source", address=queue, capabilities="queue")
        assert take(client.receiver(source=source)) == bodies
    assert link.publish(jms_message("outside", f"{name}-plain")).kind == "accepted"
    assert ready(channel, f"{name}-plain") == 1


def test_a_close_waits_for_settled_messages_whose_queues_are_being_created(peer, channel, name):
    client = peer(2)
    link = client.sender()
    queues = [f"{name}-{number}" for number in range(5)]
    for queue in queues:
        link.send(jms_message("x", queue), settled=True)
    assert client.close().error is None
    assert [ready(channel, queue) for queue in queues] == [1] * len(queues)


@pytest.mark.parametrize(("message", "settled"), [
    (jms_message("x", "/queues/missing"), False),
    (jms_message("x", "/queues/missing", "topic"), False),
    (jms_message("x", "/exchanges/amq.direct/unbound"), False),
    (jms_message("x", "gone", "temporary-queue"), False),
    (jms_message("x", "/exchanges/amq.topic/amq.dyn-gone", "temporary-topic"), False),
    (jms_message("x", "amq.reserved"), False),
    (Message(body="x", address="/queues/missing"), True),
])
def test_a_message_without_a_queue_fails_the_commit(peer, channel, queue, message, settled):
    client = peer()
    link = client.sender()

    def send(state):
        link.send(jms_message("other", queue), state=state)
        link.send(message, state=state, settled=settled)

    assert commit(client, send) == "rejected"
    assert ready(channel, queue) == 0
    assert link.publish(message).kind != "accepted"


def test_a_direct_reply_fails_the_commit_if_its_receiver_has_gone(peer):
    source = composite("source", dynamic=True, capabilities="rabbitmq:volatile-queue")
    receiver = peer(2).receiver(source=source, credit=1, snd_settle_mode=1)
    client = peer()
    link, reply = client.sender(), jms_message("reply", receiver.attached.source.address)
    assert commit(client, lambda state: link.send(reply, state=state)) == "accepted"
    assert receiver.receive().message.body == "reply"
    receiver.detach()
    assert commit(client, lambda state: link.send(reply, state=state)) == "rejected"


def test_a_queue_that_cannot_be_created_rejects_only_its_message(peer, api, user, queue, name):
    link = peer(**user(configure="^$")).sender()
    assert link.publish(jms_message("x", name)).error.condition == "amqp:unauthorized-access"
    assert link.publish(jms_message("x", queue)).kind == "accepted"
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"permissions/{name}/guest", {"configure": ".*", "write": ".*", "read": ".*"})
    api.do("PUT", f"vhost-limits/{name}/max-queues", {"value": 1})
    link = peer(hostname=f"vhost:{name}").sender()
    first, second, third = (link.send(jms_message("x", to)) for to in "aba")
    assert "queue limit" in link.peer.outcome(second).error.description
    assert link.peer.outcome(first).kind == link.peer.outcome(third).kind == "accepted"
    api.do("DELETE", f"vhosts/{name}")


def test_a_subscriber_that_leaves_does_not_fail_a_commit(peer, name):
    client, subscriber = peer(), subscribe(peer(2), name)

    def send(state):
        client.sender().publish(jms_message("x", name, "topic"), state=state)
        subscriber.detach()

    assert commit(client, send) == "accepted"


def test_rejected_messages_are_never_stored(peer, api, channel, name):
    client = peer(2, container_id=name)
    leave(subscribe(client, name, "red", selector=RED))
    before = set(queue_names(api))
    sql = {symbol("sql"): Described(ulong(0x120), RED)}
    private = [subscribe(client, name, selector=RED),
               client.receiver(source=composite("source", address=f"/topic/{name}", filter=sql))]
    channel.queue_declare(name, durable=True, arguments={
        "x-max-length": 0, "x-dead-letter-exchange": "amq.topic"})
    for colour, exchange in itertools.product(("blue", "red"), ("amq.topic", "")):
        channel.basic_publish(exchange, name, colour, BasicProperties(headers={"colour": colour}),
                              mandatory=True)
    durable = f"jms.durable.{name}.red"
    wait_until(lambda: ready(channel, durable) >= 2, what="the dead letter")
    link = peer(3).sender(f"/exchanges/amq.topic/{name}")
    for colour in ("blue", "red"):
        assert link.publish(Message(body=LARGE, properties={"colour": colour})).kind == "accepted"
    assert ready(channel, durable) == 3
    assert [len(take(one)) for one in private] == [3, 3]
    for queue in set(queue_names(api)) - before:
        wait_until(lambda queue=queue: api.get(f"queues/%2F/{queue}").get("messages") == 0,
                   what=f"{queue} to be empty")


def test_no_local_excludes_the_connection_or_the_client_id(peer, name):
    client = peer(container_id=name)
    private, durable = (subscribe(client, name, one, no_local=True) for one in (None, "s"))
    assert symbol("no-local") in private.attached.source.filter
    publish(client, name, "own")
    publish(peer(2, container_id=name), name, "same id")
    publish(peer(), name, "other")
    assert take(private) == ["same id", "other"]
    assert take(durable) == ["other"]


def test_a_durable_subscription_lasts_until_it_is_changed_or_ended(peer, api, name):
    client, other = peer(container_id=name), peer(2, container_id=name)
    leave(subscribe(client, name, "s", selector=RED))
    publish(client, name, "red", "blue")
    link = subscribe(other, name, "s", selector=RED)
    assert take(link) == ["red"]
    assert refusal(subscribe(client, name, "s", selector=RED)) == "amqp:resource-locked"
    assert refusal(subscribe(client, "another", "s")) == "amqp:resource-locked"
    assert refusal(subscribe(client, name, "s", "shared")) == "amqp:precondition-failed"
    for topic in (name, f"{name}/new"):
        leave(link)
        publish(client, name, "red")
        link = subscribe(other, topic, "s")
        publish(client, topic, "blue")
        assert take(link) == ["blue"]
    leave(link)
    publish(client, f"{name}/new", "green")
    found = client.receiver(source=None, name="s")
    assert (found.attached.source.address, take(found)) == (f"{name}/new", ["green"])
    assert found.detach().error is None
    assert f"jms.durable.{name}.s" not in queue_names(api)
    assert unsubscribe(client, "s") == "amqp:not-found"


def test_a_link_that_is_closed_before_its_answer_keeps_the_subscription(peer, channel, name):
    client = peer(container_id=name)
    leave(subscribe(client, name, "s"))
    publish(client, name, "kept")
    source = composite("source", address=name, durable=2, capabilities="topic")
    client.write(frame(encode(composite("attach", name="s", handle=9, role=True, source=source))) +
                 frame(encode(composite("detach", handle=9, closed=True))))
    assert client.expect("detach").error.condition == "amqp:illegal-state"
    assert ready(channel, f"jms.durable.{name}.s") == 1


@pytest.mark.parametrize("durable", [True, False])
def test_the_consumers_of_a_shared_subscription_divide_its_messages(peer, api, name, durable):
    clients = [peer(node, container_id=f"{name}-{node}") for node in (1, 2)]
    first, second = (subscribe(one, name, f"{name}|global{n}", "shared", "global", durable=durable)
                     for n, one in enumerate(clients))
    publish(clients[0], name, "a", "b")
    first.grant(1)
    clients[0].settle(first.receive())
    assert take(second) == ["b"]
    changed = subscribe(clients[0], "another", f"{name}|3", "shared", "global", durable=durable)
    assert refusal(changed) == "amqp:resource-locked"
    leave(first)
    lookup = {"desired_capabilities": symbols("shared", "global")}
    if durable:
        assert unsubscribe(clients[0], f"{name}|global", **lookup) == "amqp:resource-locked"
    leave(second)
    if durable:
        assert unsubscribe(clients[0], f"{name}|global", **lookup) is None
    assert not [one for one in queue_names(api) if one.endswith(f"..{name}")]


def test_a_refused_subscription_changes_nothing(peer, api, channel, user, name):
    queue, refused = f"jms.durable.{name}.s", "amqp:unauthorized-access"
    for patterns in ({"configure": "^$"}, {"write": "^$"}, {"read": "^jms"}, {"read": "^amq"}):
        assert refusal(subscribe(peer(**user(**patterns)), name, "s")) == refused
        assert queue not in queue_names(api)
    client = peer(**user())
    leave(subscribe(client, name, "s"))
    publish(client, name, "kept")
    api.do("PUT", f"topic-permissions/%2F/{name}",
           {"exchange": "amq.topic", "write": "", "read": f"^{name}$"})
    assert refusal(subscribe(client, "forbidden", "s")) == refused
    for patterns in ({"configure": "^$"}, {"read": "^amq"}):
        assert unsubscribe(peer(**user(**patterns)), "s") == refused
    assert ready(channel, queue) == 1


def test_a_temporary_topic_belongs_to_its_connection(peer):
    owner, other = peer(), peer(2)
    creator = owner.sender(target=composite("target", dynamic=True, capabilities="temporary-topic"))
    address = creator.attached.target.address
    terminus = {"address": address, "capabilities": "temporary-topic"}
    sender = other.sender(target=composite("target", **terminus))
    assert sender.publish(Message(body="early")).kind == "accepted"
    links = [owner.receiver(source=composite("source", **terminus)) for _ in range(2)]
    assert sender.publish(Message(body="x")).kind == "accepted"
    assert [take(link) for link in links] == [["x"], ["x"]]
    assert refusal(other.receiver(source=composite("source", **terminus))) == "amqp:resource-locked"
    creator.detach()
    assert sender.publish(Message(body="late")).error.condition == "amqp:not-found"
    assert refusal(other.sender(target=composite("target", **terminus))) == "amqp:not-found"


def claim(client, client_id):
    """Opens the connection. Returns None, or the error with which it is refused."""
    opened = client.open(container_id=client_id, desired_capabilities=SOLE_CONNECTION)
    if "amqp:connection-establishment-failed" in opened.properties:
        return client.expect("close").error
    assert SOLE_CONNECTION in opened.offered_capabilities.elements
    client.begin()
    return None


def test_a_client_id_has_one_connection_in_the_cluster(peer, name):
    owner = peer(raw=True)
    assert claim(owner, name) is None
    for node in (1, 2):
        error = claim(peer(node, raw=True), name)
        assert error.condition == "amqp:invalid-field"
        assert error.info == {"invalid-field": "container-id"}
    for node in (2, 3, 3):
        owner.close()
        owner = peer(node, raw=True)
        assert claim(owner, name) is None


def test_of_simultaneous_claims_exactly_one_succeeds(peer, name):
    clients = [peer(node, raw=True) for node in (1, 2, 3, 1, 2, 3)]
    with ThreadPoolExecutor(len(clients)) as pool:
        errors = list(pool.map(lambda client: claim(client, name), clients))
    assert errors.count(None) == 1


@pytest.mark.parametrize("fault", ["kill", "hang"])
def test_a_subscriber_returns_after_its_node_has_failed(cluster, peer, kill, name, fault):
    old = peer(3, raw=True)
    assert claim(old, name) is None
    link = subscribe(old, name, "s", selector=RED)
    publish(old, name, "red")
    assert len(link.drain(1)) == 1
    subscribe(old, name, "changed")
    subscribe(old, name, "ended")
    (kill if fault == "kill" else cluster.hang)(3)
    try:
        new = wait_until(lambda: reconnect(peer, name), what="the client id")
        link = subscribe(new, name, "s", selector=RED)
        publish(new, name, "blue", "red")
        link.grant(2)
        assert [link.receive().message.body for _ in range(2)] == ["red", "red"]
        assert subscribe(new, "another", "changed").attached.source
        assert unsubscribe(new, "ended") is None
    finally:
        if fault == "hang":
            cluster.unhang(3)
    if fault == "hang":
        assert old.expect("close").error.condition == "amqp:connection:forced"
        assert claim(peer(3, raw=True), name).condition == "amqp:invalid-field"
        cluster.wait_for_leaders(1)


def reconnect(peer, client_id):
    """On a busy machine, the election may outlast the handshake."""
    client = peer(raw=True)
    with contextlib.suppress(EOFError):
        assert claim(client, client_id) is None
        return client
    return None


def test_a_subscription_survives_a_restart_a_restore_and_an_import(tmp_path):
    node = Cluster(nodes=1)
    backup, definitions = str(tmp_path / "backup"), str(tmp_path / "definitions.json")

    def resume():
        client = Peer(node.address(1))
        client.open(container_id="app")
        client.begin()
        publish(client, "news", "red")  # excluded by noLocal
        with node.connect(1) as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            for colour in ("blue", "red"):
                channel.basic_publish("amq.topic", "news", colour,
                                      BasicProperties(headers={"colour": colour}, delivery_mode=2))
            link = subscribe(client, "news", "s", selector=RED, no_local=True)
            count = ready(channel, "jms.durable.app.s")
        leave(link)
        client.close()
        return count

    try:
        node.start()
        assert [resume(), resume()] == [0, 1]
        node.restart()
        assert resume() == 2
        node.ctl(1, "backup", backup)
        node.ctl(1, "export_definitions", definitions)
        node.ctl(1, "delete_queue", "jms.durable.app.s")
        node.ctl(1, "restore", backup, "--vhost", "/")
        assert resume() == 3
        node.ctl(1, "delete_queue", "jms.durable.app.s")
        node.ctl(1, "import_definitions", definitions)
        assert resume() == 1
    finally:
        node.destroy()
