"""`move_from` loses no message of a RabbitMQ 4.2 that is in use, whatever refuses, fails or
interrupts it. A seed repeats the queues, faults and options, but not their exact timing:

    python -m pytest tests/cluster/transitions/live_move_long.py --seeds 5 -k one_node
"""

from collections.abc import Iterator

import pytest
import rabbitmq42
from broker_pool import BrokerPool, emptied
from live_move.migration import check_live_move
from port_blocks import reserve_ports
from warren_cluster import wait_until


@pytest.fixture(scope="module", params=["one_node", "three_nodes"])
def source(request: pytest.FixtureRequest) -> Iterator[list]:
    if request.param == "one_node":
        with rabbitmq42.RabbitMQ(reserve_ports()) as node:
            yield [node]
    else:
        with rabbitmq42.three_nodes(reserve_ports()) as nodes:
            yield nodes


def test_a_disturbed_move_loses_nothing(source: list, seed: int) -> None:
    api = emptied(source[0]).api
    # A RabbitMQ that has just started answers with an error.
    wait_until(lambda: len(api.ask("GET", "nodes").body or ()) == len(source), what="all nodes")
    with BrokerPool() as pool:
        check_live_move(seed, source, pool, fault_count=7)
