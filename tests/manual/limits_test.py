"""docs/reference/limits.md has the values of the sources. WARREN_REWRITE=1 rewrites the page."""

import os
import re

import limits_page
import pytest


def template_rows():
    lines = limits_page.TEMPLATE.read_text().splitlines()
    return [[cell.strip() for cell in line.strip("|").split("|")]
            for line in lines if line.startswith("|")]


def test_the_page_has_the_values_of_the_sources():
    text = limits_page.render()
    if os.environ.get("WARREN_REWRITE"):
        limits_page.PAGE.write_text(text)
    assert limits_page.PAGE.read_text() == text, (
        "edit tests/manual/limits.md.in, then run this test with WARREN_REWRITE=1")


def test_no_value_is_typed_into_the_template():
    rows = template_rows()
    assert rows
    for limit, value, *_ in rows:
        assert not re.search(r"\d", limits_page.PLACEHOLDER.sub("", value)), limit


def test_every_setting_in_the_table_exists():
    table = limits_page.settings_tables()
    keys = [key for _, value, *_ in template_rows() for key in re.findall(r"\(`([^`]+)`\)", value)]
    assert keys and [key for key in keys if f'{{"{key}",' not in table] == []


@pytest.mark.parametrize("source, position, value", [
    ("constexpr std::size_t limit = 4u << 20;  // was: int limit = 1;", 0, 4 << 20),
    ("constexpr std::uint64_t limit =\n    7 * 86'400'000ull;", 0, 7 * 86_400_000),
    ("constexpr int other_limit = 3, limit = 1000;", 0, 1000),
    ("Milliseconds limit{30 * 60'000};", 0, 1_800_000),
    ("static constexpr Bounds limit{100'000, 3'600'000};", 1, 3_600_000),
])
def test_initializers_are_evaluated(source, position, value):
    assert limits_page.constant(source, "limit", position) == value


@pytest.mark.parametrize("source", [
    "int renamed = 1;", "int limit = 1; int limit = 2;", "int limit = other * 2;",
    "double limit = 1e18;"])
def test_a_constant_that_cannot_be_read_is_an_error(source):
    with pytest.raises(ValueError):
        limits_page.constant(source, "limit")
