"""The manual stays a short description of the present, and all links into it lead somewhere."""

import pathlib
import re

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
ALL_PAGES = [ROOT / "README.md", *sorted(DOCS.rglob("*.md"))]
GENERATED = {"limits.md", "metrics.md", "rabbitmq-settings.md", "settings.md", "warrenctl.md",
             "http-routes.md"}
FOR_DEVELOPERS = {"architecture.md", "CONTRIBUTING.md"}
BY_RELEASE = {"CHANGELOG.md"}  # it names releases, and grows with each
WRITTEN = [page for page in ALL_PAGES if "internals" not in page.relative_to(ROOT).parts
           and page.name not in GENERATED | FOR_DEVELOPERS | BY_RELEASE]
# A topic that needs more words is two pages, or has details that belong in a decision record.
MAX_WORDS = 3200
# A task page has its purpose, an example, the options and a link to its limits. Its rare cases
# belong in the reference.
TASK_PAGES = [page for folder in ("develop", "install", "migrate", "monitor", "operate",
                                  "production", "start")
              for page in sorted((DOCS / folder).glob("*.md"))]
MAX_TASK_WORDS = 1200
# Each of these is a collection of short, independent parts.
COLLECTIONS = {"compatibility.md", "troubleshooting.md", "tutorials.md"}
# This page links to the developers' benchmarks.
WITH_BACKGROUND = {"performance.md"}
RELEASE = re.compile(r"feature\s+level|\blevel[\s_]\d|\(format\s\d\)|\bv?0\.\d+\.\d+\b(?<!0\.0\.0)"
                     r"|\b(?:release|version|warren)\s+v?0\.\d"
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


def words_in(text):
    """The bars and rules of tables, and other marks, are not words."""
    return sum(any(map(str.isalnum, word)) for word in text.split())


def releases_in(text):
    return RELEASE.findall(re.sub(r"\d+\.\d+\.\d+\.\d+", "", text))


def test_only_the_upgrade_page_names_releases_and_feature_levels():
    """The README states the current version."""
    # The tables of tested clients have the libraries' versions.
    tested_clients = r"(?m)^\| .* of \d+ \|.*|^\| Library \| Versions \|.*(?:\n\|.*)+"
    found = {str(page.relative_to(ROOT)): releases_in(re.sub(tested_clients, "", prose(page)))
             for page in WRITTEN if page != DOCS / "operate/upgrade.md"}
    version = re.search(r"project\(warren VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
    assert {page: words for page, words in found.items() if words} == {"README.md": [f"v{version}"]}


@pytest.mark.parametrize(("text", "is_found"), [
    ("It needs feature\nlevel 3.", True), ("below level 4", True), ("commit 7f3cdb92", True),
    ("since 0.3.0", True), ("the tag v0.5.0", True), ("release 0.1", True),
    ("on 127.0.0.1 after 0.5 s", False), ("1000000 messages were effaced", False)])
def test_a_release_is_recognized(text, is_found):
    assert bool(releases_in(text)) == is_found


def test_no_page_is_long():
    assert [page.name for page in WRITTEN if len(page.read_text().split()) > MAX_WORDS] == []


def test_task_pages_are_short():
    lengths = {str(page.relative_to(DOCS)): words_in(page.read_text())
               for page in TASK_PAGES if page.name not in COLLECTIONS}
    assert {page: words for page, words in lengths.items() if words > MAX_TASK_WORDS} == {}


def test_each_page_for_applications_ends_with_a_link_to_its_limits():
    def has_limits(page):
        last_section = prose(page).rpartition("\n## ")[2]
        return last_section.startswith("Limits\n") and "](../reference/" in last_section
    assert [page.name for page in (DOCS / "develop").glob("*.md") if not has_limits(page)] == []


def test_pages_for_users_state_their_rules_without_links_into_the_internals():
    pages = [*TASK_PAGES, *(page for folder in ("overview", "reference")
                            for page in sorted((DOCS / folder).glob("*.md")))]
    assert [f"{page.relative_to(DOCS)}: {target.name}" for page in pages
            if page.name not in WITH_BACKGROUND
            for target, _ in links(page) if target.is_relative_to(DOCS / "internals")] == []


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
