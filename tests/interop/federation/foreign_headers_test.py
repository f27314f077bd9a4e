"""An application's own headers, whose names have a meaning in Warren but none in RabbitMQ."""

import pika
import pytest
from federation import Row, Site
from metrics_page import scrape
from warren_cluster import Cluster, wait_until

HEADERS: list[Row] = [
    {"x-publisher-id": "billing"}, {"x-publisher-sequence": "seven"},
    {"x-publisher-id": "billing", "x-publisher-sequence": 2},
    {"x-publisher-id": "billing", "x-publisher-sequence": 1},
    {"x-commit-id": "9f3c2ab"}, {"x-commit-id": 7}, {"x-rollback-id": "r"}, {"x-prepare-id": "p"},
    {"x-delay-level": "urgent"}, {"x-delay-level": 18}]
MESSAGES = [*((b"small", headers) for headers in HEADERS), (bytes(2 << 20), {"x-commit-id": "big"})]


def check_transfer(source: Site, exchange: str, destination: Site) -> None:
    for body, headers in MESSAGES:
        source.publish(exchange, "inbox", body, headers=headers)
    arrived = destination.receive("inbox", len(MESSAGES))
    for message, (body, headers) in zip(arrived, MESSAGES, strict=True):
        assert message.body == body and headers.items() <= message.properties.headers.items()


@pytest.mark.parametrize("exchange", ["events", ""])
def test_a_link_carries_them(rabbit_site: Site, remote: Site, exchange: str) -> None:
    remote.bound_queue("inbox", "events")
    remote.set_upstream("far", rabbit_site)
    remote.set_policy("federate", f"^{exchange or 'inbox'}$")
    remote.wait_for_links()
    check_transfer(rabbit_site, exchange, remote)


@pytest.mark.parametrize("way", ["local", "tcp", "amqp10", "rabbitmq"])
def test_a_shovel_carries_them(rabbit_site: Site, remote: Site, way: str) -> None:
    for site in (rabbit_site, remote):
        site.channel.queue_declare("inbox", durable=True)
    keys: Row = {"dest_queue": "inbox"}
    if way == "amqp10":
        keys = {"dest_protocol": "amqp10", "dest_address": "/queues/inbox"}
    if way != "local":
        keys["dest_uri"] = remote.uri
    owner = rabbit_site if way == "rabbitmq" else remote
    owner.set_shovel("s", src_uri=rabbit_site.uri, src_queue="inbox", reconnect_delay=1, **keys)
    check_transfer(rabbit_site, "", remote)


def test_a_clients_refused_message_is_logged_and_counted(other_cluster: Cluster,
                                                         remote: Site) -> None:
    [port] = {row["port"] for row in remote.api.get("overview")["listeners"]
              if row["protocol"] == "http/prometheus"}

    def count() -> float:
        return scrape(port).sum("warren_messages_refused_for_headers_total")

    before = count()
    remote.channel.queue_declare("inbox", durable=True)
    remote.publish("", "inbox", b"kept", headers={"x-prepare-id": "known"})
    remote.publish("", "inbox", b"", headers={"x-commit-id": "known"})
    assert count() == before
    with pytest.raises(pika.exceptions.NackError):
        remote.publish("", "inbox", b"", headers={"x-commit-id": "unknown"})
    names: dict[str, Row] = {"x-commit-id": {}, "x-publisher-sequence": {"x-publisher-id": "shop"},
                             "x-delay-level": {}}
    for name, others in names.items():
        properties = pika.BasicProperties(headers={name: "own"} | others)
        remote.connect().channel().basic_publish("", "inbox", b"", properties)
    wait_until(lambda: count() == before + 1 + len(names), what="the count")
    wait_until(lambda: all(any(name in line and "was not stored" in line
                               for line in other_cluster.log(1).splitlines()) for name in names),
               what="the log lines")
