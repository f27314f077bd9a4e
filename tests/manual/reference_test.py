"""The generated reference pages equal the programs' help. WARREN_REWRITE=1 regenerates them."""

import os
import re
from pathlib import Path

import pytest
from reference import PAGES, output_of

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("WARREN_TEST_BUILD", ROOT / "build" / "release"))


@pytest.mark.parametrize("name", PAGES)
def test_the_page_equals_the_programs_help(name: str) -> None:
    page, generated = ROOT / "docs" / "reference" / name, PAGES[name](BUILD / "broker")
    if os.environ.get("WARREN_REWRITE") == "1":
        page.write_text(generated, encoding="utf-8")
    assert page.read_text(encoding="utf-8") == generated, (
        "regenerate it: WARREN_REWRITE=1 build/venv/bin/pytest tests/manual/reference_test.py")


def test_the_page_of_settings_names_every_key_once() -> None:
    described = output_of(BUILD / "broker" / "warren-server", "--help-config")
    page = (ROOT / "docs/reference/settings.md").read_text(encoding="utf-8")
    cells = re.findall(r"(?m)^(?:\||These keys .*?:) ((?:`[^`]+`(?:, )?)+)", page)
    assert sorted(re.findall(r"`([^`]+)`", "".join(cells))) == sorted(
        re.findall(r"(?m)^(\S+) = ", described))
