"""The archive continues through outages and changes of its cluster, and says when it has not."""

import os
import pathlib
import shutil
import time
from collections.abc import Iterable

import archiving
import injected_bug
import pytest
import timing
from archive_figures import metrics
from archiving import (
    REFUSED,
    api,
    await_moment,
    await_status,
    files_in,
    restore,
    status,
    time_text,
)
from catching_up import MIB, groups, lead
from fleet import Fleet
from injected_bug import BUGGY, publish
from remedies import following
from warren_cluster import wait_until

GAP_S = 5


def test_the_first_copy_has_only_the_live_messages(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    [source], node = fleet.start(1, founders=1), fleet.nodes[1]
    source.fill(1)
    with source.connect() as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        channel.queue_declare("busy", durable=True, arguments={"x-warren-group": 1})
        for _ in range(64):
            channel.basic_publish("", "busy", os.urandom(MIB))
            assert channel.basic_get("busy", True)[2]
    archiving.start(source, url)
    publish(source, "q1", "3")
    await_moment(source)
    source.kill()
    # The log since the last snapshot is copied in full.
    assert sum(size for size, _ in files_in(folder).values()) < 20 * MIB
    restore(node, url)
    assert (node.bodies("q1"), node.bodies("busy")) == ("0123", "")


@pytest.mark.parametrize("ending", ["stop_archive", "one node", "three nodes"])
def test_a_planned_stop_archives_the_last_changes(fleet: Fleet, url: str, ending: str) -> None:
    count = 1 if ending == "one node" else 3
    nodes, copy = fleet.start(count, founders=count), fleet.nodes[3]
    nodes[0].fill(1)
    for spelling in url, url + "/":
        nodes[0].ctl("start_archive", "--interval", "60s", spelling)
    # The first cut is taken at once, and the next regular one a minute later.
    await_status(nodes[0], lambda found: found["newest_ms"], 60 + timing.HANG_S)
    publish(nodes[0], "q1", "3")
    if ending == "stop_archive":
        nodes[-1].ctl("stop_archive")
        archiving.lose(nodes)
    else:
        for node in nodes:
            node.process.terminate()
        assert [node.process.wait(timing.HANG_S) for node in nodes] == [0] * count
    restore(copy, url)
    assert copy.bodies("q1") == "0123"


def test_nothing_is_written_below_an_empty_mount_point(
        fleet: Fleet, folder: pathlib.Path) -> None:
    [source], copy = fleet.start(1, founders=1), fleet.nodes[1]
    source.fill(1)
    url = f"file:{folder}/orders"
    archiving.start(source, url)
    away = folder.rename(folder.with_name("away"))
    folder.mkdir()
    publish(source, "q1", "3")
    await_status(source, lambda found: found["problem"], changing=True)
    assert not files_in(folder)
    shutil.rmtree(folder)
    away.rename(folder)
    await_moment(source)
    source.kill()
    restore(copy, url)
    assert copy.bodies("q1") == "0123"


def test_an_outage_of_the_folder_is_reported_and_leaves_no_gap(
        fleet: Fleet, folder: pathlib.Path) -> None:
    def change() -> None:
        await_status(one, bool, changing=True)

    def is_reported() -> bool:
        found, page = status(two), metrics(two)
        return (found["state"] == "behind" and found["lag_ms"] >= GAP_S * 1000
                and str(mount) in str(found["problem"]) and str(mount) in two.ctl("archive_status")
                and page.sum("warren_archive_failing") == 1
                and page.sum("warren_archive_state", state="behind") == 1
                and page.sum("warren_archive_lag_seconds") >= GAP_S)

    def outage() -> list[object]:
        """Returns its gaps."""
        before_ms = await_moment(one)
        mount.unlink()
        publish(one, "q1", "3")
        during_ms.append(archiving.now_ms() + GAP_S * 1000)
        with (following(api(two), "archive_failing", traffic=change),
              following(api(two), "archive_behind", traffic=change)):
            wait_until(lambda: change() or is_reported(), what="the status and the metrics")
            await_status(one, lambda _: archiving.now_ms() > during_ms[-1] + 1000, changing=True)
            publish(one, "q1", "4")
            mount.symlink_to(folder)
        await_moment(two)
        found = await_status(two, lambda now: now["state"] == "current" and not now["problem"])
        wait_until(lambda: metrics(two).sum("warren_archive_failing") == 0, what="the metric")
        return [gap for gap in found["gaps"] if gap["to_ms"] > before_ms]

    mount = folder.with_name("mount")
    mount.symlink_to(folder)
    nodes = one, two, _ = fleet.start(3)
    one.fill(1)
    archiving.start(one, f"file:{mount}/orders")
    during_ms: list[int] = []  # a time within each outage
    # A stall does leave a gap, if it is long or changes the metadata leader.
    assert timing.repeat_after_stall(outage, bool) == []
    archiving.lose(nodes)
    restore(one, f"file:{mount}/orders", during_ms[-1])
    assert one.bodies("q1") == "012" + "34" * (len(during_ms) - 1) + "3"


def test_a_group_without_a_quorum_leaves_a_gap(fleet: Fleet, url: str) -> None:
    nodes = fleet.start(3, "warren.replicas = 1")
    nodes[0].fill()
    archiving.start(nodes[0], url)
    one, spare = nodes[0], fleet.nodes[3]
    own = next(f"q{number}" for number, row in groups(one).items()
               if number and row["leader"] == one.name)
    nodes[2].kill()
    wait_until(lambda: groups(one)[0]["leader"] in (one.name, nodes[1].name), what="a leader")
    publish(one, own, "3")
    found = await_status(one, lambda found: found["state"] == "behind" and found["problem"]
                         and found["lag_ms"] > (GAP_S + 1) * 1000, changing=True)
    assert "group" in found["problem"]
    nodes[2].start().ready()
    await_moment(one)
    # A stall may leave further gaps.
    [gap] = [gap for gap in status(one)["gaps"] if gap["from_ms"] == found["newest_ms"]]
    assert gap["to_ms"] - gap["from_ms"] > GAP_S * 1000
    ends = [time_text(gap[end]) for end in ("from_ms", "to_ms")]
    wait_until(lambda: metrics(one).sum("warren_archive_gaps") == len(status(one)["gaps"]))
    assert "archive_gap" in [row["kind"] for row in api(one).get("warren/problems")]
    inside_ms = (gap["from_ms"] + gap["to_ms"]) // 2
    for text in (one.ctl("archive_status"), one.ctl("verify_archive"),
                 one.ctl("verify_archive", "--until", time_text(inside_ms), code=REFUSED),
                 archiving.refusal(archiving.begin_restore(spare, url, inside_ms))):
        assert all(end in text for end in ends), text
    assert restore(spare, url, gap["from_ms"]) == gap["from_ms"] and spare.bodies(own) == "012"
    restore(spare.wipe(), url)
    assert spare.bodies(own) == "0123" and f"gap from {ends[0]} to {ends[1]}" in spare.log()


def test_pruning_leaves_the_kept_moments_and_other_files(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    source, node = fleet.nodes[:2]
    source.start().ready().fill(1)
    first_ms = archiving.start_with_bases(source, folder)
    source.fill(1)
    await_moment(source)
    early = [path for path in folder.glob("*/*/**/[!.]*") if path.is_file()]
    strangers = {folder / "README", folder / "timelines/notes.txt",
                 *(path.with_name(f"{path.name}.copy") for path in early),
                 *(path.with_name("notes.txt") for path in early)}
    for path in strangers:
        path.write_text("not Warren's")
    source.ctl("start_archive", "--keep", "10s", url)
    moments = {}

    def kinds(paths: Iterable[pathlib.Path]) -> set[str]:
        return {path.relative_to(folder).parts[1] for path in paths}

    def are_early_objects_pruned() -> bool:
        publish(source, "q1", "x")
        moments[await_moment(source)] = "012012" + "x" * (len(moments) + 1)
        left = [path for path in early if path.exists()]
        return kinds(set(early) - set(left)) == kinds(early) and "records" not in kinds(left)

    wait_until(are_early_objects_pruned, 120, 0.5, "the first objects to be pruned")
    found = status(source)
    source.ctl("stop_archive")
    kept_from_ms = archiving.now_ms() - 10_000
    assert first_ms < found["oldest_ms"] <= kept_from_ms
    assert all(path.read_text() == "not Warren's" for path in strangers)
    source.ctl("verify_archive", "--until", time_text(first_ms), url, code=REFUSED)
    kept = [ms for ms in moments if ms >= kept_from_ms]
    for ms in kept:
        assert source.rows("verify_archive", "--until", time_text(ms), url)["moment_ms"] == ms
    restore(node, url, kept[0])
    assert node.bodies("q1") == moments[kept[0]]


def test_a_folder_that_the_nodes_do_not_share_is_refused(
        fleet: Fleet, tmp_path: pathlib.Path) -> None:
    for node, name in zip(fleet.nodes, ("shared", "shared", "own"), strict=False):
        (tmp_path / name / "archive").mkdir(parents=True, exist_ok=True)
        node.within = ["env", f"--chdir={tmp_path / name}"]
    one, _, three = fleet.start(3)
    told = one.ctl("start_archive", "file:/proc/self/cwd/archive", code=REFUSED)
    assert "share" in told and (three.name in told or one.name in told)
    assert status(one)["state"] == "off"
    archiving.start(one, f"file:{tmp_path}/shared/archive")


@pytest.mark.parametrize(("reactors", "restored_reactors"), [
    (4, 1), pytest.param(1, 4, marks=pytest.mark.slow)])
def test_it_continues_through_an_added_node_and_a_lost_leader(
        fleet: Fleet, url: str, reactors: int, restored_reactors: int) -> None:
    for node in fleet.nodes:
        node.reactors = reactors
    nodes, added, spare = fleet.start(3), *fleet.nodes[3:5]
    nodes[0].fill()
    archiving.start(nodes[0], url)
    added.start(f"cluster.join = {nodes[0].address}").ready().at_rest(4)
    count = max(groups(added))
    added.fill(count)
    lead(added, next(f"q{group}" for group in range(1, count + 1)
                     if added.name in added.queue(f"q{group}")["members"]))
    await_moment(added)
    next((node for node in nodes if node.name == groups(added)[0]["leader"]), nodes[0]).kill()
    added.fill(count)
    await_moment(added)
    archiving.lose([*nodes, added])
    spare.reactors = restored_reactors
    restore(spare, url)
    for group in range(1, count + 1):
        assert spare.bodies(f"q{group}") == "012" * (3 if group <= 8 else 2)


def test_it_continues_after_a_forced_recovery(fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    (one, *lost), spare = fleet.start(3), fleet.nodes[3]
    one.fill()
    before_ms = archiving.start(one, url)
    archiving.lose(lost)
    one.says("have no majority")
    one.ctl("force_recovery", "fleet")
    publish(one.ready(), "q1", "3")
    await_moment(one)
    assert len(list(folder.glob("timelines/[!.]*"))) == 2
    restore(spare, url)
    assert spare.bodies("q1") == "0123" and spare.bodies("q8") == "012"
    assert restore(spare.wipe(), url, before_ms) == before_ms and spare.has_all()


def test_it_continues_with_a_failed_group_and_after_that_is_given_up(
        fleet: Fleet, url: str) -> None:
    [source], node = injected_bug.start(fleet, 1), fleet.nodes[1]
    healthy_ms = archiving.start(source, url)
    connection = injected_bug.suspend([source], source)
    publish(source, "q2", "3")
    failed_ms = await_moment(source)
    source.ctl("give_up_group", 1, "fleet")
    del connection
    publish(source.kill().start(server=BUGGY).ready(), "q1", "new")
    await_moment(source)
    source.kill()

    restore(node, url, server=BUGGY)
    assert (node.bodies("q1"), node.bodies("q2")) == ("new", "0123")
    restore(node.wipe(), url, healthy_ms, BUGGY)
    assert (node.bodies("q1"), node.bodies("q2")) == ("012", "012")
    assert "had failed" not in node.log()

    def restore_failed_group() -> None:
        archiving.begin_restore(node.wipe(), url, failed_ms, BUGGY)
        injected_bug.restart_until([node], injected_bug.SUSPENDED)
        before, *after_crashes = node.ready().log().split(injected_bug.CRASHED)
        assert "group 1 had failed at that moment" in before and len(after_crashes) == 2
        assert node.bodies("q2") == "0123"
        wait_until(lambda: "group 1 cannot apply its log" in injected_bug.refusal(node, "q1"))

    restore_failed_group()
    node.ctl("give_up_group", 1, "fleet")
    wait_until(lambda: not injected_bug.refusal(node, "q1"), what="the emptied group")
    assert node.bodies("q1") == ""
    restore_failed_group()
    node.kill().start().ready()  # the corrected build
    wait_until(lambda: not injected_bug.refusal(node, "q1"), what="the group's repair")
    assert node.bodies("q1") == "012inject-bug"


def test_a_group_that_is_given_up_between_two_cuts_does_not_crash_the_restored_node(
        fleet: Fleet, folder: pathlib.Path) -> None:
    """A node that has restarted takes no cut until it has read the archive."""
    [source], node = injected_bug.start(fleet, 1), fleet.nodes[1]
    mount = folder.with_name("mount")
    mount.symlink_to(folder)
    archiving.start(source, url := f"file:{mount}/orders")
    mount.unlink()
    connection = injected_bug.suspend([source], source)
    source.ctl("give_up_group", 1, "fleet")
    del connection
    publish(source, "q1", "new")
    mount.symlink_to(folder)
    await_moment(source)
    source.kill()

    archiving.begin_restore(node, url, server=BUGGY)
    injected_bug.restart_until([node], "serves clients")
    assert (node.ready().bodies("q1"), node.bodies("q2")) == ("new", "012")
    assert injected_bug.CRASHED not in node.log()


def test_a_stopped_archive_stays_and_can_be_started_again(
        fleet: Fleet, url: str, folder: pathlib.Path) -> None:
    source, node = fleet.nodes[:2]
    source.start().ready().fill(1)
    first_ms = archiving.start(source, url)
    source.ctl("stop_archive")
    source.ctl("stop_archive", code=REFUSED)
    source.kill()
    before = files_in(folder)
    publish(source.start().ready(), "q1", "3")
    time.sleep(0.5)  # five intervals
    assert status(source)["state"] == "off" and files_in(folder) == before
    archiving.start(source, url)
    restore(node, url)
    assert node.bodies("q1") == "0123"
    restore(node.wipe(), url, first_ms)
    assert node.bodies("q1") == "012"


def test_a_problem_that_has_just_ended_does_not_fail_the_stop(
        fleet: Fleet, folder: pathlib.Path) -> None:
    """A new coordinator gets no moment before its next attempt to read the archive."""
    node = fleet.nodes[0].start().ready()
    mount = folder.with_name("mount")
    mount.symlink_to(folder)
    archiving.start(node, f"file:{mount}/orders")
    mount.unlink()
    await_status(node.kill().start().ready(), lambda found: found["problem"])
    mount.symlink_to(folder)
    node.ctl("stop_archive")


@pytest.mark.parametrize("fault", [pytest.param("outage", marks=pytest.mark.slow), "deletion",
                                   "damage"])
def test_stopping_an_archive_that_lacks_changes_is_no_success(
        fleet: Fleet, folder: pathlib.Path, fault: str) -> None:
    node = fleet.nodes[0].start().ready()
    mount = folder.with_name("mount")
    mount.symlink_to(folder)
    archiving.start(node, f"file:{mount}/orders")
    if fault == "outage":
        mount.unlink()
    elif fault == "deletion":
        node.kill()
        for path in folder.glob("*/*/log/*/*"):
            path.unlink()
        node.start().ready()
    else:
        for path in folder.glob("*/*/log/*/*"):
            path.write_bytes(bytes(path.stat().st_size))
        node.ctl("verify_archive", code=REFUSED)
    await_status(node, lambda found: found["problem"], changing=True)
    told = node.ctl("stop_archive", code=REFUSED)
    assert "may lack the latest changes" in told and "Interval: 100ms" in told
    assert ("missing or damaged objects" in told) == (fault != "outage")
    assert ("no last moment in time" in node.log()) == (fault == "outage")
    assert status(node)["state"] == "off"


def test_only_administrators_change_or_verify_it(fleet: Fleet, url: str) -> None:
    node = fleet.nodes[0].start().ready()
    archiving.start(node, url)
    for tag in "management", "policymaker", "monitoring":
        api(node).do("PUT", f"users/{tag}", {"password": "secret", "tags": tag})
        user = api(node, f"{tag}:secret")
        assert user.ask("GET", "warren/archive").status == (200 if tag == "monitoring" else 401)
        for method, path in (("PUT", ""), ("DELETE", ""), ("POST", "/verification"),
                             ("GET", "/verification"), ("DELETE", "/verification"),
                             ("DELETE", "/paused-links")):
            body = {"url": url} if method in ("PUT", "POST") else None
            assert user.ask(method, f"warren/archive{path}", body).status == 401, (tag, path)
    await_moment(node)
