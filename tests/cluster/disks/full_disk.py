#!/usr/bin/env python3
"""Three nodes with small disks that fill: by a publisher whom nobody consumes, and by another
program that takes whatever is free, to the last byte. No node may end; none may lose what it
confirmed; and consumers, purges and deletes go on while publishers are blocked.

    full_disk.py [--long] [--programs DIRECTORY]

The disks are file systems in memory (tmpfs), which only root may mount: without root it says so and
ends with 77, which ctest shows as skipped. --long fills and empties the disks three times, with
nodes killed meanwhile.
"""

import argparse
import collections
import contextlib
import os
import pathlib
import re
import select
import shutil
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time

import import_paths
import timing
import wire
from pika.exceptions import AMQPError
from warren_cluster import BUILD, Cluster, wait_until

TESTS = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77  # ctest's SKIP_RETURN_CODE
MIB = 1 << 20
DISK = 1400 * MIB
FITS = 600 * MIB  # of messages, at least
BODY = 10 * 1024
QUEUES = ("consumed", "purged", "deleted")
BASIC_ACK, BASIC_NACK = (60, 80), (60, 120)
CONNECTION_UNBLOCKED = (10, 61)


def failures(starts, told):
    """What those said that did not start."""
    return "".join(text for text, start in zip(told, starts, strict=True) if start.returncode)


class Publisher(threading.Thread):
    """Numbered messages that do not compress, to each queue in turn, as fast as the broker takes
    them; notes what was confirmed."""

    WINDOW = 1000  # unconfirmed

    def __init__(self, port):
        super().__init__(daemon=True)
        self.wire = wire.Wire(port, timeout=60)
        self.noise = os.urandom(1 << 20)
        self.sent, self.confirmed, self.refused = 0, set(), set()
        self.first_open = 1
        self.blocked, self.stopping = False, False
        self.last_confirm = time.monotonic()
        self.wire.shake_hands().open_channel(1)
        self.wire.send(wire.method(1, 85, 10, b"\0"))  # confirm.select
        self.wire.expect(85, 11)

    def run(self):
        unsent = memoryview(b"")
        while not self.stopping:
            open_ones = self.sent - len(self.confirmed) - len(self.refused)
            if not unsent and open_ones < self.WINDOW:
                unsent = memoryview(b"".join(self.next_message() for _ in range(20)))
            readable, writable, _ = select.select(
                [self.wire.socket], [self.wire.socket] if unsent else [], [], 0.2)
            if writable:
                unsent = unsent[self.wire.socket.send(unsent[:65536]):]
            if readable and not self.read():
                return

    def next_message(self):
        self.sent += 1
        start = self.sent * BODY % (len(self.noise) - BODY)
        body = struct.pack(">Q", self.sent) + self.noise[start:start + BODY - 8]
        return wire.publish(1, "", QUEUES[self.sent % len(QUEUES)], body)

    def read(self):
        try:
            if not self.wire.fill():
                return False
        except OSError:
            return False
        while (frame := self.wire.reader.next()) is not None:
            if frame[0] != wire.METHOD:
                continue  # a heartbeat
            kind, arguments = struct.unpack_from(">HH", frame[2]), frame[2][4:]
            if kind in (BASIC_ACK, BASIC_NACK):
                self.settle(*struct.unpack_from(">QB", arguments), kind == BASIC_ACK)
            elif kind == wire.CONNECTION_BLOCKED:
                self.blocked = True
            elif kind == CONNECTION_UNBLOCKED:
                self.blocked = False
            else:
                return False  # the channel or the connection was closed
        return True

    def settle(self, tag, multiple, confirmed):
        numbers = range(self.first_open, tag + 1) if multiple else (tag,)
        (self.confirmed if confirmed else self.refused).update(
            number for number in numbers
            if number not in self.confirmed and number not in self.refused)
        if multiple:
            self.first_open = tag + 1
        self.last_confirm = time.monotonic()

    def stands(self, seconds=2.0):
        return self.blocked and time.monotonic() > self.last_confirm + seconds

    def confirmed_to(self, queue):
        place = QUEUES.index(queue)
        return {number for number in self.confirmed if number % len(QUEUES) == place}

    def stop(self):
        self.stopping = True
        self.join()
        self.wire.close()


class Eater:
    """Another program on the node's disk, which takes what is free, again and again."""

    def __init__(self, disk):
        self.path = disk / "of-another-program"
        self.eating = True
        self.full = threading.Event()
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        with open(self.path, "wb", buffering=0) as file:
            piece = MIB
            while self.eating:
                try:
                    file.write(bytes(piece))
                except OSError:
                    piece = max(piece // 2, 1)
                    if piece == 1:
                        self.full.set()
                        time.sleep(0.01)
                        piece = 4096

    def leave(self):
        self.eating = False
        self.thread.join()
        self.path.unlink()


class SmallDisks:
    """A directory for a Cluster in which each node's data lie on a disk of their own, and its log
    beside them."""

    def __init__(self, nodes, size):
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="warren-full-disk-",
                                                  dir=os.environ.get("WARREN_TEST_SCRATCH")))
        self.mounted = []
        for number in range(1, nodes + 1):
            node = self.root / f"node{number}"
            disk = node / "data"
            disk.mkdir(parents=True)
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}", "warren-test", disk],
                           check=True)
            self.mounted.append(disk)
            (node / "warren.log").symlink_to(disk / "warren.log")

    def remove(self):
        for disk in self.mounted:
            subprocess.run(["umount", "--lazy", disk], check=False)
        shutil.rmtree(self.root, ignore_errors=True)


class Story:
    def __init__(self, options):
        self.disks = SmallDisks(3, DISK)
        self.cluster = Cluster(3, data=self.disks.root, programs=options.programs)
        self.broken = []

    def check(self, holds, text):
        print(("ok      " if holds else "BROKEN  ") + text, flush=True)
        if not holds:
            self.broken.append(text)

    def living(self):
        return [number for number in (1, 2, 3) if self.cluster.lives(number)]

    def fill(self):
        """Publishes until all stands, and returns the publisher."""
        publisher = Publisher(self.cluster.port(1))
        publisher.start()
        began = time.monotonic()
        try:
            wait_until(lambda: publisher.stands() or not publisher.is_alive(), 240, 0.2,
                       "publishers to be blocked")
        except AssertionError as error:
            self.check(False, str(error))
        size = len(publisher.confirmed) * BODY
        self.check(size >= FITS, f"{size // MIB} MiB of messages fit on disks of "
                   f"{DISK // MIB} MiB, in {time.monotonic() - began:.0f} s")
        self.check(self.living() == [1, 2, 3], f"all nodes live on full disks: {self.living()}")
        return publisher

    def alarm_stays(self, seconds=5):
        """No alarm ends while nothing happens. A node may raise its own later than the others."""
        before = self.alarms()
        time.sleep(seconds)
        self.check(self.alarms() == before,
                   f"the alarm stays as it is for {seconds} s: {dict(self.alarms() - before)}")

    def alarms(self):
        return collections.Counter(
            f"node {number}: {event}" for number in (1, 2, 3)
            for event in re.findall(r"disk alarm ended", self.cluster.log(number)))

    def fill_to_the_last_byte(self):
        """Another program takes all that is free; the nodes are killed there, and start there."""
        eaters = [Eater(disk) for disk in self.disks.mounted]
        for eater in eaters:
            assert eater.full.wait(60), f"{eater.path} does not fill its disk"
        time.sleep(3)
        self.check(self.living() == [1, 2, 3],
                   f"all nodes outlive a disk without a free byte: {self.living()}")
        for number in (1, 2, 3):
            self.cluster.quickstart("kill", number, check=False)
        starts = [subprocess.Popen(self.resume_command(number), stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True) for number in (1, 2, 3)]
        with contextlib.suppress(AssertionError):  # check() says who is missing
            wait_until(lambda: self.living() == [1, 2, 3], what="the nodes to start")
        time.sleep(3)  # and go on living
        self.check(self.living() == [1, 2, 3], f"killed, they start there: {self.living()}")
        for eater in eaters:
            eater.leave()
        began = time.monotonic()
        told = [start.communicate(timeout=120)[0] for start in starts]
        self.check(all(start.returncode == 0 for start in starts),
                   f"they serve {time.monotonic() - began:.1f} s after there is room"
                   + failures(starts, told))

    def resume_command(self, number):
        return [str(TESTS.parent / "deploy" / "quickstart"), "resume", str(number), "--data",
                str(self.disks.root), "--build-dir", str(self.cluster.programs), "--reset-settings"]

    def killed_nodes_start(self):
        """On the full disk that they left."""
        for number in (1, 2, 3):
            self.cluster.quickstart("kill", number, check=False)
        began = time.monotonic()
        starts = [subprocess.Popen(self.resume_command(number), stdout=subprocess.PIPE,
                                   stderr=subprocess.STDOUT, text=True) for number in (1, 2, 3)]
        told = [start.communicate(timeout=120)[0] for start in starts]
        self.check(all(start.returncode == 0 for start in starts),
                   f"killed on their full disks, all serve {time.monotonic() - began:.1f} s later"
                   + failures(starts, told))

    def consume(self, publisher):
        """Everything in the first queue, while publishers are blocked."""
        expected = publisher.confirmed_to("consumed")
        got = set()
        with self.cluster.connect(2) as connection:
            channel = connection.channel()
            channel.basic_qos(prefetch_count=500)
            began = last = time.monotonic()
            for method, _, body in channel.consume("consumed", inactivity_timeout=1):
                if method is not None:
                    got.add(struct.unpack_from(">Q", body)[0])
                    last = time.monotonic()
                    if method.delivery_tag % 100 == 0:
                        channel.basic_ack(method.delivery_tag, multiple=True)
                elif expected <= got or time.monotonic() > last + timing.HANG_S:
                    channel.basic_ack(0, multiple=True)
                    break
            channel.cancel()
        lost, seconds = len(expected - got), time.monotonic() - began
        self.check(lost == 0, f"{len(got)} messages consumed in {seconds:.0f} s, {lost} lost")

    def empty_the_others(self, publisher):
        with self.cluster.connect(3) as connection:
            channel = connection.channel()
            for queue, remove in (("purged", channel.queue_purge),
                                  ("deleted", channel.queue_delete)):
                began = time.monotonic()
                removed = remove(queue).method.message_count
                least = len(publisher.confirmed_to(queue))
                self.check(removed >= least, f"{queue}: {removed} messages, {least} confirmed, in "
                           f"{time.monotonic() - began:.1f} s")

    def declare(self):
        with self.cluster.connect(1) as connection:
            channel = connection.channel()
            for queue in QUEUES:
                channel.queue_declare(queue, durable=True)
                channel.queue_purge(queue)  # what a round before left has the same numbers

    def room_comes_back(self):
        """What was consumed, purged and deleted: a publisher goes on."""
        publisher = Publisher(self.cluster.port(1))
        publisher.start()
        began = time.monotonic()
        try:
            wait_until(lambda: len(publisher.confirmed) > 1000, timing.deadline(60), 0.2,
                       "confirms")
            self.check(True, f"publishers go on {time.monotonic() - began:.0f} s after it")
        except AssertionError as error:
            self.check(False, f"publishers stay blocked: {error}")
        publisher.stop()

    def await_empty_disks(self):
        """Publishers go on before all is given back, and the next round needs the whole disk."""
        wait_until(lambda: all(shutil.disk_usage(disk).free > DISK * 0.6
                               for disk in self.disks.mounted),
                   timing.deadline(60), 1, "the space to be back")

    def round(self):
        self.await_empty_disks()
        self.declare()
        publisher = self.fill()
        self.alarm_stays()
        publisher.stop()
        self.killed_nodes_start()
        self.fill_to_the_last_byte()
        self.cluster.wait_for_leaders(1)
        self.consume(publisher)
        self.empty_the_others(publisher)
        self.room_comes_back()

    def run(self, rounds):
        try:
            self.cluster.start()
            self.cluster.wait_for_leaders(1)
            for number in range(rounds):
                print(f"--- round {number + 1} of {rounds}", flush=True)
                self.round()
        # What a dead node leads to is told beside it.
        except (AssertionError, OSError, AMQPError, subprocess.SubprocessError) as error:
            self.check(False, f"{type(error).__name__}: {str(error)[:2000]}")
        finally:
            if self.broken:
                print(self.cluster.logs())
            self.cluster.quickstart("stop", check=False)
            for number in (1, 2, 3):
                self.cluster.quickstart("kill", number, check=False)
            self.disks.remove()
        return self.broken


def main():
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--long", action="store_true")
    parser.add_argument("--programs", default=BUILD, type=pathlib.Path)
    options = parser.parse_args()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit("full_disk.py: ended by SIGTERM"))
    if os.geteuid() != 0:
        print("skipped: only root may mount the small disks that this test fills")
        return SKIPPED
    story, rounds = Story(options), 3 if options.long else 1
    broken = story.run(rounds)
    return 1 if broken else 0


if __name__ == "__main__":
    sys.exit(main())
