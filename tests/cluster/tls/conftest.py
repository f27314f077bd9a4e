import shutil

import pytest
from certificates import Authority
from fleet import Fleet


@pytest.fixture
def fleet(tmp_path):
    with Fleet(tmp_path) as nodes:
        for node in nodes.nodes:
            node.common = ["warren.queue_groups = 2"]
            node.secret = ""  # a certificate is enough
        yield nodes
    print(nodes.logs())
    for node in nodes.nodes:
        shutil.rmtree(node.data, ignore_errors=True)


@pytest.fixture
def ca(tmp_path):
    return Authority(tmp_path / "ca")
