"""The manual stays a short description of the present, and all links into it lead somewhere."""

import pathlib
import re

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
ALL_PAGES = [ROOT / "README.md", *sorted(DOCS.rglob("*.md"))]
GENERATED = {"limits.md", "metrics.md", "rabbitmq-settings.md", "settings.md", "warren-perf.md",
             "warrenctl.md"}
FOR_DEVELOPERS = {"architecture.md", "CONTRIBUTING.md"}
BY_RELEASE = {"CHANGELOG.md"}  # it names releases, and grows with each
WRITTEN = [page for page in ALL_PAGES if "internals" not in page.relative_to(ROOT).parts
           and page.name not in GENERATED | FOR_DEVELOPERS | BY_RELEASE]
# A topic that needs more words is two pages, or has details that belong in a decision record.
MAX_WORDS = 3200
RELEASE = re.compile(r"feature\s+level|\blevel[\s_]\d|\(format\s\d\)|\b0\.\d+\.\d+\b(?<!0\.0\.0)"
                     r"|\b(?:release|version|warren)\s+0\.\d"
                     r"|\b(?=\d*[a-f])(?=[a-f]*\d)[\da-f]{7,40}\b", re.IGNORECASE)


def prose(page):
    return re.sub(r"(?ms)^ *```.*?^ *```$", "", page.read_text())


def anchors(page):
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"(?m)^#+ (.*)", prose(page))}


def links(page):
    """The file and the anchor of each link within the repository."""
    for path, anchor in re.findall(r"\]\((?![a-z]+:)([^)#\s]*)#?([^)\s]*)\)", prose(page)):
        yield (page.parent / path).resolve() if path else page, anchor


def releases_in(text):
    return RELEASE.findall(re.sub(r"\d+\.\d+\.\d+\.\d+", "", text))


def test_only_the_upgrade_page_names_releases_and_feature_levels():
    tested_clients = r"(?m)^\| .* of \d+ \|.*"  # these rows have the libraries' versions
    found = {str(page.relative_to(ROOT)): releases_in(re.sub(tested_clients, "", prose(page)))
             for page in WRITTEN if page != DOCS / "operate/upgrade.md"}
    assert {page: words for page, words in found.items() if words} == {}


@pytest.mark.parametrize(("text", "is_found"), [
    ("It needs feature\nlevel 3.", True), ("below level 4", True), ("commit 7f3cdb92", True),
    ("since 0.3.0", True), ("release 0.1", True), ("on 127.0.0.1 after 0.5 s", False),
    ("1000000 messages were effaced", False)])
def test_a_release_is_recognized(text, is_found):
    assert bool(releases_in(text)) == is_found


def test_no_page_is_long():
    assert [page.name for page in WRITTEN if len(page.read_text().split()) > MAX_WORDS] == []


@pytest.mark.parametrize(("page", "lines"), [("overview/guarantees.md", 80),
                                             ("reference/performance.md", 170)])
def test_the_summaries_stay_short(page, lines):
    assert len((DOCS / page).read_text().splitlines()) <= lines


def test_the_performance_page_has_no_targets():
    text = (DOCS / "reference/performance.md").read_text()
    assert not re.findall(r"(?i)\btargets?\b|\*\*missed|\bfloor\b", text)


def test_every_link_to_a_heading_finds_it():
    readmes = [page for folder in ("broker", "deploy", "raft", "storage", "tests")
               for page in (ROOT / folder).rglob("README.md") if "node_modules" not in page.parts]
    assert [f"{page.relative_to(ROOT)}: {target.name}#{anchor}"
            for page in [*ALL_PAGES, *readmes] for target, anchor in links(page)
            if anchor and target.suffix == ".md" and anchor not in anchors(target)] == []


def test_the_table_of_contents_lists_every_page():
    listed = {target for target, _ in links(DOCS / "README.md")}
    assert [page.name for page in ALL_PAGES if page not in listed
            and page.name != "README.md" and page.parent.name != "decisions"] == []


def test_the_pages_that_the_product_names_exist():
    named = {path for folder in ("broker", "deploy") for file in (ROOT / folder).rglob("*")
             if file.suffix in {".cpp", ".h", ".conf", ".yaml", ".yml"}
             and "node_modules" not in file.parts
             for path in re.findall(r"\bdocs/[\w/-]+\.md", file.read_text())}
    assert named and [path for path in named if not (ROOT / path).exists()] == []
