"""One cluster for the routes that the web UI needs. A test that stops a node starts it again."""

import uuid
from collections.abc import Callable, Iterator

import pytest
from management import Management
from pika.adapters.blocking_connection import BlockingChannel
from port_blocks import module_ports
from warren_cluster import HTTP_OFFSET, Cluster, wait_until
from web_session import WebSession


@pytest.fixture(scope="session")
def cluster() -> Iterator[Cluster]:
    with Cluster(nodes=3, settings=[
            "management.path_prefix=/mq", "management.login_session_timeout=30",
            "management.oauth_enabled=true", "management.oauth_client_id=warren-ui",
            f"management.oauth_provider_url=http://127.0.0.1:{module_ports()}/realm"]) as cluster:
        yield cluster


@pytest.fixture
def apis(cluster: Cluster) -> dict[int, Management]:
    """By node number. All nodes are ready."""
    apis = {node: Management(cluster.port(node) + HTTP_OFFSET) for node in (1, 2, 3)}
    wait_until(lambda: all(api.ask("GET", "warren/ready").status == 200 for api in apis.values()))
    return apis


@pytest.fixture
def api(apis: dict[int, Management]) -> Management:
    return apis[1]


@pytest.fixture
def name() -> str:
    return uuid.uuid4().hex[:10]


@pytest.fixture
def channel(api: Management, connect: Callable) -> BlockingChannel:
    channel = connect(1).channel()
    channel.confirm_delivery()
    return channel


@pytest.fixture
def tenant(api: Management, name: str) -> WebSession:
    """The session of user `name`, who has the tag `management` and only the vhost `name`."""
    api.do("PUT", f"vhosts/{name}")
    api.do("PUT", f"users/{name}", {"password": "secret", "tags": "management"})
    api.do("PUT", f"permissions/{name}/{name}", {"configure": ".*", "write": "^w", "read": ""})
    return WebSession(api.port).sign_in(username=name, password="secret")
