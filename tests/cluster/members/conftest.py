import shutil

import pytest
from fleet import Fleet


@pytest.fixture
def fleet(tmp_path):
    with Fleet(tmp_path) as nodes:
        yield nodes
    print(nodes.logs())
    for node in nodes.nodes:
        shutil.rmtree(node.data, ignore_errors=True)
