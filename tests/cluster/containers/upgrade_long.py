"""Upgrades the image of a release under load and rolls it back, by docs/install/containers.md.

    WARREN_TEST_RELEASED_IMAGE=NAME:TAG python -m pytest -s tests/cluster/containers/upgrade_long.py
"""

import os

import pytest
import rolling_upgrade
from compose import IMAGE, NODES, Compose


@pytest.mark.usefixtures("engine")
def test_the_image_is_upgraded_and_rolled_back_under_load() -> None:
    released = os.environ["WARREN_TEST_RELEASED_IMAGE"]
    cluster = Compose("warren-upgrade-test")
    cluster.build()

    def install(node: int, new: bool) -> str:
        cluster.environment["WARREN_IMAGE"] = IMAGE if new else released
        cluster.up(node)
        cluster.ctl(node, "await_startup")
        return str(cluster.ctl(node, "version"))

    try:
        cluster.environment["WARREN_IMAGE"] = released
        cluster.up(*NODES)
        for node in NODES:
            cluster.await_health(node, "healthy")
        rolling_upgrade.check([f"127.0.0.1:{port}" for port in cluster.amqp.values()],
                              ("guest", "guest"), install)
    finally:
        cluster.down(volumes=True)
