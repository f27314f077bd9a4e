"""Does reading old data slow publishers? Prints the rate and the confirm latencies of publishers
to a stream, and what the brokers' CPU did, beside readers that replay it from its beginning.

  tests/run bench                                   as ctest runs it
  build/venv/bin/python tests/bench/stream_replay.py --readers 8 --gib 4

All nodes and the load share this machine's cores, and readers take their share of those in any
case. So there is a second cluster with the same old data: readers there cost the machine the same,
and the publishers' broker nothing. What "here" is worse than "elsewhere" is the broker's doing.
Rounds take turns, so that a machine that changes its pace shows.
"""

import argparse
import json
import subprocess

import import_paths
from warren_cluster import BUILD, Cluster

PERF = BUILD / "broker" / "warren-perf"
STREAM = "replayed"
LEAD = 1  # seconds that readers run before and after what is measured


def perf(cluster, *arguments):
    """A running warren-perf on the stream; its end is one JSON object."""
    uris = ",".join(f"amqp://guest:guest@127.0.0.1:{cluster.port(node)}/"
                    for node in range(1, cluster.nodes + 1))
    command = [PERF, "--uri", uris, "--queue", STREAM, "--queue-type", "stream", "--keep", "--json",
               *arguments]
    return subprocess.Popen([str(one) for one in command], stdout=subprocess.PIPE, text=True)


def result(running):
    output = running.communicate(timeout=180)[0]
    assert running.returncode == 0, output
    return json.loads(output)


def fill(cluster, options):
    messages = options.gib * (1 << 30) // options.size
    done = result(perf(cluster, "--producers", 3, "--consumers", 0, "--confirm", 1000,
                       "--size", options.size, "--messages", int(messages)))
    print(f"{options.gib} GiB of old data in messages of {options.size} octets, "
          f"written at {done['published_per_second']:.0f}/s", flush=True)


def measure(cluster, options, read_cluster, load):
    """One row: publishers for so many seconds, beside readers of one of the clusters, or none."""
    reading = read_cluster and perf(
        read_cluster, "--producers", 0, "--consumers", options.readers, "--offset", "first",
        "--prefetch", options.prefetch, "--ack-every", max(1, options.prefetch // 5),
        "--warmup", LEAD, "--time", options.seconds + LEAD)
    pids = ",".join(str(node["pid"]) for node in cluster.status())
    said = result(perf(cluster, "--producers", 1, "--consumers", 0, "--size", options.publish_size,
                       "--warmup", LEAD, "--time", options.seconds, "--pids", pids, *load))
    cores = said["cpu_us_per_message"] * said["published_per_second"] / 1e6
    read = result(reading)["consumed_per_second"] * options.size / (1 << 20) if reading else 0
    return {"rate": said["published_per_second"], "p50": said["confirm"]["p50_ms"],
            "p99": said["confirm"]["p99_ms"], "cores": cores, "read": read}


def main():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[0])
    parser.add_argument("--readers", type=int, default=4)
    parser.add_argument("--prefetch", type=int, default=500, help="of each reader")
    parser.add_argument("--gib", type=float, default=2, help="old data")
    parser.add_argument("--size", type=int, default=4096, help="octets of an old message")
    parser.add_argument("--publish-size", type=int, default=1024, help="octets of a new message")
    parser.add_argument("--seconds", type=float, default=6, help="of each row")
    parser.add_argument("--rounds", type=int, default=2)
    options = parser.parse_args()
    loads = {"full speed": ("--confirm", 1000), "1,000/s": ("--confirm", 1000, "--rate", 1000)}
    cluster = Cluster(nodes=3)
    neighbour = Cluster(nodes=3)
    try:
        for one in (cluster, neighbour):
            one.start()
            one.wait_for_leaders(1)
            fill(one, options)
        print(f"{'publishers':12}{'readers':>12}{'published/s':>13}{'confirm ms p50':>16}"
              f"{'p99':>9}{'broker cores':>14}{'read MiB/s':>12}")
        for name, load in loads.items():
            where = {"none": None, "elsewhere": neighbour, "here": cluster}
            for place, read in list(where.items()) * options.rounds:
                row = measure(cluster, options, read, load)
                print(f"{name:12}{place:>12}{row['rate']:13.0f}{row['p50']:16.2f}{row['p99']:9.2f}"
                      f"{row['cores']:14.2f}{row['read']:12.1f}", flush=True)
    finally:
        neighbour.destroy()
        cluster.destroy()


if __name__ == "__main__":
    main()
