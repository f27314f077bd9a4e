#!/usr/bin/env python3
"""What the HTTP API and warrenctl answer to requests.txt is still what answers.jsonl holds: scripts
rely on it. An answer may gain fields; it may not lose one, nor change one's value or type.

    answers.py [--record] [--server PROGRAM]

--record adds the answers to requests that have none yet.
"""

import argparse
import json
import pathlib
import shlex
import subprocess
import sys
from collections.abc import Iterator

import import_paths
import api
import pika
from one_node import Node
from port_blocks import reserve_ports
from warren_cluster import CTL, wait_until

HERE = pathlib.Path(__file__).resolve().parent
PORT = reserve_ports()
HTTP_PORT = PORT + api.HTTP_OFFSET
RECORDED_PORT = 7772  # stands for PORT in the answers
ANSWERS = HERE / "answers.jsonl"


def shape(value: object) -> object:
    """Types in the place of values; of a list, its first element."""
    if isinstance(value, dict):
        return {key: shape(one) for key, one in value.items()}
    if isinstance(value, list):
        return [shape(one) for one in value[:1]]
    return "number" if type(value) in (int, float) else type(value).__name__


def ask(request: str) -> list[object]:
    verb, _, rest = request.removeprefix("~ ").partition(" ")
    if verb == "warrenctl":
        done = subprocess.run([CTL, "--port", str(HTTP_PORT), *shlex.split(rest)], text=True,
                              capture_output=True, timeout=30, check=False)
        status = done.returncode
        said = json.loads(done.stdout) if "--formatter json" in rest else done.stdout + done.stderr
    else:
        status, said = api.call(PORT, verb, *rest.split(" ", 1))
        if isinstance(said, dict) and "ports" in said:
            said["ports"] = [port and port - PORT + RECORDED_PORT for port in said["ports"]]
    return [status, shape(said) if request.startswith("~") else said]


def differences(kept: object, now: object, where: str = "") -> Iterator[str]:
    if isinstance(kept, dict) and isinstance(now, dict):
        for key, value in kept.items():
            yield from differences(value, now.get(key, "(missing)"), f"{where}.{key}")
    elif isinstance(kept, list) and isinstance(now, list) and len(kept) == len(now):
        for index, pair in enumerate(zip(kept, now, strict=True)):
            yield from differences(*pair, f"{where}[{index}]")
    elif json.dumps(kept) != json.dumps(now):
        yield f"{where} was {kept!r}, and is {now!r}"


def play(server: str | None) -> dict[str, list[object]]:
    requests = [line for line in (HERE / "requests.txt").read_text().splitlines()
                if line and not line.startswith("#")]
    assert len(requests) == len(set(requests)), "requests.txt has a line twice"
    newer = {} if server else {"cluster.secret": "or its status has an alarm",
                               "prometheus.tcp.port": "none"}
    with Node(PORT, server, {"management.tcp.port": HTTP_PORT, **newer}) as node:
        node.wait()
        wait_until(lambda: api.call(PORT, "GET", "warren/ready")[0] == 200, what="readiness")
        with pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", PORT)) as client:
            channel = client.channel()
            channel.queue_declare("consumed", durable=True)
            channel.basic_consume("consumed", print, consumer_tag="tag")
            return {request: ask(request) for request in requests}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--record", action="store_true")
    parser.add_argument("--server")
    options = parser.parse_args()
    kept = dict(map(json.loads, ANSWERS.read_text().splitlines()))
    answers = play(options.server)
    if options.record:
        kept = answers | kept
        ANSWERS.write_text("".join(json.dumps(item) + "\n" for item in kept.items()))
    broken = [f"{request}: {difference}" for request in kept | answers
              for difference in differences(kept.get(request), answers.get(request))]
    print("\n".join(broken) or f"{len(answers)} answers are as they were")
    return bool(broken)


if __name__ == "__main__":
    sys.exit(main())
