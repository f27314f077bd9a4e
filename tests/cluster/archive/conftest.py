import os
import pathlib
import shutil
from collections.abc import Iterator

import pytest
from archiving import enable_protocols
from fleet import Fleet
from packages import Unavailable
from s3_proxy import S3Proxy
from s3_servers import REGION, SERVERS, S3Server

pytest.register_assert_rewrite("store_contents", "cluster_loss")

# The nodes must reach only the tests' own servers, with the tests' own credentials.
for variable in list(os.environ):
    if variable.startswith("AWS_") or variable.lower().endswith("_proxy"):
        del os.environ[variable]


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption("--losses", type=int, default=50, help="how often the cluster is lost")


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    if "loss" in metafunc.fixturenames:
        cases = [(list(SERVERS)[loss % len(SERVERS)], loss)
                 for loss in range(1, metafunc.config.getoption("--losses") + 1)]
        metafunc.parametrize(("server", "loss"), sorted(cases), indirect=["server"], scope="module")
    elif "server" in metafunc.fixturenames:
        names = getattr(metafunc.module, "S3_SERVERS", SERVERS)
        metafunc.parametrize("server", names, indirect=True, scope="module")


@pytest.fixture
def fleet(tmp_path: pathlib.Path, request: pytest.FixtureRequest) -> Iterator[Fleet]:
    if "folder" in request.fixturenames:
        request.getfixturevalue("folder")  # so that it is deleted only after the nodes have ended
    failed_before = request.session.testsfailed
    with Fleet(tmp_path, size=9) as nodes:
        enable_protocols(nodes.nodes)
        yield nodes
    if request.session.testsfailed > failed_before:  # the logs would bury the printed figures
        print(nodes.logs())
    for node in nodes.nodes:
        shutil.rmtree(node.data, ignore_errors=True)


@pytest.fixture
def folder(tmp_path: pathlib.Path) -> Iterator[pathlib.Path]:
    (tmp_path / "archive").mkdir()
    yield tmp_path / "archive"
    shutil.rmtree(tmp_path / "archive")


@pytest.fixture
def url(folder: pathlib.Path) -> str:
    return f"file:{folder}"


@pytest.fixture(scope="module")
def server(request: pytest.FixtureRequest,
           tmp_path_factory: pytest.TempPathFactory) -> Iterator[S3Server]:
    try:
        with SERVERS[request.param](tmp_path_factory.mktemp(request.param)) as started:
            yield started
    except Unavailable as reason:
        pytest.skip(str(reason))


@pytest.fixture
def proxy(server: S3Server, fleet: Fleet) -> Iterator[S3Proxy]:
    """The nodes use the bucket through it, so that each request takes 50 ms."""
    with S3Proxy(server.address) as started:
        for node in fleet.nodes:
            node.common += [f"s3.endpoint = {started.endpoint}", f"s3.region = {REGION}",
                            *server.keys[0].settings()]
        yield started
