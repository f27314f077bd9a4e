"""The advice of the archive's findings ends them. writing_test.py covers archive_failing."""

import pathlib

import archiving
import pytest
from archiving import api, await_moment, await_status, restore, time_text
from fleet import Fleet
from remedies import following


def test_a_gap_is_reported_until_it_leaves_the_retention(fleet: Fleet, url: str) -> None:
    one, _, three = fleet.start(3, "warren.replicas = 1")
    one.fill()
    archiving.start(one, url)
    three.kill()
    await_status(one, lambda found: found["lag_ms"] > 6000, changing=True)
    with following(api(one), "archive_behind"):
        three.start().ready()
    await_moment(one)
    with following(api(one), "archive_gap") as finding:
        assert "Gap: " in finding.run_commands()
        one.ctl("start_archive", "--keep", "10s", url)


@pytest.mark.slow
def test_an_archive_that_has_lost_its_claim_is_started_again(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    [claim] = (folder / "timelines").iterdir()
    claim.unlink()
    with following(api(node), "archive_halted") as finding:
        finding.run_commands()
    await_moment(node)
    node.ctl("verify_archive")


def test_the_links_of_a_restored_cluster_are_resumed(fleet: Fleet, url: str) -> None:
    source, copy = fleet.nodes[:2]
    archiving.start(source.start().ready(), url)
    source.kill()
    moment = time_text(restore(copy, url))
    with following(api(copy), "links_paused", moment) as finding:
        assert f"Restored to: {moment}" in copy.ctl("status")
        finding.run_commands()
    assert "DELETE /api/warren/archive/paused-links: requested" in copy.log()
    assert f"start archive '{url}': done" in source.log()
