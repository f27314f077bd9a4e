"""A cluster on this machine: where its nodes lie, which ports they have, how they are."""

import http.client
import json
import os
import secrets
import signal
import socket
import subprocess
import time

from process import Process

HTTP_OFFSET = 10000     # AMQP 5672 -> HTTP 15672
CLUSTER_OFFSET = 20000  # AMQP 5672 -> cluster 25672
STANDARD_PORT = 5672
# The first node's port if it has the standard AMQP port, and otherwise the offset from that port.
# The standard ports for WebSocket would collide with the nodes' HTTP ports.
PLUGIN_PORTS = {"mqtt.listeners.tcp.default": (1883, 5000),
                "stomp.listeners.tcp.default": (61613, 15000),
                "stream.listeners.tcp.default": (5552, 5020),
                "kafka.listeners.tcp.default": (9092, 15020),
                "web_mqtt.tcp.listener": (15775, 5500), "web_stomp.tcp.listener": (15875, 15500)}

SETTINGS_HEADING = "# From --set. Later starts keep the lines below."


def key_and_value(line: str) -> tuple[str, str]:
    key, _, value = line.partition("=")
    return key.strip(), value.strip()


class Problem(Exception):
    """Something the user can do something about; its text says what."""


class Node:
    def __init__(self, cluster, number):
        self.cluster = cluster
        self.number = number
        self.directory = os.path.join(cluster.directory, f"node{number}")
        self.data = os.path.join(self.directory, "data")
        self.config = os.path.join(self.directory, "warren.conf")
        self.log = os.path.join(self.directory, "warren.log")
        self.process = Process(os.path.join(self.directory, "pid"))
        self.name = f"warren{number}@127.0.0.1"

    @property
    def amqp(self):
        return self.cluster.base_port + self.number - 1

    @property
    def http(self):
        return self.amqp + HTTP_OFFSET

    @property
    def peers(self):
        return self.amqp + CLUSTER_OFFSET

    @property
    def amqps(self) -> int:
        """Counts down from 5671, because the ports above it belong to plain AMQP."""
        return self.cluster.base_port - self.number

    @property
    def https(self) -> int:
        return self.amqps + HTTP_OFFSET

    def plugin_port(self, key: str) -> int:
        port, offset = PLUGIN_PORTS[key]
        is_standard = self.cluster.base_port == STANDARD_PORT
        return port + self.number - 1 if is_standard else self.amqp + offset

    @property
    def stream(self) -> int:
        return self.plugin_port("stream.listeners.tcp.default")

    @property
    def stream_tls(self) -> int:
        """Counts down from 5551."""
        return int(self.cluster.nodes[0].stream - self.number)

    @property
    def kafka(self) -> int:
        return self.plugin_port("kafka.listeners.tcp.default")

    @property
    def kafka_tls(self) -> int:
        """From 9192, because Prometheus has 9090. With other base ports, it counts down."""
        if self.cluster.base_port == STANDARD_PORT:
            return self.kafka + 100
        return int(self.cluster.nodes[0].kafka - self.number)

    def tls_lines(self) -> list[str]:
        if not self.cluster.has_tls:
            return []
        with open(self.cluster.tls_config, encoding="utf-8") as file:
            lines = [line for line in file.read().splitlines()
                     if line.startswith(("cluster.", "ssl_options.")) or "file = " in line]
        return [*lines, f"listeners.ssl.default = localhost:{self.amqps}",
                "management.ssl.ip = localhost", f"management.ssl.port = {self.https}"]

    def plugin_lines(self, known: bytes) -> list[str]:
        """They take effect only for plugins that are enabled. `known` is the server's help."""
        ports = {key: self.plugin_port(key) for key in PLUGIN_PORTS}
        if self.cluster.has_tls:
            ports["stream.listeners.ssl.default"] = self.stream_tls
            ports["kafka.listeners.ssl.default"] = self.kafka_tls
        return [f"{key} = localhost:{port}" for key, port in ports.items()
                if f"{key.split('.')[0]}.enabled".encode() in known]

    def settings(self) -> list[str]:
        """The lines that --set has added to its configuration."""
        try:
            with open(self.config, encoding="utf-8") as file:
                return file.read().partition(SETTINGS_HEADING + "\n")[2].splitlines()
        except FileNotFoundError:
            return []

    def kept_settings(self, given: list[str]) -> list[str]:
        keys = {key_and_value(line)[0] for line in given}
        return [line for line in self.settings() if key_and_value(line)[0] not in keys]

    def write_config(self, loopback, extra):
        os.makedirs(self.data, exist_ok=True)
        lines = [
            "# deploy/quickstart overwrites these lines at each start.",
            f"node.name = {self.name}",
            f"data_dir = {self.data}",
            f"cluster_name = quickstart-{self.cluster.base_port}",
            f"listeners.tcp.default = {loopback}:{self.amqp}",
            f"management.tcp.port = {self.http}",
            f"cluster.listener = 127.0.0.1:{self.peers}",
        ]
        for node in self.cluster.nodes:
            lines.append(f"cluster_formation.classic_config.nodes.{node.number}"
                         f" = {node.name}:{node.peers}")
        with open(self.config, "w", encoding="utf-8") as file:
            os.fchmod(file.fileno(), 0o600)  # --set may add passwords
            file.write("\n".join(lines + extra) + "\n")

    def busy_port(self):
        tls_ports = (self.amqps, self.https) if self.cluster.has_tls else ()
        for port in (self.amqp, self.http, self.peers, *tls_ports):
            with socket.socket() as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                try:
                    probe.bind(("127.0.0.1", port))
                except OSError:
                    return port
        return None

    def start(self, server, extra, keep_config=False):
        port = self.busy_port()
        if port:
            raise Problem(f"port {port} of node {self.number} is taken by another program: stop "
                          f"it, or choose other ports with --base-port (AMQP uses P, HTTP "
                          f"P+{HTTP_OFFSET}, cluster P+{CLUSTER_OFFSET})")
        if not (keep_config and os.path.exists(self.config)):
            self.configure(server, extra)
        return self.process.start([server, "--config", self.config], self.log)

    def configure(self, server: str, extra: list[str]) -> None:
        known = subprocess.run([server, "--help-config"], capture_output=True, check=False).stdout
        # Earlier releases accept only addresses here.
        loopback = "localhost" if b"localhost means" in known else "127.0.0.1"
        extra = [*self.plugin_lines(known), SETTINGS_HEADING, *extra]
        self.write_config(loopback, self.cluster.secret_lines(known) + self.tls_lines() + extra)

    def ready(self):
        """None when it serves clients, else why not."""
        connection = http.client.HTTPConnection("127.0.0.1", self.http, timeout=1)
        try:
            connection.request("GET", "/api/warren/ready")
            reply = connection.getresponse()
            body = json.loads(reply.read() or b"{}")
            if reply.status != 200:
                return str(body.get("reason") or f"HTTP {reply.status}")
            with socket.create_connection(("127.0.0.1", self.amqp), timeout=1):
                return None
        except (OSError, ValueError, http.client.HTTPException) as error:
            return str(error)
        finally:
            connection.close()

    def state(self):
        """A word, and why it is "starting": that is said of a node which lost its majority too."""
        if self.process.pid is None:
            return "down", None
        if self.process.is_hung:
            return "hung", None
        reason = self.ready()
        return ("serving" if reason is None else "starting"), reason

    def describe(self):
        state, reason = self.state()
        return {"node": self.number, "name": self.name, "pid": self.process.pid,
                "state": state, "reason": reason, "amqp_port": self.amqp, "http_port": self.http,
                "cluster_port": self.peers, "directory": self.directory,
                "data_directory": self.data, "log": self.log}

    def log_tail(self, lines=15):
        try:
            with open(self.log, encoding="utf-8", errors="replace") as file:
                return "".join(file.readlines()[-lines:])
        except OSError:
            return ""


class Cluster:
    """REQUIRES: `directory` holds a cluster.json, or count is given."""

    def __init__(self, directory, base_port, count):
        self.directory = directory
        self.base_port = base_port
        self.nodes = [Node(self, number + 1) for number in range(count)]
        self.certificates = os.path.join(directory, "certificates")
        self.tls_config = os.path.join(self.certificates, "localhost", "tls.conf")

    @property
    def has_tls(self) -> bool:
        return os.path.exists(self.tls_config)

    def create_certificates(self, ctl: str) -> None:
        """Renews them if they exist. The CAs are kept."""
        if not self.has_tls and any(node.process.pid for node in self.nodes):
            raise Problem("the cluster is running without TLS: use deploy/quickstart restart --tls")
        done = subprocess.run([ctl, "create_certificates", "--directory", self.certificates,
                               "localhost,127.0.0.1"], capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Problem(f"cannot create the certificates: {done.stderr.strip()}")

    @staticmethod
    def _recorded(directory):
        try:
            with open(os.path.join(directory, "cluster.json"), encoding="utf-8") as file:
                return json.load(file)
        except OSError:
            return None
        except ValueError as error:
            raise Problem(f"{directory}/cluster.json is damaged: {error}") from error

    @classmethod
    def existing(cls, directory):
        known = cls._recorded(directory)
        if not known:
            raise Problem(f"no cluster in {directory}: start one with deploy/quickstart, or name "
                          "another with --data or --base-port")
        return cls(directory, known["base_port"], known["nodes"])

    @classmethod
    def existing_or_new(cls, directory, base_port, count):
        known = cls._recorded(directory)
        if known:
            if count not in (None, known["nodes"]) or base_port not in (None, known["base_port"]):
                raise Problem(f"{directory} holds a cluster of {known['nodes']} nodes from port "
                              f"{known['base_port']}: start it as it is, or a new one with --data")
            return cls(directory, known["base_port"], known["nodes"])
        cluster = cls(directory, base_port or 5672, count or 3)
        if cluster.nodes[-1].peers > 65535 or cluster.base_port < 1:
            limit = 65535 - CLUSTER_OFFSET - len(cluster.nodes)
            raise Problem(f"--base-port must be 1 to {limit}: cluster ports are {CLUSTER_OFFSET} "
                          "above")
        os.makedirs(directory, exist_ok=True)
        with open(os.path.join(directory, "cluster.json"), "w", encoding="utf-8") as file:
            json.dump({"base_port": cluster.base_port, "nodes": len(cluster.nodes)}, file)
        return cluster

    def secret_lines(self, known):
        """`known` is the server's --help-config: the first release knows no secret."""
        if b"cluster.secret_file" not in known:
            return []
        path = os.path.join(self.directory, "secret")
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), "a", encoding="ascii") as file:
            if file.tell() == 0:
                file.write(secrets.token_hex(32) + "\n")
        return [f"cluster.secret_file = {path}"]

    def node(self, number):
        if not 1 <= number <= len(self.nodes):
            raise Problem(f"there is no node {number}: the nodes are 1 to {len(self.nodes)}")
        return self.nodes[number - 1]

    def wait_until_serving(self, nodes, seconds, say):
        """Waits for `nodes`; raises when one ends or time is over."""
        waiting = list(nodes)
        deadline = time.monotonic() + seconds
        reason = ""
        while waiting:
            for node in list(waiting):
                reason = node.ready()
                if reason is None:
                    waiting.remove(node)
                    say(f"node {node.number} serves")
                elif node.process.pid is None:
                    raise Problem(f"node {node.number} exited while starting. The end of "
                                  f"{node.log}:\n{node.log_tail()}")
            if waiting and time.monotonic() > deadline:
                numbers = ", ".join(str(node.number) for node in waiting)
                raise Problem(f"after {seconds} s node {numbers} does not serve yet ({reason}). It "
                              f"keeps trying. See its log: deploy/quickstart logs {numbers[0]} "
                              f"--data {self.directory}")
            if waiting:
                time.sleep(0.05)

    def stop(self, seconds, say):
        """SIGTERM to all, then waits. Nodes that hang are let go on first."""
        alive = []
        for node in self.nodes:
            if node.process.send(signal.SIGTERM):
                node.process.send(signal.SIGCONT)
                alive.append(node)
        if not alive:
            say("no node is running")
        deadline = time.monotonic() + seconds
        while alive:
            for node in list(alive):
                if node.process.pid is None:
                    alive.remove(node)
                    say(f"node {node.number} stopped")
            if alive and time.monotonic() > deadline:
                numbers = ", ".join(str(node.number) for node in alive)
                raise Problem(f"node {numbers} did not stop within {seconds} s. Its log: "
                              f"{alive[0].log}. To kill it: deploy/quickstart kill "
                              f"{alive[0].number} --data {self.directory}")
            if alive:
                time.sleep(0.02)
