from collections.abc import Iterator
from typing import Any

import pytest
from certificates import Authority
from plugin_node import PORT_OFFSETS, PROXY, SHARED_PORT, TLS_OFFSET, PluginNode
from warren_cluster import wait_until


@pytest.fixture(scope="session")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("certificates"))


@pytest.fixture(scope="session")
def node(authority: Authority) -> Iterator[PluginNode]:
    """All plugins are enabled, with and without TLS."""
    pair = authority.issue("server")
    settings: dict[str, Any] = {"warren.trusted_proxies.1": PROXY, "stomp.login_timeout": "2s"}
    for name, offset in PORT_OFFSETS.items():
        is_web = name.startswith("web")
        listener = "ssl.listener" if is_web else "listeners.ssl.default"
        settings |= pair.settings(f"{name}.ssl" if is_web else "ssl_options")
        settings |= {f"{name}.enabled": "true", f"{name}.proxy_protocol": "true",
                     f"{name}.{listener}": f"127.0.0.1:{SHARED_PORT + offset + TLS_OFFSET}"}
    with PluginNode(SHARED_PORT, settings) as started:
        wait_until(lambda: started.wait().http("/api/warren/node")["listens"])
        yield started
