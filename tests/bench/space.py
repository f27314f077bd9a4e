"""What do messages cost on disk? Prints how many bytes the nodes write for each byte that a
publisher sends, and how many in whole pages, since each sync writes the log's last page anew; and
how much disk they have for what waits, in order and at random, and once all are gone.

  build/venv/bin/python tests/bench/space.py --gib 5 --order random

One queue gets so many GiB of messages, then as many more while as many leave; then all but one in a
hundred leave at random, and then these. Bodies are random bytes: nothing compresses them.
"""

import argparse
import contextlib
import os
import pathlib
import random
import selectors
import socket
import time

import import_paths
from amqp_codec import (
    HEADER,
    METHOD,
    FrameReader,
    body_frames,
    content_header,
    decode_method,
    method,
)
from warren_cluster import Cluster

QUEUE = "space"
MIB = 1 << 20
FRAME = 131072
WINDOW = 4 * MIB  # bytes that are not confirmed


class Link:
    """A connection with one channel."""

    def __init__(self, port):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=120)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.frames = FrameReader()
        self.waiting = []
        self.socket.sendall(HEADER)
        self.expect("connection.start")
        self.send(0, "connection.start-ok", mechanism="PLAIN", response="\0guest\0guest",
                  locale="en_US")
        self.expect("connection.tune")
        self.send(0, "connection.tune-ok", channel_max=1, frame_max=FRAME, heartbeat=0)
        self.send(0, "connection.open", virtual_host="/")
        self.expect("connection.open-ok")
        self.call("channel.open")

    def send(self, channel, name, **values):
        self.socket.sendall(method(channel, name, **values))

    def call(self, name, **values):
        self.send(1, name, **values)
        return self.expect(f"{name}-ok")

    def next_method(self):
        while not self.waiting:
            data = self.socket.recv(1 << 16)
            assert data, "the broker closed the connection"
            self.frames.add(data)
            while frame := self.frames.next():
                if frame[0] == METHOD:
                    self.waiting.append(decode_method(frame[2]))
        return self.waiting.pop(0)

    def expect(self, wanted):
        while True:
            name, values = self.next_method()
            assert name not in ("connection.close", "channel.close"), values
            if name == wanted:
                return values


def publish_frames(queue, body):
    return (method(1, "basic.publish", routing_key=queue)
            + content_header(1, len(body), {"delivery_mode": 2}) + body_frames(1, body, FRAME))


class Publisher:
    def __init__(self, port, size, queue=QUEUE):
        self.link = Link(port)
        self.link.call("queue.declare", queue=queue, durable=True)
        self.link.call("confirm.select")
        # A few MiB of random bytes, repeated: LZ4 looks back only 64 KiB.
        self.batch = max(1, min(256, MIB // size))
        self.batches = [b"".join(publish_frames(queue, os.urandom(size))
                                 for _ in range(self.batch)) for _ in range(8)]
        self.window = max(1, WINDOW // size)
        self.sent = self.confirmed = 0

    def publish(self, count):
        end = self.sent + count
        while self.sent < end:
            self.link.socket.sendall(self.batches[self.sent // self.batch % 8])
            self.sent += self.batch
            while self.sent - self.confirmed > self.window:
                self.take()
        return self.sent

    def settle(self):
        while self.confirmed < self.sent:
            self.take()

    def take(self):
        name, values = self.link.next_method()
        if name == "basic.ack":
            tag = values["delivery_tag"]
            self.confirmed = tag if values["multiple"] else self.confirmed + 1
        else:
            assert name in ("connection.blocked", "connection.unblocked"), (name, values)


class Consumer:
    """Holds every message of the queue, and settles which it is told to. All messages have one
    size, so that counting bytes counts messages."""

    def __init__(self, port, size):
        self.link = Link(port)
        self.link.send(1, "basic.consume", queue=QUEUE, consumer_tag="c")
        answer = method(1, "basic.consume-ok", consumer_tag="c")
        assert self.link.socket.recv(len(answer), socket.MSG_WAITALL) == answer
        delivery = (method(1, "basic.deliver", consumer_tag="c", routing_key=QUEUE)
                    + content_header(1, size, {"delivery_mode": 2})
                    + body_frames(1, bytes(size), FRAME))
        self.size = len(delivery)
        self.received_bytes = 0
        self.held = []
        self.seen = 0

    def hold(self, count):
        """Waits until so many messages came in all."""
        while self.received_bytes < count * self.size:
            got = self.link.socket.recv(1 << 20)
            assert got, "the broker closed the connection"
            self.received_bytes += len(got)
        came = self.received_bytes // self.size
        self.held.extend(range(self.seen + 1, came + 1))
        self.seen = came

    def settle(self, count, order):
        if order == "fifo":
            tags, self.held = self.held[:count], self.held[count:]
            return self.link.send(1, "basic.ack", delivery_tag=tags[-1], multiple=True)
        acks = []
        for _ in range(count):
            at = random.randrange(len(self.held))
            self.held[at], self.held[-1] = self.held[-1], self.held[at]
            acks.append(method(1, "basic.ack", delivery_tag=self.held.pop()))
        self.link.socket.sendall(b"".join(acks))
        return None


def fill_singly(cluster, count, size):
    """Each message an entry of its own: of so many connections, each waits for its confirm."""
    publishers = [Publisher(cluster.port(1 + i % cluster.nodes), size) for i in range(2)]
    chosen = selectors.DefaultSelector()
    data = publish_frames(QUEUE, os.urandom(size))
    for one in publishers:
        chosen.register(one.link.socket, selectors.EVENT_READ, one)
        one.link.socket.sendall(data)
    while count > 0:
        for key, _ in chosen.select():
            key.data.link.expect("basic.ack")
            key.data.link.socket.sendall(publish_frames(QUEUE, os.urandom(size)))
            count -= 1
    for one in publishers:
        one.link.socket.close()


class Meter:
    """What the nodes write, by Linux's own count, and what their stores occupy. Bytes are those of
    write calls: files alone, since what goes to sockets is sent and not written. Pages are those
    that went to the disk: each sync rewrites the log's last one."""

    def __init__(self, cluster):
        self.stores = list(cluster.data.glob("**/store"))
        self.processes = [node["pid"] for node in cluster.status()]

    def written(self):
        """Bytes and pages' bytes, by a node, on average."""
        counts = []
        for process in self.processes:
            lines = pathlib.Path(f"/proc/{process}/io").read_text().splitlines()
            counts.append({name: int(value) for name, value in (one.split(": ") for one in lines)})
        return tuple(sum(one[name] for one in counts) / len(counts)
                     for name in ("wchar", "write_bytes"))

    def disk(self):
        """Of the node that has most."""
        occupied = []
        for store in self.stores:
            sizes = {}  # by inode, because a blob file may link to a log
            for file in os.scandir(store):
                if file.name == "warren-reserve":  # room for a full disk
                    continue
                with contextlib.suppress(FileNotFoundError):
                    sizes[file.inode()] = file.stat().st_blocks * 512
            occupied.append(sum(sizes.values()))
        return max(occupied)

    def write_stops(self):
        """By RocksDB's own notes, which keep their last two MiB."""
        return [line for store in self.stores for notes in store.glob("LOG*")
                for line in notes.read_text(errors="replace").splitlines()
                if "Stopping writes" in line]

    def wait_below(self, limit, timeout):
        began = time.monotonic()
        while time.monotonic() - began < timeout and self.disk() > limit:
            time.sleep(0.5)


def say(what, meter, live, began, written, came):
    ratios = [(now - before) / came if came else 0
              for now, before in zip(meter.written(), written, strict=True)]
    print(f"{what:34}{live / MIB:10.0f}{meter.disk() / MIB:11.0f}"
          + "".join(f"{one:9.2f}" if came else " " * 9 for one in ratios) +
          f"{time.monotonic() - began:9.0f}", flush=True)


def measure(cluster, options):
    meter = Meter(cluster)
    size, count = options.size, int(options.gib * (1 << 30) / options.size)
    sent = len(publish_frames(QUEUE, bytes(size)))
    print(f"{options.nodes} node(s), {options.gib} GiB waiting in messages of {size} bytes, "
          f"leaving by {options.order}")
    print(f"{'':34}{'live MiB':>10}{'disk MiB':>11}{'written':>9}{'pages':>9}{'s':>9}")
    publisher = Publisher(cluster.port(1), size)
    began, written = time.monotonic(), meter.written()
    if options.singly:
        fill_singly(cluster, count, size)
    else:
        count = publisher.publish(count)
        publisher.settle()
    say("they came", meter, count * size, began, written, count * sent)
    began = time.monotonic()
    leaving = int(options.turnover * count)
    consumer = Consumer(cluster.port(cluster.nodes), size)
    consumer.hold(count)
    step = max(publisher.batch, 16 * MIB // size)
    total = count
    while leaving > 0:
        before = publisher.sent
        publisher.publish(step)
        total += publisher.sent - before
        consumer.hold(total - publisher.window)
        consumer.settle(publisher.sent - before, options.order)
        leaving -= publisher.sent - before
    publisher.settle()
    consumer.hold(total)
    say("others came as some left", meter, len(consumer.held) * size, began, written, total * sent)
    time.sleep(options.rest)
    say(f"{options.rest} s later", meter, len(consumer.held) * size, began, written, total * sent)
    began = time.monotonic()
    if options.last:
        consumer.settle(len(consumer.held) * 99 // 100, "random")
        live = len(consumer.held) * size
        meter.wait_below(2 * live + 512 * MIB, 600)
        say("one in a hundred left", meter, live, began, written, 0)
        began = time.monotonic()
    consumer.settle(len(consumer.held), "fifo")
    meter.wait_below(options.empty * MIB, 120)
    say("none left", meter, 0, began, written, 0)
    stops = meter.write_stops()
    print(f"write stops of RocksDB: {len(stops)}", *stops, sep="\n")


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--gib", type=float, default=1, help="that wait")
    parser.add_argument("--size", type=int, default=10240, help="bytes of a message")
    parser.add_argument("--order", choices=("fifo", "random"), default="fifo")
    parser.add_argument("--turnover", type=float, default=1, help="times as many come and leave")
    parser.add_argument("--singly", action="store_true", help="messages wait for one another")
    parser.add_argument("--no-last", dest="last", action="store_false",
                        help="all leave at once in the end")
    parser.add_argument("--rest", type=int, default=10, help="seconds before the end")
    parser.add_argument("--empty", type=int, default=128, help="MiB that an empty node may have")
    parser.add_argument("--data", help="an empty directory on the disk that is meant")
    options = parser.parse_args()
    with Cluster(nodes=options.nodes, data=options.data,
                 settings=["vm_memory_high_watermark.absolute=8GiB",
                           "disk_free_limit.absolute=1GiB"]) as cluster:
        cluster.wait_for_leaders(1)
        measure(cluster, options)


if __name__ == "__main__":
    main()
