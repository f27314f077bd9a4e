"""The cluster that the audit tests share. The folder's tests use ports 7960 to 7999."""

from collections.abc import Iterator

import pytest
from warren_cluster import Cluster


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    nodes = Cluster(base_port=7960, settings=[
        "event_exchange.enabled=true", "log.exchange=true", "log.exchange.level=debug"])
    try:
        yield nodes.start()
    finally:
        nodes.destroy()
