"""Moves queues of each kind from a real RabbitMQ 4.2 to Warren and back, while a client publishes.

    build/venv/bin/python tests/bench/move_house.py [--queues 50] [--messages 1000000]

Each way carries --messages in --queues classic queues, quorum queues and streams. Prints how long
each move took to catch up. Fails if a message is missing, out of order or changed.
"""

import argparse

import import_paths
from house import Place, there_and_back
from one_node import Node
from port_blocks import reserve_ports
from rabbitmq42 import RabbitMQ

RABBITMQ, WARREN = reserve_ports(), reserve_ports()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--queues", type=int, default=50, help="of each kind")
    parser.add_argument("--messages", type=int, default=1_000_000, help="each way")
    options = parser.parse_args()
    with RabbitMQ(RABBITMQ), Node(WARREN) as node:
        node.wait()
        there, back = there_and_back(Place(RABBITMQ, RABBITMQ + 10000, "house"),
                                     Place(WARREN, WARREN + 1, "house"),
                                     options.queues, options.messages, timeout=3600)
    print(f"to Warren: {there:.1f} s; back to RabbitMQ: {back:.1f} s; every message was found")


if __name__ == "__main__":
    main()
