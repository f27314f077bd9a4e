"""Load from within a Kubernetes cluster: runs in a pod, where every node has its name and the
Service its address, and is steered by lines on its standard input.

First comes a line of JSON: nodes, service, vhost, user, password, rate. Then `strike N` before harm
is done to node N, `healed N` when it serves again, `served N` for the seconds until a new client of
node N has a confirm, and `finish`. Each is answered by a line of JSON, the last one with what was
broken (checks.py). The clients are those of the survival tests: one publisher and two consumers on
each node, and a publisher that knows the Service alone.
"""

import dataclasses
import datetime
import itertools
import json
import sys
import time

import checks
import pika
from workload import Consumer, TransactingConsumer, Workload

AMQP = 5672
RATE = 75  # messages a second, each publisher
HOLD = 200  # unacknowledged, each holding consumer
PATIENCE_S = 60  # until the load flows
LONGEST_RETURN_S = 120
EXCHANGE, PROBE, BY_SERVICE = "kubernetes-test", "probe", "service"


def answer(**fields):
    print(json.dumps(fields), flush=True)


class Load:
    def __init__(self, plan):
        credentials = pika.PlainCredentials(plan["user"], plan["password"])
        hosts = [host.partition(":") for host in (plan["service"], *plan["nodes"])]
        self.service, *self.addresses = [(host, int(port or AMQP), plan["vhost"], credentials)
                                         for host, _, port in hosts]
        self.publisher_rate = plan["rate"]
        self.numbers = range(1, len(self.addresses) + 1)
        self.blows = []
        self.clients = Workload()

    def connect(self, address):
        return pika.BlockingConnection(pika.ConnectionParameters(
            *address, socket_timeout=1, stack_timeout=3, blocked_connection_timeout=5))

    def declare(self):
        """A queue on each node: it is led where it was declared."""
        for number, address in zip(self.numbers, self.addresses, strict=True):
            connection = self.connect(address)
            channel = connection.channel()
            channel.exchange_declare(EXCHANGE, "fanout", durable=True)
            channel.queue_declare(f"of-node-{number}", durable=True)
            channel.queue_bind(f"of-node-{number}", EXCHANGE)
            if number == 1:
                channel.queue_declare(PROBE, durable=True)
            connection.close()

    def start(self):
        for home in self.numbers:
            ring = self.addresses[home - 1:] + self.addresses[:home - 1]
            queue, next_queue = f"of-node-{home}", f"of-node-{home % len(ring) + 1}"
            self.clients.consumer(queue, home, ring, HOLD, Consumer)
            self.clients.consumer(next_queue, home, ring, HOLD, TransactingConsumer)
            self.clients.publisher(f"p{home}", home, ring, EXCHANGE, self.publisher_rate)
        self.clients.publisher(BY_SERVICE, 1, [self.service], EXCHANGE, self.publisher_rate)

    def rate(self, seconds=2.0):
        before = self.clients.confirms.value
        time.sleep(seconds)
        return (self.clients.confirms.value - before) / seconds

    def wait_until_it_flows(self):
        wanted = 0.9 * self.publisher_rate * (len(self.numbers) + 1)
        deadline = time.monotonic() + PATIENCE_S
        while (rate := self.rate()) < wanted:
            if time.monotonic() > deadline:
                raise SystemExit(f"only {rate:.0f} messages a second are confirmed, "
                                 f"{wanted:.0f} are asked for")
        return rate

    def strike(self, number):
        self.blows.append(checks.Blow((number,), time.monotonic(), float("inf")))

    def healed(self, number):
        """From now on another may be struck, which may be told late."""
        now = time.monotonic()
        self.blows = [
            dataclasses.replace(blow, end=now, until=now)
            if blow.victims == (number,) and blow.end == float("inf") else blow
            for blow in self.blows]

    def served(self, number):
        """Seconds until a new client of that node has a confirm."""
        begin = time.monotonic()
        while time.monotonic() - begin < LONGEST_RETURN_S:
            try:
                connection = self.connect(self.addresses[number - 1])
                channel = connection.channel()
                channel.confirm_delivery()
                channel.basic_publish("", PROBE, b"", mandatory=True)
                connection.close()
                return time.monotonic() - begin
            except (pika.exceptions.AMQPError, OSError):
                time.sleep(0.05)
        return float("inf")

    def finish(self):
        """What was seen and what was broken."""
        published, consumed = self.clients.finish()
        service, = (report for report in published if report.name == BY_SERVICE)
        self.place(service)
        by_name = [report for report in published if report is not service]
        begin, end = self.blows[0].begin, max(blow.end for blow in self.blows)
        return {
            "confirm_ms": checks.survivors_gap(by_name, lambda r: r.confirm_times, self.blows),
            "service_ms": checks.longest_gap(service.confirm_times, begin, end),
            "waited": self.longest_waits(by_name),
            "confirmed": sum(len(report.confirmed) for report in published),
            "broken": checks.nobody_was_disturbed_before(published + consumed, begin)
            + checks.all_checks(published, consumed, self.blows),
        }

    def longest_waits(self, published):
        """When, by the wall clock, to be found in the nodes' logs."""
        to_wall = time.time() - time.monotonic()
        waits = [(after - before, report.name, before + to_wall)
                 for report in published
                 for before, after in itertools.pairwise(report.confirm_times)]
        return [f"{name} waited {took * 1000:.0f} ms from "
                f"{datetime.datetime.fromtimestamp(at, datetime.UTC):%H:%M:%S.%f}"
                for took, name, at in sorted(waits, reverse=True)[:3]]

    def place(self, report):
        """Nobody knows to which node the Service led: a connection lost in a blow was the
        victim's."""
        for connection in report.connections:
            connection.node = next((blow.victims[0] for blow in self.blows
                                    if blow.begin <= connection.lost < blow.until), 0)


def main():
    load = Load(json.loads(sys.stdin.readline()))
    try:
        load.declare()
        load.start()
        answer(rate=load.wait_until_it_flows())
        for line in sys.stdin:
            word, *numbers = line.split()
            if word == "finish":
                answer(**load.finish())
                return
            answer(**{word: getattr(load, word)(*map(int, numbers))})
    finally:
        load.clients.terminate()


if __name__ == "__main__":
    main()
