"""Exchange federation on a node with TLS, MQTT and a small limit on the size of messages."""

from collections.abc import Callable, Iterator

import amqp10_peer
import mqtt_peer
import pytest
from certificates import Authority
from exchange_faults_test import wait_for_text
from exchange_links_test import bodies, federate
from federation import Site
from mqtt_cluster import MqttCluster
from proton import Message
from warren_cluster import wait_until

TLS_OFFSET = 10
MAX_MESSAGE_BYTES = 10_000


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[MqttCluster]:
    ca = Authority(tmp_path_factory.mktemp("certificates"))
    node = MqttCluster(nodes=1)
    settings = {"listeners.ssl.default": f"127.0.0.1:{node.port(1) + TLS_OFFSET}",
                "warren.shovel_certificates_dir": ca.directory,
                "max_message_size": MAX_MESSAGE_BYTES,
                **ca.issue("server").settings("ssl_options")}
    node.settings += [f"{key}={value}" for key, value in settings.items()]
    try:
        yield node.start()
    finally:
        node.destroy()


@pytest.fixture
def sites(node: MqttCluster, new_site: Callable[..., Site]) -> tuple[Site, Site]:
    return new_site(node.port(1)), new_site(node.port(1))


def test_a_link_over_tls_verifies_the_upstream(sites: tuple[Site, Site]) -> None:
    up, down = sites
    uri = f"amqps://guest:guest@127.0.0.1:{up.port + TLS_OFFSET}/{up.vhost}"
    down.bound_queue("q", "x")
    down.set_upstream("up", uri)
    down.set_policy("federate", "^x$")
    wait_for_text(down, "error", "certificate")
    down.set_upstream("up", f"{uri}?cacertfile=ca.pem")
    down.wait_for_links()
    up.publish("x", "k", b"private")
    [hop] = down.receive("q", 1)[0].properties.headers["x-received-from"]
    assert hop["uri"] == f"amqps://127.0.0.1:{up.port + TLS_OFFSET}/{up.vhost}"


def test_a_message_that_is_too_large_downstream_is_kept(up: Site, sites: tuple[Site, Site]) -> None:
    down, neighbour = sites
    federate(down, up, queue_type="quorum")
    federate(neighbour, down)
    [queue] = up.names("queues")
    large = b"x" * (MAX_MESSAGE_BYTES + 1)
    up.publish("x", "k", b"before", large, b"after")
    link = wait_for_text(down, "error", "The link keeps the message")
    assert link["status"] == "error"
    assert str(MAX_MESSAGE_BYTES) in link["error"]
    down.publish("x", "k", b"local")
    assert bodies(neighbour, "q", 1) == [b"local"]

    down.set_upstream("up", up, queue_type="quorum", paused=True)
    wait_until(lambda: up.depth(queue) == 2, interval=0.1, what="two messages at the upstream")
    assert up.channel.basic_get(queue, auto_ack=True)[2] == large
    down.set_upstream("up", up, queue_type="quorum")
    assert bodies(down, "q", 3) == [b"before", b"local", b"after"]


def test_an_amqp10_message_keeps_its_sections_but_not_its_user(node: MqttCluster,
                                                               sites: tuple[Site, Site]) -> None:
    up, down = sites
    federate(down, up)
    publisher, consumer = (amqp10_peer.Peer((node.host(1), node.port(1))) for _ in sites)
    for peer, site in ((publisher, up), (consumer, down)):
        peer.open(hostname=f"vhost:{site.vhost}")
        peer.begin()
    publisher.sender("/exchanges/x/k").publish(
        Message(body={"total": 3}, subject="order", group_sequence=7, group_id="g",
                user_id=b"guest", durable=True))
    message = consumer.receiver("/queues/q", credit=1).receive().message
    assert (message.body, message.subject, message.group_sequence) == ({"total": 3}, "order", 7)
    assert not message.user_id
    assert [hop["vhost"] for hop in message.annotations["x-received-from"]] == [up.vhost]
    for peer in (publisher, consumer):
        peer.close()


def test_mqtt_subscriptions_reach_the_upstreams_publishers(node: MqttCluster,
                                                           sites: tuple[Site, Site]) -> None:
    up, down = sites
    down.set_upstream("up", up)
    down.set_policy("federate", r"^amq\.topic$")
    publisher, subscriber = (mqtt_peer.Peer(node.mqtt_address(1)) for _ in sites)
    for peer, site in ((publisher, up), (subscriber, down)):
        assert peer.connect(site.vhost, user=f"{site.vhost}:guest", password="guest").reason == 0
    subscriber.subscribe("$share/workers/v1.2/+")
    wait_until(lambda: up.bindings("amq.topic"), interval=0.1, what="the subscription's binding")
    publisher.publish("v1.2/door", b"open", response_topic="replies/1")
    message = subscriber.receive()
    assert (message.topic, message.payload) == ("v1.2/door", b"open")
    assert message.properties["response_topic"] == "replies/1"
    for peer in (publisher, subscriber):
        peer.disconnect()
