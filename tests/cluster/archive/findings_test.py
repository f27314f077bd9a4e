"""The advice of the archive's findings ends them. writing_test.py covers an outage."""

import os
import pathlib
import shutil

import archiving
import pytest
from archive_figures import metrics
from archiving import (
    api,
    await_moment,
    await_status,
    files_in,
    restore,
    status,
    time_text,
)
from catching_up import groups
from fleet import Fleet, Node
from injected_bug import publish
from remedies import following, matching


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


@pytest.mark.parametrize("restarts", [0, 2], ids=["longer log", "later term"])
def test_a_disk_from_the_past_halts_the_archive_until_it_is_started_again(
        fleet: Fleet, url: str, folder: pathlib.Path, restarts: int) -> None:
    node, spare = fleet.nodes[:2]
    node.start().ready().fill(1)
    shared_ms = archiving.start(node, url)
    node.snapshot()
    for _ in range(restarts):
        node.kill().start().ready()
    publish(node, "q1", "lost")
    lost_ms = await_moment(node)
    node.restore()
    before = files_in(folder)

    publish(node.start().ready(), "q1", "new")
    with following(api(node), "archive_halted", "disks were restored") as finding:
        assert status(node.kill().start().ready())["state"] == "halted"
        assert files_in(folder) == before
        finding.run_commands()
    new_ms = await_moment(node)
    for moment_ms, bodies in (shared_ms, "012"), (lost_ms, "012lost"), (new_ms, "012new"):
        assert restore(spare, url, moment_ms) == moment_ms and spare.bodies("q1") == bodies
        spare.wipe()


@pytest.mark.parametrize(("count", "is_file_copy"), [
    (1, False), (1, True), pytest.param(3, False, marks=pytest.mark.slow)])
def test_disks_from_the_past_halt_it_even_if_their_new_logs_look_like_its_continuation(
        fleet: Fleet, folder: pathlib.Path, count: int, is_file_copy: bool) -> None:
    """On a single node, both histories have the same terms at the archived positions."""
    def restart() -> None:
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        for node in nodes:
            node.ready()

    def write(body: str, rounds: int) -> None:
        for _ in range(rounds):
            one.fill()
        publish(one, "q1", body)

    mount = folder.with_name("mount")
    mount.symlink_to(folder)
    nodes = fleet.start(count, founders=count)
    one = nodes[0]
    one.fill()
    archiving.start(one, f"file:{mount}/orders")
    for node in nodes:
        node.kill()
    for node in nodes:
        traces = [] if is_file_copy else ["warren-synced"]
        shutil.copytree(node.data, node.data.with_suffix(".copy"),
                        ignore=shutil.ignore_patterns("*.socket", "warren-reserve", *traces))
    restart()
    write("lost", 1)
    await_moment(one)
    archived = catalog_index(one)
    for node in nodes:
        node.kill()
    for node in nodes:
        node.restore()
    mount.unlink()
    before = files_in(folder)

    restart()
    write("new", 3)
    await_status(one, lambda _: catalog_index(one) > archived + 10, changing=True)
    restart()
    mount.symlink_to(folder)
    found = await_status(one, lambda found: found["state"] == "halted"
                         or files_in(folder).keys() - before.keys(), changing=True)
    assert found["state"] == "halted" and files_in(folder) == before


def catalog_index(node: Node) -> int:
    return int(groups(node)[0]["applied"])


def test_a_copy_of_the_stopped_node_continues_the_archive(fleet: Fleet, url: str) -> None:
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    shutil.copytree(node.kill().data, node.data.with_suffix(".copy"),
                    ignore=shutil.ignore_patterns("*.socket", "warren-reserve"))
    await_moment(node.restore().start().ready())


def test_a_clone_that_starts_together_with_its_original_does_not_write_beside_it(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    """Both have read the same newest record before either can write."""
    original, clone, spare = fleet.nodes[:3]
    original.start().ready().fill(1)
    archiving.start(original, url)
    shutil.copytree(original.kill().data, clone.data,
                    ignore=shutil.ignore_patterns("*.socket", "warren-reserve"))
    clone.name = original.name
    shutil.rmtree(obstacle := folder / ".warren-tmp")
    obstacle.touch()
    bodies = {original: "of the original", clone: "of the clone"}
    for node, body in bodies.items():
        publish(node.start().ready(), "q1", body)
        await_status(node, lambda found: obstacle.name in (found["problem"] or ""))
    published_ms = archiving.now_ms()
    obstacle.unlink()

    def continues(node: Node) -> bool:
        found = await_status(node, lambda found: found["state"] == "halted"
                             or (found["newest_ms"] or 0) > published_ms, changing=True)
        return bool(found["state"] != "halted")

    continued = [body for node, body in bodies.items() if continues(node)]
    assert len(continued) <= 1
    original.kill()
    clone.kill()
    restore(spare, url)
    assert spare.bodies("q1") == "012" + "".join(continued)


def test_a_disk_from_before_a_new_start_of_the_archive_halts_it(fleet: Fleet, url: str) -> None:
    """A restore would choose the later timeline, whatever this node adds to its own."""
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    shutil.copytree(node.kill().data, node.data.with_suffix(".copy"),
                    ignore=shutil.ignore_patterns("*.socket", "warren-reserve"))
    folder = pathlib.Path(url.removeprefix("file:"))
    earlier = set(folder.glob("*/records/*/*"))
    [timeline] = {path.parents[2] for path in earlier}
    node.start().ready().ctl("stop_archive")
    archiving.start(node, url)
    node.restore()
    for path in set(timeline.glob("records/*/*")) - earlier:  # as if the folder had been away
        path.unlink()
    await_status(node.start().ready(), lambda found: found["state"] == "halted")
    assert "may lack the latest changes" in node.ctl("stop_archive", code=archiving.REFUSED)
    assert status(node)["state"] == "off"


@pytest.mark.slow
def test_an_archive_that_has_lost_its_claim_fails_until_it_is_started_again(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    [claim] = (folder / "timelines").iterdir()
    claim.unlink()
    with following(api(node), "archive_failing", "run 'warrenctl stop_archive' and start it again"):
        node.ctl("stop_archive", code=archiving.REFUSED)
        archiving.start(node, url)
    node.ctl("verify_archive")


@pytest.mark.parametrize("restarts", [True, pytest.param(False, marks=pytest.mark.slow)])
def test_deleted_objects_are_reported_until_they_are_put_back(
        fleet: Fleet, url: str, folder: pathlib.Path, restarts: bool) -> None:
    """A new coordinator audits at once, and a running one after a minute."""
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    earlier = set(folder.glob("*/log/*/*"))
    node.fill(1)
    await_moment(node)
    if restarts:
        node.kill()
    newest = {path: path.read_bytes() for path in set(folder.glob("*/log/*/*")) - earlier}
    for path in newest:
        path.unlink()
    if restarts:
        node.start().ready()
    with following(api(node), "archive_failing", "/log/ were deleted"):
        assert metrics(node).sum("warren_archive_failing") == 1
        for path, content in newest.items():
            path.write_bytes(content)
    node.ctl("verify_archive")


def test_a_failed_verification_is_reported_until_one_passes(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    one, two, _ = fleet.start(3)
    archiving.start(one, url)
    catalog_log = {path: path.read_bytes() for path in folder.glob("*/log/*/*-0")}
    for path, content in catalog_log.items():
        path.write_bytes(bytes(len(content)))
    one.ctl("verify_archive", code=archiving.REFUSED)
    with following(api(two), "archive_failing", "the verification of the moment"):
        await_status(one.kill().start().ready(), lambda found: "verif" in (found["problem"] or ""))
        assert metrics(two).sum("warren_archive_failing") == 1
        for path, content in catalog_log.items():
            path.write_bytes(content)
        two.ctl("verify_archive")


@pytest.mark.slow
def test_a_verification_without_a_quorum_is_reported_afterwards(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    one, *others = fleet.start(3)
    archiving.start(one, url)
    for node in others:
        node.kill()
    one.says("have no majority")
    for path in folder.glob("*/log/*/*-0"):
        path.write_bytes(bytes(path.stat().st_size))
    one.ctl("verify_archive", code=archiving.REFUSED)
    # This command fails after the one that stores the result.
    assert api(one).ask("PUT", "vhosts/refused").status >= 400
    for node in others:
        node.start()
    await_status(others[0].ready(), lambda found: "verif" in (found["problem"] or ""))


def test_an_error_of_the_bucket_is_no_failed_verification(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    for path in folder.glob("*/log/*/*-0"):
        os.truncate(path, 2 << 30)  # the folder refuses to read it
    assert "too large" in node.ctl("verify_archive", code=archiving.REFUSED)
    await_moment(node)
    assert "verif" not in (status(node)["problem"] or "")


def test_an_excessive_duration_is_refused_with_its_range(fleet: Fleet, url: str) -> None:
    node = fleet.nodes[0].start().ready()
    for option, longest in ("--keep", "100 years"), ("--interval", "60 seconds"):
        assert longest in node.ctl("start_archive", option, "99999999999d", url,
                                   code=archiving.REFUSED)


def test_the_links_of_a_restored_cluster_are_resumed(fleet: Fleet, url: str) -> None:
    source, copy = fleet.nodes[:2]
    archiving.start(source.start().ready(), url, "--keep", "1h")
    source.kill()
    moment = time_text(restore(copy, url))
    assert not matching(api(copy), "links_paused")
    api(copy).do("PUT", "parameters/federation-upstream/%2F/self", {"value": {"uri": "amqp://"}})
    with following(api(copy), "links_paused", moment) as finding:
        assert f"Restored to: {moment}" in copy.ctl("status")
        finding.run_commands()
    assert "DELETE /api/warren/archive/paused-links: requested" in copy.log()
    assert f"start archive '{url}', keep 3600000 ms, interval 100 ms: done" in source.log()
