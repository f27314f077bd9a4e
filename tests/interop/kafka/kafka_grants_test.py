"""Grants of Kafka's access, and refusals in the log."""

import concurrent.futures
import contextlib

import amqp10_peer
import mqtt_peer
import pika
import pytest
import stomp_peer
import timing
from confluent_kafka import KafkaException, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from management import Management
from stream_peer import Code, StreamPeer
from warren_cluster import HTTP_OFFSET, wait_until


@pytest.fixture
def user(api, name):
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": ""})
    yield name
    api.do("DELETE", f"users/{name}")


@pytest.fixture
def login(user):
    return {"security.protocol": "SASL_PLAINTEXT", "sasl.mechanism": "PLAIN",
            "sasl.username": user, "sasl.password": "secret"}


def send(producer, topic):
    """Returns the name of the error, or None."""
    errors = []
    producer.produce(topic, b"record", partition=0, on_delivery=lambda e, _: errors.append(e))
    producer.flush(timing.HANG_S)
    (error,) = errors
    return error and error.name()


def grants_of(api, user):
    return {(row["access"], row["name"]) for row in api.get(f"warren/kafka/grants?user={user}")}


def await_refusal(cluster, *words):
    """Returns the lines of all nodes that have these words."""
    def lines():
        return [line for node in (1, 2, 3) for line in cluster.log(node).splitlines()
                if "[warning]" in line and all(word in line for word in words)]
    wait_until(lines, what=f"a refusal with {words}")
    return lines()


def test_one_command_serves_a_transactional_pipeline(cluster, admin, producer, consumer, topic,
                                                     user, login):
    target = f"{user}.out"
    admin.create_topics([NewTopic(target, 2)])[target].result(timing.HANG_S)
    assert send(producer(), topic) is None
    cluster.ctl(1, "grant_kafka_access", user, "--consume", topic, "--produce", f"{user}.*",
                "--group", r"a\,(b)", "--group", "other", "--transactional-id", f"{user}-*")
    assert cluster.ctl(2, "list_kafka_access", "-s", user).splitlines() == [
        f"{user}\t{row}" for row in (f"produce\t{user}.*", f"consume\t{topic}", "group\ta\\,(b)",
                                     "group\tother", f"transactional_id\t{user}-*")]

    reader = consumer(login | {"group.id": "a,(b)", "enable.auto.commit": False})
    reader.subscribe([topic])
    assert reader.poll(timing.HANG_S).value() == b"record"
    writer = producer(login | {"transactional.id": f"{user}-1"})
    writer.init_transactions(timing.HANG_S)
    writer.begin_transaction()
    assert send(writer, target) is None
    writer.send_offsets_to_transaction([TopicPartition(topic, 0, 1)],
                                       reader.consumer_group_metadata(), timing.HANG_S)
    writer.commit_transaction(timing.HANG_S)
    assert reader.committed([TopicPartition(topic, 0)], timing.HANG_S)[0].offset == 1
    assert send(producer(login | {"enable.idempotence": True}), target) is None

    running = producer(login)
    assert send(running, target) is None
    assert send(running, topic) == "TOPIC_AUTHORIZATION_FAILED"
    await_refusal(cluster, f"user '{user}' needs write permission on '{topic}-0'")
    cluster.ctl(3, "revoke_kafka_access", user, "--produce", f"{user}.*")
    assert send(running, target) == "TOPIC_AUTHORIZATION_FAILED"
    assert send(producer(), topic) is None
    assert reader.poll(timing.HANG_S).offset() == 1


def test_a_grant_opens_nothing_else(cluster, api, admin, user, login):
    granted, others = f"{user}.a", [f"{user}xa", f"{user}.a-1", f"{user}.ab"]
    for future in admin.create_topics([NewTopic(one, 1) for one in (granted, *others)]).values():
        future.result(timing.HANG_S)
    api.do("PUT", f"queues/%2F/{granted}-2024", {"arguments": {"x-queue-type": "stream"},
                                                 "durable": True})
    queues = [granted, f"{granted}-7", f"{granted}:kafka-topic", f"{user}.p1"]
    for queue in queues:
        api.do("PUT", f"queues/%2F/{queue}", {"durable": True})
    api.do("PUT", f"exchanges/%2F/{user}.p2", {"type": "fanout"})
    api.do("POST", f"warren/kafka/grants/%2F/{user}", dict.fromkeys(
        ("produce", "consume", "group", "transactional_id"), f"{granted}, {user}.p*"))

    client = AdminClient({"bootstrap.servers": cluster.bootstrap_servers(), **login})
    assert list(client.list_topics(timeout=timing.HANG_S).topics) == [granted]
    with pytest.raises(KafkaException, match="TOPIC_AUTHORIZATION_FAILED"):
        client.delete_topics([granted])[granted].result(timing.HANG_S)
    with cluster.connect(1, credentials=pika.PlainCredentials(user, "secret")) as connection:
        for method, *arguments in (*(("queue_purge", queue) for queue in queues),
                                   ("basic_publish", f"{user}.p2", "", b""),
                                   ("basic_publish", "", granted, b"")):
            channel = connection.channel()
            channel.confirm_delivery()
            with pytest.raises(pika.exceptions.ChannelClosedByBroker, match="ACCESS_REFUSED"):
                getattr(channel, method)(*arguments)
    # The listing has only filtered the other topics, so the deletion is the only refusal.
    for refusal in await_refusal(cluster, f"user '{user}' needs"):
        assert f"configure permission on '{granted}" in refusal


def test_no_binding_turns_writing_into_reading(cluster, api, admin, user):
    stream, grants = f"{user}-2024", f"warren/kafka/grants/%2F/{user}"
    admin.create_topics([NewTopic(user, 1)])[user].result(timing.HANG_S)
    api.do("PUT", f"queues/%2F/{stream}", {"arguments": {"x-queue-type": "stream"},
                                           "durable": True})
    for write, reason in (("", "needs a write pattern"), (f"^{stream}$", "read access to queue")):
        api.do("PUT", f"permissions/%2F/{user}",
               {"configure": "", "write": write, "read": f"^{user}$"})
        api.do("POST", grants, {"produce": stream, "consume": user})
        with cluster.connect(1, credentials=pika.PlainCredentials(user, "secret")) as connection:
            if write:
                connection.channel().queue_bind(stream, user, "plain")
            with pytest.raises(pika.exceptions.ChannelClosedByBroker, match=reason):
                connection.channel().queue_bind(stream, user, "1", {"x-stream-partition-order": 1})


def test_revoking_the_last_grant_ends_the_access_to_the_vhost(cluster, api, user):
    path, grants = f"permissions/%2F/{user}", f"warren/kafka/grants/%2F/{user}"
    api.do("POST", grants, {"group": "a, b"})
    for group, status in (("a", 200), ("b", 404)):
        api.do("POST", f"{grants}/revoke", {"group": group})
        assert api.ask("GET", path).status == status
    with pytest.raises(pika.exceptions.AMQPConnectionError, match="NOT_ALLOWED"):
        cluster.connect(2, credentials=pika.PlainCredentials(user, "secret"))

    monitor = dict.fromkeys(("configure", "write", "read"), "^$")
    api.do("PUT", path, monitor)
    for ending in ("", "/revoke"):
        api.do("POST", grants + ending, {"group": "a"})
    assert monitor.items() <= api.get(path).items()


def test_revoking_the_last_grant_warns_if_the_user_has_tags(api, user):
    grants = f"warren/kafka/grants/%2F/{user}"
    api.do("PUT", f"users/{user}", {"password": "secret", "tags": "monitoring"})
    api.do("PUT", f"permissions/%2F/{user}", dict.fromkeys(("configure", "write", "read"), ""))
    api.do("POST", grants, {"group": "a, b"})
    assert api.ask("POST", f"{grants}/revoke", {"group": "a"}).warnings == []
    (warning,) = api.ask("POST", f"{grants}/revoke", {"group": "b"}).warnings
    assert "set_permissions" in warning


def test_concurrent_grants_keep_each_other_and_the_patterns(cluster, api, user):
    path, grants = f"permissions/%2F/{user}", f"warren/kafka/grants/%2F/{user}"
    patterns = {"configure": "^c", "write": "(?i)^W", "read": ""}
    api.do("PUT", path, patterns)
    nodes = [Management(cluster.port(node) + HTTP_OFFSET) for node in (1, 2, 3)]
    topics = [f"t{number}" for number in range(12)]
    with concurrent.futures.ThreadPoolExecutor(len(topics)) as pool:
        list(pool.map(lambda node, one: node.do("POST", grants, {"produce": one}),
                      nodes * 4, topics))
    expected = {("produce", one) for one in topics}
    assert grants_of(api, user) == expected

    exported = [row for row in api.get("definitions")["permissions"] if row["user"] == user]
    (warning,) = api.ask("PUT", path, patterns).warnings
    assert "12 of the user's grants" in warning
    api.do("POST", "definitions", {"permissions": exported})
    assert grants_of(api, user) == expected

    for ending, body in (("", {"produce": "^t$"}), ("", {"produce": ["t"]}), ("", {"group": " "}),
                         ("", {"consume": ",".join(f"t{n}" for n in range(300))}),
                         ("/revoke", {"produce": "t0,absent"})):
        assert api.ask("POST", grants + ending, body).status == 400
    api.do("POST", grants, {"produce": "t*"})
    (warning,) = api.ask("POST", f"{grants}/revoke", {"produce": "t0"}).warnings
    assert "still allows" in warning
    api.do("POST", f"{grants}/revoke", {"produce": ",".join(["t*", *topics[1:]])})
    assert patterns.items() <= api.get(path).items()


def test_the_log_names_each_refusal_once(cluster, api, producer, consumer, topic, user, login):
    api.do("PUT", f"users/{user}", {"password": "secret", "tags": "management"})
    api.do("PUT", f"permissions/%2F/{user}", {"configure": "", "write": "", "read": ""})
    assert send(producer(login), topic) == "TOPIC_AUTHORIZATION_FAILED"
    await_refusal(cluster, user, "read or write permission", f"topic '{topic}'")
    reader = consumer(login | {"group.id": "billing"})
    reader.subscribe([topic])
    await_refusal(cluster, user, "read permission on 'billing:kafka-group'")
    with pytest.raises(KafkaException):
        producer(login | {"transactional.id": "ledger"}).init_transactions(timing.HANG_S)
    await_refusal(cluster, user, "write permission on 'ledger:kafka-transaction'")

    for _ in range(3):
        with (cluster.connect(1, credentials=pika.PlainCredentials(user, "secret")) as connection,
              pytest.raises(pika.exceptions.ChannelClosedByBroker)):
            connection.channel().queue_purge("amqp091")
        client = amqp10_peer.Peer(("127.0.0.1", cluster.port(1)))
        client.open(user, "secret")
        client.begin()
        client.send("attach", name="a", handle=0, role=True,
                    source=amqp10_peer.composite("source", address="/queues/amqp10"))
        client.expect("end")
        client.close()
        with StreamPeer(cluster.stream_address(1)) as stream:
            stream.log_in(user, "secret")
            assert stream.subscribe("stream") == Code.ACCESS_REFUSED
        assert Management(api.port, f"{user}:secret").ask(
            "PUT", "queues/%2F/http", {"durable": True}).status == 401
    with contextlib.closing(stomp_peer.Peer(cluster.stomp_address(1))) as stomp:
        stomp.write("CONNECT", login=user, passcode="secret", host="/")
        stomp.expect("CONNECTED")
        stomp.write("SEND", destination="/exchange/amq.fanout")
        stomp.fatal_error()
    mqtt = mqtt_peer.Peer(cluster.mqtt_address(1))
    mqtt.connect(user=user, password="secret")
    mqtt.publish("t", qos=0)
    mqtt.wait_closed()
    for access in ("write access to exchange 'amq.topic'", "write access to exchange 'amq.fanout'",
                   "configure access to queue 'http'", "read access to queue 'stream'",
                   "read access to queue 'amqp10'", "read access to queue 'amqp091'"):
        assert len(await_refusal(cluster, user, access)) == 1


def test_the_log_omits_a_password_in_a_refused_path(cluster, api, user):
    api.do("PUT", f"users/{user}", {"password": "secret", "tags": "management"})
    refused = Management(api.port, f"{user}:secret").ask("GET", f"auth/hash_password/{user}-clear")
    assert refused.status == 401
    await_refusal(cluster, user, "GET /api/auth/hash_password/:password")
    assert f"{user}-clear" not in cluster.log(1)
