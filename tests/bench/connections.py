"""What an idle connection costs: thousands of them, logged in, a channel each.

  build/venv/bin/python tests/bench/connections.py --connections 15000

Fails when one is refused or lost, or when one costs more than --most bytes of resident memory.
"""

import argparse
import pathlib
import resource
import time

import import_paths
from idle_clients import IdleClient
from one_node import Node
from port_blocks import reserve_ports

SETTLE = 5  # s: the allocator gives back what is free


def measure(node, options):
    node.wait()
    time.sleep(SETTLE)
    before = node.resident()
    began = time.monotonic()
    clients = []
    for number in range(options.connections):
        # One address has ports for 28,000.
        source = f"127.0.0.{2 + number // 20000}"
        address = node.socket if options.unix else ("127.0.0.1", node.port)
        clients.append(IdleClient(address, source))
    took = time.monotonic() - began
    time.sleep(SETTLE)
    each = (node.resident() - before) / options.connections
    print(f"{options.connections} connections with a channel each: {each / 1024:.1f} KiB resident "
          f"a connection, {node.resident() >> 20} MiB in all, opened in {took:.0f} s", flush=True)
    cpu = sum(map(int, pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().split()[13:15]))
    time.sleep(SETTLE)
    now = sum(map(int, pathlib.Path(f"/proc/{node.process.pid}/stat").read_text().split()[13:15]))
    print(f"idle, they take {(now - cpu) / SETTLE:.1f} % of a core")
    rows = node.http("/api/overview", timeout=60)["object_totals"]
    assert rows["connections"] == rows["channels"] == options.connections, rows
    assert each <= options.most, f"more than {options.most} bytes per connection"
    for client in clients:
        client.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--connections", type=int, default=15000)
    parser.add_argument("--most", type=int, default=12 << 10, help="bytes per connection")
    parser.add_argument("--unix", action="store_true", help="by a Unix socket instead of TCP")
    parser.add_argument("--server", help="another program than the build's")
    options = parser.parse_args()
    _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    with Node(reserve_ports(), options.server) as node:
        measure(node, options)


if __name__ == "__main__":
    main()
