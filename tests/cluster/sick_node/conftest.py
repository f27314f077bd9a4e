import pathlib
import shutil
from collections.abc import Iterator

import pytest
from fleet import SECRET, Fleet, Node
from kafka_cluster import KAFKA_OFFSET
from operations import METRICS_OFFSET, MQTT_OFFSET
from preload import compile_into
from stream_cluster import STREAM_OFFSET

HERE = pathlib.Path(__file__).resolve().parent


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--repetitions", type=int, default=3,
                     help="how often each operation runs beside each kind of sick node")


@pytest.fixture(scope="session")
def flags(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    """The FOLDER of hanging_disk.c."""
    return compile_into(tmp_path_factory.mktemp("flags"), HERE / "hanging_disk.c")


@pytest.fixture(scope="module")
def nodes(tmp_path_factory: pytest.TempPathFactory, flags: pathlib.Path) -> Iterator[list[Node]]:
    folder = tmp_path_factory.mktemp("nodes")
    with Fleet(folder) as fleet:
        for node in fleet.nodes:
            node.within = ["env", f"LD_PRELOAD={flags}/hanging_disk.so"]
            # A node that is declared dead would no longer be waited for anyway.
            node.common += [SECRET, "node.dead_timeout_silent_ms = 3600000", "mqtt.enabled = true",
                            f"mqtt.listeners.tcp.default = {node.port + MQTT_OFFSET}",
                            f"prometheus.tcp.port = {node.port + METRICS_OFFSET}",
                            "kafka.enabled = true", "stream.enabled = true",
                            f"kafka.listeners.tcp.default = {node.port + KAFKA_OFFSET}",
                            f"stream.listeners.tcp.default = {node.port + STREAM_OFFSET}"]
        yield fleet.start(3)
    print(fleet.logs())
    shutil.rmtree(folder)
