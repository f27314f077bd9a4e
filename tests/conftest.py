"""Tells support/timing.py whether the running case has the marker `timing`."""

import pytest
import timing

timing.lacks_marker = True  # a limit that is computed during an import belongs to no case


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    timing.lacks_marker = item.get_closest_marker("timing") is None
