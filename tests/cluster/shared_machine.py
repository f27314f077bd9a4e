"""What a node shares with others: memory, file descriptors, a log's reader, an environment.

  build/venv/bin/python tests/cluster/shared_machine.py [--connections 15000] [NAME ...]

Each check starts a node of its own as a service manager would, and takes a few seconds. --server
names another program than the build's, to see what it does.
"""

import argparse
import contextlib
import os
import pathlib
import resource
import signal
import socket
import subprocess
import sys
import tempfile
import time
import traceback

import import_paths
from idle_clients import IdleClient, Refused
from one_node import Node
from port_blocks import module_ports
from warren_cluster import BUILD, SANITIZED, wait_until

USUAL_SOFT_LIMIT = 1024
MAX_BYTES = 11 << 10  # that an idle connection may cost


class Checks:
    def __init__(self, options):
        self.options = options
        self.server = options.server or str(BUILD / "broker" / "warren-server")

    def node(self, **arguments):
        return Node(module_ports(), self.server, **arguments)

    def refusal(self, *settings):
        """What a start with these settings says at once; it must not wait."""
        port = module_ports()
        command = [self.server]
        for setting in (f"listeners.tcp.default={port}", f"management.tcp.port={port + 1}",
                        f"cluster.listener=127.0.0.1:{port + 2}", *settings):
            command += [b"--set", setting]
        with tempfile.TemporaryDirectory() as data:
            done = subprocess.run([*command, "--set", f"data_dir={data}"], timeout=60,
                                  stderr=subprocess.PIPE, check=False)
        assert done.returncode == 1, done
        return done.stderr

    def many_connections(self):
        """more idle connections than the usual soft limit has descriptors"""
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        with self.node(files=(USUAL_SOFT_LIMIT, hard)) as node, contextlib.ExitStack() as clients:
            before = node.wait().allocated()
            for number in range(self.options.connections):
                client = IdleClient(("127.0.0.1", node.port), f"127.0.0.{2 + number // 20000}")
                clients.callback(client.close)
            assert node.serves(), "the next client is shut out"
            wait_until(lambda: self.options.connections ==
                       node.http("/api/overview", timeout=60)["object_totals"]["connections"],
                       what="all connections to be listed")
            if not SANITIZED:
                limit = before + MAX_BYTES * self.options.connections
                wait_until(lambda: node.allocated() < limit,
                           what=f"less than {MAX_BYTES} bytes per connection")

    def few_descriptors(self):
        """more clients than there are descriptors: some are refused, and the node goes on"""
        files = (USUAL_SOFT_LIMIT, USUAL_SOFT_LIMIT)
        with self.node(files=files) as node, contextlib.ExitStack() as clients:
            node.wait()
            refused = 0
            for _ in range(USUAL_SOFT_LIMIT + 200):
                try:
                    client = IdleClient(("127.0.0.1", node.port))
                    clients.callback(client.close)
                except (Refused, ConnectionError):
                    refused += 1
            assert node.lives(), f"it ended: {node.last_words()}"
            assert 0 < refused < USUAL_SOFT_LIMIT, refused
            assert node.http("/api/overview")["object_totals"]["connections"] > 100
            clients.close()
            node.wait()

    def idle_http_connections(self):
        """idle connections to the HTTP API do not shut out the next"""
        with self.node() as node, contextlib.ExitStack() as clients:
            node.wait()
            for _ in range(300):
                clients.enter_context(socket.create_connection(("127.0.0.1", node.port + 1)))
            assert node.http("/api/overview")["node"] == "warren@127.0.0.1"

    def log_reader_ends(self):
        """the program that reads the log ends"""
        with self.node(stderr=subprocess.PIPE) as node:
            node.process.stderr.readline()
            node.process.stderr.close()
            node.wait()
            for _ in range(3):
                assert node.serves()

    def log_reader_stands_still(self):
        """the program that reads the log stands still"""
        with self.node(stderr=subprocess.PIPE) as node:
            node.wait()
            for _ in range(1000):
                IdleClient(("127.0.0.1", node.port), channel=False).close()
            assert node.serves()

    def no_standard_descriptors(self):
        """standard output and error are closed: no file of the store is printed into"""
        with self.node(before=("sh", "-c", 'exec "$@" <&- >&- 2>&-', "sh")) as node:
            node.wait()
            links = pathlib.Path(f"/proc/{node.process.pid}/fd")
            standard = {str((links / number).readlink()) for number in "12"}
            assert standard == {"/dev/null"}, standard

    def terminal_closes(self):
        """the terminal that it was started from is closed"""
        with self.node() as node:
            node.wait()
            node.process.send_signal(signal.SIGHUP)
            with contextlib.suppress(subprocess.TimeoutExpired):
                node.process.wait(0.2)
            assert node.serves()

    def log_file_moves(self):
        """logrotate moves the log file"""
        with self.node() as node:
            node.wait()
            node.log.rename(node.log.with_suffix(".1"))
            assert node.serves()
            wait_until(node.log.exists, what="a new log file")

    def memory_limit(self):
        """a memory limit of its control group counts, whichever version that is of"""
        groups = pathlib.Path("/proc/self/cgroup").read_text().splitlines()
        own = next((line.split(":")[2] for line in groups if ":memory:" in line), None)
        limit = 400 << 20
        if own is None:
            place, name = "/sys/fs/cgroup", "memory.max"
        else:
            place, name = "/sys/fs/cgroup/memory", f"{own.strip('/')}/memory.limit_in_bytes"
        # The files of a control group as the node sees them, in a mount namespace of its own.
        script = (f'mount -t tmpfs none {place} && mkdir -p "$(dirname {place}/{name})" && '
                  f'echo {limit} > {place}/{name} && exec "$@"')
        unshare = ("unshare", "-m") if os.geteuid() == 0 else ("unshare", "-rm")
        with self.node(before=(*unshare, "sh", "-c", script, "sh")) as node:
            node.wait()
            found = node.http("/api/nodes")[0]["mem_limit"]
            assert found == int(0.6 * limit), found

    def whole_password(self):
        """a password with a blank and # in a variable is taken whole"""
        with self.node(environment={"WARREN_DEFAULT_PASS": "a #b"}) as node:
            node.wait(password=b"a #b")

    def texts_that_are_no_text(self):
        """a cluster's name in Latin-1 is refused, with what to do"""
        said = self.refusal("cluster_name=München".encode("latin-1"))
        assert b"cluster_name" in said and b"UTF-8" in said, said

    def no_port(self):
        """a cluster listener without a port is refused, with what to do"""
        said = self.refusal(b"node.name=a@127.0.0.1", b"cluster.listener=127.0.0.1:0")
        assert b"cluster.listener" in said, said


ALL = [name for name, value in vars(Checks).items()
       if callable(value) and value.__doc__ and name not in ("refusal", "__init__")]


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("names", nargs="*", metavar="NAME", help=", ".join(ALL))
    parser.add_argument("--connections", type=int, default=1500)
    parser.add_argument("--server", help="another program than the build's")
    options = parser.parse_args()
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    checks, failed = Checks(options), 0
    for name in options.names or ALL:
        check = getattr(checks, name)
        began = time.monotonic()
        try:
            check()
            print(f"ok      {check.__doc__} ({time.monotonic() - began:.1f} s)", flush=True)
        except Exception:  # noqa: BLE001 - the others are run all the same
            failed += 1
            print(f"FAILED  {check.__doc__}\n{traceback.format_exc()}", flush=True)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
