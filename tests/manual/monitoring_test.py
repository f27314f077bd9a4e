"""The monitoring pages and the README's chart agree with their sources.

WARREN_REWRITE=1 rewrites the generated files instead of comparing them.
"""

import os
import pathlib
import re

import chart
import metrics_reference

ROOT = pathlib.Path(__file__).resolve().parents[2]


def assert_is_current(path: pathlib.Path, generated: str) -> None:
    if os.environ.get("WARREN_REWRITE"):
        path.write_text(generated)
    assert path.read_text() == generated, f"{path} is stale: run this test with WARREN_REWRITE=1"


def test_the_metrics_reference_is_what_a_node_serves() -> None:
    assert_is_current(metrics_reference.DOC, metrics_reference.generate())


def test_the_metrics_reference_has_every_family() -> None:
    assert set(metrics_reference.FAMILIES) == metrics_reference.families_in_sources()


def test_the_chart_shows_the_figures_of_the_performance_page() -> None:
    assert_is_current(chart.CHART, chart.draw(chart.DOC.read_text()))


def test_every_alert_rule_links_to_the_entry_that_names_it_and_its_severity() -> None:
    page = "docs/monitor/troubleshooting.md"
    text = (ROOT / page).read_text()
    named = {(name, severity, entry.partition("\n")[0].lower().replace(" ", "-"))
             for entry in text.split("\n### ")[1:]
             for name, severity in re.findall(r"`(Warren\w+)`\s+\((\w+)\)", entry)}
    rules = (ROOT / "deploy/monitoring/alerts.yml").read_text()
    found = re.findall(rf"- alert: (\w+)\n.*?severity: (\w+).*?runbook_url: {page}#(\S+)", rules,
                       re.S)
    assert 0 < len(found) == rules.count("- alert: ")
    assert named == set(found)


def test_every_finding_has_a_troubleshooting_entry_and_a_test_of_its_advice() -> None:
    sources = [*(ROOT / "broker/inspect").rglob("*problems.cpp"),
               *(ROOT / "broker/protocols/kafka").rglob("*problems.cpp"),
               ROOT / "broker/protocols/http/cluster/invalid_objects.cpp",
               ROOT / "broker/protocols/http/backup/archive_problems.cpp",
               ROOT / "broker/node/alarms/node_notices.cpp"]
    kinds = {kind for source in sources
             for kind in re.findall(r'"([a-z]+(?:_[a-z]+)+)"', source.read_text())}
    handler = (ROOT / "broker/protocols/http/cluster/problems.cpp").read_text()
    kinds.update(re.findall(r'\.kind = "([a-z_]+)"', handler))
    page = (ROOT / "docs/monitor/troubleshooting.md").read_text()
    assert kinds
    assert set(re.findall(r"^### ([a-z_]+)$", page, re.M)) == kinds
    tests = "".join(file.read_text() for suite in ("cluster", "interop")
                    for file in (ROOT / "tests" / suite).rglob("*_test.py"))
    followed = set(re.findall(r'\bfollowing\([^"\n]*"([a-z_]+)"', tests))
    assert kinds - followed == set(), "follow their advice with support/remedies.py"


def test_the_monitoring_pages_name_only_metrics_that_exist() -> None:
    names = r"\b(?:rabbitmq|warren)_[a-z_]*[a-z]\b"
    known = set(re.findall(names, metrics_reference.DOC.read_text()))
    for page in ("troubleshooting", "health-checks", "message-ages", "streams", "kafka",
                 "federation", "ledger"):
        text = (ROOT / f"docs/monitor/{page}.md").read_text()
        used = {name.replace("_detailed_", "_").removesuffix("_bucket")
                for name in re.findall(names, text)}
        assert used <= known, page
