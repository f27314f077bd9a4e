#!/usr/bin/env python3
"""Nodes that know only a DNS name bootstrap exactly one cluster, although each gets partial and
changing answers from a name server of its own. It runs in its own network, and needs root."""

import contextlib
import pathlib
import shutil
import socket
import struct
import sys
import tempfile
import threading

import import_paths
import network
from fleet import SERVER
from management import Management
from warren_cluster import wait_until

SKIPPED = 77  # as ctest is told
HEADER, TYPE_A = 12, 1
ALL = (1, 2, 3, 4, 5)


class Host:
    """A node at 127.0.0.NUMBER, whose name server lists the nodes in `sees`."""

    def __init__(self, number, directory):
        self.number, self.sees, self.process = number, (), None
        self.data, self.log = directory / f"data{number}", directory / f"log{number}"
        self.resolver = directory / f"resolv{number}.conf"
        self.resolver.write_text(f"nameserver 127.0.1.{number}\n")
        self.names = socket.socket(type=socket.SOCK_DGRAM)
        self.names.bind((f"127.0.1.{number}", 53))
        threading.Thread(target=self.answer, daemon=True).start()

    def answer(self):
        while True:
            query, client = self.names.recvfrom(512)
            end = query.index(0, HEADER) + 1
            found = self.sees if struct.unpack_from("!H", query, end)[0] == TYPE_A else ()
            reply = query[:2] + struct.pack("!5H", 0x8180, 1, len(found), 0, 0)
            reply += query[HEADER:end + 4]
            for number in found:
                reply += struct.pack("!3HIH4B", 0xC000 + HEADER, TYPE_A, 1, 0, 4, 127, 0, 0, number)
            self.names.sendto(reply, client)

    def start(self):
        address = f"127.0.0.{self.number}"
        settings = {
            "node.name": f"warren@{address}", "data_dir": self.data, "log.file": self.log,
            "listeners.tcp.default": f"{address}:5672", "cluster.listener": f"{address}:25672",
            "management.tcp.port": 15000 + self.number, "prometheus.tcp.port": "none",
            "cluster.secret": "the secret of this test", "warren.reactors": 1,
            "cluster_formation.peer_discovery_backend": "dns",
            "cluster_formation.dns.hostname": "mq.test",
            "cluster_formation.target_cluster_size_hint": 3}
        self.start_of_log = len(self.text())
        self.process = network.start(
            "unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"',
            self.resolver, SERVER, *(f"--set={key}={value}" for key, value in settings.items()))

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def text(self):
        return self.log.read_text() if self.log.exists() else ""

    def says(self, text):
        wait_until(lambda: text in self.text()[self.start_of_log:], 90,
                   what=f"'{text}' on node {self.number}")

    def members(self):
        return {row["name"] for row in Management(15000 + self.number).get("nodes")}


def bootstraps(hosts):
    return sum(host.text().count("bootstrapping cluster") for host in hosts)


def check(hosts):
    one, two, three, four, five = hosts
    for host in hosts:
        host.sees = (host.number, 5)
        host.start()
    for host in hosts[:4]:
        host.says("found 2 of 3 nodes")

    # Node 2 sees enough nodes and is the lowest of them. But node 3 has voted for node 1, and
    # keeps that vote although it restarts and node 1 is gone.
    three.sees = (1, 2, 3)
    three.says("voting for warren@127.0.0.1")
    one.kill()
    three.kill()
    two.sees = three.sees = four.sees = (2, 3, 4)
    three.start()
    three.says("this node voted for it")
    two.says("2 of 3 nodes have voted")
    assert bootstraps(hosts) == 0

    # Two overlapping groups each see enough nodes. The last free vote decides between them.
    one.sees = (1, 3, 5)
    one.start()
    one.says("2 of 3 nodes have voted")
    five.sees = two.sees = (2, 4, 5)
    five.says("voting for warren@127.0.0.2")
    two.says("bootstrapping cluster")
    for host in (two, four, five):
        host.says("serves clients")
    for host in (one, three):
        host.sees = ALL
        host.says("serves clients")
    assert len(one.members()) == 5

    # A node that has lost its disk rejoins, even if DNS lists no member.
    two.kill()
    shutil.rmtree(two.data)
    two.sees = (2,)
    two.start()
    two.says("serves clients")
    assert two.members() == one.members() and bootstraps(hosts) == 1


def main():
    if reason := network.missing():
        print(f"dns_discovery.py: SKIPPED: {reason}")
        return SKIPPED
    network.enter()
    with tempfile.TemporaryDirectory() as scratch, contextlib.ExitStack() as stack:
        hosts = [Host(number, pathlib.Path(scratch)) for number in ALL]
        for host in hosts:
            stack.callback(host.kill)
        try:
            check(hosts)
        except AssertionError:
            for host in hosts:
                print(f"--- node {host.number}\n{host.text()[-3000:]}")
            raise
    return 0


if __name__ == "__main__":
    sys.exit(main())
