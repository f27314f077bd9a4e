"""Nodes on loopback that are started, stopped and wiped one by one, each with its own settings."""

import json
import os
import shutil
import signal
import subprocess
import weakref

import pika
import timing
import tls_switch
from management import NO_QUORUM
from port_blocks import release_ports, reserve_ports
from warren_cluster import BUILD, CTL, REACTORS, SANITIZED, wait_until

SERVER = BUILD / "broker" / "warren-server"
SECRET = "cluster.secret = what all these nodes share"


class Node:
    def __init__(self, folder, number, base_port, network=None):
        """`network`: a network.Network, whose host of that number runs the node."""
        self.number = number
        self.host = network.for_clients(number) if network else "127.0.0.1"
        self.within = network.within(number) if network else []
        peers_host = network.addresses[number] if network else self.host
        self.name = f"w{number}@{peers_host}"
        self.port = base_port + number
        self.address = f"{peers_host}:{self.port + 20000}"
        self.data = folder / f"w{number}"
        self.listener = f"cluster.listener = {self.address}"
        self.secret = SECRET
        self.reactors = REACTORS
        self.common = []  # settings for every start
        self.settings, self.process = (), None

    def start(self, *settings, server=SERVER, arguments=()):
        """Without settings: those of the last start."""
        self.settings = settings or self.settings
        config = self.data.with_suffix(".conf")
        config.write_text("\n".join([
            f"node.name = {self.name}", f"data_dir = {self.data}", "cluster_name = fleet",
            f"listeners.tcp.default = {self.host}:{self.port}",
            f"warren.reactors = {self.reactors}",
            f"management.tcp.port = {self.port + 10000}", self.listener,
            "vm_memory_high_watermark.absolute = 4G" if SANITIZED else "",
            self.secret, "test.placement = true", *self.common, *self.settings]))
        with self.data.with_suffix(".log").open("a") as log:
            self.process = subprocess.Popen([*self.within, server, "--config", config, *arguments],
                                            stdout=log, stderr=log)
        return self

    def ready(self, seconds=60):
        self.ctl("--timeout", seconds, "await_startup", limit=seconds + 10)
        return self

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()
        return self

    def wipe(self):
        shutil.rmtree(self.kill().data)
        return self

    def snapshot(self):
        """Copies the data of the running node as a VM snapshot would: at one moment, and without
        a trace in the files. (A copied warren-synced would give the copy away.)"""
        self.process.send_signal(signal.SIGSTOP)
        os.waitpid(self.process.pid, os.WUNTRACED)
        shutil.copytree(self.data, self.data.with_suffix(".copy"), ignore=shutil.ignore_patterns(
            "*.socket", "warren-reserve", "warren-synced"))
        self.process.send_signal(signal.SIGCONT)
        return self

    def restore(self):
        self.wipe().data.with_suffix(".copy").rename(self.data)
        return self

    def log(self):
        return self.data.with_suffix(".log").read_text(errors="replace")

    def starts_and_says(self, words):
        """The log of an earlier process may have the same words."""
        earlier = self.log().count(words)
        self.start()
        wait_until(lambda: self.log().count(words) > earlier, what=f"{self.name} to say '{words}'")

    def says(self, words):
        wait_until(lambda: words in self.log(), what=f"{self.name} to say '{words}'")

    def ctl(self, *arguments, code=0, typed="", limit=90):
        command = [CTL, "--node", f"{self.host}:{self.port + 10000}", *map(str, arguments)]
        done = timing.repeat_after_stall(
            lambda: subprocess.run(command, input=typed, text=True, timeout=limit,
                                   stdout=subprocess.PIPE, stderr=subprocess.STDOUT),
            lambda done: done.returncode != code and NO_QUORUM in done.stdout)
        assert done.returncode == code, f"{arguments}: {done.returncode}: {done.stdout}"
        return done.stdout

    def rows(self, *arguments):
        return json.loads(self.ctl("-q", *arguments, "--formatter", "json"))

    def queue(self, name):
        return next(row for row in self.rows("list_queues", "name", "leader", "members", "notice")
                    if row["name"] == name)

    def queues(self):
        columns = ("name", "messages_ready", "messages_unacknowledged", "state")
        return {row["name"]: row for row in self.rows("list_queues", *columns)}

    def connect(self):
        return pika.BlockingConnection(pika.ConnectionParameters(self.host, self.port))

    def fill(self, groups=8):
        """A queue in each group, with three confirmed messages."""
        with self.connect() as connection:
            channel = connection.channel()
            channel.confirm_delivery()
            for group in range(1, groups + 1):
                channel.queue_declare(f"q{group}", durable=True,
                                      arguments={"x-warren-group": group})
                for number in range(3):
                    channel.basic_publish("", f"q{group}", str(number), mandatory=True)

    def bodies(self, queue):
        """They stay in the queue."""
        with self.connect() as connection:
            channel = connection.channel()
            return b"".join(iter(lambda: channel.basic_get(queue)[2], None)).decode()

    def has_all(self):
        return all(self.bodies(f"q{group}") == "012" for group in range(1, 9))

    def at_rest(self, nodes, seconds=60):
        """So many members run, with an even share of the copies, and nothing moves."""
        def rests():
            members = self.rows("list_members")
            copies = [member["copies"] for member in members]
            return (len(members) == nodes and max(copies) - min(copies) <= 1
                    and all(one["state"] == "running" and not one["moving"] for one in members))

        wait_until(rests, seconds, 0.25, f"{nodes} members at rest")


class Fleet:
    def __init__(self, folder, network=None, size=6):
        base_port = reserve_ports()
        weakref.finalize(self, release_ports, base_port)
        self.nodes = [Node(folder, number + 1, base_port, network) for number in range(size)]
        tls = tls_switch.node_settings(CTL, folder / "tls",
                                       {node.name.partition("@")[2] for node in self.nodes})
        for node in self.nodes:
            node.common += tls

    def founders(self, count):
        return [f"cluster_formation.classic_config.nodes.{number} = {node.name}:{node.port + 20000}"
                for number, node in enumerate(self.nodes[:count], 1)]

    def start(self, count, *settings, founders=3, server=SERVER):
        """As Kubernetes does: all with one configuration."""
        for node in self.nodes[:count]:
            node.start(*self.founders(founders), *settings, server=server)
        return [node.ready() for node in self.nodes[:count]]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for node in self.nodes:
            node.kill()

    def logs(self):
        return "\n".join(f"--- {node.name}\n{node.log()[-4000:]}"
                         for node in self.nodes if node.process)
