import network
import pytest
from pods import Dns


@pytest.fixture(scope="session")
def dns(tmp_path_factory: pytest.TempPathFactory) -> Dns:
    if reason := network.missing():
        pytest.skip(f"NO PRIVATE NETWORK: {reason}")
    network.enter()
    return Dns(tmp_path_factory.mktemp("dns"))
