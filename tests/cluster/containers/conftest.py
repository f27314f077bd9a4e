"""An engine, the image and three nodes for all tests of a run. Leaves nothing running behind."""


import pytest
import tools


def not_tested(reason):
    pytest.skip(f"CONTAINERS NOT TESTED: {reason}", allow_module_level=True)


@pytest.fixture(scope="session")
def engine():
    from engine import Engine

    own = Engine()
    try:
        yield own.start()
    except tools.Unavailable as reason:
        not_tested(reason)
    finally:
        own.stop()


@pytest.fixture(scope="session")
def image(engine):
    from compose import Compose, disk_is_enough

    if not disk_is_enough():
        not_tested("less than 3 GiB are free for images")
    try:
        Compose().build()
    except tools.Unavailable as reason:
        not_tested(reason)


@pytest.fixture
def workshop(image, tmp_path):
    from single_containers import Workshop

    own = Workshop(tmp_path)
    yield own
    own.clean_up()


@pytest.fixture(scope="session")
def compose(image):
    from compose import Compose

    cluster = Compose()
    cluster.down(volumes=True)  # of a run that was killed
    try:
        # In an order that no file names, the last a while after the others.
        cluster.up(3)
        cluster.up(1)
        cluster.up(2)
        cluster.await_serving()
        yield cluster
    finally:
        cluster.down(volumes=True)
