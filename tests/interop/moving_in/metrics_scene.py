"""Clients that do a little of all that is counted, alike for Warren and RabbitMQ; and what the
pages of a broker then hold, as the rows of metrics_of_rabbitmq.tsv."""

import contextlib
import pathlib
import re
from collections.abc import Iterator
from typing import NamedTuple

import pika
from metrics_page import Page, scrape

RECORDED = pathlib.Path(__file__).with_name("metrics_of_rabbitmq.tsv")
FAMILIES = (
    "connection_churn_metrics", "node_coarse_metrics", "node_metrics", "node_persister_metrics",
    "auth_attempt_metrics", "queue_coarse_metrics", "queue_consumer_count", "queue_metrics",
    "queue_delivery_metrics", "connection_coarse_metrics", "connection_metrics", "channel_metrics",
    "channel_exchange_metrics", "channel_queue_metrics", "channel_queue_exchange_metrics",
    "exchange_metrics", "queue_exchange_metrics", "ra_metrics", "vhost_status", "exchange_bindings",
    "exchange_names")
PAGES = {"aggregated": "/metrics", "per-object": "/metrics/per-object",
         **{family: f"/metrics/detailed?family={family}" for family in FAMILIES}}
# Whose sums the scene decides, and neither the machine nor the way in which a broker is built.
DECIDED = re.compile(r"rabbitmq_(detailed_|cluster_)?(global_|exchange_|vhost_|queues|consumer|"
                     r"channel_(mess|get|cons)|channels$|connections$|connection_channels|"
                     r"message_size|queue_(info|get|consumers|exchange|"
                     r"messages($|_(ready|unacked)$|_(pub|del|red|ack))))")


class Row(NamedTuple):
    page: str
    name: str
    type: str
    labels: str
    sum: str  # of its samples; "-": the scene does not decide it


def rows_of(name: str, page: Page) -> Iterator[Row]:
    for family, kind in sorted(page.types.items()):
        values = [sample.value for sample in page.samples if sample.family == family
                  and sample.labels.get("protocol", "amqp091") == "amqp091"]
        if family.startswith("rabbitmq_") and values:
            yield Row(name, family, kind, ",".join(sorted(page.label_names(family))) or "-",
                      f"{sum(values):g}" if DECIDED.match(family) else "-")


def rows_at(port: int) -> list[Row]:
    return [row for name, path in PAGES.items() for row in rows_of(name, scrape(port, path))]


def recorded_rows() -> list[Row]:
    lines = RECORDED.read_text().splitlines()
    return [Row(*line.split("\t")) for line in lines if not line.startswith("#")]


def publish(channel: pika.adapters.blocking_connection.BlockingChannel) -> None:
    channel.confirm_delivery()
    for kind in ("classic", "quorum", "stream", "classic"):
        dead = {"x-dead-letter-exchange": "amq.topic"} if kind == "classic" else {}
        channel.queue_declare(kind, durable=True, arguments={"x-queue-type": kind, **dead})
        channel.queue_bind(kind, "amq.fanout")
    for size in (10, 100, 101, 5000, 200_000, 0, 1, 2):
        channel.basic_publish("amq.fanout", "", b"x" * size)
    channel.basic_publish("", "nowhere", b"dropped")
    channel.basic_publish("", "nowhere", b"dropped")
    with contextlib.suppress(pika.exceptions.UnroutableError):
        channel.basic_publish("amq.direct", "nowhere", b"returned", mandatory=True)


def take(connection: pika.BlockingConnection) -> None:
    """Leaves one message of 'classic' and two of 'quorum' unacknowledged, and some ready."""
    channel = connection.channel()
    channel.queue_declare("empty", durable=True)
    channel.basic_get("empty")
    channel.basic_get("classic", auto_ack=True)
    channel.basic_nack(channel.basic_get("classic")[0].delivery_tag, requeue=True)
    channel.basic_ack(channel.basic_get("classic")[0].delivery_tag)
    channel.basic_reject(channel.basic_get("classic")[0].delivery_tag, requeue=False)
    channel.basic_get("classic")
    channel.basic_qos(prefetch_count=2)
    tags: list[int] = []
    channel.basic_consume("quorum", lambda _, method, *__: tags.append(method.delivery_tag))
    while len(tags) < 2:
        connection.process_data_events(1)
    channel.basic_ack(tags[1], multiple=False)
    channel.basic_consume("empty", lambda *_: tags.append(0), auto_ack=True)
    channel.basic_publish("", "empty", b"at once")
    while len(tags) < 4:
        connection.process_data_events(1)


@contextlib.contextmanager
def scene(port: int) -> Iterator[pika.BlockingConnection]:
    parameters = pika.ConnectionParameters("127.0.0.1", port, heartbeat=0)
    with pika.BlockingConnection(parameters) as passing:
        channel = passing.channel()
        channel.queue_declare("passing", durable=True)
        passing.sleep(0.2)  # RabbitMQ may go on counting a queue that is deleted at once
        channel.queue_delete("passing")
    with pika.BlockingConnection(parameters) as connection:
        publish(connection.channel())
        take(connection)
        yield connection
