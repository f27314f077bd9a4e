"""An archive starts only when the upgrade from the last release is finalized."""

import pathlib

import archiving
from fleet import Fleet
from injected_bug import publish
from secret_test import released_server


def test_the_archive_has_what_the_released_version_stored(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    nodes = one, _, _ = fleet.start(3, server=released_server())
    one.fill()
    for node in nodes:
        node.kill().start().ready()
        assert "needs feature level 6" in one.ctl("start_archive", url, code=archiving.REFUSED)
        publish(node, "q1", "+")
    assert archiving.status(one)["state"] == "off" and not archiving.files_in(folder)
    one.ctl("enable_feature_flag", "all")
    archiving.start(one, url)
    publish(one, "q1", "3")
    archiving.await_moment(one)
    archiving.lose(nodes)
    archiving.restore(one, url)
    assert [one.bodies(f"q{group}") for group in range(1, 9)] == ["012+++3", *["012"] * 7]
