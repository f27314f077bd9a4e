"""Measures how fast one federation link drains a backlog, in Warren and in RabbitMQ 4.2.

  build/venv/bin/python tests/bench/federation_rate.py

An exchange link with the default prefetch of 1000 connects two vhosts of a three-node cluster. Its
upstream queue and the downstream's queue are quorum queues. The link reaches its upstream over TCP,
directly or through a proxy that adds a round trip of 50 ms. CPU time is that of all three nodes,
so it covers both ends. Only one of the two brokers runs at a time.
"""

import argparse
import asyncio
import contextlib
import dataclasses
import os
import pathlib
import subprocess
import threading
import time
from collections.abc import Iterator

import import_paths
import brokers
from federation import RABBITMQ_PLUGINS, Site
from port_blocks import reserve_ports
from warren_cluster import BUILD, wait_until

QUORUM = {"x-queue-type": "quorum"}
ROUND_TRIP_S = 0.05
TARGETS = {0: 5, ROUND_TRIP_S: 1}  # by round trip: Warren's rate as a multiple of RabbitMQ's
WARM_UP_SHARE = 0.1


@dataclasses.dataclass
class Result:
    rate: float
    cpu_us: float


async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter, delay: float) -> None:
    """The link's prefetch bounds the data in transit."""
    in_transit: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def send() -> None:
        while (chunk := await in_transit.get())[1]:
            await asyncio.sleep(chunk[0] - time.monotonic())
            writer.write(chunk[1])
        writer.close()

    sending = asyncio.create_task(send())
    with contextlib.suppress(ConnectionError):
        while data := await reader.read(1 << 20):
            in_transit.put_nowait((time.monotonic() + delay, data))
    in_transit.put_nowait((0, b""))
    await sending


@contextlib.contextmanager
def delayed(port: int, round_trip: float) -> Iterator[int]:
    """Yields a port on loopback that leads to `port`."""
    if not round_trip:
        yield port
        return

    async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.suppress(ConnectionError):
            far_reader, far_writer = await asyncio.open_connection("127.0.0.1", port)
            await asyncio.gather(relay(reader, far_writer, round_trip / 2),
                                 relay(far_reader, writer, round_trip / 2))

    loop = asyncio.new_event_loop()
    server = loop.run_until_complete(asyncio.start_server(serve, "127.0.0.1", 0))
    threading.Thread(target=loop.run_forever, daemon=True).start()
    try:
        yield server.sockets[0].getsockname()[1]
    finally:
        loop.call_soon_threadsafe(server.close)


def cpu_seconds(pids: list[int]) -> float:
    rows = [pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
            for pid in pids]
    return sum(int(row[11]) + int(row[12]) for row in rows) / os.sysconf("SC_CLK_TCK")


def build_backlog(up: Site, down: Site, messages: int, size: int) -> None:
    """Leaves the link stopped, with the messages in its upstream queue."""
    down.channel.queue_declare("sink", durable=True, arguments=QUORUM)
    down.channel.queue_bind("sink", "amq.fanout", "")
    down.set_policy("federate", r"^amq\.fanout$", "exchanges")
    start_link(up, down, up.port)
    down.wait_for_links()
    up.wait_for_binding("amq.fanout", "")
    queue, = up.names("queues")
    down.delete_upstream("up")
    wait_until(lambda: up.consumers(queue) == 0, what="the link to stop")
    subprocess.run([BUILD / "broker/warren-perf", "--uri", up.uri, "--queue", "source", "--keep",
                    "--exchange", "amq.fanout", "--queue-type", "quorum", "--consumers", "0",
                    "--confirm", "1000", "--messages", str(messages), "--size", str(size)],
                   check=True, stdout=subprocess.DEVNULL)
    up.channel.queue_delete("source")
    wait_until(lambda: up.depth(queue) == messages, what="the backlog")


def start_link(up: Site, down: Site, port: int) -> None:
    down.set_upstream("up", up.uri.replace(f":{up.port}/", f":{port}/"), queue_type="quorum",
                      resource_cleanup_mode="never")


def drain(nodes: brokers.Nodes, down: Site, messages: int) -> Result:
    """Measures from the first tenth of the messages to the last one."""
    def reach(count: float) -> tuple[int, float, float]:
        depth = wait_until(lambda: (depth := down.depth("sink")) >= count and depth, timeout=120,
                           interval=0.02, what=f"{count:.0f} messages")
        return depth, time.monotonic(), cpu_seconds(nodes.pids)

    first, last = reach(messages * WARM_UP_SHARE), reach(messages)
    assert last[0] == messages, f"{last[0]} messages arrived instead of {messages}"
    moved = last[0] - first[0]
    assert moved > 0, "the link was too fast for so few messages"
    return Result(moved / (last[1] - first[1]), (last[2] - first[2]) / moved * 1e6)


def measure(nodes: brokers.Nodes, round_trip: float, messages: int, size: int) -> Result:
    up, down = Site(nodes.ports[0], "up").create(), Site(nodes.ports[1], "down").create()
    try:
        # Without a stored name, RabbitMQ's link is several times slower.
        up.api.do("PUT", "cluster-name", {"name": "benchmark"})
        build_backlog(up, down, messages, size)
        with delayed(up.port, round_trip) as port:
            start_link(up, down, port)
            return drain(nodes, down, messages)
    finally:
        down.delete()
        up.delete()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--messages", type=int, default=20_000, help="of each backlog")
    parser.add_argument("--warren-factor", type=int, default=15,
                        help="Warren's backlog without a delay is so many times longer")
    parser.add_argument("--size", type=int, default=1024, help="bytes of a body")
    parser.add_argument("--only", choices=("Warren", "RabbitMQ"))
    options = parser.parse_args()
    results: dict[tuple[str, float], Result] = {}
    for name in [options.only] if options.only else ["Warren", "RabbitMQ"]:
        port = reserve_ports()
        with (brokers.warren(BUILD, port) if name == "Warren"
              else brokers.rabbit(port, extra_plugins=RABBITMQ_PLUGINS)) as nodes:
            for round_trip in TARGETS:
                factor = options.warren_factor if name == "Warren" and not round_trip else 1
                result = measure(nodes, round_trip, options.messages * factor, options.size)
                results[name, round_trip] = result
                print(f"{name}, round trip {round_trip * 1000:.0f} ms: {result.rate:,.0f} "
                      f"messages/s, {result.cpu_us:.1f} us of CPU each", flush=True)
    if options.only:
        return
    for round_trip, target in TARGETS.items():
        warren, rabbit = results["Warren", round_trip], results["RabbitMQ", round_trip]
        print(f"round trip {round_trip * 1000:.0f} ms: {warren.rate / rabbit.rate:.1f} times "
              f"RabbitMQ's rate (target: {target}), and {warren.cpu_us / rabbit.cpu_us:.0%} of its "
              "CPU time")


if __name__ == "__main__":
    main()
