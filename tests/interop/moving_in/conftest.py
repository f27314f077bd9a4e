"""One RabbitMQ 4.2 for all tests of this folder: its start takes longer than most of them."""

from collections.abc import Iterator

import pytest
from packages import Unavailable
from port_blocks import reserve_ports
from rabbitmq42 import RabbitMQ

PLUGINS = ("rabbitmq_shovel_management", "rabbitmq_federation_management")


@pytest.fixture(scope="session")
def rabbit() -> Iterator[RabbitMQ]:
    """Shared: a test works in vhosts of its own, and deletes them. MQTT is off, and
    its port is 3 above that of AMQP."""
    try:
        port = reserve_ports()
        broker = RabbitMQ(port, PLUGINS, "collect_statistics_interval = 500\n"
                          f"mqtt.listeners.tcp.default = 127.0.0.1:{port + 3}\n")
    except Unavailable as why:
        pytest.skip(str(why))
    with broker:
        yield broker
