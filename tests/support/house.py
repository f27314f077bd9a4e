"""A vhost with numbered messages in queues of each kind, and its move by `warrenctl move_from`
between a real RabbitMQ and Warren while a client publishes."""

import collections
import concurrent.futures
import contextlib
import dataclasses
import pathlib
import re
import subprocess
import threading
import time
from collections.abc import Iterator
from typing import Any, Self

import pika
from management import Management
from warren_cluster import CTL, wait_until

KINDS = ("classic", "quorum", "stream")
TURN = "Point the clients at the destination now"
Delivery = collections.namedtuple("Delivery", "method properties body")
NEW_TIMES, NEW_EXCHANGE = "the time of the copy", "is in the header x-original-exchange"


def check_degraded(output: str, *allowed: str) -> None:
    """Fails if --allow-degraded has accepted a result whose warning has none of these texts."""
    for line in output.splitlines():
        if "accepted with --allow-degraded" in line:
            assert any(text in line for text in allowed), f"unexpected: {line}\n{output}"


@dataclasses.dataclass
class Place:
    """One vhost of a broker."""

    amqp: int
    http: int
    vhost: str

    @property
    def api(self) -> Management:
        return Management(self.http)

    @property
    def uri(self) -> str:
        return f"amqp://guest:guest@127.0.0.1:{self.amqp}/{self.vhost}".rstrip("/")

    def make(self) -> Self:
        self.api.do("PUT", f"vhosts/{self.vhost}")
        self.api.do("PUT", f"permissions/{self.vhost}/guest",
                    {"configure": ".*", "write": ".*", "read": ".*"})
        return self

    @contextlib.contextmanager
    def channel(self) -> Iterator[Any]:
        with pika.BlockingConnection(pika.URLParameters(self.uri + "?heartbeat=0")) as connection:
            yield connection.channel()

    def count(self, queue: str) -> int:
        with self.channel() as channel:
            return int(channel.queue_declare(queue, passive=True).method.message_count)

    def counted(self, queue: str, counter: str) -> int:
        """From the listing that `move_from` reads, which RabbitMQ caches for longer under load."""
        rows = self.api.get(f"queues/{self.vhost}?columns=name,message_stats")
        return sum(row.get("message_stats", {}).get(counter, 0)
                   for row in rows if row["name"] == queue)

    def await_counted(self, queue: str, counter: str, count: int) -> None:
        """RabbitMQ collects its message statistics every 5 seconds, or later under load."""
        wait_until(lambda: self.counted(queue, counter) == count, interval=0.2,
                   what=f"{counter} in the statistics")

    def await_no_clients(self) -> None:
        """RabbitMQ lists a connection for a moment after its end."""
        wait_until(lambda: not self.api.get(f"vhosts/{self.vhost}/connections"), what="no clients")

    def read(self, queue: str, last: bytes, stream: bool = False) -> list[Delivery]:
        """Consumes up to the first message with the body `last`."""
        got = []
        with self.channel() as channel:
            channel.basic_qos(prefetch_count=500)
            arguments = {"x-stream-offset": "first"} if stream else None
            for one in channel.consume(queue, arguments=arguments, inactivity_timeout=60):
                got.append(Delivery(*one))
                assert one[0], f"{queue}: no {last!r} after {len(got) - 1} messages"
                if len(got) % 250 == 0 or one[2] == last:
                    channel.basic_ack(one[0].delivery_tag, multiple=True)
                if one[2] == last:
                    break
        return got


class MoveCommand:
    """A running `warrenctl move_from`."""

    def __init__(self, node: str, *arguments: str) -> None:
        # The command ignores SIGHUP if it inherits that from tests that run under nohup.
        self.process = subprocess.Popen(
            ["env", "--default-signal=HUP", str(CTL), "--node", node, "move_from", *arguments],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.output = ""
        self.reader = threading.Thread(target=self.listen)
        self.reader.start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.end()

    def listen(self) -> None:
        for line in self.process.stdout or ():
            self.output += line

    def says(self, text: str, timeout: float = 120) -> None:
        wait_until(lambda: text in self.output or not self.reader.is_alive(), timeout, what=text)
        assert text in self.output, self.output

    def end(self, timeout: float = 120) -> int:
        status = self.process.wait(timeout)
        self.reader.join()
        return status

    def peak_memory_mib(self) -> float:
        """Waits for its end. The figure of wait4() would include this process, before exec()."""
        status, peak_kib = pathlib.Path(f"/proc/{self.process.pid}/status"), 0
        while self.process.poll() is None:
            if found := re.search(r"VmHWM:\s*(\d+)", status.read_text()):
                peak_kib = int(found[1])
            time.sleep(0.01)
        return peak_kib / 1024

    def succeeds(self, timeout: float = 120) -> None:
        assert self.end(timeout) == 0, self.output


class Mover(MoveCommand):
    def __init__(self, source: Place, destination: Place, *options: str, uri: str = "",
                 http: str = "") -> None:
        """`uri` and `http` replace the source's addresses."""
        super().__init__(f"127.0.0.1:{destination.http}", uri or source.uri,
                         "--http", http or f"http://127.0.0.1:{source.http}", *options)


class House:
    """Each queue has its own key at one topic exchange, and its messages count from 0."""

    def __init__(self, queues_a_kind: int) -> None:
        self.kinds = {f"{kind}-{n}": kind for kind in KINDS for n in range(queues_a_kind)}
        self.sent = dict.fromkeys(self.kinds, 0)
        self.consumed = dict.fromkeys(self.kinds, 0)

    def build(self, place: Place) -> None:
        with place.channel() as channel:
            channel.exchange_declare("orders", "topic", durable=True)
            for queue, kind in self.kinds.items():
                channel.queue_declare(queue, durable=True, arguments={"x-queue-type": kind})
                channel.queue_bind(queue, "orders", f"{queue}.#")

    def publish(self, channel: Any, queue: str) -> None:
        number = self.sent[queue]
        channel.basic_publish("orders", f"{queue}.{number % 7}", b"%d" % number,
                              pika.BasicProperties(delivery_mode=2, headers={"n": number}))
        self.sent[queue] += 1

    def fill(self, place: Place, messages: int) -> None:
        with place.channel() as channel:
            for _ in range(messages // len(self.kinds)):
                for queue in self.kinds:
                    self.publish(channel, queue)
            channel.confirm_delivery()
            for queue in self.kinds:
                self.publish(channel, queue)

    def work(self, place: Place, begun: threading.Event, stop: threading.Event) -> None:
        with place.channel() as channel:
            channel.confirm_delivery()
            while not stop.is_set():
                for queue in self.kinds:
                    self.publish(channel, queue)
                    begun.set()
                    stop.wait(0.005)

    def move(self, source: Place, destination: Place, degraded: list[str], timeout: float) -> float:
        """The publisher stops when the move says so. Seconds until it did."""
        begun, stop = threading.Event(), threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as pool:
            publisher = pool.submit(self.work, source, begun, stop)
            try:
                assert begun.wait(60)
                start = time.monotonic()
                with Mover(source, destination, "--grace", "0", "--allow-degraded") as mover:
                    mover.says(TURN, timeout)
                    took = time.monotonic() - start
                    mover.says("Connections at the source")
                    stop.set()
                    publisher.result()
                    mover.succeeds(timeout)
                check_degraded(mover.output, *degraded)
            finally:
                stop.set()
        return took

    def check(self, place: Place, is_rabbitmq: bool, backlog: dict[str, int]) -> None:
        """Every message is there, in its order and as it was. At a RabbitMQ those after `backlog`
        may show the move's exchange, and a stream may have them twice."""
        for queue, kind in self.kinds.items():
            got = place.read(queue, b"%d" % (self.sent[queue] - 1), kind == "stream")
            numbers = [int(one.body) for one in got]
            if is_rabbitmq and kind == "stream":
                assert numbers.count(0) == 1, f"{queue} was copied onto itself"
                numbers = list(dict.fromkeys(numbers))
            assert numbers == list(range(self.consumed[queue], self.sent[queue])), queue
            for method, properties, body in got:
                number, exchange = int(body), method.exchange
                if is_rabbitmq and number >= backlog[queue]:
                    exchange = properties.headers.pop("x-original-exchange", exchange)
                properties.headers.pop("x-stream-offset", None)
                assert (exchange, method.routing_key, properties.headers, method.redelivered) == (
                    "orders", f"{queue}.{number % 7}", {"n": number}, False), (
                        queue, number, method, properties)
            if kind != "stream":
                self.consumed[queue] = self.sent[queue]
                assert place.count(queue) == 0, queue


def there_and_back(rabbit: Place, warren: Place, queues_a_kind: int, messages: int,
                   timeout: float = 120) -> list[float]:
    """Seconds until each of the two moves had caught up."""
    house = House(queues_a_kind)
    house.build(rabbit.make())
    times = []
    for source, destination in ((rabbit, warren), (warren, rabbit)):
        house.fill(source, messages)
        backlog = dict(house.sent)
        degraded = [NEW_TIMES]  # RabbitMQ has no stream plugin.
        if destination is rabbit:
            degraded.append(NEW_EXCHANGE)
            rabbit.await_no_clients()
        times.append(house.move(source, destination, degraded, timeout))
        house.check(destination, destination is rabbit, backlog)
        assert all(source.count(q) == 0 for q, kind in house.kinds.items() if kind != "stream")
    return times
