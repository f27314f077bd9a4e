"""deploy/release and the time of the sources, on a small repository with the real scripts."""

import os
import re
import shutil
import subprocess
import tarfile
from pathlib import Path

import conda_forge
import pytest
from packages import Unavailable

ROOT = Path(__file__).resolve().parents[2]
SOURCE_DATE = "deploy/package/source-date"
CHART = "deploy/helm/warren"
CHANGELOG = "deploy/package/debian/changelog"
VERSION = re.findall(r"project\(warren VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[0]
COMMITTED, PACKAGE_VERSION = 1_700_000_000, f"{VERSION}+20231114.221320"
ENVIRONMENT = {
    "WARREN_IMAGE": "registry.example/team/warren", "WARREN_CHARTS": "registry.example/team/charts",
    "GIT_CONFIG_GLOBAL": os.devnull, "GIT_COMMITTER_DATE": f"{COMMITTED} +0000",
    "SOURCE_DATE_EPOCH": ""}


def run(tree, *command, fails=False, **variables):
    done = subprocess.run(command, cwd=tree, env=os.environ | ENVIRONMENT | variables, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
    assert (done.returncode != 0) == fails, done.stdout
    return done.stdout.strip()


def commit(tree, **variables):
    run(tree, "git", "add", ".")
    run(tree, "git", "-c", "user.name=test", "-c", "user.email=test@example.org", "commit",
        "--allow-empty", "-m", "test", **variables)


@pytest.fixture
def tree(tmp_path):
    tree = tmp_path / "tree"
    shutil.copytree(ROOT / CHART, tree / CHART)
    for path in ("CMakeLists.txt", ".gitattributes", ".gitignore", "deploy/release", SOURCE_DATE,
                 CHANGELOG, "tests/runner/shards.sh", "tests/runner/shards.txt"):
        (tree / path).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / path, tree / path)
    # These tests may themselves come from a tarball.
    script = tree / SOURCE_DATE
    script.write_text(re.sub(r"exported='\d+'", "exported='$Format:%ct$'", script.read_text()))
    for folder in ("broker", "proto", "raft", "storage"):
        (tree / folder).mkdir()
    (tree / "broker/pgo").mkdir()
    (tree / "broker/pgo/server.profdata").touch()
    run(tree, "git", "init")
    commit(tree)
    return tree


def test_a_checkout_and_a_shallow_clone_have_the_time_of_their_commit(tree):
    assert run(tree, SOURCE_DATE) == str(COMMITTED)
    commit(tree, GIT_COMMITTER_DATE=f"{COMMITTED + 5} +0000")
    run(tree, "git", "clone", "--depth=1", tree.as_uri(), "../shallow")
    assert run(tree.parent / "shallow", SOURCE_DATE) == str(COMMITTED + 5)


def test_a_tarball_has_the_time_of_its_commit_inside_another_repository(tree):
    run(tree, "git", "archive", "--prefix=unpacked/", "--output=../source.tar", "HEAD")
    commit(tree, GIT_COMMITTER_DATE=f"{COMMITTED + 5} +0000")
    run(tree, "tar", "--touch", "-xf", "../source.tar")
    assert run(tree / "unpacked", SOURCE_DATE) == str(COMMITTED)


def test_a_plain_copy_has_the_time_of_its_newest_file(tree):
    shutil.rmtree(tree / ".git")
    os.utime(tree / CHANGELOG, (4_000_000_000, 4_000_000_000))
    assert run(tree, SOURCE_DATE) == "4000000000"


def test_source_date_epoch_overrides_the_time_and_must_be_a_number(tree):
    assert run(tree, SOURCE_DATE, SOURCE_DATE_EPOCH="123") == "123"
    assert "must be seconds" in run(tree, SOURCE_DATE, SOURCE_DATE_EPOCH="today", fails=True)


def test_the_versions_of_this_project_agree(tree):
    assert "consistent" in run(tree, "deploy/release", "version", f"v{VERSION}")


@pytest.mark.parametrize(("path", "prefix"), [
    (f"{CHART}/Chart.yaml", "\nversion: "), (f"{CHART}/Chart.yaml", "appVersion: "),
    (CHANGELOG, "warren (")])
def test_a_version_that_differs_is_named(tree, path, prefix):
    (tree / path).write_text((tree / path).read_text().replace(prefix + VERSION, prefix + "0.0.1"))
    commit(tree)
    said = run(tree, "deploy/release", "version", f"v{VERSION}", fails=True)
    assert f"{path} has the version '0.0.1'" in said


@pytest.mark.parametrize(("tag", "variables", "error"), [
    ("v0.0.1", {}, f"asks for v{VERSION}"),
    (f"v{VERSION}", {"WARREN_IMAGE": ""}, "WARREN_IMAGE is ''"),
    (f"v{VERSION}", {"WARREN_IMAGE": "registry.example/warren:1"}, "without a scheme or a tag"),
    (f"v{VERSION}", {"WARREN_CHARTS": "registry.example/team"}, "would overwrite the image")])
def test_a_wrong_tag_or_repository_is_refused(tree, tag, variables, error):
    assert error in run(tree, "deploy/release", "version", tag, fails=True, **variables)


def test_uncommitted_changes_are_refused(tree):
    (tree / "broker/new.cpp").touch()
    assert "broker/" in run(tree, "deploy/release", "version", f"v{VERSION}", fails=True)


def missing_shards(tree):
    return re.findall(r"  tests/run (\S+)", run(tree, "deploy/release", "check", fails=True))


def test_every_shard_must_have_passed_on_this_commit(tree):
    shards = missing_shards(tree)
    assert {"quick", "suites", "packages", "fuzz"} <= set(shards) and "unit" not in shards
    records = tree / "build/passed" / run(tree, "git", "rev-parse", "HEAD")
    records.mkdir(parents=True)
    for shard in set(shards) - {"fuzz"}:
        (records / shard).touch()
    assert missing_shards(tree) == ["fuzz"]
    (records / "fuzz").touch()
    assert "All shards have passed" in run(tree, "deploy/release", "check", f"v{VERSION}")
    assert "asks for" in run(tree, "deploy/release", "check", "v0.0.1", fails=True)
    commit(tree)
    assert missing_shards(tree) == shards


def test_a_stale_profile_is_refused(tree):
    (tree / "broker/queue").mkdir()
    (tree / "broker/queue/new.cpp").write_text("//\n" * 2001)
    commit(tree)
    assert "2001 lines of C++ are newer" in run(tree, "deploy/release", "check", fails=True)
    (tree / "broker/pgo/server.profdata").write_text("new")
    commit(tree)
    assert "profile is recent" in run(tree, "deploy/release", "check", fails=True)


def test_the_files_have_this_commits_packages_and_a_chart_that_names_the_image(tree):
    try:
        path = f"{conda_forge.helm().parent}:{os.environ['PATH']}"
    except Unavailable as reason:
        pytest.skip(str(reason))
    packages, files = tree / "build/packages", tree / "build/release-files"
    packages.mkdir(parents=True)
    package = f"warren-server_{PACKAGE_VERSION}_amd64.deb"
    (packages / package).write_text("only its name and its checksum matter")
    run(packages, "sh", "-c", "sha256sum *.deb > SHA256SUMS")

    run(tree, "deploy/release", "files", "build/packages", PATH=path)
    chart, source = f"warren-{VERSION}.tgz", f"warren-{VERSION}-source.tar.gz"
    checked = run(files, "sha256sum", "--check", "SHA256SUMS").splitlines()
    assert sorted(checked) == sorted(f"{name}: OK" for name in (package, chart, source))
    assert f"{ENVIRONMENT['WARREN_IMAGE']}:{VERSION}" in run(files, "helm", "template", chart,
                                                             PATH=path)
    with tarfile.open(files / source) as tarball:
        assert f"warren-{VERSION}/CMakeLists.txt" in tarball.getnames()

    commit(tree, GIT_COMMITTER_DATE=f"{COMMITTED + 5} +0000")
    assert "on this commit" in run(tree, "deploy/release", "files", "build/packages", PATH=path,
                                   fails=True)


@pytest.mark.parametrize(("variables", "expected"), [
    ({}, "Git User <git@a.test>"),
    ({"DEBFULLNAME": "Ann Lee", "DEBEMAIL": "ann@a.test"}, "Ann Lee <ann@a.test>"),
    ({"DEBEMAIL": "Ann Lee <ann@a.test>"}, "Ann Lee <ann@a.test>")])
def test_the_maintainer_is_whoever_builds_the_packages(tmp_path, variables, expected):
    (tmp_path / ".gitconfig").write_text("[user]\nname = Git User\nemail = git@a.test\n")
    script = shutil.copy(ROOT / "deploy/package/maintainer", tmp_path)
    environment = {"PATH": os.environ["PATH"], "HOME": str(tmp_path), **variables}
    assert subprocess.check_output([script], env=environment, text=True).strip() == expected
