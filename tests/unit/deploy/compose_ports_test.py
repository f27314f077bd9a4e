"""Where the Compose files publish their ports. It needs no engine."""

import pathlib
import re

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[3]


@pytest.mark.parametrize("file", sorted((ROOT / "deploy/compose").glob("*.yaml")),
                         ids=lambda file: file.name)
def test_every_port_is_on_loopback_by_default(file: pathlib.Path) -> None:
    lists = re.findall(r"ports:( \[.*|(?:\n +- .*)+)", file.read_text())
    assert len(lists) == file.read_text().count("ports:") > 0
    for mapping in re.split(r",|\n", "\n".join(one.strip() for one in lists)):
        assert mapping.lstrip(' -["').startswith(("127.0.0.1:", "${BIND_ADDRESS:-127.0.0.1}:"))
