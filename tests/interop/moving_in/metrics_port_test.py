"""The port for metrics that nobody asked for is in the way of no other node."""

import urllib.request

import pytest
from one_node import Node
from port_blocks import module_ports

PORT = module_ports()
SPARE = PORT + 21


@pytest.mark.parametrize("base", [SPARE, SPARE - 1, SPARE - 2], ids=["amqp", "http", "cluster"])
def test_a_node_gives_it_up_to_one_that_was_told_to_use_it(base: int) -> None:
    with Node(PORT) as first:
        first.wait()
        with urllib.request.urlopen(f"http://127.0.0.1:{SPARE}/metrics", timeout=60) as page:
            assert b"rabbitmq_identity_info" in page.read()
        with Node(base) as second:
            assert second.wait().http("/api/whoami")["name"] == "guest"
        assert first.serves() and f"another node needs port {SPARE}" in first.last_words()
