import platform
import shutil

import pytest
from nodes import SHARED_PORT, WITH_MQTT, api_of, running
from shop import Shop
from ui import Ui, chromium


@pytest.fixture(scope="session")
def browser():
    if platform.freedesktop_os_release()["ID"] == "ubuntu" and not shutil.which("chromium"):
        pytest.skip("Ubuntu has Chromium only as a snap: run `snap install chromium`")
    with chromium() as started:
        yield started


@pytest.fixture(scope="session")
def node():
    # In a long run, the Kafka group of shop.py would fall far behind in the stream `audit`.
    settings = [*WITH_MQTT, "stream.enabled=true", "kafka.enabled=true",
                "warren.diagnose.ignored_queues=^audit"]
    with running(1, SHARED_PORT, settings=settings) as cluster, Shop(cluster):
        yield cluster


@pytest.fixture(scope="session")
def api(node):
    return api_of(node)


@pytest.fixture(scope="session")
def shared_tab(browser, node):
    with Ui(browser, node.http_address(1)) as tab:
        yield tab.sign_in()


@pytest.fixture
def ui(shared_tab):
    """Signed in as an administrator."""
    yield shared_tab
    shared_tab.check()


@pytest.fixture
def visitor(browser, node):
    """Not signed in."""
    with Ui(browser, node.http_address(1)) as tab:
        yield tab


@pytest.fixture
def channel(node):
    with node.connect(1, heartbeat=0) as connection:
        opened = connection.channel()
        opened.confirm_delivery()
        yield opened
