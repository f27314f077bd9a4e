"""The cluster that the audit tests share."""

from collections.abc import Iterator

import pytest
from warren_cluster import Cluster


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    nodes = Cluster(settings=[
        "event_exchange.enabled=true", "log.exchange=true", "log.exchange.level=debug"])
    try:
        yield nodes.start()
    finally:
        nodes.destroy()
